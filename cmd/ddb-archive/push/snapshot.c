#include "push/snapshot.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/tables.h"
#include "folder/upload.h"
#include "format/health_pipe.h"
#include "format/progress.h"
#include "format/workers.h"
#include "push/push_commit.h"
#include "push/replicas.h"

#define SNAPSHOT_AFTER_US 86400000000u    /* daily, so that a restore replays at most a day of log */
#define SNAPSHOT_AFTER_BYTES (256u << 20) /* of segments, or half the last snapshot if that is more */
#define PAGE_BYTES (128u << 10)           /* the leader serves no client while it fills a page */
#define TURN_US_MAX 20000                 /* a longer page waits for a disk or an election, and holds nobody up */
#define PART_BYTES (4u << 20)
#define SMALL_BYTES (64u << 10)
#define PARTS_AT_ONCE 4
#define PART_COPIES 3 /* in memory: the items, compressed, and encrypted */
#define BETWEEN_MS 1000
#define STALLED_TRIES 50 /* about a second */

struct taking {
	const struct push_part *o;
	struct chain began; /* as it was at the start; its `next` is the snapshot's slot */
	_Atomic uint64_t bytes;
	_Atomic bool over; /* all items are read, or a thread has failed */

	pthread_mutex_t scanning; /* guards what follows, and o->at */
	struct row_list stored;   /* the rows of the parts */
	struct buf last, answer;
	uint64_t parts, count;
	uint64_t between_ms; /* when the log is to be staged again */
	double covered;      /* the share of the key range that is read */
};

/* What one thread needs to copy parts.  The threads take turns at the scan, and compress and store side by side. */
struct copier {
	struct archive *a;
	struct buf items, raw;
};

static int fail(const struct archive *a, const struct taking *t, enum result r)
{
	if (r == RESULT_NO_GROUP)
		return SNAPSHOT_SPLIT;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "table %.*s, partition %" PRIu64 ": the snapshot failed: %s",
	                     BYTES_ARG(t->o->p->location.table.name), t->o->at->group, replicas_why(r));
}

/* Each object names its table, group and slot, so that verify detects one stored under a wrong name. */
static void begin_head(const struct taking *t, struct item_build *head)
{
	item_build_init(head);
	item_build_item(head);
	attr_put_u64(head, "Table", t->began.table);
	attr_put_u64(head, "Group", t->o->at->group);
	attr_put_u64(head, "Slot", t->began.next);
}

/* Upload the items that were collected so far. */
static int put_part(struct taking *t, struct copier *c, uint64_t number)
{
	char *key = mem_fmt(CHAIN_DIR "snap/%016" PRIx64 "/%08" PRIx64, t->began.table, t->began.group, t->began.next,
	                    number);
	struct row_list staged = { .n = 0 };
	struct manifest_row row;
	struct item_build head;
	int code;

	begin_head(t, &head);
	attr_put_u64(&head, "Number", number + 1);
	item_build_close(&head);
	object_make_as(archive_has_level(c->a) ? OBJECT_ZSTD : OBJECT_ZLIB, &head, buf_view(&c->items), &c->raw);
	code = upload_store(c->a, &(struct upload){ key, item_build_view(&head), buf_view(&c->raw), 0 }, &staged);
	if (row_list_find(&staged, key, &row)) {
		t->bytes += row.bytes;
		pthread_mutex_lock(&t->scanning);
		row_list_put(&t->stored, &row);
		pthread_mutex_unlock(&t->scanning);
	}
	buf_clear(&c->items);
	buf_clear(&c->raw);
	row_list_fini(&staged);
	item_build_fini(&head);
	free(key);
	return code;
}

/* Hosts with the same hash share a bit.  So do all Unix sockets. */
static uint64_t bit_of_leader(const struct location_part *part)
{
	const char *leader = part->replicas > 0 ? part->replica[0] : "", *port = strrchr(leader, ':');
	struct bytes host = { (const uint8_t *)leader, port != NULL ? (size_t)(port - leader) : 0 };

	return UINT64_C(1) << bytes_fnv(BYTES_FNV, host) % 64;
}

/* A host fills one page at a time for all our snapshots, so the scans take at most one of its cores from clients. */
static void take_turn(struct archive_bounds *b, uint64_t host)
{
	uint64_t end_us = clock_us() + TURN_US_MAX;

	pthread_mutex_lock(&b->scans);
	for (uint64_t now_us; (b->scanned_hosts & host) && (now_us = clock_us()) < end_us;)
		condvar_wait_us(&b->page_ended, &b->scans, end_us - now_us);
	b->scanned_hosts |= host;
	pthread_mutex_unlock(&b->scans);
}

static void end_turn(struct archive_bounds *b, uint64_t host)
{
	pthread_mutex_lock(&b->scans);
	b->scanned_hosts &= ~host;
	pthread_mutex_unlock(&b->scans);
	pthread_cond_broadcast(&b->page_ended);
}

static enum result read_page(const struct push_part *o, struct rpc *link, struct bytes after, uint32_t bytes,
                             struct buf *answer, struct msg_page *m)
{
	uint64_t host = bit_of_leader(o->at);
	struct buf q = { 0 };
	enum result r;

	msg_put_scan(&q,
	             &(struct msg_scan){ .group = o->at->group,
	                                 .table = o->p->location.table.id,
	                                 .schema = o->p->location.table.schema,
	                                 .consistent = 1,
	                                 .from = after,
	                                 .to = o->at->high,
	                                 .from_exclusive = after.n > 0,
	                                 .bytes_max = bytes },
	             MSG_VERSION);
	take_turn(o->a->bounds, host);
	r = locate_ask(link, o->at, MSG_scan, buf_view(&q), answer);
	end_turn(o->a->bounds, host);
	if (r == RESULT_OK && !msg_get_page(buf_view(answer), m, MSG_VERSION))
		r = RESULT_INTERNAL;
	buf_fini(&q);
	return r;
}

bool snapshot_is_small(const struct push_part *o)
{
	struct buf answer = { 0 };
	struct msg_page m;
	bool is = read_page(o, o->a->link, BYTES_NONE, SMALL_BYTES, &answer, &m) == RESULT_OK && !m.more &&
	          m.paused.n == 0;

	buf_fini(&answer);
	return is;
}

/* Where a key lies among all keys, from 0 to 1.  Keys begin with a hash, so items are spread evenly. */
static double position_of(struct bytes key)
{
	double position = 0;

	for (size_t i = MIN(key.n, sizeof(uint64_t)); i > 0; i--)
		position = (position + key.p[i - 1]) / 256;
	return position;
}

static void count_page(struct taking *t, uint64_t bytes)
{
	double low = position_of(t->o->at->low), high = t->o->at->high.n > 0 ? position_of(t->o->at->high) : 1;
	double covered = t->over ? 1 : high > low ? (position_of(buf_view(&t->last)) - low) / (high - low) : 0;

	progress_add(bytes, (covered - t->covered) / (double)t->o->p->location.parts);
	t->covered = covered;
}

static int take_part(struct taking *t, struct copier *c)
{
	while (!t->over && c->items.n < PART_BYTES - 2 * PAGE_BYTES) {
		struct msg_page m;
		enum result r = read_page(t->o, c->a->link, buf_view(&t->last), PAGE_BYTES, &t->answer, &m);

		if (r != RESULT_OK)
			return fail(c->a, t, r);
		buf_bytes(&c->items, m.items);
		t->count += m.count;
		if (!m.more && m.paused.n == 0) /* the node pauses at a tombstone, after many of them */
			t->over = true;
		buf_set(&t->last, m.paused.n > 0 ? m.paused : m.last_key);
		count_page(t, m.items.n);
	}
	return 0;
}

/* The nodes keep the log of a table without recovery only while they are reminded. */
static void hold_logs(const struct push_part *o)
{
	replicas_keep(o, o->c->stored.next > 0 ? o->c->stored.next : o->c->whole, false);
}

/* The log is archived between the parts, however long the snapshot takes. */
static int push_meanwhile(struct taking *t)
{
	uint64_t restorable_time;
	int code = push_part_log(t->o, &restorable_time);

	if (code == 0)
		hold_logs(t->o);
	t->between_ms = clock_ms() + BETWEEN_MS;
	return code;
}

static int copy_part(struct taking *t, struct copier *c)
{
	uint64_t number;
	int code = 0;

	pthread_mutex_lock(&t->scanning);
	if (c->a == t->o->a && t->parts > 0 && !t->over && clock_ms() >= t->between_ms)
		code = push_meanwhile(t);
	if (code == 0)
		code = take_part(t, c);
	if (code != 0)
		t->over = true;
	number = t->parts;
	t->parts += c->items.n > 0;
	pthread_mutex_unlock(&t->scanning);
	return code == 0 && c->items.n > 0 ? put_part(t, c, number) : code;
}

/* Copy parts until the scan is over, or only one. */
static int copy_some(struct archive *own, struct taking *t, bool only_one)
{
	struct copier c = { .a = own };
	int code;

	while ((code = copy_part(t, &c)) == 0 && !t->over && !only_one)
		;
	if (code != 0)
		t->over = true;
	buf_fini(&c.items);
	buf_fini(&c.raw);
	return code;
}

static int copy_parts(struct archive *own, size_t i, void *arg)
{
	(void)i;
	return copy_some(own, arg, false);
}

/* Most partitions have one part.  And in format 1 two processes could otherwise each win a part, and both give up. */
static int copy_all(struct taking *t)
{
	int code = copy_some(t->o->a, t, true);

	if (t->over)
		return code;
	return workers_run_large(t->o->a, PARTS_AT_ONCE, PARTS_AT_ONCE, PART_COPIES * PART_BYTES, copy_parts, t);
}

/*
 * In format 1 another process has stored other parts at this slot.  If it has died, an idle partition would never get a
 * snapshot, so we append an entry.
 */
static int leave_slot(struct taking *t)
{
	uint64_t newest;
	enum result r = replicas_advance(t->o, 0, &newest);

	if (r == RESULT_OK)
		r = replicas_advance(t->o, newest + 1, &newest);
	return r == RESULT_OK ? CHAIN_OUTDATED : fail(t->o->a, t, r);
}

static enum result read_complete_time(const struct taking *t, uint64_t *time)
{
	struct msg_log_part m = { .time = 0 };
	struct buf answer = { 0 };
	enum result r = replicas_read(t->o, t->began.stored.next > 0 ? t->began.stored.next : t->began.next, 0, &answer,
	                              &m);

	if (r == RESULT_OK && replicas_have_split(t->o, &m))
		r = RESULT_NO_GROUP;
	*time = m.time;
	buf_fini(&answer);
	return r;
}

/*
 * Find the snapshot's time: no item in it is newer, so replay can bring it to any later time.  A snapshot shows no
 * locks, so wait until all locks from before its slot are released.
 */
static enum result read_time(struct taking *t, uint64_t *time)
{
	uint64_t end = clock_ms() + REPLICAS_LOCK_MS, newest, complete = 0;
	enum result r = replicas_advance(t->o, 0, &newest);

	for (unsigned i = 0; r == RESULT_OK && (complete == 0 || complete < newest); i++) {
		rpc_rest(t->o->a->link, i);
		if (i == STALLED_TRIES) /* a new leader's clock may be behind */
			r = replicas_advance(t->o, newest, time);
		if (r == RESULT_OK)
			r = clock_ms() < end ? read_complete_time(t, &complete) : RESULT_CONFLICT;
	}
	if (r == RESULT_OK)
		r = replicas_advance(t->o, 0, &newest);
	/*
	 * A further snapshot does not take the time `complete`: a clock that is a day ahead makes snapshots due, and
	 * all partitions would then advance to it.  But it is later than the newest entry, which may be that of a
	 * backup.  That backup must keep its objects, because an older recovery kit may lack the key of this snapshot.
	 */
	*time = newest > 0 && !chain_awaits_snapshot(&t->began) ? newest + 1 : MAX(newest, complete);
	return r;
}

/* The items may show a part of a transaction.  The log gives that an intent, unless it begins too late. */
static int add_end(struct taking *t)
{
	struct chain *c = t->o->c;
	struct item_build head;
	uint64_t time;
	enum result r = read_time(t, &time);
	int code;

	if (r != RESULT_OK)
		return fail(t->o->a, t, r);
	if (chain_awaits_snapshot(&t->began))
		chain_add_intent(c, time);
	code = chain_awaits_snapshot(&t->began) ? push_commit_part_first(t->o) : push_meanwhile(t);
	if (code != 0 || c->next < t->began.next)
		return code != 0 ? code : CHAIN_OUTDATED;
	begin_head(t, &head);
	attr_put_u64(&head, "Begins", chain_awaits_snapshot(&t->began));
	if (t->began.number > 0) {
		item_build_name(&head, BYTES_LIT("Before"));
		item_build_b(&head, (struct bytes){ t->began.before, sizeof t->began.before });
	}
	attr_put_u64(&head, "Number", t->began.number);
	attr_put_u64(&head, "Time", time);
	attr_put_u64(&head, "Previous", t->began.snapshot);
	attr_put_u64(&head, "Parts", t->parts);
	attr_put_u64(&head, "Items", t->count);
	attr_put_u64(&head, "Bytes", t->bytes);
	item_build_close(&head);
	chain_add_snapshot(c, &t->stored, item_build_view(&head));
	item_build_fini(&head);
	return 0;
}

static int stage_snapshot(const struct push_part *o)
{
	struct taking t = { o, *o->c, .scanning = PTHREAD_MUTEX_INITIALIZER };
	int code = copy_all(&t);

	if (code == DDB_EXIT_BUSY)
		code = leave_slot(&t);
	if (code == 0)
		code = add_end(&t);
	if (code == 0)
		log_info("table %.*s, partition %" PRIu64 ": took a snapshot of %" PRIu64 " items",
		         BYTES_ARG(o->p->location.table.name), o->at->group, t.count);
	row_list_fini(&t.stored);
	buf_fini(&t.last);
	buf_fini(&t.answer);
	return code;
}

/* --- when to take one --------------------------------------------------------------------------------------------- */

/* now: by the leader's clock. */
static bool is_due(const struct push_part *o, uint64_t now)
{
	const struct chain *c = o->c;
	uint64_t most = c->snapshot_bytes / 2 > SNAPSHOT_AFTER_BYTES ? c->snapshot_bytes / 2 : SNAPSHOT_AFTER_BYTES;
	bool wanted = o->p->snapshot || now > c->snapshot_time + SNAPSHOT_AFTER_US;

	return c->due || c->broken || c->snapshot == 0 || c->whole > c->snapshot || c->bytes > most ||
	       (c->next > c->snapshot + c->quiet && wanted);
}

/*
 * A chain begins after all chosen entries.  If another process begins it too, the first commit wins.  In format 1 both
 * would count, so we look again: a process that has begun earlier and shows nothing yet is still to push its log.
 */
static int begin_chain(const struct push_part *o)
{
	struct buf answer = { 0 };
	struct msg_log_part now;
	enum result r = replicas_read(o, UINT64_MAX, 0, &answer, &now);
	int code = r == RESULT_OK ? push_part_load(o) : replicas_failed(o, r);

	buf_fini(&answer);
	if (code != 0 || o->c->next > 0)
		return code != 0 ? code : CHAIN_OUTDATED;
	o->c->next = o->c->whole = now.chosen + 1;
	return 0;
}

/*
 * The table's times must be interrupted before a snapshot that no log leads to.  Usually a gap has done that.  But an
 * archive of format 1 may have lost objects, or have a gap without a record.  A caller who asks for a snapshot because
 * of damage keeps its own record.
 */
static int exclude_lost_times(const struct push_part *o)
{
	const struct chain *c = o->c;
	bool has_log_before = c->first > 0 || (c->snapshot > 0 && c->whole > c->snapshot);
	struct coverage row;
	uint64_t news;
	int code = tables_get(o->a, c->table, &row);

	if (code == 0 && row.floor > 0 && !c->due && coverage_range_at(&row, COVERAGE_LOST, COVERAGE_OPEN - 1) == NULL)
		code = push_commit_gap(o, has_log_before ? UINT64_MAX : c->snapshot_time, &news);
	if (code == 0 && row.floor > 0 && c->snapshot == 0 && c->first == 0)
		health_pipe_send(HEALTH_PIPE_DAMAGE, "a partition has lost its snapshots"); /* and perhaps backups */
	coverage_fini(&row);
	return code;
}

static int take_snapshot(const struct push_part *o, uint64_t *restorable_time)
{
	int code = o->c->next == 0 ? begin_chain(o) : 0;

	if (code == 0 && chain_awaits_snapshot(o->c))
		code = exclude_lost_times(o);
	if (code != 0)
		return code;
	hold_logs(o);
	code = stage_snapshot(o);
	if (code == 0)
		code = push_commit_part_first(o);
	if (code == 0)
		code = push_commit_if_much(o);
	return code == 0 ? push_part_log(o, restorable_time) : code;
}

int snapshot_if_due(const struct push_part *o, bool may_be_large, uint64_t *restorable_time)
{
	if (!is_due(o, *restorable_time))
		return 0;
	if (!o->p->log_only)
		return may_be_large || snapshot_is_small(o) ? take_snapshot(o, restorable_time) : SNAPSHOT_LARGE;
	pthread_mutex_lock(o->lock);
	o->p->due = true;
	pthread_mutex_unlock(o->lock);
	return 0;
}
