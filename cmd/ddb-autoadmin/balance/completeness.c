#include "balance/completeness.h"

#include <string.h>
#include <sys/param.h>

#include "catalogue/lease.h"
#include "control/level.h"
#include "proto/format_level.h"
#include "settings/settings_row.h"
#include "tables/tables_stream.h"

/* The cluster file names a bucket even while ddb-archive cannot run. */
bool completeness_is_archived(const struct autoadmin *a, const struct autoadmin_table *t)
{
	bool all = settings_row_archives_all(a);

	return t != NULL && state_is_archived(t, all) && !state_is_hidden(t->t.name) && !t->t.restoring &&
	       !state_is_filling(t);
}

/* --- one replica -------------------------------------------------------------------------------------------------- */

/*
 * The archive tells the members how far it is.  Nodes of earlier versions report neither that nor where their logs
 * begin; with them the archive gets the time for one round after each change of members.
 */
static bool has_unarchived_log(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	uint64_t archived = 1;
	bool reported = false;

	for (const struct replica_report *o = replicas_of(a, g->p->group); o != NULL; o = o->next) {
		archived = MAX(archived, o->archived);
		reported |= o->log_begins > 0 && replicas_has_member(g->s, o->node->incarnation);
	}
	if (s->log_begins == 0 || !reported)
		return g->s->config_slot == 0 ||
		       a->now >= MAX(g->p->reconfigure_at, a->lease->loaded_at) + COMPLETENESS_ROUND_MS;
	return s->log_begins <= archived;
}

/* An empty first member of a new group needs only the log from the first slot on.  Any other needs a snapshot. */
static bool begins_empty(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	if (s->role == PX_LOG || g->s->config_slot > 0 || !replicas_has_member(g->s, s->node->incarnation))
		return false;
	for (const struct replica_report *o = replicas_of(a, g->p->group); o != NULL; o = o->next)
		if (o->log_begins > s->committed + 1)
			return false;
	return true;
}

/* A replica whose damage hides its resident rows reports the role PX_LOG, too.  But it has applied entries. */
static unsigned lacks_of_rows(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	unsigned holes = s->damage == MSG_DAMAGE_LOST   ? SAFETY_LACKS_LOST_ROWS
	                 : s->damage != MSG_DAMAGE_NONE ? SAFETY_LACKS_SOME_ROWS
	                                                : 0;

	if (s->applied == 0)
		return begins_empty(a, g, s) ? holes | SAFETY_LACKS_FIRST_ENTRY : SAFETY_LACKS_ROWS;
	if (s->role == PX_LOG && holes == 0)
		return SAFETY_LACKS_ROWS;
	if (s->applied < g->s->config_slot && replicas_has_member(g->s, s->node->incarnation))
		return holes | SAFETY_LACKS_ENTRIES;
	return holes;
}

static unsigned lacks_of_change_log(const struct autoadmin *a, const struct group_view *g,
                                    const struct replica_report *s)
{
	if (s->history == MSG_HISTORY_COPYING && g->t != NULL && tables_stream_has(a, g->t, s->first_stream))
		return SAFETY_LACKS_CHANGE_LOG;
	return s->history >= MSG_HISTORY_COPYING ? SAFETY_LACKS_SYNC : 0;
}

/* A loss is final only when the replica knows all non-members, and has asked them.  Earlier versions cannot ask. */
static bool has_unconfirmed_loss(const struct replica_report *s)
{
	return (s->history == MSG_HISTORY_LOST || s->damage == MSG_DAMAGE_LOST) &&
	       peer_version(s->node->peer) >= MSG_VERSION_SOURCES &&
	       memcmp(&s->non_members, &s->need.non_members, sizeof s->non_members) != 0;
}

static unsigned lacks_of(const struct autoadmin *a, const struct group_view *g, const struct replica_report *s)
{
	unsigned lacks = s != NULL ? lacks_of_rows(a, g, s) : SAFETY_LACKS_ROWS;

	if (lacks == SAFETY_LACKS_ROWS)
		return lacks;
	if (completeness_is_archived(a, g->t) && !has_unarchived_log(a, g, s))
		lacks |= SAFETY_LACKS_LOG;
	if (has_unconfirmed_loss(s) && (lacks & SAFETY_LACKS_LOST_ROWS))
		lacks = (lacks & ~(unsigned)SAFETY_LACKS_LOST_ROWS) | SAFETY_LACKS_SOME_ROWS;
	if (has_unconfirmed_loss(s))
		lacks |= SAFETY_LACKS_SYNC;
	return lacks | lacks_of_change_log(a, g, s);
}

/* The catalogue takes writes on a full disk, too.  Nodes of earlier versions say only whether their disk is full. */
static enum safety_service accepted_by(const struct group_view *g, const struct autoadmin_node *n,
                                       const struct replica_report *s)
{
	if (n == NULL || !node_is_up(n) || n->sick)
		return SAFETY_NOTHING;
	if (g->t == NULL)
		return SAFETY_ALL;
	if (s != NULL && s->room == MSG_ROOM_FOR_NOTHING)
		return SAFETY_READS;
	return n->full || (s != NULL && s->room == MSG_ROOM_FOR_DELETES) ? SAFETY_DELETES : SAFETY_ALL;
}

static struct safety_replica describe_replica(const struct autoadmin *a, const struct group_view *g, uint32_t member,
                                              const struct autoadmin_node *n, const struct replica_report *s)
{
	return (struct safety_replica){
		.role = member == g->n                  ? SAFETY_NON_MEMBER
		        : g->s->roles[member] == PX_LOG ? SAFETY_LOG_MEMBER
		                                        : SAFETY_STORAGE_MEMBER,
		.accepts = accepted_by(g, n, s),
		.lacks = lacks_of(a, g, s),
		.log_begins = s != NULL ? s->log_begins : 0,
		.chosen = s != NULL ? s->committed : 0,
		.age_ms = s != NULL ? a->now - MAX(s->asked_at, s->told_at) : 0,
		.has_older_rows = s != NULL && s->applied > 0 && (s->damage != MSG_DAMAGE_LOST || s->retains),
		.given_up = n != NULL && n->wanted == NODE_LOST && !node_is_up(n), /* or it is active again soon */
	};
}

struct safety_replica completeness_of(const struct autoadmin *a, const struct group_view *g,
                                      const struct autoadmin_node *n)
{
	return describe_replica(a, g, group_view_member(g, n), n, replicas_on(n, g->p->group));
}

/* --- the group ---------------------------------------------------------------------------------------------------- */

/* Returns the bit of the new replica, or 0 if there is no room for it. */
static unsigned add_replica(const struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *n,
                            struct completeness *c)
{
	unsigned i = c->p.n;

	if (i == SAFETY_REPLICAS_MAX)
		return 0;
	c->node[i] = n;
	c->report[i] = n != NULL ? replicas_on(n, g->p->group) : NULL;
	c->p.replica[i] = describe_replica(a, g, MIN(i, g->n), n, c->report[i]);
	return 1u << c->p.n++;
}

/* The bit of the replica on n, which is added if necessary. */
static unsigned find_replica(const struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *n,
                             struct completeness *c)
{
	for (unsigned i = 0; i < c->p.n; i++)
		if (c->node[i] == n)
			return 1u << i;
	return add_replica(a, g, n, c);
}

void completeness_describe(const struct autoadmin *a, const struct group_view *g, struct completeness *out)
{
	out->p.n = 0;
	for (uint32_t i = 0; i < g->n; i++)
		add_replica(a, g, g->node[i], out);
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		find_replica(a, g, s->node, out);
}

unsigned completeness_of_members(const struct autoadmin *a, const struct group_view *g)
{
	unsigned lacks = 0;

	for (uint32_t i = 0; i < g->n; i++)
		lacks |= lacks_of(a, g, g->node[i] != NULL ? replicas_on(g->node[i], g->p->group) : NULL);
	return lacks;
}

bool completeness_can_be_copied(struct autoadmin *a, const struct group_view *g)
{
	return !(completeness_of_members(a, g) & SAFETY_LACKS_LOST_ROWS) || level_may(a, FORMAT_LEVEL_RETAINED_ROWS);
}

bool completeness_rests_on_joiner(const struct autoadmin *a, const struct group_view *g,
                                  const struct autoadmin_node *from)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (s->node != from && s->log_begins > 0 && group_view_has_member(g, s->node))
			return false;
	return from->wanted != NODE_LOST && g->t != NULL && tables_stream_until(a, g->t) > autoadmin_wall_ms(a);
}

static bool is_forced(const struct group_view *g, const struct completeness *c)
{
	for (unsigned i = 0; i < c->p.n; i++)
		if ((c->report[i] != NULL && c->node[i]->forced) || (i < g->n && c->p.replica[i].given_up))
			return true;
	return false;
}

/*
 * Members of earlier versions do not report their change logs.  If only such members stay, each counts as having what
 * the successor has.
 */
struct safety_verdict completeness_without(const struct autoadmin *a, const struct group_view *g,
                                           enum safety_absence absence, const struct autoadmin_node *n,
                                           const struct autoadmin_node *successor)
{
	const struct replica_report *joiner = successor != NULL ? replicas_on(successor, g->p->group) : NULL;
	struct safety_question q = { .absence = absence };
	struct completeness c;

	completeness_describe(a, g, &c);
	q.without = find_replica(a, g, n, &c);
	q.successor = successor != NULL ? find_replica(a, g, successor, &c) : 0;
	if (q.without == 0) /* there are too many non-members; others leave first */
		return (struct safety_verdict){ .lacking = SAFETY_NOBODY };
	if (absence == SAFETY_GOES && is_forced(g, &c))
		q.absence = SAFETY_GOES_FORCED;
	if (joiner != NULL && completeness_rests_on_joiner(a, g, n)) {
		unsigned lacks = lacks_of_change_log(a, g, joiner);

		for (uint32_t i = 0; i < g->n; i++)
			c.p.replica[i].lacks |= lacks;
	}
	return safety_without(&c.p, q);
}
