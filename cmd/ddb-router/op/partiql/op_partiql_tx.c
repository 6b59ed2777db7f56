/*
 * ExecuteTransaction: each statement is an item of an op_tx.  Its key and its programs are made when the table is
 * known, and again if that changes meanwhile.
 */
#include "api/api_answer.h"
#include "api/api_arn.h"
#include "api/api_key.h"
#include "expr/expr_code.h"
#include "expr/expr_compile.h"
#include "op/partiql/op_partiql.h"
#include "op/tx/op_tx.h"

/* For all statements together.  A program may repeat a long name, so the request's size does not bound it. */
#define PROGRAMS_BYTES_MAX (2 * (size_t)LEDGER_TX_BYTES_MAX)
#define TOO_LARGE "Transaction request size cannot exceed %u bytes"

const uint16_t op_partiql_tx_members[] = {
	API_TRANSACT_STATEMENTS | API_REQUIRED,
	API_CLIENT_REQUEST_TOKEN,
	API_RETURN_CONSUMED_CAPACITY,
	API_NO_MEMBER,
};

static const uint8_t kinds[] = {
	[PARTIQL_SELECT] = OP_TX_GET,     [PARTIQL_EXISTS] = MSG_OP_CHECK,  [PARTIQL_INSERT] = MSG_OP_PUT,
	[PARTIQL_UPDATE] = MSG_OP_UPDATE, [PARTIQL_DELETE] = MSG_OP_DELETE,
};

static const struct op_partiql_given *given_of(const struct op_tx *tx, const struct op_tx_item *i)
{
	const struct op_partiql *all = tx->statements_arg;

	return &all->given[i - tx->item];
}

static void begin_tx_error(const struct op_tx *tx, const struct op_tx_item *i, struct buf *err)
{
	buf_fmt(err, "Validation failed in TransactStatements[%zu]: ", (size_t)(i - tx->item));
}

/* --- when the table is known -------------------------------------------------------------------------------------- */

static bool refuse_tx(struct buf *err, const char *text)
{
	buf_str(err, text);
	return false;
}

static bool is_get(const struct partiql *s, const struct key_schema *key, struct buf *err)
{
	struct partiql_plan plan;
	bool ok = partiql_plan(s, key, &plan, err);

	if (ok && !partiql_plan_is_get(&plan))
		ok = refuse_tx(err, "Select statements within ExecuteTransaction must specify the primary key in the "
		                    "where clause.");
	partiql_plan_fini(&plan);
	return ok;
}

/* Make the item's row and programs.  A SELECT has no program, because its item is read whole. */
static bool resolve(struct op_tx *tx, struct op_tx_item *i, struct partiql *s, struct buf *err)
{
	const struct route_table *t = i->table->lookup.route;
	struct bytes row = s->item;
	struct expr_subst none = { 0 };

	if (s->index.p != NULL && s->kind == PARTIQL_SELECT && index_set_find(&t->indexes, s->index) == NULL)
		return refuse_tx(err, "The table does not have the specified index");
	if (s->index.p != NULL && (s->kind == PARTIQL_SELECT || s->kind == PARTIQL_EXISTS))
		return refuse_tx(err, "Reads on indices are not supported within transactions.");
	if (s->index.p != NULL)
		return refuse_tx(err, "This operation is not supported on an index");
	if (s->kind == PARTIQL_SELECT && !is_get(s, &t->table.key, err))
		return false;
	if (s->kind == PARTIQL_INSERT) {
		if (item_size(row) > ITEM_BYTES_MAX)
			return refuse_tx(err, ITEM_TOO_LARGE);
	} else {
		if (!partiql_key(s, &t->table.key, &tx->q->item, err))
			return false;
		row = item_build_view(&tx->q->item);
	}
	if (s->kind != PARTIQL_SELECT && !op_partiql_condition(s, &t->table.key, &i->condition_program, err))
		return false;
	if (s->kind == PARTIQL_UPDATE) {
		if (!expr_compile_keeps_key(&s->what, &t->table.key, err))
			return false;
		expr_code_update(&s->what, &none, &i->program);
		if (!api_key_scalars(t, buf_view(&i->program), EXPR_KIND_UPDATE, err))
			return false;
	}
	i->item_at = tx->items.n;
	i->item_n = row.n;
	buf_bytes(&tx->items, row);
	return true;
}

/*
 * Do the programs up to those of this item fit into a message to a node?  On failure: false, with the message in err.
 */
static bool programs_fit(const struct op_tx *tx, const struct op_tx_item *last, struct buf *err)
{
	size_t bytes = 0;

	for (const struct op_tx_item *i = tx->item; i <= last; i++)
		bytes += i->program.n + i->condition_program.n;
	if (bytes > PROGRAMS_BYTES_MAX)
		buf_fmt(err, TOO_LARGE, LEDGER_TX_BYTES_MAX);
	return bytes <= PROGRAMS_BYTES_MAX;
}

static bool on_table_found(struct op_tx *tx, struct op_tx_item *i, struct buf *err)
{
	struct partiql s;
	bool ok;

	if (i == tx->item)
		buf_clear(&tx->items);
	buf_clear(&i->program);
	buf_clear(&i->condition_program);
	buf_clear(err);
	begin_tx_error(tx, i, err);
	ok = op_partiql_parse(&s, given_of(tx, i), err) && resolve(tx, i, &s, err);
	partiql_fini(&s);
	if (!ok)
		return false;
	buf_clear(err);
	return programs_fit(tx, i, err);
}

/* --- what a SELECT shows ------------------------------------------------------------------------------------------ */

static void project_item(struct op_tx *tx, struct op_tx_item *i)
{
	struct buf text = { 0 }, made = { 0 };
	struct partiql s;

	op_partiql_parse(&s, given_of(tx, i), &text);
	if (s.what.actions_n > 0) {
		partiql_project(&s, i->got, &made);
		i->found = op_tx_keep(tx, i, buf_view(&made));
	}
	partiql_fini(&s);
	buf_fini(&text);
	buf_fini(&made);
}

static const struct op_tx_statements statements = { .found = on_table_found,
	                                            .show = project_item,
	                                            .free = op_partiql_free };

/* --- the request -------------------------------------------------------------------------------------------------- */

/* Make the item of a statement; on failure false, with the message in err. */
static bool add_tx_statement(struct op_tx *tx, const struct op_partiql_given *given, struct buf *err)
{
	struct op_tx_item *i = op_tx_add(tx, OP_TX_GET);
	struct partiql s;
	bool ok;

	begin_tx_error(tx, i, err);
	ok = op_partiql_parse(&s, given, err) &&
	     api_arn_table(s.table, tx->q->op->name, api_arn_accepted(tx->q), err) == RESULT_OK;
	if (ok && s.returns != NULL)
		ok = refuse_tx(err, "RETURNING is not supported in transactions"); /* unconfirmed */
	if (ok) {
		buf_clear(err);
		i->kind = kinds[s.kind];
		i->insert = s.kind == PARTIQL_INSERT;
		i->return_item = given->return_item;
		/* The name may have been unquoted into memory of s, so copy it. */
		buf_bytes(&i->values, api_table_name(s.table));
		i->table_name = buf_view(&i->values);
		tx->bytes += given->text.n + given->bytes.n;
	}
	partiql_fini(&s);
	return ok;
}

void op_partiql_tx(struct api_req *q)
{
	struct op_partiql *all = q->own;
	struct op_tx *tx;
	size_t reads = 0;
	bool hidden = false; /* a name that no user's table can have, such as "#ledger" */

	q->own_free = NULL; /* the transaction frees it */
	tx = op_tx_new(q);
	tx->statements = &statements;
	tx->statements_arg = all;
	for (size_t i = 0; i < all->n; i++)
		if (all->given[i].invalid.n > 0) { /* DynamoDB does not say whose parameter it is */
			api_fail(q, RESULT_INVALID, buf_view(&all->given[i].invalid));
			return;
		}
	buf_clear(&q->failed);
	for (size_t i = 0; i < all->n; i++) {
		if (!add_tx_statement(tx, &all->given[i], &q->failed)) {
			api_fail(q, RESULT_INVALID, buf_view(&q->failed));
			return;
		}
		reads += tx->item[i].kind == OP_TX_GET;
		hidden |= !table_name_like(tx->item[i].table_name);
	}
	http_msg(q->http)->repeatable = reads > 0;
	if (reads > 0 && reads < tx->nitems) /* unconfirmed */
		api_refuse(q, RESULT_INVALID,
		           "A transaction must consist of either read statements or write statements");
	else if (tx->bytes > LEDGER_TX_BYTES_MAX)
		api_refuse(q, RESULT_INVALID, TOO_LARGE, LEDGER_TX_BYTES_MAX);
	else if (hidden)
		api_refuse(q, RESULT_NO_TABLE, NULL);
	else if (reads > 0)
		op_tx_get(q);
	else
		op_tx_write(q);
}
