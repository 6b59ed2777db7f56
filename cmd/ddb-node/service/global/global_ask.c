#include "service/global/global_ask.h"

#include "base/mem.h"
#include "service/global/global_impl.h"
#include "service/index/indexes.h"

enum access { ANY_READS, LEADER_READS, LEADER_WRITES };

static const struct handler {
	unsigned type;
	enum access access;
	void (*run)(const struct global_request *q);
} handlers[] = {
	{ MSG_global_changes, ANY_READS, global_read_changes },
	{ MSG_global_follow, ANY_READS, global_read_follow },
	{ MSG_global_scan, LEADER_READS, global_read_scan },
	{ MSG_global_sums, LEADER_READS, global_sums_read },
	{ MSG_global_write, LEADER_WRITES, global_write_rows },
	{ MSG_global_write_ahead, LEADER_WRITES, global_write_ahead },
	{ MSG_global_advance, LEADER_WRITES, global_write_advance },
};

static const struct handler *handler_of(unsigned type)
{
	for (size_t i = 0; i < ARRAY_LEN(handlers); i++)
		if (handlers[i].type == type)
			return &handlers[i];
	return NULL;
}

bool global_ask_is_background(struct bytes body)
{
	struct msg_global_ask m;

	return msg_get_global_ask(body, &m, MSG_VERSION) && m.background;
}

bool global_ask_writes(struct bytes body)
{
	struct msg_global_ask m;
	const struct handler *h = msg_get_global_ask(body, &m, MSG_VERSION) ? handler_of(m.type) : NULL;

	return h != NULL && h->access == LEADER_WRITES;
}

/* --- answers ------------------------------------------------------------------------------------------------------ */

static void tell(const struct global_request *q, enum global_when when, uint64_t slot, struct msg_global_told *told)
{
	struct buf partition = { 0 }, out = { 0 };

	group_partition(q->g, &partition);
	told->partition = buf_view(&partition);
	msg_put_global_told(&out, told, MSG_VERSION);
	if (when == GLOBAL_AT_ONCE)
		turn_answer(q->n, q->conn, q->rid, MSG_global_told, buf_view(&out), 0);
	else
		(when == GLOBAL_WHEN_CHOSEN ? reply_when_chosen : reply_when_leased)(q->n, q->g, slot, q->conn, q->rid,
		                                                                     MSG_global_told, buf_view(&out));
	buf_fini(&partition);
	buf_fini(&out);
}

bool global_ask_is_current(const struct global_request *q)
{
	return indexes_of(q->n, q->g)->version == q->m.indexes;
}

void global_ask_answer(const struct global_request *q, enum global_when when, uint64_t slot, struct bytes body)
{
	struct msg_global_told told = { .body = body,
		                        .wall_us = turn_wall_us(q->n),
		                        .witness_time = q->witness.time,
		                        .witness_hash = q->witness.hash,
		                        .has_horizon = global_ask_is_current(q) };

	told.horizon = told.has_horizon ? horizon_of(q->n, q->g).time : 0;
	tell(q, when, slot, &told);
}

void global_ask_refuse(const struct global_request *q, enum result r, const char *text)
{
	metrics_add(&replica_metrics(q->n)->refused, 1);
	tell(q, GLOBAL_AT_ONCE, 0,
	     &(struct msg_global_told){ .result = (uint16_t)r, .text = text != NULL ? bytes_str(text) : BYTES_NONE });
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

/*
 * A write follows the newest proposed definition in the log, so that one counts.  A read sees what is chosen.  So a
 * read under some members sees all writes that were taken under earlier ones.
 */
static enum result admit(const struct global_request *q, enum access access)
{
	const struct index_set *newest = indexes_of(q->n, q->g);
	struct indexes_state is = access == LEADER_WRITES ? (struct indexes_state){ newest->version, newest->region }
	                                                  : indexes_chosen(q->n, q->g);

	if (!group_in_range(q->g, q->m.key))
		return RESULT_NO_GROUP;
	if (access != ANY_READS && !group_leads(q->g))
		return RESULT_NOT_LEADER;
	if (is.version < q->m.indexes)
		return RESULT_NOT_READY;
	if (is.region == 0 || (access == LEADER_WRITES && is.version > q->m.indexes))
		return RESULT_STALE_SCHEMA;
	return RESULT_OK;
}

void global_ask_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct global_request q = { .n = n, .conn = conn, .rid = rid };
	const struct handler *h;
	enum result r;

	if (!msg_get_global_ask(body, &q.m, MSG_VERSION)) {
		reply_refuse(n, NULL, conn, rid, MSG_global_told, RESULT_INVALID, SERVICE_BAD_REQUEST);
		return;
	}
	q.g = replica_find(n, q.m.group);
	q.g = service_route(n, conn, rid, MSG_global_told, q.m.group, q.m.table, q.g != NULL ? group_schema(q.g) : 0);
	if (q.g == NULL)
		return;
	h = handler_of(q.m.type);
	r = h != NULL ? admit(&q, h->access) : RESULT_NOT_SUPPORTED;
	if (r == RESULT_OK)
		h->run(&q);
	else
		global_ask_refuse(&q, r, NULL);
}
