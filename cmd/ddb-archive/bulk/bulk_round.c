#include "bulk/bulk_round.h"

#include "base/exit.h"
#include "data/attr.h"
#include "data/global.h"
#include "data/namespace.h"
#include "run/control_plane.h"

#define PATIENCE_MS 30000 /* for one round */

/* --- the table ---------------------------------------------------------------------------------------------------- */

static int check_table(struct bulk_round *w, const char *name, enum result located)
{
	uint64_t id = attr_number(w->r->asked, "Table");
	bool found = located == RESULT_OK && w->to.table.id == id;
	struct bytes shown = namespace_strip(bytes_str(name));
	struct global g;

	/* memds may not know a new table yet, so only autoadmin can say that it is gone. */
	if (found ? w->to.table.status == TABLE_DELETING : control_plane_table(w->r->a, name, id) == CONTROL_PLANE_GONE)
		return job_state_fail(w->r, DDB_EXIT_NEGATIVE, "DynamoDBResourceNotFoundException",
		                      "table %.*s was deleted during the bulk put", BYTES_ARG(shown));
	if (!found || !index_set_init(&w->indexes, w->to.table.definition))
		return archive_error(w->r->a, DDB_EXIT_UNAVAILABLE,
		                     "table %s: cannot get its partitions from the cluster", name);
	if (global_init(&g, w->to.table.definition) && global_is(&g))
		return job_state_fail(w->r, DDB_EXIT_NEGATIVE, "ResourceInUseException",
		                      "table %.*s has become a global table; write the other items with BatchWriteItem",
		                      BYTES_ARG(shown));
	return 0;
}

int bulk_round_locate(struct bulk_round *w)
{
	locate_fini(&w->to);
	index_set_fini(&w->indexes);
	return check_table(w, w->r->table, locate_table(w->r->a->link, &w->r->a->cluster, w->r->table, &w->to));
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static bool is_settled(const struct bulk_round_put *p)
{
	return p->result == RESULT_OK || p->result == RESULT_CONDITION_FAILED || p->result == RESULT_INVALID ||
	       p->result == RESULT_COLLECTION_FULL;
}

static void on_written(void *arg, struct bytes answer)
{
	struct bulk_round_put *p = arg;
	bool understood;

	buf_set(&p->answer, answer);
	understood = msg_get_written(buf_view(&p->answer), &p->written, MSG_VERSION) &&
	             p->written.result < RESULT_COUNT;
	p->result = understood ? (enum result)p->written.result : RESULT_UNKNOWN;
	/* The condition of a repeated put may have failed because of its own first attempt. */
	if (p->result == RESULT_CONDITION_FAILED && p->repeated && bytes_eq(p->written.attributes, buf_view(&p->item)))
		p->result = RESULT_OK;
	p->repeated |= p->result == RESULT_UNKNOWN || p->result == RESULT_INTERNAL;
	p->replica += p->result != RESULT_CONFLICT && p->result != RESULT_OVERLOADED; /* these are from the leader */
}

/* The request names the table's id, so no node writes it to another table of the same name. */
static void send_put(struct bulk_round *w, struct bulk_round_put *p)
{
	const struct location_part *part = locate_key(&w->to, buf_view(&p->key));
	const struct msg_op op = { .kind = MSG_OP_PUT,
		                   .return_on_fail = 1,
		                   .measure = 1,
		                   .key = buf_view(&p->key),
		                   .item = buf_view(&p->item),
		                   .condition = buf_view(&p->condition) };
	struct buf ops = { 0 }, request = { 0 };

	MSG_LIST_PUT(&ops, op, &op, MSG_VERSION);
	msg_put_write(&request,
	              &(struct msg_write){ .group = part->group,
	                                   .table = w->to.table.id,
	                                   .schema = w->to.table.schema,
	                                   .ops = buf_view(&ops) },
	              MSG_VERSION);
	locate_send(w->r->a->link, part, p->replica % part->replicas, MSG_write, buf_view(&request), on_written, p);
	buf_fini(&ops);
	buf_fini(&request);
}

/* Send the puts that are not settled.  Returns one that is still not, or NULL. */
static const struct bulk_round_put *attempt(struct bulk_round *w)
{
	for (struct bulk_round_put *p = w->put; p < w->put + w->n; p++)
		if (!is_settled(p))
			send_put(w, p);
	rpc_wait(w->r->a->link, 0);
	for (struct bulk_round_put *p = w->put; p < w->put + w->n; p++)
		if (!is_settled(p))
			return p;
	return NULL;
}

int bulk_round_write(struct bulk_round *w)
{
	struct wait patience = wait_begin(PATIENCE_MS, WAIT_PACE(5, 100));
	const struct bulk_round_put *open;
	int code = 0;

	while (code == 0 && (open = attempt(w)) != NULL) {
		if (!rpc_retry(w->r->a->link, &patience))
			return archive_error(w->r->a, DDB_EXIT_UNAVAILABLE, "table %.*s: items cannot be written: %s",
			                     BYTES_ARG(w->to.table.name), result_info(open->result)->name);
		code = bulk_round_locate(w);
	}
	return code;
}

/* --- the puts ----------------------------------------------------------------------------------------------------- */

bool bulk_round_has(const struct bulk_round *w, struct bytes key)
{
	for (size_t i = 0; i < w->n; i++)
		if (bytes_eq(buf_view(&w->put[i].key), key))
			return true;
	return false;
}

void bulk_round_clear(struct bulk_round *w)
{
	for (struct bulk_round_put *p = w->put; p < w->put + w->n; p++) {
		buf_fini(&p->key);
		buf_fini(&p->item);
		buf_fini(&p->condition);
		buf_fini(&p->answer);
		*p = (struct bulk_round_put){ 0 };
	}
	w->n = 0;
}

void bulk_round_fini(struct bulk_round *w)
{
	bulk_round_clear(w);
	locate_fini(&w->to);
	index_set_fini(&w->indexes);
}
