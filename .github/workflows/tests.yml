# SPDX-License-Identifier: BSD-3-Clause
name: tests

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:13
      # The cluster tests need namespaces, TUN, FUSE and loop devices.
      options: --privileged --init
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: ./.github/actions/tools
      - name: Build and test
        run: .ci/run
        env:
          # A push to main has no such commit, and runs all stages.
          DISKHB_CI_BASE: ${{ github.event.pull_request.base.sha }}
