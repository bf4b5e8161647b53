# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Shared by tests/run and .ci/stages, which name a file in `summary`, and source this in the checkout.
# A stage that fails lets the later ones run, unless it has found a breach of the law.
# The summaries of all stages come last.
export PYTHONDONTWRITEBYTECODE=1
failed=0 record=''
mkdir -p build
: >"${summary:?}"
trap '[[ -z $record ]] || in_record end >>"$summary"; say summary; cat "$summary"' EXIT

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

in_record() { tests/runner/record.py "$record" "$@"; }

# resume FILE [OPTION...]: from here on, `once` and `run_tests` leave out what has passed (tests/runner/record.py).
resume() {
    record=$1
    in_record begin "${@:2}" || exit
}

# once TITLE COMMAND...: a stage that runs only if it has not passed. It needs `resume`.
once() {
    if in_record has-passed "$1"; then
        echo "$1: has passed before" >>"$summary"
    else
        stage "$1" recorded "$@"
    fi
}
recorded() {
    local code=0
    "${@:2}" || code=$?
    ((code >= 128)) || in_record stage "$1" "$code" || ((code != 0)) || code=1
    return "$code"
}

# run_tests PRESET [OPTION...]: see tests/runner/run_tests.py.
run_tests() {
    tests/runner/run_tests.py "build/$1" --summary "$summary" ${DISKHB_SKIPS:+--skips "$DISKHB_SKIPS"} ${record:+--record "$record"} "${@:2}"
}

# sanitized PRESET LABELS TARGET...
sanitized() {
    # The second run of a simulation with the same seeds shows a sanitizer nothing new.
    tests/build "$1" "${@:3}" && run_tests "$1" --label "$2" --exclude "_deterministic_${left_out:+|$left_out}"
}

finish() { exit "$failed"; }
