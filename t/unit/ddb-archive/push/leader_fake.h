/* leader_fake: the leaders of the partitions 7 and 8, in place of calls/locate.  Their clocks and locks are the test's to set. */
#ifndef T_LEADER_FAKE_H
#define T_LEADER_FAKE_H

#include "t/unit/ddb-archive/folder/folder_bench.h"
#include "cmd/ddb-archive/folder/tables.h"
#include "cmd/ddb-archive/push/push.h"
#include "cmd/ddb-archive/format/workers.h"

#define NOW 1800000000000000u
#define HOUR 3600000000u
#define ENTRIES_MAX 64

struct leader_fake {
	uint64_t time[ENTRIES_MAX + 1], chosen;  /* of the entry in each slot */
	bool noop[ENTRIES_MAX + 1];
	uint64_t commit[ENTRIES_MAX + 1];
	uint64_t wall, promised;
	uint64_t locked;                         /* since then; 0: nothing is */
	unsigned reads;                          /* the lock ends after so many more reads of the log */
	uint64_t trimmed;                        /* the log lacks the slots up to this */
	uint64_t released;                       /* it was told that the archive has the slots before this */
	unsigned sent;                           /* entries, to all readers */
	uint64_t finished;                       /* the slot of the entry that ended it */
};

static struct leader_fake fake[2];               /* partitions 7 and 8 */
static bool earlier_version;
static unsigned splits;                          /* so many scans meet a split */
static unsigned failures;                        /* so many scans fail */
static unsigned pauses;                          /* so many scans pause among tombstones, */
static unsigned resumed;                         /* and so many have gone on from there */
static bool down;                                /* partition 8 has no leader */
static struct push *overtakes;                   /* runs before the next request is answered */
static bool recovery = true;                     /* of the table */
static uint64_t since;                           /* when that was turned on */
static size_t partitions = 2;                    /* 1: partition 8 is still to be split off */
static struct lineage split;                     /* of partition 8, unless its group is 0 */
static bool busy;                                /* a write is chosen after each read of the log */

static uint64_t max_of(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static uint64_t append(struct leader_fake *l, uint64_t least)
{
	assert(l->chosen < ENTRIES_MAX);
	l->time[l->chosen + 1] = max_of(max_of(l->wall, least), max_of(l->time[l->chosen], l->promised) + 1);
	return l->time[++l->chosen];
}

static void read_log(struct leader_fake *l, struct bytes body, struct buf *answer)
{
	struct buf entries = { 0 }, e = { 0 };
	struct msg_log_read m;

	CHECK(msg_get_log_read(body, &m, MSG_VERSION));
	if (l->locked > 0 && l->reads-- == 0) {
		append(l, 0);
		l->finished = l->chosen;
		l->locked = 0;
	}
	m.from = max_of(m.from, l->trimmed + 1);
	for (uint64_t slot = m.from; m.bytes_max > 0 && slot <= l->chosen; slot++) {
		l->sent++;
		buf_clear(&e);
		if (l->noop[slot]) {
			entry_put_noop(&e, l->time[slot]);
			buf_lenbytes(&entries, buf_view(&e));
			continue;
		}
		while (e.n < ENTRY_WRITE_ROOM)
			buf_u8(&e, 0);
		entry_put_row(&e, &(struct entry_row){ .flags = ENTRY_ROW_DELETE, .key = BYTES_LIT("the hash, and the key of an item") });
		buf_lenbytes(&entries, entry_write_around(&e, l->time[slot], l->commit[slot], 1));
	}
	l->promised = max_of(l->wall, l->time[l->chosen]);
	msg_put_log_part(answer, &(struct msg_log_part){ .result = RESULT_OK, .first = m.from, .chosen = l->chosen,
		.wall_us = earlier_version ? 0 : l->wall,
		.time = l->locked > 0 ? l->locked - 1 : l->promised, .entries = buf_view(&entries) }, MSG_VERSION);
	buf_fini(&entries);
	buf_fini(&e);
}

static void scan(struct bytes body, struct buf *answer)
{
	struct msg_page page = { .result = RESULT_OK };
	struct msg_scan m;

	CHECK(msg_get_scan(body, &m, MSG_VERSION));
	resumed += bytes_is(m.from, "tombstone");
	if (pauses > 0) {
		pauses--;
		page.paused = BYTES_LIT("tombstone");
	}
	msg_put_page(answer, &page, MSG_VERSION);
}

/* It only asks whether the partition is small. */
static bool is_probe(struct bytes body)
{
	struct msg_scan m;

	return msg_get_scan(body, &m, MSG_VERSION) && m.bytes_max <= 64u << 10;
}

enum result locate_ask(struct rpc *link, struct location_part *p, unsigned type, struct bytes body, struct buf *answer)
{
	struct leader_fake *l = &fake[p->group - 7];
	struct msg_log_advance m;

	(void)link;
	if (overtakes != NULL) {
		struct push *other = overtakes;

		overtakes = NULL;
		CHECK_INT(push_run(&bench, other), 0);
	}
	buf_clear(answer);
	if (p->group == 8 && down)
		return RESULT_UNAVAILABLE;
	if (type == MSG_log_read) {
		read_log(l, body, answer);
		if (busy)
			append(l, 0);
	} else if (type == MSG_scan && is_probe(body)) {
		msg_put_page(answer, &(struct msg_page){ .result = RESULT_OK }, MSG_VERSION);
	} else if (type == MSG_scan && failures > 0) {
		failures--;
		return RESULT_UNAVAILABLE;
	} else if (type == MSG_scan && splits > 0) {
		splits--;
		return RESULT_NO_GROUP;
	} else if (type == MSG_scan) {
		scan(body, answer);
	} else if (earlier_version) {
		return RESULT_NOT_SUPPORTED;
	} else {
		CHECK(type == MSG_log_advance && msg_get_log_advance(body, &m, MSG_VERSION));
		if (m.time > 0) {
			append(l, m.time);
			l->noop[l->chosen] = true;
		}
		msg_put_barrier_done(answer, &(struct msg_barrier_done){ .result = RESULT_OK, .time = l->time[l->chosen] }, MSG_VERSION);
	}
	return RESULT_OK;
}

bool locate_ask_replica(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	(void)l, (void)p, (void)i, (void)type, (void)body, (void)answer;
	abort(); /* the partitions have no followers */
}

void locate_send(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                 void (*done)(void *arg, struct bytes answer), void *arg)
{
	struct msg_log_read m;

	(void)l, (void)i, (void)done, (void)arg;
	CHECK(type == MSG_log_read && msg_get_log_read(body, &m, MSG_VERSION));
	if (m.bytes_max == 0 && !m.consistent)
		fake[p->group - 7].released = m.from;
}

enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out)
{
	static char leader[] = "unix:fake";
	static struct location_part parts[] = { { .group = 7, .replica = { leader }, .replicas = 1 }, { .group = 8, .replica = { leader }, .replicas = 1 } };
	static struct item_build b;

	(void)l, (void)c, (void)name;
	item_build_reset(&b);
	item_build_item(&b);
	attr_put_open(&b, "Recovery", ITEM_M);
	attr_put_u64(&b, "Since", since / 1000);
	item_build_close(&b);
	if (split.group > 0)
		lineage_put(&b, BYTES_NONE, &split);
	item_build_close(&b);
	*out = (struct location){ .table = { .id = TABLE, .version = 1 + (split.group > 0), .name = BYTES_LIT("t"), .definition = item_build_view(&b), .recovery = recovery },
		.part = parts, .parts = partitions };
	return RESULT_OK;
}

void locate_fini(struct location *p)
{
	p->parts = 0;
}

bool locate_is_reached(struct rpc *l, const struct cluster *c)
{
	(void)l, (void)c;
	return true;
}

/* The table's row as a new process sees it.  Valid until the next call. */
static inline const struct coverage *row_of_table(void)
{
	static struct coverage row;
	struct archive a = process_begin(bench.cluster.level);

	coverage_fini(&row);
	CHECK_INT(tables_get(&a, TABLE, &row), 0);
	process_end(&a);
	return &row;
}

/* The tests choose the order of events, so there are no threads. */
int workers_run(struct archive *a, size_t n, size_t at_once, int (*each)(struct archive *own, size_t i, void *arg), void *arg)
{
	int code = 0;

	(void)at_once;
	for (size_t i = 0; i < n && code == 0; i++)
		code = each(a, i, arg);
	return code;
}

int workers_run_large(struct archive *a, size_t n, size_t at_once, size_t bytes, int (*each)(struct archive *own, size_t i, void *arg), void *arg)
{
	(void)bytes;
	return workers_run(a, n, at_once, each, arg);
}

bool workers_start_thread(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	(void)thread, (void)run, (void)arg;
	return false;
}

#endif
