#include "service/global/sweep.h"

#include "service/index/indexes.h"
#include "service/mutation.h"

#define SLICES_MAX 4u /* in one tick, while each of them finds tombstones to remove */

void sweep_fini(struct sweep *s)
{
	attempt_fini(&s->attempt);
	buf_fini(&s->from);
}

/*
 * In a global group a pass is useful only if the horizon and the latest delete are both beyond what is swept.  All
 * three are stored, so a new leader knows that, too.
 */
bool sweep_rests(struct node *n, struct group *g)
{
	struct horizon h = horizon_of(n, g);

	if (!h.exists || indexes_deleted(n, g))
		return true;
	return indexes_of(n, g)->region != 0 && (h.time <= h.swept || group_stored(g)->deleted_clock <= h.swept);
}

/* Tombstones that are written during the pass are later than the group's clock is now. */
static void begin_pass(struct node *n, struct group *g, struct sweep *s)
{
	const struct index_set *set = indexes_of(n, g);

	s->ballot = group_ballot(g);
	s->swept = group_clock(g);
	s->plain = set->region == 0 ? set->version : 0;
	s->began = turn_now(n);
	buf_clear(&s->from);
	buf_bytes(&s->from, group_low(g));
}

struct slice {
	struct buf next; /* the key where the pass goes on; empty: it has reached the end */
	unsigned removed;
	bool bad; /* a stored row is malformed */
};

/* A locked tombstone does not count: the end of its transaction writes the row anew. */
static void scan_slice(struct mutation *c, struct sweep *s, struct slice *out)
{
	const struct service_options *o = &service_of(c->n)->opt;
	uint64_t horizon = c->set->region != 0 ? horizon_of(c->n, c->g).time : UINT64_MAX;
	struct bytes high = group_high(c->g);
	size_t rows = 0, bytes = 0;
	struct row_iter m;

	row_iter_open(&m, c->n, c->g, buf_view(&s->from), high, false, OVERLAY_NEWEST);
	while (row_iter_next_or_tombstone(&m) && (high.n == 0 || bytes_cmp(m.key, high) < 0)) {
		if (rows++ == o->ttl_rows || bytes >= o->ttl_bytes || out->removed == ENTRY_OPS_MAX) {
			buf_bytes(&out->next, m.key);
			break;
		}
		bytes += m.item.n;
		if (m.deleted || m.image.found || m.image.locked)
			continue;
		if (m.image.time <= horizon) {
			mutation_sweep(c, m.key);
			out->removed++;
		} else if (m.image.time <= s->swept) {
			s->swept = m.image.time - 1;
		}
	}
	row_iter_close(&m);
	out->bad = m.bad;
}

/* A group that was plain during the whole pass has no tombstone left. */
static void note_pass(struct mutation *c, const struct sweep *s)
{
	struct horizon h = horizon_of(c->n, c->g);

	h.swept = s->swept;
	if (s->plain == c->set->version)
		horizon_delete(c);
	else
		horizon_put(c, &h);
}

/*
 * A slice that has missed, or whose entry could not be proposed, is read again.  True: it has removed tombstones, and
 * the pass goes on.
 */
static bool sweep_slice(struct node *n, struct group *g)
{
	struct sweep *s = &service_group(g)->sweep;
	struct slice slice = { .removed = 0 };
	struct mutation c;
	uint64_t slot;
	bool done, ends;

	if (!attempt_begin(n, &s->attempt, ATTEMPT_BACKGROUND))
		return false;
	if (s->ballot != group_ballot(g))
		begin_pass(n, g, s);
	s->at = turn_now(n);
	mutation_begin(&c, n, g);
	c.upkeep = true;
	scan_slice(&c, s, &slice);
	done = attempt_end_slice(n, &s->attempt, g);
	ends = slice.next.n == 0;
	if (done && ends && !slice.bad)
		note_pass(&c, s);
	done = done && (!mutation_any(&c) || mutation_propose(&c, 0, &slot) == RESULT_OK);
	mutation_fini(&c);
	if (done) {
		metrics_add(&service_of(n)->metrics.swept, slice.removed);
		buf_set(&s->from, buf_view(&slice.next));
	}
	if (done && ends) {
		s->ballot = 0;
		s->at = s->began + service_of(n)->opt.ttl_pass_us;
	}
	buf_fini(&slice.next);
	return done && !ends && slice.removed > 0;
}

static bool is_due(struct node *n, struct group *g)
{
	return group_leads(g) && !sweep_rests(n, g) && service_group(g)->sweep.at <= turn_now(n) &&
	       !attempt_waits(&service_group(g)->sweep.attempt) && group_may_serve(n, g) &&
	       replica_room(n) == RESULT_OK;
}

static void read_slices(struct node *n, struct group *g)
{
	struct sweep *s = &service_group(g)->sweep;

	while (is_due(n, g) && sweep_slice(n, g) && s->slices > 0)
		s->slices--;
}

void sweep_flush_group(struct node *n, struct group *g)
{
	if (attempt_is_ready(&service_group(g)->sweep.attempt))
		read_slices(n, g);
}

void sweep_tick(struct node *n)
{
	struct group *due = NULL;

	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		if (is_due(n, g) && (due == NULL || service_group(g)->sweep.at < service_group(due)->sweep.at))
			due = g;
	if (due == NULL)
		return;
	service_group(due)->sweep.slices = SLICES_MAX - 1;
	read_slices(n, due);
}
