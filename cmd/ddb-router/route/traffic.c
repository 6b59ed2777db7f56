#include "route/traffic.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"
#include "base/metrics.h"

#define OTHERS "(others)" /* no table can have this name */

struct counters {
	UT_hash_handle hh;
	struct bytes name; /* owned */
	unsigned of;       /* index in traffic.table */
	uint64_t used_ms;
	struct metrics_count ended[TRAFFIC_ENDS], us;
};

struct traffic {
	struct counters *by_name;
	struct counters *table[TRAFFIC_TABLES + 1]; /* [TRAFFIC_OTHERS] is not in by_name */
	unsigned n;                                 /* tables that have counters */
	unsigned next;                              /* the next candidate for eviction */
};

static struct counters *counters_new(struct bytes name)
{
	struct counters *c = mem_new(sizeof *c);

	c->name = bytes_copy(name);
	return c;
}

static void counters_free(struct counters *c)
{
	free((void *)(uintptr_t)c->name.p);
	free(c);
}

struct traffic *traffic_new(void)
{
	struct traffic *t = mem_new(sizeof *t);

	t->table[TRAFFIC_OTHERS] = counters_new(BYTES_LIT(OTHERS));
	return t;
}

void traffic_free(struct traffic *t)
{
	if (t == NULL)
		return;
	HASH_CLEAR(hh, t->by_name);
	for (unsigned i = 0; i <= t->n; i++)
		counters_free(t->table[i]);
	free(t);
}

/* Find counters for one more table.  If all are in use, check one table, and evict it if it is idle. */
static unsigned allocate_counters(struct traffic *t, uint64_t now_ms)
{
	struct counters *c;

	if (t->n < TRAFFIC_TABLES)
		return ++t->n;
	t->next = t->next % TRAFFIC_TABLES + 1;
	c = t->table[t->next];
	if (now_ms - c->used_ms < TRAFFIC_IDLE_MS)
		return TRAFFIC_OTHERS;
	HASH_DEL(t->by_name, c);
	counters_free(c);
	return t->next;
}

unsigned traffic_of(struct traffic *t, struct bytes table, uint64_t now_ms)
{
	struct counters *c;
	unsigned i;

	HASH_FIND(hh, t->by_name, table.p, table.n, c);
	if (c == NULL) {
		i = allocate_counters(t, now_ms);
		if (i == TRAFFIC_OTHERS)
			return i;
		c = t->table[i] = counters_new(table);
		c->of = i;
		HASH_ADD_KEYPTR(hh, t->by_name, c->name.p, c->name.n, c);
	}
	c->used_ms = now_ms;
	return c->of;
}

void traffic_ended(struct traffic *t, unsigned of, enum traffic_end end, uint64_t us)
{
	metrics_add(&t->table[of]->ended[end], 1);
	metrics_add(&t->table[of]->us, us);
}

void traffic_metrics(const struct traffic *t, struct buf *out)
{
	static const char *const ends[] = { "2xx", "4xx", "throttled", "5xx" };
	size_t n = (size_t)t->n + 1;
	struct metrics_row *counts = mem_new(n * TRAFFIC_ENDS * sizeof *counts), *times = mem_new(n * sizeof *times);

	for (size_t i = 0; i < n; i++) {
		const struct counters *c = t->table[i];
		int name = (int)c->name.n;

		for (size_t e = 0; e < TRAFFIC_ENDS; e++)
			counts[i * TRAFFIC_ENDS + e] = (struct metrics_row)METRICS_COUNT(
				"ddb_table_requests_total",
				mem_fmt("table=\"%.*s\",status=\"%s\"", name, (const char *)c->name.p, ends[e]),
				"requests answered, by table; a batch or transaction counts for each of its tables",
				&c->ended[e]);
		times[i] = (struct metrics_row)METRICS_TIME("ddb_table_request_seconds_total",
		                                            mem_fmt("table=\"%.*s\"", name, (const char *)c->name.p),
		                                            "total time to answer requests, by table", &c->us);
	}
	metrics_print(counts, n * TRAFFIC_ENDS, out);
	metrics_print(times, n, out);
	for (size_t i = 0; i < n * TRAFFIC_ENDS; i++)
		free((void *)(uintptr_t)counts[i].labels);
	for (size_t i = 0; i < n; i++)
		free((void *)(uintptr_t)times[i].labels);
	free(counts);
	free(times);
}
