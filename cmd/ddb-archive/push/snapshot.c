#include "push/snapshot.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/intent.h"
#include "format/progress.h"
#include "format/workers.h"
#include "push/leader.h"

#define PAGE_BYTES (128u << 10) /* the leader serves no client while it fills a page */
#define TURN_US_MAX 20000       /* a longer page waits for a disk or an election, and holds nobody up */
#define PART_BYTES (4u << 20)
#define PARTS_AT_ONCE 4
#define PART_COPIES 3 /* in memory: the items, compressed, and encrypted */
#define BETWEEN_MS 1000
#define STALLED_TRIES 50 /* about a second */

struct taking {
	struct archive *a;
	const struct location *p;
	struct location_part *part;
	uint64_t slot, previous;          /* previous: slot of the previous snapshot; 0: none */
	uint8_t before[OBJECT_SUM_BYTES]; /* this and number: from the chain, at the start */
	uint64_t number;
	bool begins; /* the snapshot is the first, or follows a gap */
	char *dir;   /* GROUP/snap/SLOT */
	enum object_format format;
	int (*between)(void *arg);
	void *arg;
	_Atomic uint64_t bytes;
	_Atomic bool over; /* all items are read, or a thread has failed */

	pthread_mutex_t scanning; /* guards what follows, and `part` */
	struct buf last, answer;
	uint64_t parts, count;
	uint64_t between_ms; /* when `between` is due */
	double covered;      /* the share of the key range that is read */
};

/* What one thread needs to copy parts.  The threads take turns at the scan, and compress and store side by side. */
struct copier {
	struct archive *a;
	struct buf items, raw;
};

static void copier_fini(struct copier *c)
{
	buf_fini(&c->items);
	buf_fini(&c->raw);
}

static int fail(const struct archive *a, const struct taking *t, enum result r)
{
	if (r == RESULT_NO_GROUP)
		return SNAPSHOT_SPLIT;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "table %.*s, partition %" PRIu64 ": the snapshot failed: %s",
	                     BYTES_ARG(t->p->table.name), t->part->group, leader_why(r));
}

/* Write one object of the snapshot, with the items collected so far. */
static int put_object(struct taking *t, struct copier *c, const char *name, const struct item_build *head)
{
	char *whole = mem_fmt("%s/%s", t->dir, name);
	enum repo_result r;
	int code;

	object_make_as(t->format, head, buf_view(&c->items), &c->raw);
	r = repo_put(c->a->repo, whole, buf_view(&c->raw));
	code = r == REPO_OK ? 0 : r == REPO_EXISTS ? SNAPSHOT_TAKEN : archive_failed(c->a, whole, r);
	t->bytes += repo_stored_bytes(c->a->repo, c->raw.n);
	buf_clear(&c->items);
	buf_clear(&c->raw);
	free(whole);
	return code;
}

/* Each object names its table, group and slot, so that verify detects one stored under a wrong name. */
static void put_identity(const struct taking *t, struct item_build *head)
{
	attr_put_u64(head, "Table", t->p->table.id);
	attr_put_u64(head, "Group", t->part->group);
	attr_put_u64(head, "Slot", t->slot);
}

static int put_part(struct taking *t, struct copier *c, uint64_t number)
{
	char name[20];
	struct item_build head;
	int code;

	snprintf(name, sizeof name, "%08" PRIx64, number);
	item_build_init(&head);
	item_build_item(&head);
	put_identity(t, &head);
	attr_put_u64(&head, "Number", number + 1);
	item_build_close(&head);
	code = put_object(t, c, name, &head);
	item_build_fini(&head);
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

static enum result read_page(struct taking *t, struct rpc *link, struct msg_page *m)
{
	uint64_t host = bit_of_leader(t->part);
	struct buf q = { 0 };
	enum result r;

	msg_put_scan(&q,
	             &(struct msg_scan){ .group = t->part->group,
	                                 .table = t->p->table.id,
	                                 .schema = t->p->table.schema,
	                                 .consistent = 1,
	                                 .from = buf_view(&t->last),
	                                 .to = t->part->high,
	                                 .from_exclusive = t->last.n > 0,
	                                 .bytes_max = PAGE_BYTES },
	             MSG_VERSION);
	take_turn(t->a->bounds, host);
	r = locate_ask(link, t->part, MSG_scan, buf_view(&q), &t->answer);
	end_turn(t->a->bounds, host);
	if (r == RESULT_OK && !msg_get_page(buf_view(&t->answer), m, MSG_VERSION))
		r = RESULT_INTERNAL;
	buf_fini(&q);
	return r;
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
	double low = position_of(t->part->low), high = t->part->high.n > 0 ? position_of(t->part->high) : 1;
	double covered = t->over ? 1 : high > low ? (position_of(buf_view(&t->last)) - low) / (high - low) : 0;

	progress_add(bytes, (covered - t->covered) / (double)t->p->parts);
	t->covered = covered;
}

static int take_part(struct taking *t, struct copier *c)
{
	while (!t->over && c->items.n < PART_BYTES - 2 * PAGE_BYTES) {
		struct msg_page m;
		enum result r = read_page(t, c->a->link, &m);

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

static int call_between(struct taking *t)
{
	int code = t->between(t->arg);

	t->between_ms = clock_ms() + BETWEEN_MS;
	return code;
}

static int copy_part(struct taking *t, struct copier *c)
{
	uint64_t number;
	int code = 0;

	pthread_mutex_lock(&t->scanning);
	if (c->a == t->a && t->parts > 0 && !t->over && clock_ms() >= t->between_ms)
		code = call_between(t);
	if (code == 0)
		code = take_part(t, c);
	if (code != 0)
		t->over = true;
	number = t->parts;
	t->parts += c->items.n > 0;
	pthread_mutex_unlock(&t->scanning);
	return code == 0 && c->items.n > 0 ? put_part(t, c, number) : code;
}

static int copy_parts(struct archive *own, size_t i, void *arg)
{
	struct taking *t = arg;
	struct copier c = { .a = own };
	int code = 0;

	(void)i;
	while (code == 0 && !t->over)
		code = copy_part(t, &c);
	t->over = true;
	copier_fini(&c);
	return code;
}

/* The first part is stored alone.  Otherwise two processes could each win a part, and both give up. */
static int copy_all(struct taking *t)
{
	struct copier first = { .a = t->a };
	int code = copy_part(t, &first);

	copier_fini(&first);
	if (code != 0 || t->over)
		return code;
	return workers_run_large(t->a, PARTS_AT_ONCE, PARTS_AT_ONCE, PART_COPIES * PART_BYTES, copy_parts, t);
}

/*
 * Even the same items give other parts with another version or format level.  If their writer has died, an idle
 * partition would never get a snapshot, so we append an entry.
 */
static int leave_slot(struct taking *t)
{
	const struct leader l = { t->a->link, t->p->table.id, t->part };
	uint64_t newest;
	enum result r = leader_advance(&l, 0, &newest);

	if (r == RESULT_OK)
		r = leader_advance(&l, newest + 1, &newest);
	return r == RESULT_OK ? SNAPSHOT_TAKEN : fail(t->a, t, r);
}

/*
 * Find the snapshot's time: no item in it is newer, so replay can bring it to any later time.  A snapshot shows no
 * locks, so wait until all locks from before its slot are released.
 */
static enum result read_time(struct taking *t, uint64_t *time)
{
	const struct leader l = { t->a->link, t->p->table.id, t->part };
	uint64_t end = clock_ms() + LEADER_LOCK_MS, newest, complete = 0;
	enum result r = leader_advance(&l, 0, &newest);

	for (unsigned i = 0; r == RESULT_OK && (complete == 0 || complete < newest); i++) {
		rpc_rest(t->a->link, i);
		if (i == STALLED_TRIES) /* a new leader's clock may be behind */
			r = leader_advance(&l, newest, time);
		if (r == RESULT_OK)
			r = clock_ms() < end ? leader_complete(&l, t->slot, &complete) : RESULT_CONFLICT;
	}
	if (r == RESULT_OK)
		r = leader_advance(&l, 0, &newest);
	/* A clock that is a day ahead makes snapshots due, and all partitions would then advance to their time. */
	*time = newest > complete || (newest > 0 && !t->begins) ? newest : complete;
	return r;
}

static int put_end(struct taking *t, uint64_t *time)
{
	enum result r = read_time(t, time);
	struct copier c = { .a = t->a };
	struct item_build head;
	int code;

	if (r != RESULT_OK)
		return fail(t->a, t, r);
	/* The items may show a part of a transaction.  The log gives that an intent, unless it begins too late. */
	code = t->begins ? intent_put(t->a, (struct intent){ t->p->table.id, *time - 1, *time - 1, *time, 0 })
	                 : t->between(t->arg);
	if (code != 0)
		return code;
	item_build_init(&head);
	item_build_item(&head);
	put_identity(t, &head);
	attr_put_u64(&head, "Begins", t->begins);
	item_build_name(&head, BYTES_LIT("Before")), item_build_b(&head, (struct bytes){ t->before, sizeof t->before });
	attr_put_u64(&head, "Number", t->number);
	attr_put_u64(&head, "Time", *time);
	attr_put_u64(&head, "Previous", t->previous);
	attr_put_u64(&head, "Parts", t->parts);
	attr_put_u64(&head, "Items", t->count);
	attr_put_u64(&head, "Bytes", t->bytes);
	item_build_close(&head);
	code = put_object(t, &c, "end", &head);
	copier_fini(&c);
	item_build_fini(&head);
	return code == SNAPSHOT_TAKEN ? 0 : code; /* the other process found the same items */
}

int snapshot_take(struct archive *a, const struct location *p, struct location_part *part, struct chain *c,
                  int (*between)(void *arg), void *arg)
{
	struct taking t = { .a = a, .p = p, .part = part, .slot = c->next, .between = between, .arg = arg };
	char *group = archive_group(a, p->table.id, part->group);
	uint64_t bytes = c->bytes, time;
	int code;

	t.previous = c->snapshot;
	t.begins = c->broken || (!chain_continues_parent(c) && (c->snapshot == 0 || c->whole > c->snapshot));
	t.dir = mem_fmt("%s/snap/%016" PRIx64, group, t.slot);
	memcpy(t.before, c->before, sizeof t.before);
	t.number = c->number;
	t.format = archive_has_level(a) ? OBJECT_ZSTD : OBJECT_ZLIB;
	pthread_mutex_init(&t.scanning, NULL);
	code = copy_all(&t);
	if (code == SNAPSHOT_TAKEN)
		code = leave_slot(&t);
	if (code == 0)
		code = put_end(&t, &time);
	if (code == 0) {
		c->snapshot = t.slot;
		c->begins = t.begins;
		c->due = c->broken = false;
		c->snapshot_bytes = t.bytes;
		c->snapshot_time = time;
		c->bytes -= bytes;
		log_info("table %.*s, partition %" PRIu64 ": took a snapshot of %" PRIu64 " items",
		         BYTES_ARG(p->table.name), part->group, t.count);
	}
	pthread_mutex_destroy(&t.scanning);
	buf_fini(&t.last);
	buf_fini(&t.answer);
	free(t.dir);
	free(group);
	return code;
}
