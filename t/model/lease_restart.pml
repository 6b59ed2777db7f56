/*
 * lease_restart: a leader is killed, starts again, and releases the ballot of its former process, so that nobody waits for its leases.
 *
 * Describes: cmd/ddb-node/paxos/px.c (resign) and px_accept.c (px_on_release, lease_in_the_way); cmd/ddb-node/replica/DESIGN, Restart
 *            of a leader.
 * Shown: a read shows every write that some client was told of before the read began, however late its answer arrives.
 * Left out: clocks that drift and heartbeats that are late (lease.pml); a change of members (lease_reconf.pml).
 *
 * Any of three replicas may lead, and any may be killed at any time, any number of times.  Replica 0 leads in ballot 1; there are BALLOTS
 * ballots.  Each leader makes one write, whose value is its ballot.  All clocks tick together, and a lease lasts for LEASE ticks.  A
 * release stays in the network for ever, so it arrives late, twice or never.
 *
 * check:
 * soak: -DBALLOTS=4
 * bug RELEASE_NAMES_NODE: A release ends any lease of its sender, so a late copy ends one that the new process holds.
 * bug RELEASES_ANY_BALLOT: A restarted replica releases the ballot that it has promised, even if that is another's.
 * bug RESUMES_BALLOT: A restarted leader leads on in the ballot that it has released.
 * bug FORMER_LEADER_VOTES: A restarted replica votes at once if the last promise on its disk is its own ballot.
 * bug RELEASE_ENDS_SILENCE: A restarted replica votes as soon as the last ballot on its disk is released.
 * bug COPY_RUNS: A copy of the leader's directory is started while the leader runs.  This is no mistake of ddb's: the promise ends there.
 */
#ifndef BALLOTS
#define BALLOTS 3
#endif
#ifndef LEASE
#define LEASE 2
#endif

/* The ballots so far, and whose they are; those for which a release was sent, a bit each. */
byte ballots = 1, owner[BALLOTS + 1], releases;

/* An acceptor: its promise, in memory and on disk; is that ballot released; for how long it honours a lease, and does not vote. */
byte promised[3] = 1, stored[3] = 1;
bit released[3];
byte honours[3], silent[3];

/* A proposer, in the ballot that it has promised: the released ballot that it names as a candidate; for how long it has a lease. */
#define FOLLOWER 0
#define CANDIDATE 1
#define LEADER 2
#define READY 3                                          /* its write is chosen */
byte role[3], vouched[3], held[3];

/* The newest write that a client was told of.  A read: what that was when it began; its answer, which is on its way. */
byte told = 1, began, answer;

#define OWN(r) (owner[promised[r]] == r)
#define HAS_LEASE(r) (role[r] >= LEADER && held[r] > 0)
#define LEASE_IN_THE_WAY(r, c) (HAS_LEASE(r) || (honours[r] > 0 && owner[promised[r]] != c && promised[r] != vouched[c]))

inline down(x)
{
	if
	:: x > 0 -> x--
	:: else
	fi
}

inline promise(r, ballot)
{
	promised[r] = ballot;
	role[r] = FOLLOWER;
	released[r] = 0;
	honours[r] = 0;
	vouched[r] = 0;
	held[r] = 0
}

inline campaign(r)
{
	named = (released[r] -> promised[r] : 0);
	ballots++;
	owner[ballots] = r;
	promise(r, ballots);
	stored[r] = ballots;
	role[r] = CANDIDATE;
	vouched[r] = named;
	named = 0
}

/* The process forgets its grants, and a promise that was not synced. */
inline restart(r)
{
	promise(r, stored[r]);
	silent[r] = LEASE;
#ifdef FORMER_LEADER_VOTES
	silent[r] = (OWN(r) -> 0 : LEASE);
#endif
#ifdef RESUMES_BALLOT
	role[r] = (OWN(r) && promised[r] == told -> READY : FOLLOWER);
#endif
}

inline take_release(r)
{
	released[r] = 1;
	honours[r] = 0;
#ifdef RELEASE_ENDS_SILENCE
	silent[r] = 0;
#endif
}

#if defined(COPY_RUNS)
#define RESIGNS(r) OWN(r)
#elif defined(RELEASES_ANY_BALLOT)
#define RESIGNS(r) (silent[r] > 0)
#else
#define RESIGNS(r) (silent[r] > 0 && OWN(r))
#endif
#define SENT(ballot) ((releases >> (ballot)) & 1)
#ifdef RELEASE_NAMES_NODE
#define RELEASE_FITS(r) (SENT(promised[r]) || (SENT(1) && owner[promised[r]] == owner[1]))
#else
#define RELEASE_FITS(r) SENT(promised[r])
#endif

/* What replica r does for another one, p.  Two replicas are a quorum. */
#define PEER(p)                                                                                                        \
	:: d_step { role[p] == CANDIDATE && promised[r] < promised[p] && silent[r] == 0 && !LEASE_IN_THE_WAY(r, p) ->  \
		promise(r, promised[p]);                                                                               \
		stored[r] = promised[r];                                                                               \
		role[p] = LEADER;                                                                                      \
		vouched[p] = 0 }                                                                                       \
	/* An ACCEPT raises the promise in spite of leases and silence.  A grant does not wait for its sync. */        \
	:: d_step { role[p] >= LEADER && promised[r] < promised[p] -> promise(r, promised[p]) }                        \
	:: d_step { role[p] >= LEADER && promised[r] == promised[p] && !released[r] ->                                 \
		honours[r] = LEASE;                                                                                    \
		held[p] = LEASE }                                                                                      \
	:: d_step { role[p] == LEADER && promised[r] == promised[p] && stored[r] == promised[r] ->                     \
		role[p] = READY;                                                                                       \
		told = (promised[p] > told -> promised[p] : told) }

proctype replica(byte r)
{
	byte named;

end:	do
	PEER((r + 1) % 3)
	PEER((r + 2) % 3)
	:: d_step { stored[r] != promised[r] -> stored[r] = promised[r] }
	:: d_step { ballots < BALLOTS && role[r] <= CANDIDATE && silent[r] == 0 && honours[r] == 0 -> campaign(r) }
	:: d_step { restart(r) }
	:: d_step { RESIGNS(r) -> releases = releases | (1 << promised[r]) }
	:: d_step { RELEASE_FITS(r) && !OWN(r) -> take_release(r) }
	:: d_step { began > 0 && answer == 0 && role[r] == READY && held[r] > 0 -> answer = promised[r] }
	od
}

init
{
	atomic { role[0] = READY; run replica(0); run replica(1); run replica(2) };
end:	do
	:: d_step {
		down(honours[0]); down(honours[1]); down(honours[2]);
		down(silent[0]); down(silent[1]); down(silent[2]);
		down(held[0]); down(held[1]); down(held[2]) }
	:: d_step { began == 0 -> began = told }
	:: d_step { answer > 0 -> assert(answer >= began); began = 0; answer = 0 }
	od
}
