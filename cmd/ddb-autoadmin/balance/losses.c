#include "balance/losses.h"

#include "balance/completeness.h"
#include "control/level.h"
#include "data/catalogue.h"
#include "data/ledger.h"
#include "events/events.h"
#include "events/troubles.h"
#include "nodes/nodes.h"
#include "proto/format_level.h"
#include "tables/tables_stream.h"

enum loss { STREAM = 1, ENDED_STREAM = 2, TRIMMED_EARLY = 4, EXPIRED_EARLY = 8 };

static const struct {
	enum loss loss;
	const char *kind, *lost, *before, *behind;
} loss_news[] = {
	{ ENDED_STREAM, "stream", "records", "a stream that has ended has lost records, of ",
	  "; no replica has the whole change log" },
	{ TRIMMED_EARLY, "stream", "records", "records were trimmed before they expired, in the stream of ",
	  "; the clocks were ahead, or the nodes lacked space" },
	{ EXPIRED_EARLY, "table", "items", "items may have expired early in ",
	  ", while the clocks were ahead; a restore to an earlier time has them" },
};

/* The ledger is a hidden table, which gets none of those events. */
static const struct event tokens_expired = {
	.kind = "table",
	.before = "the tokens of transactions may have expired early, while the clocks were ahead; a transaction that "
		  "was sent again may have been applied twice",
	.lost = "items",
};

/* Records are lost if one member says so, and none says that it has them. */
static unsigned losses_of(const struct autoadmin *a, const struct group_view *g)
{
	unsigned found = 0, refuted = 0;

	for (uint32_t i = 0; i < g->n; i++) {
		const struct replica_report *s = g->node[i] != NULL ? replicas_on(g->node[i], g->p->group) : NULL;

		if (!replicas_has_rows(s))
			continue;
		if (s->stream_lost)
			found |= STREAM;
		else if (s->history == MSG_HISTORY_LOST && tables_stream_has(a, g->t, s->first_stream))
			found |= ENDED_STREAM;
		if (s->trimmed_early && s->node->stream_cut == 0) /* else the node has an event of its own */
			found |= TRIMMED_EARLY;
		if (s->expired_early)
			found |= EXPIRED_EARLY;
		if (s->history == MSG_HISTORY_WHOLE)
			refuted |= STREAM | ENDED_STREAM | (s->trimmed_early ? 0 : TRIMMED_EARLY);
	}
	return found & ~refuted;
}

static void set_trouble(struct autoadmin *a, struct bytes table)
{
	struct buf text = { 0 };

	buf_fmt(&text,
	        "the stream of table %.*s has lost records, because no replica has the whole change log; readers that "
	        "have missed them must read the table again; this ends when those records would have expired, or the "
	        "stream is disabled",
	        BYTES_ARG(table));
	troubles_set(a, TROUBLES_STREAM, table, buf_view(&text));
	buf_fini(&text);
}

static const char *remedy_for(const struct autoadmin *a, const struct autoadmin_table *t)
{
	if (t == NULL)
		return "dump the tables while the cluster runs, or use `ddb-archive recover`";
	if (state_owner(a, t, NULL) != NULL)
		return "delete the index, and add it again; if its table is damaged too, rescue that first, or the new "
		       "index cannot be filled";
	return "restore a backup, or give them up with `ddb rescue`";
}

/* A rescue uses only the nodes of one host, and needs the catalogue. */
static bool can_be_rescued(const struct autoadmin *a, const struct autoadmin_node *n)
{
	for (const struct replica_report *s = replicas_of(a, CATALOGUE_GROUP); s != NULL; s = s->next)
		if (node_shares_host(s->node, n))
			return true;
	return false;
}

static void name_older_copies(const struct autoadmin *a, const struct group_view *g, struct buf *text)
{
	for (const struct replica_report *s = replicas_of(a, g->p->group); s != NULL; s = s->next)
		if (s->retains ||
		    (!group_view_has_member(g, s->node) && replicas_has_rows(s) && s->damage == MSG_DAMAGE_NONE))
			buf_fmt(text, "; node %s has an older copy of them%s", s->node->name,
			        can_be_rescued(a, s->node) ? ", which a rescue of its host keeps" : "");
}

/* Repairs do not wait for such a node, because it may never return. */
static void name_replaced_nodes(const struct autoadmin *a, struct buf *text)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (a->nodes->v[i]->wanted == NODE_LOST)
			buf_fmt(text, "first start node %s if you can, because it may still have them; otherwise ",
			        a->nodes->v[i]->name);
}

static void report_damage(struct autoadmin *a, const struct group_view *g)
{
	struct bytes name = g->t != NULL ? g->t->t.name : BYTES_LIT("the catalogue");
	struct buf text = { 0 };

	if (!(completeness_of_members(a, g) & SAFETY_LACKS_LOST_ROWS) || (g->t != NULL && g->t->deleted))
		return;
	buf_str(&text, "some items of ");
	if (g->t != NULL)
		state_describe(a, g->t, &text);
	else
		buf_bytes(&text, name);
	buf_str(&text, " are damaged on every replica, so scans and requests for their keys fail; ");
	name_replaced_nodes(a, &text);
	if (!level_may(a, FORMAT_LEVEL_OLDER_ENTRIES))
		buf_str(&text, "first run `ddb upgrade finish`, which lets nodes repair from older copies; otherwise ");
	buf_str(&text, remedy_for(a, g->t));
	name_older_copies(a, g, &text);
	buf_str(&text, "; see DAMAGE in ddb-node(8)");
	troubles_set(a, TROUBLES_DAMAGE, name, buf_view(&text));
	buf_fini(&text);
}

static void report_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	unsigned losses = g->t != NULL ? losses_of(a, g) : 0, noted = 0;
	struct bytes name;

	(void)arg;
	report_damage(a, g);
	for (size_t i = 0; losses != 0 && i < g->t->nparts; i++)
		noted |= g->t->part[i].noted.losses;
	g->p->noted.losses = losses;
	if (losses == 0)
		return;
	name = g->t->deleted ? state_deleted_name(g->t->t.definition) : g->t->t.name;
	if (losses & STREAM)
		set_trouble(a, name);
	if ((losses & ~noted & EXPIRED_EARLY) && bytes_is(name, LEDGER_TABLE))
		events_add(a, &tokens_expired);
	for (size_t i = 0; i < ARRAY_LEN(loss_news); i++)
		if (losses & ~noted & loss_news[i].loss)
			events_add(a, &(struct event){ .kind = loss_news[i].kind,
			                               .of = EVENTS_OF_TABLES,
			                               .table = name,
			                               .before = loss_news[i].before,
			                               .behind = loss_news[i].behind,
			                               .lost = loss_news[i].lost });
}

void losses_report(struct autoadmin *a)
{
	group_view_each(a, report_group, NULL);
	troubles_end_others(a, TROUBLES_STREAM);
	troubles_end_others(a, TROUBLES_DAMAGE);
}
