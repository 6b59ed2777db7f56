/* Source: API reference, TransactionCanceledException. */
#include <string.h>

#include "api/api_answer.h"
#include "op/tx/op_tx.h"

/* A cancellation may have this size up to the end of its last Item.  The rest is reserved for the remaining reasons. */
#define WITH_ITEMS_BYTES_MAX (HTTP_ANSWER_BYTES_MAX - ((size_t)1 << 20))

/* The reason of one item; an item without a reason gets "None". */
static const char *code_of(const struct op_tx_item *i)
{
	bool on_demand = i->table->lookup.route != NULL &&
	                 i->table->lookup.route->table.billing == TABLE_PAY_PER_REQUEST;

	switch (i->result) {
	case RESULT_CONDITION_FAILED:
		return i->insert ? "DuplicateItem" : "ConditionalCheckFailed";
	case RESULT_CONFLICT:
		return "TransactionConflict";
	case RESULT_INVALID:
		return "ValidationError";
	case RESULT_COLLECTION_FULL:
		return "ItemCollectionSizeLimitExceeded";
	case RESULT_THROTTLED:
		return on_demand ? "ThrottlingError" : "ProvisionedThroughputExceeded";
	default:
		return "None";
	}
}

static const char *message_of(const struct op_tx_item *i)
{
	const char *message = result_info(i->insert && i->result == RESULT_CONDITION_FAILED ? RESULT_DUPLICATE_ITEM
	                                                                                    : i->result)
	                              ->message;

	if (strcmp(code_of(i), "ThrottlingError") == 0)
		return THROTTLE_HOT_KEY;
	return message != NULL ? message : "One or more parameter values were invalid.";
}

/* An item that does not fit is left out, because the reasons matter more. */
static void write_old_item(struct json_write *w, struct bytes item)
{
	struct buf json = { 0 };

	djson_write_item(&(struct json_write){ .b = &json }, item);
	if (!json.over && w->b->n + json.n <= WITH_ITEMS_BYTES_MAX)
		json_put_raw(w, "Item", buf_view(&json));
	buf_fini(&json);
}

static void write_reason(struct json_write *w, const struct op_tx_item *i)
{
	const char *code = code_of(i);

	json_write_object(w);
	json_put_str(w, "Code", code);
	if (strcmp(code, "None") != 0) {
		json_write_name(w, "Message");
		if (i->text.n > 0 && bytes_utf8(buf_view(&i->text)))
			json_write_string(w, buf_view(&i->text));
		else
			json_write_str(w, message_of(i));
	}
	if (i->result == RESULT_CONDITION_FAILED && i->got.p != NULL)
		write_old_item(w, i->got);
	json_write_object_end(w);
}

void op_tx_cancelled(struct op_tx *tx)
{
	struct json_write *w;

	buf_clear(&tx->why);
	buf_str(&tx->why, "Transaction cancelled, please refer cancellation reasons for specific reasons [");
	tx->q->cancelled_by_conditions = true;
	for (size_t i = 0; i < tx->nitems; i++) {
		const char *code = code_of(&tx->item[i]);

		buf_fmt(&tx->why, "%s%s", i > 0 ? ", " : "", code);
		tx->q->cancelled_by_conditions &= tx->item[i].result == RESULT_CONDITION_FAILED ||
		                                  strcmp(code, "None") == 0;
	}
	buf_str(&tx->why, "]");
	w = api_begin_error(tx->q, "TransactionCanceledException", buf_view(&tx->why));
	json_put_array(w, "CancellationReasons");
	for (size_t i = 0; i < tx->nitems; i++)
		write_reason(w, &tx->item[i]);
	json_write_array_end(w);
	api_end_error(tx->q);
}

void op_tx_consumed(const struct op_tx *tx, struct json_write *w, const char *kind)
{
	if (!api_wants_capacity(tx->q))
		return;
	json_put_array(w, "ConsumedCapacity");
	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++)
		api_consumed_value(w, tx->q, t->name, &t->lookup.route->indexes, &t->units, kind);
	json_write_array_end(w);
}

/* --- item collections --------------------------------------------------------------------------------------------- */

static struct bytes partition_of(const struct op_tx *tx, const struct op_tx_item *i)
{
	struct bytes key = op_tx_key(tx, i);

	return (struct bytes){ key.p, key_partition_n(key) };
}

/* ItemCollectionMetrics has each collection once, with its first item that was written. */
static bool is_first_of_collection(const struct op_tx *tx, const struct op_tx_participant *s,
                                   const struct op_tx_item *i)
{
	if (i->kind == MSG_OP_CHECK)
		return false;
	for (const struct op_tx_item *k = s->first; k != i; k = k->next)
		if (k->kind != MSG_OP_CHECK && bytes_eq(partition_of(tx, k), partition_of(tx, i)))
			return false;
	return true;
}

static bool has_writes(const struct op_tx *tx, const struct op_tx_table *t)
{
	for (const struct op_tx_item *i = tx->item; i < tx->item + tx->nitems; i++)
		if (i->table == t && i->kind != MSG_OP_CHECK)
			return true;
	return false;
}

static void write_collections(const struct op_tx *tx, const struct op_tx_table *t, struct json_write *w)
{
	json_write_key(w, t->name);
	json_write_array(w);
	for (const struct op_tx_participant *s = tx->participant; s < tx->participant + tx->nparticipants; s++)
		for (const struct op_tx_item *i = s->first; s->table == t && i != NULL; i = i->next)
			if (is_first_of_collection(tx, s, i))
				api_collection(w, t->lookup.route, op_tx_row(tx, i), s->group_bytes);
	json_write_array_end(w);
}

void op_tx_collections(const struct op_tx *tx, struct json_write *w)
{
	bool any = false;

	for (const struct op_tx_table *t = tx->table; t < tx->table + tx->ntables; t++) {
		if (!api_wants_collection(tx->q, t->lookup.route) || !has_writes(tx, t))
			continue;
		if (!any)
			json_put_object(w, "ItemCollectionMetrics");
		any = true;
		write_collections(tx, t, w);
	}
	if (any)
		json_write_object_end(w);
}
