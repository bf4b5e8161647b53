# SPDX-License-Identifier: BSD-3-Clause
# A tag such as v0.7.0 makes a draft release with the packages and their checksums.
name: packages

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      matrix:
        debian: [13, 12]
    container:
      image: debian:${{ matrix.debian }}
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/tools
      - name: Build the packages
        run: ha-configs/build-packages
      # The packages of both Debian releases have the same names.
      - name: Check their version, and name them for the Debian release
        env:
          DEBIAN: ${{ matrix.debian }}
        run: |
          mkdir build/upload
          for package in build/packages/*.deb build/packages/*.ddeb; do
            version=$(dpkg-deb --field "$package" Version)
            if [ "v$version" != "$GITHUB_REF_NAME" ]; then
              echo "$package has version $version, but the tag is $GITHUB_REF_NAME; correct the tag or CMakeLists.txt" >&2
              exit 1
            fi
            name=${package##*/}
            cp "$package" "build/upload/${name%.*}.debian$DEBIAN.${name##*.}"
          done
      - uses: actions/upload-artifact@v7
        with:
          name: debian${{ matrix.debian }}
          path: build/upload
          if-no-files-found: error

  release:
    needs: build
    runs-on: ubuntu-latest
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Write the checksums
        run: sha256sum -- *.deb *.ddeb >SHA256SUMS
      - name: Attach them to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: >-
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "diskhb ${GITHUB_REF_NAME#v}"
          --notes "Before you upgrade, read diskhb/doc/CHANGELOG.md. Check the files with sha256sum --check --ignore-missing SHA256SUMS."
          ./*.deb ./*.ddeb SHA256SUMS
