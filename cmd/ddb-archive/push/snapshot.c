#include "push/snapshot.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/attr.h"
#include "format/intent.h"
#include "push/leader.h"

#define PAGE_BYTES (1u << 20)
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
	struct buf items, last, answer;
	uint64_t parts, count, bytes;
	int (*between)(void *arg);
	void *arg;
};

static int fail(const struct taking *t, enum result r)
{
	if (r == RESULT_NO_GROUP)
		return SNAPSHOT_SPLIT;
	log_err("table %.*s, partition %" PRIu64 ": the snapshot failed: %s", BYTES_ARG(t->p->table.name),
	        t->part->group, leader_why(r));
	return DDB_EXIT_UNAVAILABLE;
}

/* Write one object of the snapshot, with the items collected so far. */
static int put_object(struct taking *t, const char *name, const struct item_build *head)
{
	char *whole = mem_fmt("%s/%s", t->dir, name);
	struct buf raw = { 0 };
	enum repo_result r;
	int code;

	object_make(head, buf_view(&t->items), &raw);
	r = repo_put(t->a->repo, whole, buf_view(&raw));
	code = r == REPO_OK ? 0 : r == REPO_EXISTS ? SNAPSHOT_TAKEN : archive_failed(t->a, whole, r);
	t->bytes += repo_stored_bytes(t->a->repo, raw.n);
	buf_clear(&t->items);
	buf_fini(&raw);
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

static int put_items(struct taking *t)
{
	char name[20];
	struct item_build head;
	int code;

	snprintf(name, sizeof name, "%08" PRIx64, t->parts++);
	item_build_init(&head);
	item_build_item(&head);
	put_identity(t, &head);
	attr_put_u64(&head, "Number", t->parts);
	item_build_close(&head);
	code = put_object(t, name, &head);
	item_build_fini(&head);
	return code;
}

/* Read a page of items.  Then pause for as long as that took, to leave the leader time for clients. */
static enum result read_page(struct taking *t, struct msg_page *m)
{
	uint64_t began = clock_us();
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
	             MSG_VERSION_MIN);
	r = locate_ask(t->a->link, t->part, MSG_scan, buf_view(&q), &t->answer);
	if (r == RESULT_OK && !msg_get_page(buf_view(&t->answer), m, MSG_VERSION))
		r = RESULT_INTERNAL;
	buf_fini(&q);
	rpc_rest(t->a->link, (clock_us() - began) / 1000);
	return r;
}

static int read_all(struct taking *t)
{
	bool more = true;
	int code = 0;

	while (more && code == 0) {
		struct msg_page m;
		enum result r = read_page(t, &m);

		if (r != RESULT_OK)
			return fail(t, r);
		buf_bytes(&t->items, m.items);
		t->count += m.count;
		more = m.more || m.paused.n > 0; /* the node pauses at a tombstone, after many of them */
		buf_clear(&t->last);
		buf_bytes(&t->last, m.paused.n > 0 ? m.paused : m.last_key);
		if (t->items.n < OBJECT_DATA_BYTES && (more || t->items.n == 0))
			continue;
		code = put_items(t);
		if (code == 0 && more)
			code = t->between(t->arg);
	}
	return code;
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
	struct item_build head;
	int code;

	if (r != RESULT_OK)
		return fail(t, r);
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
	code = put_object(t, "end", &head);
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
	code = read_all(&t);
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
	buf_fini(&t.items);
	buf_fini(&t.last);
	buf_fini(&t.answer);
	free(t.dir);
	free(group);
	return code;
}
