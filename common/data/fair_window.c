#include "data/fair_window.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>
#include <uthash.h>

#include "base/mem.h"

#define LEAD_BYTES_MAX ((uint64_t)8 << 20) /* how much of its past writes is held against a table */
#define QUIET_PARTS 8
#define IDLE_FLOWS_MIN 16

struct fair_window_flow {
	uint64_t table;
	size_t in_flight_bytes, waiting_bytes;
	uint64_t virtual_time; /* grows with its bytes; the lowest goes first */
	uint64_t moved_us;     /* when a write has last ended, or the first has begun */
	uint64_t not_before_us;
	TAILQ_HEAD(, fair_window_item) items;
	bool busy;
	TAILQ_ENTRY(fair_window_flow) link;
	UT_hash_handle hh;
};

void fair_window_init(struct fair_window *w, size_t bytes, uint64_t stuck_us)
{
	*w = (struct fair_window){ .bytes = bytes, .stuck_us = stuck_us };
	TAILQ_INIT(&w->busy);
}

void fair_window_fini(struct fair_window *w)
{
	struct fair_window_flow *f = w->by_table, *next;

	HASH_CLEAR(hh, w->by_table);
	for (; f != NULL; f = next) {
		next = f->hh.next;
		free(f);
	}
}

/* --- flows -------------------------------------------------------------------------------------------------------- */

static unsigned hash_of(uint64_t table) /* cheap, because every write looks up its table */
{
	return (unsigned)(table * 0x9e3779b97f4a7c15u >> 32);
}

static struct fair_window_flow *find_flow(const struct fair_window *w, uint64_t table)
{
	struct fair_window_flow *f;

	HASH_FIND_BYHASHVALUE(hh, w->by_table, &table, sizeof table, hash_of(table), f);
	return f;
}

/* Idle flows stay for a while, so that a lone client's writes allocate nothing. */
static void free_idle_flows(struct fair_window *w, uint64_t now_us)
{
	struct fair_window_flow *f, *next;

	HASH_ITER(hh, w->by_table, f, next)
		if (!f->busy && f->in_flight_bytes == 0 && f->not_before_us <= now_us) {
			HASH_DEL(w->by_table, f);
			free(f);
		}
	w->sweep_at = 2 * (size_t)HASH_COUNT(w->by_table) + IDLE_FLOWS_MIN;
}

static struct fair_window_flow *get_flow(struct fair_window *w, uint64_t table, uint64_t now_us)
{
	struct fair_window_flow *f = find_flow(w, table);

	if (f != NULL)
		return f;
	if (HASH_COUNT(w->by_table) >= w->sweep_at)
		free_idle_flows(w, now_us);
	f = mem_new(sizeof *f);
	f->table = table;
	TAILQ_INIT(&f->items);
	HASH_ADD_BYHASHVALUE(hh, w->by_table, table, sizeof f->table, hash_of(table), f);
	return f;
}

static bool is_light(const struct fair_window_flow *f, size_t more_bytes)
{
	return f->in_flight_bytes + more_bytes <= FAIR_WINDOW_LIGHT_BYTES;
}

static void update_busy(struct fair_window *w, struct fair_window_flow *f)
{
	bool busy = !is_light(f, 0) || !TAILQ_EMPTY(&f->items);

	if (busy && !f->busy) {
		TAILQ_INSERT_TAIL(&w->busy, f, link);
		w->busy_n++;
	} else if (!busy && f->busy) {
		TAILQ_REMOVE(&w->busy, f, link);
		w->busy_n--;
	}
	f->busy = busy;
}

/* --- whose turn it is --------------------------------------------------------------------------------------------- */

/* The time by which delays are judged. */
static uint64_t burst_time(const struct fair_window *w, uint64_t now_us)
{
	return w->bursts ? now_us - now_us % FAIR_WINDOW_BURST_US : now_us;
}

static bool fits_share(const struct fair_window *w, const struct fair_window_flow *f, size_t bytes)
{
	return is_light(f, 0) || f->in_flight_bytes + bytes <= w->bytes / w->busy_n;
}

static bool fits_window(const struct fair_window *w, size_t bytes, uint64_t now_us)
{
	const struct fair_window_flow *f;
	size_t used = 0;

	TAILQ_FOREACH(f, &w->busy, link)
		if (!is_light(f, 0) && now_us < f->moved_us + w->stuck_us)
			used += f->in_flight_bytes;
	return w->bytes > 0 && (used == 0 || used + bytes <= w->bytes);
}

/* A flow whose first item is light, or else the one that is next for the window.  NULL: no item could begin. */
static struct fair_window_flow *next_flow(const struct fair_window *w, uint64_t now_us)
{
	struct fair_window_flow *f, *best = NULL;

	TAILQ_FOREACH(f, &w->busy, link) {
		const struct fair_window_item *first = TAILQ_FIRST(&f->items);

		if (first == NULL || burst_time(w, now_us) < f->not_before_us || !fits_share(w, f, first->bytes) ||
		    (w->is_blocked != NULL && w->is_blocked(w->arg, first)))
			continue;
		if (is_light(f, first->bytes))
			return f;
		if (best == NULL || f->virtual_time < best->virtual_time)
			best = f;
	}
	return best;
}

bool fair_window_admits(struct fair_window *w, uint64_t table, size_t bytes, uint64_t now_us)
{
	const struct fair_window_flow *f = get_flow(w, table, now_us);

	if (!TAILQ_EMPTY(&f->items) || burst_time(w, now_us) < f->not_before_us)
		return false;
	if (is_light(f, bytes))
		return true;
	return fits_share(w, f, bytes) && fits_window(w, bytes, now_us) && next_flow(w, now_us) == NULL;
}

void fair_window_push(struct fair_window *w, uint64_t table, struct fair_window_item *item, uint64_t now_us)
{
	struct fair_window_flow *f = get_flow(w, table, now_us);

	item->flow = f;
	TAILQ_INSERT_TAIL(&f->items, item, link);
	f->waiting_bytes += item->bytes;
	w->waiting_bytes += item->bytes;
	w->waiting++;
	update_busy(w, f);
}

void fair_window_remove(struct fair_window *w, struct fair_window_item *item)
{
	struct fair_window_flow *f = item->flow;

	TAILQ_REMOVE(&f->items, item, link);
	item->flow = NULL;
	f->waiting_bytes -= item->bytes;
	w->waiting_bytes -= item->bytes;
	w->waiting--;
	update_busy(w, f);
}

/* While the next write does not fit, smaller ones of other tables wait, too.  Otherwise it might never fit. */
struct fair_window_item *fair_window_pop(struct fair_window *w, uint64_t now_us)
{
	struct fair_window_flow *f;
	struct fair_window_item *item;

	if (w->waiting == 0)
		return NULL;
	f = next_flow(w, now_us);
	if (f == NULL)
		return NULL;
	item = TAILQ_FIRST(&f->items);
	if (!is_light(f, item->bytes)) {
		if (!fits_window(w, item->bytes, now_us))
			return NULL;
		w->virtual_time = MAX(w->virtual_time, f->virtual_time);
	}
	fair_window_remove(w, item);
	return item;
}

/* --- what is in flight -------------------------------------------------------------------------------------------- */

void fair_window_begin(struct fair_window *w, uint64_t table, size_t bytes, uint64_t delay_us, uint64_t now_us)
{
	struct fair_window_flow *f = get_flow(w, table, now_us);
	uint64_t at_us = burst_time(w, now_us);

	if (f->in_flight_bytes == 0)
		f->moved_us = now_us;
	f->in_flight_bytes += bytes;
	w->in_flight_bytes += bytes;
	f->virtual_time = MIN(MAX(f->virtual_time, w->virtual_time) + bytes, w->virtual_time + LEAD_BYTES_MAX);
	if (delay_us > 0)
		f->not_before_us = MAX(f->not_before_us, at_us - MIN(at_us, FAIR_WINDOW_CREDIT_US)) + delay_us;
	update_busy(w, f);
}

void fair_window_end(struct fair_window *w, uint64_t table, size_t bytes, uint64_t now_us)
{
	struct fair_window_flow *f;

	if (bytes == 0)
		return;
	f = find_flow(w, table);
	assert(f != NULL && f->in_flight_bytes >= bytes);
	f->in_flight_bytes -= bytes;
	w->in_flight_bytes -= bytes;
	f->moved_us = now_us;
	update_busy(w, f);
}

bool fair_window_is_quiet(const struct fair_window *w, uint64_t table)
{
	const struct fair_window_flow *f = TAILQ_EMPTY(&w->busy) ? NULL : find_flow(w, table);

	return f == NULL || is_light(f, f->waiting_bytes) ||
	       f->in_flight_bytes + f->waiting_bytes <= (w->in_flight_bytes + w->waiting_bytes) / QUIET_PARTS;
}
