#include "links/delivery.h"

#include <stdlib.h>

#include "base/mem.h"
#include "data/item_version.h"
#include "proto/entry.h"

#define WRITES_MAX 8                 /* under way */
#define WRITE_BYTES_MAX (256u << 10) /* the row that reaches it is the last */
#define LOCKED_MS 20                 /* the pause before locked rows are sent again */

struct row {
	struct bytes raw;
	struct msg_global_row m;
	bool again;
};

struct write {
	struct ask ask;
	struct delivery *d;
	size_t first, n; /* its rows */
	bool ahead;      /* it is a global_write_ahead */
};

/* It goes through its rows in passes.  A pass keeps only the rows that must be sent again. */
struct delivery {
	const struct source *source;
	struct retry *retry;
	bool of_fill, failed;
	bool moved; /* this pass has sent a row to the wrong partition, or in the wrong message */
	bool only_locked;
	bool ahead; /* a leader has found a row far ahead, and needs to know peer_wall */
	uint64_t peer_wall;
	struct bytes page; /* owned */
	struct row *row;   /* ascending, each key once; they point into page */
	size_t n, sent, open;
	uint64_t pass_at;
	struct write write[WRITES_MAX];
};

/* --- rows --------------------------------------------------------------------------------------------------------- */

static struct item_version version_of(const struct msg_global_row *m)
{
	return (struct item_version){ m->time, m->region, m->item.n == 0 };
}

static int by_key_newest_first(const void *pa, const void *pb)
{
	const struct row *a = pa, *b = pb;
	int c = bytes_cmp(a->m.key, b->m.key);

	return c != 0 ? c : item_version_cmp(version_of(&b->m), version_of(&a->m));
}

static void drop_rows(struct delivery *d)
{
	d->source->sink->shared->peers->held -= d->page.n;
	free((void *)d->page.p);
	free(d->row);
}

static bool take_rows(struct delivery *d, struct bytes list)
{
	struct bytes rest, raw;
	size_t n = 0;

	for (rest = list; msg_list_next(&rest, &raw);)
		n++;
	d->page = bytes_copy(list);
	d->source->sink->shared->peers->held += list.n;
	d->row = mem_new(n * sizeof *d->row);
	d->n = d->sent = 0;
	rest = d->page;
	for (struct row *r = d->row; r < d->row + n; r++)
		if (!msg_list_next(&rest, &r->raw) || !msg_get_global_row(r->raw, &r->m, MSG_VERSION))
			return false;
	qsort(d->row, n, sizeof *d->row, by_key_newest_first);
	for (size_t i = 0; i < n; i++)
		if (d->n == 0 || !bytes_eq(d->row[i].m.key, d->row[d->n - 1].m.key))
			d->row[d->n++] = d->row[i];
	return rest.n == 0;
}

static void begin_next_pass(struct delivery *d)
{
	struct buf again = { 0 };

	for (size_t i = 0; i < d->n; i++)
		if (d->row[i].again)
			buf_lenbytes(&again, d->row[i].raw);
	drop_rows(d);
	take_rows(d, buf_view(&again));
	buf_fini(&again);
	d->only_locked = !d->moved;
	d->pass_at = sink_now(d->source->sink) + (d->moved ? 0 : LOCKED_MS);
	d->moved = false;
}

/* --- writes ------------------------------------------------------------------------------------------------------- */

static void count_applied(const struct delivery *d, const struct row *r, uint64_t wall_us)
{
	struct sink_shared *shared = d->source->sink->shared;

	metrics_add(&shared->applied, 1);
	if (!d->of_fill)
		metrics_observe(&shared->latency_us, wall_us > r->m.written ? wall_us - r->m.written : 0);
}

static void take_ahead(struct write *w, struct row *r)
{
	struct delivery *d = w->d;

	if (!w->ahead && d->peer_wall != 0) {
		d->ahead = d->moved = r->again = true;
		return;
	}
	d->failed = true;
	retry_fail(d->retry, sink_now(d->source->sink), "the writes of region %.*s wait, because %s",
	           BYTES_ARG(d->source->region),
	           w->ahead ? "its clocks are far ahead of this region's; set the clocks of both regions right"
	                    : "their times are far ahead of this region's clocks; set the clocks of both regions "
	                      "right, and upgrade ddb in that one");
}

/* The first row's key has led the write to its group, so that row is never elsewhere. */
static void take_outcomes(struct write *w, struct bytes outcomes, uint64_t wall_us)
{
	struct delivery *d = w->d;
	struct sink *sink = d->source->sink;

	for (size_t i = 0; i < w->n && !d->failed; i++) {
		struct row *r = &d->row[w->first + i];

		if (outcomes.p[i] == MSG_ROW_APPLIED) {
			count_applied(d, r, wall_us);
		} else if (outcomes.p[i] == MSG_ROW_OBSOLETE) {
			metrics_add(&sink->shared->obsolete, 1);
		} else if (outcomes.p[i] == MSG_ROW_LOCKED) {
			metrics_add(&sink->shared->locked, !d->only_locked);
			r->again = true;
		} else if (outcomes.p[i] == MSG_ROW_ELSEWHERE && i > 0) {
			d->moved = r->again = true;
		} else if (outcomes.p[i] == MSG_ROW_AHEAD) {
			take_ahead(w, r);
		} else {
			d->failed = true;
			retry_fail(d->retry, sink_now(sink), "a node's answer to a replicated write is malformed");
		}
	}
}

static void on_written(void *arg, const struct msg_global_told *told)
{
	struct write *w = arg;
	struct delivery *d = w->d;
	struct sink *sink = d->source->sink;
	const struct env *env = &sink->shared->calls->env;
	struct msg_global_written m;

	d->open--;
	sink_wake(sink);
	if (told->result == RESULT_OK && msg_get_global_written(told->body, &m, MSG_VERSION) && m.outcomes.n == w->n) {
		if (!d->of_fill && m.units > 0)
			env->consumed(env->ctx, &sink->table, &m);
		take_outcomes(w, m.outcomes, env->wall_us(env->ctx));
	} else if (!d->failed && w->ahead && told->result == RESULT_NOT_SUPPORTED) {
		d->failed = true;
		retry_fail(d->retry, sink_now(sink),
		           "the writes of region %.*s wait, because their times are far ahead of this region's clocks; "
		           "set the clocks of both regions right, and upgrade the nodes of this one",
		           BYTES_ARG(d->source->region));
	} else if (!d->failed) {
		d->failed = true;
		retry_refused(d->retry, sink_now(sink), "cannot apply the writes of", d->source->region, told);
	}
}

/*
 * The next rows, as far as they are in one partition.  If the map is wrong or missing, the leader says which are not.
 */
static void send_write(struct delivery *d, struct write *w)
{
	const struct sink *sink = d->source->sink;
	struct bytes key = d->row[d->sent].m.key;
	const struct route_part *p = routes_part(routes_table(&sink->shared->local->routes, sink->table.name), key);
	struct msg_region_request m = {
		sink->table.name, sink->joined, sink->indexes,
		d->of_fill,       key,          d->ahead ? MSG_global_write_ahead : MSG_global_write,
		BYTES_NONE
	};
	struct buf rows = { 0 }, body = { 0 };

	*w = (struct write){ .ask = { .done = on_written, .arg = w }, .d = d, .first = d->sent, .ahead = d->ahead };
	do {
		buf_lenbytes(&rows, d->row[d->sent++].raw);
	} while (++w->n < ENTRY_OPS_MAX && rows.n < WRITE_BYTES_MAX && d->sent < d->n &&
	         (p == NULL || p->high.n == 0 || bytes_cmp(d->row[d->sent].m.key, p->high) < 0));
	if (w->ahead)
		msg_put_global_write_ahead(&body, &(struct msg_global_write_ahead){ buf_view(&rows), d->peer_wall },
		                           MSG_VERSION);
	else
		msg_put_global_write(&body, &(struct msg_global_write){ .rows = buf_view(&rows) }, MSG_VERSION);
	m.body = buf_view(&body);
	d->open++;
	local_ask(sink->shared->local, &w->ask, &m);
	buf_fini(&body);
	buf_fini(&rows);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

struct delivery *delivery_new(const struct source *source, struct retry *retry, struct bytes rows, bool of_fill,
                              uint64_t peer_wall)
{
	struct delivery *d = mem_new(sizeof *d);

	d->source = source;
	d->retry = retry;
	d->of_fill = of_fill;
	d->peer_wall = peer_wall;
	if (take_rows(d, rows))
		return d;
	delivery_free(d);
	return NULL;
}

void delivery_free(struct delivery *d)
{
	if (d == NULL)
		return;
	for (size_t i = 0; i < WRITES_MAX; i++)
		ask_cancel(&d->write[i].ask);
	drop_rows(d);
	free(d);
}

enum delivery_state delivery_step(struct delivery *d)
{
	if (d->failed)
		return DELIVERY_FAILED;
	if (d->sent == d->n && d->open == 0)
		begin_next_pass(d);
	if (d->n == 0)
		return DELIVERY_DONE;
	if (sink_reached(d->source->sink, d->pass_at))
		for (struct write *w = d->write; w < d->write + WRITES_MAX && d->sent < d->n; w++)
			if (!ask_is_open(&w->ask))
				send_write(d, w);
	return d->only_locked ? DELIVERY_LOCKED : DELIVERY_WRITING;
}
