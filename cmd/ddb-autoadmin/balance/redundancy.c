#include "balance/redundancy.h"

#include <sys/param.h>

#include "balance/losses.h"
#include "balance/rebalance.h"
#include "balance/stalls.h"
#include "catalogue/lease.h"
#include "events/troubles.h"
#include "json/json.h"
#include "nodes/nodes.h"

#define COUNT_MS 1000
#define COUNT_REST 100 /* the pause after a count, in multiples of its CPU time */
#define START_MS 3000  /* all members of a new group have started their replicas within this time */
#define NEW_SLOTS 16   /* a group that has applied no more is still coming up */

struct census {
	size_t partitions;
	size_t lacking;      /* those of them that lack a member, or a member its rows or change log */
	size_t lost;         /* those of the lacking that have lost a member */
	size_t away;         /* those of the others that have a replica on a node that is down */
	size_t stuck;        /* those of the lacking whose repair cannot advance */
	struct buf obstacle; /* what the first of these waits for */
	struct stalls stalls;
	uint32_t fewest; /* replicas that are up and have both, of any partition */
	size_t zones;    /* that have a node which is meant to take replicas */
	size_t zones_up; /* that have one which can */
	bool all_up;     /* nodes */
};

/*
 * Is the last status of n too old to show its replica of a new group?  Nodes report at different times, so one may show
 * a busy group while the status of another is from before the group's first entry.
 */
static bool is_too_early(const struct group_view *g, const struct autoadmin_node *n)
{
	if (g->p->parent != 0)
		return g->p->split_at != 0 && n->poll.status_at < g->p->split_at + START_MS;
	return g->s->config_slot == 0 && (g->p->running_at == 0 || n->poll.status_at < g->p->running_at + START_MS);
}

/* Rows that are lost everywhere are not being copied; losses.c reports them. */
static bool has_data(const struct group_view *g, const struct completeness *c, uint32_t member)
{
	unsigned lacks = c->p.replica[member].lacks;

	if (lacks & (SAFETY_LACKS_CHANGE_LOG | SAFETY_LACKS_SOME_ROWS))
		return false;
	return !(lacks & (SAFETY_LACKS_ROWS | SAFETY_LACKS_FIRST_ENTRY)) || !c->node[member]->known ||
	       is_too_early(g, c->node[member]);
}

static void count_obstacle(const struct autoadmin *a, const struct group_view *g, const struct completeness *described,
                           struct census *c)
{
	struct buf obstacle = { 0 };

	if (stalls_put_obstacle(a, g, described, &obstacle) && c->stuck++ == 0)
		buf_bytes(&c->obstacle, buf_view(&obstacle));
	buf_fini(&obstacle);
}

/* A log replica stands in for a node that is down, if there is one. */
static void count_redundancy(struct autoadmin *a, void *arg, struct group_view *g)
{
	struct census *c = arg;
	uint32_t sound = 0, copying = 0, away = 0, retired = 0;
	struct completeness described;

	completeness_describe(a, g, &described);
	stalls_watch(a, g, &described, &c->stalls);
	if (g->p->running_at == 0 && replicas_freshest(a, g->p->group)->applied > NEW_SLOTS)
		g->p->running_at = a->now;
	for (uint32_t i = 0; i < g->n; i++)
		if (g->node[i] == NULL)
			retired++;
		else if (g->s->roles[i] == PX_LOG)
			away += !c->all_up;
		else if (!node_is_up(g->node[i]))
			away++;
		else if (has_data(g, &described, i))
			sound++;
		else
			copying++;
	if (copying + retired > 0)
		count_obstacle(a, g, &described, c);
	c->partitions++;
	c->lacking += sound + away < PARTITION_REPLICAS;
	c->lost += retired > 0;
	c->away += sound + away >= PARTITION_REPLICAS && away > 0;
	c->fewest = MIN(c->fewest, sound);
}

static bool is_active(const struct autoadmin_node *n)
{
	return node_has_joined(n) && n->wanted == NODE_ACTIVE;
}

static bool is_available(const struct autoadmin_node *n)
{
	return is_active(n) && node_is_up(n) && !n->sick;
}

static struct census take_census(struct autoadmin *a)
{
	struct census c = { .fewest = PARTITION_REPLICAS,
		            .zones = nodes_count_zones(a, is_active, PARTITION_REPLICAS),
		            .zones_up = nodes_count_zones(a, is_available, PARTITION_REPLICAS),
		            .all_up = true };

	for (size_t i = 0; i < a->nodes->n; i++)
		c.all_up &= node_is_up(a->nodes->v[i]) || !node_has_joined(a->nodes->v[i]);
	group_view_each(a, count_redundancy, &c);
	stalls_watch_unreported(a, &c.stalls);
	return c;
}

static bool is_trouble(const struct census *c)
{
	return c->lacking > 0 && (c->lost > 0 || c->stuck > 0 || c->zones == PARTITION_REPLICAS);
}

static void explain_trouble(const struct census *c, struct buf *out)
{
	buf_fmt(out, "%zu of %zu partitions have fewer than three replicas", c->lacking, c->partitions);
	if (c->stalls.partitions > 0)
		buf_str(out, "; ");
	else if (c->stuck > 0)
		buf_fmt(out, "; the repair of %zu waits for %.*s", c->stuck, BYTES_ARG(c->obstacle));
	else if (c->zones < PARTITION_REPLICAS)
		buf_str(out, ", because a node was removed: add a node in a zone that has none");
	else if (c->zones_up < PARTITION_REPLICAS)
		buf_str(out, "; they get the others when each of three zones has a node that is up");
	else
		buf_str(out, "; the others are being copied, and nothing needs to be done");
}

static void explain_remark(const struct autoadmin *a, const struct census *c, struct buf *out)
{
	if (c->lacking > 0 && c->zones == 1 && a->nodes->n == 1)
		buf_str(out, "the data has one replica; it gets three when three zones have a node");
	else if (c->lacking > 0)
		buf_fmt(out,
		        "the data has fewer than three replicas, because the nodes are in %s and a partition has one "
		        "replica in a zone; it gets three when three zones have a node",
		        c->zones > 1 ? "two zones" : "one zone");
	else if (c->away > 0)
		buf_fmt(out,
		        "%zu of %zu partitions have a replica on a node that is down; if that node will not come back, "
		        "add another node, or a host with `ddb join`, and run `ddb node remove --lost NAME`",
		        c->away, c->partitions);
}

static struct census update_trouble(struct autoadmin *a)
{
	struct census c = take_census(a);
	struct buf text = { 0 };

	if (is_trouble(&c))
		explain_trouble(&c, &text);
	buf_bytes(&text, buf_view(&c.stalls.first));
	if (c.stalls.partitions > 1)
		buf_fmt(&text, "; %zu partitions have stalled in all", c.stalls.partitions);
	troubles_set_cause(a, TROUBLES_REPLICAS, BYTES_LIT(""), buf_view(&text), c.stalls.partitions > 0);
	troubles_set(a, TROUBLES_REPLICAS, BYTES_LIT("work on a table"), buf_view(&c.stalls.work));
	buf_fini(&c.stalls.first);
	buf_fini(&c.stalls.work);
	buf_fini(&c.obstacle);
	buf_fini(&text);
	return c;
}

void redundancy_tick(struct autoadmin *a)
{
	uint64_t began = autoadmin_cpu_ms(a);

	if (!lease_active(a) || a->now < a->rebalance->census_at)
		return;
	update_trouble(a);
	losses_report(a);
	a->rebalance->census_at = a->now + COUNT_MS + autoadmin_rest_ms(autoadmin_cpu_ms(a) - began, COUNT_REST);
}

void redundancy_write(struct autoadmin *a, struct json_write *w)
{
	struct buf remark = { 0 };
	struct census c;

	if (!lease_active(a) || !replicas_exist(a, a->state->catalogue.group))
		return;
	c = update_trouble(a);
	if (!is_trouble(&c))
		explain_remark(a, &c, &remark);
	json_put_object(w, "redundancy");
	json_put_u64(w, "replicas", c.fewest);
	json_put_u64(w, "partitions", c.partitions);
	json_put_u64(w, "short", c.lacking + c.away);
	if (remark.n > 0)
		json_put_string(w, "remark", buf_view(&remark));
	json_write_object_end(w);
	buf_fini(&remark);
}
