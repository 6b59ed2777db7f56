#include "balance/warm_splits.h"

#include <stdlib.h>

#include "balance/splits.h"
#include "base/log.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "data/warm.h"
#include "events/events.h"
#include "plan/placement.h"
#include "tables/tables_update.h"
#include "tables/tables_warm.h"

#define PASS_REST 50 /* the pause after a pass, in multiples of its CPU time */

/* A table, or one of its global indexes, with splits pending. */
struct warming {
	const struct autoadmin_table *of;   /* whose definition says so */
	const struct index *x;              /* NULL: it is the table itself */
	const struct autoadmin_table *rows; /* has the partitions */
	uint64_t shares;
};

static bool has_splits(const struct autoadmin_split *s, const struct autoadmin_table *rows)
{
	while (s != NULL && s->table != rows->t.id)
		s = s->next;
	return s != NULL;
}

static uint64_t pieces_of(const struct warming *w, size_t i)
{
	return placement_pieces(&w->rows->part[i], w->shares);
}

static bool is_done(const struct warming *w)
{
	for (size_t i = 0; i < w->rows->nparts && w->rows->nparts < PARTITIONS_PER_TABLE_MAX; i++)
		if (pieces_of(w, i) > 1)
			return false;
	return true;
}

/* Begin as many splits as there are turns.  All pieces are about as wide, so the widest partition has most. */
static void split_widest(struct autoadmin *a, const struct warming *w)
{
	uint64_t most = 0;

	for (size_t i = 0; i < w->rows->nparts; i++)
		if (pieces_of(w, i) > most && splits_may(a, w->rows, w->rows->part[i].group, SPLIT_WARM))
			most = pieces_of(w, i);
	for (size_t i = 0; i < w->rows->nparts && most > 1; i++) {
		const struct autoadmin_partition *p = &w->rows->part[i];
		struct buf key = { 0 };

		if (pieces_of(w, i) != most || !splits_may(a, w->rows, p->group, SPLIT_WARM))
			continue;
		placement_cut(p, w->shares, &key);
		splits_begin(a, w->rows->t.name, p->group, buf_view(&key), SPLIT_WARM);
		buf_fini(&key);
	}
}

/* The link to a refused split of ours, or the NULL at the end of the list. */
static struct autoadmin_split **find_refusal(struct autoadmin *a, const struct warming *w)
{
	struct autoadmin_split **at = &a->splits->refused;

	while (*at != NULL && ((*at)->table != w->rows->t.id || (*at)->reason != SPLIT_WARM))
		at = &(*at)->next;
	return at;
}

static void announce_end(struct autoadmin *a, const struct warming *w, const struct autoadmin_split *refusal)
{
	struct buf text = { 0 };

	buf_fmt(&text, "table %.*s", BYTES_ARG(w->of->t.name));
	if (w->x != NULL)
		buf_fmt(&text, ": index %.*s", BYTES_ARG(w->x->name));
	buf_fmt(&text, " has %zu partitions for its warm throughput", w->rows->nparts);
	if (refusal != NULL)
		buf_fmt(&text, ", which are too few; partition %llu was not split: %s",
		        (unsigned long long)refusal->group, refusal->text);
	log_info("%.*s", BYTES_ARG(text));
	events_say(a, "table", NULL, "%.*s", BYTES_ARG(text));
	buf_fini(&text);
}

static void remove_entry(struct autoadmin *a, const struct autoadmin_table *t, uint32_t index)
{
	struct item_build change;

	item_build_init(&change);
	tables_warm_end(t, index, &change);
	tables_update(a, t->t.name, item_build_view(&change));
	item_build_fini(&change);
}

/* True: it has ended, so a change of the table's definition is queued. */
static bool advance_warming(struct autoadmin *a, const struct warming *w)
{
	const struct autoadmin_split *refusal = *find_refusal(a, w);

	if (refusal == NULL && !is_done(w)) {
		split_widest(a, w);
		return false;
	}
	if (has_splits(a->split_rows->pending, w->rows))
		return false;
	announce_end(a, w, refusal);
	while (*find_refusal(a, w) != NULL)
		split_rows_unlink(find_refusal(a, w));
	remove_entry(a, w->of, w->x != NULL ? w->x->id : WARM_TABLE);
	return true;
}

static void advance_table(struct autoadmin *a, const struct autoadmin_table *t)
{
	struct warming w = { t, NULL, t, warm_shares(t->t.definition, WARM_TABLE) };
	bool any = w.shares > 0;

	/* A backfill holds up the splits of the table, and each split of an index would hold up the backfill. */
	if (!t->serving || t->t.restoring || state_indexes_changing(t) || (any && advance_warming(a, &w)))
		return;
	for (size_t i = 0; i < t->indexes.n; i++) {
		const struct index *x = &t->indexes.v[i];

		w = (struct warming){ t, x, x->local ? NULL : state_table(a, x->table),
			              warm_shares(t->t.definition, x->id) };
		if (w.shares == 0 || w.rows == NULL)
			continue;
		if (advance_warming(a, &w))
			return;
		any = true;
	}
	if (!any) /* only deleted indexes are named */
		remove_entry(a, t, WARM_TABLE);
}

void warm_splits_tick(struct autoadmin *a)
{
	struct warm_splits *ws = a->warm_splits;
	bool idle = true;
	uint64_t began;

	if (!lease_active(a) || a->now < ws->next_at || ws->idle_version == a->changes->counters.version)
		return;
	/* The state does not show a change that is under way, so a pass would repeat those of the last one. */
	if (a->changes->writing || a->changes->nwaiting > 0)
		return;
	began = autoadmin_cpu_ms(a);
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		if (warm_is_pending(t->t.definition)) {
			advance_table(a, t);
			idle = false;
		}
	if (idle)
		ws->idle_version = a->changes->counters.version;
	ws->next_at = a->now + autoadmin_rest_ms(autoadmin_cpu_ms(a) - began, PASS_REST);
}
