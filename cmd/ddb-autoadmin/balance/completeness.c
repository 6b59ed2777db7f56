#include "balance/completeness.h"

#include <sys/param.h>

#include "catalogue/lease.h"
#include "settings/settings_row.h"
#include "tables/tables_stream.h"

/* The cluster file names a bucket even while ddb-archive cannot run. */
bool completeness_is_archived(const struct autoadmin *a, const struct autoadmin_table *t)
{
	bool all = settings_row_archives_all(a);

	return t != NULL && state_is_archived(t, all) && !state_is_hidden(t->t.name) && !t->t.restoring &&
	       !state_is_filling(t);
}

/*
 * The archive tells the members how far it is.  Nodes of earlier versions report neither that nor where their logs
 * begin; with them the archive gets the time for one round after each change of members.
 */
static bool has_unarchived_log(const struct autoadmin *a, const struct autoadmin_partition *p,
                               const struct replica_report *s)
{
	const struct replica_report *newest = replicas_newest(a, p->group);
	uint64_t archived = 1;
	bool reported = false;

	for (const struct replica_report *o = replicas_of(a, p->group); o != NULL; o = o->next) {
		archived = MAX(archived, o->archived);
		reported |= o->log_begins > 0 && replicas_has_member(newest, o->node->incarnation);
	}
	if (s->log_begins == 0 || !reported)
		return newest->config_slot == 0 ||
		       a->now >= MAX(p->reconfigure_at, a->lease->loaded_at) + COMPLETENESS_ROUND_MS;
	return s->log_begins <= archived;
}

/* A member that has not applied its configuration may yet get a snapshot, which replaces its change log and its log. */
static bool has_rows(const struct autoadmin *a, const struct replica_report *s)
{
	const struct replica_report *newest = replicas_newest(a, s->group);

	return s->role != PX_LOG && s->damage == MSG_DAMAGE_NONE &&
	       s->applied >= (replicas_has_member(newest, s->node->incarnation) ? newest->config_slot : 1);
}

enum completeness completeness_of(const struct autoadmin *a, const struct autoadmin_table *t,
                                  const struct autoadmin_partition *p, const struct replica_report *s)
{
	if (s == NULL || !has_rows(a, s))
		return LACKS_ROWS;
	if (s->history >= MSG_HISTORY_COPYING)
		return LACKS_CHANGE_LOG;
	if (completeness_is_archived(a, t) && !has_unarchived_log(a, p, s))
		return LACKS_LOG;
	return COMPLETE;
}

enum completeness completeness_of_members(const struct autoadmin *a, const struct group_view *g,
                                          const struct autoadmin_node *but)
{
	enum completeness least = COMPLETE;

	for (uint32_t i = 0; i < g->n; i++) {
		const struct autoadmin_node *n = g->node[i];
		const struct replica_report *s = n != NULL ? replicas_on(n, g->p->group) : NULL;
		/* An empty first member is as a rule only new.  But it may have come late, and need a snapshot. */
		enum completeness c = s != NULL && s->applied > 0 ? completeness_of(a, g->t, g->p, s) : LACKS_ROWS;

		if (n == NULL || (n != but && n->wanted != NODE_LOST))
			least = MAX(least, c);
	}
	return least;
}

bool completeness_rests_on_joiner(const struct autoadmin *a, const struct group_view *g,
                                  const struct autoadmin_node *from)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (s->node != from && s->log_begins > 0 && group_view_member(g, s->node) < g->n)
			return false;
	return from->wanted != NODE_LOST && g->t != NULL && tables_stream_until(a, g->t) > autoadmin_wall_ms(a);
}

/* Redundancy comes before the archive, so the replacement of a lost node counts as forced. */
static bool is_forced(const struct autoadmin *a, const struct group_view *g)
{
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] != NULL && g->node[i]->wanted == NODE_LOST)
			return true;
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (s->node->forced)
			return true;
	return false;
}

bool completeness_suffices(const struct autoadmin *a, const struct group_view *g, enum completeness c)
{
	return c == COMPLETE || (c == LACKS_LOG && is_forced(a, g));
}

const char *completeness_lack(enum completeness c)
{
	static const char *const names[] = { NULL, "unarchived log", "change log", "rows" };

	return names[c];
}
