# SPDX-License-Identifier: BSD-3-Clause
name: tools
description: Installs GCC 16 and CMake 4.4 in a container of Debian, for the later steps.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        apt-get update
        apt-get install -y --no-install-recommends ca-certificates
    - uses: mamba-org/setup-micromamba@v3
      with:
        micromamba-binary-path: /usr/local/bin/micromamba
        init-shell: none
        generate-run-shell: false
    - shell: bash
      run: |
        ha-configs/install-toolchain /opt/toolchain
        echo /opt/toolchain/bin >>"$GITHUB_PATH"
