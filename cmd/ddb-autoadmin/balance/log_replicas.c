#include "balance/log_replicas.h"

#include <string.h>

#include "catalog/lease.h"
#include "catalog/state.h"
#include "control/groups.h"
#include "control/level.h"
#include "data/catalogue.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define AWAY_MS 1000  /* a process that died is up again by then, as a rule */
#define START_MS 3000 /* more patience with nodes that this process has never seen: all may be starting */
#define TURN_MS 100
#define ASK_MS 300 /* between two requests to a node about one group */
#define IDLE_MS 1000
#define TURN_REST 10  /* the next turn comes after this many times what the last one took */
#define FILLING_MAX 2 /* log replicas that get rows at the same time: each costs the disks of two nodes */

struct turn {
	size_t logs, changing; /* log replicas; changes that are under way */
	size_t filling, more;  /* members that have no rows yet; log replicas that are to be some from now on */
};

static bool is_away(const struct aa_node *n)
{
	return n->a->now >= n->healthy_at + AWAY_MS;
}

/* True if some node is away. */
static bool update_presence(struct aa *a)
{
	bool away = false;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct aa_node *n = a->nodes->v[i];

		if (node_is_up(n) && !n->sick)
			n->healthy_at = a->now;
		else if (n->healthy_at == 0)
			n->healthy_at = a->now + START_MS;
		away |= is_away(n);
	}
	return away;
}

/* May n be in the place of the member with index `at`?  Never two replicas of a group in one zone. */
static bool may_replace(struct aa *a, const struct replica_report *s, uint32_t at, const struct aa_node *n)
{
	for (uint32_t i = 0; i < s->nmembers; i++) {
		const struct aa_node *m = i != at ? nodes_find(a, s->member[i]) : NULL;

		if (s->member[i] == n->incarnation || (m != NULL && strcmp(m->zone, n->zone) == 0))
			return false;
	}
	return true;
}

static bool is_ready(const struct aa_node *n)
{
	return node_is_up(n) && !n->sick && n->known && n->wanted == NODE_ACTIVE;
}

/* Who takes the log: a node that was told to do so, or one that has nothing of the group, and the fewest replicas. */
static struct aa_node *choose_log_node(struct aa *a, const struct replica_report *s, uint32_t at)
{
	struct aa_node *best = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct aa_node *n = a->nodes->v[i];
		const struct replica_report *has = replicas_on(n, s->group);

		if (!is_ready(n) || !may_replace(a, s, at, n))
			continue;
		if (has != NULL && has->role == PX_LOG)
			return n;
		if (has == NULL && n->load.replicas < NODE_GROUPS_MAX &&
		    (best == NULL || n->load.replicas < best->load.replicas))
			best = n;
	}
	return best;
}

/*
 * The replica is there before the configuration names it: otherwise the change could wait for a member that nobody ever
 * creates.
 */
static void add_log_replica(struct aa *a, struct turn *turn, struct aa_partition *p, const struct aa_table *t,
                            const struct replica_report *s, uint32_t at)
{
	struct aa_node *n = choose_log_node(a, s, at);

	if (n == NULL || !level_may(a, FORMAT_LEVEL_LOG_REPLICAS)) {
		turn->changing += n != NULL && a->level->rising;
		return;
	}
	turn->changing++;
	if (replicas_on(n, s->group) != NULL) {
		groups_replace(a, p, s, at, n, PX_LOG);
		return;
	}
	n->load.replicas++; /* until rebalance.c counts anew: others go elsewhere */
	if (a->now < p->log_at + ASK_MS || n->level.noted < FORMAT_LEVEL_LOG_REPLICAS)
		return;
	p->log_at = a->now;
	groups_join_log(a, n, p, t);
}

/* The member that is away, if the others are a quorum without it and two of them have rows; else s->nmembers. */
static uint32_t away_member(struct aa *a, const struct replica_report *s)
{
	uint32_t at = s->nmembers, there = 0;

	for (uint32_t i = 0; i < s->nmembers; i++) {
		const struct aa_node *n = nodes_find(a, s->member[i]);

		if (n == NULL)
			return s->nmembers; /* that one is replaced for good (groups.c) */
		if (is_away(n))
			at = i;
		else
			there++;
	}
	return there > s->nmembers / 2 && there > 1 ? at : s->nmembers;
}

/*
 * A storage replica that is no member: it was away, and its configuration still names it, or it is joining and has its
 * rows.
 */
static struct aa_node *returned_node(struct aa *a, const struct replica_report *s, uint32_t at)
{
	for (const struct replica_report *has = replicas_of(a, s->group); has != NULL; has = has->next)
		if (is_ready(has->node) && has->role != PX_LOG &&
		    (has->applied > 0 || replicas_has_member(has, has->node->incarnation)) &&
		    may_replace(a, s, at, has->node))
			return has->node;
	return NULL;
}

/* Somebody who is away, and whose replica might be the one that is missing. */
static bool is_awaited(struct aa *a, const struct replica_report *s, uint32_t at)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (a->nodes->v[i]->wanted == NODE_ACTIVE && a->nodes->v[i]->attempt != NODE_NEVER_JOINED &&
		    (!node_is_up(a->nodes->v[i]) || !a->nodes->v[i]->known) && may_replace(a, s, at, a->nodes->v[i]))
			return true;
	return false;
}

static void reconcile_log_member(struct aa *a, struct turn *turn, struct aa_partition *p, const struct aa_table *t,
                                 const struct replica_report *s, uint32_t at)
{
	struct aa_node *log = nodes_find(a, s->member[at]), *n = returned_node(a, s, at);

	turn->logs++;
	if (n != NULL) {
		turn->changing++;
		groups_replace(a, p, s, at, n, PX_STORAGE);
	} else if (log == NULL || is_away(log)) {
		add_log_replica(a, turn, p, t, s, at);
	} else if (replicas_on(log, s->group) == NULL) {
		turn->changing++; /* it is being created */
	} else if (is_ready(log) && !is_awaited(a, s, at) && a->log_replicas->filling + turn->more < FILLING_MAX) {
		turn->more++;
		turn->changing++;
		groups_replace(a, p, s, at, log, PX_STORAGE);
	}
}

static void count_filling(struct aa *a, struct turn *turn, const struct replica_report *s)
{
	for (uint32_t i = 0; i < s->nmembers; i++) {
		const struct aa_node *n = nodes_find(a, s->member[i]);
		const struct replica_report *has = n != NULL ? replicas_on(n, s->group) : NULL;

		turn->filling += has != NULL && has->role == PX_LOG;
	}
}

static void check_group(struct aa *a, struct turn *turn, struct aa_partition *p, const struct aa_table *t)
{
	const struct replica_report *s = replicas_newest(a, p->group);
	uint32_t at;

	if (s == NULL)
		return;
	at = replicas_log_member(s);
	if (at < s->nmembers) {
		reconcile_log_member(a, turn, p, t, s, at);
		return;
	}
	count_filling(a, turn, s);
	at = away_member(a, s);
	if (at < s->nmembers)
		add_log_replica(a, turn, p, t, s, at);
}

/*
 * Nothing to do while all nodes are there and no group has a log replica.  Whoever has just become active does not know
 * that yet.
 */
void log_replicas_tick(struct aa *a)
{
	bool away = update_presence(a), news = away && !a->log_replicas->away;
	uint64_t began = aa_cpu_ms(a), took;
	struct turn turn = { 0 };

	a->log_replicas->away = away;
	if (lease_active(a) && a->nodes->n > CATALOGUE_REPLICAS)
		level_may(a, FORMAT_LEVEL_LOG_REPLICAS); /* asked before a node is away, for then every moment counts */
	if (!lease_active(a) || !nodes_all_known(a) ||
	    (!away && a->log_replicas->count == 0 && a->log_replicas->epoch == a->lease->epoch) ||
	    (a->now < a->log_replicas->next_at && !news))
		return;
	check_group(a, &turn, &a->state->catalogue, NULL);
	for (struct aa_table *t = a->state->tables; t != NULL; t = t->hh.next)
		for (size_t i = 0; i < t->nparts; i++)
			check_group(a, &turn, &t->part[i], t);
	a->log_replicas->count = turn.logs;
	a->log_replicas->changing = turn.changing;
	a->log_replicas->filling = turn.filling + turn.more;
	a->log_replicas->epoch = a->lease->epoch;
	took = aa_cpu_ms(a) - began;
	a->log_replicas->next_at = a->now + (turn.changing > 0 ? TURN_MS : IDLE_MS) + aa_rest_ms(took, TURN_REST);
}
