#include "tables/retention.h"

#include "catalogue/state.h"
#include "events/events.h"
#include "nodes/replicas.h"
#include "tables/tables_delete.h"
#include "tables/tables_stream.h"

/* of all deleted tables, so that new tables always have room */
#define PARTITIONS_MAX (NODE_GROUPS_MAX / 16)
#define FULL_MS 20000 /* the items' space is free by then; if disks are still full, the streams go */
#define AGAIN_MS 1000 /* before a failed deletion is tried again */

static bool is_retained(const struct autoadmin *a, const struct autoadmin_table *t)
{
	return t->deleted && (t->stepped_at == 0 || a->now >= t->stepped_at + AGAIN_MS);
}

static void expire_table(struct autoadmin *a, struct autoadmin_table *t)
{
	t->stepped_at = a->now;
	tables_delete(a, t);
}

static void expire_early(struct autoadmin *a, struct autoadmin_table *t, const char *why)
{
	events_add(a, &(struct event){ .kind = "table",
	                               .of = EVENTS_OF_TABLES,
	                               .table = state_deleted_name(t->t.definition),
	                               .before = why,
	                               .lost = "records" });
	expire_table(a, t);
}

/* Most replicas of a partition have full disks, so other tables there refuse writes. */
static bool is_on_full_disks(const struct autoadmin *a, const struct autoadmin_table *t)
{
	for (size_t i = 0; i < t->nparts; i++) {
		uint32_t full = 0;

		for (const struct replica_report *s = replicas_of(a, t->part[i].group); s != NULL; s = s->next)
			full += s->node->full;
		if (full > t->part[i].nmembers / 2)
			return true;
	}
	return false;
}

static bool is_in_the_way(const struct autoadmin *a, struct autoadmin_table *t)
{
	if (!is_on_full_disks(a, t))
		t->full_at = 0;
	else if (t->full_at == 0)
		t->full_at = a->now;
	return t->full_at != 0 && a->now >= t->full_at + FULL_MS;
}

static struct autoadmin_table *oldest_retained(struct autoadmin *a)
{
	struct autoadmin_table *old = NULL;

	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		if (is_retained(a, t) && (old == NULL || t->t.version < old->t.version))
			old = t;
	return old;
}

void retention_expire(struct autoadmin *a)
{
	uint64_t ms = autoadmin_wall_ms(a);
	size_t partitions = 0;
	struct autoadmin_table *t;

	for (t = a->state->deleted > 0 ? a->state->tables : NULL; t != NULL; t = t->hh.next)
		if (is_retained(a, t) && tables_stream_until(a, t) <= ms)
			expire_table(a, t);
		else if (is_retained(a, t) && is_in_the_way(a, t))
			expire_early(a, t, "disks are full, so the streams of deleted tables are removed early: ");
		else if (is_retained(a, t))
			partitions += t->nparts;
	while (partitions > PARTITIONS_MAX && (t = oldest_retained(a)) != NULL) {
		partitions -= t->nparts < partitions ? t->nparts : partitions;
		expire_early(a, t, "too many streams of deleted tables are kept, so the oldest are removed early: ");
	}
}
