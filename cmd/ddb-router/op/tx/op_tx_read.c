#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "api/api_arn.h"
#include "api/api_read.h"
#include "api/api_validate.h"
#include "api/api_words.h"
#include "base/mem.h"
#include "data/table.h"
#include "op/tx/op_tx.h"

#define WHERE_MAX 128

struct action {
	const char *name, *path;
	uint8_t kind;
};

static const struct action actions[] = {
	{ "ConditionCheck", "conditionCheck", MSG_OP_CHECK },
	{ "Put", "put", MSG_OP_PUT },
	{ "Delete", "delete", MSG_OP_DELETE },
	{ "Update", "update", MSG_OP_UPDATE },
	{ "Get", "get", OP_TX_GET },
};

struct reading {
	struct op_tx *tx;
	struct op_tx_item *i; /* the current one */
	const struct action *action;
	struct json_read *r;
	struct djson_error *e;
	bool table_given, table_ok, row_given;
	bool key_too_deep; /* reported after the action's expressions */
};

static bool is_write_tx(const struct op_tx *tx)
{
	return tx->q->op->kind == API_OP_WRITES;
}

/* Report a failed constraint at a path like "transactItems.1.member.put.tableName".  value.p NULL: null. */
static void fail_constraint(const struct reading *x, const char *member, struct bytes value, const char *what)
{
	char where[WHERE_MAX];

	snprintf(where, sizeof where, "transactItems.%u.member.%s%s%s", x->tx->given, x->action->path,
	         member[0] != '\0' ? "." : "", member);
	api_constraint(x->tx->q, where, value, what);
}

/* --- members of an action ----------------------------------------------------------------------------------------- */

static void bad_row(struct reading *x)
{
	const char *message = x->e->message;

	if (x->i->kind != MSG_OP_PUT && strcmp(message, ITEM_TOO_DEEP) == 0)
		x->key_too_deep = true;
	else
		api_invalid(x->tx->q, "%s",
		            is_write_tx(x->tx) && strcmp(message, ITEM_NAME_EMPTY) == 0 ? "Empty attribute name"
		                                                                        : message);
}

static enum djson_result read_row(struct reading *x)
{
	struct op_tx *tx = x->tx;
	struct api_req *q = tx->q;
	enum djson_result result = djson_item(x->r, &q->item, x->e);
	const char *wrong;
	struct bytes item;

	x->row_given = true;
	if (result == DJSON_SYNTAX || result == DJSON_SERIALIZATION)
		return result;
	if (result == DJSON_VALIDATION) {
		bad_row(x);
		return DJSON_OK;
	}
	item = item_build_view(&q->item);
	if (x->i->kind == MSG_OP_PUT && (wrong = item_refusal(item)) != NULL)
		api_invalid(q, "%s", wrong);
	tx->bytes += item_size(item);
	x->i->item_at = tx->items.n;
	x->i->item_n = item.n;
	buf_bytes(&tx->items, item);
	return DJSON_OK;
}

static enum djson_result read_table(struct reading *x)
{
	if (api_read_string(x->r, &x->i->table_name, &x->table_given, x->e) != DJSON_OK)
		return x->e->result;
	x->table_ok = !x->table_given || api_arn_ok(x->tx->q, x->i->table_name);
	x->i->table_name = api_table_name(x->i->table_name);
	return DJSON_OK;
}

static enum djson_result read_text(struct reading *x, struct op_tx_text *text)
{
	return api_read_string(x->r, &text->s, &text->given, x->e);
}

static enum djson_result read_values(struct reading *x)
{
	enum djson_result result = api_read_values(x->tx->q, x->r, &x->i->subst, &x->i->values, x->e);

	x->i->values_given = true;
	x->tx->bytes += x->i->values.n;
	return result;
}

static enum djson_result read_return(struct reading *x)
{
	struct bytes v = BYTES_NONE;
	bool given;

	if (api_read_string(x->r, &v, &given, x->e) != DJSON_OK)
		return x->e->result;
	x->i->return_item = bytes_is(v, "ALL_OLD");
	if (given && !x->i->return_item && !bytes_is(v, "NONE"))
		fail_constraint(x, "returnValuesOnConditionCheckFailure", v,
		                "Member must satisfy enum value set: [ALL_OLD, NONE]");
	return DJSON_OK;
}

static enum djson_result read_member(struct reading *x, struct bytes name)
{
	struct op_tx_item *i = x->i;
	bool get = i->kind == OP_TX_GET;

	if (x->r->token == JSON_NULL)
		return DJSON_OK;
	if (bytes_is(name, "TableName"))
		return read_table(x);
	if (bytes_is(name, i->kind == MSG_OP_PUT ? "Item" : "Key"))
		return read_row(x);
	if (bytes_is(name, "ConditionExpression") && !get)
		return read_text(x, &i->condition);
	if (bytes_is(name, "UpdateExpression") && i->kind == MSG_OP_UPDATE)
		return read_text(x, &i->update);
	if (bytes_is(name, "ProjectionExpression") && get)
		return read_text(x, &i->projection);
	if (bytes_is(name, "ExpressionAttributeNames")) {
		i->names_given = true;
		return api_read_names(x->tx->q, x->r, &i->subst, x->e);
	}
	if (bytes_is(name, "ExpressionAttributeValues") && !get)
		return read_values(x);
	if (bytes_is(name, "ReturnValuesOnConditionCheckFailure") && !get)
		return read_return(x);
	return djson_skip(x->r, x->e);
}

static void check_table(const struct reading *x)
{
	struct bytes name = x->i->table_name;
	bool spelt = table_name_like(name);
	size_t length = spelt ? name.n : api_words_length(name, API_LENGTH_CHARACTERS);

	if (!x->table_ok)
		return;
	if (!x->table_given)
		fail_constraint(x, "tableName", BYTES_NONE, "Member must not be null");
	else if (name.n == 0)
		fail_constraint(x, "tableName", BYTES_LIT(""), "Member must have length greater than or equal to 1");
	else if (length < TABLE_NAME_MIN)
		fail_constraint(x, "tableName", name, "Member must have length greater than or equal to 3");
	else if (length > TABLE_NAME_MAX)
		fail_constraint(x, "tableName", name, "Member must have length less than or equal to 255");
	else if (!spelt)
		fail_constraint(x, "tableName", name,
		                "Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+");
}

static bool check_unused_substitutions(const struct op_tx_item *i, struct buf *err)
{
	const char *expression = i->kind == OP_TX_GET ? "ProjectionExpression" : "ConditionExpression";

	if (i->condition.given || i->update.given || i->projection.given || !(i->names_given || i->values_given))
		return true;
	buf_fmt(err, "%s can only be specified when using expressions: %s is null",
	        i->names_given ? "ExpressionAttributeNames" : "ExpressionAttributeValues", expression);
	return false;
}

/* All that can be checked without the table. */
static bool compile_action(struct op_tx_item *i, struct buf *err)
{
	struct expr_subst *s = &i->subst;

	if (!check_unused_substitutions(i, err) || (s->names_n + s->values_n > 0 && !expr_subst_seal(s, err)))
		return false;
	if (i->projection.given && !expr_compile_projection(i->projection.s, s, &i->program, err))
		return false;
	if (i->update.s.n > EXPR_TEXT_BYTES_MAX) { /* only here DynamoDB's message omits the size */
		buf_str(err, "Invalid UpdateExpression: Expression size has exceeded the maximum allowed size;");
		return false;
	}
	if (i->update.given && !expr_compile_update(i->update.s, s, NULL, &i->program, err))
		return false;
	if (i->condition.given && !expr_compile_condition(i->condition.s, s, &i->condition_program, err))
		return false;
	return expr_unused(s, err);
}

/* An action is checked completely before the next one is read, so the request's first error is the one reported. */
static void check_action(const struct reading *x)
{
	struct api_req *q = x->tx->q;
	struct op_tx_item *i = x->i;

	if (!x->row_given)
		fail_constraint(x, i->kind == MSG_OP_PUT ? "item" : "key", BYTES_NONE, "Member must not be null");
	check_table(x);
	if (i->kind == MSG_OP_UPDATE && !i->update.given)
		fail_constraint(x, "updateExpression", BYTES_NONE, "Member must not be null");
	if (i->kind == MSG_OP_CHECK && !i->condition.given)
		fail_constraint(x, "conditionExpression", BYTES_NONE, "Member must not be null");
	if (q->invalid.n == 0 && compile_action(i, &q->invalid) && x->key_too_deep)
		api_invalid(q, ITEM_TOO_DEEP);
}

/* --- elements ----------------------------------------------------------------------------------------------------- */

static enum djson_result read_action(struct reading *x)
{
	if (x->r->token != JSON_OBJECT)
		return djson_mismatch(x->e, x->r->token, JSON_OBJECT);
	x->i = op_tx_add(x->tx, x->action->kind);
	x->table_given = x->row_given = x->key_too_deep = false;
	x->table_ok = true;
	while (djson_more(x->r)) {
		struct bytes name = x->r->str;

		json_read_next(x->r);
		if (read_member(x, name) != DJSON_OK)
			return x->e->result;
	}
	if (x->r->token != JSON_ERROR)
		check_action(x);
	return djson_ended(x->r, x->e);
}

static const struct action *action_of(const struct op_tx *tx, struct bytes name)
{
	for (size_t i = 0; i < ARRAY_LEN(actions); i++)
		if (bytes_is(name, actions[i].name))
			return (actions[i].kind == OP_TX_GET) == !is_write_tx(tx) ? &actions[i] : NULL;
	return NULL;
}

static void check_actions(struct reading *x, unsigned n)
{
	if (n == 0 && !is_write_tx(x->tx)) {
		x->action = &actions[4];
		fail_constraint(x, "", BYTES_NONE, "Member must not be null");
	} else if (n == 0) {
		api_invalid(x->tx->q, "Invalid Request: TransactWriteRequest should contain Delete or Put or Update "
		                      "request");
	} else if (n > 1) {
		api_invalid(x->tx->q, "TransactItems can only contain one of Check, Put, Update or Delete");
	}
}

static enum djson_result read_element(struct reading *x)
{
	unsigned n = 0;

	if (x->r->token != JSON_OBJECT)
		return djson_mismatch(x->e, x->r->token, JSON_OBJECT);
	while (djson_more(x->r)) {
		const struct action *action = action_of(x->tx, x->r->str);

		json_read_next(x->r);
		n += action != NULL && x->r->token != JSON_NULL;
		if (action == NULL || n > 1 || x->r->token == JSON_NULL) {
			if (djson_skip(x->r, x->e) != DJSON_OK)
				return x->e->result;
			continue;
		}
		x->action = action;
		if (read_action(x) != DJSON_OK)
			return x->e->result;
	}
	if (x->r->token != JSON_ERROR)
		check_actions(x, n);
	return djson_ended(x->r, x->e);
}

static void check_all(const struct op_tx *tx)
{
	struct api_req *q = tx->q;

	if (tx->given == 0)
		api_constraint(q, "transactItems", BYTES_LIT("[]"),
		               "Member must have length greater than or equal to 1");
	else if (tx->given > OP_TX_ITEMS_MAX)
		api_constraint(q, "transactItems", BYTES_LIT("[...]"),
		               "Member must have length less than or equal to 100");
	else if (tx->bytes > LEDGER_TX_BYTES_MAX)
		api_invalid(q, "Transaction request size cannot exceed %u bytes", LEDGER_TX_BYTES_MAX);
}

enum djson_result op_tx_read_items(struct op_tx *tx, struct json_read *r, struct djson_error *e)
{
	struct reading x = { .tx = tx, .r = r, .e = e };

	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	while (djson_more(x.r)) {
		tx->given++;
		if ((tx->given > OP_TX_ITEMS_MAX ? djson_skip(x.r, x.e) : read_element(&x)) != DJSON_OK)
			return e->result;
	}
	if (r->token != JSON_ERROR)
		check_all(tx);
	return djson_ended(x.r, x.e);
}
