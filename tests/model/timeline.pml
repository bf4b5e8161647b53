// SPDX-License-Identifier: BSD-3-Clause
/* Spin model of the quorum lease with its policy, and of votequorum, on a schedule. It verifies
 * that one partition gets the vote in time, that a majority keeps its quorum, and that Corosync
 * does not keep an old quorum beside that vote. README.md lists the assertions, faults and mistakes.
 *
 * A tick is half an interval. In each tick, every daemon that runs reads the table as the previous
 * tick left it, decides, polls, and writes a block if one is due. So the only choices are those of
 * the scenario: the holder, who writes in which tick, the victims, the moments, and Corosync's
 * delays. The inlines follow the functions of the same names in plugin/quorum/lease/.
 *
 * The mode is last-man-standing. Times are tick numbers, and 0 is "never". The time of a block is
 * also its sequence number. A ring is the bit mask of its members, and 0 is "none".
 */
#ifndef NODES
#define NODES 3
#endif
#ifndef FULL
#define FULL 1 /* 0: a further node is down, so that even the first ring needs the vote */
#endif

/* Faults, for -DFAULT=. The victims are any set of nodes but all. */
#define DEATH 1
#define CUT 2
#define HANG 3     /* Corosync hangs, and the daemon runs */
#define NO_WRITE 4 /* the victims read, but their writes fail */
#define NOTHING 5
/* A second fault, for -DALSO=, at any tick from EARLIEST to LATEST after the first. */
#define RETURN 6  /* a volume returns, and shows blocks of the dead that nobody has read */
#define RESTART 7 /* any one daemon crashes or stops, and starts again */
#define FREEZE 8  /* the victims' daemons stop running */
#define STALL 9   /* only their main threads do; the threads that poll go on */
/* NO_WRITE can be the second fault as well. */
#ifndef ALSO
#define ALSO NOTHING
#endif

/* The times, as in timing.cpp and lease_context.hpp. */
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define INTERVAL 2
#define DROP 12
#define MARGIN 2
#define SETTLE 4
#define DETECTION 26
#define CONSENSUS 14
#define LOOK 2 /* until gather_watch has noticed that Corosync forms a ring */
#ifndef TIMEOUT
#define TIMEOUT 16
#endif
#define SLEWED(d) (((d) * 10 + 8) / 9)
#define DETECTION_MIN (DETECTION * 9 / 10)
#define TAKE (SLEWED(DROP + TIMEOUT + DETECTION) + MARGIN)
#ifndef BRIEF
#define BRIEF MAX(MAX(SLEWED(DROP), TIMEOUT + INTERVAL) + MARGIN, DETECTION * 3 / 4)
#endif
#define MESSAGE (SLEWED(DETECTION) + MARGIN)
#define POLL (SLEWED(TIMEOUT) + MESSAGE)
#define DECISION (MARGIN + 2 * INTERVAL)
#define OUT_MAX (MAX(TAKE, TIMEOUT + POLL) + INTERVAL)
#define RECOVERY (OUT_MAX + 2 * SETTLE + DECISION + INTERVAL)
#ifndef SYNC_TIMEOUT /* sync_timeout_min() */
#define SYNC_TIMEOUT ((((OUT_MAX - DETECTION_MIN + DECISION) * 50 + 48) / 49 + 3) / 4 * 4)
#endif
#define ANSWER (SYNC_TIMEOUT - MAX(1, SYNC_TIMEOUT / 50))
#define IS_FAST (FULL && TIMEOUT + 2 * INTERVAL + MARGIN <= DETECTION_MIN) /* device_timeout_max() */
#define STANDSTILL 12 /* what the device may add to a sync phase on the fast path */

#ifndef SKEW
#define SKEW (SLEWED(DETECTION) - DETECTION_MIN) /* between the new rings of the two sides */
#endif
#ifndef ROUNDS
#define ROUNDS 0 /* further rounds of consensus that the survivors need */
#endif
#ifndef EARLIEST
#define EARLIEST 0
#endif
#ifndef LATEST
#define LATEST (ALSO == NOTHING -> 0 : RECOVERY)
#endif
#ifndef MOMENTS
#define MOMENTS (TIMEOUT / 2) /* ticks at which the scenario may begin: all between two polls */
#endif
#define START 100               /* later than any time before it that matters */
#define CALM (START + 2 * DROP) /* the first votes have begun */

#define ALL ((1 << NODES) - 1)
#define HAS(set, n) (((set) >> (n)) & 1)
#define COUNT(set) (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3))
#define IS_FULL(ring) (FULL && (ring) == ALL)
#define NOBODY 255
#define WHEN(condition, what) if :: (condition) -> what :: else fi
#define EACH(m, what) for (m : 0 .. NODES - 1) { what }; m = 0

mtype = { none, claimed, accepted, granted, revoked, /* a grant */
          undecided, no, yes,                        /* an order */
          down, watching, starting, running, stopping, stopped };

typedef block {
    short made, echo[NODES];
    mtype state, granting;
    byte ring, joined, epoch, grant_ring, successor;
    bit ready, in_full
}

typedef corosync {
    byte ring, next_ring;
    short next_at;  /* while it is set, the token is lost and nothing is counted again */
    short due;      /* when the daemon expects that ring after one round of consensus */
    short timer;    /* when the device times out; 0: it is not alive */
    short synced;   /* when the ring came */
    short pace;     /* of its clock: -1, 0 or 1 twelfth */
    bit cast, counted, waiting, quorate;
    bit late_no     /* a "no" waits for the token, and will undo the answer of the sync phase */
}

typedef daemon {
    mtype state, granting, order, polled;
    short started, rested, next_block, confirmed, chain_since, heard[NODES];
    byte ring, last_ring, epoch_at_change;
    short ring_since, ring_block, answer_by, polled_at, call_since, parted;
    byte joined, joined_ring, refused, withheld;
    byte epoch, grant_ring, successor, exempting;
    short phase_block; /* the first block with the claim, or with the acceptance */
    byte vote_epoch;
    short vote_end, vote_block, renewed, stands;
    short waiting_since, handing_since, better_since, free_since, outbid_since, retry_at;
    bit hangs, news
}

block table[NODES];
corosync sync[NODES];
daemon lease[NODES];
short now = START;
byte highest; /* ballot number in any block */

byte odd, victims, dead, hung, unwritable, frozen, stalled, restarted;
short fault_at, also_at, back_at, returned_at, deadline;
byte delay, their_delay, downtime, overlap;
byte taken_briefly; /* the nodes that a ballot took for silent before `take` */
bit stops, had_vote;

hidden byte n, m, k, live, holder, rival, best, mine, rank, released, set, working, voters;
hidden short until, waited;
hidden byte settled, holds, wants_ballot;
hidden mtype wanted;
/* The assertions have names, so that `run` can tell which one a mistake breaks. */
hidden byte one_vote, short_overlap, vote_in_time, keeps_grant, keeps_quorum, short_standstill;
#define MUST(name, condition) name = (condition); assert(name)

#define D lease[n]
#define C sync[n]
#define B table[m]
#define RING (D.hangs -> 0 : D.ring)
#define READY (now < D.confirmed + DROP)
#define VALID (now < D.vote_end)
#define TAKES_PART (D.state == starting || D.state == running)
#define IS_BALLOT(g) (g == claimed || g == accepted)
#define ON_ITS_CLOCK(d) (((d) * 12 + (C.pace < 0 -> 10 : 0)) / (12 + C.pace))

/* --- What node n knows of node m: neighbour, neighbourhood. */

#define SIGHTED(m) MAX(MAX(table[m].made + 1, D.started), (HAS(dead, m) -> returned_at : 0))
#ifdef TRUSTS_SIGHTING
#define IS_ALIVE(m) (now < SIGHTED(m) + DROP)
#else
#define IS_ALIVE(m) (table[m].made >= D.started && now < table[m].made + DROP)
#endif
#ifdef NEVER_BRIEF
#define WAS_EARLY(m) false
#elif defined(BRIEF_IF_LATE)
#define WAS_EARLY(m) (D.parted != 0)
#else
#define WAS_EARLY(m) (SIGHTED(m) + BRIEF <= D.parted)
#endif
#define TAKE_OF(m) (table[m].in_full && !HAS(D.ring, m) && WAS_EARLY(m) -> BRIEF : TAKE)

/* --- lease_safety and its rules. */

#define ALLOWS(e) ((e >= D.joined || D.joined_ring == RING) && e >= D.refused)
#ifdef HUNG_WAITS
#define ADDS_NOTHING false
#else
#define ADDS_NOTHING (D.hangs && IS_FULL(D.ring))
#endif
#define MAY_HAVE_VOTE_OUTSIDE(r) (!ADDS_NOTHING && now < D.stands && D.ring != r)

inline promise(number, for_ring) {
    WHEN(D.joined_ring != for_ring, D.refused = MAX(D.refused, D.joined));
    D.joined = number; D.joined_ring = for_ring; D.news = 1
}

inline end_grant(left) {
    if
    :: D.granting != none ->
        printf("%d: node %d: grant %d is %e\n", now, n, D.epoch, left);
        D.granting = left; D.successor = 0; D.news = 1;
        D.handing_since = now; D.better_since = 0; D.free_since = 0;
        D.retry_at = (left == none -> now + (1 + n) * INTERVAL / 2 : 0)
    :: else
    fi
}

inline speak_for_ring() {
    D.epoch_at_change = (D.granting == granted -> D.epoch : 0);
    EACH(m, WHEN(B.granting == granted, D.epoch_at_change = MAX(D.epoch_at_change, B.epoch)));
    D.vote_end = 0; D.vote_epoch = 0; D.ring_block = now; D.waiting_since = 0; D.news = 1;
    wanted = (D.granting == granted && RING != 0 -> revoked : none);
    end_grant(wanted)
}

inline follow_corosync() {
    if
    :: D.ring != C.ring ->
        D.last_ring = D.ring; D.ring = C.ring; D.ring_since = now; D.stands = 0;
#ifdef IGNORES_GATHER
        D.parted = now;
#else
        D.parted = (C.due >= D.started + CONSENSUS -> MIN(now, C.due) : now);
#endif
        D.answer_by = (C.waiting -> now + ANSWER : 0);
        speak_for_ring()
#ifndef HUNG_SPEAKS
    :: D.ring == C.ring && !D.hangs && D.call_since != 0 && now >= D.call_since + TIMEOUT / 2 &&
       now >= D.polled_at + TIMEOUT ->
        printf("%d: node %d: Corosync hangs\n", now, n);
        D.hangs = 1;
        speak_for_ring()
#endif
    :: else
    fi
}

inline read_table() {
    WHEN(!READY && (IS_BALLOT(D.granting) || D.granting == granted), end_grant(none));
    if
    :: table[n].made >= D.started ->
        /* A new daemon registers its device now, and spares the vote of the previous one. */
        WHEN(D.confirmed == 0, D.answer_by = (C.cast -> now + MIN(ANSWER, DROP) : 0));
        WHEN(table[n].made > D.confirmed + DROP, D.chain_since = table[n].made);
        D.confirmed = table[n].made
    :: else
    fi;
    /* yield_to_later_grants() */
    for (m : 0 .. NODES - 1) {
        if
        :: m != n && B.grant_ring != RING && B.granting != none && B.granting != claimed ->
            WHEN(D.vote_epoch < B.epoch, D.vote_end = 0);
            WHEN(D.granting != revoked && D.epoch < B.epoch, end_grant(none));
            D.refused = MAX(D.refused, B.epoch);
            WHEN(B.epoch > D.joined, promise(B.epoch, B.grant_ring))
        :: else
        fi
    };
    m = 0
}

/* The claim was read back a tick after it was made; reads count from `margin` after that. */
#define IS_FENCED (now >= D.phase_block + 1 + MARGIN)
#define IS_SILENT(m) (IS_FENCED && now >= MAX(SIGHTED(m), D.chain_since) + TAKE_OF(m))
#define NEEDS_NO_LEAVE_OF(m) \
    (D.exempting != 0 && D.vote_epoch == D.exempting && VALID && \
     (table[m].state == starting || now >= SIGHTED(m) + DROP / 2))

inline advance_ballot() {
    if
    :: D.granting == claimed ->
        holds = true;
        EACH(m, holds = holds && (m == n || B.joined == D.epoch || B.state == stopped && IS_FENCED ||
                                  IS_SILENT(m) || NEEDS_NO_LEAVE_OF(m)));
        EACH(m, WHEN(holds && m != n && B.joined != D.epoch && IS_SILENT(m) && TAKE_OF(m) < TAKE,
                     taken_briefly = taken_briefly | 1 << m));
        WHEN(holds, D.granting = accepted; D.phase_block = now; D.news = 1)
    :: D.granting == accepted && D.confirmed >= D.phase_block ->
        printf("%d: node %d: grant %d for ring %d\n", now, n, D.epoch, D.grant_ring);
        D.granting = granted; D.news = 1
    :: else
    fi
}

inline start_ballot() {
    D.exempting = (D.order == yes && VALID && D.joined == D.vote_epoch && D.joined_ring == RING
                   -> D.vote_epoch : 0);
    D.epoch = (MAX(highest, D.joined) / NODES + 1) * NODES + n;
    D.grant_ring = RING; D.granting = claimed; D.successor = 0; D.phase_block = now;
    promise(D.epoch, RING);
    printf("%d: node %d: ballot %d for ring %d\n", now, n, D.epoch, RING)
}

/* vote_right::take(), until `until`. */
inline take(under) {
    holds = until > now && D.confirmed >= D.ring_block && !(VALID && under < D.vote_epoch) &&
            ALLOWS(under) && under >= D.withheld;
    if
    :: holds ->
        WHEN(!VALID, D.vote_block = now);
        D.renewed = until; D.vote_end = MAX(D.vote_end, until); D.vote_epoch = under
    :: else
    fi
}

inline extend_vote() {
    WHEN(D.granting == granted && D.grant_ring == RING, until = D.confirmed + DROP; take(D.epoch));
    for (m : 0 .. NODES - 1) {
        if
        :: m != n && B.granting == granted && B.grant_ring == RING && B.echo[n] >= D.started ->
            until = MIN(B.echo[n], D.confirmed) + DROP;
            take(B.epoch);
            WHEN(holds && B.epoch > D.joined, end_grant(none); promise(B.epoch, RING))
        :: else
        fi
    };
#ifndef NO_CARRY_ON
    WHEN(VALID && D.confirmed >= D.vote_block && ALLOWS(D.vote_epoch),
         D.vote_end = D.confirmed + DROP);
#endif
    m = 0
}

#ifdef LEFT_RING_DECIDES
#define IS_LEFT(r) false
#else
#define IS_LEFT(r) (r == D.last_ring)
#endif

inline order_vote() {
    /* lease_policy::waits_in_sync() */
    holds = READY;
    EACH(m, WHEN(m != n && HAS(live, m) && B.granting == granted && B.grant_ring != RING &&
                 B.ring == B.grant_ring && !IS_LEFT(B.ring) &&
                 (B.epoch > D.epoch_at_change || now >= D.ring_since + SETTLE), holds = false));
    wanted = (!TAKES_PART || RING == 0 -> no :
              (VALID -> yes : (holds && now < D.answer_by -> undecided : no)));
    WHEN(wanted != undecided, D.answer_by = 0);
    D.stands = (wanted == yes -> MAX(D.stands, D.vote_end + POLL) : MIN(D.stands, now + POLL));
    WHEN(wanted != D.order, D.order = wanted; D.news = 1)
}

/* --- lease_policy. */

#define RING_OF(m) (m == n -> RING : table[m].ring)
#define TURN (rank == 0 -> 0 : INTERVAL + rank * (MARGIN + 2 * INTERVAL))
#define JOINED table[D.joined % NODES]
#define HAS_JOINED_OPEN_BALLOT(r) \
    (D.joined % NODES != n && JOINED.epoch == D.joined && JOINED.grant_ring == r && \
     IS_BALLOT(JOINED.granting) && now < SIGHTED(D.joined % NODES) + DROP / 2)

/* is_live(), incumbent(), highest_ballot() and newest_revoked(). */
inline survey() {
    live = READY << n; holder = NOBODY; rival = NOBODY; released = NOBODY;
    for (m : 0 .. NODES - 1) {
        if
        :: m != n ->
            WHEN(B.state != stopped && IS_ALIVE(m), live = live | 1 << m);
            WHEN(B.granting == granted && now < SIGHTED(m) + TAKE_OF(m) &&
                 (holder == NOBODY || B.epoch > table[holder].epoch), holder = m);
            WHEN(HAS(live, m) && (IS_BALLOT(B.granting) || B.granting == granted) &&
                 B.joined == B.epoch && B.epoch > D.joined &&
                 (rival == NOBODY || B.epoch > table[rival].epoch), rival = m);
            WHEN(B.granting == revoked && now < SIGHTED(m) + DROP &&
                 (released == NOBODY || B.epoch > table[released].epoch), released = m)
        :: else
        fi
    };
    m = 0
}

/* live_partitions(), best_partition(), is_settled() and rank_in(). `best` and `mine` are sets. */
inline compare_partitions() {
    best = 0; mine = 0; rank = 0; settled = true;
    for (m : 0 .. NODES - 1) {
        set = 0;
        for (k : 0 .. NODES - 1) {
            WHEN(HAS(live, k) && (k == n || table[k].ready) && RING_OF(k) == RING_OF(m) &&
                 RING_OF(k) != 0, set = set | 1 << k);
            WHEN(HAS(live, m) && HAS(live, k) && HAS(RING_OF(m), k) && RING_OF(k) != RING_OF(m),
                 settled = false)
        };
        WHEN(HAS(set, m) && COUNT(set) > COUNT(best), best = set; until = RING_OF(m));
        WHEN(m == n, mine = set)
    };
    EACH(m, rank = rank + (m < n && HAS(mine, m) && B.state == running))
}
#define BEST_RING until

inline concede() {
    D.withheld = 0;
    if
    :: rival == NOBODY ->
        D.waiting_since = 0;
        WHEN(D.granting == claimed && holder != NOBODY && table[holder].grant_ring != RING,
             end_grant(none))
    :: else ->
        m = rival;
        WHEN(IS_BALLOT(D.granting), end_grant(none));
        if
        :: (D.granting == granted -> B.grant_ring == D.grant_ring
                                   : !MAY_HAVE_VOTE_OUTSIDE(B.grant_ring)) ->
            printf("%d: node %d: joins %d\n", now, n, B.epoch);
            end_grant(none); promise(B.epoch, B.grant_ring); D.waiting_since = 0
        :: else ->
            if
            :: D.granting == granted ||
               holder != NOBODY && table[holder].grant_ring == RING && VALID && now < D.renewed
            :: else ->
                WHEN(D.waiting_since == 0, D.waiting_since = now);
                WHEN(now >= D.waiting_since + SETTLE, D.withheld = B.epoch; D.vote_end = 0)
            fi
        fi
    fi
}

inline choose_as_holder() {
    holds = false;
    EACH(m, holds = holds || m != n && HAS(live, m) && B.ring == RING && B.joined > D.epoch);
    D.outbid_since = (holds -> (D.outbid_since == 0 -> now : D.outbid_since) : 0);
    holds = COUNT(best) > COUNT(mine);
    D.better_since = (holds -> (D.better_since == 0 -> now : D.better_since) : 0);
    if
    :: D.outbid_since != 0 && now >= D.outbid_since + 2 * INTERVAL ->
        D.outbid_since = 0; wants_ballot = true
    :: else ->
        WHEN(holds && now >= D.better_since + SETTLE, end_grant(revoked); D.successor = BEST_RING)
    fi
}

inline choose_after_holding() {
    waited = now - D.handing_since;
    if
    :: holder != NOBODY || D.successor != 0 && waited >= DROP -> end_grant(none)
    :: holder == NOBODY && D.successor == 0 &&
       (waited >= SETTLE || settled && waited >= INTERVAL / 2) ->
        wants_ballot = best == mine;
        WHEN(!wants_ballot, D.handing_since = now; D.successor = BEST_RING; D.news = 1)
    :: else
    fi
}

inline choose_without_holder() {
    if
    :: holder != NOBODY -> /* choose_beside() */
        D.free_since = 0;
        wants_ballot = table[holder].grant_ring == RING && !HAS_JOINED_OPEN_BALLOT(RING) &&
            now >= SIGHTED(holder) + DROP / 2 + (rank - (rank > 0 && holder < n)) * INTERVAL
    :: else ->
        WHEN(D.free_since == 0, D.free_since = now);
        waited = now - D.free_since;
        if
        :: released != NOBODY && table[released].successor == RING -> wants_ballot = waited >= TURN
        :: else ->
            wants_ballot = (released == NOBODY || waited >= SETTLE + DROP) &&
                           (waited >= SETTLE || settled && waited >= INTERVAL) &&
                           waited >= (best == mine -> 0 : SETTLE + 2 * DROP) + TURN
        fi;
        WHEN(HAS_JOINED_OPEN_BALLOT(RING) || HAS_JOINED_OPEN_BALLOT(BEST_RING),
             wants_ballot = false)
    fi
}

inline decide() {
    survey();
    concede();
    advance_ballot();
    if
    :: D.state == running && RING != 0 && READY ->
        compare_partitions();
        wants_ballot = false;
        if
        :: D.granting == granted -> choose_as_holder()
        :: D.granting == revoked -> choose_after_holding()
        :: D.granting == none && now >= D.retry_at -> choose_without_holder()
        :: else
        fi;
        WHEN(wants_ballot, start_ballot())
    :: else
    fi;
    WHEN(TAKES_PART && RING != 0, extend_vote());
    order_vote()
}

/* --- The life of a daemon. */

inline start_daemon() {
    printf("%d: node %d: daemon starts\n", now, n);
    D.state = watching; D.started = now; D.rested = now + TAKE; D.stands = now + POLL;
    D.granting = none; D.order = undecided; D.polled = none; D.confirmed = 0; D.next_block = 0;
    D.ring = C.ring; D.last_ring = 0; D.ring_since = now; D.ring_block = now; D.parted = 0;
    D.epoch_at_change = 0; D.joined = 0; D.joined_ring = 0; D.refused = 0; D.epoch = 0;
    D.vote_end = 0; D.vote_epoch = 0; D.hangs = 0; D.call_since = 0; D.polled_at = now;
    D.waiting_since = 0; D.better_since = 0; D.free_since = 0; D.outbid_since = 0; D.retry_at = 0
}

inline stop_daemon() {
    D.state = stopping; D.vote_end = 0;
    if
    :: D.granting == granted -> end_grant(revoked); D.successor = RING
    :: else -> end_grant(none)
    fi
}

inline live_on() {
    if
    :: D.state == watching && table[n].state == stopped && now >= D.started + MARGIN ->
        D.state = running; D.stands = 0
    :: D.state == watching && now >= D.started + DROP -> D.state = starting
    :: D.state == starting && now >= D.rested -> D.state = running; D.news = 1
    :: D.state == stopping && D.order == no && !MAY_HAVE_VOTE_OUTSIDE(0) ->
        D.state = stopped; D.news = 1
    :: D.state == stopped ->
        D.state = down; back_at = now + downtime;
        C.timer = 0; C.cast = 0; C.waiting = 0 /* it unregisters the device */
    :: else
    fi
}

inline make_block() {
    m = n;
    B.made = now; B.state = (D.state == stopping -> running : D.state); B.ready = READY;
    B.ring = RING; B.in_full = IS_FULL(RING) && D.order == yes; B.joined = D.joined;
    B.granting = D.granting; B.epoch = D.epoch; B.grant_ring = D.grant_ring;
    B.successor = D.successor;
    highest = MAX(highest, D.joined)
}

/* A block acknowledges what had been read when the block before it was made. */
inline acknowledge() {
    EACH(k, table[n].echo[k] = D.heard[k]; D.heard[k] = MIN(table[k].made, now - 1))
}

/* --- The thread that polls (poll_plan), and votequorum. */

#ifdef POLLER_WAITS
#define IS_PATIENT (now < C.synced + ANSWER)
#else
#define IS_PATIENT (now < C.synced + ANSWER && (D.order != yes || VALID))
#endif

inline poll() {
    if
    :: D.ring != C.ring -> wanted = (C.waiting && IS_PATIENT -> undecided : no)
    :: D.ring == C.ring && D.order == undecided -> wanted = (C.timer != 0 -> undecided : no)
    :: else -> wanted = (D.order == yes && VALID -> yes : no)
    fi;
    if
    :: wanted == undecided -> D.polled = none
    :: wanted != undecided && (wanted != D.polled || C.waiting || now >= D.polled_at + TIMEOUT / 2) ->
        if
        :: HAS(hung, n) -> WHEN(D.call_since == 0, D.call_since = now)
        :: else ->
            WHEN(wanted != D.polled, printf("%d: node %d: polls %e\n", now, n, wanted));
            D.polled = wanted; D.polled_at = now;
            WHEN(C.cast && wanted == no && C.next_at != 0, C.late_no = 1);
            C.cast = wanted == yes; C.waiting = 0; C.timer = now + ON_ITS_CLOCK(TIMEOUT);
            WHEN(wanted == no, D.stands = MIN(D.stands, now + (C.next_at == 0 -> 1 : MESSAGE)))
        fi
    :: else
    fi
}

inline run_corosync() {
    WHEN(C.timer != 0 && now >= C.timer, C.timer = 0; C.cast = 0; C.waiting = 0);
    if
    :: now == C.next_at && !HAS(hung, n) ->
        printf("%d: node %d: ring %d, waits %d\n", now, n, C.next_ring, C.timer != 0);
        C.ring = C.next_ring; C.next_at = 0; C.synced = now; C.counted = 0;
        C.waiting = C.timer != 0;
        WHEN(C.waiting, C.timer = now + ON_ITS_CLOCK(SYNC_TIMEOUT))
    :: else
    fi
}

/* Corosync's clients keep the last quorum while the token is lost, and during the sync phase. */
inline count_votes() {
    if
    :: HAS(hung, n) -> C.counted = C.counted && C.cast
    :: !HAS(hung, n) && C.next_at == 0 && !C.waiting ->
        C.counted = C.cast && !C.late_no; C.late_no = 0;
        C.quorate = IS_FULL(C.ring) || C.counted
    :: else
    fi
}

/* --- The scenario, and what must hold in it. */

inline strike(fault) {
    printf("%d: fault %d, victims %d\n", now, fault, victims);
    if
    :: fault == DEATH -> dead = victims
    :: fault == HANG -> hung = victims
    :: fault == NO_WRITE -> unwritable = victims
    :: fault == FREEZE -> frozen = victims
    :: fault == STALL -> stalled = victims
    :: fault == RETURN -> returned_at = now
    :: fault == RESTART ->
        printf("%d: restart of %d, clean %d\n", now, restarted, stops);
        deadline = now + MESSAGE + downtime + RECOVERY;
        EACH(n, WHEN(HAS(restarted, n) && stops, stop_daemon()));
        EACH(n, WHEN(HAS(restarted, n) && !stops, D.state = down; back_at = now + downtime))
    :: else
    fi;
    if
    :: fault == DEATH || fault == CUT || fault == HANG ->
        EACH(n, C.next_ring = (HAS(victims, n) -> victims : ALL & ~victims);
                C.next_at = now + (HAS(victims, n) -> their_delay : delay);
                C.due = C.next_at + LOOK;
                WHEN(!HAS(victims, n), C.next_at = C.next_at + ROUNDS * CONSENSUS))
    :: else
    fi;
    /* A volume that returns restarts the wait for the dead, but ends no vote. */
    WHEN(fault != NOTHING && fault != RESTART && !(fault == RETURN && had_vote),
         deadline = now + RECOVERY + ROUNDS * CONSENSUS)
}

#define RUNS(n) (!HAS(dead | frozen, n) && lease[n].state != down)
#define THINKS(n) (RUNS(n) && !HAS(stalled, n))
#define WRITES(n) (THINKS(n) && lease[n].state != watching)
#define SIDE(n) (sync[n].next_ring == 0 -> ALL : sync[n].next_ring)
#define HAS_VOTE(n) (!HAS(dead, n) && sync[n].counted && !IS_FULL(sync[n].ring))
/* One fault, or two of which the second takes nothing from the survivors. */
#define IS_ONE_FAULT (FAULT == NOTHING || ALSO == NOTHING || ALSO == RETURN && had_vote)

inline check() {
    EACH(n, EACH(m, MUST(one_vote, !HAS_VOTE(n) || !HAS_VOTE(m) || C.ring == sync[m].ring)));

    /* A sync phase keeps an old quorum beside the vote of another new ring only until its daemon
     * has read that grant. A second fault may keep it from reading; brief_take must then not have
     * let that vote begin before `take`. */
    holds = false;
    EACH(n, EACH(m, holds = holds || !HAS(dead, n) && C.waiting && C.quorate && HAS_VOTE(m) &&
                            sync[m].ring != ALL && sync[m].ring != C.ring &&
                            (IS_ONE_FAULT || HAS(taken_briefly, n) && now < table[n].made + TAKE)));
    overlap = overlap + holds;
    MUST(short_overlap, overlap <= SETTLE);

    /* Always one: all working nodes of one partition have the vote. */
    working = ALL & ~(dead | hung | unwritable | frozen | stalled);
    voters = 0;
    EACH(n, voters = voters | (C.counted && C.ring == SIDE(n)) << n);
    holds = false;
    EACH(n, holds = holds || HAS(working, n) && (SIDE(n) & working & ~voters) == 0);
    had_vote = had_vote || holds && fault_at != 0 && now > fault_at;
    MUST(vote_in_time, holds || now < deadline);

    /* The dead get neither the vote nor the grant back. */
    set = 0;
    EACH(n, set = set | (D.granting == granted) << n);
    MUST(keeps_grant, ALSO != RETURN || !had_vote || holds && (set & working) != 0);

    /* A majority never loses quorum, and does not wait for `take` when a full ring breaks. */
    for (n : 0 .. NODES - 1) {
        set = SIDE(n) & working & ~restarted;
        if
        :: IS_ONE_FAULT && HAS(set, n) && 2 * COUNT(set) > COUNT(working & ~restarted) ->
            MUST(keeps_quorum, C.quorate);
            MUST(short_standstill, !IS_FAST || !C.waiting || now < C.synced + STANDSTILL)
        :: else
        fi
    };
    n = 0
}

init {
    atomic {
        /* The first holder, and the nodes that write in odd ticks. */
        select(delay : 0 .. NODES - 1);
        select(odd : 0 .. ALL / 2);
        d_step {
            highest = NODES + delay;
            for (n : 0 .. NODES - 1) {
                C.ring = ALL; C.quorate = 1;
                D.state = running; D.granting = none; D.order = no; D.ring = ALL;
                D.started = 1; D.confirmed = now - 1; D.chain_since = 1;
                D.joined = highest; D.joined_ring = ALL;
                WHEN(n == delay, D.granting = granted; D.epoch = highest; D.grant_ring = ALL);
                make_block();
                B.made = now - 1
            };
            delay = 0
        }
    }
    do
    :: atomic {
        if
        :: fault_at == 0 && now >= CALM ->
            fault_at = now + MAX(0, -(EARLIEST));
#if FAULT != NOTHING
            select(victims : 1 .. ALL - 1);
#endif
#if FAULT == DEATH || FAULT == CUT || FAULT == HANG
            if
            :: delay = DETECTION_MIN
#ifdef EVERY_DELAY
            :: select(delay : DETECTION_MIN + 1 .. SLEWED(DETECTION) - 1)
#endif
            :: delay = SLEWED(DETECTION)
            fi;
#endif
#if FAULT == CUT
            if
            :: their_delay = MAX(delay - SKEW, DETECTION_MIN)
            :: their_delay = MIN(delay + SKEW, SLEWED(DETECTION))
            fi;
#endif
#ifdef SLEWS
            if :: sync[0].pace = -1 :: sync[0].pace = 1 fi;
            if :: sync[1].pace = -1 :: sync[1].pace = 1 fi;
            sync[NODES - 1].pace = sync[1].pace;
#endif
        :: fault_at == 0 && now < CALM + MOMENTS - 1 || fault_at != 0
        fi;
        if
#if ALSO != NOTHING
        :: fault_at != 0 && also_at == 0 && now >= fault_at + (EARLIEST) ->
            also_at = now;
#if ALSO == RESTART
            select(restarted : 0 .. NODES - 1);
            restarted = 1 << restarted & ~dead;
            if :: stops = 0 :: stops = 1 fi;
            /* systemd's delay, or so long that the device has timed out and the node is silent. */
            if :: downtime = 4 :: downtime = TAKE fi
#endif
#endif
        :: ALSO == NOTHING || fault_at == 0 || also_at != 0 || now < fault_at + LATEST
        fi;
        d_step {
            WHEN(now == fault_at, strike(FAULT));
            WHEN(now == also_at, strike(ALSO));
            for (n : 0 .. NODES - 1) {
                WHEN(!HAS(dead, n), run_corosync());
                WHEN(D.state == down && now == back_at, start_daemon(); deadline = now + RECOVERY);
                WHEN(THINKS(n), follow_corosync(); read_table(); live_on());
                WHEN(WRITES(n), decide());
                WHEN(RUNS(n) && D.confirmed != 0, poll());
                count_votes()
            };
            for (n : 0 .. NODES - 1) {
                if
                :: WRITES(n) && (D.news || now >= D.next_block || now == CALM - DROP + HAS(odd, n)) ->
                    WHEN(!HAS(unwritable, n), acknowledge(); make_block());
                    D.news = 0; D.next_block = now + INTERVAL
                :: else
                fi
            };
            WHEN(now >= CALM, check());
            now++
        }
        if
        /* Long enough for a hand-over that the last event may have caused. */
        :: deadline != 0 && (also_at != 0 || ALSO == NOTHING) &&
           now > MAX(deadline, also_at + DROP) + DROP -> break
        :: else
        fi
    }
    od
}
