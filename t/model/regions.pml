/*
 * regions: the replicas of one item of a global table come to the same state, although tombstones are dropped.
 *
 * Describes: versions, watermarks, fills, the horizon and the loss of a region (cmd/ddb-relay/DESIGN); link.c and
 * membership.c of ddb-relay, and service/global/ of ddb-node.
 * Shown: an item never goes back to a lower version, and never returns after its delete.  When every link has caught
 * up, each region has the write with the highest version, of those that any remaining region has got.
 * Left out: new replicas, locks and splits; the simulator has these (t/regions).  A fill reads and writes in one step.
 *
 * Any write may be delivered to any region at any time, and again.  That covers relays that restart from saved cursors,
 * former relays, and rows that were put aside.  A link's watermark is as late as its deliveries allow.  Saved watermarks
 * are earlier, so the horizon may be any time up to that.  Wall clocks are arbitrary: a write takes any time after its
 * group's clock.  The last region may be lost, and the others hear of that one by one.
 *
 * check: -DREGIONS=3 -DWRITES=3 -DTIMES=2
 * soak:  -DREGIONS=3 -DWRITES=3 -DTIMES=3
 * bug PEERS_LACK_IT: The horizon waits only for the links into this region, so a tombstone goes before a peer has it.
 * bug WE_LACK_OLDER: The horizon waits only for the links out of this region, so it passes writes that are still to come.
 * bug VERSION_BELOW: A replicated write does not move the group's clock, so a client's write may get a lower version.
 * bug LATE_COPY_TAKEN: A group writes a missing item whose version is not above the horizon.
 * bug EXPIRY_IS_NEW: The tombstone of an expired item gets a new version, and deletes a newer item elsewhere.
 * bug DROP_BY_VERSION: A tombstone goes when the horizon passes its version, which is old if the item has expired.
 * bug ENTRY_BEFORE_WRITTEN: The entry of a replicated tombstone is later than its version, but not than its origin's entry.
 * bug LOST_NOT_FILLED: The remaining regions do not take from each other what the lost one wrote.
 * bug LOST_NOT_FENCED: A former relay still delivers a write of the lost region to a region that has heard of the loss.
 */
#ifndef REGIONS
#define REGIONS 3                                        /* 2 or 3 */
#endif
#ifndef WRITES
#define WRITES 3
#endif
#ifndef TIMES
#define TIMES 2                                          /* at most 3 */
#endif
#define LAST (REGIONS - 1)

/*
 * A version is a number that orders time, region, and whether it is a tombstone's.  It stands for the item, too.
 * 0: there is no row.
 */
#define VERSION(time, region) (((time) * REGIONS + (region)) * 2)
#define TIME(v) ((v) / (2 * REGIONS))
#define REGION(v) ((v) / 2 % REGIONS)
#define DELETED(v) ((v) % 2 == 1)
#define LIVE(v) ((v) != 0 && !DELETED(v))

/* The change logs.  Each region has a place for each time, so the order of independent writes makes no other state. */
#define PLACES (REGIONS * TIMES)
#define PLACE(r, t) (((t) - 1) * REGIONS + (r))
#define ORIGIN(w) ((w) % REGIONS)
#define WRITTEN(w) ((w) / REGIONS + 1)
byte logged[PLACES];                                     /* a version; 0: there is no such write */
byte passed[PLACES];                                     /* a bit for each region whose link is done with it */
byte writes;

byte row[REGIONS], row_written[REGIONS];                 /* the time of its entry counts only for a tombstone */
byte clock[REGIONS], horizon[REGIONS];
byte heard;                                              /* a bit for each region that knows the last one to be lost */

byte highest[REGIONS];                                   /* only for the assertions: of all rows that a region has had */

hidden byte i, k, since, best;
hidden byte caught_up;

#define BIT(r) (1 << (r))
#define HAS_HEARD(r) ((heard & BIT(r)) != 0)
#define ALL_HEARD (heard == BIT(LAST) - 1)
#define REMAINS(r) ((r) != LAST || heard == 0)
#define LACKS(r, w) (logged[w] != 0 && (passed[w] & BIT(r)) == 0)
#define RAISE(x, to) if :: (to) > x -> x = to :: else fi

inline store(r, stored) {
	assert(stored > highest[r]);
	highest[r] = stored;
	row[r] = highest[r];
	row_written[r] = (DELETED(row[r]) -> clock[r] : 0)
}

/* A client's put or delete, or an expiry, in an entry at time t. */
inline write_here(r, t, v) {
	logged[PLACE(r, t)] = v;
	passed[PLACE(r, t)] = BIT(r);
	clock[r] = t;
	store(r, v);
	writes++
}

/* A leader gets a row of another region. */
inline offer(r, offered, at) {
	if
#ifdef LATE_COPY_TAKEN
	:: offered > row[r] ->
#else
	:: offered > row[r] && (row[r] != 0 || TIME(offered) > horizon[r]) ->
#endif
#if defined(ENTRY_BEFORE_WRITTEN)
		RAISE(clock[r], TIME(offered));
#elif !defined(VERSION_BELOW)
		RAISE(clock[r], at);
#endif
		store(r, offered)
	:: else
	fi
}

/* r scans `from` for what the region `writer` wrote after r's watermark for it.  Tombstones always pass. */
inline fill(r, from, writer) {
	since = TIMES;
	for (i : 0 .. PLACES - 1) {
		if
		:: LACKS(r, i) && ORIGIN(i) == writer ->
			if
			:: WRITTEN(i) <= since -> since = WRITTEN(i) - 1
			:: else
			fi;
			passed[i] = passed[i] | BIT(r)
		:: else
		fi
	}
	if
#ifdef LOST_NOT_FILLED
	:: from == writer && (DELETED(row[from]) || (REGION(row[from]) == writer && TIME(row[from]) > since)) ->
#else
	:: DELETED(row[from]) || (REGION(row[from]) == writer && TIME(row[from]) > since) ->
#endif
		k = row_written[from];
		RAISE(k, TIME(row[from]));
		offer(r, row[from], k)
	:: else
	fi
}

#if defined(PEERS_LACK_IT)
#define WAITS_FOR(r, to, from) ((to) == (r))
#elif defined(WE_LACK_OLDER)
#define WAITS_FOR(r, to, from) ((from) == (r))
#else
#define WAITS_FOR(r, to, from) ((to) != LAST || !HAS_HEARD(r))
#endif

/*
 * If the watermarks allow it, t becomes r's horizon.  A watermark is never later than the clock of its peer.  That for a
 * lost region counts until the fills for it are done, and these need all to have heard.
 */
inline raise_horizon(r, t) {
	caught_up = true;
	for (i : 0 .. PLACES - 1) {
		for (k : 0 .. LAST) {
			caught_up = caught_up && !(LACKS(k, i) && WRITTEN(i) <= t && WAITS_FOR(r, k, ORIGIN(i)))
		}
	}
	if
	:: caught_up ->
		horizon[r] = t;
		for (k : 0 .. LAST) {
			if
			:: k != LAST || !ALL_HEARD -> RAISE(clock[k], t)
			:: else
			fi
		}
	:: else
	fi
}

inline check_converged() {
	caught_up = heard == 0 || ALL_HEARD;
	best = 0;
	for (k : 0 .. LAST) {
		for (i : 0 .. PLACES - 1) {
			caught_up = caught_up && !(REMAINS(k) && LACKS(k, i))
		}
		if
		:: REMAINS(k) -> RAISE(best, highest[k])
		:: else
		fi
	}
	for (k : 0 .. LAST) {
		assert(!caught_up || !REMAINS(k) || row[k] == best || (!LIVE(row[k]) && !LIVE(best)))
	}
}

#ifdef EXPIRY_IS_NEW
#define EXPIRED(r, t) (VERSION(t, r) + 1)
#else
#define EXPIRED(r, t) (row[r] + 1)
#endif

/* An expiry may delete only the item that has expired. */
inline expire(r, t) {
	for (k : 0 .. LAST) {
		assert(!LIVE(row[k]) || row[k] <= row[r] || row[k] > EXPIRED(r, t))
	}
	write_here(r, t, EXPIRED(r, t))
}

#ifdef DROP_BY_VERSION
#define AGE(r) TIME(row[r])
#else
#define AGE(r) row_written[r]
#endif

#ifdef LOST_NOT_FENCED
#define FENCED(r, from) false
#else
#define FENCED(r, from) ((from) == LAST && HAS_HEARD(r))
#endif

#define MAY_WRITE(t) (writes < WRITES && (t) <= TIMES && (t) > clock[_pid])

/* What a region may do with the time t, with the write w, and with its peer p. */
#define AT(t) \
	:: d_step { MAY_WRITE(t) -> write_here(_pid, t, VERSION(t, _pid)) } \
	:: d_step { MAY_WRITE(t) -> write_here(_pid, t, VERSION(t, _pid) + 1) } \
	:: d_step { MAY_WRITE(t) && LIVE(row[_pid]) -> expire(_pid, t) } \
	:: d_step { t <= TIMES && t > horizon[_pid] -> raise_horizon(_pid, t); skip }
#define DELIVER(w) \
	:: d_step { w < PLACES && logged[w % PLACES] != 0 && !FENCED(_pid, ORIGIN(w)) -> \
		offer(_pid, logged[w % PLACES], WRITTEN(w)); \
		passed[w % PLACES] = passed[w % PLACES] | BIT(_pid) }
#define FILL_FROM(p) \
	:: d_step { p <= LAST && p != _pid && !FENCED(_pid, p) && !FENCED(p, _pid) -> fill(_pid, p % REGIONS, p) } \
	:: d_step { p < LAST && p != _pid && HAS_HEARD(_pid) && HAS_HEARD(p) -> fill(_pid, p % REGIONS, LAST) }

active [REGIONS] proctype region()
{
end:	do
	AT(1) AT(2) AT(3)
	DELIVER(0) DELIVER(1) DELIVER(2) DELIVER(3) DELIVER(4) DELIVER(5) DELIVER(6) DELIVER(7) DELIVER(8)
	FILL_FROM(0) FILL_FROM(1) FILL_FROM(2)
	:: d_step { DELETED(row[_pid]) && AGE(_pid) <= horizon[_pid] -> row[_pid] = 0; row_written[_pid] = 0 }
	:: d_step { REGIONS > 2 && _pid != LAST -> heard = heard | BIT(_pid) }
	:: d_step { _pid == 0 -> check_converged(); skip }
	od
}
