/*
 * members: replicas of a global table are removed in any order, and neither its last copy nor a write is lost.
 *
 * Describes: Leaving in cmd/ddb-relay/DESIGN; membership.c of ddb-relay, and global/rules.c and members.c of ddb-autoadmin.
 * Shown: the last copy goes only by a DeleteTable in its own region.  A replica is deleted only when every member that is
 * not dropped has its write.  When no more requests come, every removal ends.
 * Left out: new replicas, lost regions, disassociation and splits; the simulator has these (t/regions).
 *
 * Each region may remove any other, or drop its own replica, by what it knows.  One transaction locks an item in some
 * region, and commits at any later time; its router may never hear of a removal.  A relay remembers what peers have
 * answered, and acts on that at any later time.
 *
 * check: -DREGIONS=3
 * soak:  -DREGIONS=3
 * bug NO_SUCCESSOR: A replica leaves although no peer has said that it stays.
 * bug LAST_LEAVES: The last copy is deleted because of an earlier answer of a peer that was ACTIVE then.
 * bug GOES_WITH_PEERS: A removed replica is deleted when its last peer is gone.
 * bug NOBODY_IS_LAST: Replicas that have removed each other wait for ever.
 * bug ONLY_ACTIVE_PEERS: A replica does not wait for peers that are being removed, although one may have to stay.
 * bug STAYS_OPEN: A partition takes writes after its closing.
 * bug LOCKS_IGNORED: The relay does not wait for the locks from before the closing.
 */
#ifndef REGIONS
#define REGIONS 3                                        /* the sets below are written out for three */
#endif

#define ACTIVE 0
#define DELETING 1
#define DROPPED 2
#define GONE 3

#define BIT(r) (1 << (r))
#define ALL (BIT(REGIONS) - 1)

/* The members that region r knows to be in a state, as a set.  A lower number has joined earlier. */
#define VIEW(r, m) view[(r) * REGIONS + (m)]
#define IN(r, state) ((VIEW(r, 0) == state) | (VIEW(r, 1) == state) << 1 | (VIEW(r, 2) == state) << 2)
#define SELF(r) VIEW(r, r)
#define PEERS(r) (ALL & ~IN(r, GONE) & ~BIT(r))
#define LEAVING(r) (SELF(r) == DELETING || SELF(r) == DROPPED)
#define NEWS(r, p) (VIEW(p, 0) > VIEW(r, 0) || VIEW(p, 1) > VIEW(r, 1) || VIEW(p, 2) > VIEW(r, 2))

#ifdef NOBODY_IS_LAST
#define LAST(r) false
#else
#define LAST(r) (SELF(r) == DELETING && IN(r, ACTIVE) == 0 && (IN(r, DELETING) & (BIT(r) - 1)) == 0)
#endif
#define STAYS(p) (SELF(p) == ACTIVE || LAST(p))

#ifdef ONLY_ACTIVE_PEERS
#define AWAITED(r) IN(r, ACTIVE)
#else
#define AWAITED(r) (PEERS(r) & ~IN(r, DROPPED))
#endif
#ifdef NO_SUCCESSOR
#define SUCCEEDED(r) true
#define REFUSED(r) false
#else
#define SUCCEEDED(r) (successor[r] || (SELF(r) == DROPPED && AWAITED(r) == 0))
#ifdef LAST_LEAVES
#define REFUSED(r) false
#else
#define REFUSED(r) LAST(r)
#endif
#endif
#ifdef STAYS_OPEN
#define WRITABLE(r) (SELF(r) != GONE)
#else
#define WRITABLE(r) (SELF(r) != GONE && !closed[r])
#endif
#ifdef LOCKS_IGNORED
#define SETTLED(r) closed[r]
#else
#define SETTLED(r) (closed[r] && (writer != r || has != 0))
#endif
#ifdef GOES_WITH_PEERS
#define GOES_ALONE(r) LEAVING(r)
#else
#define GOES_ALONE(r) (SELF(r) == DROPPED)
#endif

byte view[REGIONS * REGIONS];
byte copies = ALL;                                       /* the regions that have a table */
byte writer = REGIONS;                                   /* where the transaction is; REGIONS: it has not begun */
byte has;                                                /* the regions with its write; 0: it is not committed */
bool closed[REGIONS];
byte caught_up[REGIONS];                                 /* peers whose watermark has passed the closing */
bool successor[REGIONS];                                 /* one of them has said then that it stays */
bool quiet;                                              /* no more requests come */
byte i;

inline forget_answers(r)
{
	caught_up[r] = 0;
	successor[r] = false
}

inline end_membership(r, deletes)
{
	if
	:: deletes ->
		copies = copies & ~BIT(r);
		assert(copies != 0 || SELF(r) == DROPPED);
		for (i : 0 .. REGIONS - 1) {
			assert(writer != r || i == r || SELF(i) >= DROPPED || (has & BIT(i)))
		}
	:: else
	fi;
	for (i : 0 .. REGIONS - 1) {
		VIEW(r, i) = GONE
	}
	i = 0;
	closed[r] = false;
	forget_answers(r)
}

/* autoadmin refuses a LEFT that was decided under other members. */
inline enter(r, m, state)
{
	if
	:: state > VIEW(r, m) ->
		VIEW(r, m) = state;
		if
		:: state == GONE -> forget_answers(r)
		:: else
		fi
	:: else
	fi
}

proctype region(byte r)
{
end:	do
	:: d_step { !quiet && SELF(r) == ACTIVE -> SELF(r) = DROPPED }
	:: d_step { !quiet && writer == REGIONS && WRITABLE(r) -> writer = r }
	:: d_step { writer == r && has == 0 -> has = BIT(r) }
	:: d_step { LEAVING(r) && !closed[r] -> closed[r] = true }
	:: d_step {
		LEAVING(r) && SETTLED(r) && (AWAITED(r) & ~caught_up[r]) == 0 && SUCCEEDED(r) && !REFUSED(r) ->
		end_membership(r, true)
	}
	od
}

/* What region r does about its peer p. */
proctype link(byte r; byte p)
{
end:	do
	:: d_step { !quiet && SELF(r) == ACTIVE && VIEW(r, p) == ACTIVE -> VIEW(r, p) = DELETING }
	:: d_step { VIEW(r, p) != GONE && SELF(p) != GONE && writer == p && has != 0 && !(has & BIT(r)) -> has = has | BIT(r) }
	:: d_step {
		VIEW(r, p) != GONE && SELF(p) != GONE && NEWS(r, p) ->
		for (i : 0 .. REGIONS - 1) {
			enter(r, i, VIEW(p, i))
		}
		i = 0
	}
	:: d_step {
		SETTLED(r) && SELF(p) != GONE && !NEWS(p, r) && IN(p, GONE) == IN(r, GONE) &&
		(writer != r || has == 0 || (has & BIT(p))) && (!(caught_up[r] & BIT(p)) || (STAYS(p) && !successor[r])) ->
		caught_up[r] = caught_up[r] | BIT(p);
		successor[r] = successor[r] || STAYS(p)
	}
	:: d_step {
		VIEW(r, p) != GONE && SELF(p) == GONE && (VIEW(r, p) != ACTIVE || LEAVING(r)) ->
		enter(r, p, GONE);
		if
		:: PEERS(r) == 0 -> end_membership(r, GOES_ALONE(r))
		:: else
		fi
	}
	od
}

init
{
	atomic {
		for (i : 0 .. REGIONS - 1) {
			run region(i);
			run link(i, (i + 1) % REGIONS);
			run link(i, (i + 2) % REGIONS)
		}
		i = 0
	}
	quiet = true;
	timeout;
	assert((IN(0, DELETING) | IN(1, DELETING) | IN(2, DELETING) | IN(0, DROPPED) | IN(1, DROPPED) | IN(2, DROPPED)) == 0)
}
