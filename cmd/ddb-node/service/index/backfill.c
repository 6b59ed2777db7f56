#include "service/index/backfill.h"

#include <assert.h>

#include "base/log.h"
#include "replica/space/space.h"
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/mutation.h"
#include "service/service_impl.h"
#include "store/system_row.h"

struct progress {
	bool begun, done;
	uint64_t time;     /* timestamp of the progress row */
	struct bytes last; /* the last key read; lies in im */
	struct image im;
};

/* Read the progress row of an index.  False: it is malformed. */
static bool read_progress(struct node *n, struct group *g, uint32_t index, uint64_t upto, struct progress *p)
{
	struct system_key key = system_row_backfill(index);
	struct cur c;

	*p = (struct progress){ .begun = false };
	if (!image_get(n, g, system_row_view(&key), upto, &p->im))
		return false;
	if (!p->im.found)
		return true;
	c = cur_of(p->im.item);
	p->begun = true;
	p->time = p->im.time;
	p->last = cur_lenbytes(&c);
	p->done = cur_u8(&c) != 0;
	return cur_done(&c);
}

static void write_progress(struct mutation *c, uint32_t index, struct bytes last, bool done)
{
	struct system_key key = system_row_backfill(index);
	struct buf row = { 0 };

	buf_lenbytes(&row, last);
	buf_u8(&row, done);
	mutation_row(c, system_row_view(&key), buf_view(&row));
	buf_fini(&row);
}

static bool is_wanted(const struct index_set *set, uint64_t id)
{
	const struct index *x = index_set_of(set, (uint32_t)id);

	return x != NULL && !x->local && x->status == INDEX_CREATING;
}

/* Delete the progress rows of indexes that are not being backfilled. */
static void delete_stale_progress(struct node *n, struct group *g, struct mutation *c)
{
	struct system_key from = system_row_backfill(0), to = system_row_backfill(BACKFILL_IDS_MAX + 1);
	struct row_iter m;
	uint64_t id;

	row_iter_open(&m, n, g, system_row_view(&from), system_row_view(&to), false, OVERLAY_NEWEST);
	while (row_iter_next_or_tombstone(&m) && bytes_cmp(m.key, system_row_view(&to)) < 0)
		if (!m.deleted && system_row_kind(m.key, &id) == SYSTEM_ROW_BACKFILL && !is_wanted(c->set, id))
			mutation_row(c, m.key, BYTES_NONE);
	row_iter_close(&m);
}

/*
 * Copy a slice of the newest proposed images.  So the slice has every earlier write, and later writes follow it in the
 * outbox.
 */
static void copy_slice(struct node *n, struct group *g, struct mutation *c, const struct index *x,
                       const struct progress *p)
{
	struct buf from = { 0 }, last = { 0 }, row = { 0 };
	uint64_t upto = OVERLAY_NEWEST;
	size_t rows = 0, bytes = 0;
	bool done = false;
	struct row_iter m;

	buf_bytes(&from, p->begun ? p->last : group_low(g));
	if (p->begun)
		buf_u8(&from, 0); /* the smallest key after it */
	buf_bytes(&last, p->last);
	row_iter_open(&m, n, g, buf_view(&from), BYTES_NONE, false, upto);
	while (!done && rows < service_of(n)->opt.backfill_rows && bytes < service_of(n)->opt.backfill_bytes) {
		done = !row_iter_next_or_tombstone(&m) || (group_high(g).n > 0 && bytes_cmp(m.key, group_high(g)) >= 0);
		if (done)
			break;
		rows++;
		buf_set(&last, m.key);
		if (!m.image.found || key_is_system(m.key) || key_local(m.key) != 0)
			continue;
		bytes += m.item.n;
		buf_clear(&row);
		if (x->dimensions > 0) /* the outbox has items, and a row with a packed vector is none */
			buf_bytes(&row, m.item);
		else
			index_project(x, m.item, &row);
		mutation_move(c, x, m.key, buf_view(&row));
	}
	row_iter_close(&m);
	if (m.bad) {
		log_err("group %llu: a stored row is malformed; the backfill of index %u has stopped",
		        (unsigned long long)group_id(g), x->id);
		service_group(g)->backfill.over = true;
	} else {
		write_progress(c, x->id, buf_view(&last), done);
	}
	buf_fini(&from);
	buf_fini(&last);
	buf_fini(&row);
}

/* The first index whose backfill has not ended; NULL: there is none. */
static const struct index *next_index(struct node *n, struct group *g, const struct index_set *set, struct progress *p)
{
	for (size_t i = 0; i < set->n; i++) {
		const struct index *x = &set->v[i];
		bool ok;

		if (x->local || x->status != INDEX_CREATING)
			continue;
		ok = read_progress(n, g, x->id, OVERLAY_NEWEST, p);
		if (!ok)
			log_err("group %llu: the progress row of the backfill of index %u is malformed",
			        (unsigned long long)group_id(g), x->id);
		else if (!p->done)
			return x;
		buf_fini(&p->im.row);
		*p = (struct progress){ .begun = false };
	}
	return NULL;
}

static void backfill_group(struct node *n, struct group *g)
{
	struct progress p = { .begun = false };
	const struct index *x;
	struct mutation c;
	uint64_t slot;
	bool is_read;

	service_group(g)->backfill.at = turn_now(n);
	attempt_begin(n, &service_group(g)->backfilling, ATTEMPT_BACKGROUND);
	mutation_begin(&c, n, g);
	delete_stale_progress(n, g, &c);
	x = next_index(n, g, c.set, &p);
	if (p.begun && !index_stream_knows(n, g, p.time))
		service_group(g)->backfill.time = p.time; /* a former leader proposed that slice */
	else if (x != NULL)
		copy_slice(n, g, &c, x, &p);
	is_read = attempt_end_slice(n, &service_group(g)->backfilling, g);
	if (is_read && !service_group(g)->backfill.over && mutation_any(&c)) {
		assert(!mutation_too_large(&c));
		if (mutation_propose(&c, 0, &slot) == RESULT_OK && x != NULL)
			service_group(g)->backfill.time = c.timestamp;
	} else if (is_read && x == NULL) {
		service_group(g)->backfill.over = true;
	}
	mutation_fini(&c);
	buf_fini(&p.im.row);
}

static bool is_due(struct node *n, struct group *g)
{
	const struct index_set *set;

	if (!group_leads(g) || attempt_waits(&service_group(g)->backfilling))
		return false;
	set = indexes_of(n, g);
	if (service_group(g)->backfill.ballot != group_ballot(g) || service_group(g)->backfill.version != set->version)
		service_group(g)->backfill = (struct backfill){ .ballot = group_ballot(g),
			                                        .version = set->version,
			                                        .over = set->version == 0 };
	return !service_group(g)->backfill.over && index_stream_knows(n, g, service_group(g)->backfill.time) &&
	       group_may_serve(n, g) && replica_room(n) == RESULT_OK && space_of_group(n, g) == MSG_ROOM_FOR_ALL &&
	       !space_must_wait(n, g);
}

bool backfill_rests(struct node *n, struct group *g)
{
	const struct backfill *b = &service_group(g)->backfill;

	return b->over && b->ballot == group_ballot(g) && b->version == indexes_of(n, g)->version;
}

void backfill_tick(struct node *n, bool yields)
{
	struct group *due = NULL;

	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;)
		if (is_due(n, g) && (due == NULL || service_group(g)->backfill.at < service_group(due)->backfill.at))
			due = g;
	if (due != NULL && yields)
		metrics_add(&service_of(n)->metrics.backfill_yielded, 1);
	else if (due != NULL)
		backfill_group(n, due);
}

void backfill_resume(struct node *n, struct group *g)
{
	if (is_due(n, g))
		backfill_group(n, g);
}

void backfill_done(struct node *n, struct group *g, struct buf *ids)
{
	const struct index_set *set = indexes_of(n, g);

	for (size_t i = 0; i < set->n; i++) {
		const struct index *x = &set->v[i];
		struct progress p = { .begun = false };

		if (x->local)
			continue;
		if (x->status != INDEX_CREATING ||
		    (read_progress(n, g, x->id, group_chosen(g), &p) && p.done && index_stream_knows(n, g, p.time)))
			buf_u32(ids, x->id);
		buf_fini(&p.im.row);
	}
}
