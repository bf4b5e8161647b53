// SPDX-License-Identifier: BSD-3-Clause
/* Spin model of the quorum lease (diskhb/doc/design/quorum.md, plugin/quorum/lease/). It verifies that
 * two rings that need the vote never have it at the same instant, whatever is slow, stalls, crashes,
 * is lost, torn or stale, and whichever node starts a ballot at any time.
 *
 * All clocks advance together in ticks. Between two ticks anything may happen, in any order, any
 * number of times or not at all. So a stall, a slow device, a dead node and a lost volume are runs
 * in which nothing happens at that node or volume for a while, or ever again. A node that reads but
 * cannot write is one whose blocks do not land. What the code decides by policy (which node starts,
 * joins or revokes a ballot and when, when to write and read) is free: the model tries each choice.
 * The rest works as in the code, or allows more than the code, never less:
 *   - a node knows a fact that allows a vote or a grant as soon as the block with it has landed. It
 *     learns only the facts that forbid them on which the safety proof relies: that another node was
 *     not silent, and that it has gone on to a later ballot. That node's blocks show this; the
 *     acknowledgements in the block with which a third node joins also show the former;
 *   - the age of a block counts from its landing, not from its creation (except with -DSLOW), so a
 *     vote that rests on it ends later than in the code;
 *   - a node may poll votequorum with `yes` up to the last moment in which it has the vote;
 *   - a vote carries on from the first block that lands after it began, even an unconfirmed one;
 *   - BRIEF replaces TAKE whenever a node's last block was made in a full ring. The code also asks
 *     when Corosync dropped the node, which only bounds an old quorum (timeline.pml);
 *   - a holder's blocks are in time if a majority of the volumes got one in time, even if the
 *     holder has not read them back;
 *   - a holder acknowledges a block that has landed on any volume at once, without waiting until a
 *     block of its own is confirmed;
 *   - a grant is in force as soon as the last node has consented: phase 2 of the ballot could only
 *     delay it;
 *   - a node that joins a ballot ends its own grant at once. It joins only when it has no vote for
 *     another ring: the `no` that ends such a vote may take effect at any time, or never.
 * A read may be stale by less than a tick, the margin: it may miss some or all blocks of this tick.
 * A torn read is one that did not happen; a torn block lands, but states nothing.
 *
 * -DNODES=2|3 -DVOLUMES=1|3 (3: only with two nodes)
 * -DBALLOTS= number of ballots, at least 2. The grant of the first is in force at the start.
 * -DSPLIT= the ways in which ring 0 of three nodes may split, as a sum of 1 (into 0 1|2),
 * 2 (0|1 2) and 4 (0|1|2).
 * -DSLOW (1 volume): a holder's block may stay in flight, or land when the node is no longer the
 * holder.
 * -DRESTARTS= number of daemon restarts in total (1 volume).
 * -DKEEPS: a restarted daemon may continue with the grant that its previous incarnation held when
 * it hung or died, if a read that follows its first block shows that no other node has written
 * since.
 * -DLATE= delay in ticks until a `no`, or the end of a poll, takes effect in votequorum, because
 * the token is lost.
 * -DSLEW= ticks by which Corosync's timers run late, because NTP slews their clock.
 * -DFULL (1 volume): ring 0 is quorate by its nodes alone, so its votes add nothing.
 * -DHANGS= number of times that a Corosync hangs while its daemon runs (1 volume). Its vote counts
 * until it has run out.
 * -DPAUSES= number of pauses in total (1 volume): neither the node nor its clock runs. From the
 * resume to its next read the node is blind, and its vote does not count: only fencing covers that
 * time. The read shows a later grant for another ring, and blocks of other nodes that landed
 * meanwhile.
 *
 * All other definitions are mistakes that Spin must find; README.md lists them.
 */
#ifndef NODES
#define NODES 3
#endif
#ifndef SPLIT
#define SPLIT 7
#endif
#ifndef VOLUMES
#define VOLUMES 1
#endif
#ifndef BALLOTS
#define BALLOTS 3
#endif
#ifndef RESTARTS
#define RESTARTS 0
#endif
#define DROP 1    /* ticks for which a vote may rest on a block */
#define TIMEOUT 1 /* ticks for which votequorum keeps the last poll */
#define MARGIN 1
#ifndef LATE
#define LATE 0
#endif
#ifndef PAUSES
#define PAUSES 0
#endif
#ifndef HANGS
#define HANGS 0
#endif
#ifndef SLEW
#define SLEW 0
#endif
#define STANDS (TIMEOUT + LATE + SLEW) /* ticks for which votequorum counts the last poll */
#ifndef TAKE
#define TAKE (DROP + STANDS + MARGIN) /* ticks of silence after which a node is out */
#endif
#ifndef BRIEF
#define BRIEF (DROP + MARGIN) /* the same, if its last block was made in a full ring */
#endif
#if VOLUMES > 1 && (defined(FULL) || HANGS > 0 || RESTARTS > 0 || PAUSES > 0 || defined(SLOW))
#error "this needs VOLUMES=1"
#endif

/* Ages are in ticks, and are capped where a higher value makes no difference. */
#define GONE (DROP + 1)
#define SILENT MAX(TAKE, GONE)
/* Ticks left of a vote that rests on a block of this age. The node polls with the vote until STANDS
 * ticks are left. */
#define VOTE(of_age) (DROP + STANDS + 1 - (of_age))
#define MAY_POLL(n) (vote[n] > STANDS)

#define NONE 0
#define CLAIMED 1
#define GRANTED 2
#define GOES_ON 3 /* claims the grant of its previous incarnation; not in force yet */
#define NO_RING 255

#define AT(n, v) ((n) * VOLUMES + (v))                      /* the block of n on v */
#define BY(b, n) ((b) * NODES + (n))                        /* what ballot b stores about node n */
#define SEEN(n, m, v) (((n) * NODES + (m)) * VOLUMES + (v)) /* what n sees of m on v */

/* Corosync: all nodes start in ring 0, and later change to the ring `part`. */
byte ring[NODES], part[NODES];

/* A node. Its grant or claim is that of the ballot that it has joined. */
byte joined[NODES], granting[NODES];
byte floor[NODES];               /* the node does not vote under lower ballots */
byte vote[NODES];                /* ticks until the vote ends */
bit last[NODES];                 /* the vote is under the last ballot that the node has joined */
bit exempt[NODES];               /* its claim needs no consent while it has such a vote */
byte age[NODES * VOLUMES];       /* since the node's last block landed on the volume */
bit fresh[NODES * VOLUMES];      /* ... in this tick, after a silence: a stale read misses it */

/* A ballot: its ring, the nodes that have joined it, and, per member, the age of the newest block
 * that its holder has acknowledged. */
byte ring_of[BALLOTS + 1];
/* Only while the ballot is a claim. 2: a block that names a later ballot has landed in this tick,
 * so a stale read still shows the promise. */
byte has_joined[(BALLOTS + 1) * NODES];
byte echo[(BALLOTS + 1) * NODES];
#if VOLUMES == 1
#define ECHO_GONE GONE
#else
#define ECHO_GONE SILENT
byte owner[BALLOTS + 1];
#endif

/* Whether a node's claim has landed on each volume. 1: yes; 2: in an earlier tick, so that a read
 * misses no block that landed before the claim. */
byte on[NODES * VOLUMES];
#ifdef IMPATIENT
#define SHOWN 2
#else
#define SHOWN 1
#endif
#if VOLUMES > 1
bit seen[NODES * NODES * VOLUMES]; /* n has seen m silent on v */
byte back[NODES * VOLUMES];        /* age of the newest block read back from there */
#endif

#if RESTARTS > 0
byte restarts;
byte quarantine[NODES];
byte accepted[NODES]; /* its last granted ballot, if a lower one can be open; survives a restart */
#ifdef FORGETS_GRANT
#define MAY_JOIN(n, b) true
#else
#define MAY_JOIN(n, b) (RESTED(n) || b > accepted[n])
#endif
bit unborn[NODES];   /* no block of this incarnation has landed yet */
bit old_life[NODES]; /* the first one landed in this tick: a stale read shows the previous one */
#ifdef KEEPS
byte begun[BALLOTS + 1]; /* 1: its claim has landed; 2: every read shows the claim */
bit kept[NODES];         /* its grant is stored for its next incarnation */
byte news[NODES];        /* blocks of others since its restart. 1: landed; 2: seen by every read */
#define NOTE_CLAIM(n) begun[joined[n]] = MAX(begun[joined[n]], 1)
#define FORGET_GRANT(n) kept[n] = 0; news[n] = 0
#define NOTE_BLOCK(n) \
    if \
    :: granting[n] == GRANTED || granting[n] == GOES_ON \
    :: else -> FORGET_GRANT(n) \
    fi; \
    ALL(NODES, i, \
        news[i] = (kept[i] && granting[i] != GRANTED && i != n -> MAX(news[i], 1) : news[i]))
#define HAS_LANDED(n) (begun[joined[n]] > 0)
#endif
#define RESTED(n) (quarantine[n] == 0)
#define UNBORN(n) unborn[n]
#define IS_NEW(n) (fresh[n] || old_life[n])
#else
#define MAY_JOIN(n, b) true
#define RESTED(n) true
#define UNBORN(n) false
#define IS_NEW(n) fresh[n]
#endif

#ifndef KEEPS
#define NOTE_CLAIM(n) skip
#define NOTE_BLOCK(n) skip
#define FORGET_GRANT(n) skip
#define HAS_LANDED(n) true
#endif

#if PAUSES > 0
byte pauses;
bit paused[NODES];
bit blind[NODES];
bit moved[NODES];    /* blocks of other nodes have landed since it was paused */
byte own_age[NODES]; /* age of its last block by its own clock */
byte steady[NODES];  /* ticks for which its blocks have come without a gap */
#define RUNS(n) (!paused[n])
#define SEES(n) (!paused[n] && !blind[n])
#define OWN_AGE(n) own_age[n]
#ifdef COUNTS_GAPS
#define IS_STEADY(n) true
#else
#define IS_STEADY(n) (steady[n] >= TAKE)
#endif
#else
#define RUNS(n) true
#define SEES(n) true
#define OWN_AGE(n) age[n]
#define IS_STEADY(n) true
#endif

#ifdef FULL
bit says_full[NODES]; /* its last block was made in ring 0 */
#define IS_FULL(r) ((r) == 0)
#ifdef ALWAYS_BRIEF
#define SILENCE(n) BRIEF
#else
#define SILENCE(n) (says_full[n] -> BRIEF : TAKE)
#endif
#else
#define IS_FULL(r) false
#define SILENCE(n) TAKE
#endif
#if defined(FULL) && !defined(HIDES_RING)
#define HAS_NAMED_RING(n) (ring[n] == 0 || !says_full[n])
#else
#define HAS_NAMED_RING(n) true
#endif

#if HANGS > 0
byte hangs;
bit hung[NODES]; /* the daemon has found that its Corosync does not answer */
#define ANSWERS(n) (!hung[n])
#else
#define ANSWERS(n) true
#endif

#if HANGS > 0 || RESTARTS > 0 || defined(TRUSTS_OK)
bit ended[NODES]; /* the daemon ended its vote in this tick; only its last poll stands */
#define IS_VALID(n) (MAY_POLL(n) && !ended[n])
#define STOP_POLLING(n) \
    vote[n] = MIN(vote[n], STANDS + 1); ended[n] = MAY_POLL(n); last[n] = 0; exempt[n] = 0
#define NOT_ENDED(n) ended[n] = 0
#else
#define IS_VALID(n) MAY_POLL(n)
#define NOT_ENDED(n) skip
#endif

#ifdef SLOW
bit busy[NODES]; /* a block of this holder is in flight */
byte w_ballot[NODES];
byte w_echo[NODES * NODES];
#define BUSY(n) busy[n]
#else
#define BUSY(n) false
#endif

/* Scratch variables, always reset to 0. */
byte i, j, k, x;
hidden byte one_vote; /* names the assertion for `run` */

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))
/* Ages of blocks of n. NEWEST: the newest block on any volume. CHAIN: the newest one that is on a
 * majority of the volumes. CLAIM_CHAIN: the newest one that n has read back from a majority. */
#if VOLUMES == 1
#define NEWEST(n) age[n]
#define CHAIN(n) OWN_AGE(n)
#define CLAIM_CHAIN(n) OWN_AGE(n)
#else
#define MIDDLE(a, b, c) MAX(MIN(a, b), MIN(MAX(a, b), c))
#define NEWEST(n) MIN(age[AT(n, 0)], MIN(age[AT(n, 1)], age[AT(n, 2)]))
#define CHAIN(n) MIDDLE(age[AT(n, 0)], age[AT(n, 1)], age[AT(n, 2)])
#define CLAIM_CHAIN(n) MIDDLE(back[AT(n, 0)], back[AT(n, 1)], back[AT(n, 2)])
#endif

/* Volumes are interchangeable: sorting them by their state merges equivalent states (2 nodes). */
#if VOLUMES > 1
#define KEY(v) \
    (((((((((age[AT(0, v)] * 4 + age[AT(1, v)]) * 3 + on[AT(0, v)]) * 3 + on[AT(1, v)]) * 3 + \
        back[AT(0, v)]) * 3 + back[AT(1, v)]) * 2 + fresh[AT(0, v)]) * 2 + fresh[AT(1, v)]) * 2 + \
       seen[SEEN(0, 1, v)]) * 2 + seen[SEEN(1, 0, v)])
#define SWAP(one, other) x = one; one = other; other = x
#define SORT(v, w) \
    if \
    :: KEY(v) < KEY(w) -> \
        SWAP(age[AT(0, v)], age[AT(0, w)]); SWAP(age[AT(1, v)], age[AT(1, w)]); \
        SWAP(on[AT(0, v)], on[AT(0, w)]); SWAP(on[AT(1, v)], on[AT(1, w)]); \
        SWAP(back[AT(0, v)], back[AT(0, w)]); SWAP(back[AT(1, v)], back[AT(1, w)]); \
        SWAP(fresh[AT(0, v)], fresh[AT(0, w)]); SWAP(fresh[AT(1, v)], fresh[AT(1, w)]); \
        SWAP(seen[SEEN(0, 1, v)], seen[SEEN(0, 1, w)]); \
        SWAP(seen[SEEN(1, 0, v)], seen[SEEN(1, 0, w)]); x = 0 \
    :: else \
    fi
inline sort_volumes() { SORT(0, 1); SORT(1, 2); SORT(0, 1) }
#else
inline sort_volumes() { x = 0 }
#endif

#define ALL(count, k, what) k = 0; do :: k < count -> what; k++ :: else -> break od; k = 0

/* Resets the variables that only a claim needs. */
inline forget_claim(n) {
    ALL(NODES, i, has_joined[BY(joined[n], i)] = 0);
    i = 0;
    do
    :: i < VOLUMES ->
        on[AT(n, i)] = 0;
#if VOLUMES > 1
        back[AT(n, i)] = GONE;
        ALL(NODES, j, seen[SEEN(n, j, i)] = 0);
#endif
        i++
    :: else -> break
    od;
    i = 0;
    exempt[n] = 0
}

inline drop(n) {
    if
    :: granting[n] == CLAIMED -> forget_claim(n)
    :: else
    fi;
    granting[n] = NONE
}

#if BALLOTS == 2
#define BALLOTS_LEFT (ring_of[2] == NO_RING)
#elif BALLOTS == 3
#define BALLOTS_LEFT (ring_of[2] == NO_RING || ring_of[3] == NO_RING)
#else
#define BALLOTS_LEFT (ring_of[2] == NO_RING || ring_of[3] == NO_RING || ring_of[4] == NO_RING)
#endif
/* An acknowledgement is not kept if it can no longer give m a vote, or has already given it. */
#if VOLUMES == 1
#define IS_CAST(m, b) (b == joined[m] && ring_of[b] == ring[m] && ANSWERS(m) && HAS_NAMED_RING(m))
#else
#define IS_CAST(m, b) false
#endif
#ifdef FORGETS_PROMISE
#define USELESS(m, b) (ring_of[b] != ring[m] && (ring[m] != 0 || ring_of[b] != part[m]))
#define FORGET_USELESS(n) i = 0
#else
#define USELESS(m, b) \
    (IS_CAST(m, b) || ring_of[b] != ring[m] && (ring[m] != 0 || ring_of[b] != part[m]) || \
     b < floor[m] || b < joined[m] && ring_of[joined[m]] != ring_of[b])
#define FORGET_USELESS(n) \
    i = 0; \
    do \
    :: i <= BALLOTS -> \
        if \
        :: USELESS(n, i) -> echo[BY(i, n)] = ECHO_GONE \
        :: else \
        fi; \
        i++ \
    :: else -> break \
    od; \
    i = 0
#endif

inline promise(n, b) {
#ifndef FORGETS_PROMISE
    if
    :: ring_of[b] != ring_of[joined[n]] && joined[n] > floor[n] -> floor[n] = joined[n]
    :: else
    fi;
#endif
    joined[n] = b;
    FORGET_USELESS(n)
}

/* From now on, every read of v shows the last block of n. */
inline not_fresh(n, v) {
    fresh[AT(n, v)] = 0;
#if RESTARTS > 0 && !defined(TRUSTS_FORMER_LIFE)
    if
    :: old_life[n] ->
        old_life[n] = 0;
        ALL(BALLOTS + 1, j, has_joined[BY(j, n)] = 0)
    :: else
    fi
#endif
}

/* A block of n has landed that acknowledges m. Nodes that still wait for n to join a ballot read
 * this block, and learn from it that m has written. */
#define HEAR_OF(n, m) \
    x = fresh[n]; \
    i = 0; \
    do \
    :: i < NODES -> x = (x || (granting[i] == CLAIMED && has_joined[BY(joined[i], n)])); i++ \
    :: else -> break \
    od; \
    i = 0; \
    if \
    :: !x && IS_NEW(m) -> not_fresh(m, 0) \
    :: else \
    fi; \
    x = 0

inline end_vote(n) { vote[n] = 0; last[n] = 0; exempt[n] = 0; NOT_ENDED(n) }

/* Age of the block that a vote of n under b would rest on. */
#define OWN(n, b) (granting[n] == GRANTED && joined[n] == b)
#if VOLUMES == 1
#define RESTS_ON(n, b) (OWN(n, b) -> CHAIN(n) : echo[BY(b, n)])
#else
#define RESTS_ON(n, b) MAX(CHAIN(n), (OWN(n, b) -> CHAIN(n) : echo[BY(b, n)]))
#endif
/* A vote under b on a block of this age would last longer, or let n take over as holder. */
#define GAINS(n, b, of_age) \
    (VOTE(of_age) > vote[n] || !IS_VALID(n) || b > joined[n] || \
     b == joined[n] && !last[n] && BALLOTS_LEFT)
#define MAY_VOTE(n, b) \
    (SEES(n) && ANSWERS(n) && HAS_NAMED_RING(n) && ring_of[b] == ring[n] && \
     RESTS_ON(n, b) <= DROP && GAINS(n, b, RESTS_ON(n, b)) && \
     (b >= joined[n] || ring_of[joined[n]] == ring[n]) && b >= floor[n])

/* The invariant: no two rings have the vote. Paused and blind nodes do not count, nor does a ring
 * that is quorate without the vote. */
#define COUNTS(n) (vote[n] > 0 && SEES(n) && !IS_FULL(ring[n]))
inline check() {
    i = 0;
    do
    :: i < NODES ->
        j = 0;
        do
        :: j < i ->
            one_vote = (!COUNTS(i) || !COUNTS(j) || ring[i] == ring[j]);
            assert(one_vote);
            j++
        :: else -> break
        od;
        i++
    :: else -> break
    od;
    i = 0; j = 0
}

inline cast_vote(n, b) {
    printf("node %d: votes in ring %d under %d\n", n, ring[n], b);
#ifdef CARRIES_AT_ONCE
    vote[n] = MAX(vote[n], VOTE(CHAIN(n)));
#else
    vote[n] = MAX(vote[n], VOTE(RESTS_ON(n, b)));
#endif
    NOT_ENDED(n);
    if
    :: b > joined[n] -> drop(n); FORGET_GRANT(n); promise(n, b)
    :: else
    fi;
    last[n] = (b == joined[n] && BALLOTS_LEFT);
    check()
}

/* Votes under the ballot that the node has joined. The node gives up nothing by this, so it votes
 * at once. */
inline vote_as_promised(n) {
    if
    :: MAY_VOTE(n, joined[n]) -> cast_vote(n, joined[n])
    :: else
    fi;
    FORGET_USELESS(n)
}

/* A block of n that names ballot b has landed: n no longer counts as joined to a lower one. */
#if VOLUMES == 1 && !defined(KEEPS_CONSENT)
#define TAKE_BACK_CONSENT(n, b) ALL(b, i, has_joined[BY(i, n)] = (has_joined[BY(i, n)] -> 2 : 0))
#else
#define TAKE_BACK_CONSENT(n, b) skip
#endif

/* Call when a block of n has landed. Its vote then needs no holder. */
inline carry_on(n) {
    if
#ifdef CARRIES_OVER_GAP
    :: ring_of[joined[n]] == ring[n] && ring[n] == 0 -> vote[n] = VOTE(0); check()
#else
    :: IS_VALID(n) && CHAIN(n) <= DROP -> vote[n] = MAX(vote[n], VOTE(CHAIN(n)))
#endif
    :: else
    fi
}

inline land(n, v) {
    /* `fresh` matters only to nodes that look for a silence. */
    x = 0;
    i = 0;
    do
    :: i < NODES ->
        x = (x || (i != n && granting[i] == CLAIMED && on[AT(i, v)] == 2));
        i++
    :: else -> break
    od;
    i = 0;
#ifdef IMPATIENT
    x = 1;
#endif
    fresh[AT(n, v)] = (x && (fresh[AT(n, v)] || age[AT(n, v)] >= SILENCE(n)));
    x = 0;
#ifdef FULL
    says_full[n] = (ring[n] == 0 && ANSWERS(n));
#endif
    TAKE_BACK_CONSENT(n, joined[n]);
#if RESTARTS > 0
    if
    :: unborn[n] -> unborn[n] = 0; old_life[n] = 1
    :: else
    fi;
#endif
    age[AT(n, v)] = 0;
#if PAUSES > 0
    own_age[n] = 0;
#endif
    NOTE_BLOCK(n);
    if
    :: granting[n] == CLAIMED -> on[AT(n, v)] = MAX(on[AT(n, v)], SHOWN); NOTE_CLAIM(n)
    :: else ->
        i = 0;
        do
        :: i < NODES ->
            if
            :: granting[i] == CLAIMED && joined[i] == joined[n] && i != n ->
                has_joined[BY(joined[n], n)] = 1
            :: else
            fi;
            i++
        :: else -> break
        od;
        i = 0
    fi;
    carry_on(n);
    vote_as_promised(n)
}

#ifdef SLOW
/* A holder's block in flight: it acknowledges the blocks that existed when it was made. */
inline start_write(n, v) {
    printf("node %d: writes\n", n);
    busy[n] = 1; w_ballot[n] = joined[n];
    k = 0;
    do
    :: k < NODES ->
        w_echo[n * NODES + k] =
            (k == n || UNBORN(k) || USELESS(k, joined[n]) && !IS_CAST(k, joined[n])
             -> GONE : MIN(NEWEST(k), GONE));
        k++
    :: else -> break
    od;
    k = 0
}
inline end_write(n, v, lands) {
    printf("node %d: write ends %d\n", n, lands);
    if
    :: lands ->
        fresh[AT(n, v)] = (fresh[AT(n, v)] || age[AT(n, v)] >= SILENCE(n));
        age[AT(n, v)] = 0;
        NOTE_BLOCK(n);
        TAKE_BACK_CONSENT(n, w_ballot[n]);
        carry_on(n);
        k = 0;
        do
        :: k < NODES ->
            if
            :: k != n && w_echo[n * NODES + k] < echo[BY(w_ballot[n], k)] ->
                echo[BY(w_ballot[n], k)] = w_echo[n * NODES + k];
                HEAR_OF(n, k);
                vote_as_promised(k)
            :: else
            fi;
            k++
        :: else -> break
        od;
        k = 0;
        if
        :: OWN(n, w_ballot[n]) -> vote_as_promised(n)
        :: else
        fi
    :: else
    fi;
    busy[n] = 0; w_ballot[n] = 0;
    ALL(NODES, i, w_echo[n * NODES + i] = 0)
}
#endif

inline claim(n, b) {
    printf("node %d: ballots %d for ring %d\n", n, b, ring[n]);
    drop(n); FORGET_GRANT(n);
    exempt[n] = (MAY_POLL(n) && last[n] && ring_of[joined[n]] == ring[n]);
    ring_of[b] = ring[n];
    promise(n, b);
    granting[n] = CLAIMED;
    last[n] = 0;
#if VOLUMES > 1
    owner[b] = n;
    ALL(VOLUMES, i, back[AT(n, i)] = MIN(age[AT(n, i)], GONE))
#endif
}

/* Whether m is out for the claim of n: it has no vote for another ring under a lower ballot, and
 * never will have one. */
#if VOLUMES == 1
#define OUT(n, m) \
    (m == n || has_joined[BY(joined[n], m)] || \
     (on[n] == 2 && IS_STEADY(n) && (age[m] >= SILENCE(m) || fresh[m])) || \
     (exempt[n] && MAY_POLL(n)))
#else
/* n has read the blocks that it has acknowledged, so m was not silent. */
#define HEARD(n, m, b) (owner[b] == n && echo[BY(b, m)] < TAKE)
#if BALLOTS == 2
#define HAS_HEARD(n, m) (HEARD(n, m, 1) || HEARD(n, m, 2))
#elif BALLOTS == 3
#define HAS_HEARD(n, m) (HEARD(n, m, 1) || HEARD(n, m, 2) || HEARD(n, m, 3))
#else
#define HAS_HEARD(n, m) (HEARD(n, m, 1) || HEARD(n, m, 2) || HEARD(n, m, 3) || HEARD(n, m, 4))
#endif
#define OUT(n, m) \
    (m == n || has_joined[BY(joined[n], m)] || !HAS_HEARD(n, m) && \
     seen[SEEN(n, m, 0)] + seen[SEEN(n, m, 1)] + seen[SEEN(n, m, 2)] >= 2 || \
     (exempt[n] && MAY_POLL(n)))
#endif
#if NODES == 2
#define ALL_OUT(n) (OUT(n, 0) && OUT(n, 1))
#else
#define ALL_OUT(n) (OUT(n, 0) && OUT(n, 1) && OUT(n, 2))
#endif

inline grant(n) {
    printf("node %d: grant %d, exempt %d\n", n, joined[n], exempt[n]);
    forget_claim(n);
    granting[n] = GRANTED;
#if RESTARTS > 0
    accepted[n] = (joined[n] > 2 -> joined[n] : 0);
#endif
#ifdef KEEPS
    kept[n] = 1; news[n] = 0;
#endif
    vote_as_promised(n)
}

/* The block of n that has just landed acknowledges a block of m, of age k. */
inline tell(n, m, v) {
    printf("node %d: block on %d answers %d under %d\n", n, v, m, joined[n]);
    echo[BY(joined[n], m)] = MIN(echo[BY(joined[n], m)], k);
#if VOLUMES == 1
    HEAR_OF(n, m);
#endif
    vote_as_promised(m)
}

inline join(n, b) {
    printf("node %d: joins %d\n", n, b);
    drop(n); FORGET_GRANT(n);
    last[n] = 0; exempt[n] = 0;
#ifdef TRUSTS_OK
    if
    :: ring_of[b] != ring[n] -> STOP_POLLING(n)
    :: else
    fi;
#endif
    promise(n, b)
}

inline tick() {
#if PAUSES > 0
    i = 0;
    do
    :: i < NODES ->
        ALL(NODES, j, moved[i] = (moved[i] || paused[i] && j != i && age[j] == 0));
        i++
    :: else -> break
    od;
#endif
    i = 0;
    do
    :: i < NODES * VOLUMES ->
        age[i] = MIN(age[i] + 1, SILENT);
        not_fresh(i / VOLUMES, i % VOLUMES);
#ifdef SLOW
        if
        :: busy[i] ->
            ALL(NODES, j, w_echo[i * NODES + j] = MIN(w_echo[i * NODES + j] + 1, GONE))
        :: else
        fi;
#endif
        on[i] = (on[i] > 0 -> 2 : 0);
#if VOLUMES > 1
        back[i] = MIN(back[i] + 1, GONE);
#endif
        i++
    :: else -> break
    od;
    ALL((BALLOTS + 1) * NODES, i,
        echo[i] = MIN(echo[i] + 1, ECHO_GONE); has_joined[i] = (has_joined[i] == 1));
#ifdef KEEPS
    ALL(BALLOTS + 1, i, begun[i] = (begun[i] > 0 -> 2 : 0));
    ALL(NODES, i, news[i] = (news[i] > 0 -> 2 : 0));
#endif
    k = 0;
    do
    :: k < NODES ->
#if PAUSES > 0
        own_age[k] = (paused[k] -> own_age[k] : MIN(own_age[k] + 1, GONE));
        steady[k] = (age[k] <= DROP -> MIN(steady[k] + 1, TAKE) : 0);
#endif
        vote[k] = (vote[k] > 0 && RUNS(k) -> vote[k] - 1 : vote[k]);
        NOT_ENDED(k);
        if
        :: !MAY_POLL(k) -> last[k] = 0; exempt[k] = 0
        :: else
        fi;
#if RESTARTS > 0
        accepted[k] = (quarantine[k] == 1 && accepted[k] > joined[k] -> 0 : accepted[k]);
        quarantine[k] = (quarantine[k] > 0 -> quarantine[k] - 1 : 0);
#endif
        if
        :: granting[k] == CLAIMED && CLAIM_CHAIN(k) > DROP -> drop(k)
        :: granting[k] == GRANTED && CHAIN(k) > DROP -> drop(k)
        :: else
        fi;
        k++
    :: else -> break
    od;
    i = 0; k = 0;
    printf("tick: votes %d %d %d\n", vote[0], vote[1], vote[NODES - 1])
}

#ifdef KEEPS
/* For a restarted node that wants to continue with its grant. IS_ALONE: no other node has written
 * since. IS_LAST: in addition, no claim with a higher ballot has landed. */
#ifdef SEES_LATER
#define IS_ALONE(n) true
#else
#define IS_ALONE(n) (news[n] < 2)
#endif
#ifdef SEES_NOTHING
#define IS_LAST(n) true
#elif BALLOTS == 2
#define IS_LAST(n) (IS_ALONE(n) && (joined[n] >= 2 || begun[2] < 2))
#else
#define IS_LAST(n) \
    (IS_ALONE(n) && (joined[n] >= 2 || begun[2] < 2) && (joined[n] >= 3 || begun[3] < 2))
#endif
#define GO_ON(n) \
    :: d_step { granting[n] == GOES_ON && !UNBORN(n) && CHAIN(n) <= DROP && IS_LAST(n) -> \
        printf("node %d: goes on with grant %d\n", n, joined[n]); \
        granting[n] = GRANTED; news[n] = 0; vote_as_promised(n) }
#define RESTART_WITH_GRANT(n) \
    :: d_step { restarts < RESTARTS && kept[n] -> \
        x = joined[n]; k = floor[n]; restart(n, 0); \
        joined[n] = x; floor[n] = k; kept[n] = 1; granting[n] = GOES_ON; x = 0; k = 0 }
#else
#define GO_ON(n)
#define RESTART_WITH_GRANT(n)
#endif

#if RESTARTS > 0
/* A daemon restarts. Its last poll still counts, and a write in flight may land (writes = 1). */
inline restart(n, writes) {
    printf("node %d: starts again, write landed %d\n", n, writes);
    restarts++;
    drop(n);
    joined[n] = 0; floor[n] = 0;
#ifdef KEEPS
    kept[n] = 0;
#endif
    STOP_POLLING(n);
#ifndef FORGETFUL
    quarantine[n] = TAKE;
#endif
    unborn[n] = 1;
    ALL(BALLOTS + 1, i, echo[BY(i, n)] = ECHO_GONE);
#ifdef SLOW
    ALL(NODES, i, w_echo[i * NODES + n] = (busy[i] -> GONE : 0));
#endif
    if
    :: writes -> age[AT(n, 0)] = 0
    :: else
    fi
}
#endif

#if PAUSES > 0
/* The first read of n after a pause. */
inline look(n) {
    blind[n] = 0;
    x = 0;
#ifndef OBEYS_NO_GRANT
    ALL(NODES, i, x = (x || i != n && granting[i] == GRANTED && joined[i] > joined[n] &&
                            ring_of[joined[i]] != ring[n]));
#ifndef NO_WITNESS
    x = (x || moved[n]);
#endif
#endif
    printf("node %d: looks, ends its vote %d\n", n, x);
    if
    :: x -> end_vote(n); drop(n)
    :: else
    fi;
    x = 0;
    moved[n] = 0;
    check()
}
#endif

#if VOLUMES > 1
/* A node with a claim reads this volume. */
inline observe(n, v) {
    back[AT(n, v)] = MIN(back[AT(n, v)], age[AT(n, v)]);
    i = 0;
    do
    :: i < NODES ->
        if
        :: i == n
        :: i != n && (age[AT(i, v)] >= TAKE || fresh[AT(i, v)]) ->
            seen[SEEN(n, i, v)] = (on[AT(n, v)] == 2)
        :: else -> ALL(VOLUMES, j, seen[SEEN(n, i, j)] = 0)
        fi;
        i++
    :: else -> break
    od;
    i = 0
}
#define READ(n, v) \
    :: d_step { granting[n] == CLAIMED -> observe(n, v); sort_volumes() }
#endif

#define HAS_CLAIMED(n, b) (granting[n] == CLAIMED && joined[n] == b)
#define LAND(n, v) \
    :: d_step { RUNS(n) && !BUSY(n) && (age[AT(n, v)] > 0 || UNBORN(n) || LANDING_TELLS(n, v)) -> \
        printf("node %d: block on %d\n", n, v); land(n, v); sort_volumes() }
#if NODES == 2
#define CLAIMS(b) (HAS_CLAIMED(0, b) || HAS_CLAIMED(1, b))
#else
#define CLAIMS(b) (HAS_CLAIMED(0, b) || HAS_CLAIMED(1, b) || HAS_CLAIMED(2, b))
#endif
#define LANDING_TELLS(n, v) \
    (!HAS_NAMED_RING(n) || (IS_VALID(n) && VOTE(CHAIN(n)) > vote[n]) || \
     (granting[n] == CLAIMED && !on[AT(n, v)]) || \
     (granting[n] != CLAIMED && CLAIMS(joined[n]) && !has_joined[BY(joined[n], n)]))
#define VOUCH(n, m, v) \
    :: d_step { n != m && SEES(n) && granting[n] == GRANTED && !BUSY(n) && !UNBORN(m) && \
        (!USELESS(m, joined[n]) || IS_CAST(m, joined[n]) && GAINS(m, joined[n], age[m])) && \
        NEWEST(m) < MIN(echo[BY(joined[n], m)], GONE) -> \
        k = NEWEST(m); land(n, v); tell(n, m, v); k = 0; sort_volumes() }
#ifdef SLOW
#define SLOWLY(n, v) \
    :: d_step { granting[n] == GRANTED && !BUSY(n) -> start_write(n, v) } \
    :: d_step { BUSY(n) -> end_write(n, v, 1) } \
    :: d_step { BUSY(n) -> end_write(n, v, 0) }
#else
#define SLOWLY(n, v)
#endif
#ifdef TRUSTS_OK
#define NO_VOTE_ELSEWHERE(n, b) true
#elif defined(FORGETFUL)
#define NO_VOTE_ELSEWHERE(n, b) (vote[n] == 0 || ring_of[b] == ring[n] || joined[n] == 0)
#elif defined(HUNG_JOINS_AT_ONCE)
#define NO_VOTE_ELSEWHERE(n, b) (vote[n] == 0 || ring_of[b] == ring[n] || hung[n])
#else
#define NO_VOTE_ELSEWHERE(n, b) \
    (vote[n] == 0 || ring_of[b] == ring[n] || !ANSWERS(n) && IS_FULL(ring[n]))
#endif
#define BALLOT(n, b) \
    :: d_step { SEES(n) && ring_of[b] == NO_RING && b > joined[n] && CHAIN(n) <= DROP && RESTED(n) && \
        !UNBORN(n) && ANSWERS(n) -> claim(n, b); sort_volumes() } \
    :: d_step { CLAIMS(b) && b > joined[n] && MAY_JOIN(n, b) && !UNBORN(n) && SEES(n) && \
        (NO_VOTE_ELSEWHERE(n, b)) -> \
        join(n, b); sort_volumes() }
#define OPEN_ELSEWHERE(n, b) (CLAIMS(b) && b > joined[n] && ring_of[b] != ring[n])
#if BALLOTS == 2
#define WANTS_OUT(n) OPEN_ELSEWHERE(n, 2)
#elif BALLOTS == 3
#define WANTS_OUT(n) (OPEN_ELSEWHERE(n, 2) || OPEN_ELSEWHERE(n, 3))
#else
#define WANTS_OUT(n) (OPEN_ELSEWHERE(n, 2) || OPEN_ELSEWHERE(n, 3) || OPEN_ELSEWHERE(n, 4))
#endif
#define CAST(n, b) \
    :: d_step { ring_of[b] != NO_RING && MAY_VOTE(n, b) -> \
        cast_vote(n, b); sort_volumes() }

#if BALLOTS == 2
#define BALLOTS_OF(n) BALLOT(n, 2) CAST(n, 1) CAST(n, 2)
#elif BALLOTS == 3
#define BALLOTS_OF(n) BALLOT(n, 2) BALLOT(n, 3) CAST(n, 1) CAST(n, 2) CAST(n, 3)
#else
#define BALLOTS_OF(n) \
    BALLOT(n, 2) BALLOT(n, 3) BALLOT(n, 4) CAST(n, 1) CAST(n, 2) CAST(n, 3) CAST(n, 4)
#endif
#if NODES == 2
#define WRITE(n, v) LAND(n, v) VOUCH(n, 0, v) VOUCH(n, 1, v) SLOWLY(n, v)
#else
#define WRITE(n, v) LAND(n, v) VOUCH(n, 0, v) VOUCH(n, 1, v) VOUCH(n, 2, v) SLOWLY(n, v)
#endif
#if VOLUMES == 1
#define IO(n) WRITE(n, 0)
#else
#define IO(n) WRITE(n, 0) WRITE(n, 1) WRITE(n, 2) READ(n, 0) READ(n, 1) READ(n, 2)
#endif
#if RESTARTS > 0
#define RESTART(n) \
    GO_ON(n) \
    RESTART_WITH_GRANT(n) \
    :: d_step { restarts < RESTARTS -> restart(n, 0) } \
    :: d_step { restarts < RESTARTS && age[n] > 0 -> restart(n, 1) }
#else
#define RESTART(n)
#endif

#if PAUSES > 0
#define PAUSE(n) \
    :: d_step { pauses < PAUSES && SEES(n) && vote[n] > 0 -> printf("node %d: paused\n", n); \
        pauses++; paused[n] = 1; moved[n] = 0 } \
    :: d_step { paused[n] -> printf("node %d: resumed\n", n); paused[n] = 0; blind[n] = 1 } \
    :: d_step { blind[n] -> look(n) }
#else
#define PAUSE(n)
#endif

#if HANGS > 0
/* The daemon goes on writing, but speaks for no ring until Corosync answers again. */
#define HANG(n) \
    :: d_step { hangs < HANGS && !hung[n] -> printf("node %d: Corosync hangs\n", n); \
        hangs++; hung[n] = 1; STOP_POLLING(n); drop(n); FORGET_GRANT(n) } \
    :: d_step { hung[n] -> printf("node %d: Corosync answers\n", n); hung[n] = 0 }
#else
#define HANG(n)
#endif

#define NODE(n) \
    PAUSE(n) \
    HANG(n) \
    /* A `no` takes effect. Only a node that wants to join a ballot needs this. */ \
    :: d_step { vote[n] > 0 && SEES(n) && WANTS_OUT(n) -> end_vote(n) } \
    /* A new ring ends the vote, since Corosync's sync phase waits for a new poll. */ \
    :: d_step { RUNS(n) && ANSWERS(n) && ring[n] == 0 -> printf("node %d: ring %d\n", n, part[n]); \
        ring[n] = part[n]; end_vote(n); drop(n); FORGET_GRANT(n); vote_as_promised(n); sort_volumes() } \
    IO(n) \
    BALLOTS_OF(n) \
    RESTART(n) \
    :: d_step { SEES(n) && granting[n] == CLAIMED && HAS_LANDED(n) && ALL_OUT(n) -> grant(n); sort_volumes() }

/* Node 0 holds the grant for ring 0, which will split. */
init {
    atomic {
        part[0] = 1;
#if NODES == 2
        part[1] = 2;
#else
        if
#if SPLIT & 1
        :: part[1] = 1; part[2] = 2
#endif
#if SPLIT & 2
        :: part[1] = 2; part[2] = 2
#endif
#if SPLIT & 4
        :: part[1] = 2; part[2] = 3
#endif
        fi;
#endif
        d_step {
            ALL(NODES, i, joined[i] = 1);
            ALL(BALLOTS + 1, i, ring_of[i] = (i < 2 -> 0 : NO_RING));
            ALL((BALLOTS + 1) * NODES, i, echo[i] = ECHO_GONE);
#if VOLUMES > 1
            ALL(NODES * VOLUMES, i, back[i] = GONE);
#endif
#ifdef KEEPS
            kept[0] = 1;
#endif
#ifdef FULL
            ALL(NODES, i, says_full[i] = 1);
#endif
            granting[0] = GRANTED
        }
    }
    do
    :: d_step { tick(); sort_volumes() }
    NODE(0)
    NODE(1)
#if NODES > 2
    NODE(2)
#endif
    od
}
