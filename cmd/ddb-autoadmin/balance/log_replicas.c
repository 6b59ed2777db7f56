#include "balance/log_replicas.h"

#include <stdlib.h>

#include "balance/completeness.h"
#include "base/mem.h"
#include "catalogue/lease.h"
#include "catalogue/state.h"
#include "control/groups.h"
#include "control/level.h"
#include "data/catalogue.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"

#define AWAY_MS 1000  /* a process that has died is usually restarted within this time */
#define START_MS 3000 /* extra time for nodes that were never up: the whole cluster may be starting */
#define PASS_MS 100
#define ASK_MS 300 /* between two requests to a node about one group */
#define IDLE_MS 1000
#define PASS_REST 10  /* the pause after a pass, in multiples of its CPU time */
#define IDLE_REST 100 /* the same while all nodes are up and there is no log replica */

struct pass {
	size_t logs, changing;                /* log replicas; changes that are under way */
	struct autoadmin_partition **waiting; /* their log replicas wait for a turn to become storage replicas */
	size_t nwaiting;
};

static bool is_away(const struct autoadmin_node *n)
{
	return n->a->now >= n->healthy_at + AWAY_MS;
}

/* True if some node is away. */
static bool update_presence(struct autoadmin *a)
{
	bool away = false;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (node_is_up(n) && !n->sick)
			n->healthy_at = a->now;
		else if (n->healthy_at == 0)
			n->healthy_at = a->now + START_MS;
		away |= is_away(n);
	}
	return away;
}

/* A storage replica reports the role of a log replica, too, while damage hides its resident rows. */
static bool has_only_log(const struct replica_report *s)
{
	return s->role == PX_LOG && s->applied == 0;
}

/* The nodes of a host may share the disk that hangs, or be about to stop, too. */
static bool is_better_log_node(const struct autoadmin_node *n, const struct autoadmin_node *than,
                               const struct autoadmin_node *away)
{
	if (away != NULL && bytes_eq(node_host(n), node_host(away)) != bytes_eq(node_host(than), node_host(away)))
		return bytes_eq(node_host(than), node_host(away));
	return n->load.replicas < than->load.replicas;
}

/* The node for a log replica: one that has it already, or else the best one without a replica of the group. */
static struct autoadmin_node *choose_log_node(struct autoadmin *a, const struct replica_report *s, uint32_t at)
{
	const struct autoadmin_node *away = nodes_find(a, s->member[at]);
	struct autoadmin_node *best = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];
		const struct replica_report *has = replicas_on(n, s->group);

		if (!node_can_take_replica(n) || !groups_has_place(a, s, at, n))
			continue;
		if (has != NULL && has_only_log(has))
			return n;
		if (has == NULL && n->load.replicas < NODE_GROUPS_MAX &&
		    (best == NULL || is_better_log_node(n, best, away)))
			best = n;
	}
	return best;
}

/*
 * The replica is created before the configuration names it.  Otherwise the change could wait for a member that nobody
 * ever creates.
 */
static void add_log_replica(struct autoadmin *a, struct pass *pass, struct autoadmin_partition *p,
                            const struct autoadmin_table *t, const struct replica_report *s, uint32_t at)
{
	struct autoadmin_node *n = choose_log_node(a, s, at);

	if (n == NULL || !level_may(a, FORMAT_LEVEL_LOG_REPLICAS)) {
		pass->changing += n != NULL && a->level->rising;
		return;
	}
	pass->changing++;
	if (replicas_on(n, s->group) != NULL) {
		groups_replace(a, p, s, at, n, PX_LOG);
		return;
	}
	n->load.replicas++; /* so that the next group chooses another node; mover.c counts anew */
	if (a->now < p->log_at + ASK_MS || n->level.noted < FORMAT_LEVEL_LOG_REPLICAS)
		return;
	p->log_at = a->now;
	groups_join_log(a, n, p, t);
}

/* The member that is away, if a log replica may stand in for it; else g->n. */
static uint32_t away_member(const struct autoadmin *a, const struct group_view *g)
{
	for (uint32_t i = 0; g->whole && i < g->n; i++) /* groups.c replaces a retired member permanently */
		if (is_away(g->node[i]))
			return completeness_without(a, g, SAFETY_STOOD_IN, g->node[i], NULL).safe ? i : g->n;
	return g->n;
}

/*
 * Should the group wait for the replica for which log replica `at` stands in?  The configuration does not say which
 * node has it, so any absent node counts that could take that place.  An active node that is down is expected back.
 * One that is draining, or whose disk hangs, is not.  The group waits for it only if its replica is `needed`.
 */
static bool is_awaited(struct autoadmin *a, const struct replica_report *s, uint32_t at, bool needed)
{
	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];
		bool down = !node_is_up(n) || !n->known;

		if (n->wanted == NODE_LOST || !node_has_joined(n) || !groups_has_place(a, s, at, n))
			continue;
		if (down ? n->wanted == NODE_ACTIVE || needed : n->sick && needed)
			return true;
	}
	return false;
}

/* The log replica holds the place of the absent member.  To give it to another node is to finish a move. */
static bool may_give_place_to(const struct autoadmin *a, const struct group_view *g, uint32_t at,
                              const struct autoadmin_node *n)
{
	return g->node[at] != NULL &&
	       completeness_without(a, g, SAFETY_GOES, g->node[at], n != g->node[at] ? n : NULL).safe;
}

static bool is_better_returner(const struct autoadmin *a, const struct group_view *g, const struct autoadmin_node *n,
                               const struct autoadmin_node *than)
{
	unsigned lacks = completeness_of(a, g, n).lacks, other = completeness_of(a, g, than).lacks;

	return lacks != other ? lacks < other : n->wanted == NODE_ACTIVE && than->wanted != NODE_ACTIVE;
}

/*
 * The node whose storage replica is to replace log replica `at`, or NULL.  As a rule it is the member that was away,
 * whose own configuration still names it.  That one returns even if it is draining: it may be the only complete one,
 * and its drain goes on afterwards.  Or it is a joiner that has its rows; while the member is away, that is a move.
 */
static struct autoadmin_node *returned_node(struct autoadmin *a, const struct group_view *g, uint32_t at)
{
	struct autoadmin_node *best = NULL;

	for (const struct replica_report *has = replicas_of(a, g->p->group); has != NULL; has = has->next) {
		struct autoadmin_node *n = has->node;

		if (!node_is_up(n) || !n->known || n->sick || has_only_log(has) || !groups_has_place(a, g->s, at, n))
			continue;
		if (!replicas_has_member(has, n->incarnation) &&
		    (has->applied == 0 || (is_awaited(a, g->s, at, true) && !may_give_place_to(a, g, at, n))))
			continue;
		if (best == NULL || is_better_returner(a, g, n, best))
			best = n;
	}
	return best;
}

/* The leader sends the rows. */
static void count_filling(struct autoadmin *a, struct pass *pass, uint64_t group, struct autoadmin_node *target)
{
	struct autoadmin_node *leader = replicas_leader(a, group);
	size_t weight = replicas_copy_weight(a, group);

	target->filling += weight;
	if (leader != NULL)
		leader->filling += weight;
	pass->changing++;
}

/* The log replica keeps its turn until the reports show the new configuration. */
static void promote(struct autoadmin *a, struct pass *pass, struct autoadmin_partition *p,
                    const struct replica_report *s)
{
	uint32_t at = replicas_log_member(s);
	struct autoadmin_node *log = nodes_find(a, s->member[at]);

	p->promoted = true;
	count_filling(a, pass, p->group, log);
	groups_replace(a, p, s, at, log, PX_STORAGE);
}

static void promote_waiting(struct autoadmin *a, struct pass *pass)
{
	for (size_t i = 0; i < pass->nwaiting; i++) {
		const struct replica_report *s = replicas_newest(a, pass->waiting[i]->group);

		if (nodes_find(a, s->member[replicas_log_member(s)])->filling < REPLICAS_COPY_BUDGET &&
		    replicas_leader(a, s->group)->filling < REPLICAS_COPY_BUDGET)
			promote(a, pass, pass->waiting[i], s);
	}
}

/* True: the log replica is to become a storage replica, and can. */
static bool reconcile_log_member(struct autoadmin *a, struct pass *pass, const struct group_view *g, uint32_t at)
{
	struct autoadmin_node *log = g->node[at], *n = returned_node(a, g, at);

	pass->logs++;
	if (n != NULL) {
		pass->changing++;
		groups_replace(a, g->p, g->s, at, n, PX_STORAGE);
	} else if (log == NULL || is_away(log) || log->wanted != NODE_ACTIVE) {
		add_log_replica(a, pass, g->p, g->t, g->s, at);
	} else if (replicas_on(log, g->p->group) == NULL) {
		pass->changing++; /* it is being created */
	} else {
		return node_can_take_replica(log) && g->leader != NULL &&
		       !is_awaited(a, g->s, at, !may_give_place_to(a, g, at, log));
	}
	return false;
}

static void reconcile_storage_members(struct autoadmin *a, struct pass *pass, const struct group_view *g)
{
	uint32_t at = away_member(a, g);

	for (uint32_t i = 0; i < g->n; i++) {
		const struct replica_report *has = g->node[i] != NULL ? replicas_on(g->node[i], g->p->group) : NULL;

		if (has != NULL && has->role == PX_LOG && node_is_up(g->node[i]))
			count_filling(a, pass, g->p->group, g->node[i]);
	}
	if (at < g->n)
		add_log_replica(a, pass, g->p, g->t, g->s, at);
}

static void check_group(struct autoadmin *a, void *arg, struct group_view *g)
{
	uint32_t at = replicas_log_member(g->s);
	bool had_turn = g->p->promoted;
	struct pass *pass = arg;

	g->p->promoted = false;
	if (at == g->n)
		reconcile_storage_members(a, pass, g);
	else if (!reconcile_log_member(a, pass, g, at))
		return;
	else if (had_turn)
		promote(a, pass, g->p, g->s);
	else
		MEM_PUSH(pass->waiting, pass->nwaiting, g->p);
}

/* Passes go on while all nodes are up: a log replica may be chosen long after it was proposed. */
void log_replicas_tick(struct autoadmin *a)
{
	bool away = update_presence(a);
	uint64_t began = autoadmin_cpu_ms(a), took;
	struct pass pass = { 0 };

	if (away && !a->log_replicas->away)
		a->log_replicas->next_at = 0;
	a->log_replicas->away = away;
	if (lease_active(a) && a->nodes->n > CATALOGUE_REPLICAS)
		level_may(a, FORMAT_LEVEL_LOG_REPLICAS); /* early: when a node is away, every moment counts */
	if (!lease_active(a) || !nodes_all_known(a) || a->now < a->log_replicas->next_at)
		return;
	for (size_t i = 0; i < a->nodes->n; i++)
		a->nodes->v[i]->filling = 0;
	group_view_each(a, check_group, &pass);
	promote_waiting(a, &pass);
	free(pass.waiting);
	a->log_replicas->count = pass.logs;
	a->log_replicas->changing = pass.changing;
	took = autoadmin_cpu_ms(a) - began;
	a->log_replicas->next_at = a->now + (pass.changing > 0 ? PASS_MS : IDLE_MS) +
	                           autoadmin_rest_ms(took, away || pass.logs > 0 ? PASS_REST : IDLE_REST);
}
