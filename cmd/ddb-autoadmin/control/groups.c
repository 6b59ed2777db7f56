#include "control/groups.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/log.h"
#include "catalogue/lease.h"
#include "control/await.h"
#include "data/catalogue.h"
#include "events/events_watch.h"
#include "nodes/nodes.h"
#include "proto/entry.h"

#define COMMAND_MS 5000
#define RECONFIGURE_EVERY_MS 1000
#define REFUSED_MS 100 /* the pause before a leader that has refused to change its members is asked again */
#define CREATE_EVERY_MS 200
#define DROP_LINGER_MS 10000 /* a status lacks a new replica until its creation is on the node's disk */

bool groups_are_up(struct autoadmin *a, const struct autoadmin_partition *p)
{
	const struct autoadmin_node *leader = replicas_leader(a, p->group);
	const struct replica_report *led = leader != NULL ? replicas_on(leader, p->group) : NULL;
	uint32_t up = 0;

	if (led == NULL || led->leading != 2)
		return false;
	/* Not the first members: they may have been replaced before the table came to serve. */
	for (const struct replica_report *s = replicas_of(a, p->group); s != NULL; s = s->next)
		up += replicas_has_member(led, s->node->incarnation);
	return up > led->nmembers / 2;
}

struct autoadmin_node *groups_first_leader(struct autoadmin *a, const struct autoadmin_partition *p)
{
	for (uint32_t i = 0; i < p->nmembers; i++)
		if (p->member[i] == PX_BALLOT_REPLICA(p->ballot) && p->create_at[i] != 0)
			return nodes_find(a, p->member[i]);
	return NULL;
}

/* role NULL: all members are storage replicas. */
static void put_config(struct buf *b, const uint32_t *member, const uint8_t *role, uint32_t n)
{
	struct entry_member m[PX_MEMBERS_MAX];

	for (uint32_t i = 0; i < n; i++)
		m[i] = (struct entry_member){ member[i], role != NULL ? role[i] : PX_STORAGE };
	entry_put_config(b, 0, m, n);
}

/* --- commands ----------------------------------------------------------------------------------------------------- */

/* A command whose answer makes the next step of a table possible. */
struct command {
	struct autoadmin_node *n;
	uint32_t incarnation; /* of n when the command was sent */
	uint64_t group, table;
	struct bytes name; /* of the table, owned; n = 0: the table is deleted */
	uint64_t version;  /* group_indexes: IndexVersion */
	bool leads;        /* group_create: n is the group's first leader */
};

static struct command *command_new(struct autoadmin_node *n, uint64_t group, const struct autoadmin_table *t)
{
	struct command *c = mem_new(sizeof *c);

	*c = (struct command){ .n = n, .incarnation = n->incarnation, .group = group };
	if (t != NULL) {
		c->table = t->t.id;
		c->name = bytes_copy(t->t.name);
	}
	return c;
}

static void command_free(struct command *c)
{
	free((void *)c->name.p);
	free(c);
}

/* Sends the command in peer_scratch.  done gets c, or n if c is NULL.  Takes ownership of c. */
static bool send_command(struct autoadmin_node *n, unsigned type,
                         void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body),
                         struct command *c)
{
	bool sent = peer_call_scratch(n->peer, type, COMMAND_MS, done, c != NULL ? (void *)c : n);

	n->commands += sent;
	if (!sent && c != NULL)
		command_free(c);
	return sent;
}

/* Accounts for a command that has ended.  True if the node has carried it out. */
static bool command_succeeded(struct autoadmin_node *n, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct msg_done m;

	n->commands -= n->commands > 0;
	if (outcome != CORE_ANSWERED || type != MSG_done || !msg_get_done(body, &m, MSG_VERSION))
		return false;
	if (m.result == RESULT_FENCED)
		lease_doubt(n->a);
	else if (m.result != RESULT_OK && m.result != RESULT_NOT_READY)
		log_warn("node %s rejected a command: %s %.*s", n->name, result_info(m.result)->name,
		         BYTES_ARG(m.text));
	if (m.result != RESULT_OK)
		n->poll.done_at = 0; /* its state is not as expected: ask for it */
	return m.result == RESULT_OK;
}

static void on_command_done(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct autoadmin_node *n = arg;

	if (command_succeeded(n, outcome, type, body))
		n->poll.done_at = 0;
}

/* The table of a command that has ended, if the node has carried it out and the table still exists. */
static struct autoadmin_table *table_of_command(const struct command *c, enum core_outcome outcome, unsigned type,
                                                struct bytes body)
{
	struct autoadmin_table *t = NULL;

	if (command_succeeded(c->n, outcome, type, body) && c->incarnation == c->n->incarnation &&
	    c->n->a->lease->loaded)
		t = state_table(c->n->a, c->name);
	return t != NULL && t->t.id == c->table ? t : NULL;
}

static void on_group_created(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct command *c = arg;
	struct autoadmin_table *t = table_of_command(c, outcome, type, body);

	for (size_t i = 0; t != NULL && i < t->nparts; i++)
		if (t->part[i].group == c->group)
			replicas_told_new(c->n, t->t.id, &t->part[i], c->leads);
	if (t != NULL)
		state_mark_due(c->n->a, t);
	command_free(c);
}

/* A partition that came from a split never begins empty: a member that lacks it gets its rows from another one. */
static bool is_new(const struct autoadmin_partition *p, const struct replica_report *s)
{
	return p->parent == 0 && (s == NULL || s->config_slot == 0);
}

/* Has the group begun, with n as its first leader?  If n lacks it, n may be a copy that has used up its ballot. */
static bool has_led(const struct autoadmin_node *n, const struct autoadmin_partition *p)
{
	if (PX_BALLOT_REPLICA(p->ballot) != n->incarnation)
		return false;
	for (const struct replica_report *s = replicas_of(n->a, p->group); s != NULL; s = s->next)
		if (s->committed > 0)
			return true;
	return false;
}

/*
 * A new group's replicas report by their answers.  A replica that joins an old group reports how far it is in its
 * node's status.
 *   joins  the node is no member yet
 *   type   of the message: MSG_group_create, or MSG_group_log
 */
static bool send_create(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_partition *p,
                        const struct autoadmin_table *t, bool joins, unsigned type)
{
	const struct replica_report *s = replicas_newest(a, p->group);
	bool first_time = !joins && is_new(p, s) && !has_led(n, p);
	struct command *c = first_time && t != NULL ? command_new(n, p->group, t) : NULL;
	struct buf config = { 0 };

	if (c != NULL)
		c->leads = PX_BALLOT_REPLICA(p->ballot) == n->incarnation;
	if (first_time)
		put_config(&config, p->member, NULL, p->nmembers);
	else
		put_config(&config, s->member, s->roles, s->nmembers);
	msg_put_group_create(peer_scratch(n->peer),
	                     &(struct msg_group_create){
				     .epoch = a->lease->epoch,
				     .group = p->group,
				     .table = t != NULL ? t->t.id : CATALOGUE_TABLE,
				     .schema = t != NULL ? t->t.schema : CATALOGUE_SCHEMA,
				     .low = p->low,
				     .high = p->high,
				     .incarnation = n->incarnation,
				     .config_slot = first_time ? 0 : s->config_slot,
				     .config = buf_view(&config),
				     .ballot = first_time ? p->ballot : 0,
			     },
	                     MSG_VERSION);
	buf_fini(&config);
	return send_command(n, type, c != NULL ? on_group_created : on_command_done, c);
}

static bool are_dropped(struct autoadmin *a, const struct autoadmin_drop *d)
{
	for (size_t i = 0; i < d->n; i++)
		for (const struct replica_report *s = replicas_of(a, d->group[i]); s != NULL; s = s->next)
			if (node_is_up(s->node))
				return false;
	return true;
}

static void on_group_dropped(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct command *c = arg;
	struct autoadmin *a = c->n->a;

	if (command_succeeded(c->n, outcome, type, body) && c->incarnation == c->n->incarnation) {
		const struct autoadmin_drop *d = a->state->drops;

		replicas_told_dropped(c->n, c->group);
		while (d != NULL && d->table != c->table)
			d = d->next;
		if (d != NULL && are_dropped(a, d))
			await_dropped(a, d->table);
	}
	command_free(c);
}

static bool send_drop(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_drop *d, uint64_t group)
{
	struct command *c = command_new(n, group, NULL);

	c->table = d->table;
	msg_put_group_drop(peer_scratch(n->peer), &(struct msg_group_drop){ a->lease->epoch, group, n->incarnation },
	                   MSG_VERSION);
	return send_command(n, MSG_group_drop, on_group_dropped, c);
}

static bool send_ttl(struct autoadmin *a, struct autoadmin_node *n, uint64_t group, struct bytes ttl)
{
	msg_put_group_ttl(peer_scratch(n->peer), &(struct msg_group_ttl){ a->lease->epoch, group, n->incarnation, ttl },
	                  MSG_VERSION);
	if (!send_command(n, MSG_group_ttl, on_command_done, NULL))
		return false;
	replicas_told_ttl(n, group, ttl);
	return true;
}

static void on_indexes_set(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct command *c = arg;
	struct autoadmin_table *t = table_of_command(c, outcome, type, body);

	if (t != NULL) {
		replicas_told_indexes(c->n, c->group, c->version);
		state_mark_due(c->n->a, t);
	}
	command_free(c);
}

bool groups_send_indexes(struct autoadmin *a, struct autoadmin_node *leader, const struct autoadmin_partition *p,
                         const struct autoadmin_table *t, struct bytes definition)
{
	struct command *c = command_new(leader, p->group, t);

	c->version = t->indexes.version;
	msg_put_group_indexes(peer_scratch(leader->peer),
	                      &(struct msg_group_indexes){ a->lease->epoch, p->group, t->indexes.version, definition },
	                      MSG_VERSION);
	return send_command(leader, MSG_group_indexes, on_indexes_set, c);
}

bool groups_join(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_partition *p,
                 const struct autoadmin_table *t)
{
	return send_create(a, n, p, t, true, MSG_group_create);
}

bool groups_join_log(struct autoadmin *a, struct autoadmin_node *n, const struct autoadmin_partition *p,
                     const struct autoadmin_table *t)
{
	return send_create(a, n, p, t, true, MSG_group_log);
}

void groups_leave(struct autoadmin *a, struct autoadmin_node *n, struct autoadmin_partition *p)
{
	p->leave_at = a->now;
	msg_put_group_leave(peer_scratch(n->peer),
	                    &(struct msg_group_leave){ a->lease->epoch, p->group, n->incarnation }, MSG_VERSION);
	send_command(n, MSG_group_leave, on_command_done, NULL);
}

void groups_hand_over(struct autoadmin *a, struct autoadmin_node *leader, struct autoadmin_partition *p,
                      const struct autoadmin_node *to)
{
	p->handed_at = a->now;
	msg_put_group_lead(peer_scratch(leader->peer),
	                   &(struct msg_group_lead){ a->lease->epoch, p->group, to->incarnation }, MSG_VERSION);
	send_command(leader, MSG_group_lead, on_command_done, NULL);
}

static void on_configured(void *arg, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct command *c = arg;
	const struct autoadmin_table *t;
	struct autoadmin_partition *p = command_succeeded(c->n, outcome, type, body)
	                                        ? NULL
	                                        : state_partition_of(c->n->a, c->group, &t);

	if (p != NULL)
		p->reconfigure_at = c->n->a->now + REFUSED_MS - RECONFIGURE_EVERY_MS;
	c->n->poll.done_at = 0;
	command_free(c);
}

/* A command to leave, of this autoadmin or an earlier one, may be on its way to n.  Then n must not get a vote. */
static bool may_be_leaving(const struct autoadmin_node *n, const struct autoadmin_partition *p)
{
	const struct replica_report *s = replicas_on(n, p->group);

	return s != NULL && (s->epoch != n->a->lease->epoch || s->asked_at <= p->leave_at);
}

static bool may_get_vote(struct autoadmin_node *n, const struct autoadmin_partition *p)
{
	if (!may_be_leaving(n, p))
		return true;
	n->poll.done_at = 0;
	return false;
}

bool groups_may_reconfigure(const struct autoadmin *a, const struct autoadmin_partition *p)
{
	return replicas_leader(a, p->group) != NULL && a->now >= p->reconfigure_at + RECONFIGURE_EVERY_MS;
}

/* Ask the leader for the members of `next`, which is a changed copy of the report with the present ones. */
static bool send_config(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *next)
{
	struct autoadmin_node *leader = replicas_leader(a, p->group);
	struct buf config = { 0 };

	p->reconfigure_at = a->now;
	p->reconfigurations++;
	put_config(&config, next->member, next->roles, next->nmembers);
	msg_put_group_config(peer_scratch(leader->peer),
	                     &(struct msg_group_config){ a->lease->epoch, p->group, next->config_slot,
	                                                 buf_view(&config) },
	                     MSG_VERSION);
	buf_fini(&config);
	return send_command(leader, MSG_group_config, on_configured, command_new(leader, p->group, NULL));
}

void groups_extend(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s,
                   struct autoadmin_node *const *joiner, uint32_t n)
{
	struct replica_report next = *s;

	if (!groups_may_reconfigure(a, p))
		return;
	for (uint32_t i = 0; i < n; i++) {
		if (!may_get_vote(joiner[i], p))
			return;
		next.member[next.nmembers] = joiner[i]->incarnation;
		next.roles[next.nmembers++] = PX_STORAGE;
	}
	if (send_config(a, p, &next))
		log_info("group %llu: grows from %u to %u members", (unsigned long long)p->group, s->nmembers,
		         next.nmembers);
}

/* --- deciding ----------------------------------------------------------------------------------------------------- */

/* A node reports a replica only some time after a configuration has named it. */
static uint64_t groups_of(const struct autoadmin_node *n)
{
	return MAX(n->nreports, n->load.replicas);
}

bool groups_has_place(struct autoadmin *a, const struct replica_report *s, uint32_t at, const struct autoadmin_node *n)
{
	for (uint32_t i = 0; i < s->nmembers; i++) {
		const struct autoadmin_node *m = i != at ? nodes_find(a, s->member[i]) : NULL;

		if (s->member[i] == n->incarnation || (m != NULL && strcmp(m->zone, n->zone) == 0))
			return false;
	}
	return true;
}

/* A node that has the rows, as a former member does, makes the group whole sooner. */
static bool is_better_successor(const struct autoadmin_node *n, const struct autoadmin_node *than, uint64_t group)
{
	const struct replica_report *s = replicas_on(n, group), *other = replicas_on(than, group);
	uint64_t applied = s != NULL ? s->applied : 0, other_applied = other != NULL ? other->applied : 0;

	return applied != other_applied ? applied > other_applied : groups_of(n) < groups_of(than);
}

/*
 * The node that replaces a retired incarnation, usually the new incarnation of the same node.  Old incarnations are not
 * kept in memory, but a zone has at most one replica of a group.  So the successor is in a zone without a member.
 */
static struct autoadmin_node *choose_successor(struct autoadmin *a, const struct replica_report *s)
{
	struct autoadmin_node *best = NULL;

	for (size_t i = 0; i < a->nodes->n; i++) {
		struct autoadmin_node *n = a->nodes->v[i];

		if (groups_has_place(a, s, s->nmembers, n) && node_can_take_replica(n) &&
		    (best == NULL || is_better_successor(n, best, s->group)))
			best = n;
	}
	return best;
}

/*
 * A configuration that still names a retired member needs both others.  If the one that it adds were lost just then,
 * the change could be neither finished nor undone.  So a retired member is replaced first, if that is possible.
 */
static bool must_wait_for_retired(struct autoadmin *a, const struct replica_report *s, uint32_t at)
{
	for (uint32_t i = 0; nodes_find(a, s->member[at]) != NULL && i < s->nmembers; i++)
		if (nodes_find(a, s->member[i]) == NULL)
			return choose_successor(a, s) != NULL;
	return false;
}

bool groups_replace(struct autoadmin *a, struct autoadmin_partition *p, const struct replica_report *s, uint32_t at,
                    struct autoadmin_node *successor, uint8_t role)
{
	struct replica_report next = *s;

	next.member[at] = successor->incarnation;
	next.roles[at] = role;
	if (!groups_may_reconfigure(a, p) || must_wait_for_retired(a, s, at) || !may_get_vote(successor, p) ||
	    !send_config(a, p, &next))
		return false;
	metrics_add(&a->groups->replaced, 1);
	events_watch_replaced(a, p, s, at, successor, role);
	log_info("group %llu: %s replica %u replaces %u", (unsigned long long)p->group,
	         role == PX_LOG ? "log" : "storage", successor->incarnation, s->member[at]);
	return true;
}

/*
 * May a replica be created empty, as one of a new group?  Not if the group may exist on nodes that have not reported
 * yet; these would be a quorum.
 */
static bool may_be_new(struct autoadmin *a, const struct autoadmin_partition *p, const struct autoadmin_table *t)
{
	uint32_t silent = 0;

	if (t == NULL || t->made)
		return t != NULL;
	for (size_t i = 0; i < a->nodes->n; i++)
		silent += !a->nodes->v[i]->known;
	return silent <= (p->nmembers - 1) / 2;
}

/* Replicas that do not lead are told, too, because they may become leaders at any moment. */
static bool reconcile_ttl(struct autoadmin *a, struct autoadmin_node *n, uint64_t group, struct bytes ttl)
{
	const struct replica_report *s = replicas_on(n, group);

	return s != NULL && n->known && node_is_up(n) && !bytes_eq(s->ttl, ttl) && send_ttl(a, n, group, ttl);
}

/*
 * In a new group the first leader's replica is created after the others.  So it finds a quorum at once that accepts its
 * proposal and grants it the lease; else both would be tried again some 200 ms later.
 */
static bool may_create(const struct autoadmin_partition *p, const struct autoadmin_node *n)
{
	uint32_t up = 0;

	if (PX_BALLOT_REPLICA(p->ballot) != n->incarnation)
		return true;
	for (uint32_t i = 0; i < p->nmembers; i++) {
		const struct autoadmin_node *other = nodes_find(n->a, p->member[i]);

		up += other != NULL && other != n && replicas_on(other, p->group) != NULL;
	}
	return up >= p->nmembers / 2;
}

unsigned groups_reconcile(struct autoadmin *a, struct autoadmin_partition *p, const struct autoadmin_table *t)
{
	const struct replica_report *s = replicas_newest(a, p->group);
	bool first_time = is_new(p, s);
	const uint32_t *member = s != NULL ? s->member : p->member;
	uint32_t n = s != NULL ? s->nmembers : p->nmembers;
	unsigned sent = 0;

	for (uint32_t i = 0; i < n; i++) {
		struct autoadmin_node *node = nodes_find(a, member[i]);

		if (node == NULL) {
			struct autoadmin_node *next = s != NULL ? choose_successor(a, s) : NULL;

			/* The next group then chooses another node; mover.c counts anew. */
			if (next != NULL && groups_replace(a, p, s, i, next, s->roles[i]))
				next->load.replicas = groups_of(next) + 1;
		} else if (replicas_on(node, p->group) != NULL) {
			sent += reconcile_ttl(a, node, p->group, t != NULL ? t->t.ttl : BYTES_NONE);
		} else if (a->now >= p->create_at[i] + CREATE_EVERY_MS && node_is_up(node) && node->known &&
		           (first_time ? may_be_new(a, p, t) && may_create(p, node) : s != NULL)) {
			sent += send_create(a, node, p, t, false, MSG_group_create);
			p->create_at[i] = a->now;
		}
	}
	return sent;
}

/* A node that is down is told when it is back. */
bool groups_drop(struct autoadmin *a, struct autoadmin_drop *d, unsigned *sent)
{
	bool left = false;

	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];

		if (!n->known || n->sick || !node_is_up(n))
			d->since = a->now; /* a node that wakes may yet carry out an old creation */
		left |= n->poll.clean_at <= d->since + DROP_LINGER_MS;
	}
	for (size_t i = 0; i < d->n; i++)
		for (const struct replica_report *s = replicas_of(a, d->group[i]); s != NULL; s = s->next) {
			left = true;
			d->since = a->now; /* this replica may still split, and only a later status shows the child */
			if (node_is_up(s->node) && *sent < GROUPS_COMMANDS_MAX)
				*sent += send_drop(a, s->node, d, d->group[i]);
		}
	if (are_dropped(a, d))
		await_dropped(a, d->table);
	return !left;
}
