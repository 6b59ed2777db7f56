/*
 * The rows of one partition share a message, and so a log entry.  A node writes all rows of a message or none.  If it
 * refuses a message for what may concern only some rows, each row is sent again by itself.
 */
#include <sys/param.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "op/item/op_batch.h"
#include "proto/msg.h"
#include "route/hot_keys.h"
#include "throttle/throttle.h"

#define SHARED_BYTES_MAX (32u << 10) /* of the items in one message; more would save little, and make turns long */
#define SHARED_ATTEMPTS_MAX 12       /* about half a second; then one row may be the cause, such as one under repair */
#define SUMS_VERSION 10              /* an earlier node tells only what the first row of a message has consumed */

const uint16_t op_batch_write_members[] = {
	API_REQUEST_ITEMS | API_REQUIRED,
	API_RETURN_CONSUMED_CAPACITY,
	API_RETURN_COLLECTION_METRICS,
	API_NO_MEMBER,
};

static void unwritten_row(struct json_write *w, const struct op_batch_row *row)
{
	json_write_object(w);
	json_put_object(w, row->put ? "PutRequest" : "DeleteRequest");
	json_write_name(w, row->put ? "Item" : "Key");
	djson_write_item(w, op_batch_item(row));
	json_write_object_end(w);
	json_write_object_end(w);
}

static void unwritten_close(struct json_write *w, const struct op_batch_table *t)
{
	(void)t;
	json_write_array_end(w);
}

static struct bytes partition_of(const struct op_batch_row *row)
{
	struct bytes key = op_batch_key(row);

	return (struct bytes){ key.p, key_partition_n(key) };
}

/* ItemCollectionMetrics has each collection once, with its first row that was written. */
static bool is_first_of_collection(const struct op_batch *b, const struct op_batch_row *row)
{
	if (row->result != RESULT_OK)
		return false;
	for (const struct op_batch_row *r = b->row; r < row; r++)
		if (r->table == row->table && r->result == RESULT_OK && bytes_eq(partition_of(r), partition_of(row)))
			return false;
	return true;
}

static void write_collections(const struct op_batch *b, struct json_write *w)
{
	bool any = false;

	for (const struct op_batch_table *t = b->table; t < b->table + b->ntables; t++) {
		if (!api_wants_collection(b->q, t->lookup.route))
			continue;
		if (!any)
			json_put_object(w, "ItemCollectionMetrics");
		any = true;
		json_write_key(w, t->name);
		json_write_array(w);
		for (const struct op_batch_row *r = b->row; r < b->row + b->nrows; r++)
			if (r->table == t && is_first_of_collection(b, r))
				api_collection(w, t->lookup.route, op_batch_item(r), r->group_bytes);
		json_write_array_end(w);
	}
	if (any)
		json_write_object_end(w);
}

static void answer_writes(struct op_batch *b)
{
	struct json_write *w;

	if (!op_batch_succeeded(b))
		return;
	w = api_begin(b->q);
	op_batch_put_unprocessed(b, w, "UnprocessedItems", json_write_array, unwritten_row, unwritten_close);
	op_batch_consumed(b, w);
	write_collections(b, w);
	api_end(b->q);
}

/* --- messages ----------------------------------------------------------------------------------------------------- */

static void send_rows(struct op_batch_row *first);

static uint32_t cap_of(const struct op_batch_row *row, const struct route_table *t)
{
	return throttle_cap(row->batch->q->r, t, NULL, t, THROTTLE_WRITE);
}

static void encode_rows(void *arg, const struct route_table *t, const struct route_part *part, struct buf *out)
{
	const struct op_batch_row *first = arg;
	struct msg_op op = { .measure = throttle_needs_measure(first->batch->q, t) };
	struct buf ops = { .p = NULL };

	if (first->next != NULL)
		buf_room(&ops, SHARED_BYTES_MAX);
	for (const struct op_batch_row *row = first; row != NULL; row = row->next) {
		op.kind = row->put ? MSG_OP_PUT : MSG_OP_DELETE;
		op.key = op_batch_key(row);
		op.item = row->put ? op_batch_item(row) : BYTES_NONE;
		MSG_LIST_PUT(&ops, op, &op, MSG_VERSION);
	}
	/* Send the id of the table for which the key was computed, not that of a newer table with the same name. */
	msg_put_write(out,
	              &(struct msg_write){ .group = part->group,
	                                   .table = first->table->lookup.route->table.id,
	                                   .schema = t->table.schema,
	                                   .ops = buf_view(&ops),
	                                   .cap = cap_of(first, t) },
	              MSG_VERSION);
	buf_fini(&ops);
}

static bool sums_units(const struct router *r, const struct route_part *p)
{
	for (uint32_t i = 0; i < p->nmembers; i++) {
		struct net_peer *peer = route_peer(r, p->member[i]);

		if (peer != NULL && net_peer_version(peer) < SUMS_VERSION)
			return false;
	}
	return true;
}

static bool may_stay_together(void *arg, const struct route_part *p)
{
	struct op_batch_row *first = arg;

	for (const struct op_batch_row *row = first->next; row != NULL; row = row->next)
		if (!bytes_within(op_batch_key(row), p->low, p->high))
			return false;
	return first->next == NULL || (++first->attempts <= SHARED_ATTEMPTS_MAX && sums_units(first->batch->q->r, p));
}

/* After each of these results, no row was written. */
static bool may_concern_some_rows(enum result r)
{
	return r == RESULT_NO_GROUP || r == RESULT_CONFLICT || r == RESULT_INVALID || r == RESULT_COLLECTION_FULL ||
	       r == RESULT_DISK_FULL || r == RESULT_DAMAGED;
}

static void send_apart(struct op_batch_row *row)
{
	for (struct op_batch_row *next; row != NULL; row = next) {
		next = row->next;
		row->next = NULL;
		send_rows(row);
	}
}

static void on_rows_written(void *arg, enum result result, struct route_table *t, struct bytes body)
{
	struct op_batch_row *first = arg;
	struct op_batch_table *of = first->table;
	struct msg_written m;

	(void)t;
	if (first->next != NULL && may_concern_some_rows(result)) {
		send_apart(first);
		return;
	}
	if (!msg_get_written(body, &m, MSG_VERSION)) {
		m = (struct msg_written){ 0 };
		result = result == RESULT_OK ? RESULT_INTERNAL : result;
	}
	if (result == RESULT_OK) {
		of->units.table += capacity_write_halves(MAX(m.old_bytes, m.new_bytes)) + m.other_halves;
		api_units_written(&of->units, &of->lookup.route->indexes, m.indexes);
	}
	for (struct op_batch_row *row = first, *next; row != NULL; row = next) {
		next = row->next; /* the last row may end the request */
		row->group_bytes = m.group_bytes;
		op_batch_row_done(row, result, op_batch_text(row, result, m.text, m.indexes));
	}
}

static void send_rows(struct op_batch_row *first)
{
	op_batch_call_row(first, (struct call_request){ .kind = CALL_WRITE,
	                                                .type = MSG_write,
	                                                .encode = encode_rows,
	                                                .whole = may_stay_together,
	                                                .done = on_rows_written });
}

struct row_list { /* the rows of one message */
	struct op_batch_row *first, *last;
	const struct route_part *part; /* NULL: it takes no more rows */
	size_t bytes;
};

static bool has_room(const struct row_list *l, const struct route_part *p, const struct op_batch_row *row)
{
	return p != NULL && l->part == p && l->first->table == row->table && l->bytes + row->item_n <= SHARED_BYTES_MAX;
}

/*
 * A leader admits whole messages.  It must decide row by row if the partition has a limit.  So it must on a full disk
 * if the table has a stream, where a small delete may write 400 KB.
 */
static bool may_share(const struct op_batch_row *row, const struct route_table *t)
{
	return cap_of(row, t) == 0 && (row->put || !t->streams);
}

static void send_writes(struct op_batch *b)
{
	struct row_list list[OP_BATCH_ROWS_MAX], *end = list, *l;
	uint64_t now_ms = clock_ms();

	for (struct op_batch_row *row = b->row; row < b->row + b->nrows; row++) {
		const struct route_table *t = row->table->lookup.route;
		const struct route_part *p = route_part(t, op_batch_key(row));

		if (row->result != RESULT_OK)
			continue;
		if (p != NULL)
			hot_keys_add(b->q->r->hot_keys, t->table.id, p->group, op_batch_key(row), true, now_ms);
		if (!may_share(row, t))
			p = NULL;
		for (l = list; l < end && !has_room(l, p, row);)
			l++;
		if (l == end)
			*end++ = (struct row_list){ .first = row, .part = p };
		else
			l->last->next = row;
		l->last = row;
		l->bytes += row->item_n;
	}
	for (l = list; l < end; l++)
		send_rows(l->first);
}

static void write_all(struct op_batch *b)
{
	op_batch_call(b, send_writes, answer_writes);
}

void op_batch_write(struct api_req *q)
{
	op_batch_route(q->own, write_all);
}
