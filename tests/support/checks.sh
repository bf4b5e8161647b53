# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# Shared by the tests that are shell scripts. They source it after setting `root`, the checkout, and
# then run in `folder`. At the end, it kills the processes in `pid`, and removes the folder with all
# mounts in it and all loop devices over its files.
set -uo pipefail

# shellcheck disable=SC2034  # used by the tests that source this file
build=$(realpath -m "${DISKHB_BUILD:-$root/build/release}")
folder=$(mktemp -d /var/tmp/diskhb-test-XXXXXX) || exit 1
declare -A pid=() # running processes, by name
checks=0
failures=0
message="" # set by a check to explain its failure

cleanup() {
    trap - EXIT
    trap '' INT TERM # a second signal must not stop the cleanup
    exec 2>/dev/null
    if declare -F clean_more >/dev/null; then
        clean_more
    fi
    # Kills all processes before it waits: one may wait for another, such as the server of its disk.
    if [ "${#pid[@]}" -gt 0 ]; then
        kill -KILL "${pid[@]}"
        wait "${pid[@]}"
    fi
    losetup --noheadings --output NAME,BACK-FILE | awk -v "folder=$folder/" 'index($2, folder) == 1 { print $1 }' |
        xargs --no-run-if-empty losetup --detach
    findmnt --raw --noheadings --output TARGET | grep "^$folder/" | xargs --no-run-if-empty umount --lazy
    rm -rf "$folder"
}
trap cleanup EXIT
trap 'exit 130' INT
trap 'exit 143' TERM
cd "$folder" || exit 1

# check SENTENCE COMMAND...: the sentence is true if the command succeeds.
check() {
    local sentence=$1
    shift
    checks=$((checks + 1))
    message=""
    if "$@" >"$folder/output" 2>&1; then
        echo "ok      $sentence"
    else
        failures=$((failures + 1))
        echo "FAILED  $sentence${message:+: $message}"
        uniq "$folder/output" | tail -n 20 | sed 's/^/        | /'
    fi
    if [ -e "$folder/breach" ]; then
        printf '\nBREACH OF THE LAW: %s\n' "$(<"$folder/breach")" # as in tests/lab/lib/law.py
        exit 99
    fi
}

# breach TEXT: records a breach of the law (tests/runner/README.md). The test ends after the current check.
breach() {
    echo "$*" >"$folder/breach"
    return 1
}

# check_law SENTENCE COMMAND...: a check whose failure is a breach.
check_law() { check "$1" or_breach "$@"; }
or_breach() { "${@:2}" || breach "not true: $1"; }

# within SECONDS COMMAND...: retries until the command succeeds.
within() {
    local end_us=$((${EPOCHREALTIME/[.,]/} + $1 * 1000000)) # SECONDS could end it a second early
    shift
    until "$@"; do
        [ "${EPOCHREALTIME/[.,]/}" -lt "$end_us" ] || return 1
        sleep 0.05
    done
}

# gives CODE TEXT COMMAND...: exits with this code, and a line of its output contains the text.
gives() {
    local code=$1 text=$2 got
    shift 2
    "$@" >"$folder/gives" 2>&1
    got=$?
    cat "$folder/gives"
    message="exit code $got, expected $code${text:+ and: $text}"
    [ "$got" = "$code" ] && { [ -z "$text" ] || grep -qF -- "$text" "$folder/gives"; }
}

# takes_less_than MILLISECONDS COMMAND...: succeeds in less than this time.
takes_less_than() {
    local limit=$1 start code took
    shift
    start=$(date +%s%N)
    "$@"
    code=$?
    took=$((($(date +%s%N) - start) / 1000000))
    message="took $took ms, exit code $code"
    [ "$took" -lt "$limit" ] && [ "$code" = 0 ]
}

# is VALUE WANTED
is() {
    message="is '$1', not '$2'"
    [ "$1" = "$2" ]
}

# logged NAME TEXT: the log of this process contains the text.
logged() { grep -qF -- "$2" "$folder/$1.log"; }

# wait_for_end NAME: waits until this process ends, and returns its exit code.
wait_for_end() {
    local code
    wait "${pid[$1]}"
    code=$?
    unset "pid[$1]"
    return $code
}

# end_process NAME SIGNAL: sends the signal to this process, and returns its exit code.
end_process() {
    kill "-$2" "${pid[$1]}"
    wait_for_end "$1"
}

needs_root() {
    if [ "$(id -u)" != 0 ]; then
        echo "needs root"
        exit 77
    fi
}

needs_programs() {
    local program
    for program in "$@"; do
        if ! command -v "$program" >/dev/null; then
            echo "there is no $program: build it, or see tests/packages"
            exit 1
        fi
    done
}

# needs_namespaces: starts the test again, with its own mounts, network and host name.
needs_namespaces() {
    if [ -z "${DISKHB_TEST_NAMESPACES:-}" ]; then
        cd "$OLDPWD" && rmdir "$folder"
        DISKHB_TEST_NAMESPACES=1 exec unshare --mount --net --uts --propagation private "$0"
    fi
    unset DISKHB_TEST_NAMESPACES
}

finish() {
    echo "$checks checks, $failures failed"
    [ "$checks" -gt 0 ] && [ "$failures" = 0 ]
}
