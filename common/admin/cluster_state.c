#include "admin/cluster_state.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "json/json_fields.h"
#include "json/json_member.h"

#define PATIENCE_MS 10000

static void add_node(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;
	struct cluster_state_node n = { 0 };
	/* clang-format off */
	const struct json_field m[] = {
		{ "name", .text = &n.name },         { "zone", .text = &n.zone },
		{ "wanted", .text = &n.wanted },     { "up", .flag = &n.up },
		{ "groups", .number = &n.replicas }, { "leading", .number = &n.leaders },
		{ "to_move", .number = &n.to_move }, { "level", .number = &n.level },
		{ "unreported", .flag = &n.is_unreported },
	};
	/* clang-format on */

	json_fields_object(r, m, ARRAY_LEN(m));
	MEM_PUSH(s->nodes, s->nodes_n, n);
}

static void add_trouble(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;
	struct cluster_state_trouble t = { 0 };
	const struct json_field m[] = { { "kind", .text = &t.kind },
		                        { "source", .text = &t.source },
		                        { "text", .text = &t.text } };

	json_fields_object(r, m, ARRAY_LEN(m));
	MEM_PUSH(s->troubles, s->troubles_n, t);
}

static void add_stalled(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;
	struct cluster_state_drain d = { 0 };
	const struct json_field m[] = { { "node", .text = &d.node }, { "why", .text = &d.why } };

	json_fields_object(r, m, ARRAY_LEN(m));
	MEM_PUSH(s->stalled, s->stalled_n, d);
}

static void add_lost(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;
	char *addr = NULL;

	json_fields_object(r, &(struct json_field){ "addr", .text = &addr }, 1);
	MEM_PUSH(s->lost, s->lost_n, addr);
}

static void read_redundancy(struct json_read *r, struct cluster_state *s)
{
	json_fields_object(r, &(struct json_field){ "remark", .text = &s->redundancy }, 1);
	if (strcmp(s->redundancy, "-") == 0) {
		free(s->redundancy);
		s->redundancy = NULL;
	}
}

static void read_loss(struct json_read *r, struct cluster_state *s)
{
	const struct json_field m[] = { { "time", .text = &s->loss_time }, { "text", .text = &s->loss } };

	json_fields_object(r, m, ARRAY_LEN(m));
}

/* An earlier autoadmin only names the worst lack.  It says "rows" also of a replica that has applied entries. */
static unsigned lacks_named(const char *name, uint64_t applied)
{
	if (strcmp(name, "rows") == 0)
		return applied > 0 ? SAFETY_LACKS_ENTRIES : SAFETY_LACKS_ROWS;
	if (strcmp(name, "unarchived log") == 0)
		return SAFETY_LACKS_LOG;
	return strcmp(name, "-") != 0 ? SAFETY_LACKS_CHANGE_LOG : 0;
}

static void add_replica(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;
	struct cluster_state_partition *p = &s->partitions[s->partitions_n - 1];
	struct cluster_state_replica x = { .voting = true, .accepts = SAFETY_ALL };
	char *role = NULL, *lacks = NULL;
	uint64_t applied = 0;
	const struct json_field m[] = {
		{ "node", .text = &x.node },         { "role", .text = &role },
		{ "lacks", .text = &lacks },         { "up", .flag = &x.up },
		{ "voting", .flag = &x.voting },     { "committed", .number = &x.committed },
		{ "lack_bits", .number = &x.lacks }, { "accepts", .number = &x.accepts },
		{ "applied", .number = &applied },   { "log_begins", .number = &x.log_begins }
	};

	json_fields_object(r, m, ARRAY_LEN(m));
	x.leads = role != NULL && strcmp(role, "leader") == 0;
	if (x.lacks == 0 && lacks != NULL)
		x.lacks = lacks_named(lacks, applied);
	free(role);
	free(lacks);
	MEM_PUSH(p->replicas, p->replicas_n, x);
}

/* Any object with a list of replicas is a partition, so none is missed when a later autoadmin nests them elsewhere. */
static void find_partitions(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;

	if (r->token == JSON_ARRAY) {
		json_fields_list(r, find_partitions, s);
	} else if (r->token == JSON_OBJECT) {
		uint64_t members = 0;

		while (json_read_next(r) == JSON_KEY) {
			bool replicas = bytes_is(r->str, "replicas"), counts = bytes_is(r->str, "members");

			if (json_read_next(r) == JSON_ARRAY && replicas) {
				MEM_PUSH(s->partitions, s->partitions_n,
				         (struct cluster_state_partition){ .members = members });
				json_fields_list(r, add_replica, s);
			} else if (counts && r->token == JSON_NUMBER) {
				json_fields_value(r, &(struct json_field){ .number = &members });
			} else {
				find_partitions(r, s);
			}
		}
	}
}

static void add_table(struct json_read *r, void *arg)
{
	struct cluster_state *s = arg;

	while (json_read_next(r) == JSON_KEY) {
		bool name = bytes_is(r->str, "name");

		if (json_read_next(r) == JSON_STRING && name)
			MEM_PUSH(s->tables, s->tables_n, mem_copy(r->str.p, r->str.n));
		else
			find_partitions(r, s);
	}
}

static void read_cluster(struct json_read *r, struct cluster_state *s)
{
	s->balancing = true; /* earlier versions have no switch */
	while (json_read_next(r) == JSON_KEY) {
		struct bytes name = r->str;
		bool list = json_read_next(r) == JSON_ARRAY;

		if (bytes_is(name, "active"))
			json_fields_value(r, &(struct json_field){ .flag = &s->active });
		else if (bytes_is(name, "policy_mode"))
			json_fields_value(r, &(struct json_field){ .text = &s->policy_mode });
		else if (bytes_is(name, "archive_note"))
			json_fields_value(r, &(struct json_field){ .text = &s->archive_note });
		else if (bytes_is(name, "balancing"))
			json_fields_value(r, &(struct json_field){ .flag = &s->balancing });
		else if (bytes_is(name, "creator_level"))
			json_fields_value(r, &(struct json_field){ .number = &s->creator_level });
		else if (bytes_is(name, "level"))
			json_fields_value(r, &(struct json_field){ .number = &s->level });
		if (list && bytes_is(name, "nodes"))
			json_fields_list(r, add_node, s);
		else if (list && bytes_is(name, "troubles"))
			json_fields_list(r, add_trouble, s);
		else if (list && bytes_is(name, "tables"))
			json_fields_list(r, add_table, s);
		else if (list && bytes_is(name, "stalled_drains"))
			json_fields_list(r, add_stalled, s);
		else if (list && bytes_is(name, "lost_nodes"))
			json_fields_list(r, add_lost, s);
		else if (r->token == JSON_OBJECT && bytes_is(name, "redundancy"))
			read_redundancy(r, s);
		else if (r->token == JSON_OBJECT && bytes_is(name, "last_loss"))
			read_loss(r, s);
		else if (r->token == JSON_OBJECT && bytes_is(name, "losses"))
			json_fields_object(r, &(struct json_field){ "count", .number = &s->losses }, 1);
		else if (r->token == JSON_OBJECT && bytes_is(name, "leaderless"))
			json_fields_object(r, &(struct json_field){ "partitions", .number = &s->leaderless }, 1);
		else
			find_partitions(r, s);
	}
}

bool cluster_state_parse(struct cluster_state *s, struct bytes json)
{
	struct json_read r;
	bool good;

	cluster_state_fini(s);
	json_read_init(&r, json, CLUSTER_STATE_DEPTH_MAX);
	good = json_read_next(&r) == JSON_OBJECT;
	if (good)
		read_cluster(&r, s);
	good = good && json_read_finish(&r);
	json_read_fini(&r);
	s->json.max = CLUSTER_STATE_BYTES_MAX;
	if (good)
		buf_bytes(&s->json, json);
	else
		cluster_state_fini(s);
	return good;
}

/* Append the elements of the page's list of that name. */
static void gather(struct buf *elements, struct bytes page, const char *name)
{
	struct bytes list = json_member_find(page, bytes_str(name));

	if (list.n <= 2)
		return;
	buf_str(elements, elements->n > 0 ? "," : "");
	buf_bytes(elements, (struct bytes){ list.p + 1, list.n - 2 });
}

static bool fetch_tables(struct rpc *l, const struct cluster *c, struct buf *tables, struct buf *deleted,
                         struct buf *links)
{
	struct msg_tables_after after = { 0 };
	const struct rpc_admin q = { .request = admin_status_tables(&after), .patience_ms = PATIENCE_MS };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	uint64_t last;

	while (rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK) {
		gather(tables, m.body, "tables");
		gather(deleted, m.body, "deleted_tables");
		gather(links, m.body, "links");
		if (!m.more || !bytes_u64(json_member_find(m.body, BYTES_LIT("last")), UINT64_MAX, &last) ||
		    last <= after.id)
			break;
		after.id = last;
	}
	buf_fini(&answer);
	return m.result == RESULT_OK && !m.more && !tables->over && !deleted->over && !links->over;
}

/* Moves *rest to `whole` up to the inside of its list `empty`, if there is one, and adds the elements. */
static void fill_list(struct buf *whole, struct bytes *rest, struct bytes empty, const struct buf *elements)
{
	size_t inside;

	if (!bytes_is(empty, "[]") || empty.p < rest->p)
		return;
	inside = (size_t)(empty.p + 1 - rest->p);
	buf_bytes(whole, (struct bytes){ rest->p, inside });
	buf_bytes(whole, buf_view(elements));
	*rest = (struct bytes){ rest->p + inside, rest->n - inside };
}

bool cluster_state_add_tables(struct cluster_state *s, struct rpc *l, const struct cluster *c)
{
	struct bytes rest = buf_view(&s->json), empty = json_member_find(rest, BYTES_LIT("tables"));
	struct buf tables = { .max = CLUSTER_STATE_BYTES_MAX }, deleted = tables, links = tables, whole = tables;
	bool good;

	if (bytes_is(empty, "[]") && fetch_tables(l, c, &tables, &deleted, &links)) {
		fill_list(&whole, &rest, empty, &tables);
		buf_str(&whole, deleted.n > 0 ? "],\"deleted_tables\":[" : "");
		buf_bytes(&whole, buf_view(&deleted));
		fill_list(&whole, &rest, json_member_find(buf_view(&s->json), BYTES_LIT("links")), &links);
		buf_bytes(&whole, rest);
	}
	buf_fini(&tables);
	buf_fini(&deleted);
	buf_fini(&links);
	good = cluster_state_parse(s, buf_view(&whole));
	buf_fini(&whole);
	return good;
}

int cluster_state_fetch(struct cluster_state *s, struct rpc *l, const struct cluster *c)
{
	const struct rpc_admin q = { .request = admin_report(), .patience_ms = PATIENCE_MS, .retry_unavailable = true };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	bool good = cluster_state_parse(s, rpc_admin_call(l, c, &q, &answer, &m) == RESULT_OK ? m.body : BYTES_LIT(""));

	buf_fini(&answer);
	if (good && (!m.more || cluster_state_add_tables(s, l, c)))
		return 0;
	log_err("no autoadmin is active: try again when `ddb status` shows that the cluster is healthy");
	return DDB_EXIT_UNAVAILABLE;
}

void cluster_state_fini(struct cluster_state *s)
{
	for (size_t i = 0; i < s->nodes_n; i++) {
		free(s->nodes[i].name);
		free(s->nodes[i].zone);
		free(s->nodes[i].wanted);
	}
	for (size_t i = 0; i < s->partitions_n; i++) {
		for (size_t k = 0; k < s->partitions[i].replicas_n; k++)
			free(s->partitions[i].replicas[k].node);
		free(s->partitions[i].replicas);
	}
	for (size_t i = 0; i < s->troubles_n; i++) {
		free(s->troubles[i].kind);
		free(s->troubles[i].source);
		free(s->troubles[i].text);
	}
	for (size_t i = 0; i < s->tables_n; i++)
		free(s->tables[i]);
	for (size_t i = 0; i < s->stalled_n; i++) {
		free(s->stalled[i].node);
		free(s->stalled[i].why);
	}
	for (size_t i = 0; i < s->lost_n; i++)
		free(s->lost[i]);
	free(s->stalled);
	free(s->lost);
	free(s->redundancy);
	free(s->archive_note);
	free(s->loss_time);
	free(s->loss);
	free(s->policy_mode);
	free(s->tables);
	free(s->nodes);
	free(s->partitions);
	free(s->troubles);
	buf_fini(&s->json);
	*s = (struct cluster_state){ 0 };
}

const char *cluster_state_stalled(const struct cluster_state *s, const char *node)
{
	for (size_t i = 0; i < s->stalled_n; i++)
		if (strcmp(s->stalled[i].node, node) == 0)
			return s->stalled[i].why;
	return NULL;
}

const struct cluster_state_node *cluster_state_node(const struct cluster_state *s, const char *name)
{
	for (size_t i = 0; i < s->nodes_n; i++)
		if (strcmp(s->nodes[i].name, name) == 0)
			return &s->nodes[i];
	return NULL;
}

bool cluster_state_node_is_ready(const struct cluster_state_node *n)
{
	return n->up && !n->is_unreported;
}
