#include "full.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"

static const struct {
	const char *what, *advice;
} shortages[FULL_OF_N] = {
	[FULL_OF_CONNECTIONS] = { "connections",
	                          "it closes idle connections or refuses new ones; find the client that opens so many, "
	                          "or raise --connections and `ulimit -n`" },
	[FULL_OF_ANSWERS] = { "memory for answers",
	                      "it refuses large reads or drops clients that do not read; find the clients that read "
	                      "slowly, or raise --answer-memory" },
	[FULL_OF_REQUESTS] = { "memory for requests",
	                       "it refuses large requests; find the clients that send slowly, or raise "
	                       "--request-memory" },
};

void full_init(struct full *f, const struct router *r, const struct listen *servers, const struct http_budget *budget,
               const char *home, unsigned number)
{
	*f = (struct full){ .r = r, .servers = servers, .budget = budget };
	snprintf(f->name, sizeof f->name, number == 1 && r->board == NULL ? "router" : "router-%u", number);
	f->trouble = (struct trouble){ .kind = "router", .home = home, .process = f->name };
}

/* A shortage begins with its first victim.  While it is `near`, the next client may be another. */
static void update(struct full *f, enum full_of of, uint64_t victims, bool near, uint64_t now_ms)
{
	struct full_shortage *s = &f->of[of];
	bool lasts;

	if (victims != s->victims)
		s->until_ms = now_ms + FULL_CALM_MS;
	s->victims = victims;
	lasts = now_ms < s->until_ms || (s->lasts && near);
	if (lasts && !s->lasts)
		log_warn("short of %s: %s", shortages[of].what, shortages[of].advice);
	else if (s->lasts && !lasts)
		log_info("no longer short of %s", shortages[of].what);
	s->lasts = lasts;
}

/* Empty if the router is not full; else it ends in a 0. */
static void describe(const struct full *f, struct buf *text)
{
	for (enum full_of of = 0; of < FULL_OF_N; of++) {
		if (!f->of[of].lasts)
			continue;
		if (text->n == 0) {
			char *source = trouble_source(f->trouble.home);

			buf_fmt(text, "%s of %s is full", f->name, source);
			free(source);
		}
		buf_fmt(text, ".  It is short of %s: %s", shortages[of].what, shortages[of].advice);
	}
	if (text->n > 0)
		buf_u8(text, 0);
}

void full_tick(struct full *f, uint64_t now_ms)
{
	const struct router_metrics *m = &f->r->metrics;
	const struct http_budget *b = f->budget;
	struct buf text = { 0 };

	update(f, FULL_OF_CONNECTIONS, b->displaced + listen_counts(f->servers).full, listen_crowded(f->servers),
	       now_ms);
	update(f, FULL_OF_ANSWERS, b->dropped + m->memory_refused.v + m->memory_shortened.v,
	       !http_budget_below(b, HTTP_BUDGET_BATCHES), now_ms);
	update(f, FULL_OF_REQUESTS, b->refused, b->requests > b->requests_max - b->requests_max / 10, now_ms);
	describe(f, &text);
	trouble_tell(&f->trouble, f->r->autoadmin, text.n > 0 ? (const char *)text.p : NULL);
	buf_fini(&text);
}

void full_metrics(const struct full *f, struct buf *out)
{
	const struct http_budget *b = f->budget;
	const struct metrics_gauge connections = { f->of[FULL_OF_CONNECTIONS].lasts };
	const struct metrics_gauge answers = { f->of[FULL_OF_ANSWERS].lasts };
	const struct metrics_gauge requests = { f->of[FULL_OF_REQUESTS].lasts };
	const struct metrics_gauge answer_bytes = { (int64_t)http_budget_answers(b) };
	const struct metrics_gauge request_bytes = { (int64_t)b->requests };
	const struct metrics_count displaced = { b->displaced }, dropped = { b->dropped }, refused = { b->refused };
	const struct metrics_row rows[] = {
		METRICS_GAUGE("ddb_router_full", "of=\"connections\"", "1: clients must give way for lack of this",
		              &connections),
		METRICS_GAUGE("ddb_router_full", "of=\"answers\"", NULL, &answers),
		METRICS_GAUGE("ddb_router_full", "of=\"requests\"", NULL, &requests),
		METRICS_GAUGE("ddb_http_memory_bytes", "of=\"answers\"",
		              "in use of --answer-memory and --request-memory", &answer_bytes),
		METRICS_GAUGE("ddb_http_memory_bytes", "of=\"requests\"", NULL, &request_bytes),
		METRICS_COUNT("ddb_http_evicted_total", "for=\"connections\"",
		              "connections that were closed to make room", &displaced),
		METRICS_COUNT("ddb_http_evicted_total", "for=\"answers\"", NULL, &dropped),
		METRICS_COUNT("ddb_http_evicted_total", "for=\"requests\"", NULL, &refused),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
}
