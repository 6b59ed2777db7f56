/* Opens, writes and drops the segments of a group's change log.  change_log_record.c makes their records. */
#include "replica/change_log/change_log.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "replica/replica_impl.h"
#include "store/change_log_id.h"
#include "store/system_row.h"

#define TRIM_US 10000000u  /* interval between searches for expired segments, and for lost changes */
#define ENDED_US 1000000u  /* the same after a stream has ended: its table may be deleted */
#define SEGMENTS 12        /* a segment covers at most this fraction of the retention time, */
#define SEGMENTS_OF_ALL 16 /* and of the space for all change logs */
#define FIRST 4096         /* number of a group's first segment; older ones that it copies get lower numbers */
#define ROOM 128u          /* numbers that are left free for the segments of a gap; a change log has about 30 */
#define FORMAT 1
/* A segment's flags, as stored.  COMING goes with BOUNDED, so that earlier versions drop such a segment. */
enum { SHORT = 1, COMING = 2, LOST = 4, BOUNDED = 8 };

static struct change_log_segment *last(const struct change_log *h)
{
	return h->n > 0 ? &h->v[h->n - 1] : NULL;
}

/* The change log has all changes up to this time, if c is its last segment. */
static uint64_t covered_until(const struct change_log_segment *c)
{
	return c->ended > c->newest ? c->ended : c->newest;
}

static struct change_log_segment *find_segment(const struct change_log *h, uint32_t number)
{
	for (size_t i = h->n; i > 0; i--)
		if (h->v[i - 1].number == number)
			return &h->v[i - 1];
	return NULL;
}

/* --- in the store ------------------------------------------------------------------------------------------------- */

bool change_log_keeps_gaps(const struct node *n)
{
	return n->opt.level >= FORMAT_LEVEL_STREAM_GAPS;
}

static void put_segment(const struct node *n, const struct change_log_segment *c, struct store_meta *m)
{
	struct buf b = { 0 };

	buf_u8(&b, FORMAT);
	buf_u8(&b, (c->is_short ? SHORT : 0) | (c->reach != 0 ? COMING | BOUNDED : 0) | (c->lost ? LOST : 0));
	buf_u64(&b, c->stream);
	buf_u64(&b, c->begin);
	buf_u64(&b, c->newest);
	buf_u64(&b, c->ended);
	buf_u64(&b, c->bytes);
	memcpy(m->config, b.p, b.n);
	m->config_bytes = (uint32_t)b.n;
	m->config_slot = (uint64_t)c->trimmed_n << 8 | c->newest_n;
	if (c->reach != 0 || change_log_keeps_gaps(n))
		m->config_slot |= (~c->start & 0xff) << 32 | (c->reach & 0xff) << 24 | (c->last & 0xff) << 16;
	m->clock = c->reach != 0 ? change_log_time(c->reach) : covered_until(c);
	buf_fini(&b);
}

/* False: it is malformed, or is part of a copy that an earlier version did not finish. */
static bool get_segment(const struct store_meta *m, struct change_log_segment *c)
{
	struct cur in = cur_of((struct bytes){ m->config, m->config_bytes });
	uint8_t flags, last_n = (uint8_t)(m->config_slot >> 16);

	if (cur_u8(&in) != FORMAT)
		return false;
	flags = cur_u8(&in);
	c->is_short = (flags & SHORT) != 0;
	c->lost = (flags & LOST) != 0;
	c->batch = c->unsynced = m->applied; /* it may not have reached the disk */
	c->trimmed_n = (uint8_t)(m->config_slot >> 8);
	c->newest_n = (uint8_t)m->config_slot;
	c->stream = cur_u64(&in);
	c->begin = cur_u64(&in);
	c->newest = cur_u64(&in);
	c->ended = cur_u64(&in);
	c->bytes = cur_u64(&in);
	c->start = change_log_at(c->begin, UINT8_MAX - (uint8_t)(m->config_slot >> 32));
	c->last = change_log_at(c->newest, last_n > 0 ? last_n : CHANGE_LOG_ENTRY_END);
	c->reach = flags & BOUNDED ? change_log_at(m->clock, (uint8_t)(m->config_slot >> 24)) : 0;
	c->readable = c->reach != 0 ? c->reach : change_log_after(covered_until(c));
	return cur_done(&in) && (flags & (COMING | BOUNDED)) != COMING;
}

/* Give the store b, which may have no rows, together with the segment's description. */
static void submit_batch(struct node *n, const struct group *g, struct change_log_segment *c, struct store_batch *b)
{
	b->group = change_log_id(g->id, c->number);
	b->meta.applied = ++c->batch;
	put_segment(n, c, &b->meta);
	n->store.ops->apply(n->store.ctx, b);
}

static void save_segment(struct node *n, const struct group *g, struct change_log_segment *c)
{
	submit_batch(n, g, c, mem_new(sizeof(struct store_batch)));
}

void change_log_commit(struct node *n, const struct group *g, struct change_log_segment *c)
{
	save_segment(n, g, c);
	c->unsynced = c->batch;
	n->change_log_short = true;
}

static struct change_log_segment *newest_unsynced(const struct change_log *h)
{
	for (size_t i = h->n; i > 0; i--)
		if (h->v[i - 1].unsynced > 0)
			return &h->v[i - 1];
	return NULL;
}

/* From the newest to the oldest, so that a crash in between leaves no gap. */
bool change_log_sync(struct node *n, struct group *g)
{
	struct change_log_segment *c = newest_unsynced(&g->change_log);

	if (c != NULL && !c->checkpointing) {
		c->checkpointing = true;
		n->store.ops->checkpoint(n->store.ctx, change_log_id(g->id, c->number));
	}
	return c == NULL;
}

void change_log_applied(struct group *g, uint32_t segment, const struct store_meta *m)
{
	struct change_log_segment *c = find_segment(&g->change_log, segment), stored;

	if (c != NULL && get_segment(m, &stored))
		c->readable = stored.readable;
}

void change_log_checkpointed(struct group *g, uint32_t segment, uint64_t batch)
{
	struct change_log_segment *c = find_segment(&g->change_log, segment);

	if (c == NULL)
		return;
	c->checkpointing = false;
	if (batch >= c->unsynced)
		c->unsynced = 0;
}

void change_log_holed(struct group *g, uint32_t segment)
{
	struct change_log_segment *c = find_segment(&g->change_log, segment);

	if (c != NULL)
		c->holes = HOLES_UNEXAMINED;
}

/* Moves the rows into a batch. */
static struct store_batch *batch_of_rows(struct change_log_rows *rows)
{
	struct store_batch *b = mem_new(sizeof *b);

	assert(!rows->memory.over);
	buf_fit(&rows->memory);
	rows->bytes = rows->memory.n;
	b->memory = rows->memory;
	b->rows = mem_new(rows->n * sizeof *b->rows);
	b->n = rows->n;
	for (size_t i = 0; i < rows->n; i++) {
		const struct change_log_record *r = &rows->v[i];

		b->rows[i] = (struct store_row){ .key = { b->memory.p + r->at, r->key_n },
			                         .row = { b->memory.p + r->at + r->key_n, r->row_n } };
	}
	rows->memory = (struct buf){ 0 };
	rows->n = 0;
	return b;
}

void change_log_write(struct node *n, const struct group *g, struct change_log_segment *c, struct change_log_rows *rows)
{
	struct store_batch *b;

	c->last = change_log_rows_link(n, rows, c->last);
	b = batch_of_rows(rows);
	if (rows->newest_n > 0 || rows->newest != c->newest)
		c->newest_n = rows->newest_n;
	c->newest = rows->newest;
	c->bytes += b->memory.n;
	n->change_log_bytes += b->memory.n;
	submit_batch(n, g, c, b);
}

void change_log_mend(struct node *n, const struct group *g, struct change_log_segment *c, struct change_log_rows *rows,
                     uint64_t after, uint64_t until)
{
	struct system_key keys[2];
	struct store_batch *b;

	change_log_rows_link(n, rows, after);
	b = batch_of_rows(rows);
	b->group = change_log_id(g->id, c->number);
	n->store.ops->mend(n->store.ctx, b, change_log_range(after, until, keys));
	change_log_commit(n, g, c);
}

/* Must a change at this time go into a new segment? */
static bool segment_is_full(const struct node *n, const struct change_log_segment *c, uint64_t time)
{
	return c->bytes > 0 &&
	       (time > c->begin + n->opt.stream_us / SEGMENTS || c->bytes >= n->opt.stream_bytes / SEGMENTS_OF_ALL);
}

/* --- segments ----------------------------------------------------------------------------------------------------- */

void change_log_drop_broken(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	while (h->broken_n > 0)
		n->store.ops->drop(n->store.ctx, change_log_id(g->id, h->broken[--h->broken_n]));
}

static void remove_first(struct node *n, struct change_log *h, size_t count)
{
	for (size_t i = 0; i < count; i++)
		n->change_log_bytes -= h->v[i].bytes;
	h->n -= count;
	if (h->n > 0)
		memmove(h->v, h->v + count, h->n * sizeof *h->v);
}

void change_log_drop_first(struct node *n, struct group *g, size_t count)
{
	for (size_t i = 0; i < count; i++)
		n->store.ops->drop(n->store.ctx, change_log_id(g->id, g->change_log.v[i].number));
	remove_first(n, &g->change_log, count);
}

static struct change_log_segment *place_segment(struct change_log *h, size_t at, struct change_log_segment c)
{
	h->v = mem_resize(h->v, (h->n + 1) * sizeof *h->v);
	memmove(h->v + at + 1, h->v + at, (h->n - at) * sizeof *h->v);
	h->v[at] = c;
	h->n++;
	return &h->v[at];
}

/* Earlier versions order the segments by number, so prefer a number between those of the neighbours. */
static uint32_t choose_number(struct change_log *h, size_t at)
{
	if (at < h->n && h->broken_n == 0) {
		uint32_t number = at > 0 ? h->v[at - 1].number + 1 : h->v[0].number - 2 * ROOM;

		if (number < h->v[at].number && find_segment(h, number) == NULL)
			return number;
	}
	if (h->next < FIRST)
		h->next = FIRST;
	assert(h->next <= CHANGE_LOG_SEGMENT_MAX);
	return h->next++;
}

struct change_log_segment *change_log_insert(struct node *n, struct group *g, size_t at, struct change_log_segment like)
{
	struct change_log *h = &g->change_log;
	struct change_log_segment *c;

	like.number = choose_number(h, at);
	like.newest = like.begin = change_log_time(like.start);
	like.last = like.readable = like.start;
	like.reach = at < h->n ? like.last : 0;
	c = place_segment(h, at, like);
	save_segment(n, g, c);
	return c;
}

/* All changes after `begin` will be in the new segment or in later ones. */
static struct change_log_segment *open_segment(struct node *n, struct group *g, uint64_t stream, uint64_t begin)
{
	return change_log_insert(n, g, g->change_log.n,
	                         (struct change_log_segment){ .stream = stream, .start = change_log_after(begin) });
}

static void end_stream(struct node *n, struct group *g, uint64_t time)
{
	struct change_log_segment *c = last(&g->change_log);

	if (c == NULL || c->ended != 0)
		return;
	c->ended = time;
	save_segment(n, g, c);
}

void change_log_found(struct node *n, struct group *g, uint64_t id, const struct store_meta *m)
{
	struct change_log *h = &g->change_log;
	struct change_log_segment c = { .number = change_log_id_segment(id) };
	size_t at = h->n;

	if (!m->damaged && m->applied == 0) { /* a power cut lost its first batch */
		n->store.ops->drop(n->store.ctx, id);
		return;
	}
	h->next = MAX(h->next, c.number + 1);
	if (m->damaged || !get_segment(m, &c)) {
		if (m->damaged)
			log_warn("group %llu: a segment of its change log is damaged; copying it from another replica",
			         (unsigned long long)g->id);
		MEM_PUSH(h->broken, h->broken_n, c.number);
		h->unmarked = true;
		return;
	}
	while (at > 0 &&
	       (h->v[at - 1].start != c.start ? h->v[at - 1].start > c.start : h->v[at - 1].number > c.number))
		at--;
	place_segment(h, at, c);
	n->change_log_bytes += c.bytes;
}

/* --- new gaps ----------------------------------------------------------------------------------------------------- */

/* Have the changes before the segment with this index sought, if there is such a segment. */
static void mark_short(struct node *n, struct group *g, size_t at)
{
	struct change_log *h = &g->change_log;

	if (at == h->n)
		return;
	h->v[at].is_short = true;
	change_log_commit(n, g, &h->v[at]);
}

/*
 * The store keeps these segments, like broken ones, until the mark on the next one is durable.  That list is dropped
 * from its end, so the oldest goes first, and a crash in between leaves the segment that shows the gap.
 */
void change_log_cut(struct node *n, struct group *g, size_t count)
{
	struct change_log *h = &g->change_log;

	if (count == h->n) {
		struct change_log_segment old = *last(h);

		open_segment(n, g, old.stream, covered_until(&old))->ended = old.ended;
	}
	change_log_copy_stop(g);
	for (size_t i = count; i > 0; i--)
		MEM_PUSH(h->broken, h->broken_n, h->v[i - 1].number);
	remove_first(n, h, count);
	h->v[0].is_short = !h->v[0].lost;
	change_log_commit(n, g, &h->v[0]);
}

/* c has all changes up to `time`, but the next segment may not begin where it ends.  This may drop c. */
static void bound_segment(struct node *n, struct group *g, struct change_log_segment *c, uint64_t time)
{
	struct change_log *h = &g->change_log;

	if (change_log_keeps_gaps(n)) {
		c->reach = change_log_after(MAX(time, covered_until(c)));
		change_log_commit(n, g, c);
	} else if (c == last(h)) {
		change_log_drop_first(n, g, h->n);
		change_log_drop_broken(n, g);
	} else {
		change_log_cut(n, g, (size_t)(c - h->v) + 1);
	}
}

/*
 * Only the number of a broken segment is known.  If the segment before it has a reach, the gap shows by itself.  Those
 * without one have ascending numbers, so otherwise it is the last of them with a lower number, or there is none.
 */
static void mark_broken(struct node *n, struct group *g, uint32_t number)
{
	struct change_log *h = &g->change_log;
	size_t at = h->n;

	while (at > 0 && (h->v[at - 1].reach != 0 || h->v[at - 1].number > number))
		at--;
	mark_short(n, g, at);
	if (at > 0)
		bound_segment(n, g, &h->v[at - 1], 0);
}

/* The store keeps broken segments until the marks are durable.  Else a crash would make the rest look complete. */
void change_log_tidy(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	/*
	 * What a crash leaves of a discard looks like a trimmed change log.  A sealed one was not being dropped: the
	 * record that recovery has found is that of a snapshot.
	 */
	if ((h->half_dropped || group_is_log_only(g)) && h->n > 0 && last(h)->reach == 0 && !h->v[0].is_short)
		mark_short(n, g, 0);
	for (size_t i = 0; h->unmarked && i < h->broken_n; i++)
		mark_broken(n, g, h->broken[i]);
	h->half_dropped = h->unmarked = false;
	if (h->n == 0)
		change_log_drop_broken(n, g);
}

bool change_log_seal(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	change_log_tidy(n, g);
	if (h->n > 0 && last(h)->reach == 0)
		bound_segment(n, g, last(h), h->loading == CHANGE_LOG_LOADED ? g->meta.clock : 0);
	change_log_copy_stop(g);
	change_log_forget(g);
	return change_log_sync(n, g);
}

void change_log_skip(struct node *n, struct group *g, uint64_t time)
{
	struct change_log *h = &g->change_log;
	struct change_log_segment *c;

	change_log_submit(n, g);
	c = last(h);
	h->reached = time;
	if (c->bytes == 0 && c->begin == g->submitted.clock && change_log_gap_is_before(h, h->n - 1)) {
		/* The entry before was skipped, too.  One gap serves both. */
		c->begin = c->newest = time;
		c->start = c->last = change_log_after(time);
		c->is_short = true;
		save_segment(n, g, c);
	} else {
		struct change_log_segment next = { .stream = c->stream, .start = change_log_after(time) };

		next.is_short = true;
		bound_segment(n, g, c, g->submitted.clock);
		change_log_insert(n, g, h->n, next);
	}
	n->change_log_short = true;
}

/* --- which stream the group has ----------------------------------------------------------------------------------- */

struct stream_state {
	uint64_t stream; /* label of the table's newest stream; 0: it never had one */
	bool on;
};

static struct stream_state parse_definition(struct bytes definition)
{
	struct stream_state h = { 0 };

	if (attr_u64(definition, "Stream", UINT64_MAX, &h.stream) && h.stream > 0)
		h.on = !attr_has(definition, "StreamEnded");
	return h;
}

static void set_stream(struct change_log *h, const struct stream_state *state)
{
	h->on = state->on ? state->stream : 0;
	h->latest = state->stream;
}

bool change_log_is_ready(struct node *n, struct group *g)
{
	if (!group_applies(g))
		return false;
	change_log_load(n, g);
	return g->change_log.loading == CHANGE_LOG_LOADED;
}

/* The change log has none of the changes up to `time`, or lacks the last of them.  Go on after a gap. */
static void begin_after_gap(struct node *n, struct group *g, uint64_t time)
{
	struct change_log *h = &g->change_log;

	if (h->n > 0 && h->next < CHANGE_LOG_SEGMENT_MAX / 2)
		h->next += ROOM;
	h->reached = time;
	change_log_insert(n, g, h->n,
	                  (struct change_log_segment){ .stream = h->latest,
	                                               .start = change_log_after(time),
	                                               .ended = h->on == 0 ? time : 0,
	                                               .is_short = !split_was_born_at(g, time) });
}

/* No change is missing between the last segment and the rows, so it can take the next ones. */
static void continue_last(struct node *n, struct group *g, struct stream_state state)
{
	struct change_log *h = &g->change_log;
	struct change_log_segment *c = last(h);

	if (c->reach != 0) {
		c->reach = 0;
		save_segment(n, g, c);
	}
	/* The change log may know more than the rows.  If it is ahead, its last entries will be applied again. */
	if (g->state.rows == ROWS_UNLOADED || covered_until(c) > g->submitted.clock)
		state = (struct stream_state){ .stream = c->stream, .on = c->ended == 0 };
	set_stream(h, &state);
	h->reached = covered_until(c);
	if (h->on != c->stream)
		end_stream(n, g, g->submitted.clock);
	if (h->on != 0 && c->ended != 0)
		open_segment(n, g, h->on, g->submitted.clock);
}

static struct stream_state stored_stream(struct node *n, struct group *g)
{
	struct system_key key = system_row_indexes();
	struct stream_state state = { 0 };
	struct image im = { 0 };

	if (image_get(n, g, system_row_view(&key), g->submitted.slot, &im) && im.found)
		state = parse_definition(im.item);
	buf_fini(&im.row);
	return state;
}

void change_log_load(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;
	const struct change_log_segment *c;
	struct stream_state state;
	uint64_t rows_time;
	bool adjoins;

	if (h->loading == CHANGE_LOG_LOADED || (h->loading == CHANGE_LOG_HIDDEN && g->state.rows == ROWS_UNLOADED))
		return;
	h->loading = CHANGE_LOG_LOADED;
	change_log_tidy(n, g);
	/*
	 * After the repair of an earlier version, some rows and deletes are newer than the snapshot's slot.  Replaying
	 * their entries yields no change records, so the change log can only go on after them.
	 */
	rows_time = MAX(g->submitted.clock, MAX(g->install.newest, g->deleted_clock));
	c = last(h);
	adjoins = c != NULL && (c->reach == 0 || c->reach >= change_log_after(rows_time));
	if (!adjoins && g->state.rows == ROWS_UNLOADED) {
		h->loading = CHANGE_LOG_HIDDEN;
		h->on = h->latest = 0;
		h->reached = UINT64_MAX;
		return;
	}
	state = stored_stream(n, g);
	set_stream(h, &state);
	h->reached = 0;
	n->change_log_short = true; /* have change_log_copy_tick check */
	if (adjoins || (c != NULL && c->ended != 0 && c->stream == state.stream))
		continue_last(n, g, state);
	else if (h->latest != 0)
		begin_after_gap(n, g, rows_time);
}

bool change_log_define(struct group *g, struct bytes definition, uint64_t time)
{
	struct stream_state state = parse_definition(definition);
	struct change_log *h = &g->change_log;
	bool switches = (state.on ? state.stream : 0) != h->on;

	set_stream(h, &state); /* the first definition that we see may be of a stream that has ended */
	if (switches)
		h->switched = time;
	return switches;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

void change_log_submit(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;
	struct change_log_segment *c = last(h);

	if (h->rows.n > 0) {
		assert(c != NULL && c->ended == 0);
		if (segment_is_full(n, c, h->rows.newest))
			c = open_segment(n, g, c->stream, c->newest);
		change_log_write(n, g, c, &h->rows);
	}
	if (h->switched == 0)
		return;
	end_stream(n, g, h->switched);
	if (h->on != 0)
		open_segment(n, g, h->on, h->switched);
	else if (n->change_log_trim_at > n->now + ENDED_US)
		n->change_log_trim_at = n->now + ENDED_US;
	h->switched = 0;
}

/* --- retention ---------------------------------------------------------------------------------------------------- */

void change_log_forget(struct group *g)
{
	struct change_log *h = &g->change_log;

	change_log_rows_clear(&h->rows);
	h->switched = 0;
	h->loading = CHANGE_LOG_UNLOADED;
}

void change_log_drop(struct node *n, struct group *g)
{
	change_log_copy_stop(g);
	change_log_drop_first(n, g, g->change_log.n);
	change_log_drop_broken(n, g);
	change_log_forget(g);
}

void change_log_fini(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	remove_first(n, h, h->n);
	change_log_copy_stop(g);
	buf_fini(&h->rows.memory);
	buf_fini(&h->row);
	free(h->rows.v);
	free(h->broken);
	free(h->v);
}

void change_log_trim(struct node *n, struct group *g, size_t count)
{
	struct change_log *h = &g->change_log;

	if (count < h->n) {
		struct change_log_segment *first = &h->v[count];

		first->is_short = first->lost = false; /* what we drop must not be copied again */
		first->trimmed_n = first->begin == first[-1].newest ? first[-1].newest_n : 0;
		change_log_commit(n, g, first);
	}
	change_log_drop_first(n, g, count);
}

/* Does the first segment only mark where a gap begins? */
static bool begins_with_gap(const struct change_log *h)
{
	return h->n > 1 && h->v[0].bytes == 0 && change_log_gap_is_before(h, 1);
}

/*
 * Drop the oldest segment.  An empty one takes its place if it is being written, and also if a gap follows it: the
 * changes of the gap are newer, and are still wanted.
 */
static void trim_first(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;
	const struct change_log_segment *c = &h->v[0];

	if (h->n == 1 && c->ended == 0)
		open_segment(n, g, c->stream, c->newest);
	else if (h->n > 1 && c->bytes > 0 && change_log_gap_is_before(h, 1))
		change_log_insert(n, g, 1,
		                  (struct change_log_segment){
					  .stream = c->stream, .start = c->reach, .ended = c->ended });
	change_log_trim(n, g, 1);
}

static void trim_old(struct node *n, struct group *g, uint64_t time)
{
	struct change_log *h = &g->change_log;

	while (h->n > 0 && covered_until(&h->v[0]) < time && (h->n > 1 || h->v[0].ended != 0 || h->v[0].bytes > 0)) {
		if (!begins_with_gap(h))
			trim_first(n, g);
		else if (h->v[1].begin < time)
			change_log_drop_first(n, g, 1); /* the search goes on, for the last change of a quiet shard */
		else
			break;
	}
}

static uint64_t oldest_time(const struct change_log *h)
{
	return h->v[begins_with_gap(h)].begin;
}

/* The group whose change log reaches back the furthest. */
static struct group *group_with_oldest(struct node *n)
{
	struct group *old = NULL;

	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->change_log.n > 0 && change_log_is_ready(n, g) &&
		    (g->change_log.n > 1 || g->change_log.v[0].bytes > 0) &&
		    (old == NULL || oldest_time(&g->change_log) < oldest_time(&old->change_log)))
			old = g;
	return old;
}

uint64_t change_log_retention_begins(struct node *n)
{
	uint64_t wall = turn_wall_us(n);

	return wall > n->opt.stream_us ? wall - n->opt.stream_us : 0;
}

void change_log_tick(struct node *n)
{
	uint64_t time = change_log_retention_begins(n);
	struct group *g;

	if (n->now < n->change_log_trim_at)
		return;
	n->change_log_trim_at = n->now +
	                        (n->opt.stream_us / SEGMENTS < TRIM_US ? n->opt.stream_us / SEGMENTS : TRIM_US);
	for (g = n->groups; g != NULL; g = g->hh.next)
		if ((g->change_log.n > 0 || g->meta.applied > 0) && change_log_is_ready(n, g)) {
			trim_old(n, g, time);
			g->change_log.retries = change_log_keeps_gaps(n) &&
			                        change_log_history(n, g) != MSG_HISTORY_WHOLE;
			n->change_log_short |= g->change_log.retries;
			if (g->change_log.latest != 0 && g->change_log.on == 0)
				drop_items(n, g);
		}
	while (n->change_log_bytes > n->opt.stream_bytes && (g = group_with_oldest(n)) != NULL) {
		metrics_add(&n->metrics.change_log_cut, g->change_log.v[0].bytes);
		trim_first(n, g);
	}
}
