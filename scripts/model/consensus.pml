/*
 * A model of Lattice's read index and of the follower's commit, for the model checker Spin. scripts/model/check runs it.
 *
 * It has Raft's terms, votes and logs, one write, and the leader's announcements. Node 0 begins as the ready leader of term 1.
 * TERMS and LENGTH bound the terms and the logs. These names add further parts:
 *
 *   DISK     Votes and the leader's fsyncs take time, and one leader may crash before an fsync.
 *   READ     One linearizable read.
 *   MEMBERS  One change of the voters, from {0, 1, 2} to {0, 2, 3} through a joint configuration.
 *            With PROMOTION or DEMOTION as well, node 3 gets or loses its vote in a single step instead.
 *
 * There are no queues. Whatever the leader of a term has sent stays available, so any message may be late, lost, repeated or
 * overtaken. Each term has one candidate. Snapshots and the durability modes other than quorum are left out.
 *
 * Defining one of the names that begin with WITHOUT_ removes a safeguard.
 */

#ifdef MEMBERS
#define NODES 4
#else
#define NODES 3
#endif

/* An entry is its term and its kind. A leader begins its term with an entry of the kind START. */
#define START 0
#define WRITE 1
#define JOINT 2
#define FINAL 3
#define ENTRY(term, kind) ((term) * 4 + (kind))
#define TERM_OF(entry) ((entry) / 4)
#define KIND_OF(entry) ((entry) % 4)

/* A set of nodes is a bit mask. A configuration is START, JOINT or FINAL. */
#define BIT(n) (1 << (n))
#if defined(PROMOTION)
#define OLD_VOTERS 7
#define NEW_VOTERS 15
#define FIRST_STEP FINAL
#elif defined(DEMOTION)
#define OLD_VOTERS 15
#define NEW_VOTERS 7
#define FIRST_STEP FINAL
#else
#define OLD_VOTERS 7
#define NEW_VOTERS 13
#define FIRST_STEP JOINT
#endif
#define COUNT(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3))
#define MOST(set, all) (2 * COUNT((set) & (all)) > COUNT(all))
#define MAJORITY(config, set) (((config) == FINAL || MOST(set, OLD_VOTERS)) && ((config) == START || MOST(set, NEW_VOTERS)))

#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define MAX(a, b) ((a) > (b) -> (a) : (b))

/* Indexes begin at 1, and slot 0 stays empty. */
typedef Log { byte entry[LENGTH + 1]; byte last }

typedef Node {
    Log log;
    byte term;
    byte committed;
    bool leads;
    bool unsynced; /* The leader's last entry is not on its disk yet. */
    bool emptied   /* It has left the group, and forgotten its log and its term. */
}

typedef Leadership {
    Log sent;
    bool ended;
    byte acknowledged[NODES];
    byte announced[NODES];
    byte covered[NODES] /* What the leader's read index knows of its announcements. */
}

Node node[NODES];
Leadership leader[TERMS + 1];
byte lastTerm = 1;
bool proposed, crashed;

/* An election whose voters have decided, but have not raised their terms yet. */
byte candidate, voters;

/* What any member has applied. Every entry counts as a write that may have been acknowledged. */
Log applied;

/* The read. Any member may confirm its term, which covers the leader's rounds, a follower's request and witnesses. */
bool arrived, answered;
byte readTerm, wanted, confirmed, readIndex, readConfig;

/* Node 1 reads its own commit index, and halts if the read index is lower. */
#define READER 1
#if defined(READ) && !defined(MEMBERS)
#define IS_READER(n) (n == READER)
#else
#define IS_READER(n) false
#endif
byte known;

hidden byte each, other, set, config, position;

#define LAST(n) node[n].log.entry[node[n].log.last]
#define SYNCED(n) (node[n].log.last - node[n].unsynced)
#define OWN(n) leader[node[n].term]
#define READY(n) \
    (node[n].leads && (node[n].term == 1 || TERM_OF(node[n].log.entry[node[n].committed]) == node[n].term))
#define MAY_VOTE(v, c) \
    (!(voters & BIT(v)) || (!node[v].emptied && (TERM_OF(LAST(c)) > TERM_OF(LAST(v)) \
        || (TERM_OF(LAST(c)) == TERM_OF(LAST(v)) && node[c].log.last >= node[v].log.last))))

/* Sets config to the last configuration up to an index. */
inline configuration(n, upTo) {
    config = START;
    for (each : 1 .. upTo) { config = (KIND_OF(node[n].log.entry[each]) >= JOINT -> KIND_OF(node[n].log.entry[each]) : config) }
}

inline truncate(n, length) {
    for (each : length + 1 .. LENGTH) { node[n].log.entry[each] = 0 }
    node[n].log.last = length
}

/* What no later step can see is cleared, so that fewer states differ. */
inline follow(n, newTerm) {
    if
    :: node[n].leads ->
        OWN(n).ended = true;
        for (other : 0 .. NODES - 1) {
            OWN(n).covered[other] = 0;
            OWN(n).acknowledged[other] = MIN(OWN(n).acknowledged[other], OWN(n).announced[other])
        }
    :: else
    fi;
    node[n].committed = (IS_READER(n) -> node[n].committed : 0);
    node[n].term = newTerm;
    node[n].leads = false;
    node[n].unsynced = false
}

inline append(n, kind) {
    node[n].log.last++;
    LAST(n) = ENTRY(node[n].term, kind);
#ifdef DISK
    node[n].unsynced = true;
#endif
    for (each : 1 .. node[n].log.last) { OWN(n).sent.entry[each] = node[n].log.entry[each] }
    OWN(n).sent.last = node[n].log.last
}

/* A member responds to its clients as soon as it has committed. */
inline commit(n, upTo) {
    for (each : 1 .. upTo) {
        assert(each > applied.last || applied.entry[each] == node[n].log.entry[each]);
        applied.entry[each] = node[n].log.entry[each]
    }
    applied.last = MAX(applied.last, upTo);
    node[n].committed = (node[n].leads || IS_READER(n) -> MAX(node[n].committed, upTo) : 0)
}

/* Ratis decides a vote, and only then raises the term. An append that has passed its check may be stored in between. */
inline stand(n) {
    configuration(n, node[n].log.last);
    set = 0;
    for (each : 0 .. NODES - 1) { set = set + MAY_VOTE(each, n) }
    if
    :: voters & BIT(n) && set == NODES && MAJORITY(config, voters) -> candidate = n; lastTerm++; follow(n, lastTerm)
    :: else -> voters = 0
    fi
}

inline win(n) {
    for (each : 0 .. NODES - 1) { if :: voters & BIT(each) -> follow(each, lastTerm) :: else fi }
    for (each : 1 .. applied.last) { assert(node[n].log.entry[each] == applied.entry[each]) }
    candidate = 0;
    voters = 0;
    if :: node[n].log.last < LENGTH -> node[n].leads = true; append(n, START) :: else fi
}

/* Stores the log of the leader of term t up to the index k. Confirmations withholds an acknowledgement that a vote overlaps. */
inline receive(n) {
    follow(n, t);
    if
    :: !node[n].emptied ->
        for (position : 1 .. k) {
            if
            :: node[n].log.entry[position] != leader[t].sent.entry[position] ->
                truncate(n, position);
                node[n].log.entry[position] = leader[t].sent.entry[position]
            :: else
            fi
        }
        k = (leader[t].ended -> MIN(k, leader[t].announced[n]) : k);
        leader[t].acknowledged[n] = (voters & BIT(n) -> leader[t].acknowledged[n] : MAX(leader[t].acknowledged[n], k))
    :: else
    fi
}

inline commitAsLeader(n) {
    configuration(n, node[n].log.last);
    set = BIT(n);
    for (each : 0 .. NODES - 1) { set = set | (OWN(n).acknowledged[each] >= k -> BIT(each) : 0) }
    if :: TERM_OF(node[n].log.entry[k]) == node[n].term && MAJORITY(config, set) -> commit(n, k) :: else fi
}

/* DirectCommit.announce, to the follower k. */
inline announce(n) {
#ifdef WITHOUT_FSYNC
    position = node[n].log.last;
#else
    position = SYNCED(n);
#endif
#ifdef WITHOUT_READY_ANNOUNCER
    set = true;
#else
    set = READY(n) && node[n].log.entry[position] == ENTRY(node[n].term, WRITE);
#endif
    configuration(n, node[n].committed);
    t = config;
    configuration(n, node[n].log.last);
#ifdef WITHOUT_SETTLED_CONFIGURATION
    /* The leader also counts only its newest voters. Counting both sets, as the code does, is a second safeguard. */
    config = (config == JOINT -> FINAL : config);
#else
    set = set && config == t && config != JOINT;
#endif
#ifndef WITHOUT_MAJORITY_WITH_FOLLOWER
    set = set && MAJORITY(config, BIT(n) | BIT(k));
#endif
    OWN(n).announced[k] = (set -> position : OWN(n).announced[k]);
#if !defined(WITHOUT_COVERING) && !defined(WITHOUT_COVERING_FIRST)
    OWN(n).covered[k] = OWN(n).announced[k]
#endif
}

/* AnnouncedCommit, for the announcement of term t. */
inline commitAsFollower(n) {
    position = leader[t].announced[n];
#if defined(WITHOUT_ACKNOWLEDGEMENT)
    position = (node[n].log.entry[position] == leader[t].sent.entry[position] -> position : 0);
#elif defined(WITHOUT_CONFIRMATIONS)
    position = (node[n].log.entry[position] == leader[t].sent.entry[position] && node[n].term == t -> position : 0);
#else
    position = MIN(position, leader[t].acknowledged[n]);
#endif
    if :: !node[n].emptied -> commit(n, position) :: else fi
}

/* CoveringIndex. It takes the exact index, which is the lower one. */
inline answer(n) {
    readIndex = node[n].committed;
    for (each : 0 .. NODES - 1) {
        readIndex = MAX(readIndex, (node[each].emptied -> OWN(n).covered[each] : MIN(OWN(n).covered[each], node[each].log.last)))
    }
    configuration(n, node[n].log.last);
#ifdef WITHOUT_LEADERS_CONFIGURATION
    config = START;
#endif
    /* An index that is high enough does no harm, whoever confirms it. */
    if
    :: readIndex < wanted || readIndex < known -> answered = true; readConfig = config; confirmed = confirmed | BIT(n)
    :: else -> readIndex = 0
    fi
}

#ifdef WITHOUT_TERM_AFTER_ARRIVAL
#define IN_TIME (readTerm > 0)
#else
#define IN_TIME arrived
#endif
#ifdef WITHOUT_EQUAL_TERM
#define HAS_TERM(n) true
#else
#define HAS_TERM(n) (node[n].term == readTerm)
#endif
#ifdef WITHOUT_SILENCE_AFTER_FORGETTING
#define MAY_CONFIRM(n) true
#else
#define MAY_CONFIRM(n) !node[n].emptied
#endif
#ifdef WITHOUT_READY_LEADER
#define MAY_ANSWER(n) node[n].leads
#else
#define MAY_ANSWER(n) READY(n)
#endif

#ifdef WITHOUT_COMMIT_INDEX_BEFORE_TERM
#define MAY_LOOK true
#else
#define MAY_LOOK !(confirmed & BIT(READER))
#endif

/* A leader appends under the lock under which it votes. */
#define MAY_APPEND(n) (READY(n) && !(voters & BIT(n)) && !node[n].unsynced && node[n].log.last < LENGTH)
/* Raises a variable to any value up to the last. */
#define RAISE(variable, last) do :: variable < last -> variable++ :: break od

#ifdef DISK
#define WIN_AT_ONCE(n) skip
#else
#define WIN_AT_ONCE(n) if :: voters -> win(n) :: else fi
#endif

proctype member(byte n) {
    byte t, k;
end:
    do
    :: atomic { !voters && lastTerm < TERMS -> RAISE(voters, BIT(NODES) - 1); d_step { stand(n); WIN_AT_ONCE(n) } }
    :: d_step { voters && candidate == n -> win(n) }
    :: d_step { MAY_APPEND(n) && !proposed -> proposed = true; append(n, WRITE) }
    :: d_step { node[n].unsynced -> node[n].unsynced = false }
    :: d_step { node[n].unsynced && !crashed -> crashed = true; truncate(n, node[n].log.last - 1); follow(n, node[n].term) }
    :: atomic {
        t = node[n].term + node[n].leads; RAISE(t, lastTerm); RAISE(k, (t > lastTerm -> 0 : leader[t].sent.last));
        d_step {
            if
            :: t <= lastTerm && (t == 1 || leader[t].sent.last > 0) && (t == node[n].term || !(voters & BIT(n))) -> receive(n)
            :: else
            fi;
            t = 0; k = 0
        }
    }
    :: atomic { node[n].leads -> RAISE(k, SYNCED(n)); d_step { commitAsLeader(n); k = 0 } }
    :: atomic { node[n].leads -> RAISE(k, NODES - 1); d_step { if :: k != n -> announce(n) :: else fi; t = 0; k = 0 } }
#ifdef WITHOUT_COVERING_FIRST
    :: d_step { node[n].leads -> for (each : 0 .. NODES - 1) { OWN(n).covered[each] = OWN(n).announced[each] }; skip }
#endif
    :: atomic { RAISE(t, lastTerm); d_step { commitAsFollower(n); t = 0 } }
#ifdef MEMBERS
    :: d_step { MAY_APPEND(n) -> configuration(n, LENGTH); if :: config == START -> append(n, FIRST_STEP) :: else fi }
    :: d_step {
        MAY_APPEND(n) && n != 1 ->
        configuration(n, node[n].committed); position = config; configuration(n, LENGTH);
        if :: position == JOINT && config == JOINT -> append(n, FINAL) :: else fi
    }
#endif
#if defined(MEMBERS) && defined(READ)
    :: d_step {
        n == 1 && !node[n].emptied && !(voters & BIT(n)) && KIND_OF(applied.entry[applied.last]) == FINAL ->
        node[n].emptied = true; node[n].committed = 0; truncate(n, 0); follow(n, 0)
    }
#endif
#ifdef READ
    :: d_step { arrived && !answered && IS_READER(n) && MAY_LOOK -> known = node[n].committed }
    :: d_step { IN_TIME && !(confirmed & BIT(n)) && HAS_TERM(n) && MAY_CONFIRM(n) -> confirmed = confirmed | BIT(n) }
    :: d_step { arrived && !answered && node[n].term == readTerm && MAY_ANSWER(n) -> answer(n) }
#endif
    od
}

#define ARRIVE arrived = true; wanted = applied.last

init {
    byte n;
    atomic {
        for (n : 0 .. NODES - 1) { node[n].term = 1; run member(n) }
        node[0].leads = true
    }
#ifdef READ
#ifdef MEMBERS
    /* The read asks the first leader, after the second has committed. More would be too many states for the tests. */
    d_step { node[0].leads && node[0].term == 1 && TERM_OF(applied.entry[applied.last]) > 1 -> readTerm = 1; ARRIVE }
#else
    atomic { readTerm = 1; RAISE(readTerm, TERMS) }
    d_step { ARRIVE }
#endif
    d_step {
        answered && MAJORITY(readConfig, confirmed) ->
        assert(readIndex >= wanted);
        assert(!(confirmed & BIT(READER)) || readIndex >= known)
    }
#endif
}
