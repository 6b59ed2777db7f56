#include "op/testing/op_fault.h"

#include <stdlib.h>

#include "api/api.h"
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_namespace.h"
#include "base/clock.h"
#include "base/mem.h"
#include "inject/inject.h"
#include "op/item/op_batch.h"
#include "op/partiql/op_partiql.h"
#include "op/tx/op_tx.h"
#include "trace/trace.h"

/* --- the tables of a request -------------------------------------------------------------------------------------- */

static void describe_batch(struct api_req *q, const struct op_batch *b)
{
	for (size_t i = 0; i < b->ntables; i++)
		inject_name(q, b->table[i].name, BYTES_NONE, false);
}

static void describe_tx(struct api_req *q, const struct op_tx *tx)
{
	for (size_t i = 0; i < tx->nitems; i++)
		inject_name(q, tx->item[i].table_name, BYTES_NONE, false);
}

static void describe_statements(struct api_req *q, const struct op_partiql *all)
{
	struct buf err = { 0 };

	for (size_t i = 0; i < all->n; i++) {
		struct partiql s;

		if (op_partiql_parse(&s, &all->given[i], &err)) {
			inject_name(q, api_table_name(s.table), s.index, s.kind == PARTIQL_SELECT);
			if (q->traced != NULL) /* a fault may end the request before it fetches the table */
				trace_table(q, api_table_name(s.table));
		}
		partiql_fini(&s);
		buf_clear(&err);
	}
	buf_fini(&err);
}

static void describe_fault(struct api_req *q)
{
	const struct api_value *m = q->m;

	if (m[API_REQUEST_ITEMS].given)
		describe_batch(q, q->own);
	else if (m[API_TRANSACT_ITEMS].given)
		describe_tx(q, q->own);
	else if (m[API_STATEMENT].given || m[API_STATEMENTS].given || m[API_TRANSACT_STATEMENTS].given)
		describe_statements(q, q->own);
	else if (m[API_TABLE_NAME].given)
		inject_name(q, api_table_name(m[API_TABLE_NAME].s), m[API_INDEX_NAME].s, false);
}

static struct inject_rules *rules_of(struct router *r)
{
	inject_open(r, describe_fault);
	return inject_rules_of(r->inject);
}

/* --- views for stale reads ---------------------------------------------------------------------------------------- */

/* False if the node is not connected; done is not called then. */
static bool send_view(struct net_peer *node, const struct inject_rule *rule, uint64_t deadline_ms,
                      void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	struct buf *b = net_request(node, MSG_past_view, deadline_ms, done, arg);

	if (b == NULL)
		return false;
	msg_put_past_view(
		b, &(struct msg_past_view){ .view = rule->view, .id = rule->added_us, .age_ms = (uint32_t)rule->ms },
		MSG_VERSION);
	net_requested(node);
	return true;
}

static void on_renewed(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	(void)arg;
	(void)outcome;
	(void)type;
	(void)body;
}

void op_fault_tick(struct router *r)
{
	const struct inject_rules *s = r->inject != NULL ? inject_rules_of(r->inject) : NULL;

	for (size_t i = 0; s != NULL && i < s->n; i++)
		for (size_t k = 0; s->v[i].kind == INJECT_STALE && !inject_rule_is_spent(&s->v[i]) && k < r->nnodes;
		     k++)
			send_view(r->node[k].peer, &s->v[i], clock_ms() + ROUTER_DEADLINE_MS, on_renewed, NULL);
}

/* --- AddFault ----------------------------------------------------------------------------------------------------- */

struct adding {
	struct inject_rule rule; /* a copy, because the rule may be cleared meanwhile */
	size_t pending;          /* answers of nodes and of memds */
	bool lacks_view;         /* some node does */
	const char *warning;     /* or NULL */
};

static void answer_added(struct api_req *q, const struct adding *a)
{
	struct json_write *w = api_begin(q);

	json_write_name(w, "Fault");
	inject_rule_write(w, &a->rule);
	json_put_optional(w, "Warning", a->warning);
	api_end(q);
}

static void count_down(struct api_req *q)
{
	struct adding *a = q->own;
	struct inject_rule *rule;

	if (--a->pending > 0)
		return;
	if (!a->lacks_view) {
		answer_added(q, a);
		return;
	}
	rule = inject_rules_find(rules_of(q->r), a->rule.id);
	if (rule != NULL)
		inject_remove(q->r->inject, rule);
	api_refuse(q, RESULT_UNAVAILABLE,
	           "The fault was not added: stale reads need every node, and one is down or of an earlier version. "
	           "See `ddb status`");
}

static void on_view_taken(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct api_req *q = arg;
	struct adding *a = q->own;
	struct msg_done m;

	if (outcome != NET_ANSWERED || type != MSG_done || !msg_get_done(body, &m, MSG_VERSION) ||
	    m.result != RESULT_OK)
		a->lacks_view = true;
	count_down(q);
}

/* The answer waits for the nodes, so that the client's next write is hidden. */
static void give_view(struct api_req *q, struct adding *a)
{
	a->lacks_view = q->r->nnodes == 0;
	for (size_t i = 0; i < q->r->nnodes; i++)
		if (send_view(q->r->node[i].peer, &a->rule, q->deadline_ms, on_view_taken, q))
			a->pending++;
		else
			a->lacks_view = true;
}

/* A rule may wait for its table or index, but more often the name is misspelt. */
static void on_table_fetched(void *arg, enum result result, struct route_table *t)
{
	struct api_req *q = arg;
	struct adding *a = q->own;

	if (result == RESULT_NO_TABLE)
		a->warning = "the fault was added, but its table does not exist yet";
	if (result == RESULT_OK && a->rule.index[0] != '\0' &&
	    index_set_find(&t->indexes, bytes_str(a->rule.index)) == NULL)
		a->warning = "the fault was added, but its table has no such index yet";
	count_down(q);
}

static void finish_adding(struct api_req *q, const struct inject_rule *rule)
{
	struct adding *a = mem_new(sizeof *a);

	*a = (struct adding){ .rule = *rule, .pending = 1 };
	q->own = a;
	q->own_free = free;
	if (rule->kind == INJECT_STALE)
		give_view(q, a);
	if (rule->table[0] != '\0') {
		a->pending++;
		api_namespace_fetch(q, bytes_str(a->rule.table), BYTES_NONE, on_table_fetched, q);
	}
	count_down(q);
}

void op_fault_add(struct api_req *q)
{
	struct inject_rule rule, *added;

	if (q->r->board != NULL || q->r->peers->router.n > 1) {
		api_refuse(q, RESULT_INVALID,
		           "This cluster has several routers, and a fault would hit only the requests of one. Start a "
		           "cluster on one host, without --routers, or run `ddb config set routers 1` there");
		return;
	}
	buf_clear(&q->failed);
	if (!inject_rule_read(&rule, &q->json, api_operations(q->api), &q->failed)) {
		api_fail(q, RESULT_INVALID, buf_view(&q->failed));
		return;
	}
	rule.added_us = clock_wall_us();
	added = inject_rules_add(rules_of(q->r), &rule, q->ns);
	if (added == NULL) /* not LimitExceededException, which SDKs retry */
		api_refuse(q, RESULT_INVALID,
		           "The server has %d faults, which is the limit; `ddb fault clear` removes them",
		           INJECT_RULES_MAX);
	else
		finish_adding(q, added);
}

/* --- ListFaults and ClearFaults ----------------------------------------------------------------------------------- */

/* id 0: all rules of the caller. */
static void answer_rules(struct api_req *q, uint64_t id, bool remove)
{
	struct inject_rules *s = q->r->inject != NULL ? inject_rules_of(q->r->inject) : NULL;
	struct json_write *w = api_begin(q);

	json_put_array(w, "Faults");
	for (size_t i = 0; s != NULL && i < s->n;) {
		bool meant = bytes_is(q->ns, s->v[i].ns) && (id == 0 || s->v[i].id == id);

		if (meant)
			inject_rule_write(w, &s->v[i]);
		if (meant && remove)
			inject_remove(q->r->inject, &s->v[i]);
		else
			i++;
	}
	json_write_array_end(w);
	api_end(q);
}

void op_fault_list(struct api_req *q)
{
	if (json_read_next(&q->json) == JSON_OBJECT_END)
		answer_rules(q, 0, false);
	else
		api_refuse(q, RESULT_INVALID, "ListFaults takes no members");
}

/* Other members are refused: a request that was meant for some rules must not clear all. */
static bool read_id(struct json_read *r, uint64_t *id)
{
	*id = 0;
	if (json_read_next(r) == JSON_OBJECT_END)
		return true;
	if (!bytes_is(r->str, "Id"))
		return false;
	json_read_next(r);
	return inject_rule_number(r, id) && *id > 0 && json_read_next(r) == JSON_OBJECT_END;
}

static bool has_rule(struct api_req *q, uint64_t id)
{
	const struct inject_rule *rule = inject_rules_find(rules_of(q->r), id);

	return rule != NULL && bytes_is(q->ns, rule->ns);
}

void op_fault_clear(struct api_req *q)
{
	uint64_t id;

	if (!read_id(&q->json, &id))
		api_refuse(q, RESULT_INVALID,
		           "ClearFaults takes only Id, the number of a fault; without it all are cleared");
	else if (id > 0 && !has_rule(q, id))
		api_refuse(q, RESULT_NO_TABLE, "There is no fault %llu; `ddb fault list` shows those that there are",
		           (unsigned long long)id);
	else
		answer_rules(q, id, true);
}
