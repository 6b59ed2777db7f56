/* Opens, writes, reads and drops the segments of a group's change log.  change_log_record.c makes their records. */
#include "replica/change_log/change_log.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/change_log_id.h"
#include "store/system_row.h"

#define TRIM_US 10000000u            /* interval between searches for expired segments */
#define ENDED_US 1000000u            /* the same after a stream has ended: its table may be deleted */
#define EARLY_US 60000000u           /* a smaller step of the clocks does not make a trimming early */
#define SEGMENTS 12                  /* a segment covers at most this fraction of the retention time, */
#define SEGMENTS_OF_ALL 16           /* and of the space for all change logs */
#define FIRST 4096                   /* number of a group's first segment; copied ones get lower numbers */
#define SKIPPED_BYTES_MAX (2u << 20) /* of records that are not for the reader: then the page ends, */
#define SKIPPED_BYTES_MIN 512u       /* and each of them counts at least so much */
#define FORMAT 1
enum { SHORT = 1, COMING = 2, LOST = 4 }; /* a segment's flags, as stored */

static struct change_log_segment *last(const struct change_log *h)
{
	return h->n > 0 ? &h->v[h->n - 1] : NULL;
}

/* The change log has all changes up to this time, if c is its last segment. */
static uint64_t covered_until(const struct change_log_segment *c)
{
	return c->ended > c->newest ? c->ended : c->newest;
}

/* --- in the store ------------------------------------------------------------------------------------------------- */

static void put_segment(const struct change_log_segment *c, struct store_meta *m)
{
	struct buf b = { 0 };

	buf_u8(&b, FORMAT);
	buf_u8(&b, (c->is_short ? SHORT : 0) | (c->coming ? COMING : 0) | (c->lost ? LOST : 0));
	buf_u64(&b, c->stream);
	buf_u64(&b, c->begin);
	buf_u64(&b, c->newest);
	buf_u64(&b, c->ended);
	buf_u64(&b, c->bytes);
	memcpy(m->config, b.p, b.n);
	m->config_bytes = (uint32_t)b.n;
	m->config_slot = (uint64_t)c->trimmed_n << 8 | c->newest_n;
	buf_fini(&b);
}

static bool get_segment(const struct store_meta *m, struct change_log_segment *c)
{
	struct cur in = cur_of((struct bytes){ m->config, m->config_bytes });
	uint8_t flags;

	if (cur_u8(&in) != FORMAT)
		return false;
	flags = cur_u8(&in);
	c->is_short = (flags & SHORT) != 0;
	c->coming = (flags & COMING) != 0;
	c->lost = (flags & LOST) != 0;
	c->batch = c->unsynced = m->applied; /* it may not have reached the disk */
	c->trimmed_n = (uint8_t)(m->config_slot >> 8);
	c->newest_n = (uint8_t)m->config_slot;
	c->stream = cur_u64(&in);
	c->begin = cur_u64(&in);
	c->newest = cur_u64(&in);
	c->ended = cur_u64(&in);
	c->bytes = cur_u64(&in);
	return cur_done(&in);
}

/* Give the store b, which may have no rows, together with the segment's description. */
static void submit_batch(struct node *n, const struct group *g, struct change_log_segment *c, struct store_batch *b)
{
	b->group = change_log_id(g->id, c->number);
	b->meta.applied = ++c->batch;
	b->meta.clock = covered_until(c);
	put_segment(c, &b->meta);
	n->store.ops->apply(n->store.ctx, b);
}

void change_log_save(struct node *n, const struct group *g, struct change_log_segment *c)
{
	submit_batch(n, g, c, mem_new(sizeof(struct store_batch)));
}

void change_log_commit(struct node *n, const struct group *g, struct change_log_segment *c)
{
	change_log_save(n, g, c);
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

void change_log_checkpointed(struct group *g, uint32_t segment, uint64_t batch)
{
	for (size_t i = 0; i < g->change_log.n; i++) {
		struct change_log_segment *c = &g->change_log.v[i];

		if (c->number != segment)
			continue;
		c->checkpointing = false;
		if (batch >= c->unsynced)
			c->unsynced = 0;
	}
}

void change_log_write(struct node *n, const struct group *g, struct change_log_segment *c, struct change_log_rows *rows)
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
	if (rows->newest_n > 0 || rows->newest != c->newest)
		c->newest_n = rows->newest_n;
	c->newest = rows->newest;
	c->bytes += b->memory.n;
	n->change_log_bytes += b->memory.n;
	submit_batch(n, g, c, b);
	rows->memory = (struct buf){ 0 };
	rows->n = 0;
}

bool change_log_is_full(const struct node *n, const struct change_log_segment *c, uint64_t time)
{
	return c->bytes > 0 &&
	       (time > c->begin + n->opt.stream_us / SEGMENTS || c->bytes >= n->opt.stream_bytes / SEGMENTS_OF_ALL);
}

/* --- segments ----------------------------------------------------------------------------------------------------- */

void change_log_drop_detached(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	for (size_t i = 0; i < h->detached_n; i++)
		n->store.ops->drop(n->store.ctx, change_log_id(g->id, h->detached[i]));
	h->detached_n = 0;
}

static void detach_first(struct node *n, struct group *g, size_t count)
{
	struct change_log *h = &g->change_log;

	change_log_copy_stop(n, g); /* the copy would no longer adjoin our first segment */
	for (size_t i = 0; i < count; i++) {
		n->change_log_bytes -= h->v[i].bytes;
		MEM_PUSH(h->detached, h->detached_n, h->v[i].number);
	}
	h->n -= count;
	if (h->n > 0)
		memmove(h->v, h->v + count, h->n * sizeof *h->v);
}

static void drop_first(struct node *n, struct group *g, size_t count)
{
	detach_first(n, g, count);
	change_log_drop_detached(n, g);
}

/* Add a segment with the stream, begin, end and flags of `like`. */
static struct change_log_segment *append_segment(struct node *n, struct group *g, struct change_log_segment like)
{
	struct change_log *h = &g->change_log;

	if (h->next < FIRST)
		h->next = FIRST;
	assert(h->next <= CHANGE_LOG_SEGMENT_MAX);
	like.number = h->next++;
	like.newest = like.begin;
	MEM_PUSH(h->v, h->n, like);
	change_log_save(n, g, last(h));
	return last(h);
}

/* All changes after `begin` will be in the new segment or in later ones. */
static struct change_log_segment *open_segment(struct node *n, struct group *g, uint64_t stream, uint64_t begin)
{
	return append_segment(n, g, (struct change_log_segment){ .stream = stream, .begin = begin });
}

static void end_stream(struct node *n, struct group *g, uint64_t time)
{
	struct change_log_segment *c = last(&g->change_log);

	if (c == NULL || c->ended != 0)
		return;
	c->ended = time;
	change_log_save(n, g, c);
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
	if (m->damaged || !get_segment(m, &c))
		c = (struct change_log_segment){ .number = c.number, .damaged = true };
	while (at > 0 && h->v[at - 1].number > c.number)
		at--;
	h->v = mem_resize(h->v, (h->n + 1) * sizeof *h->v);
	memmove(h->v + at + 1, h->v + at, (h->n - at) * sizeof *h->v);
	h->v[at] = c;
	h->n++;
	if (c.number >= h->next)
		h->next = c.number + 1;
	n->change_log_bytes += c.bytes;
}

static void mark_short(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	if (h->n == 0)
		return;
	h->v[0].is_short = true;
	change_log_commit(n, g, &h->v[0]);
}

/*
 * Drop a damaged segment and all before it: their readers would skip its changes without noticing.  The same goes for a
 * segment whose copy was interrupted.  They are then copied from other replicas.
 * The store keeps them until the next segment is durably marked as short.  Else a crash would make the rest look whole.
 */
static void drop_broken(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	for (size_t i = h->n; i > 0; i--)
		if (h->v[i - 1].damaged || h->v[i - 1].coming) {
			if (h->v[i - 1].damaged)
				log_warn("group %llu: a segment of its change log is damaged; copying it from another "
				         "replica",
				         (unsigned long long)g->id);
			detach_first(n, g, i);
			mark_short(n, g);
			if (h->n == 0)
				change_log_drop_detached(n, g);
			return;
		}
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
	return g->state.rows != ROWS_UNLOADED || g->change_log.n > 0;
}

/* Begins an empty change log after h->reached. */
static void begin_anew(struct node *n, struct group *g)
{
	const struct change_log *h = &g->change_log;

	append_segment(n, g,
	               (struct change_log_segment){ .stream = h->latest,
	                                            .begin = h->reached,
	                                            .ended = h->on == 0 ? h->reached : 0,
	                                            .is_short = !split_was_born_at(g, h->reached) });
}

void change_log_give_up(struct node *n, struct group *g, struct change_log_segment *c, uint64_t time)
{
	struct change_log *h = &g->change_log;

	c->damaged = true;
	drop_broken(n, g);
	n->change_log_short = true;
	if (h->n > 0)
		return;
	change_log_rows_clear(&h->rows);
	h->switched = 0;
	h->reached = h->reached > time ? h->reached : time;
	begin_anew(n, g);
}

void change_log_load(struct node *n, struct group *g)
{
	struct system_key key = system_row_indexes();
	struct change_log *h = &g->change_log;
	struct stream_state state = { 0 };
	struct image im = { 0 };

	if (h->known)
		return;
	h->known = true;
	drop_broken(n, g);
	if (h->half_dropped)
		mark_short(n, g);
	h->half_dropped = false;
	if (g->state.rows == ROWS_UNLOADED && h->n == 0) { /* nothing is recorded until the definition can be read */
		set_stream(h, &state);
		h->reached = UINT64_MAX;
		return;
	}
	if (image_get(n, g, system_row_view(&key), g->submitted.slot, &im) && im.found)
		state = parse_definition(im.item);
	buf_fini(&im.row);
	if (h->n > 0 && (g->state.rows == ROWS_UNLOADED || covered_until(last(h)) > g->submitted.clock)) {
		/* The change log knows more than the rows.  If it is ahead, its last entries will be applied again. */
		state.on = last(h)->ended == 0;
		state.stream = last(h)->stream;
	}
	n->change_log_short = true; /* have change_log_copy_tick check */
	set_stream(h, &state);
	h->reached = h->n > 0 ? covered_until(last(h)) : 0;
	if (h->n > 0 && h->on != last(h)->stream)
		end_stream(n, g, g->submitted.clock);
	if (h->n == 0 && h->latest != 0) {
		/*
		 * After the repair of an earlier version, some rows and deletes are newer than the snapshot's slot.
		 * Replaying their entries yields no change records, so the change log can only begin after them.
		 */
		h->reached = g->install.newest > g->submitted.clock ? g->install.newest : g->submitted.clock;
		if (g->deleted_clock > h->reached)
			h->reached = g->deleted_clock;
		begin_anew(n, g);
	} else if (h->on != 0 && last(h)->ended != 0) {
		open_segment(n, g, h->on, g->submitted.clock);
	}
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
		if (change_log_is_full(n, c, h->rows.newest))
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
	h->known = false;
}

void change_log_drop(struct node *n, struct group *g)
{
	drop_first(n, g, g->change_log.n);
	change_log_forget(g);
}

void change_log_fini(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	for (size_t i = 0; i < h->n; i++)
		n->change_log_bytes -= h->v[i].bytes;
	change_log_copy_fini(n, g);
	buf_fini(&h->rows.memory);
	buf_fini(&h->row);
	free(h->rows.v);
	free(h->detached);
	free(h->v);
}

/* Drop the oldest segment.  If it is the one being written, open a new one first. */
static void trim_first(struct node *n, struct group *g)
{
	struct change_log *h = &g->change_log;

	if (h->n == 1 && h->v[0].ended == 0)
		open_segment(n, g, h->v[0].stream, h->v[0].newest);
	if (h->n > 1) {
		h->v[1].is_short = false; /* what we drop must not be copied again */
		h->v[1].trimmed_n = h->v[1].begin == h->v[0].newest ? h->v[0].newest_n : 0;
		change_log_commit(n, g, &h->v[1]);
	}
	drop_first(n, g, 1);
}

static void trim_old(struct node *n, struct group *g, uint64_t time)
{
	struct change_log *h = &g->change_log;

	while (h->n > 0 && covered_until(&h->v[0]) < time && (h->n > 1 || h->v[0].ended != 0 || h->v[0].bytes > 0))
		trim_first(n, g);
}

/* The group whose change log reaches back the furthest. */
static struct group *group_with_oldest(struct node *n)
{
	struct group *old = NULL;

	for (struct group *g = n->groups; g != NULL; g = g->hh.next)
		if (g->change_log.n > 0 && change_log_is_ready(n, g) &&
		    (g->change_log.n > 1 || g->change_log.v[0].bytes > 0) &&
		    (old == NULL || g->change_log.v[0].begin < old->change_log.v[0].begin))
			old = g;
	return old;
}

/* Changes before this time have expired. */
static uint64_t retention_begins(struct node *n)
{
	uint64_t wall = turn_wall_us(n);

	return wall > n->opt.stream_us ? wall - n->opt.stream_us : 0;
}

/* Unfinished copies do not count towards the limit: they would displace changes that are newer than their own. */
void change_log_tick(struct node *n)
{
	uint64_t time = retention_begins(n), copying = 0;
	struct group *g;

	if (n->now < n->change_log_trim_at)
		return;
	n->change_log_trim_at = n->now +
	                        (n->opt.stream_us / SEGMENTS < TRIM_US ? n->opt.stream_us / SEGMENTS : TRIM_US);
	for (g = n->groups; g != NULL; g = g->hh.next)
		if ((g->change_log.n > 0 || g->meta.applied > 0) && change_log_is_ready(n, g)) {
			trim_old(n, g, time);
			copying += change_log_copy_bytes(g);
			if (g->change_log.latest != 0 && g->change_log.on == 0)
				drop_items(n, g);
		}
	while (n->change_log_bytes > n->opt.stream_bytes + copying && (g = group_with_oldest(n)) != NULL) {
		metrics_add(&n->metrics.change_log_cut, g->change_log.v[0].bytes);
		trim_first(n, g);
	}
}

/* --- completeness ------------------------------------------------------------------------------------------------- */

enum msg_history change_log_history(struct node *n, const struct group *g)
{
	const struct change_log *h = &g->change_log;

	if (h->n > 0 && h->v[0].is_short)
		return MSG_HISTORY_COPYING;
	return h->n > 0 && h->v[0].lost && h->v[0].begin >= retention_begins(n) ? MSG_HISTORY_LOST : MSG_HISTORY_WHOLE;
}

void change_log_report(struct node *n, struct group *g, struct msg_group_state *out)
{
	const struct change_log *h = &g->change_log;

	if (g->meta.applied == 0)
		return;
	out->history = change_log_is_ready(n, g) ? (uint8_t)change_log_history(n, g) : MSG_HISTORY_COPYING;
	if (h->n == 0)
		return;
	out->first_stream = h->v[0].stream;
	out->stream_lost = out->history == MSG_HISTORY_LOST && h->v[0].stream == h->on;
	out->trimmed_early = h->v[0].trimmed_n > 0 && h->v[0].begin > retention_begins(n) + EARLY_US;
	if (out->history != MSG_HISTORY_COPYING && newest_unsynced(h) != NULL)
		out->history = MSG_HISTORY_SYNCING;
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* next: the size of the next record. */
static bool page_is_full(const struct change_log_query *q, uint32_t count, const struct change_log_page *p, size_t next)
{
	size_t bytes = p->changes.n + (q->reader == CHANGE_LOG_FOR_PEER ? 1 : next);

	return (q->limit > 0 && count == q->limit) || (q->bytes_max > 0 && count > 0 && bytes > q->bytes_max) ||
	       p->skipped >= SKIPPED_BYTES_MAX;
}

bool change_log_read_segment(struct node *n, const struct group *g, const struct change_log_segment *c,
                             const struct change_log_query *q, uint32_t *count, struct change_log_page *out)
{
	struct system_key from = change_log_key(out->next_time, out->next_n);
	struct store_cursor *rows = n->store.ops->seek(n->store.ctx, change_log_id(g->id, c->number),
	                                               system_row_view(&from), BYTES_NONE, false);
	struct bytes key, row;
	bool more = true;

	attempt_reads(n, g);
	while (more && n->store.ops->next(rows, &key, &row)) {
		struct cur in = cur_of(row);
		struct item_head head;

		if (bytes_eq(key, system_row_view(&from)) || !item_head_get(&in, &head))
			continue; /* the reader has this one already */
		if (page_is_full(q, *count, out, cur_rest(&in).n)) {
			more = false;
			break;
		}
		if (change_log_change_list(cur_rest(&in), q->reader, &out->changes))
			++*count;
		else
			out->skipped += row.n > SKIPPED_BYTES_MIN ? row.n : SKIPPED_BYTES_MIN;
		change_log_position(key, &out->next_time, &out->next_n);
	}
	n->store.ops->close(rows);
	return more && !attempt_missed(n);
}

uint64_t change_log_stream(struct node *n, struct group *g)
{
	return change_log_is_ready(n, g) ? g->change_log.on : 0;
}

/* A reader may have stopped among the changes of the entry at p->oldest.  Nobody knows how many a lost one had. */
static enum msg_missed missed_by(const struct change_log_query *q, const struct change_log_page *p, uint8_t trimmed_n)
{
	uint16_t last_n = p->copying || p->lost ? UINT16_MAX : trimmed_n;

	if (q->after_time > p->oldest || (q->after_time == p->oldest && q->after_n >= last_n))
		return MSG_MISSED_NOTHING;
	return p->copying ? MSG_MISSED_COPYING : p->lost ? MSG_MISSED_LOST : MSG_MISSED_TRIMMED;
}

bool change_log_read(struct node *n, struct group *g, const struct change_log_query *q, struct change_log_page *out)
{
	struct change_log *h = &g->change_log;
	const struct change_log_segment *c = NULL;
	uint32_t count = 0;

	if (!change_log_is_ready(n, g) || q->stream > h->latest)
		return false;
	/* Until its first segment is opened, a stream would seem to reach back to the last entry before it. */
	if (q->reader == CHANGE_LOG_FOR_STREAM && h->switched != 0 && q->stream == h->on)
		return false;
	*out = (struct change_log_page){ .next_time = q->after_time, .next_n = q->after_n, .oldest = g->meta.clock };
	if (h->n > 0 && q->stream <= h->v[0].stream) {
		out->copying = change_log_history(n, g) == MSG_HISTORY_COPYING;
		out->lost = change_log_history(n, g) == MSG_HISTORY_LOST;
	}
	for (size_t i = 0; i < h->n && !out->more; i++) {
		if (h->v[i].stream != q->stream)
			continue;
		if (c == NULL)
			out->oldest = h->v[i].begin;
		c = &h->v[i];
		if (c->newest >= out->next_time)
			out->more = !change_log_read_segment(n, g, c, q, &count, out);
	}
	out->missed = missed_by(q, out, h->n > 0 && h->v[0].begin == out->oldest ? h->v[0].trimmed_n : 0);
	if (out->more)
		return true;
	/* The page covers everything that is applied. */
	if (out->next_time < g->meta.clock) {
		out->next_time = g->meta.clock;
		out->next_n = UINT16_MAX;
	}
	out->ended = c != NULL ? c->ended != 0 && c->ended <= g->meta.clock : q->stream != h->on;
	return true;
}
