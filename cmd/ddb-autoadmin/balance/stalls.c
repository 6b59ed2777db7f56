#include "balance/stalls.h"

#include "balance/growth.h"
#include "balance/moves.h"
#include "balance/splits.h"
#include "nodes/nodes.h"
#include "tables/deletion.h"
#include "tables/reconcile.h"

#define SETBACKS_MAX 3 /* so often a copy may begin again, and still count as advancing */
#define ELECTION "the election of a leader"
#define COPIED (SAFETY_LACKS_ROWS | SAFETY_LACKS_SOME_ROWS | SAFETY_LACKS_CHANGE_LOG)

/* The replica of a group that is furthest from its goal. */
struct laggard {
	unsigned replica;  /* SAFETY_NOBODY: no replica has anything to do */
	unsigned lacks;    /* within COPIED; 0: it only has entries to apply */
	uint64_t position; /* grows while it advances */
};

static bool is_running(const struct completeness *c, unsigned replica)
{
	return c->p.replica[replica].accepts != SAFETY_NOTHING;
}

/* The storage members, and the joiners that are to become such. */
static bool is_watched(const struct autoadmin *a, const struct group_view *g, const struct completeness *c, unsigned i)
{
	const struct moving *m;

	if (!is_running(c, i) || !c->node[i]->known)
		return false;
	if (i < g->n)
		return c->p.replica[i].role == SAFETY_STORAGE_MEMBER;
	m = moves_of(a, g->p->group);
	return growth_has_joiner(g, c->node[i]) || (moves_is_of_replica(m) && m->move.to == c->node[i]->incarnation);
}

static struct laggard find_laggard(const struct autoadmin *a, const struct group_view *g, const struct completeness *c)
{
	struct laggard found = { .replica = SAFETY_NOBODY };

	for (unsigned i = 0; i < g->n; i++)
		if (is_running(c, i) && c->p.replica[i].chosen > found.position)
			found.position = c->p.replica[i].chosen;
	for (unsigned i = 0; i < c->p.n; i++) {
		const struct replica_report *s = c->report[i];
		unsigned lacks = c->p.replica[i].lacks & COPIED;

		if (!is_watched(a, g, c, i))
			continue;
		if (lacks > found.lacks)
			found = (struct laggard){ i, lacks, s != NULL ? s->copied : 0 };
		else if (found.lacks == 0 && i < g->n && s->applied < found.position)
			found = (struct laggard){ i, 0, s->applied };
	}
	return found;
}

/* --- what it waits for -------------------------------------------------------------------------------------------- */

/* Could that replica supply what the laggard lacks?  One with holes may, because the holes may differ. */
static bool could_supply(const struct completeness *c, unsigned replica, struct laggard l)
{
	unsigned lacks = c->p.replica[replica].lacks;

	if (replica == l.replica || c->node[replica] == NULL || c->p.replica[replica].role == SAFETY_LOG_MEMBER)
		return false;
	/* A member that has been down since this autoadmin started has no report. */
	return c->report[replica] == NULL ? !is_running(c, replica)
	                                  : !(lacks & (SAFETY_LACKS_ROWS | (l.lacks & SAFETY_LACKS_CHANGE_LOG)));
}

static void put_want_of_space(const struct autoadmin_node *n, struct buf *out)
{
	buf_fmt(out, "free disk space on node %s; add space, or delete items or tables", n->name);
}

static bool put_obstacle(const struct group_view *g, const struct completeness *c, struct laggard l, struct buf *out)
{
	const struct autoadmin_node *absent = NULL;
	bool has_source = false, has_whole_source = false;

	for (unsigned i = 0; i < c->p.n; i++) {
		if (!could_supply(c, i, l))
			continue;
		has_source |= is_running(c, i);
		has_whole_source |= is_running(c, i) && !(c->p.replica[i].lacks & COPIED);
		if (!is_running(c, i) && (absent == NULL || i < g->n))
			absent = c->node[i];
	}
	if (c->p.replica[l.replica].accepts == SAFETY_READS)
		put_want_of_space(c->node[l.replica], out);
	else if (absent != NULL && !has_whole_source)
		buf_fmt(out,
		        "node %s, %s: no replica that is up is complete, so bring that node back, and do not remove it",
		        absent->name, node_is_up(absent) ? "whose disk does not work" : "which is down");
	else if (!has_source && l.lacks == SAFETY_LACKS_ROWS)
		buf_str(out, "a replica that has the rows, but no node reports one; see ddb-rescue(1)");
	else if (g->leader == NULL && l.lacks == 0)
		buf_str(out, ELECTION);
	else
		return false;
	return true;
}

bool stalls_put_obstacle(const struct autoadmin *a, const struct group_view *g, const struct completeness *c,
                         struct buf *out)
{
	struct laggard l = find_laggard(a, g, c);

	if (l.replica != SAFETY_NOBODY)
		return put_obstacle(g, c, l, out);
	if (g->leader == NULL)
		buf_str(out, ELECTION); /* only a leader changes the members */
	return g->leader == NULL;
}

static void describe_stall(struct autoadmin *a, const struct group_view *g, const struct completeness *c,
                           struct laggard l, struct buf *out)
{
	const struct replica_report *s = c->report[l.replica];
	const struct autoadmin_node *source = s != NULL && l.lacks != 0 ? nodes_find(a, s->source) : NULL;
	const char *name = c->node[l.replica]->name;

	buf_fmt(out, "node %s has made no progress for a minute in %s partition %llu of ", name,
	        l.lacks & SAFETY_LACKS_ROWS        ? "copying the rows of"
	        : l.lacks & SAFETY_LACKS_SOME_ROWS ? "repairing"
	        : l.lacks != 0                     ? "copying the stream of"
	                                           : "catching up with",
	        (unsigned long long)g->p->group);
	if (g->t != NULL)
		state_describe(a, g->t, out);
	else
		buf_str(out, "the catalogue");
	buf_str(out, "; it is waiting for ");
	if (put_obstacle(g, c, l, out))
		return;
	if (c->node[l.replica]->full) {
		put_want_of_space(c->node[l.replica], out);
		return;
	}
	if (source == NULL && g->leader != c->node[l.replica])
		source = g->leader;
	if (s == NULL)
		buf_str(out, "the creation of its replica");
	else if (l.lacks == 0 && s->committed > s->applied)
		buf_str(out, "its own store to apply entries");
	else if (source != NULL)
		buf_fmt(out, "data from node %s", source->name);
	else
		buf_str(out, "data from the other replicas");
	buf_fmt(out, "; look for the cause in the nodes' logs, and restart node %s if they show none", name);
}

/* --- work on a table ---------------------------------------------------------------------------------------------- */

/* The groups of a new table may wait long for their turn.  They are hindered only if most of their nodes are absent. */
static bool can_be_created(const struct autoadmin *a, const struct autoadmin_partition *p)
{
	uint32_t up = 0;

	for (uint32_t i = 0; i < p->nmembers; i++)
		up += nodes_find(a, p->member[i]) != NULL && node_is_up(nodes_find(a, p->member[i]));
	return up > p->nmembers / 2;
}

/* What the group is missing, and what to do about it; NULL: nothing that work on its table would have to wait for. */
static const char *hindrance_of(const struct autoadmin *a, const struct group_view *g)
{
	if (g->t == NULL || (!g->t->serving && can_be_created(a, g->p)))
		return NULL;
	if (completeness_of_members(a, g) & SAFETY_LACKS_LOST_ROWS)
		return "items that are damaged on every replica; give them up with `ddb rescue`";
	if (g->leader == NULL)
		return "a leader; bring its nodes back, or see ddb-rescue(1) if they are lost";
	if (!g->whole && splits_is_pending(a, g->p->group))
		return "a replica whose node is down; bring that node back, or run `ddb node remove --lost` for it";
	return NULL;
}

struct work {
	const char *name;        /* NULL: nothing needs the group */
	const char *alternative; /* to the remedy of the hindrance */
};

/* An index that is being deleted needs only the leaders of its table.  A new one needs its own groups, too. */
static struct work work_on(const struct autoadmin *a, const struct group_view *g)
{
	const struct index *own = NULL;
	const struct autoadmin_table *owner = state_owner(a, g->t, &own), *t = owner != NULL ? owner : g->t;

	for (const struct index *x = t->indexes.v; x < t->indexes.v + t->indexes.n; x++) {
		if (x->status == INDEX_CREATING &&
		    (own != NULL ? x == own : !reconcile_has_backfilled(a, t, g->p, x->id)))
			return (struct work){ "the backfill of an index", t->told ? ", or delete the index or the table"
				                                                  : ", or delete the table" };
		if (x->status == INDEX_DELETING && own == NULL && g->leader == NULL)
			return (struct work){ "the deletion of an index", ", or delete the table" };
	}
	if (!t->serving && !state_is_hidden(t->t.name))
		return (struct work){ "the creation of a table", ", or delete the table" };
	if (t->t.restoring)
		return (struct work){ "a restore or an import", ", or delete the table" };
	if (deletion_is_held(a, g->t))
		return (struct work){ "a backup or an export",
			              ", or run `ddb-archive backup --abandon` for the table" };
	return (struct work){ splits_is_pending(a, g->p->group) ? "a split" : NULL, "" };
}

/* A group may be without a leader for a moment, but lost rows do not come back by themselves. */
static void watch_work(struct autoadmin *a, const struct group_view *g, struct stalls *out)
{
	struct partition_progress *w = &g->p->progress;
	const char *hindrance = hindrance_of(a, g);
	struct work work = { 0 };

	if (hindrance == NULL || w->unhindered_at == 0)
		w->unhindered_at = a->now;
	if (hindrance != NULL &&
	    (a->now >= w->unhindered_at + STALLS_MS || (completeness_of_members(a, g) & SAFETY_LACKS_LOST_ROWS)))
		work = work_on(a, g);
	w->blocks_work = work.name != NULL;
	if (!w->blocks_work || out->work.n > 0)
		return;
	buf_fmt(&out->work, "%s cannot advance: partition %llu of ", work.name, (unsigned long long)g->p->group);
	state_describe(a, g->t, &out->work);
	buf_fmt(&out->work, " is waiting for %s%s", hindrance, work.alternative);
}

void stalls_watch_unreported(struct autoadmin *a, struct stalls *out)
{
	struct group_view g;

	for (struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			if (!group_view_of(a, &t->part[i], t, &g))
				watch_work(a, &g, out);
}

/* --- watching ----------------------------------------------------------------------------------------------------- */

static void note_copying(struct autoadmin *a, const struct group_view *g, uint32_t target, uint32_t source)
{
	struct autoadmin_node *nodes[] = { nodes_find(a, target), source != 0 ? nodes_find(a, source) : g->leader };

	for (size_t i = 0; i < ARRAY_LEN(nodes); i++)
		if (nodes[i] != NULL)
			nodes[i]->copied_at = a->now;
}

/* A node takes part in only a few copies at a time.  The others wait for their turn, which may take hours. */
static bool waits_for_turn(const struct autoadmin *a, const struct completeness *c, struct laggard l)
{
	for (unsigned i = 0; l.lacks != 0 && i < c->p.n; i++)
		if (c->node[i] != NULL && c->node[i]->copied_at + STALLS_MS > a->now && c->node[i]->copied_at != 0)
			return true;
	return false;
}

/*
 * True: the group has advanced since the last call.  That is so if the position of its laggard has passed its highest
 * value.  A snapshot that begins again is a setback, and so is a change to another kind of work.  After a few setbacks
 * the highest position stays, so that a copy which fails again and again at the same point is a stall.
 */
static bool advances(struct autoadmin *a, const struct group_view *g, const struct completeness *c, struct laggard l)
{
	struct partition_progress *w = &g->p->progress;
	uint32_t node = l.lacks != 0 ? c->node[l.replica]->incarnation : 0;
	bool other_work = l.lacks != w->lacks || node != w->node, setback = other_work || l.position < w->last;
	bool grows = !setback && l.position > w->highest, forgiven = setback && w->setbacks < SETBACKS_MAX;

	if (w->lacks != 0 && (grows || (other_work && l.lacks < w->lacks)))
		note_copying(a, g, w->node, grows ? c->report[l.replica]->source : 0);
	if (grows || forgiven || other_work)
		w->highest = l.position;
	w->setbacks = l.lacks == 0 ? 0 : w->setbacks + forgiven;
	w->has_begun = !other_work && (w->has_begun || grows);
	w->last = l.position;
	w->lacks = l.lacks;
	w->node = node;
	return grows || forgiven || l.replica == SAFETY_NOBODY;
}

/* Earlier versions do not report how far their copies are.  The groups of a new table are not all created at once. */
static bool can_stall(const struct group_view *g, const struct completeness *c, struct laggard l)
{
	return (l.lacks == 0 || peer_version(c->node[l.replica]->peer) >= MSG_VERSION_SOURCES) &&
	       (g->t == NULL || g->t->serving || g->t->deleted);
}

/*
 * In a large cluster a node reports seldom, so the minute is measured up to its last report.  Only the laggard is
 * watched.  If that is a member without rows, the snapshot of a joiner may be advancing unseen.
 */
void stalls_watch(struct autoadmin *a, const struct group_view *g, const struct completeness *c, struct stalls *out)
{
	struct partition_progress *w = &g->p->progress;
	struct laggard l = find_laggard(a, g, c);

	if (advances(a, g, c, l) || w->advanced_at == 0 || !can_stall(g, c, l))
		w->advanced_at = a->now;
	w->has_stalled = l.replica != SAFETY_NOBODY &&
	                 c->node[l.replica]->poll.status_at >= w->advanced_at + STALLS_MS &&
	                 (w->has_begun || !waits_for_turn(a, c, l));
	if (l.lacks != 0 && (!w->has_stalled || (l.lacks == SAFETY_LACKS_ROWS && l.replica < g->n)))
		w->copying_at = a->now;
	if (w->has_stalled && out->partitions++ == 0)
		describe_stall(a, g, c, l, &out->first);
	watch_work(a, g, out);
}
