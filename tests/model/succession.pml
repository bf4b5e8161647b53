/* SPDX-License-Identifier: BSD-3-Clause
 * Counting and succession (electorate.hpp, succession.cpp). It takes from lease.pml that one
 * membership at a time has the grant. Any set of nodes may form a membership at any time, while the
 * others stay in their old ones; that covers splits, deaths and cold starts in any order. Any step
 * may also not happen, as with a lost volume.
 */
#ifndef NODES
#define NODES 3
#endif
#ifndef VOTES
#define VOTES (NODES - 1)
#endif
#ifndef RINGS
#define RINGS 4
#endif
#ifndef TIES
#define TIES 0
#endif

#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1) + ((set) >> 4 & 1))
#define ABSENT(set) (NODES - COUNT(set))
/* What votequorum expects until all nodes have met, which is the least. */
#define EXPECTED(set) (COUNT(set) + VOTES > NODES -> COUNT(set) + VOTES : NODES)
#define SUFFICES(set, more) (2 * (COUNT(set) + more) > EXPECTED(set))
#ifdef HALF_COUNTS
#define WINS(set) (TIES && 2 * COUNT(set) >= NODES)
#else
#define WINS(set) ((TIES && 2 * COUNT(set) > NODES) || COUNT(set) == NODES)
#endif
#ifdef NEVER_LOSES
#define LOSES(set) false
#else
#define LOSES(set) (2 * ABSENT(set) > NODES && (TIES || ABSENT(set) > VOTES))
#endif
#define BY_COUNT(set) (SUFFICES(set, 0) || WINS(set))
#define HAS_VOTES(r) (BY_COUNT(members[r]) || (grant == r && SUFFICES(members[r], VOTES)))
#define IS_WHOLE(r) (members[r] != 0 && still[r] == members[r])
#ifdef TRUSTS_OLD_RING
#define PRESENT(r) members[r]
#else
#define PRESENT(r) (r < record_ring -> still[r] : members[r])
#endif
#ifdef NO_RECORD
#define INHERITS(set) true
#else
#define INHERITS(set) (heirs == 0 || (heirs & set) != 0)
#endif

byte members[RINGS + 1];  /* by ring sequence, from 1 */
byte still[RINGS + 1];    /* the members that have not moved on */
bool reported[RINGS + 1]; /* it has been quorate */
byte rings, grant;
byte heirs, record_ring;  /* the newest record */
byte last;                /* the last quorate partition */
bool is_excused;          /* since then, there was an override or an older version */
bool has_older;           /* a block of an older version is on the volume */
hidden byte one_quorum, shares_node, no_lockout, each;

inline accept() {
    grant = r;
    record_ring = r;
#if defined(RECORDS_ALL)
    heirs = members[r];
#elif !defined(RECORDS_LATE)
    heirs = ((heirs & members[r]) != 0 -> heirs & members[r] : members[r]);
#endif
}

active proctype cluster() {
    byte r, set;
end:
    do
    :: atomic { rings < RINGS ->
        select(set : 1 .. ((1 << NODES) - 1));
        d_step {
            for (each : 1 .. rings) { still[each] = still[each] & ~set }
            rings++;
            members[rings] = set;
            still[rings] = set;
            set = 0
        } }
    :: atomic { rings > 0 ->
        select(r : 1 .. rings);
        if
        :: still[r] && !LOSES(members[r]) && INHERITS(PRESENT(r)) && !has_older -> accept()
        :: IS_WHOLE(r) && HAS_VOTES(r) -> d_step {
            for (each : 1 .. rings) {
                one_quorum = each == r || !IS_WHOLE(each) || !HAS_VOTES(each);
                assert(one_quorum)
            }
            shares_node = last == 0 || (last & members[r]) != 0 || is_excused;
            assert(shares_node);
            last = members[r];
            reported[r] = true;
            if
            :: grant == r && !has_older && record_ring == r -> is_excused = false
            :: else
            fi }
#ifdef WIDENS_LATE
        :: still[r] && reported[r] && HAS_VOTES(r) && !has_older ->
#else
        :: still[r] && reported[r] && HAS_VOTES(r) && !has_older && r >= record_ring ->
#endif
            heirs = members[r]; record_ring = r
#ifdef OVERRIDES
        :: IS_WHOLE(r) && !LOSES(members[r]) && !INHERITS(members[r]) ->
            accept(); is_excused = true
#endif
#ifdef OLDER
        :: still[r] && !LOSES(members[r]) -> grant = r; has_older = true; is_excused = true
        :: has_older ->  /* the last such node is upgraded, and reads its old block */
#ifndef KEEPS_STALE_RECORD
            heirs = 0; record_ring = 0;
#endif
            has_older = false;
            no_lockout = last == 0 || INHERITS(last);
            assert(no_lockout)
#endif
        :: skip
        fi;
#ifndef ONLY_SAFETY
        no_lockout = last == 0 || INHERITS(last) || BY_COUNT(last) || is_excused;
        assert(no_lockout);
#endif
        r = 0 }
    od
}
