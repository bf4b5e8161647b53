/* SPDX-License-Identifier: BSD-3-Clause
 * The long vote of a lone survivor (block_chain.cpp), against a rival that counts its silence. The
 * rival ignores the record: it has an override, an older version, or has become an heir by a rejoin.
 * The survivor's I/O may stop at any tick. Corosync's share of linger is the same for both times,
 * and is left out.
 */
#define DROP 2
#define HOLD 6
#define DAMAGED 254
#define EMPTY 255

bool is_lone;          /* the record names only the survivor */
bool is_long;          /* it states the long linger */
byte stated = DROP;    /* in its slot */
byte age;              /* of its newest confirmed block */
bool is_held;          /* that block states the long linger */
bool has_grant = true;
byte silence;          /* as the rival has watched it */
bool rival_votes;
hidden byte one_vote, prompt_takeover;

#ifdef OLDER
#define WAIT (stated == EMPTY -> 0 : (stated == DAMAGED -> DROP : stated))
#else
#define WAIT (stated == EMPTY -> 0 : (stated == DAMAGED -> HOLD : stated))
#endif
#ifdef UNCONFIRMED
#define LASTS (is_long -> HOLD : DROP)
#else
#define LASTS (is_held -> HOLD : DROP)
#endif

active proctype both() {
end:
    do
    :: atomic {
        if
        :: age = (age < HOLD -> age + 1 : age);
           silence = (silence < HOLD -> silence + 1 : silence)
        :: has_grant -> is_lone = true; is_long = true
        :: has_grant ->  /* a node joins */
            is_lone = false;
#ifndef ALL_HOLD
            is_long = false;
#ifndef KEEPS_HOLD
            is_held = false
#endif
#endif
        :: silence = 0;  /* a block lands, and may be read back */
#ifndef UNSTATED
            stated = (is_long -> HOLD : DROP);
#endif
            prompt_takeover = is_lone || WAIT == DROP;
            assert(prompt_takeover);
            if
            :: age = 0; is_held = is_long
            :: skip
            fi
#ifdef TEARS
        :: stated = DAMAGED; silence = 0
#endif
#ifdef EMPTIES
        :: stated = EMPTY
#endif
        :: silence >= WAIT -> rival_votes = true
        fi;
        has_grant = has_grant && age < LASTS;
        one_vote = !(has_grant && rival_votes);
        assert(one_vote) }
    od
}
