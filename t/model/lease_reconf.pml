/*
 * lease_reconf: the leader has a lease, and its group gets another member.
 *
 * Describes: cmd/ddb-node/paxos/px_lead.c (lease_from, px_lease_until) and cmd/ddb-node/replica/heartbeat.c (update_lists, withdraw, put_uncovered).
 * Shown: when another replica leads, the former leader has no lease any more.  So one replica at most answers reads.
 * Left out: clocks that drift (lease.pml), and what is written (reconf.pml).
 *
 * Replica 0 leads.  Its group has the members 0, 1 and 2; a configuration replaces 2 by 3.  All clocks tick together.  A lease lasts for
 * LEASE ticks.
 *
 * check:
 * soak: -DLEASE=4
 * bug OLD_TOO_LONG: The lease of a former member still counts when the configuration is chosen.
 * bug NEW_TOO_EARLY: The leases of the new members alone count before the configuration is chosen.
 * bug COUNTS_UNCOVERED: The new member's node grants a lease before its replica has heard of this leader.
 * bug WIPED_VOTES_AGAIN: Replica 2 loses its disk, and with it the lease that it granted, and votes under its old identity.
 */
#ifndef LEASE
#define LEASE 2
#endif
#define OLD 7                                            /* members, a bit each */
#define NEW 11
#define TWO(v) (((v) & ((v) - 1)) != 0)
#define MOST(members, v) TWO((v) & (members))
#define BIT(r) (1 << (r))

/* The first leader. */
mtype = { ASKED, ANSWERED };
mtype beat[4];
byte age[4], held[4];
bit leads = 1;

/* The configuration: who has accepted it; does the leader know that it is chosen; who else does? */
byte accepted;
bit proposed, chosen;
byte told;

byte honours[4];

/* The next leader: which replica, plus one; who has promised its ballot; has one of them the configuration, or known it as chosen? */
byte next, votes;
bit found, learned;

#define HELD(r) ((held[r] > 0 -> 1 : 0) << r)
#define LEASES (1 | HELD(1) | HELD(2) | HELD(3))
#if defined(OLD_TOO_LONG)
#define HAS_LEASE MOST(OLD, LEASES)
#elif defined(NEW_TOO_EARLY)
#define HAS_LEASE (proposed -> MOST(NEW, LEASES) : MOST(OLD, LEASES))
#else
#define HAS_LEASE ((chosen || MOST(OLD, LEASES)) && (!proposed || MOST(NEW, LEASES)))
#endif

/* The next leader leads when the members that may have chosen anything have promised its ballot. */
#define ELECTED (next != 0 && (learned || MOST(OLD, votes)) && (!found || MOST(NEW, votes)))

#define VOTED(r) ((votes >> (r)) & 1)
#define HAS_CONFIG(r) ((accepted >> (r)) & 1)
#define KNOWS_CONFIG(r) ((told >> (r)) & 1)

inline tick()
{
	do
	:: r < 4 ->
		if
		:: held[r] > 0 -> held[r]--
		:: else
		fi;
		if
		:: honours[r] > 0 -> honours[r]--
		:: else
		fi;
		if
		:: beat[r] != 0 -> age[r]++
		:: else
		fi;
		if
		:: age[r] >= LEASE -> beat[r] = 0; age[r] = 0    /* an answer would be useless */
		:: else
		fi;
		r++
	:: else -> break
	od;
	r = 0
}

/* Heartbeats name the group only to its members.  One that is withdrawn still honours the lease that it has granted. */
#define LISTED(r) (r == 1 || (r == 2 && !chosen) || (r == 3 && proposed))

#define MEMBER(r)                                                                                                      \
	:: d_step { leads && beat[r] == 0 && LISTED(r) -> beat[r] = ASKED }                                            \
	:: d_step { leads && beat[r] == ANSWERED ->                                                                    \
		held[r] = (LEASE - age[r] > held[r] -> LEASE - age[r] : held[r]);                                      \
		beat[r] = 0;                                                                                           \
		age[r] = 0 }

active proctype leader()
{
	byte r;
end:	do
	:: d_step { tick() }
	MEMBER(1) MEMBER(2) MEMBER(3)
	:: d_step { leads && !proposed -> proposed = 1; accepted = 1 }
	:: d_step { leads && !chosen && MOST(OLD, accepted) && MOST(NEW, accepted) -> chosen = 1; told = 1 }
	:: d_step { next != 0 && !VOTED(0) && !(leads && HAS_LEASE) ->
		leads = 0;
		votes = votes | 1;
		found = found | HAS_CONFIG(0);
		learned = learned | KNOWS_CONFIG(0) }
	/* Both could answer reads. */
	:: d_step { leads && HAS_LEASE && ELECTED -> assert(false) }
	od
}

/* Replica 3 knows of the group only by the configuration. */
#ifdef COUNTS_UNCOVERED
#define COVERS(r) true
#define NOTES(r) (r != 3 || HAS_CONFIG(3))
#else
#define COVERS(r) (r != 3 || HAS_CONFIG(3))
#define NOTES(r) true
#endif

active [3] proctype member()
{
	byte r = _pid;
end:	do
	:: d_step { beat[r] == ASKED && !VOTED(r) && COVERS(r) ->
		honours[r] = (NOTES(r) -> LEASE : honours[r]);
		beat[r] = ANSWERED }
	:: d_step { proposed && !VOTED(r) && !HAS_CONFIG(r) -> accepted = accepted | BIT(r) }
	:: d_step { chosen && !VOTED(r) && HAS_CONFIG(r) && !KNOWS_CONFIG(r) -> told = told | BIT(r) }
	/* Whoever has the configuration, or was a member before, may want to lead, and votes for itself. */
	:: d_step { next == 0 && honours[r] == 0 && (r != 3 || HAS_CONFIG(3)) ->
		next = r + 1;
		votes = BIT(r);
		found = HAS_CONFIG(r);
		learned = KNOWS_CONFIG(r) }
	/* Replica 3 is asked when the candidate has found the configuration. */
	:: d_step { next != 0 && !VOTED(r) && honours[r] == 0 && (r != 3 || found) ->
		votes = votes | BIT(r);
		found = found | HAS_CONFIG(r);
		learned = learned | KNOWS_CONFIG(r) }
#ifdef WIPED_VOTES_AGAIN
	:: d_step { r == 2 && honours[2] > 0 && !VOTED(2) -> honours[2] = 0; accepted = accepted & ~4; told = told & ~4 }
#endif
	od
}
