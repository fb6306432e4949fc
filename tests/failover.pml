/*
 * The fence and promise rules of docs/correctness.md (1 and 3), for spin. './build.sh model' checks it.
 *
 * One primary, two replicas and the Raft leader, in quorum mode. The leader may begin an election at any time, since
 * suspicion can be wrong. Messages are delayed or lost, replicas restart, and the leader is replaced. A timer counts the
 * ticks that are left. Each BUG_ macro breaks one rule, and spin must then find a violation.
 */
#define PROMISE 1 /* how long the primary relies on a promise, from when it asked */
#define KEPT 2    /* how long a promise is kept, which allows for one tick of clock drift */
#define LEASE 3
#define WRITES 2
#define LEADER 2  /* the index of the leader, after the two replicas */
#define NONE 255

byte asking[2] = NONE;   /* a heartbeat or its answer on the way: what is left of the promise that it asks for */
bool answered[2];
byte relied[3];          /* at the primary */
byte kept[3];            /* at the replicas and the leader */
byte leaseRelied, leaseKept;
byte written, acknowledged, stored[2];
bool drifted, electing, handOver, fenced[2], reported[2], primaryReported, promoted;
byte position[2];

#define REPORTS (reported[0] + reported[1] + primaryReported)
#define FRESH (leaseRelied > 0 && (relied[0] > 0 || relied[1] > 0 || relied[LEADER] > 0))
#define DOWN(timer) timer = (timer > 0 && timer != NONE -> timer - 1 : timer)
#define MAX(a, b) (a > b -> a : b)

inline replica(i) {
    if
    :: d_step { asking[i] = PROMISE; answered[i] = false } /* an earlier one is lost */
    :: d_step { asking[i] != NONE && !answered[i] && !fenced[i] -> answered[i] = true; kept[i] = KEPT }
#ifdef BUG_PROMISE_FROM_ANSWER
    :: d_step { answered[i] -> relied[i] = PROMISE; asking[i] = NONE; answered[i] = false }
#else
    :: d_step { answered[i] -> relied[i] = MAX(relied[i], asking[i]); asking[i] = NONE; answered[i] = false }
#endif
#ifdef BUG_NO_FENCE
    :: d_step { stored[i] < written -> stored[i]++ }
#else
    :: d_step { stored[i] < written && !fenced[i] -> stored[i]++ }
#endif
    :: d_step { acknowledged < stored[i] && !primaryReported -> acknowledged = stored[i] }
    :: d_step { electing && !fenced[i] -> fenced[i] = true }
#ifdef BUG_PROMISE_BROKEN
    :: d_step { fenced[i] && !reported[i] -> reported[i] = true; position[i] = stored[i] }
#else
    :: d_step { fenced[i] && !reported[i] && (kept[i] == 0 || handOver) -> reported[i] = true; position[i] = stored[i] }
#endif
    /* A restart forgets the promises, and the election unless it was saved for a report. */
#ifdef BUG_RESTART_FORGETS
    :: d_step { kept[i] = 0; fenced[i] = reported[i] }
#else
    :: d_step { kept[i] = KEPT; fenced[i] = reported[i] }
#endif
    fi
}

active proctype cluster() {
    do
    :: replica(0)
    :: replica(1)
    :: d_step { !electing -> leaseRelied = LEASE; leaseKept = LEASE + 1; relied[LEADER] = PROMISE; kept[LEADER] = KEPT }
    :: d_step { written < WRITES && !primaryReported -> written++ }
    :: d_step { !electing -> electing = true }
    :: d_step { !electing -> electing = true; handOver = true }
    :: d_step { electing -> primaryReported = true }

    /* A new leader knows nothing of the grants before it. */
#ifdef BUG_NEW_LEADER_FORGETS
    :: d_step { kept[LEADER] = 0 }
#else
    :: d_step { kept[LEADER] = KEPT; leaseKept = LEASE + 1 }
#endif

#ifdef BUG_HAND_OVER_SKIPS_LEASE
    :: d_step { REPORTS >= 2 && (primaryReported || kept[LEADER] == 0) -> promoted = true }
#else
    :: d_step { REPORTS >= 2 && (primaryReported || leaseKept == 0 || (!handOver && kept[LEADER] == 0)) -> promoted = true }
#endif

    /* Time passes. Once, the others' clocks may tick while the primary's does not. */
    :: d_step {
        DOWN(kept[0]); DOWN(kept[1]); DOWN(kept[2]); DOWN(leaseKept); DOWN(leaseRelied);
        DOWN(asking[0]); DOWN(asking[1]); DOWN(relied[0]); DOWN(relied[1]); DOWN(relied[2])
    }
    :: d_step { !drifted -> drifted = true; DOWN(kept[0]); DOWN(kept[1]); DOWN(kept[2]); DOWN(leaseKept) }

    /* No stale read, and the longest reported log has every acknowledged write. */
    :: d_step {
        promoted ->
        assert(primaryReported || !FRESH);
        assert(primaryReported || MAX(position[0], position[1]) >= acknowledged)
    }
    od
}
