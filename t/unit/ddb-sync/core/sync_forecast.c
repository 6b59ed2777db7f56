/* ddb sync: a state that watches its target, whether it is ready, and the pause to expect. */
#include "cmd/ddb-sync/core/sync_forecast.h"

#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"
#include "check.h"
#include "cmd/ddb-sync/core/sync_pace.h"
#include "golden.h"

#define GOLDEN "t/golden/sync-state-v1-watching.json"
#define NOW_MS 1798588428000

/* `without` names a member that is to be unknown, or is NULL. */
static struct sync_state golden_state(const char *without)
{
	struct sync_state s = { .tables = NULL };
	struct buf text = { 0 };

	if (file_read(GOLDEN, &text) != 0)
		abort();
	if (without != NULL)
		*(char *)memmem(text.p, text.n, without, strlen(without)) = 'x';
	if (sync_state_read(&s, buf_view(&text)) != NULL)
		abort();
	buf_fini(&text);
	return s;
}

static void test_state_is_read_and_written(void)
{
	struct sync_state s = golden_state(NULL);
	struct buf text = { 0 };

	sync_state_write(&s, &text);
	CHECK(golden_same(GOLDEN, &text) && sync_state_is_watching(&s));
	sync_state_reverse(&s);
	CHECK(s.limits.read_units[SYNC_SOURCE] == 0 && s.limits.read_units[SYNC_TARGET] == 200 &&
	      !s.tables[0].own_stream);
	buf_fini(&text);
	sync_state_fini(&s);
}

static void test_state_that_has_not_watched_needs_a_verify(void)
{
	struct sync_state older = golden_state("JournalStart"), unmarked = golden_state("Back");

	CHECK(older.journal.incomplete && unmarked.journal.incomplete);
	sync_state_fini(&older);
	sync_state_fini(&unmarked);
}

static bool says(const struct sync_state *s, uint64_t now_ms, const char *words, bool knows_pause)
{
	struct sync_forecast f = sync_forecast(s, true, 10000, now_ms);
	bool ok = strstr(f.hindrance != NULL ? f.hindrance : "READY", words) != NULL && (f.pause_ms > 0) == knows_pause;

	free(f.hindrance);
	return ok;
}

static void test_each_hindrance_is_named(void)
{
	struct sync_state blocked = golden_state(NULL), s = golden_state("Obstacle");

	CHECK(says(&blocked, NOW_MS, "orders2: an index", false));
	CHECK(says(&s, NOW_MS, "has rejected items", false));
	s.tables[0].refused = 0;
	CHECK(says(&s, NOW_MS, "others have changed 2 items", true));
	s.tables[0].differing = 0;
	CHECK(says(&s, NOW_MS, "READY", true));
	CHECK(says(&s, NOW_MS + 9000, "lags by 10s", false));
	s.journal.keys = 2000; /* ten seconds of read units */
	CHECK(says(&s, NOW_MS, "2000 changed keys", true));
	s.journal.incomplete = true;
	CHECK(says(&s, NOW_MS, "compare all items", false));
	s.phase = SYNC_COPY;
	CHECK(says(&s, NOW_MS, "the copy is not complete", false));
	sync_state_fini(&blocked);
	sync_state_fini(&s);
}

static uint64_t pause_s(size_t shards, uint64_t readers)
{
	struct sync_state s = golden_state("Obstacle");
	uint64_t ms;

	s.tables[0].refused = s.tables[0].differing = 0;
	s.limits.readers = readers;
	for (size_t i = 1; i < shards; i++) {
		char *id = mem_fmt("shard-%zu", i);

		shards_add(&s.tables[0].stream[SYNC_SOURCE].shards, bytes_str(id), BYTES_NONE);
		free(id);
	}
	ms = sync_forecast(&s, true, 10000, NOW_MS).pause_ms;
	sync_state_fini(&s);
	return ms / 1000;
}

/* 100 pages of 30 ms take 3 s. */
static void test_pause_grows_only_with_more_shards_than_readers(void)
{
	CHECK_INT(pause_s(1, 128), 14);
	CHECK_INT(pause_s(32, 128), 14);
	CHECK_INT(pause_s(32, 8), 14 + 3 * 3);
	CHECK_INT(pause_s(1000, 128), 36);
}

#define PAGE(...) ((struct sync_timed_page){ __VA_ARGS__ })

static void test_large_page_keeps_the_time_of_an_earlier_run(void)
{
	struct sync_latency l = { .polls.n = 0 };

	CHECK_INT(sync_forecast_page(&l, 30000, PAGE(900000, 1000, true, 0)), 30000);
	CHECK_INT(sync_forecast_page(&l, 30000, PAGE(40000, 0, true, 0)), 40000);
}

static void test_quick_polls_do_not_hide_slow_bursts(void)
{
	struct sync_latency l = { .polls.n = 0 };
	uint64_t us = sync_forecast_page(&l, 0, PAGE(50000, 0, true, 0));

	for (int i = 0; i < 5000; i++)
		us = sync_forecast_page(&l, 0, PAGE(30000, 0, false, 0));
	CHECK_INT(us, 50000);
	for (int i = 0; i < 1000; i++)
		us = sync_forecast_page(&l, 0, PAGE(90000, 0, false, 0));
	CHECK(us > 89000);
}

static void test_pages_beside_many_writes_count_only_without_others(void)
{
	struct sync_latency busy = { .polls.n = 0 }, once_idle = busy;

	for (int i = 0; i < 500; i++)
		sync_forecast_page(&once_idle, 30000, PAGE(30000, 0, false, 0));
	for (uint64_t ms = 1000; ms < 60000; ms += 100) {
		size_t records = ms % 1000 == 0 ? 1000 : 0;

		CHECK_INT(sync_forecast_page(&once_idle, 30000, PAGE(250000, records, ms % 300 == 0, ms)), 30000);
		CHECK_INT(sync_forecast_page(&busy, 0, PAGE(250000, records, ms % 300 == 0, ms)), 250000);
	}
	CHECK(sync_forecast_page(&once_idle, 30000, PAGE(250000, 0, false, 70000)) > 30000);
}

static void test_readers_are_many_only_while_pages_are_small(void)
{
	struct sync_pace p = SYNC_PACE_INIT;

	for (int i = 0; i < 6; i++)
		sync_pace_read(&p, 0, 8, 128);
	CHECK_INT(p.readers, 128);
	for (int i = 0; i < 6; i++)
		sync_pace_read(&p, p.readers << 20, 8, 128);
	CHECK_INT(p.readers, 8);
}

CHECK_MAIN(X(state_is_read_and_written) X(state_that_has_not_watched_needs_a_verify) X(each_hindrance_is_named)
           X(pause_grows_only_with_more_shards_than_readers) X(quick_polls_do_not_hide_slow_bursts)
           X(pages_beside_many_writes_count_only_without_others)
           X(large_page_keeps_the_time_of_an_earlier_run)
           X(readers_are_many_only_while_pages_are_small))
