/*
 * split: a partition is cut at a key.  What lies behind it goes to a new group, the child, on the same nodes.
 *
 * Describes: the split entry, here "cut", and what each replica does with it (cmd/ddb-node/replica/DESIGN, Splits).
 * Shown: there is always one group that has an item, and it has every write that some client was told of.
 * Left out: how entries are chosen (paxos.pml), and why one replica at most serves a group (lease.pml): here a group has a log, of
 * which a part is chosen, and one leader.
 *
 * One item behind the cut is written and read.  Routers may have old maps, so its requests come to both groups at any time.
 * autoadmin may ask for the split at any time, and again, because it may have died before it got the answer.
 *
 * check: -DSLOTS=4 -DWRITES=2
 * soak:  -DSLOTS=6 -DWRITES=3
 * bug WRITES_BEHIND_CUT: The leader takes writes of the item until the cut is chosen.
 * bug CHILD_TOO_EARLY: Replicas make the child when they have accepted the cut, before it is chosen.
 * bug RANGE_FROM_STORE: A leader looks up in its store which items it has, although the cut may not have been applied there.
 * bug CUT_TWICE: A leader that is asked for the split again proposes it again.
 * bug ROWLESS_LEADS: A replica leads the child without its rows, because a snapshot took it past the cut.
 */
#ifndef SLOTS
#define SLOTS 4
#endif
#ifndef WRITES
#define WRITES 2                                         /* in the child */
#endif

mtype = { WRITE, CUT };

/* The log of the parent: `top` entries, the first `chosen` of which are chosen. */
mtype entry[SLOTS];
byte top, chosen;
byte leader;                                             /* which replica leads it */

/* Each replica: how many entries it has applied; how many writes of the item are among the parent's rows. */
byte applied[3], rows[3];

/* The child, on each replica: is it there, with its rows, and how many writes of the item are in these? */
bit child[3], whole[3];
byte child_rows[3];
byte child_writes;                                       /* chosen in the child's own log */
byte child_leader = 3;                                   /* nobody yet */

byte told;                                               /* how many writes of the item clients were told of */

/* Sets cut: is there one among the first n entries? */
inline look(n)
{
	cut = 0;
	i = 0;
	do
	:: i < n -> cut = cut | (entry[i] == CUT); i++
	:: else -> break
	od;
	i = 0
}

/* Which entries does the leader look at to find out whether the item is still here? */
#if defined(WRITES_BEHIND_CUT)
#define SEEN_BY_WRITES chosen
#elif defined(RANGE_FROM_STORE)
#define SEEN_BY_WRITES applied[r]
#else
#define SEEN_BY_WRITES top
#endif
#ifdef RANGE_FROM_STORE
#define SEEN_BY_READS applied[r]
#else
#define SEEN_BY_READS chosen
#endif

inline write()
{
	look(SEEN_BY_WRITES);
	if
	:: !cut -> entry[top] = WRITE; top++
	:: else                                          /* refused; the router asks the child */
	fi;
	cut = 0
}

/* A strongly consistent read: it shows what is chosen. */
inline read()
{
	look(SEEN_BY_READS);
	if
	:: !cut ->
		do
		:: i < chosen -> seen = seen + (entry[i] == WRITE -> 1 : 0); i++
		:: else -> break
		od;
		assert(seen >= told)
	:: else
	fi;
	i = 0;
	seen = 0;
	cut = 0
}

inline split()
{
#ifndef CUT_TWICE
	look(top);
#endif
	if
	:: !cut -> entry[top] = CUT; top++
	:: else                                          /* the answer is the same as before */
	fi;
	cut = 0
}

inline choose()
{
	told = told + (entry[chosen] == WRITE -> 1 : 0);
	chosen++
}

/* Another replica leads.  It finds everything that is chosen; of the rest it keeps some and loses some. */
inline succeed(r)
{
	leader = r;
	do
	:: top > chosen -> top--; entry[top] = 0
	:: break
	od
}

inline make_child(r)
{
	child[r] = 1;
	whole[r] = 1;
	child_rows[r] = rows[r];
	rows[r] = 0
}

inline apply(r)
{
	if
	:: entry[applied[r]] == WRITE -> rows[r]++
	:: entry[applied[r]] == CUT -> make_child(r)
	fi;
	applied[r]++
}

/* It had missed more than the log still has.  The parent's rows do not tell what the child has. */
inline snapshot(r, from)
{
	look(applied[from]);
	i = applied[r];
	do
	:: i < applied[from] -> child[r] = child[r] | (entry[i] == CUT); i++
	:: else -> break
	od;
	i = 0;
	cut = 0;
	rows[r] = rows[from];
	applied[r] = applied[from]
}

#ifdef ROWLESS_LEADS
#define MAY_LEAD(r) child[r]
#else
#define MAY_LEAD(r) whole[r]
#endif

#define FROM(other)                                                                                                    \
	:: d_step { applied[r] < applied[other] -> snapshot(r, other) }                                                \
	:: d_step { child[r] && !whole[r] && whole[other] -> whole[r] = 1; child_rows[r] = child_rows[other] }

active [3] proctype replica()
{
	byte i, seen, r = _pid;
	bit cut;
end:	do
	/* The parent. */
	:: d_step { leader == r && top < SLOTS -> write() }
	:: d_step { leader == r && top < SLOTS -> split() }
	:: d_step { leader == r && told > 0 -> read() }
	:: d_step { leader == r && chosen < top -> choose() }
	:: atomic { leader != r -> succeed(r) }
	:: d_step { applied[r] < chosen -> apply(r) }
#ifdef CHILD_TOO_EARLY
	:: d_step { !child[r] && applied[r] == chosen && chosen < top && entry[chosen] == CUT -> make_child(r) }
#endif
	FROM(0) FROM(1) FROM(2)
	/* The child.  Most of its replicas must be there. */
	:: d_step { MAY_LEAD(r) && child_leader != r && child[0] + child[1] + child[2] >= 2 -> child_leader = r }
	:: d_step { child_leader == r && child_writes < WRITES -> child_writes++; told++ }
	:: d_step { child_leader == r -> assert(child_rows[r] + child_writes >= told) }
	od
}
