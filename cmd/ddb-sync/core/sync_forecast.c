#include "core/sync_forecast.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/mem.h"
#include "cli/figure.h"
#include "core/sync_answer.h"
#include "follow/source.h"

#define OFF_MS_MAX 60000      /* of a sync that is ready */
#define LAG_MS_MAX 5000       /* while it runs, besides the pause of an idle shard */
#define KEYS_MS_MAX 5000      /* for the keys of its journal */
#define SMALL_PAGE_RECORDS 10 /* such a page takes as long as an empty one */
#define LOADED_MS 3000        /* after a larger one */
#define POLL_SAMPLES 200
#define BURST_SAMPLES 200000
#define LISTING_SHARDS 100 /* in a page of DescribeStream */
#define SOURCE_CALLS 3     /* about a table, one after the other */
#define TARGET_CALLS 16
#define KEYS_A_CALL 10   /* of a repair */
#define KEY_CALL_US 5000 /* by so much such a request is slower than an empty page */

static void add_sample(struct sync_pages *p, uint64_t us, uint64_t samples_max)
{
	if (p->n == samples_max)
		*p = (struct sync_pages){ p->n / 2, p->us / 2 };
	p->n++;
	p->us += us;
}

static uint64_t mean_us(struct sync_pages p)
{
	return p.us / MAX(p.n, 1);
}

uint64_t sync_forecast_page(struct sync_latency *l, uint64_t expected_us, struct sync_timed_page p)
{
	if (p.records > SMALL_PAGE_RECORDS) {
		l->loaded_until_ms = p.end_ms + LOADED_MS;
		return expected_us > 0 ? expected_us : p.us;
	}
	add_sample(&l->all, p.us, POLL_SAMPLES);
	if (p.end_ms >= l->loaded_until_ms)
		add_sample(p.in_burst ? &l->bursts : &l->polls, p.us, p.in_burst ? BURST_SAMPLES : POLL_SAMPLES);
	if (l->polls.n + l->bursts.n < POLL_SAMPLES / 2)
		return mean_us(l->all);
	return MAX(mean_us(l->polls), mean_us(l->bursts));
}

/* --- the pause */

/* The pages of a shard follow each other, and the shards of both sides share the readers.  A listing confirms them. */
static uint64_t goal_ms(const struct sync_state *s)
{
	const uint64_t *page_us = s->timing.page_us;
	uint64_t round_us = 0, listing_ms = 0;

	for (size_t i = 0; i < s->tables_n; i++) {
		for (enum sync_side side = 0; side < SYNC_SIDES; side++) {
			const struct shards *shards = &s->tables[i].stream[side].shards;
			uint64_t pages = shards->n / LISTING_SHARDS + 1;

			round_us += shards_count_open(shards) * page_us[side];
			listing_ms = MAX(listing_ms, pages * (page_us[side] / 1000 + 1000 / SOURCE_LISTINGS_MAX));
		}
	}
	round_us = MAX(round_us / s->limits.readers, MAX(page_us[SYNC_SOURCE], page_us[SYNC_TARGET]));
	return SHARDS_APPEAR_MS + CLIENT_STREAM_POLL_MS + SHARDS_EMPTY_PAGES * round_us / 1000 + listing_ms;
}

/* A key is read at the source to compare it, and again to repair it. */
static uint64_t keys_ms(const struct sync_state *s, uint64_t differing)
{
	uint64_t call_us = s->timing.page_us[SYNC_SOURCE] + s->timing.page_us[SYNC_TARGET] + KEY_CALL_US;
	uint64_t calls = (s->journal.keys / KEYS_A_CALL + differing) / KEYS_A_CALL;
	uint64_t limit = s->limits.read_units[SYNC_SOURCE], units = 1;

	for (size_t i = 0; i < s->tables_n; i++)
		units = MAX(units, s->tables[i].item_bytes / SYNC_UNIT_BYTES + 1);
	return MAX(calls * call_us / s->limits.parallel / 1000,
	           limit > 0 ? (s->journal.keys + differing) * units * 1000 / limit : 0);
}

static uint64_t pause_ms(const struct sync_state *s, uint64_t settle_ms)
{
	uint64_t table_us = SOURCE_CALLS * s->timing.page_us[SYNC_SOURCE] +
	                    TARGET_CALLS * s->timing.page_us[SYNC_TARGET];
	uint64_t differing = 0;

	for (size_t i = 0; i < s->tables_n; i++)
		differing += s->tables[i].differing;
	if (differing > 0) /* the keys that were not compared yet are probably like the others */
		differing = s->journal.keys;
	return s->tables_n * table_us / 1000 + settle_ms + (differing > 0 ? 2 : 1) * goal_ms(s) +
	       keys_ms(s, differing) + 2 * s->timing.enabling_ms;
}

/* --- hindrances */

/* Nobody can tell how long a backlog is. */
static char *backlog(const struct sync_state *s, bool running, uint64_t now_ms)
{
	for (const struct sync_table *t = s->tables; t < s->tables + s->tables_n; t++) {
		uint64_t lag_ms = now_ms - MIN(t->applied_ms, now_ms);
		uint64_t idle_ms = shards_idle_ms_max(shards_count_open(&t->stream[SYNC_SOURCE].shards));

		if (lag_ms > (running ? LAG_MS_MAX + idle_ms : OFF_MS_MAX))
			return mem_fmt("%s: the target lags by %s; %s", t->name[SYNC_TARGET],
			               figure_seconds(lag_ms / 1000).text,
			               running ? "wait, or raise its capacity or the limits of the sync"
			                       : "resume the sync");
	}
	return NULL;
}

/* With one of these, a cut-over fails, or takes an unknown time. */
static char *grave_hindrance(const struct sync_state *s, bool running, uint64_t now_ms)
{
	if (s->phase >= SYNC_ENDED)
		return mem_str("the sync in this direction has ended with a cut-over");
	if (s->disabling)
		return mem_str("a cut-over has begun to disable the source's streams; --cut-over finishes it");
	if (s->gap)
		return mem_str("the stream has lost changes; run the sync with --repair");
	if (s->phase < SYNC_FOLLOW)
		return mem_fmt("the %s is not complete", sync_phase_names[s->phase]);
	for (const struct sync_table *t = s->tables; t < s->tables + s->tables_n; t++) {
		if (t->obstacle != NULL)
			return mem_fmt("%s: %s", t->name[SYNC_TARGET], t->obstacle);
		if (t->refused > 0)
			return mem_fmt("%s: the target has rejected items; fix them, and run --repair",
			               t->name[SYNC_TARGET]);
	}
	if (s->journal.incomplete)
		return mem_str("other writers may have changed the target unnoticed, so a cut-over would have to "
		               "compare all items; run --repair to do that in advance");
	return backlog(s, running, now_ms);
}

static char *slight_hindrance(const struct sync_state *s)
{
	for (const struct sync_table *t = s->tables; t < s->tables + s->tables_n; t++)
		if (t->differing > 0)
			return mem_fmt("%s: others have changed %" PRIu64
			               " item%s of the target; --repair undoes that, and so would a cut-over",
			               t->name[SYNC_TARGET], t->differing, t->differing == 1 ? "" : "s");
	if (keys_ms(s, 0) > KEYS_MS_MAX)
		return mem_fmt("%" PRIu64 " changed keys are not compared yet; keep the sync running", s->journal.keys);
	if (s->timing.page_us[SYNC_SOURCE] == 0)
		return mem_str("the source's stream has not been read yet; keep the sync running");
	return NULL;
}

struct sync_forecast sync_forecast(const struct sync_state *s, bool running, uint64_t settle_ms, uint64_t now_ms)
{
	char *grave = grave_hindrance(s, running, now_ms);

	if (grave != NULL)
		return (struct sync_forecast){ .hindrance = grave };
	return (struct sync_forecast){ slight_hindrance(s), pause_ms(s, settle_ms) };
}
