# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=sh
# The common part of the diskhb resource agents, which source it. They set AGENT (ring, quorum, copy)
# and the defaults of their parameters, and define meta_data, validate_parameters, gather_values
# (prints NAME=VALUE lines) and tell_changes. An agent with a health attribute, STEM-PREFIX, gives
# HEALTH_STEM, and sets HEALTH_IS_ON while it is to be published. URGENT lists the NAME=VALUE that never wait.
#
# ring and quorum only monitor: start and stop touch no daemon, so no recovery by Pacemaker can stop
# the ring that carries the cluster. copy runs a process, and therefore overrides bring_up,
# bring_down, check_alive and judge_values.
#
# No agent leaves a shell behind. diskhb-standby(8) calls the actions report, keep and release instead.

: "${OCF_ROOT:=/usr/lib/ocf}"
: "${OCF_FUNCTIONS_DIR:=${OCF_ROOT}/lib/heartbeat}"
# shellcheck source=/dev/null
. "${OCF_FUNCTIONS_DIR}/ocf-shellfuncs"
: "${OCF_RESKEY_prefix:=diskhb}"
: "${OCF_RESKEY_dampen:=5s}"
# Some versions of the shell functions do not define this code (OCF resource agent API 1.1).
: "${OCF_DEGRADED:=190}"

DISKHB=${DISKHB:-/usr/sbin/diskhb}
JOURNAL=/run/systemd/journal/socket
# Pacemaker fences a node on which a stop times out, so no stop may wait for attrd longer than this.
ATTRD_PATIENCE_S=5

# The file that exists while the resource is started. ring and quorum have no process that could
# show this.
STATE=${HA_RSCTMP:-/run/resource-agents}/diskhb-${AGENT}-${OCF_RESOURCE_INSTANCE:-default}.state
# Holds the prefix of the attributes that may be set. A start that fails may have set some.
PREFIX_FILE=$STATE.prefix
# Takes the place of STATE while a standby of diskhb's has stopped the resource, which works on.
KEPT=$STATE.kept
VALUES_FILE=$STATE
# Tells diskhb-standby how to call this agent.
CALL_FILE=$STATE.call
# Holds "SINCE LEAST_S" while new values wait for Pacemaker.
HELD=$STATE.held
HOLD_MOST_S=60
NEWLINE='
'

is_recurring() {
    [ "${OCF_RESKEY_CRM_meta_interval:-0}" != 0 ] && [ -n "${OCF_RESKEY_CRM_meta_on_node:-}" ]
}

# Sets NOW to the seconds since boot. Loops use this clock instead of counting rounds, because one
# round may take long on a busy machine.
look_at_clock() {
    read -r NOW _ </proc/uptime
    NOW=${NOW%%.*}
}

is_pacemakers_probe() {
    ocf_is_probe && [ -n "${OCF_RESKEY_CRM_meta_on_node:-}" ]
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
    command -v attrd_updater >/dev/null ||
        refuse "$OCF_ERR_INSTALLED" "attrd_updater is missing: install Pacemaker's command-line tools"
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

# publish HOW NAME VALUE: sets a node attribute. HOW is -U, or -B to set its dampening too: -U ignores
# -d if the attribute exists.
publish() {
    attrd_updater "$1" "$3" -n "$2" -d "$OCF_RESKEY_dampen" >/dev/null 2>&1 ||
        refuse "$OCF_ERR_GENERIC" "attrd_updater cannot set $2 to $3 (exit code $?): check that Pacemaker is running"
}

withdraw() { # NAME
    timeout -s KILL "$ATTRD_PATIENCE_S" attrd_updater -D -n "$1" -d "$OCF_RESKEY_dampen" >/dev/null 2>&1
}

# A subshell, so that it does not wait for the process of copy.
withdraw_all() ( # PREFIX [SPARE_MARK]
    [ -n "${2:-}" ] || withdraw_mark "$1" &
    for withdraw_name in $ATTRIBUTES; do
        withdraw "$1-$withdraw_name" &
    done
    # Even if health is off now: it may have been on, and a leftover red would ban the node.
    [ -z "${HEALTH_STEM:-}" ] || withdraw "$HEALTH_STEM-$1"
    wait
)

# Prints the prefix of the attributes that may be set, if any. It need not be the parameter: after a probe,
# Pacemaker passes changed parameters even to the stop. The agents of version 0.1.0 have only a state file.
prefix_in_use() {
    grep . "$PREFIX_FILE" 2>/dev/null || { [ -e "$STATE" ] && echo "$OCF_RESKEY_prefix"; }
}

# Must precede any publish, so that a stop finds all attributes.
use_prefix() {
    former_prefix=$(prefix_in_use)
    [ "${former_prefix:-$OCF_RESKEY_prefix}" = "$OCF_RESKEY_prefix" ] || withdraw_all "$former_prefix"
    replace_file "$PREFIX_FILE" "$OCF_RESKEY_prefix"
    note_call
}

note_call() {
    [ -n "${OCF_RESKEY_CRM_meta_on_node:-}" ] || return 0
    (umask 077 && env -0 | grep -z ^OCF_ >"$CALL_FILE.$$" && printf '%s\0' "$0" >>"$CALL_FILE.$$") && mv "$CALL_FILE.$$" "$CALL_FILE"
}

# log_event MESSAGE_ID PRIORITY TEXT: logs to the journal with the id, or to the cluster's log if there is
# no journal. doc/admin/messages.md lists the ids.
log_event() {
    # Without a journal logger(1) drops the message and reports no error.
    if [ -S "$JOURNAL" ]; then
        printf 'MESSAGE_ID=%s\nPRIORITY=%s\nSYSLOG_IDENTIFIER=diskhb-%s\nMESSAGE=%s\n' \
            "$1" "$2" "$AGENT" "$3" | logger --journald 2>/dev/null && return
    fi
    case $2 in
        3) ocf_log err "$3" ;;
        4) ocf_log warn "$3" ;;
        *) ocf_log info "$3" ;;
    esac
}

# An agent with a process overrides these functions. bring_up starts the process, bring_down stops
# it. check_alive refuses with OCF_NOT_RUNNING if the process has ended. judge_values fails if the
# values show that the process does not answer.
bring_up() { :; }
bring_down() { :; }
check_alive() { :; }
judge_values() { :; }
# Whether VALUES differ from FORMER because another node may have died.
has_lost_node() { false; }
# Only ring has a mark: an attribute that is never dampened or held, and can outlast a stop.
MARKED=
publish_mark() { :; }
withdraw_mark() { :; }
must_keep_mark() { false; }

# In a standby, the stop of version 0.4.0 leaves STATE, and a shell that runs while this file exists.
FORMER_SHELL=$STATE.lingers
end_former_shell() {
    [ ! -e "$FORMER_SHELL" ] || rm -f "$FORMER_SHELL" "$STATE.follower" "$STATE.follower.lock"
}

agent_start() {
    check_installed
    end_former_shell
    bring_up
    [ ! -e "$KEPT" ] || mv "$KEPT" "$STATE"
    mkdir -p "$(dirname "$STATE")"
    refresh -B
    return "$OCF_SUCCESS"
}

# Only diskhb writes this value.
is_in_our_standby() {
    [ -n "${OCF_RESKEY_CRM_meta_on_node:-}" ] &&
        timeout -s KILL 2 crm_attribute -Gq -l reboot -n standby -N "$OCF_RESKEY_CRM_meta_on_node" 2>/dev/null |
        grep -qx Y
}

stop_for_good() {
    stop_spares=
    ! must_keep_mark || stop_spares=1
    if stop_prefix=$(prefix_in_use) && have_binary attrd_updater; then
        withdraw_all "$stop_prefix" "$stop_spares"
    fi
    rm -f "$STATE" "$KEPT" "$STATE.sent" "$HELD"
    [ -n "$stop_spares" ] || rm -f "$PREFIX_FILE" "$CALL_FILE"
    end_former_shell
    bring_down
}

# A node that is cut off needs its attributes, and the copy to the other site, more than ever.
agent_stop() {
    if { [ -e "$STATE" ] || [ -e "$KEPT" ]; } && is_in_our_standby; then
        [ -e "$CALL_FILE" ] || note_call
        [ ! -e "$STATE" ] || mv "$STATE" "$KEPT"
    else
        stop_for_good
    fi
    return "$OCF_SUCCESS"
}

# Stands in for a monitor during that standby.
agent_keep() {
    if [ -e "$KEPT" ]; then
        VALUES_FILE=$KEPT OCF_RESKEY_CRM_meta_interval=5000
        refresh -U
    else
        publish_mark
    fi
}

# Completes the stop, since no start has followed it.
agent_release() {
    [ -e "$STATE" ] || { [ ! -e "$KEPT" ] && must_keep_mark; } || stop_for_good
}

# Brings the attributes into the CIB now, if their dampening is at most LASTING_S. So they cannot arrive during the
# failover that follows. It may run beside a monitor or a stop, and therefore saves no values.
agent_report() { # LASTING_S
    publish_mark
    check_dampen "$OCF_RESKEY_dampen"
    [ "$1" -gt 0 ] && [ "$dampen_number" -le $(($1 * dampen_max / 3600)) ] || return 0
    [ -e "$STATE" ] || VALUES_FILE=$KEPT
    [ -e "$VALUES_FILE" ] || return 0
    look_at_clock
    echo "$NOW 5" >"$HELD"
    look_at_values
    for report_name in $ATTRIBUTES; do
        publish_at_once "$OCF_RESKEY_prefix-$report_name" "$report_name"
    done
    [ -z "${HEALTH_IS_ON:-}" ] || publish_at_once "$HEALTH_STEM-$OCF_RESKEY_prefix" health
    wait
    [ -e "$STATE" ] || [ -e "$KEPT" ] || withdraw_all "$OCF_RESKEY_prefix" 1 # a stop has overtaken this
}

# Only for a value that the CIB lacks; DISKHB_WRITTEN lists those that it has.
publish_at_once() { # ATTRIBUTE NAME
    look_up "$1" "${DISKHB_WRITTEN:-}"
    at_once_written=$FOUND
    look_up "$2" "$VALUES"
    [ -n "$FOUND" ] && [ "$FOUND" != "$at_once_written" ] || return 0
    { rm -f "$STATE.sent" && attrd_updater -B "$FOUND" -n "$1" -d 0 && attrd_updater -Y -n "$1" -d "$OCF_RESKEY_dampen"; } >/dev/null 2>&1 &
}

# Publishes the values of a resource that runs; otherwise ends the action. HOW is passed to publish.
refresh_running() { # HOW
    # Must precede check_installed: on a node without the package, the result must be "not running".
    [ -e "$STATE" ] && [ ! -e "$FORMER_SHELL" ] || exit "$OCF_NOT_RUNNING"
    check_installed
    check_alive
    refresh "$1"
}

# Each action reads the parameters, but attrd keeps the dampening and the health attribute.
apply_parameters() {
    refresh_running -B
    if [ -n "${HEALTH_STEM:-}" ] && [ -z "${HEALTH_IS_ON:-}" ]; then
        withdraw "$HEALTH_STEM-$OCF_RESKEY_prefix"
    fi
}

agent_reload() {
    apply_parameters || refuse "$OCF_ERR_GENERIC" \
        "attrd_updater cannot delete the health attribute (exit code $?): check that Pacemaker is running"
    return "$OCF_SUCCESS"
}

agent_monitor() {
    # Pacemaker takes the parameters of a probe as applied, and runs no reload for them.
    if is_pacemakers_probe; then
        apply_parameters
    else
        refresh_running -U
    fi
    if is degraded 1; then
        # Not ocf_exit_reason, which would log an error at each monitor: tell_changes logs it once.
        printf '%s%s\n' "${OCF_EXIT_REASON_PREFIX:-ocf-exit-reason:}" "$(value_of reason)" >&2
        return "$OCF_DEGRADED"
    fi
    return "$OCF_SUCCESS"
}

# Atomic, since an administrator may run a monitor at the same time as Pacemaker.
replace_file() { # FILE TEXT
    { printf '%s\n' "$2" >"$1.$$" && mv "$1.$$" "$1"; } || refuse "$OCF_ERR_GENERIC" "cannot write $1"
}
# was NAME: the value of NAME at the previous action; empty at the first one.
was() {
    look_up "$1" "$FORMER"
    printf '%s\n' "$FOUND"
}

# keep NAME [VALUE]: replaces the value of NAME in VALUES, or only this value, by the previous one.
keep() {
    VALUES=$(printf '%s\n' "$VALUES" | sed "s/^$1=${2:-.*}\$/$1=$(was "$1")/")
}

is_pacemaker_idle() {
    timeout -s KILL 2 crmadmin --status "$(timeout -s KILL 2 crmadmin --dc_lookup --quiet 2>&1)" 2>&1 | grep -q S_IDLE
}

has_urgent_change() {
    for urgent in ${URGENT:-}; do
        urgent_was=$(was "${urgent%=*}")
        ! is "${urgent%=*}" "$urgent_was" || continue
        [ "$FOUND" != "${urgent#*=}" ] && [ "$urgent_was" != "${urgent#*=}" ] || return 0
    done
    return 1
}

# Each new value or result makes Pacemaker plan again, and it then orders nothing until all running actions have
# ended. So these wait until it is idle. After a node's death, they first wait until Corosync has lost that node.
must_hold() {
    [ "$VALUES" != "$FORMER" ] && is_recurring && ! has_urgent_change || return 1
    hold_least=0
    ! has_lost_node || hold_least=15
    look_at_clock
    [ -s "$HELD" ] || echo "$NOW" >"$HELD"
    read -r held_since held_least <"$HELD"
    held_s=$((NOW - ${held_since:-0}))
    [ "$held_s" -lt "$hold_least" ] || [ "$held_s" -lt "${held_least:-0}" ] ||
        { [ "$held_s" -lt "$HOLD_MOST_S" ] && ! is_pacemaker_idle; }
}

# Each update is a message to all nodes. So Pacemaker's monitors send none unless a value or attrd is new,
# or some minutes have passed. Sets SENT to what they compare.
has_news() {
    look_at_clock
    SENT="$((NOW / 300)) $(sed -n '/ 00010000 .* @attrd/{s/.* \([0-9]*\) @.*/\1/p;q}' /proc/net/unix) $MARKED,"
    for news_name in $ATTRIBUTES health degraded; do
        look_up "$news_name" "$VALUES"
        SENT="$SENT $FOUND,"
    done
    ! { is_recurring && [ -e "$CALL_FILE" ] && read -r news_before 2>/dev/null <"$STATE.sent" && [ "$news_before" = "$SENT" ]; }
}

# During maintenance of the storage, replaces each NAME=VALUE of ALARMS by the previous value, so that no
# alert is sent and no resource moves. Without a previous value, the attribute is not set.
hold_alarms() {
    is maintenance 1 || return 0
    for hold_alarm in $ALARMS; do
        keep "${hold_alarm%=*}" "${hold_alarm#*=}"
    done
}

# Sets FORMER and VALUES.
look_at_values() {
    FORMER=
    [ ! -e "$VALUES_FILE" ] || while IFS= read -r look_line; do
        FORMER=${FORMER:+$FORMER$NEWLINE}$look_line
    done <"$VALUES_FILE"
    gather
    hold_alarms
    judge_values
}

# Gathers and publishes the values, logs changes, and keeps the values for the next action. HOW is passed to publish.
refresh() { # HOW
    look_at_values
    if must_hold; then
        VALUES=$FORMER
        publish_mark
        return 0
    fi
    [ ! -e "$HELD" ] || rm -f "$HELD"
    if has_news; then
        publish_all "$1"
        publish_mark
        tell_changes
        replace_file "$STATE.sent" "$SENT"
    fi
    # On a busy node, a standby can begin while a monitor publishes. Its result must then wait all the same.
    if [ -e "$HELD" ] && is_recurring && ! has_urgent_change; then
        keep degraded
    fi
    [ "$VALUES" = "$FORMER" ] || replace_file "$VALUES_FILE" "$VALUES"
}

publish_all() { # HOW
    use_prefix
    for refresh_name in $ATTRIBUTES; do
        refresh_value=$(value_of "$refresh_name")
        [ -z "$refresh_value" ] || publish "$1" "${OCF_RESKEY_prefix}-$refresh_name" "$refresh_value"
    done
    if [ -n "${HEALTH_IS_ON:-}" ]; then
        publish "$1" "$HEALTH_STEM-$OCF_RESKEY_prefix" "$(value_of health)"
    fi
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
        report) agent_report "${2:-0}" ;;
        keep) agent_keep ;;
        release) agent_release ;;
        start | monitor | validate-all | reload-agent)
            validate_parameters
            case $1 in
                start) agent_start ;;
                monitor) agent_monitor ;;
                reload-agent) agent_reload ;;
                validate-all) check_installed ;;
            esac
            ;;
        *)
            usage >&2
            exit "$OCF_ERR_UNIMPLEMENTED"
            ;;
    esac
}
