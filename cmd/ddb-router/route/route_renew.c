#include "route/route_renew.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "route/route.h"

#define AGAIN_MS 50   /* memds gets a change at about the time of this router */
#define DOUBT_MS 1000 /* a lookup that was under way has been answered by then */
#define SWEEP_MS 250  /* a new autoadmin has sent its map to memds by then */

struct due {
	UT_hash_handle hh;
	struct route_renew *w;
	uint64_t version;
	uint64_t at; /* of a doubt: when to look at the cache again */
	char name[];
};

struct route_renew {
	struct router *r;
	struct due *waiting; /* uthash by name, oldest first */
	struct due *doubts;  /* the same, of tables that were not cached: a lookup may yet bring the old version */
	unsigned asking;
	uv_timer_t timer, doubt_timer;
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

/* The table goes to the end of the list. */
static void add_due(struct route_renew *w, struct due **list, struct bytes name, uint64_t version)
{
	struct due *d;

	HASH_FIND(hh, *list, name.p, name.n, d);
	if (d != NULL) {
		HASH_DEL(*list, d);
	} else {
		d = mem_new(sizeof *d + name.n + 1);
		d->w = w;
		memcpy(d->name, name.p, name.n);
	}
	d->version = version > d->version ? version : d->version;
	d->at = uv_now(w->r->loop) + DOUBT_MS;
	HASH_ADD_KEYPTR(hh, *list, d->name, name.n, d);
}

static void on_fetched(void *arg, enum result result, struct route_table *t)
{
	struct due *d = arg;
	struct route_renew *w = d->w;

	w->asking--;
	if (result == RESULT_UNAVAILABLE || (t != NULL && t->version < d->version)) {
		add_due(w, &w->waiting, bytes_str(d->name), d->version);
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

/* False: the table is not cached. */
static bool renew_if_older(struct route_renew *w, struct bytes name, uint64_t version)
{
	struct route_table *t;

	HASH_FIND(hh, w->r->tables, name.p, name.n, t);
	if (t != NULL && t->version < version) {
		add_due(w, &w->waiting, name, version);
		ask_in(w, 0);
	}
	return t != NULL;
}

static void settle_doubts(uv_timer_t *t)
{
	struct route_renew *w = t->data;
	uint64_t now = uv_now(t->loop);
	struct due *d;

	while ((d = w->doubts) != NULL && d->at <= now) {
		HASH_DEL(w->doubts, d);
		renew_if_older(w, bytes_str(d->name), d->version);
		free(d);
	}
	if (d != NULL)
		uv_timer_start(t, settle_doubts, d->at - now, 0);
}

void route_renew_table(struct route_renew *w, struct bytes name, uint64_t version)
{
	if (renew_if_older(w, name, version) || HASH_COUNT(w->doubts) == ROUTER_TABLES_MAX)
		return;
	add_due(w, &w->doubts, name, version);
	settle_doubts(&w->doubt_timer);
}

void route_renew_all(struct route_renew *w)
{
	for (const struct route_table *t = w->r->tables; t != NULL; t = t->hh.next)
		add_due(w, &w->waiting, t->table.name, 0);
	if (w->waiting != NULL)
		ask_in(w, SWEEP_MS);
}

struct route_renew *route_renew_new(struct router *r)
{
	struct route_renew *w = mem_new(sizeof *w);

	w->r = r;
	uv_timer_init(r->loop, &w->timer);
	uv_timer_init(r->loop, &w->doubt_timer);
	w->timer.data = w->doubt_timer.data = w;
	return w;
}

void route_renew_stop(struct route_renew *w)
{
	if (w == NULL)
		return;
	w->stopped = true;
	uv_close((uv_handle_t *)&w->timer, NULL);
	uv_close((uv_handle_t *)&w->doubt_timer, NULL);
}

static void free_list(struct due *list)
{
	struct due *d, *next;

	HASH_ITER(hh, list, d, next) {
		HASH_DEL(list, d);
		free(d);
	}
}

void route_renew_free(struct route_renew *w)
{
	if (w == NULL)
		return;
	free_list(w->waiting);
	free_list(w->doubts);
	free(w);
}
