#include "memds.h"

#include "base/log.h"
#include "base/mem.h"
#include "proto/result.h"

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct memds *m = arg;
	struct map_state s = map_state(m->map);
	struct metrics_gauge complete = { s.complete }, epoch = { (int64_t)s.epoch }, version = { (int64_t)s.version };
	struct metrics_gauge tables = { (int64_t)s.tables }, groups = { (int64_t)s.groups };
	struct metrics_gauge orphans = { (int64_t)s.orphans }, nodes = { (int64_t)s.nodes_version },
			     bytes = { (int64_t)s.bytes };
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_memds_lookups_total", "answer=\"found\"", "lookups in the routing map", &m->found),
		METRICS_COUNT("ddb_memds_lookups_total", "answer=\"absent\"", NULL, &m->absent),
		METRICS_COUNT("ddb_memds_lookups_total", "answer=\"not_ready\"", NULL, &m->not_ready),
		METRICS_COUNT("ddb_memds_told_total", NULL, "updates from autoadmin", &m->said),
		METRICS_COUNT("ddb_memds_fenced_total", NULL, "updates refused from a former autoadmin", &m->fenced),
		METRICS_COUNT("ddb_memds_pushes_total", NULL, "reports from nodes on leaders and members", &m->pushed),
		METRICS_COUNT("ddb_memds_learned_total", NULL, "entries of the map that anti-entropy has repaired",
		              &m->learned),
		METRICS_GAUGE("ddb_memds_complete", NULL, "1: the map holds every table", &complete),
		METRICS_GAUGE("ddb_memds_epoch", NULL, "highest epoch of an autoadmin", &epoch),
		METRICS_GAUGE("ddb_memds_map_version", NULL, "changes of the map since start", &version),
		METRICS_GAUGE("ddb_memds_nodes_version", NULL, "version of the list of nodes", &nodes),
		METRICS_GAUGE("ddb_memds_tables", NULL, "tables in the map", &tables),
		METRICS_GAUGE("ddb_memds_partitions", NULL, "partitions in the map", &groups),
		METRICS_GAUGE("ddb_memds_orphans", NULL, "groups that nodes have reported, but autoadmin has not",
		              &orphans),
		METRICS_GAUGE("ddb_memds_map_bytes", NULL, "memory of the map", &bytes),
	};

	(void)state;
	metrics_print(rows, ARRAY_LEN(rows), out);
}

void memds_init(struct memds *m, struct net *n)
{
	*m = (struct memds){ .net = n, .map = map_new() };
	net_on_metrics(n, print_metrics, m);
}

void memds_fini(struct memds *m)
{
	map_free(m->map);
	*m = (struct memds){ 0 };
}

static void on_lookup(struct memds *m, struct net_conn *c, uint64_t rid, struct bytes body)
{
	struct msg_lookup q;
	struct buf *b;
	uint16_t result;
	size_t at;

	if (!msg_get_lookup(body, &q, MSG_VERSION)) {
		net_conn_drop(c, "malformed lookup");
		return;
	}
	b = net_answer(m->net, net_conn_id(c), rid, MSG_route);
	if (b == NULL)
		return;
	at = b->n;
	map_route(m->map, &q, b);
	result = b->n >= at + 2 ? load_u16(b->p + at) : RESULT_INTERNAL;
	metrics_add(result == RESULT_OK ? &m->found : result == RESULT_NO_TABLE ? &m->absent : &m->not_ready, 1);
	net_answered(m->net, net_conn_id(c));
}

/* Another memds copies the map, or compares it with its own. */
static void on_peer(struct memds *m, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct msg_map_compare compare;
	struct msg_map_read read;
	struct msg_map_top top;
	struct buf *b;
	bool wants_top;

	if (net_conn_role(c) != NET_MEMDS ||
	    !(type == MSG_map_read ? msg_get_map_read(body, &read, MSG_VERSION)
	                           : msg_get_map_compare(body, &compare, MSG_VERSION))) {
		net_conn_drop(c, "only another memds may read the map");
		return;
	}
	wants_top = type == MSG_map_read && bytes_eq(read.after, MAP_TOP);
	b = net_answer(m->net, net_conn_id(c), rid,
	               wants_top              ? MSG_map_top
	               : type == MSG_map_read ? MSG_map_page
	                                      : MSG_map_differ);
	if (b == NULL)
		return;
	if (wants_top)
		top = map_top(m->map), msg_put_map_top(b, &top, MSG_VERSION);
	else if (type == MSG_map_read)
		map_read(m->map, &read, b);
	else
		map_compare(m->map, &compare, b);
	net_answered(m->net, net_conn_id(c));
}

static void on_push(struct memds *m, struct net_conn *c, struct bytes body)
{
	struct msg_map_push p;

	metrics_add(&m->pushed, 1);
	if (net_conn_role(c) != NET_NODE)
		net_conn_drop(c, "only nodes may send map_push");
	else if (!msg_get_map_push(body, &p, MSG_VERSION) || !map_push(m->map, &p))
		net_conn_drop(c, "malformed map_push");
}

/* *epoch: the sender's, unless the result is MAP_BAD. */
static enum map_result apply_update(struct memds *m, struct net_conn *c, unsigned type, struct bytes body,
                                    uint64_t *epoch)
{
	uint64_t source = net_conn_id(c);
	struct msg_map_table t;
	struct msg_map_nodes n;
	struct msg_map_complete e;

	if (type == MSG_map_table && msg_get_map_table(body, &t, MSG_VERSION)) {
		*epoch = t.epoch;
		return map_table(m->map, source, &t);
	}
	if (type == MSG_map_nodes && msg_get_map_nodes(body, &n, MSG_VERSION)) {
		*epoch = n.epoch;
		return map_nodes(m->map, source, &n);
	}
	if (type == MSG_map_complete && msg_get_map_complete(body, &e, MSG_VERSION)) {
		*epoch = e.epoch;
		return map_complete(m->map, source, &e);
	}
	return MAP_BAD;
}

static void on_update(struct memds *m, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	bool was_complete = map_state(m->map).complete;
	enum map_result r;
	struct map_state s;
	struct msg_map_ack ack;
	uint64_t epoch = 0;
	struct buf *b;

	metrics_add(&m->said, 1);
	if (net_conn_role(c) != NET_AUTOADMIN) {
		net_conn_drop(c, "only autoadmin may update the map");
		return;
	}
	r = apply_update(m, c, type, body, &epoch);
	s = map_state(m->map);
	if (r == MAP_BAD) {
		net_conn_drop(c, "the map is malformed or too large");
		return;
	}
	if (r == MAP_FENCED && epoch == s.epoch) {
		/* If autoadmin has returned to this connection, it now takes another one, and sends a round there. */
		net_conn_drop(c, "autoadmin has sent the map on a newer connection");
		return;
	}
	if (r == MAP_FENCED) {
		metrics_add(&m->fenced, 1);
		if (m->turned_away != s.epoch)
			log_info("rejected an update from an autoadmin that is no longer active; the current epoch is "
			         "%llu",
			         (unsigned long long)s.epoch);
		m->turned_away = s.epoch;
	}
	if (s.complete && !was_complete)
		log_info("the map is complete: %zu tables, %zu partitions", s.tables, s.groups);
	ack = (struct msg_map_ack){
		.result = r == MAP_OK       ? RESULT_OK
		          : r == MAP_FENCED ? RESULT_FENCED
		                            : RESULT_INVALID,
		.complete = s.complete,
		.epoch = s.epoch,
	};
	b = rid != 0 ? net_answer(m->net, net_conn_id(c), rid, MSG_map_ack) : NULL;
	if (b != NULL) {
		msg_put_map_ack(b, &ack, MSG_VERSION);
		net_answered(m->net, net_conn_id(c));
	}
}

void memds_handle(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	switch (type) {
	case MSG_lookup:
		on_lookup(arg, c, rid, body);
		break;
	case MSG_map_push:
		on_push(arg, c, body);
		break;
	case MSG_map_read:
	case MSG_map_compare:
		on_peer(arg, c, rid, type, body);
		break;
	case MSG_map_table:
	case MSG_map_nodes:
	case MSG_map_complete:
		on_update(arg, c, rid, type, body);
		break;
	default:
		net_conn_drop(c, "not a message for memds");
	}
}
