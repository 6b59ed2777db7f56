#include "replica/repair/repair.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "replica/repair/repair_impl.h"
#include "replica/rows/rows.h"
#include "store/change_log_id.h"

/* --- beginning and end -------------------------------------------------------------------------------------------- */

struct repair *repair_of(struct node *n, struct group *g)
{
	if (g->repair == NULL) {
		g->repair = mem_new(sizeof *g->repair);
		g->repair->changes.borrowing.changes = true;
		awake_add(n, g);
	}
	return g->repair;
}

void repair_begin(struct node *n, struct group *g)
{
	bool holed = n->store.ops->holes(n->store.ctx, g->id) != NULL || repair_changes_holed(n, g);
	struct repair *r = holed || g->state.rows == ROWS_UNLOADED ? repair_of(n, g) : g->repair;

	if (r == NULL)
		return;
	n->repairs.n += holed && !r->holed;
	r->holed |= holed;
	r->was_lost = false;
	repair_rows_forget(n, g);
	repair_changes_forget(&r->changes);
	turn_changed(n, g);
}

void repair_sources_changed(struct node *n, struct group *g)
{
	bool was_lost;

	if (repair_state(g) == MSG_DAMAGE_NONE)
		return;
	was_lost = g->repair->was_lost || g->repair->rows.lost;
	repair_begin(n, g);
	g->repair->was_lost = was_lost;
}

void repair_free(struct node *n, struct group *g)
{
	struct repair *r = g->repair;

	if (r == NULL)
		return;
	n->repairs.n -= r->holed;
	log_fetch_stop(g);
	canvass_fini(n, &r->rows.canvass);
	repair_changes_forget(&r->changes);
	canvass_fini(n, &r->changes.borrowing);
	row_patch_close(&r->rows.patch);
	row_patch_close(&r->changes.borrowed);
	buf_fini(&r->rows.at);
	attempt_fini(&r->loading);
	free(r);
	g->repair = NULL;
}

static void count_received(struct node *n, struct repair *r, uint64_t bytes)
{
	r->bytes += bytes;
	metrics_add(&n->metrics.repair_bytes, bytes);
}

static void finish_repair(struct node *n, struct group *g)
{
	if (g->repair->holed) {
		g->space.repaired = g->submitted.slot;
		metrics_add(&n->metrics.repairs, 1);
		log_info("group %llu: repaired, with %llu bytes from other replicas", (unsigned long long)g->id,
		         (unsigned long long)g->repair->bytes);
	}
	repair_free(n, g);
}

void repair_installed(struct node *n, struct group *g)
{
	const struct holes *holes = n->store.ops->holes(n->store.ctx, g->id);

	if (g->repair == NULL && holes == NULL)
		return;
	if (holes == NULL) {
		count_received(n, g->repair, g->meta.bytes);
		finish_repair(n, g);
	} else {
		repair_free(n, g);
	}
	replica_state_set_rows(n, g, resident_is_hidden(holes) ? ROWS_UNLOADED : ROWS_LOADED);
	px_trimmed(&g->px, g->log.base);
	split_chosen(n, g);
	repair_begin(n, g);
}

/* --- meanwhile ---------------------------------------------------------------------------------------------------- */

/* Reads what the start could not. */
static void load_again(struct node *n, struct group *g)
{
	if (g->applying || !attempt_begin(n, &g->repair->loading, ATTEMPT_CLIENT))
		return;
	attempt_reads(n, g);
	rows_load_stored(n, g);
	if (!attempt_end_slice(n, &g->repair->loading, g))
		return;
	replica_state_set_rows(n, g, ROWS_LOADED);
	split_installed(n, g);
	split_chosen(n, g);
	change_log_load(n, g);
	n->events.store_changed(n, g);
}

bool repair_met(struct node *n, uint64_t store)
{
	uint64_t of = change_log_id_group(store);
	struct group *g = replica_find(n, of > 0 ? of : store);
	struct repair *r = g != NULL ? repair_of(n, g) : NULL;

	if (r == NULL || (r->rows.lost && of == 0))
		return r != NULL;
	r->refused_at = n->now;
	if (r->refusing_since == 0)
		r->refusing_since = n->now;
	return false;
}

/*
 * Most repairs end before a transfer of leadership would pay.  It never helps with rows that counted as lost, because
 * every member lacks these.
 */
static void relieve_requests(struct node *n, struct group *g)
{
	struct repair *r = g->repair;

	if (r->refusing_since == 0)
		return;
	if (r->was_lost || n->now > r->refused_at + n->opt.lease_us ||
	    (r->refused_at >= r->refusing_since + n->opt.lease_us / 2 && leadership_yield(n, g, MSG_UNFIT_DAMAGED)))
		r->refusing_since = 0;
}

void repair_run(struct node *n, struct group *g)
{
	bool busy;

	if (!group_votes(g) || replica_is_stopping(n) || n->hung_disk.stalled)
		return;
	busy = repair_rows_run(n, g);
	if (g->state.rows == ROWS_UNLOADED)
		load_again(n, g);
	busy |= repair_changes_run(n, g);
	if (busy || g->state.rows == ROWS_UNLOADED || (!g->repair->holed && g->repair->refusing_since != 0))
		relieve_requests(n, g);
	else
		finish_repair(n, g);
}

void repair_on_answer(struct node *n, struct bytes body)
{
	struct msg_repair_told m;
	struct group *g;

	if (!msg_get_repair_told(body, &m, MSG_VERSION) || m.to != n->self || m.id == 0)
		return;
	g = replica_find(n, m.group);
	if (g == NULL || g->repair == NULL || g->state.phase == PHASE_INSTALLING)
		return;
	count_received(n, g->repair, m.rows.n);
	if (m.id == g->repair->rows.canvass.id)
		repair_rows_take(n, g, &m);
	else
		repair_changes_take(n, g, &m);
	turn_changed(n, g);
}

/* --- what others want to know ------------------------------------------------------------------------------------- */

enum msg_damage repair_state(const struct group *g)
{
	if (g->repair == NULL || !g->repair->holed)
		return MSG_DAMAGE_NONE;
	return g->repair->rows.lost ? MSG_DAMAGE_LOST : MSG_DAMAGE_REPAIRING;
}

bool repair_is_open(const struct group *g)
{
	return repair_state(g) == MSG_DAMAGE_REPAIRING || (repair_state(g) == MSG_DAMAGE_LOST && g->config.n > 1);
}

bool repair_is_hopeless(const struct group *g)
{
	return g->state.rows == ROWS_UNLOADED && g->px.leader == 0 && repair_state(g) == MSG_DAMAGE_LOST;
}

size_t repair_count(const struct node *n)
{
	return n->repairs.n;
}

void repair_set_unexamined(struct node *n, bool yes)
{
	n->repairs.unexamined = yes;
}

bool repair_can_resume(void *node, uint64_t group, uint64_t applied)
{
	const struct group *g = replica_find(node, group);

	return g != NULL && g->state.rows == ROWS_MISSING && applied + 1 >= g->log.base;
}
