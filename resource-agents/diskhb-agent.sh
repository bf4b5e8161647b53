# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
# The common part of the diskhb resource agents, which source it. They set AGENT (ring, quorum, copy)
# and the defaults of their parameters, and define meta_data, validate_parameters and gather_values
# (prints NAME=VALUE lines).
#
# The agents only report. diskhb-attributes(8) writes their node attributes, since a write from here
# would interrupt Pacemaker. The start and stop of ring and quorum touch no daemon, so no recovery by
# Pacemaker can stop the ring that carries the cluster. copy runs a process, and therefore overrides
# bring_up, bring_down and check_alive.

DISKHB=${DISKHB:-/usr/sbin/diskhb}

# The empty file that exists while the resource is started. ring and quorum have no process that could
# show this.
name_state() { STATE=${HA_RSCTMP:-/run/resource-agents}/diskhb-${AGENT}-${OCF_RESOURCE_INSTANCE:-default}.state; }
name_state
NEWLINE='
'

is_called_by_pacemaker() {
    [ -n "${OCF_RESKEY_CRM_meta_on_node:-}" ]
}

# Pacemaker's recurring monitor of ring and quorum never asks diskhb. Each new result would interrupt
# Pacemaker, most likely in a failover, and stay among its failed actions.
is_recurring() {
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] && is_called_by_pacemaker
}

# That monitor ends here if it can, since loading the shell functions costs many times as much as the
# rest. Its parameters were checked at the start.
is_calm() {
    [ "$AGENT" != copy ] && is_recurring && [ -z "${OCF_TRACE_RA:-}${OCF_RESKEY_trace_ra:-}" ] &&
        [ -e "$STATE" ] && [ -x "$DISKHB" ]
}
if [ "${1:-}" = monitor ] && is_calm; then
    exit 0
fi

: "${OCF_ROOT:=/usr/lib/ocf}"
: "${OCF_FUNCTIONS_DIR:=${OCF_ROOT}/lib/heartbeat}"
# shellcheck source=/dev/null
. "${OCF_FUNCTIONS_DIR}/ocf-shellfuncs"
name_state # they may have set HA_RSCTMP
: "${OCF_RESKEY_prefix:=diskhb}"
: "${OCF_RESKEY_dampen:=5s}"

is_pacemakers_probe() {
    ocf_is_probe && is_called_by_pacemaker
}

# refuse CODE REASON...: ends the action with this code and this reason.
refuse() {
    refuse_code=$1
    shift
    ocf_exit_reason "$*"
    # Pacemaker takes these results of a probe for a clean stop, so the attributes would stay for ever.
    case $refuse_code in
        "$OCF_ERR_ARGS" | "$OCF_ERR_INSTALLED" | "$OCF_NOT_RUNNING")
            if is_pacemakers_probe && [ -e "$STATE" ]; then
                exit "$OCF_ERR_GENERIC"
            fi
            ;;
    esac
    exit "$refuse_code"
}

# Refuses a parameter value that is wrong on every node.
refuse_parameter() { # NAME VALUE ALLOWED
    refuse "$OCF_ERR_CONFIGURED" "parameter $1=\"$2\": must be $3"
}

check_socket() {
    case $1 in
        /*[!A-Za-z0-9_./@+-]*) refuse_parameter socket "$1" "an absolute path of letters, digits and / . _ @ + -" ;;
        /?*) [ ${#1} -le 107 ] || refuse_parameter socket "$1" "at most 107 characters long" ;;
        *) refuse_parameter socket "$1" "an absolute path" ;;
    esac
}

check_prefix() {
    case $1 in
        [!A-Za-z]* | *[!A-Za-z0-9_-]* | '')
            refuse_parameter prefix "$1" "letters, digits, '-' and '_', starting with a letter" ;;
    esac
    [ ${#1} -le 32 ] || refuse_parameter prefix "$1" "at most 32 characters long"
}

# Accepts 0 to one hour, in the form that attrd_updater(8) reads: a number with s, ms, m or min.
check_dampen() {
    dampen_number=${1%%[!0-9]*}
    case ${1#"$dampen_number"} in
        '' | s) dampen_max=3600 ;;
        ms) dampen_max=3600000 ;;
        m | min) dampen_max=60 ;;
        *) dampen_number='' ;;
    esac
    if [ -z "$dampen_number" ] || [ ${#dampen_number} -gt 7 ] ||
        [ "$dampen_number" -gt "$dampen_max" ]; then
        refuse_parameter dampen "$1" "a time from 0 to 3600s, such as 5s or 500ms"
    fi
}

check_path() { # NAME VALUE
    case $2 in
        /?*) ;;
        *) refuse_parameter "$1" "$2" "an absolute path" ;;
    esac
}

check_boolean() { # NAME VALUE
    case $2 in
        1 | 0 | yes | no | true | false | on | off | True | False | TRUE | FALSE | YES | NO | ON | OFF) ;;
        *) refuse_parameter "$1" "$2" "true or false" ;;
    esac
}

check_installed() {
    for installed_program in $DISKHB ${PROGRAMS:-}; do
        [ -x "$installed_program" ] || refuse "$OCF_ERR_INSTALLED" \
            "$installed_program is missing: install the package diskhb on this node"
    done
}

# Ends the action with the OCF exit code for an exit code of diskhb(8), and with its message as the
# reason.
refuse_as_diskhb_does() { # CODE MESSAGE
    refuse_text=${2#diskhb: }
    case $1 in
        2 | 3) refuse "$OCF_ERR_ARGS" "$refuse_text" ;;
        9) refuse "$OCF_ERR_PERM" "$refuse_text" ;;
        *) refuse "$OCF_ERR_GENERIC" "${refuse_text:-$DISKHB failed with exit code $1}" ;;
    esac
}

# Sets VALUES, or ends the action. Every answer of diskhb has "degraded".
gather() {
    VALUES=$(gather_values 2>&1) || refuse_as_diskhb_does "$?" "$VALUES"
    ! is degraded "" ||
        refuse "$OCF_ERR_GENERIC" "$DISKHB has printed nothing that tells the state: reinstall the package diskhb"
}

# The steps of one monitor or reload share one answer.
VALUES=
gather_once() {
    [ -n "$VALUES" ] || gather
}

# look_up NAME LINES: sets FOUND to the value of NAME. An idle monitor should start few processes.
look_up() {
    FOUND=$NEWLINE$2$NEWLINE$1=
    FOUND=${FOUND#*"$NEWLINE$1="}
    FOUND=${FOUND%%"$NEWLINE"*}
}

# value_of NAME: the value of NAME in VALUES.
value_of() {
    look_up "$1" "$VALUES"
    printf '%s\n' "$FOUND"
}

is() { # NAME VALUE
    look_up "$1" "$VALUES"
    [ "$FOUND" = "$2" ]
}

# An agent with a process overrides these functions. bring_up starts the process, bring_down stops
# it. check_alive refuses if the process has ended, or does not answer.
bring_up() { :; }
bring_down() { :; }
check_alive() { :; }

agent_start() {
    check_installed
    bring_up
    gather
    { mkdir -p "${STATE%/*}" && true >"$STATE"; } || refuse "$OCF_ERR_GENERIC" "cannot write $STATE"
}

agent_stop() {
    rm -f "$STATE"
    bring_down
    return "$OCF_SUCCESS"
}

check_running() {
    # Must precede check_installed: on a node without the package, the result must be "not running".
    [ -e "$STATE" ] || exit "$OCF_NOT_RUNNING"
    check_installed
    check_alive
}

# A fault of the network or the storage is no failure of the resource: the attributes tell it.
agent_monitor() {
    check_running
    # Only diskhb can refuse the parameters that a probe brings.
    is_recurring || gather_once
}

usage() {
    echo "usage: $0 {start|stop|monitor|validate-all|reload-agent|meta-data|usage}"
}

run_agent() { # ACTION
    case ${1:-} in
        meta-data)
            meta_data
            exit "$OCF_SUCCESS"
            ;;
        usage | help)
            usage
            exit "$OCF_SUCCESS"
            ;;
        stop)
            # Works with invalid parameters too: a started resource must always be stoppable.
            agent_stop
            ;;
        start | monitor | validate-all | reload-agent)
            validate_parameters
            case $1 in
                start) agent_start ;;
                monitor) agent_monitor ;;
                reload-agent) check_running && gather_once ;;
                validate-all) check_installed ;;
            esac
            ;;
        *)
            usage >&2
            exit "$OCF_ERR_UNIMPLEMENTED"
            ;;
    esac
}
