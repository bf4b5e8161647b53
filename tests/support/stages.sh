# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Shared by tests/run and .ci/stages, which name a file in `summary`, and source this in the checkout.
# A stage that fails lets the later ones run, unless it has found a breach of the law.
# The summaries of all stages come last.
export PYTHONDONTWRITEBYTECODE=1
failed=0
mkdir -p build
: >"${summary:?}"
trap 'say summary; cat "$summary"' EXIT

say() { printf '\n== %s (after %d s)\n' "$*" "$SECONDS"; }

# stage TITLE COMMAND...
stage() {
    local code=0 began=$SECONDS
    say "$1"
    "${@:2}" || code=$?
    echo "$1: $((SECONDS - began)) s" >>"$summary"
    ((code == 0)) || { failed=1 && echo "FAILED: $1" >>"$summary"; }
    # 99 is a breach; from 128 on, a signal.
    ((code != 99 && code < 128)) || exit "$code"
}

# run_tests PRESET [OPTION...]: see tests/runner/run_tests.py.
run_tests() { tests/runner/run_tests.py "build/$1" --summary "$summary" ${DISKHB_SKIPS:+--skips "$DISKHB_SKIPS"} "${@:2}"; }

# sanitized PRESET LABELS TARGET...
sanitized() {
    # The second run of a simulation with the same seeds shows a sanitizer nothing new.
    tests/build "$1" "${@:3}" && run_tests "$1" --label "$2" --exclude "_deterministic_${left_out:+|$left_out}"
}

finish() { exit "$failed"; }
