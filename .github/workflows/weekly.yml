# SPDX-License-Identifier: BSD-3-Clause
# Runs tests/run --full in pieces, one after another, because a job ends after 6 hours. A cache hands the record on.
name: weekly

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

concurrency: weekly

jobs:
  piece:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      max-parallel: 1
      matrix:
        piece: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]
    container:
      image: debian:13
      # The cluster tests need namespaces, TUN, FUSE and loop devices.
      options: --privileged --init
    outputs:
      complete: ${{ steps.tests.outputs.complete }}
    env:
      RECORD: |
        build/full.jsonl
        build/bookworm/full.jsonl
        build/full.complete
    defaults:
      run:
        shell: bash
    steps:
      - name: Install git
        run: |
          apt-get update
          apt-get install -y --no-install-recommends git ca-certificates
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      # The record belongs to the commit, so a job that is run again cannot forget a breach.
      - name: Take the newest record of this commit
        uses: actions/cache/restore@v6
        with:
          path: ${{ env.RECORD }}
          key: record-${{ github.sha }}-
          restore-keys: record-${{ github.sha }}-
      - uses: ./.github/actions/tools
        if: hashFiles('build/full.complete') == ''
      - name: Take the compiled files of earlier pieces
        if: hashFiles('build/full.complete') == ''
        uses: actions/cache@v6
        with:
          path: |
            ~/.cache/ccache
            /var/cache/diskhb-upgrade
          key: compiled-${{ github.sha }}
      - name: Test for five and a half hours
        id: tests
        run: |
          code=0
          test -e build/full.complete || timeout --kill-after 5m 330m tests/run --full || code=$?
          if ((code == 0)); then
            echo "$GITHUB_SHA" >build/full.complete
            echo complete=true >>"$GITHUB_OUTPUT"
          fi
          # Only the time-out leaves work for the next piece. A failure cancels them all.
          ((code == 124)) || exit "$code"
      - name: Hand the record on
        if: always()
        uses: actions/cache/save@v6
        with:
          path: ${{ env.RECORD }}
          key: record-${{ github.sha }}-${{ github.run_id }}-${{ github.run_attempt }}-${{ matrix.piece }}
      - name: Keep the summary and the logs
        if: always() && hashFiles('build/summary.txt') != ''
        run: tar -czf build/logs.tar.gz --ignore-failed-read build/summary.txt build/full.jsonl build/*/tests.log /var/tmp/diskhb-lab-logs
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: piece-${{ matrix.piece }}-${{ github.run_attempt }}
          path: build/logs.tar.gz
          if-no-files-found: ignore

  complete:
    needs: piece
    runs-on: ubuntu-latest
    steps:
      - name: Fail if the pieces were too few
        if: needs.piece.outputs.complete != 'true'
        run: |
          echo "Not all tests have run. Start this workflow again: it goes on where it has stopped."
          exit 1
