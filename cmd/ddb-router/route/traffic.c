#include "route/traffic.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

#define OTHERS "(others)" /* no table can have this name */

enum { TOTAL_US = TRAFFIC_ENDS, READ_HALVES, WRITE_HALVES, SCANNED, RETURNED, COUNTERS };

struct counters {
	UT_hash_handle hh;
	struct bytes name; /* owned */
	unsigned of;       /* index in traffic.table */
	uint64_t used_ms;
	uint64_t v[COUNTERS]; /* the first ones by enum traffic_end */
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
	if (now_ms < c->used_ms + TRAFFIC_IDLE_MS)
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
	t->table[of]->v[end]++;
	t->table[of]->v[TOTAL_US] += us;
}

void traffic_consumed(struct traffic *t, unsigned of, const struct traffic_cost *cost)
{
	uint64_t *v = t->table[of]->v;

	v[cost->write ? WRITE_HALVES : READ_HALVES] += cost->half_units;
	v[SCANNED] += cost->scanned;
	v[RETURNED] += cost->returned;
}

/* clang-format off */
static const struct family {
	const char *name, *help;
	size_t first; /* counter */
	double unit;
	int decimals;
	const char *labels[TRAFFIC_ENDS]; /* of each of its counters, behind that of the table */
} families[] = {
	{ "ddb_table_requests_total", "requests answered, by table; a batch or transaction counts for each of its tables",
	  TRAFFIC_2XX, 1, 0, { ",status=\"2xx\"", ",status=\"4xx\"", ",status=\"throttled\"", ",status=\"5xx\"" } },
	{ "ddb_table_request_seconds_total", "total time to answer requests, by table",
	  TOTAL_US, 1e-6, 6, { "" } },
	{ "ddb_table_consumed_units_total", "capacity units consumed in a table and its indexes",
	  READ_HALVES, 0.5, 1, { ",kind=\"read\"", ",kind=\"write\"" } },
	{ "ddb_table_scanned_items_total", "items that queries and scans have read",
	  SCANNED, 1, 0, { "" } },
	{ "ddb_table_returned_items_total", "items that have passed the filters of queries and scans",
	  RETURNED, 1, 0, { "" } },
};
/* clang-format on */

static void print_counters(const struct family *f, const struct counters *c, struct buf *out)
{
	for (size_t i = 0; i < ARRAY_LEN(f->labels) && f->labels[i] != NULL; i++)
		buf_fmt(out, "%s{table=\"%.*s\"%s} %.*f\n", f->name, BYTES_ARG(c->name), f->labels[i], f->decimals,
		        (double)c->v[f->first + i] * f->unit);
}

void traffic_metrics(const struct traffic *t, struct buf *out)
{
	for (const struct family *f = families; f < families + ARRAY_LEN(families); f++) {
		buf_fmt(out, "# HELP %s %s\n# TYPE %s counter\n", f->name, f->help, f->name);
		for (unsigned i = 0; i <= t->n; i++)
			print_counters(f, t->table[i], out);
	}
}
