/*
 * lease: replica 0 leads and answers reads by its lease, while replica 1 wants to lead instead, and clocks run at different rates.
 *
 * Describes: cmd/ddb-node/replica/heartbeat.c; px_accept.c (px_lease_stands, px_on_prepare, px_on_release) and px_lead.c
 *            (px_may_serve) in cmd/ddb-node/paxos; DESIGN, D4.
 * Shown: a read shows every write that some client was told of before.
 * Left out: a third leader, so the second one needs no lease here.
 *
 * Time: each replica's clock ticks by itself, but never gets more than DRIFT ticks ahead of another.  The leader believes in a lease for
 * HOLD ticks of its clock, from when it asked; the replica that granted it honours it for HONOUR ticks of its own, from when it was asked.
 * A heartbeat that comes twice only makes the replica honour the lease for longer, so that is left out.
 * So are several heartbeats under way to one replica: a read rests on the answer to one of them, and the others have only that effect.
 *
 * Writes: the first leader makes one, the second another.  A write is chosen when two replicas have it.
 *
 * check:
 * soak: -DLEASE=5
 * bug LEASE_IGNORED: A replica helps a candidate although its leader's lease has not run out.
 * bug REBOOT_FORGETS_LEASE: A restarted replica votes at once, although it may have granted a lease.
 * bug COUNTS_FROM_ANSWER: The leader counts the lease from the answer on.
 * bug OLD_ANSWER_COUNTS: A late answer to a heartbeat confirms a newer one.
 * bug COUNTS_UNCOVERED: A node's grant counts for this group, too, although its replica there follows somebody else.
 * bug NO_MARGIN: Both sides count the same number of ticks.
 * bug DRIFT_BEYOND_BOUND: Clocks drift more than leases allow for.  This is no mistake of ddb's: the promise ends there.
 * bug SERVES_AFTER_RELEASE: A leader that hands over still answers reads.
 * bug READ_BEFORE_RECOMMIT: The new leader answers reads before the writes that it has inherited are chosen again.
 */
#ifndef LEASE
#define LEASE 3
#endif
#define BOUND 1
#ifdef DRIFT_BEYOND_BOUND
#define DRIFT 2
#else
#define DRIFT BOUND
#endif
#ifdef NO_MARGIN
#define HOLD LEASE
#define HONOUR LEASE
#else
#define HOLD (LEASE - BOUND)
#define HONOUR (LEASE + BOUND)
#endif

/* Clocks, as ticks since the slowest one's time. */
byte ahead[3];

/* Replicas 1 and 2: for how long they honour the lease; for how long one that was restarted does not vote. */
byte honours[3], silent[3];
bit restarted;

/* The first leader: for how long it believes in the lease of each replica; the heartbeat that it sent last, and its age. */
mtype = { ASKED, ANSWERED };
byte held[3], age[3];
mtype beat[3];
bit leads = 1, released;

/* The second one: who has promised its ballot, a bit each; does it lead? */
byte votes;
bit leads_next;

/* The first write: who has it; was the client told; did the second leader inherit it, and is it chosen again?  And the second write. */
byte has_first = 1;
bit told_first, inherited, again, told_second;

#define VOTED(r) ((votes >> (r)) & 1)
#define HAS_LEASE (held[1] > 0 || held[2] > 0)

inline down(x)
{
	if
	:: x > 0 -> x--
	:: else
	fi
}

inline older(r)
{
	down(held[r]);
	if
	:: beat[r] != 0 ->
		age[r]++;
		if
		:: age[r] >= HOLD -> beat[r] = 0; age[r] = 0     /* an answer would be useless */
		:: else
		fi
	:: else
	fi
}

inline tick(r)
{
	ahead[r]++;
	if
	:: ahead[0] > 0 && ahead[1] > 0 && ahead[2] > 0 -> ahead[0]--; ahead[1]--; ahead[2]--
	:: else
	fi;
	if
	:: r == 0 -> older(1); older(2)
	:: else -> down(honours[r]); down(silent[r])
	fi
}

/* The leader asks for a lease.  From now on the model follows only this heartbeat. */
inline ask(r)
{
#ifdef OLD_ANSWER_COUNTS
	if
	:: beat[r] != ANSWERED -> beat[r] = ASKED
	:: else
	fi;
#else
	beat[r] = ASKED;
#endif
	age[r] = 0
}

inline take_answer(r)
{
	if
#ifdef COUNTS_FROM_ANSWER
	:: held[r] < HOLD -> held[r] = HOLD
#else
	:: held[r] < HOLD - age[r] -> held[r] = HOLD - age[r]
#endif
	:: else
	fi;
	beat[r] = 0;
	age[r] = 0
}

#ifdef LEASE_IGNORED
#define MAY_VOTE(r) (silent[r] == 0)
#else
#define MAY_VOTE(r) (silent[r] == 0 && (honours[r] == 0 || released))
#endif
#ifdef COUNTS_UNCOVERED
#define GRANTS(r) true
#else
#define GRANTS(r) (!VOTED(r))
#endif
#ifdef READ_BEFORE_RECOMMIT
#define READY leads_next
#else
#define READY (leads_next && (!inherited || again))
#endif

#define HEARTBEATS(to)                                                                                                 \
	:: d_step { leads && (beat[to] == 0 || age[to] > 0) -> ask(to) }                                               \
	:: d_step { leads && beat[to] == ANSWERED -> take_answer(to) }

active proctype first_leader()
{
end:	do
	:: d_step { ahead[0] < DRIFT -> tick(0) }
	HEARTBEATS(1)
	HEARTBEATS(2)
	:: d_step { leads && has_first != 1 && !told_first -> told_first = 1 }
	/* A read.  It shows the first write at most. */
	:: d_step { leads && HAS_LEASE && told_second -> assert(false) }
	/* It hands over: others need not wait for the end of its lease. */
#ifdef SERVES_AFTER_RELEASE
	:: d_step { leads && !released -> released = 1 }
#else
	:: d_step { leads -> released = 1; leads = 0 }
#endif
	/* It votes for somebody else only when its lease is over. */
	:: d_step { votes != 0 && !VOTED(0) && !(leads && HAS_LEASE) ->
		leads = 0;
		votes = votes | 1;
		inherited = 1 }
	od
}

/* What both of the others do. */
#define REPLICA(r)                                                                                                     \
	:: d_step { ahead[r] < DRIFT -> tick(r) }                                                                      \
	:: d_step { beat[r] == ASKED && GRANTS(r) ->                                                                   \
		honours[r] = (VOTED(r) -> honours[r] : HONOUR);                                                        \
		beat[r] = ANSWERED }                                                                                   \
	:: d_step { !VOTED(r) && !((has_first >> r) & 1) -> has_first = has_first | (1 << r) }                         \
	:: d_step { !restarted && !VOTED(r) -> restarted = 1; honours[r] = 0; silent[r] = SILENCE }

#ifdef REBOOT_FORGETS_LEASE
#define SILENCE 0
#else
#define SILENCE HONOUR
#endif

active proctype second_leader()
{
end:	do
	REPLICA(1)
	/* It votes for itself, then waits for another vote. */
	:: d_step { votes == 0 && MAY_VOTE(1) -> votes = 2; inherited = (has_first >> 1) & 1 }
	:: d_step { votes > 2 && !leads_next -> leads_next = 1 }
	/* Others accept: the first write again, then the second one.  If the first leader does, it leads no more. */
	:: d_step { leads_next && inherited && !again -> again = 1 }
	:: d_step { leads_next && (!inherited || again) && !told_second -> told_second = 1 }
	/* A read. */
	:: d_step { READY && told_first && !again -> assert(false) }
	od
}

active proctype third_replica()
{
end:	do
	REPLICA(2)
	:: d_step { votes != 0 && !VOTED(2) && MAY_VOTE(2) ->
		votes = votes | 4;
		inherited = inherited | ((has_first >> 2) & 1) }
	od
}
