/* The source: sends outbox rows to the index groups. */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "service/index/index_stream_impl.h"
#include "service/index/indexes.h"
#include "service/mutation.h"
#include "service/service_impl.h"
#include "store/system_row.h"

#define TRIES_MAX 3        /* the interval between retries doubles this many times */
#define MARK_US 1000u      /* an outbox row's age is known to within that, */
#define MARK_PARTS 32u     /* or to within this part of the oldest row's */
#define DELETED_MAX 16000u /* outbox rows that one search for a batch passes */
#define MARKS_MAX 1024u

struct index_stream *index_stream_new(void)
{
	struct index_stream *f = mem_new(sizeof *f);

	STAILQ_INIT(&f->owed);
	STAILQ_INIT(&f->asking);
	return f;
}

static void drop_targets(struct index_stream *f)
{
	for (size_t i = 0; i < f->ntargets; i++) {
		free((void *)f->target[i].low.p);
		buf_fini(&f->target[i].cost_key);
	}
	free(f->target);
	f->target = NULL;
	f->ntargets = 0;
	f->version = 0;
}

static void drop_batch(struct index_stream *f)
{
	for (size_t i = 0; i < f->ntargets; i++) {
		buf_fini(&f->target[i].rows);
		f->target[i].rows = (struct buf){ 0 };
		f->target[i].waiting = false;
		f->target[i].sent = f->target[i].tries = 0;
	}
	free(f->batch);
	f->batch = NULL;
}

static void forget_leadership(struct index_stream *f)
{
	f->ballot = f->done = f->due = f->looked = f->end_due = f->spent_until = 0;
	free(f->mark);
	f->mark = NULL;
	f->nmarks = 0;
	attempt_fini(&f->reading);
	drop_batch(f);
	drop_targets(f);
	index_stream_apply_forget(f);
	index_stream_wait_forget(f);
	index_stream_parent_forget(f);
}

void index_stream_free(struct index_stream *f)
{
	if (f == NULL)
		return;
	forget_leadership(f);
	free(f);
}

/*
 * The state of a former leadership is dropped: its slots may hold other entries by now, and another leader may have
 * sent its batches.
 */
struct index_stream *index_stream_leading(struct node *n, struct group *g)
{
	struct index_stream *f = service_group(g)->stream;

	if (!group_leads(g)) {
		index_stream_wait_refuse(n, g, f);
		if (f->ballot != 0)
			forget_leadership(f);
		return NULL;
	}
	if (f->ballot != group_ballot(g)) {
		forget_leadership(f);
		f->ballot = group_ballot(g);
		f->some = true;
		f->led = f->since = turn_now(n);
	}
	return f;
}

static void add_mark(struct index_stream *f, uint64_t time, uint64_t now)
{
	if (f->nmarks == MARKS_MAX ||
	    (f->nmarks > 0 && now < f->mark[f->nmarks - 1].at + MARK_US + (now - f->mark[0].at) / MARK_PARTS))
		return;
	MEM_PUSH(f->mark, f->nmarks, (struct mark){ time, now });
}

/* A new leader scans the outbox once.  It learns of later outbox rows from this call. */
void index_stream_row(struct node *n, struct group *g, uint64_t slot, uint64_t time)
{
	struct index_stream *f = service_group(g)->stream;

	f->written = slot;
	f->newest = time;
	if (!f->some) {
		f->since = turn_now(n);
		f->nmarks = 0;
	}
	f->some = true;
	if (f->ballot != 0)
		add_mark(f, time, turn_now(n));
}

bool index_stream_knows(struct node *n, struct group *g, uint64_t time)
{
	const struct index_stream *f = index_stream_leading(n, g);

	return f != NULL && (!f->some || f->done >= time || (f->batch != NULL && f->batch->time[0] > time));
}

bool index_stream_rests(const struct group *g)
{
	const struct index_stream *f = service_group(g)->stream;

	return f->ballot == group_ballot(g) && !f->some && f->nowed == 0 && f->nasking == 0;
}

uint64_t index_stream_lag_us(struct node *n, struct group *g)
{
	const struct index_stream *f = index_stream_leading(n, g);

	return f == NULL || !f->some ? 0 : turn_now(n) > f->since ? turn_now(n) - f->since : 1;
}

bool index_stream_behind(struct node *n, struct group *g)
{
	return index_stream_lag_us(n, g) > service_of(n)->opt.index_lag_max_us;
}

/* --- index groups ------------------------------------------------------------------------------------------------- */

static void add_target(struct index_stream *f, uint32_t index, struct bytes raw)
{
	struct msg_partition p;

	if (!msg_get_partition(raw, &p, MSG_VERSION))
		return;
	MEM_PUSH(f->target, f->ntargets, (struct target){ .index = index, .group = p.group, .low = bytes_copy(p.low) });
}

static int by_key(const void *a, const void *b)
{
	const struct target *x = a, *y = b;

	return x->index != y->index ? (x->index < y->index ? -1 : 1) : bytes_cmp(x->low, y->low);
}

/* When the indexes change, the batch is made again.  Groups that have it already acknowledge it at once. */
void index_stream_set_targets(struct index_stream *f, const struct index_set *set)
{
	if (f->version == set->version)
		return;
	drop_batch(f);
	drop_targets(f);
	f->version = set->version;
	for (size_t i = 0; i < set->n; i++) {
		struct bytes rest = set->v[i].partitions, part;

		while (!set->v[i].local && msg_list_next(&rest, &part))
			add_target(f, set->v[i].id, part);
	}
}

struct target *index_stream_target(struct index_stream *f, uint32_t index, struct bytes key)
{
	struct target *t = f->target;
	size_t i;

	ARRAY_BISECT(i, f->ntargets, t[i].index != index ? t[i].index < index : bytes_cmp(t[i].low, key) <= 0);
	return i > 0 && t[i - 1].index == index ? &t[i - 1] : NULL;
}

/* --- sending ------------------------------------------------------------------------------------------------------ */

static void add_index_row(struct index_stream *f, uint64_t time, uint32_t index, struct bytes key, struct bytes item)
{
	struct target *t = index_stream_target(f, index, key);

	if (t == NULL)
		return;
	f->batch->waiting += !t->waiting;
	t->waiting = true;
	f->batch->bytes += key.n + item.n;
	MSG_LIST_PUT(&t->rows, index_row, (&(struct msg_index_row){ time, key, item }), MSG_VERSION);
}

static bool add_move(struct index_stream *f, const struct index_set *set, uint64_t time, struct bytes item,
                     struct bytes raw)
{
	struct buf row = { 0 };
	const struct index *x;
	struct msg_index_move m;

	if (!msg_get_index_move(raw, &m, MSG_VERSION))
		return false;
	f->batch->moves++;
	x = index_set_of(set, m.index);
	if (x == NULL)
		return true;
	if (m.old_key.n > 0)
		add_index_row(f, time, m.index, m.old_key, BYTES_NONE);
	if (m.new_key.n > 0) {
		index_project(x, item, &row);
		add_index_row(f, time, m.index, m.new_key, buf_view(&row));
	}
	buf_fini(&row);
	return true;
}

static bool add_changes(struct index_stream *f, const struct index_set *set, uint64_t time, struct bytes changes)
{
	struct bytes raw, move;

	while (msg_list_next(&changes, &raw)) {
		struct msg_index_change c;

		if (!msg_get_index_change(raw, &c, MSG_VERSION))
			return false;
		while (msg_list_next(&c.moves, &move))
			if (!add_move(f, set, time, c.item, move))
				return false;
		if (c.moves.n > 0)
			return false;
	}
	return changes.n == 0;
}

static bool has_room(const struct batch *b, size_t bytes)
{
	return b->n == 0 || (b->n < INDEX_STREAM_ROWS_MAX && b->moves < INDEX_STREAM_MOVES_MAX &&
	                     b->bytes + bytes <= INDEX_STREAM_BYTES_MAX);
}

/*
 * Fill the batch with the oldest outbox rows that are chosen.  A new leader first passes those that were deleted; after
 * too many of them the batch is full, although it is empty.
 */
static void read_outbox(struct node *n, struct group *g, struct index_stream *f, const struct index_set *set)
{
	struct system_key from = system_row_outbox(f->done + 1), to = system_row_outbox(group_clock(g) + 1);
	uint64_t upto = group_chosen(g), time;
	struct batch *b = f->batch;
	unsigned deleted = 0;
	struct row_iter m;

	/* Without an end, the store would pass all deleted items to find the row that follows the outbox. */
	row_iter_open(&m, n, g, system_row_view(&from), system_row_view(&to), false, upto);
	while (row_iter_next_or_tombstone(&m) && bytes_cmp(m.key, system_row_view(&to)) < 0) {
		if (system_row_kind(m.key, &time) != SYSTEM_ROW_OUTBOX)
			continue; /* not an outbox row */
		if (m.deleted && b->n == 0)
			f->done = time;
		deleted += m.deleted ? STORE_STEP_TOMBSTONES : 0;
		b->full = deleted > DELETED_MAX || !has_room(b, m.item.n);
		if (b->full)
			break;
		if (m.deleted)
			continue;
		b->time[b->n++] = time;
		if (!add_changes(f, set, time, m.item))
			log_err("group %llu: the queued update of global indexes with timestamp %llu is malformed",
			        (unsigned long long)group_id(g), (unsigned long long)time);
	}
	row_iter_close(&m);
}

/* Send to the replica that acknowledged last.  If it is silent, the leader may have changed, so send to all nodes. */
static void send_part(struct node *n, const struct group *g, const struct batch *b, struct target *t)
{
	uint64_t before = b->time[0] - 1;
	struct buf out = { 0 };

	msg_put_index_batch(&out,
	                    &(struct msg_index_batch){ .group = t->group,
	                                               .source = group_id(g),
	                                               .from = replica_self(n),
	                                               .after = t->knows < before ? t->knows : before,
	                                               .upto = b->time[b->n - 1],
	                                               .rows = buf_view(&t->rows) },
	                    MSG_VERSION);
	t->sent = turn_now(n);
	if (t->replica != 0)
		turn_send(n, t->replica, MSG_index_batch, buf_view(&out), 0);
	else
		turn_send_all(n, MSG_index_batch, buf_view(&out));
	buf_fini(&out);
	index_stream_send_cost(n, g, t);
}

/* Bytes that were sent recently and are not acknowledged.  Older ones have arrived, or are lost. */
static size_t bytes_in_flight(const struct node *n, const struct index_stream *f)
{
	size_t bytes = 0;

	for (size_t i = 0; i < f->ntargets; i++)
		if (f->target[i].waiting && f->target[i].sent > 0 &&
		    turn_now(n) < f->target[i].sent + replica_retry_us(n))
			bytes += f->target[i].rows.n;
	return bytes;
}

/*
 * Limit the bytes in flight: a large item may be in twenty indexes, and heartbeats queue behind everything sent before.
 * So some index groups get their part only when others have acknowledged.  A silent group is retried with backoff.
 */
static void send_parts(struct node *n, struct group *g, struct index_stream *f)
{
	size_t bytes = bytes_in_flight(n, f);

	for (size_t i = 0; i < f->ntargets; i++) {
		struct target *t = &f->target[i];

		if (!t->waiting || (t->sent > 0 && turn_now(n) < t->sent + (replica_retry_us(n) << t->tries)) ||
		    (bytes > 0 && bytes + t->rows.n > INDEX_STREAM_BYTES_MAX))
			continue;
		if (t->sent > 0) {
			t->tries += t->tries < TRIES_MAX;
			t->replica = 0;
		}
		bytes += t->rows.n;
		send_part(n, g, f->batch, t);
	}
}

/*
 * Since when the outbox row of this time has been waiting.  Removes older marks.  Time without a leader does not count,
 * because nobody could send.
 */
static uint64_t waiting_since(struct index_stream *f, uint64_t time)
{
	size_t i = 0;

	if (f->nmarks == 0 || time < f->mark[0].time)
		return f->led;
	while (i + 1 < f->nmarks && f->mark[i + 1].time <= time)
		i++;
	f->nmarks -= i;
	memmove(f->mark, f->mark + i, f->nmarks * sizeof *f->mark);
	return f->mark[0].at;
}

/*
 * How long to wait before the next batch.  Large batches are cheaper, but under light load users expect an up-to-date
 * index.
 */
static uint64_t batch_delay_us(const struct node *n, const struct batch *b)
{
	size_t many = b->n < service_of(n)->opt.index_batch_rows ? b->n : service_of(n)->opt.index_batch_rows;

	return b->full ? 0 : service_of(n)->opt.index_batch_us * many / service_of(n)->opt.index_batch_rows;
}

static void start_batch(struct node *n, struct group *g, struct index_stream *f)
{
	if (!attempt_begin(n, &f->reading, ATTEMPT_CLIENT)) /* writes are refused if the indexes lag */
		return;
	f->batch = mem_new(sizeof *f->batch);
	read_outbox(n, g, f, indexes_of(n, g));
	if (!attempt_end_slice(n, &f->reading, g)) {
		drop_batch(f);
		return;
	}
	f->due = turn_now(n) + batch_delay_us(n, f->batch);
	if (f->batch->n == 0) {
		if (!f->batch->full) {
			f->some = f->written > group_chosen(g);
			f->looked = group_chosen(g);
		}
		drop_batch(f);
		f->since = turn_now(n);
		return;
	}
	f->since = waiting_since(f, f->batch->time[0]);
	send_parts(n, g, f);
}

/* Delete the outbox rows of an acknowledged batch.  True: the deletion is proposed, and the next batch may begin. */
static bool end_batch(struct node *n, struct group *g, struct index_stream *f)
{
	struct batch *b = f->batch;
	struct mutation c;
	uint64_t slot;
	enum result v;

	if (turn_now(n) < f->end_due || replica_log_full(n))
		return false;
	mutation_begin(&c, n, g);
	for (size_t i = 0; i < b->n; i++) {
		struct system_key key = system_row_outbox(b->time[i]);

		mutation_row(&c, system_row_view(&key), BYTES_NONE);
	}
	v = mutation_propose(&c, 0, &slot);
	mutation_fini(&c);
	if (v != RESULT_OK) { /* wait a little: proposing marks the group as changed, so this turn would never end */
		f->end_due = turn_now(n) + service_of(n)->opt.index_batch_us;
		return false;
	}
	metrics_add(&service_of(n)->metrics.index_changes, b->n);
	metrics_observe(&service_of(n)->metrics.index_lag_us, turn_now(n) - f->since);
	f->done = b->time[b->n - 1];
	drop_batch(f);
	return true;
}

static bool is_acknowledged(const struct index_stream *f)
{
	return f->batch->waiting == 0;
}

/* A client that waits for the indexes sends nothing that could make the batch larger. */
static bool is_batch_due(const struct node *n, const struct index_stream *f)
{
	return turn_now(n) >= f->due || f->nasking > 0;
}

static void send_outbox(struct node *n, struct group *g, struct index_stream *f)
{
	index_stream_set_targets(f, indexes_of(n, g));
	if (f->batch != NULL)
		send_parts(n, g, f);
	if (f->batch != NULL && is_acknowledged(f))
		end_batch(n, g, f);
	while (f->batch == NULL && f->some && is_batch_due(n, f) && group_chosen(g) > f->looked &&
	       index_stream_parents_done(n, g, f)) {
		start_batch(n, g, f);
		if (f->batch == NULL || !is_acknowledged(f) || !end_batch(n, g, f))
			break; /* the batch is not finished yet */
	}
}

void index_stream_on_batch_ack(struct node *n, struct bytes body)
{
	struct msg_index_batch_ack m;
	struct index_stream *f;
	struct group *g;

	if (!msg_get_index_batch_ack(body, &m, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.source);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	for (size_t i = 0; f != NULL && i < f->ntargets; i++) {
		struct target *t = &f->target[i];

		if (t->group != m.group)
			continue;
		t->replica = m.from;
		if (m.upto > t->knows)
			t->knows = m.upto;
		if (f->batch != NULL && t->waiting && m.upto >= f->batch->time[f->batch->n - 1]) {
			t->waiting = false;
			f->batch->waiting--;
			turn_changed(n, g); /* so that index_stream_run goes on */
		}
	}
}

/*
 * An index group has been split.  The batch is made again; groups that have their part already acknowledge it at once.
 */
void index_stream_on_moved(struct node *n, struct bytes body)
{
	struct msg_index_moved m;
	struct msg_partition p;
	struct index_stream *f;
	struct group *g;
	size_t at = 0;

	if (!msg_get_index_moved(body, &m, MSG_VERSION) || !msg_get_partition(m.partition, &p, MSG_VERSION)) {
		replica_bad_message(n);
		return;
	}
	g = replica_find(n, m.source);
	f = g != NULL ? index_stream_leading(n, g) : NULL;
	while (f != NULL && at < f->ntargets && f->target[at].group != m.group)
		at++;
	if (f == NULL || at == f->ntargets || index_stream_target(f, f->target[at].index, p.low)->group == p.group)
		return;
	drop_batch(f);
	add_target(f, f->target[at].index, m.partition);
	qsort(f->target, f->ntargets, sizeof *f->target, by_key);
	turn_changed(n, g);
}

void index_stream_run(struct node *n, struct group *g)
{
	struct index_stream *f = index_stream_leading(n, g);

	if (f == NULL)
		return;
	index_stream_apply_ack(n, g, f);
	if (f->some)
		send_outbox(n, g, f);
	index_stream_wait_answer(n, g, f);
}
