/* push, snapshot: which time the archive calls complete, over fake leaders whose clocks differ and whose items are locked. */
#include "t/unit/ddb-archive/archive_bench.h"
#include "cmd/ddb-archive/push/push.h"
#include "cmd/ddb-archive/push/resolve.h"
#include "base/clock.h"
#include "base/exit.h"
#include "cmd/ddb-archive/format/gap.h"
#include "cmd/ddb-archive/format/health_pipe.h"
#include "cmd/ddb-archive/format/intent.h"
#include "cmd/ddb-archive/format/inventory.h"
#include "cmd/ddb-archive/format/restorable_time.h"
#include "cmd/ddb-archive/format/workers.h"
#include "proto/wall_note.h"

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
	uint8_t wall[WALL_NOTE_BYTES];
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
		.text = earlier_version ? BYTES_NONE : wall_note_put(wall, l->wall),
		.time = l->locked > 0 ? l->locked - 1 : l->promised, .entries = buf_view(&entries) }, MSG_VERSION);
	buf_fini(&entries);
	buf_fini(&e);
}

static void scan(struct bytes body, struct buf *answer)
{
	struct msg_page page = { .result = RESULT_OK };
	struct msg_scan m;

	CHECK(msg_get_scan(body, &m, MSG_VERSION_MIN));
	resumed += bytes_is(m.from, "tombstone");
	if (pauses > 0) {
		pauses--;
		page.paused = BYTES_LIT("tombstone");
	}
	msg_put_page(answer, &page, MSG_VERSION);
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
	abort(); /* the partitions have no replicas */
}

void locate_send(struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body,
                 void (*done)(void *arg, struct bytes answer), void *arg)
{
	(void)l, (void)p, (void)i, (void)type, (void)body, (void)done, (void)arg;
	abort();
}

enum result locate_table(struct rpc *l, const struct cluster *c, const char *name, struct location *out)
{
	static struct location_part parts[] = { { .group = 7 }, { .group = 8 } }; /* no replica: locate_ask answers for them */

	(void)l, (void)c, (void)name;
	*out = (struct location){ .table = { .id = TABLE, .version = 1, .name = BYTES_LIT("t"), .definition = ITEM_EMPTY }, .part = parts, .parts = 2 };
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

/* The tests choose the order of events, so there are no threads. */
int workers_run(struct archive *a, size_t n, size_t at_once, int (*each)(struct archive *own, size_t i, void *arg), void *arg)
{
	int code = 0;

	(void)at_once;
	for (size_t i = 0; i < n && code == 0; i++)
		code = each(a, i, arg);
	return code;
}

bool workers_start_thread(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	(void)thread, (void)run, (void)arg;
	return false;
}

/* Both partitions have one entry. */
static void start_unarchived(struct push *p)
{
	bench_open();
	bench.link = rpc_open(bench_dir, &bench.cluster);
	earlier_version = busy = down = false;
	for (size_t i = 0; i < 2; i++) {
		fake[i] = (struct leader_fake){ .wall = NOW };
		append(&fake[i], 0);
	}
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
}

static void start(struct push *p)
{
	start_unarchived(p);
	CHECK_INT(push_run(&bench, p), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
}

static void stop(struct push *p)
{
	push_end(p);
	rpc_close(bench.link);
	bench_close();
}

TEST(an_idle_table_is_complete_until_now_without_an_entry)
{
	struct push p;

	start(&p);
	for (int i = 0; i < 3; i++) {
		fake[0].wall = (fake[1].wall += 10000000) + 2000000;
		CHECK_INT(push_run(&bench, &p), 0);
		CHECK_INT(p.restorable_time, fake[1].wall);
	}
	CHECK_INT(fake[0].chosen + fake[1].chosen, 2);
	stop(&p);
}

TEST(a_backup_is_as_late_as_the_latest_write_of_any_partition)
{
	uint64_t time = 0, written;
	struct push p;

	start(&p);
	written = append(&fake[1], NOW + 50000);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK(time >= written);
	CHECK(p.restorable_time >= time);
	stop(&p);
}

TEST(no_later_leader_can_write_before_a_final_time)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	for (size_t i = 0; i < 2; i++) {
		fake[i].wall = NOW - HOUR;
		fake[i].promised = 0;
		CHECK(append(&fake[i], 0) > time);
	}
	stop(&p);
}

TEST(the_no_op_of_a_backup_causes_no_snapshot)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	push_end(&p);
	p = (struct push){ .snapshot = true };
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].next, 3);
	CHECK_INT(p.chain[0].snapshot, 2);
	stop(&p);
}

TEST(a_write_from_when_clocks_were_ahead_can_be_restored_at_once)
{
	uint64_t written;
	struct push p;

	start(&p);
	written = append(&fake[0], NOW + HOUR);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK(p.restorable_time >= written);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 4);           /* one no-op in all */
	stop(&p);
}

TEST(no_time_behind_a_lock_is_complete)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	fake[0].locked = append(&fake[0], 0);
	fake[0].reads = 8;
	fake[0].wall = fake[1].wall = NOW + 2000;
	append(&fake[0], 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.restorable_time, fake[0].locked - 1);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK(time >= NOW + 2000);
	CHECK(fake[0].finished > 0 && p.chain[0].next > fake[0].finished);
	CHECK(push_newest(&p) >= fake[0].time[fake[0].finished]);
	stop(&p);
}

TEST(a_snapshot_is_later_than_the_end_of_the_locks_that_it_hides)
{
	struct push p;

	start(&p);
	fake[0].locked = append(&fake[0], 0);
	fake[0].reads = 8;
	fake[1].wall = NOW + 2000;
	p.snapshot = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].snapshot, 3);
	CHECK(fake[0].finished > 0 && p.chain[0].snapshot_time >= fake[0].time[fake[0].finished]);
	stop(&p);
}

TEST(a_snapshot_that_meets_a_split_is_taken_again)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	splits = 1;
	p.snapshot = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(splits, 0);
	CHECK_INT(p.chain[0].snapshot, 3);
	stop(&p);
}

TEST(nodes_of_an_earlier_version_are_taken_at_their_word)
{
	uint64_t time = 0;
	struct push p;

	start(&p);
	earlier_version = p.snapshot = true;
	append(&fake[0], 0);
	CHECK_INT(push_finalize(&bench, &p, &time), 0);
	CHECK_INT(time, NOW + 1000);
	stop(&p);
}

/* From the first object of partition 7 on, each slot that was chosen before `end` is in a segment. */
static void check_unbroken(uint64_t end)
{
	const struct inventory_group *g;
	struct inventory i;
	uint64_t next;

	CHECK_INT(inventory_read(&bench, TABLE, &i), 0);
	g = inventory_group(&i, 7);
	next = g->snapshot[0].slot < g->segment[0].first ? g->snapshot[0].slot : g->segment[0].first;
	for (size_t s = 0; s < g->segments; s++) {
		struct inventory_times t;

		CHECK_INT(inventory_segment_times(&bench, &i, g, s, &t), 0);
		CHECK_INT(g->segment[s].first, next);
		next = t.last + 1;
	}
	CHECK(next >= end);
	inventory_fini(&i);
}

TEST(a_first_push_that_is_overtaken_continues_the_other_one)
{
	struct push fast, slow = { .restorable_time = 0 };
	uint64_t end;

	start_unarchived(&fast);
	CHECK_INT(push_begin(&bench, "t", &slow), 0);
	busy = true;
	CHECK_INT(push_run(&bench, &fast), 0);
	fake[0].wall = fake[1].wall = NOW + 1000;
	append(&fake[0], 0);
	end = fake[0].chosen + 1;
	CHECK_INT(push_run(&bench, &slow), 0);
	check_unbroken(end);
	CHECK_INT(slow.chain[0].snapshot, fast.chain[0].snapshot);
	CHECK_INT(slow.floor, fast.floor);
	push_end(&slow);
	stop(&fast);
}

TEST(a_push_that_many_others_have_overtaken_reads_each_entry_once)
{
	struct push slow, fast = { .restorable_time = 0 };

	start(&slow);
	CHECK_INT(push_begin(&bench, "t", &fast), 0);
	for (int i = 0; i < 10; i++) {
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &fast), 0);
	}
	append(&fake[0], 0);
	fake[0].sent = 0;
	CHECK_INT(push_run(&bench, &slow), 0);
	CHECK_INT(fake[0].sent, 11);
	check_unbroken(fake[0].chosen + 1);
	push_end(&fast);
	stop(&slow);
}

TEST(a_push_continues_the_log_of_a_first_snapshot_that_failed)
{
	struct push p;
	uint64_t end;

	start_unarchived(&p);
	busy = true;
	failures = 1;
	CHECK(push_run(&bench, &p) != 0);                /* at its first scan */
	failures = 1;
	CHECK(push_run(&bench, &p) != 0);                /* after it has stored segments */
	push_end(&p);
	append(&fake[0], 0);
	end = fake[0].chosen + 1;
	p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	check_unbroken(end);
	CHECK(p.chain[0].begins);
	stop(&p);
}

TEST(a_first_snapshot_marks_where_the_log_begins)
{
	struct push p;

	start_unarchived(&p);
	busy = true;
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK_INT(p.chain[0].snapshot, 2);
	check_unbroken(3);
	stop(&p);
}

TEST(a_snapshot_goes_on_where_a_scan_has_paused)
{
	struct push p;

	pauses = 2;
	start(&p);
	CHECK_INT(resumed, 2);
	stop(&p);
}

/* The leaders forget their promises, as after a failover or a large step back. */
static void set_clocks(uint64_t wall)
{
	fake[0].wall = fake[1].wall = wall;
	fake[0].promised = fake[1].promised = 0;
}

static void push_at(struct push *p, uint64_t wall)
{
	set_clocks(wall);
	CHECK_INT(push_run(&bench, p), 0);
}

static void begin_anew(struct push *p)
{
	push_end(p);
	*p = (struct push){ .restorable_time = 0 };
	CHECK_INT(push_begin(&bench, "t", p), 0);
}

static uint64_t announced(void)
{
	uint64_t time;

	CHECK_INT(restorable_time_of(&bench, TABLE, &time), 0);
	return time;
}

static bool is_refused(uint64_t time)
{
	struct ahead_range r;

	CHECK_INT(ahead_range_find(&bench, TABLE, time, &r), 0);
	return r.to > 0;
}

TEST(the_restorable_time_of_an_idle_table_comes_back_with_the_clocks)
{
	struct push p;

	start(&p);
	push_at(&p, NOW + HOUR);
	begin_anew(&p);
	push_at(&p, NOW + 2000);
	CHECK_INT(announced(), NOW + 2000);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 2);
	CHECK(!is_refused(NOW + 2000));
	stop(&p);
}

/* A sweep of tombstones gets the time of the previous entry, however old that is. */
TEST(an_entry_from_before_the_restorable_time_costs_no_restorable_time)
{
	struct push p;

	start(&p);
	push_at(&p, NOW + HOUR);
	fake[0].time[++fake[0].chosen] = NOW + 1;
	down = true;
	CHECK(push_run(&bench, &p) != 0);
	CHECK_INT(p.chain[0].time, NOW + 1);
	CHECK_INT(announced(), NOW + HOUR);
	stop(&p);
}

/* A transaction locks items of both partitions, and commits in partition 7.  Returns its commit timestamp. */
static uint64_t commit_half(void)
{
	uint64_t commit;

	fake[1].locked = append(&fake[1], 0);
	fake[1].reads = UINT32_MAX;
	commit = max_of(append(&fake[0], 0), fake[1].locked) + 1;
	append(&fake[0], commit + 1);
	return fake[0].commit[fake[0].chosen] = commit;
}

static void commit_rest(uint64_t commit)
{
	append(&fake[1], commit + 1);
	fake[1].commit[fake[1].chosen] = commit;
	fake[1].locked = 0;
}

static uint64_t restorable(void)
{
	uint64_t time = announced();

	CHECK_INT(intent_limit(&bench, TABLE, &time), 0);
	return time;
}

TEST(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction)
{
	struct push slow, other = { .restorable_time = 0 };
	uint64_t commit;

	start(&slow);
	slow.log_only = true;
	push_at(&slow, NOW + 9000);
	set_clocks(NOW + 5000);
	commit = commit_half();
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	down = true;
	CHECK(push_run(&bench, &other) != 0);
	CHECK_INT(push_publish_restorable_time(&bench, &slow), 0);
	CHECK(announced() > commit && restorable() < commit);

	down = false;
	set_clocks(NOW + 9500);
	CHECK_INT(resolve_within(&bench, &other), 0);    /* partition 8 still has the lock */
	CHECK(restorable() < commit);
	commit_rest(commit);
	CHECK_INT(resolve_within(&bench, &other), 0);    /* its commit is not archived */
	CHECK(restorable() < commit);
	push_at(&other, NOW + 9900);
	CHECK_INT(restorable(), NOW + 9900);
	CHECK_INT(fake[0].chosen + fake[1].chosen, 6);   /* no no-op */
	push_end(&other);
	stop(&slow);
}

TEST(a_slow_process_brings_no_resolved_intent_back)
{
	for (int across = 0; across < 2; across++) {
		struct push slow, fast = { .restorable_time = 0 };
		uint64_t commit;

		start(&slow);
		slow.log_only = true;
		commit_rest(commit_half());
		set_clocks(NOW + 5000);
		commit = commit_half();
		push_at(&slow, NOW + 6000);              /* it can prove the first transaction alone */
		commit_rest(commit);
		set_clocks(NOW + 9000);
		CHECK_INT(push_begin(&bench, "t", &fast), 0);
		overtakes = &fast;
		CHECK_INT(across ? resolve_across(&bench, &(struct resolve_table){ TABLE, &slow }, 1, NULL) : resolve_within(&bench, &slow), 0);
		overtakes = NULL;
		CHECK_INT(restorable(), NOW + 9000);
		push_end(&fast);
		stop(&slow);
	}
}

TEST(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good)
{
	struct ahead_range r;
	uint64_t commit;
	struct push p;

	start(&p);
	p.log_only = true;
	CHECK_INT(gap_put(&bench, &(struct gap){ TABLE, NOW, NOW + 8000, false }), 0);
	CHECK_INT(gap_put(&bench, &(struct gap){ TABLE + 1, NOW, NOW + 9000, false }), 0);
	commit = commit_half();
	commit_rest(commit);
	push_at(&p, NOW + 9900);
	CHECK_INT(resolve_across(&bench, &(struct resolve_table){ TABLE, &p }, 1, NULL), 0);
	CHECK(!is_refused(commit - 1) && is_refused(commit) && is_refused(NOW + 8000) && !is_refused(NOW + 8001));
	CHECK_INT(ahead_range_find(&bench, AHEAD_RANGE_COMMON, NOW + 9000, &r), 0);
	CHECK_INT(r.from, commit - 1);
	stop(&p);
}

static size_t count_gaps(void)
{
	struct gap *v;
	size_t n;

	CHECK_INT(gap_list(&bench, GAP_ALL_TABLES, &v, &n), 0);
	free(v);
	return n;
}

TEST(a_push_that_has_stood_still_records_no_gap_before_it_has_read_the_archive_again)
{
	struct push_progress progress = { .noted_ms = clock_ms() - HEALTH_PIPE_STILL_MS };
	struct push p;
	uint64_t next;

	start(&p);
	next = p.chain[0].next;
	append(&fake[0], 0);
	fake[0].trimmed = fake[0].chosen;
	p.log_only = true;
	p.progress = &progress;
	CHECK_INT(push_run(&bench, &p), DDB_EXIT_UNAVAILABLE);
	CHECK(progress.stood_still && p.chain[0].next == next && count_gaps() == 0);
	progress.stood_still = false;
	push_end(&p);
	CHECK_INT(push_begin(&bench, "t", &p), 0);
	CHECK_INT(push_run(&bench, &p), 0);
	CHECK(p.chain[0].whole > next);
	stop(&p);
}

TEST(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
{
	char *name;

	bench_open();
	name = mem_fmt("%s/reach/7000000000000000", bench.id);
	CHECK_INT(restorable_time_put(&bench, &(struct restorable_time){ .table = TABLE, .time = 1 }, 1), 0);
	CHECK_INT(archive_put_marker(&bench, name), 0);
	CHECK_INT(restorable_time_put(&bench, &(struct restorable_time){ .table = TABLE, .time = 2 }, 1), 0);
	CHECK_INT(announced(), 2);
	free(name);
	bench_close();
}

TEST(the_times_at_which_timestamps_were_ahead_are_refused)
{
	uint64_t before, ahead;
	struct push p;

	start(&p);
	before = append(&fake[0], 0);
	push_at(&p, NOW + 2000);
	set_clocks(NOW + HOUR);
	append(&fake[0], 0);
	push_at(&p, NOW + HOUR);
	begin_anew(&p);
	push_at(&p, NOW + 9000);
	CHECK(!is_refused(before) && is_refused(NOW + 3000) && is_refused(NOW + HOUR - 1));
	ahead = append(&fake[1], NOW + HOUR + 5);
	push_at(&p, NOW + 10000);
	CHECK(is_refused(ahead - 1) && !is_refused(ahead) && announced() == ahead);
	stop(&p);
}

TEST(clocks_that_were_set_back_by_mistake_cost_only_the_times_that_they_showed)
{
	struct push p;

	start(&p);
	set_clocks(NOW + HOUR);
	append(&fake[0], 0);
	push_at(&p, NOW + HOUR);
	push_at(&p, NOW + 9000);
	CHECK(is_refused(NOW + HOUR / 2));
	push_at(&p, NOW + HOUR + 9000);
	CHECK(is_refused(NOW + 8999) && !is_refused(NOW + HOUR / 2) && p.ahead.range.to == 0);
	stop(&p);
}

TEST(times_after_a_write_by_clocks_that_were_behind_are_refused)
{
	for (int written = 0; written < 2; written++) {
		struct push p;

		start(&p);
		push_at(&p, NOW + 2ull * HOUR);
		begin_anew(&p);
		push_at(&p, NOW + 2ull * HOUR);
		push_at(&p, NOW + HOUR);
		if (written)
			append(&fake[0], 0);
		push_at(&p, NOW + 2ull * HOUR + 9000);
		CHECK_INT(is_refused(NOW + HOUR), written);
		CHECK_INT(leap_take_forward(&p.leap), 0);
		CHECK_INT(is_refused(NOW + 2ull * HOUR), written);
		CHECK(!is_refused(NOW + HOUR / 2) && !is_refused(NOW + 2ull * HOUR + 9000));
		stop(&p);
	}
}

TEST(a_leap_forward_that_corrects_no_known_one_is_told_once)
{
	struct push p;

	start(&p);
	CHECK_INT(leap_take_forward(&p.leap), 0);
	push_at(&p, NOW + HOUR);
	CHECK(leap_take_forward(&p.leap) > HOUR / 2);
	CHECK_INT(leap_take_forward(&p.leap), 0);
	stop(&p);
}

/* Begin again from a checkpoint of p. */
static int resume(struct push *p)
{
	struct buf raw = { 0 };
	struct checkpoint k;
	int code;

	checkpoint_encode(&raw, &(struct checkpoint){ TABLE, p->version, p->published, p->floor, p->chain, 2 });
	CHECK(checkpoint_decode(buf_view(&raw), &k));
	push_end(p);
	*p = (struct push){ .log_only = true, .leaves_no_ops = true };
	code = push_resume(&bench, "t", &k, p);
	free(k.chain);
	buf_fini(&raw);
	return code == 0 ? push_run(&bench, p) : code;
}

TEST(a_checkpoint_is_confirmed_only_for_a_partition_with_writes)
{
	struct push p;

	start(&p);
	append(&fake[0], 0);
	append(&fake[1], 0);
	fake[0].noop[2] = fake[1].noop[2] = true;
	append(&fake[0], 0);
	CHECK_INT(resume(&p), 0);
	CHECK(!p.chain[0].assumed && p.chain[1].assumed && p.confirmed == NOW + 1000);
	check_unbroken(4);
	stop(&p);
}

TEST(an_outdated_checkpoint_causes_no_gap_where_others_have_archived_and_pruned)
{
	struct push p, other = { .snapshot = true };
	char *segment;

	start(&p);
	append(&fake[0], 0);
	CHECK_INT(push_begin(&bench, "t", &other), 0);
	CHECK_INT(push_run(&bench, &other), 0);
	segment = mem_fmt("%s/t/%016x/g/%016x/log/%016x", bench.id, TABLE, 7, 2);
	CHECK_INT(archive_delete(&bench, segment), 0);
	fake[0].trimmed = 2;
	CHECK_INT(resume(&p), 0);
	CHECK(p.chain[0].snapshot == 3 && !p.due && p.confirmed > 0);
	free(segment);
	push_end(&other);
	stop(&p);
}

TEST(a_checkpoint_hides_no_reset_of_an_idle_table)
{
	for (int shorter = 0; shorter < 2; shorter++) {
		struct push p;

		start(&p);
		append(&fake[0], 0);
		CHECK_INT(push_run(&bench, &p), 0);
		if (shorter)
			fake[0].chosen--;
		else
			fake[0].time[2]++;
		CHECK_INT(resume(&p), DDB_EXIT_NEGATIVE);
		stop(&p);
	}
}

CHECK_MAIN(X(a_checkpoint_is_confirmed_only_for_a_partition_with_writes) X(a_checkpoint_hides_no_reset_of_an_idle_table)
	   X(an_outdated_checkpoint_causes_no_gap_where_others_have_archived_and_pruned)
	   X(a_push_that_many_others_have_overtaken_reads_each_entry_once)
	   X(a_leap_forward_that_corrects_no_known_one_is_told_once) X(times_after_a_write_by_clocks_that_were_behind_are_refused)
	   X(the_restorable_time_of_an_idle_table_comes_back_with_the_clocks) X(an_entry_from_before_the_restorable_time_costs_no_restorable_time)
	   X(a_slow_process_that_publishes_a_broken_promise_tears_no_transaction) X(a_slow_process_brings_no_resolved_intent_back)
	   X(a_push_that_has_stood_still_records_no_gap_before_it_has_read_the_archive_again)
	   X(a_transaction_from_before_a_gap_that_turns_up_after_it_is_refused_for_good)
	   X(the_restorable_times_of_an_agent_whose_clock_was_ahead_hide_no_later_ones)
	   X(the_times_at_which_timestamps_were_ahead_are_refused)
	   X(clocks_that_were_set_back_by_mistake_cost_only_the_times_that_they_showed)
	   X(a_first_push_that_is_overtaken_continues_the_other_one) X(a_push_continues_the_log_of_a_first_snapshot_that_failed)
	   X(a_first_snapshot_marks_where_the_log_begins) X(a_snapshot_goes_on_where_a_scan_has_paused)
	   X(an_idle_table_is_complete_until_now_without_an_entry) X(a_backup_is_as_late_as_the_latest_write_of_any_partition)
	   X(no_later_leader_can_write_before_a_final_time) X(a_write_from_when_clocks_were_ahead_can_be_restored_at_once)
	   X(no_time_behind_a_lock_is_complete) X(a_snapshot_is_later_than_the_end_of_the_locks_that_it_hides)
	   X(the_no_op_of_a_backup_causes_no_snapshot) X(a_snapshot_that_meets_a_split_is_taken_again)
	   X(nodes_of_an_earlier_version_are_taken_at_their_word))
