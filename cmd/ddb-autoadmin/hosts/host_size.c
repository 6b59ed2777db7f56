#include "hosts/host_size.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "balance/mover.h"
#include "balance/rebalance.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalogue/changes.h"
#include "catalogue/node_rows.h"
#include "control/level.h"
#include "control/push.h"
#include "env/reply.h"
#include "events/events.h"
#include "events/troubles.h"
#include "hosts/hosts.h"
#include "nodes/nodes.h"
#include "nodes/replicas.h"
#include "os/endpoint.h"

#define NEW_NODE_BYTES ((uint64_t)128 << 20)               /* for its log and its reserve */
#define STEP_ROWS_MAX CLUSTER_HOST_NODES_MAX               /* a step has a write of its own */
#define NODE_NAME_MAX (CLUSTER_NAME_MAX - strlen("node-")) /* a node greets with that prefix */

enum size_step { SIZE_NOTHING, SIZE_COUNTS, SIZE_ADD, SIZE_DRAIN, SIZE_KEEP, SIZE_REMOVE };

struct resizing {
	uint64_t conn, rid;
	/* The request. */
	bool joined;
	struct hosts_row row; /* of a joined host */
	uint32_t wanted;      /* nodes in each zone; 0: all that there are */
	char *removable;
	/* The host's nodes by zone; in a zone the oldest come first, and stay. */
	struct autoadmin_node *node[CLUSTER_NODES_MAX];
	size_t n;
	/* The decision. */
	enum size_step step;
	struct autoadmin_node *like; /* the nodes that it changes, as they are afterwards; their strings are owned */
	size_t like_n;
	enum result result;
	struct buf why;
};

/* --- the host's nodes */

static int by_zone_and_age(const void *x, const void *y)
{
	const struct autoadmin_node *a = *(struct autoadmin_node *const *)x, *b = *(struct autoadmin_node *const *)y;
	int order = strcmp(a->zone, b->zone);

	return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

static void find_nodes(const struct autoadmin *a, struct resizing *z)
{
	const struct autoadmin_node *first = z->joined ? hosts_node_with_key(a, z->row.key) : NULL;

	z->n = 0;
	for (size_t i = 0; i < a->nodes->n; i++)
		if (z->joined ? first != NULL && node_shares_host(a->nodes->v[i], first) : a->hosts->n == 0)
			z->node[z->n++] = a->nodes->v[i];
	qsort(z->node, z->n, sizeof(struct autoadmin_node *), by_zone_and_age);
}

/* How many older nodes the host has in the zone of node i. */
static size_t rank_of(const struct resizing *z, size_t i)
{
	size_t rank = 0;

	while (rank < i && strcmp(z->node[i - rank - 1]->zone, z->node[i]->zone) == 0)
		rank++;
	return rank;
}

static bool is_unwanted(const struct resizing *z, size_t i)
{
	return z->wanted > 0 && rank_of(z, i) >= z->wanted;
}

/* The nodes that the zone of node i lacks, if that is its youngest. */
static size_t lacking_after(const struct resizing *z, size_t i)
{
	bool youngest = i + 1 == z->n || rank_of(z, i + 1) == 0;

	return youngest && rank_of(z, i) < z->wanted ? z->wanted - rank_of(z, i) - 1 : 0;
}

static bool is_drained(struct autoadmin *a, const struct resizing *z, size_t i)
{
	const struct autoadmin_node *n = z->node[i];

	return n->surplus && is_unwanted(z, i) && (!node_has_joined(n) || (node_is_up(n) && n->known)) &&
	       n->nreports == 0 && nodes_all_known(a) && mover_count_replicas(a, n) == 0;
}

/* --- obstacles: each returns false after it has set result and why */

__attribute__((format(printf, 3, 4))) static bool hinder(struct resizing *z, enum result r, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	z->result = r;
	buf_str(&z->why, text);
	free(text);
	return false;
}

static bool allows_siblings(struct autoadmin *a, struct resizing *z)
{
	if (z->joined)
		z->result = level_need(a, FORMAT_LEVEL_SIBLINGS, "several nodes or routers on a host", &z->why);
	return z->result == RESULT_OK;
}

/* An operator's drain comes first: the host may be about to leave. */
static bool may_change_nodes(struct resizing *z)
{
	for (size_t i = 0; i < z->n; i++) {
		const struct autoadmin_node *n = z->node[i];

		if (!z->joined && !bytes_starts(bytes_str(n->addr), BYTES_LIT("unix:")))
			return hinder(z, RESULT_LIMIT,
			              "the address of node %s was given by hand; unset the setting, and use `ddb node "
			              "add` and `ddb node remove`",
			              n->name);
		if (n->wanted == NODE_DRAINING && !n->surplus)
			return hinder(z, RESULT_IN_USE, "node %s is draining; `ddb node drain --cancel %s` ends that",
			              n->name, n->name);
	}
	return true;
}

/* On the fullest disk of the nodes that stay.  A disk that has not been reported yet is no obstacle. */
static bool has_room(struct resizing *z, uint64_t bytes)
{
	for (size_t i = 0; i < z->n; i++) {
		const struct autoadmin_node *n = z->node[i];

		if (!is_unwanted(z, i) && node_has_pressure(n) && n->pressure.disk_bytes > 0 &&
		    (n->full || n->pressure.free_bytes < bytes))
			return hinder(z, RESULT_DISK_FULL,
			              "the change needs %" PRIu64 " MB on the disk of node %s, which has too little "
			              "room; free some, or change the setting by less",
			              (bytes >> 20) + 1, n->name);
	}
	return true;
}

static bool may_add_nodes(struct autoadmin *a, struct resizing *z)
{
	const char *limit = nodes_limit(a, NULL, a->changes->next.incarnation + STEP_ROWS_MAX);
	size_t more = 0;

	for (size_t i = 0; i < z->n; i++)
		more += lacking_after(z, i);
	if (a->nodes->n + more > CLUSTER_NODES_MAX)
		return hinder(z, RESULT_LIMIT,
		              "the cluster would have %zu nodes, and its limit is %d; lower the setting",
		              a->nodes->n + more, CLUSTER_NODES_MAX);
	if (limit != NULL)
		return hinder(z, RESULT_LIMIT, "%s", limit);
	return has_room(z, more * NEW_NODE_BYTES) && allows_siblings(a, z);
}

/* A replica is copied before it is deleted, and its space comes back only with a compaction. */
static bool may_drain_nodes(struct resizing *z)
{
	const struct replica_report *s;
	uint64_t bytes = 0;

	for (size_t i = 0; i < z->n; i++) {
		const struct autoadmin_node *n = z->node[i];

		if (node_is_up(n) ? !n->known || !node_has_pressure(n) : node_has_joined(n) && !is_unwanted(z, i))
			return hinder(z, RESULT_UNAVAILABLE, "node %s is not up", n->name);
		for (s = LIST_FIRST(&n->reports); is_unwanted(z, i) && s != NULL; s = LIST_NEXT(s, of_node))
			bytes += s->bytes;
	}
	return has_room(z, bytes);
}

/* --- the next step */

static void plan_change(struct resizing *z, enum size_step step, const struct autoadmin_node *n)
{
	const struct autoadmin_node like = { .number = n->number,
		                             .incarnation = n->incarnation,
		                             .attempt = n->attempt,
		                             .wanted = step == SIZE_KEEP ? NODE_ACTIVE : NODE_DRAINING,
		                             .surplus = step != SIZE_KEEP,
		                             .name = mem_str(n->name),
		                             .zone = mem_str(n->zone),
		                             .addr = mem_str(node_row_addr(n)) };

	z->step = step;
	MEM_PUSH(z->like, z->like_n, like);
}

/* As with `ddb up --nodes`, the nodes of zone-a are a, a2, a3 and so on. */
static char *name_in_zone(const char *zone, unsigned place)
{
	struct bytes stem = bytes_str(zone);

	bytes_skip(&stem, BYTES_LIT("zone-"));
	return mem_fmt("%.*s%u", BYTES_ARG(stem), place);
}

/* A place is left out if another host has its name. */
static void plan_additions(const struct autoadmin *a, struct resizing *z, const char *zone, size_t count)
{
	for (unsigned place = 2; place <= CLUSTER_HOST_NODES_MAX && z->like_n < count; place++) {
		struct autoadmin_node like = { .number = (uint32_t)(a->nodes->highest_number + 1 + z->like_n),
			                       .incarnation = (uint32_t)(a->changes->next.incarnation + 1 + z->like_n),
			                       .attempt = NODE_NEVER_JOINED };

		like.name = z->joined ? cluster_node_name(z->node[0]->name, place) : name_in_zone(zone, place);
		like.zone = mem_str(zone);
		like.addr = z->joined ? endpoint_sibling(node_row_addr(z->node[0]), place)
		                      : mem_fmt("unix:run/node-%s.sock", like.name);
		if (strlen(like.name) <= NODE_NAME_MAX && nodes_by_name(a, bytes_str(like.name)) == NULL)
			MEM_PUSH(z->like, z->like_n, like);
		else
			nodes_free_names(&like);
	}
	if (z->like_n == count)
		z->step = SIZE_ADD;
	else
		hinder(z, RESULT_LIMIT, "the names for more nodes in zone %s are taken or too long; lower the setting",
		       zone);
}

/* All at once, so that no replica moves to a node that is about to drain.  False: no node needs this step. */
static bool plan_marks(struct resizing *z, enum size_step step)
{
	const bool drains = step == SIZE_DRAIN;

	for (size_t i = 0; i < z->n && z->like_n < STEP_ROWS_MAX; i++) {
		if (is_unwanted(z, i) != drains || z->node[i]->surplus == drains)
			continue;
		if (z->like_n == 0 && (!may_change_nodes(z) || (drains && !may_drain_nodes(z))))
			return true;
		plan_change(z, step, z->node[i]);
	}
	return z->like_n > 0;
}

static void plan_nodes(struct autoadmin *a, struct resizing *z)
{
	size_t i = 0;

	if (plan_marks(z, SIZE_KEEP) || plan_marks(z, SIZE_DRAIN))
		return;
	while (i < z->n && lacking_after(z, i) == 0)
		i++;
	if (i < z->n && may_change_nodes(z) && may_add_nodes(a, z))
		plan_additions(a, z, z->node[i]->zone, lacking_after(z, i));
}

static void plan_step(struct autoadmin *a, struct resizing *z)
{
	const struct hosts_row *row = z->joined ? hosts_with_key(a, z->row.key) : NULL;

	if (z->n == 0) {
		hinder(z, RESULT_ACCESS_DENIED, "the cluster has no host with this key");
	} else if (z->removable[0] != '\0') {
		for (size_t i = 0; i < z->n; i++)
			if (strcmp(z->node[i]->name, z->removable) == 0 && is_drained(a, z, i))
				plan_change(z, SIZE_REMOVE, z->node[i]);
	} else if (row != NULL && (row->routers != z->row.routers || row->memds != z->row.memds)) {
		z->row.number = row->number;
		z->step = allows_siblings(a, z) ? SIZE_COUNTS : SIZE_NOTHING;
	} else {
		plan_nodes(a, z);
	}
}

/* --- the request */

/* The wait for an upgrade is no trouble.  That for an operator's drain is one, because it never ends by itself. */
static void note_trouble(struct autoadmin *a, const struct resizing *z)
{
	char *source = z->joined ? mem_fmt("host %s", z->node[0]->name) : mem_str("this home");
	struct buf text = { 0 };

	if (z->result == RESULT_LIMIT || z->result == RESULT_DISK_FULL || z->result == RESULT_IN_USE)
		buf_fmt(&text, "the setting nodes of %s cannot become %u: %.*s", source, z->wanted, BYTES_ARG(z->why));
	troubles_set(a, TROUBLES_SIZE, bytes_str(source), buf_view(&text));
	buf_fini(&text);
	free(source);
}

static void reply_nodes(struct autoadmin *a, const struct resizing *z)
{
	struct msg_host_sized m = { .changed = z->step != SIZE_NOTHING };
	struct buf nodes = { 0 }, body = { 0 };

	for (size_t i = 0; i < z->n; i++) {
		const struct autoadmin_node *n = z->node[i];
		const struct msg_node part = { n->incarnation,     n->number,          bytes_str(n->name),
			                       bytes_str(n->zone), bytes_str(n->addr), 0 };

		m.draining |= n->surplus;
		if (is_drained(a, z, i))
			m.drained = part.name;
		MSG_LIST_PUT(&nodes, node, &part, MSG_VERSION);
	}
	m.nodes = buf_view(&nodes);
	msg_put_host_sized(&body, &m, MSG_VERSION);
	reply_ok(a, z->conn, z->rid, buf_view(&body));
	buf_fini(&nodes);
	buf_fini(&body);
}

static void end_resizing(struct autoadmin *a, struct resizing *z)
{
	if (z->result == RESULT_OK)
		reply_nodes(a, z);
	else
		reply_refusal(a, z->conn, z->rid, z->result, &z->why);
	for (size_t i = 0; i < z->like_n; i++)
		nodes_free_names(&z->like[i]);
	free(z->like);
	buf_fini(&z->why);
	free(z->removable);
	free(z);
}

static bool build_step(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct resizing *z = arg;

	find_nodes(a, z);
	plan_step(a, z);
	if (z->n > 0)
		note_trouble(a, z);
	if (z->step == SIZE_NOTHING) {
		end_resizing(a, z);
		return false;
	}
	if (z->step == SIZE_COUNTS)
		hosts_put_row(a, w, &z->row);
	for (size_t i = 0; i < z->like_n; i++)
		node_rows_put(a, w, &z->like[i], z->step == SIZE_REMOVE);
	a->changes->next.incarnation += z->step == SIZE_ADD ? z->like_n : 0;
	a->changes->next.version++;
	return true;
}

static void apply_to_node(struct autoadmin *a, enum size_step step, const struct autoadmin_node *like)
{
	static const char *const news[] = {
		[SIZE_ADD] = "added", [SIZE_DRAIN] = "draining", [SIZE_KEEP] = "active", [SIZE_REMOVE] = "removed"
	};
	struct autoadmin_node *n = nodes_add(a, like); /* or finds it */

	n->wanted = like->wanted;
	n->surplus = like->surplus;
	n->forced = false;
	log_info("node %s: %s, because of the setting `nodes`", n->name, news[step]);
	events_say(a, "node", n->name, "node %s: %s, by the setting nodes", n->name, news[step]);
	if (step == SIZE_REMOVE)
		nodes_remove(a, n);
}

static void on_step_written(struct autoadmin *a, void *arg, enum result r)
{
	struct resizing *z = arg;

	if (r != RESULT_OK) {
		hinder(z, r, "the change could not be written to the catalogue");
	} else if (z->step == SIZE_COUNTS) {
		hosts_set_row(a, &z->row);
		events_say(a, "node", z->node[0]->name, "host %s runs %u router%s", z->node[0]->name, z->row.routers,
		           z->row.routers == 1 ? "" : "s");
	} else {
		for (size_t i = 0; i < z->like_n; i++)
			apply_to_node(a, z->step, &z->like[i]);
		push_nodes(a);
		a->rebalance->next_at = 0;
		find_nodes(a, z);
	}
	end_resizing(a, z);
}

void host_size_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_host_size *q)
{
	struct resizing *z;

	if ((q->key.n != 0 && q->key.n != CLUSTER_KEY_BYTES) || q->nodes > CLUSTER_HOST_NODES_MAX || q->routers == 0 ||
	    q->routers > ENDPOINT_SIBLINGS_MAX || q->memds == 0 || q->memds > ENDPOINT_SIBLINGS_MAX) {
		reply_result(a, conn, rid, RESULT_INVALID, "the key or a number of the host is malformed");
		return;
	}
	z = mem_new(sizeof *z);
	*z = (struct resizing){ .conn = conn,
		                .rid = rid,
		                .joined = q->key.n > 0,
		                .row = { .routers = (uint8_t)q->routers, .memds = (uint8_t)q->memds },
		                .wanted = q->nodes,
		                .removable = mem_copy(m->name.p, m->name.n) };
	if (z->joined)
		memcpy(z->row.key, q->key.p, q->key.n);
	if (!changes_queue(a, &(struct change){ .build = build_step, .done = on_step_written, .arg = z }))
		on_step_written(a, z, RESULT_OVERLOADED);
}
