#include "catalogue/changes.h"

#include <stdlib.h>
#include <string.h>

#include "catalogue/lease.h"
#include "data/attr.h"
#include "data/catalogue.h"
#include "data/catalogue_rows.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define WAIT_MS_MAX 8000          /* a change that has waited longer is refused: its client is about to give up */
#define BYTES_ENOUGH (256u << 10) /* a write of this size takes no further change */
#define ARRIVE_MS_MAX 5000        /* nodes that are up have connected within this time after the start of an epoch */

/*
 * The write of the catalogue that is under way.  There is one at a time; the changes that arrive meanwhile share the
 * next.
 */
struct commit {
	struct autoadmin *a;
	uint64_t epoch;
	struct autoadmin_counters counters;
	struct change *batch;
};

void changes_init(struct autoadmin *a)
{
	a->changes->end = &a->changes->waiting;
}

bool changes_load(struct autoadmin *a, struct bytes row)
{
	return catalogue_u64(row, "table", &a->changes->counters.table) &&
	       catalogue_u64(row, "group", &a->changes->counters.group) &&
	       catalogue_u64(row, "incarnation", &a->changes->counters.incarnation) &&
	       catalogue_u64(row, "version", &a->changes->counters.version);
}

void changes_clear(struct autoadmin *a)
{
	a->changes->counters = (struct autoadmin_counters){ 0 };
}

static void put_counters(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_counters *c)
{
	catalogue_rows_counters(&a->build, c->table, c->group, c->incarnation, c->version);
	catalogue_put(a, w, NULL);
}

static void on_write_ended(void *arg, enum result r)
{
	struct commit *c = arg;
	struct autoadmin *a = c->a;
	bool ours = lease_is_held(a, c->epoch);
	struct change *j;

	/*
	 * A row differs from the copy in memory, or the write may have been carried out.  So the catalogue must be read
	 * again.
	 */
	if (ours && (r == RESULT_UNKNOWN || r == RESULT_CONDITION_FAILED))
		lease_lost(a);
	if (r == RESULT_FENCED || r == RESULT_CONDITION_FAILED)
		r = RESULT_NOT_READY; /* nothing was written; the active autoadmin can do it */
	else if (r == RESULT_OK && !ours)
		r = RESULT_UNKNOWN; /* the state was read again since the write was built */
	else if (r == RESULT_OK)
		a->changes->counters = c->counters;
	while ((j = c->batch) != NULL) {
		c->batch = j->next;
		j->done(a, j->arg, r);
		free(j);
	}
	free(c);
	a->changes->writing = false; /* only now: the next write is built from a state that has all of these changes */
	changes_run(a);
}

static void commit_write(struct autoadmin *a, struct catalogue_write *w, struct change *batch)
{
	struct commit *c = mem_new(sizeof *c);

	put_counters(a, w, &a->changes->next);
	*c = (struct commit){ a, a->lease->epoch, a->changes->next, batch };
	lease_commit(a, w, on_write_ended, c);
}

static struct change *dequeue_change(struct autoadmin *a, struct change **at)
{
	struct change *j = *at;

	*at = j->next;
	if (*at == NULL)
		a->changes->end = at;
	a->changes->nwaiting--;
	j->next = NULL;
	return j;
}

static bool zone_has_node_up(const struct autoadmin *a, const char *zone)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (node_is_up(a->nodes->v[i]) && strcmp(a->nodes->v[i]->zone, zone) == 0)
			return true;
	return false;
}

/* A standby has seen the node die with the autoadmin that it replaces, and clients have waited for the lease. */
static bool is_long_gone(const struct autoadmin *a, const struct autoadmin_node *n)
{
	return n->left_at != 0 && a->now >= n->left_at + ARRIVE_MS_MAX;
}

/*
 * This epoch has just begun, and no node of some zone has connected yet.  Or there are two zones, and no report says
 * yet whether the catalogue has a replica in both, as new tables then do.
 */
static bool nodes_are_arriving(const struct autoadmin *a)
{
	if (a->now >= a->lease->loaded_at + ARRIVE_MS_MAX)
		return false;
	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];

		if (node_has_joined(n) && !is_long_gone(a, n) && !zone_has_node_up(a, n->zone))
			return true;
	}
	return !replicas_exist(a, CATALOGUE_GROUP) && nodes_count_zones(a, node_has_joined, PARTITION_REPLICAS) == 2;
}

/*
 * The first change that can be done now.  A new table would be placed badly while a zone seems to have no node, only
 * because none has connected yet; that node may itself wait for a change, to join.
 */
static struct change **next_change(struct autoadmin *a)
{
	bool arriving = nodes_are_arriving(a);
	struct change **at = &a->changes->waiting;

	while (*at != NULL && (*at)->places && arriving)
		at = &(*at)->next;
	return at;
}

/* Adds a change to w.  False: the change is over without a write. */
static bool build_change(struct autoadmin *a, struct change *j, struct catalogue_write *w)
{
	struct tables_new *making = a->changes->making;
	struct autoadmin_counters next = a->changes->next;
	size_t bytes = w->ops.n, n = w->n;

	if (a->now - j->queued_at > WAIT_MS_MAX)
		j->done(a, j->arg, RESULT_OVERLOADED);
	else if (j->build(a, j->arg, w))
		return true;
	w->ops.n = bytes;
	w->n = n;
	a->changes->next = next;
	a->changes->making = making;
	return false;
}

/* May j go into w, which has the changes `batch`? */
static bool fits_in_write(const struct change *j, const struct change *batch, const struct catalogue_write *w)
{
	if (batch == NULL)
		return true;
	if (w->n + CHANGES_OPS_MAX + 1 > CATALOGUE_OPS_MAX || w->ops.n > BYTES_ENOUGH || j->about.n == 0)
		return false;
	for (; batch != NULL; batch = batch->next)
		if (batch->about.n == 0 || bytes_eq(batch->about, j->about))
			return false;
	return true;
}

static void write_changes(struct autoadmin *a)
{
	struct change *batch = NULL, **end = &batch;
	struct catalogue_write w;

	a->changes->writing = true;
	lease_begin_write(a, &w);
	a->changes->next = a->changes->counters;
	a->changes->making = NULL;
	for (struct change **at; *(at = next_change(a)) != NULL && fits_in_write(*at, batch, &w);) {
		struct change *j = dequeue_change(a, at);

		if (build_change(a, j, &w)) {
			*end = j;
			end = &j->next;
		} else {
			free(j);
		}
	}
	a->changes->writing = batch != NULL;
	if (batch != NULL)
		commit_write(a, &w, batch);
	else
		buf_fini(&w.ops);
}

void changes_run(struct autoadmin *a)
{
	/* A write is built only when the one before is finished.  Otherwise ids would be given out twice. */
	while (!a->changes->writing && a->lease->loaded && a->lease->held && *next_change(a) != NULL)
		write_changes(a);
}

void changes_abandon(struct autoadmin *a)
{
	while (a->changes->waiting != NULL) {
		struct change *j = dequeue_change(a, &a->changes->waiting);

		j->done(a, j->arg, RESULT_NOT_READY);
		free(j);
	}
}

bool changes_queue(struct autoadmin *a, const struct change *change)
{
	struct change *j;

	if (a->changes->nwaiting == CHANGES_WAITING_MAX)
		return false;
	j = mem_copy(change, sizeof *change);
	j->next = NULL;
	j->queued_at = a->now;
	*a->changes->end = j;
	a->changes->end = &j->next;
	a->changes->nwaiting++;
	changes_run(a);
	return true;
}

void changes_write_first(struct autoadmin *a, const struct change *change)
{
	struct catalogue_write w;

	a->changes->writing = true;
	a->changes->next =
		(struct autoadmin_counters){ .table = CATALOGUE_TABLE, .group = CATALOGUE_GROUP, .version = 1 };
	lease_begin_write(a, &w);
	change->build(a, change->arg, &w);
	commit_write(a, &w, mem_copy(change, sizeof *change));
}
