#include "route/route_renew.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "route/route.h"

#define AGAIN_MS 50  /* memds gets a change at about the time of this router */
#define SWEEP_MS 250 /* a new autoadmin has sent its map to memds by then */

/* There is at most one for each cached table, and one for each lookup. */
struct due {
	UT_hash_handle hh;
	struct route_renew *w;
	uint64_t version;
	char name[];
};

struct route_renew {
	struct router *r;
	struct due *waiting; /* uthash by name, oldest first */
	unsigned asking;
	uv_timer_t timer;
	bool stopped;
};

static void ask_more(struct route_renew *w);

static void on_timer(uv_timer_t *t)
{
	ask_more(t->data);
}

static void ask_in(struct route_renew *w, uint64_t ms)
{
	if (!w->stopped && !uv_is_active((uv_handle_t *)&w->timer))
		uv_timer_start(&w->timer, on_timer, ms, 0);
}

static void add_due(struct route_renew *w, struct bytes name, uint64_t version)
{
	struct due *d;

	HASH_FIND(hh, w->waiting, name.p, name.n, d);
	if (d == NULL) {
		d = mem_new(sizeof *d + name.n + 1);
		d->w = w;
		memcpy(d->name, name.p, name.n);
		HASH_ADD_KEYPTR(hh, w->waiting, d->name, name.n, d);
	}
	d->version = version > d->version ? version : d->version;
}

static void on_fetched(void *arg, enum result result, struct route_table *t)
{
	struct due *d = arg;
	struct route_renew *w = d->w;

	w->asking--;
	if (result == RESULT_UNAVAILABLE || (t != NULL && t->version < d->version)) {
		add_due(w, bytes_str(d->name), d->version);
		ask_in(w, AGAIN_MS);
	} else if (w->waiting != NULL) {
		ask_in(w, 0);
	}
	free(d);
}

static void ask_more(struct route_renew *w)
{
	for (unsigned n = HASH_COUNT(w->waiting); n > 0 && w->asking < ROUTE_RENEW_AT_ONCE; n--) {
		struct due *d = w->waiting;

		HASH_DEL(w->waiting, d);
		w->asking++;
		route_fetch(w->r, bytes_str(d->name), BYTES_NONE, on_fetched, d);
	}
}

void route_renew_table(struct route_renew *w, struct bytes name, uint64_t version)
{
	struct route_table *t;

	HASH_FIND(hh, w->r->tables, name.p, name.n, t);
	if (t == NULL || t->version >= version)
		return;
	add_due(w, name, version);
	ask_in(w, 0);
}

void route_renew_all(struct route_renew *w)
{
	for (const struct route_table *t = w->r->tables; t != NULL; t = t->hh.next)
		add_due(w, t->table.name, 0);
	if (w->waiting != NULL)
		ask_in(w, SWEEP_MS);
}

struct route_renew *route_renew_new(struct router *r)
{
	struct route_renew *w = mem_new(sizeof *w);

	w->r = r;
	uv_timer_init(r->loop, &w->timer);
	w->timer.data = w;
	return w;
}

void route_renew_stop(struct route_renew *w)
{
	if (w == NULL)
		return;
	w->stopped = true;
	uv_close((uv_handle_t *)&w->timer, NULL);
}

void route_renew_free(struct route_renew *w)
{
	struct due *d, *next;

	if (w == NULL)
		return;
	HASH_ITER(hh, w->waiting, d, next) {
		HASH_DEL(w->waiting, d);
		free(d);
	}
	free(w);
}
