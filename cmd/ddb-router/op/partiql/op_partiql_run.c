/*
 * Executes one statement.  Its table is found first, because only the key schema tells what WHERE asks for.  If an
 * inner request finds that the table has changed, the table is fetched again, and the statement continues where it was.
 */
#include <stdlib.h>
#include <string.h>

#include "api/api_arn.h"
#include "api/api_namespace.h"
#include "base/clock.h"
#include "base/mem.h"
#include "budget/budget.h"
#include "expr/expr_code.h"
#include "expr/expr_compile.h"
#include "expr/expr_lex.h"
#include "auth/gate.h"
#include "op/item/op_query_index.h"
#include "op/partiql/op_partiql.h"
#include "throttle/throttle.h"

#define RESTARTS_MAX 3
#define FILTER_BYTES_MAX (16u << 20) /* sent for one page; each read of a plan carries the whole condition */
#define SINGLE "Select statements within BatchExecuteStatement must specify the primary key in the where clause."

/* --- lifetime ----------------------------------------------------------------------------------------------------- */

bool op_partiql_parse(struct partiql *s, const struct op_partiql_given *given, struct buf *err)
{
	if (given->invalid.n == 0)
		return partiql_parse(s, given->text, given->value, given->values_n, err);
	*s = (struct partiql){ .kind = PARTIQL_SELECT };
	buf_bytes(err, buf_view(&given->invalid));
	return false;
}

void op_partiql_runs(struct op_partiql *all)
{
	all->run = mem_new(all->n * sizeof *all->run);
	for (size_t i = 0; i < all->n; i++) {
		all->run[i].all = all;
		all->run[i].q = all->q;
		all->run[i].given = &all->given[i];
		item_build_init(&all->run[i].key);
	}
}

static void run_fini(struct op_partiql_run *r)
{
	if (r->refresh_due) /* refused before its key was known */
		route_refresh(r->q->r, r->table, BYTES_NONE);
	route_release(r->table);
	r->q->r->held_bytes -= r->items.n;
	partiql_fini(&r->s);
	partiql_plan_fini(&r->plan);
	item_build_fini(&r->key);
	buf_fini(&r->condition);
	buf_fini(&r->what);
	buf_fini(&r->start);
	buf_fini(&r->text);
	buf_fini(&r->items);
	buf_fini(&r->last_key);
	api_units_fini(&r->units);
}

static void count_down(struct op_partiql *all)
{
	if (--all->pending == 0)
		all->done(all);
}

/* The statement has succeeded, or was refused with this text. */
static void end_statement(struct op_partiql_run *r, enum result result, struct bytes text)
{
	r->result = result;
	buf_bytes(&r->text, text);
	count_down(r->all);
}

static bool refuse_run(struct op_partiql_run *r, const char *text)
{
	buf_str(&r->text, text);
	return false;
}

/* --- programs ----------------------------------------------------------------------------------------------------- */

/* attribute_not_exists(name) */
static uint16_t not_exists_node(struct expr_ast *a, struct bytes name)
{
	uint16_t step = expr_ast_step(a, (struct expr_step){ .name = name }),
		 path = expr_ast_node(a, EXPR_N_PATH, BYTES_NONE), node;

	a->nodes[path].step = step;
	a->nodes[path].steps = 1;
	node = expr_ast_node(a, EXPR_N_FUNCTION, BYTES_LIT("attribute_not_exists"));
	expr_ast_child(a, node, path);
	return node;
}

bool op_partiql_condition(struct partiql *s, const struct key_schema *key, struct buf *out, struct buf *err)
{
	struct expr_ast *a = &s->where;
	struct expr_subst none = { 0 };
	uint16_t rest = a->root;
	const char *why = NULL;

	if (s->kind == PARTIQL_INSERT) {
		a->root = not_exists_node(a, key->part[0].name);
	} else if (s->kind == PARTIQL_DELETE && rest != 0) {
		uint16_t no_item = not_exists_node(a, key->part[0].name);

		a->root = expr_ast_node(a, EXPR_N_OR, BYTES_LIT("OR"));
		a->nodes[rest].next = 0;
		expr_ast_child(a, a->root, no_item);
		expr_ast_child(a, a->root, rest);
	}
	if (a->root != 0)
		why = expr_code_condition(a, &none, out);
	if (why != NULL)
		buf_str(err, why);
	return why == NULL;
}

/* Is an operand of the test, or of a function in it, a path that begins with an attribute that x does not project? */
static bool uses_unprojected(const struct expr_ast *a, const struct expr_node *n, const struct index *x)
{
	if (n->kind == EXPR_N_PATH)
		return !index_projects(x, a->steps[n->step].name);
	for (uint16_t kid = n->first, left = n->kids; left > 0; kid = a->nodes[kid].next, left--)
		if (uses_unprojected(a, &a->nodes[kid], x))
			return true;
	return false;
}

/*
 * A filter must treat attributes that the index does not project as missing.  But a node that fetches whole items would
 * apply the filter to those.  So each test of such an attribute is replaced by its outcome, written as NULL = NULL or
 * NULL <> NULL.
 */
static void hide_unprojected(struct expr_ast *a, uint16_t node, const struct index *x)
{
	static const uint8_t null[] = { ITEM_NULL };
	struct expr_node *n = &a->nodes[node];
	bool holds;

	if (n->kind == EXPR_N_AND || n->kind == EXPR_N_OR || n->kind == EXPR_N_NOT) {
		for (uint16_t kid = n->first, left = n->kids; left > 0; kid = a->nodes[kid].next, left--)
			hide_unprojected(a, kid, x);
		return;
	}
	if (!uses_unprojected(a, n, x))
		return;
	holds = n->kind == EXPR_N_COMPARE ? n->op == EXPR_T_NE : bytes_is(n->text, "attribute_not_exists");
	*n = (struct expr_node){ .kind = EXPR_N_COMPARE, .op = holds ? EXPR_T_EQ : EXPR_T_NE, .next = n->next };
	for (int i = 0; i < 2; i++) {
		uint16_t value = expr_ast_node(a, EXPR_N_VALUE, BYTES_NONE);

		a->nodes[value].to = (struct bytes){ null, sizeof null };
		expr_ast_child(a, node, value);
	}
}

/* Compile the projection or the update. */
static void compile_what(struct op_partiql_run *r)
{
	struct bytes names[EXPR_PROJECTION_NAMES_MAX];
	struct expr_subst none = { 0 };

	if (r->s.what.actions_n == 0)
		return;
	if (r->s.kind == PARTIQL_UPDATE)
		expr_code_update(&r->s.what, &none, &r->what);
	else if (partiql_is_flat(&r->s))
		expr_code_projection(&r->s.what, &none, &r->what);
	else
		expr_projection_of(names, partiql_names(&r->s, names), &r->what);
}

/* --- requests inside ---------------------------------------------------------------------------------------------- */

static void refetch_table(struct op_partiql_run *r);
static void read_next(struct op_partiql_run *r);

static struct api_req *new_inner(struct op_partiql_run *r, const char *op,
                                 void (*on_outcome)(void *arg, const struct api_outcome *o))
{
	struct api_req *q = api_inner(r->q, op, on_outcome, r);

	q->table = route_hold(r->table);
	q->refresh_due = r->refresh_due;
	r->refresh_due = false;
	q->page_bytes = r->read_bytes;
	q->m[API_TABLE_NAME] = (struct api_value){ .given = true, .s = r->table_name };
	q->m[API_RETURN_CONSUMED_CAPACITY] = r->q->m[API_RETURN_CONSUMED_CAPACITY];
	return q;
}

static void set_member(struct api_req *q, enum api_member m, struct bytes s)
{
	q->m[m] = (struct api_value){ .given = true, .s = s };
}

static void set_int_member(struct api_req *q, enum api_member m, int64_t i)
{
	q->m[m] = (struct api_value){ .given = true, .i = i };
}

void op_partiql_add_units(struct api_units *sum, const struct index_set *sum_indexes, const struct api_units *u,
                          const struct index_set *indexes)
{
	sum->table += u->table;
	for (size_t i = 0; u->index != NULL && i < indexes->n; i++)
		api_units_index(sum, sum_indexes, indexes->v[i].id, u->index[i]);
}

static void add_units(struct op_partiql_run *r, const struct api_units *u)
{
	op_partiql_add_units(&r->units, &r->table->indexes, u, &r->table->indexes);
}

/* A SELECT of nested paths must rebuild each item. */
static void add_items(struct op_partiql_run *r, struct bytes items)
{
	bool paths = r->s.kind == PARTIQL_SELECT && !partiql_is_flat(&r->s);
	size_t before = r->items.n;
	struct buf made = { 0 };
	struct cur c = cur_of(items);

	while (paths && c.p < c.end && !c.bad) {
		buf_clear(&made);
		partiql_project(&r->s, cur_lenbytes(&c), &made);
		buf_lenbytes(&r->items, buf_view(&made));
	}
	if (!paths)
		buf_bytes(&r->items, items);
	buf_fini(&made);
	r->q->r->held_bytes += r->items.n - before;
}

/* If the table has changed, fetch it again and repeat the step. */
static void on_inner_refused(struct op_partiql_run *r, const struct api_outcome *o)
{
	if (o->result == RESULT_STALE_SCHEMA && r->restarts++ < RESTARTS_MAX && clock_ms() < r->q->deadline_ms) {
		refetch_table(r);
		return;
	}
	if (o->throttled != NULL)
		throttle_blame(r->q, o->throttled);
	end_statement(r, o->result == RESULT_STALE_SCHEMA ? RESULT_UNAVAILABLE : o->result, o->text);
}

/* --- writes ------------------------------------------------------------------------------------------------------- */

/* A write that fails its condition costs as much as writing the existing item. */
static void condition_failed(struct op_partiql_run *r, const struct api_outcome *o)
{
	struct cur c = cur_of(o->items);

	r->units.table += capacity_write_halves(o->items.n > 0 ? item_size(cur_lenbytes(&c)) : 0);
	if (r->given->return_item)
		add_items(r, o->items);
	if (r->s.kind == PARTIQL_INSERT)
		end_statement(r, RESULT_DUPLICATE_ITEM, BYTES_NONE);
	else
		end_statement(r, o->result, o->text);
}

static void on_written(void *arg, const struct api_outcome *o)
{
	struct op_partiql_run *r = arg;

	if (o->result == RESULT_CONDITION_FAILED) {
		condition_failed(r, o);
	} else if (o->result != RESULT_OK) {
		on_inner_refused(r, o);
	} else {
		add_units(r, o->units);
		add_items(r, o->items);
		end_statement(r, RESULT_OK, BYTES_NONE);
	}
}

/* On failure: false, with the message in r->text. */
static bool prepare_write(struct op_partiql_run *r)
{
	const struct key_schema *key = &r->table->table.key;

	if (r->s.index.p != NULL)
		return refuse_run(r, "This operation is not supported on an index");
	if (r->s.kind != PARTIQL_INSERT &&
	    !(partiql_key(&r->s, key, &r->key, &r->text) && expr_compile_keeps_key(&r->s.what, key, &r->text)))
		return false;
	return op_partiql_condition(&r->s, key, &r->condition, &r->text);
}

struct bytes op_partiql_row(const struct op_partiql_run *r)
{
	return r->s.kind == PARTIQL_INSERT ? r->s.item : item_build_view(&r->key);
}

static void start_write(struct op_partiql_run *r)
{
	bool insert = r->s.kind == PARTIQL_INSERT;
	struct api_req *q;

	q = new_inner(r, insert ? "PutItem" : r->s.kind == PARTIQL_UPDATE ? "UpdateItem" : "DeleteItem", on_written);
	set_member(q, insert ? API_ITEM : API_KEY, op_partiql_row(r));
	if (r->s.returns != NULL)
		set_member(q, API_RETURN_VALUES, bytes_str(r->s.returns));
	/* the cost of a failed condition depends on the existing item */
	if (r->given->return_item || (r->single && api_wants_capacity(r->q)))
		set_member(q, API_RETURN_VALUES_ON_FAILURE, BYTES_LIT("ALL_OLD"));
	q->prog[API_PROG_CONDITION] = buf_view(&r->condition);
	q->prog[API_PROG_UPDATE] = buf_view(&r->what);
	q->op->run(q);
}

/* --- reads -------------------------------------------------------------------------------------------------------- */

static bool is_full(const struct op_partiql_run *r)
{
	return (r->limit > 0 && r->looked_at >= r->limit) || r->read_bytes >= API_PAGE_BYTES_MAX ||
	       r->filter_bytes >= FILTER_BYTES_MAX || !budget_may_hold(r->q->r, r->items.n, 0) || http_gone(r->q->http);
}

/*
 * True if the previous page has read all rows of this key of a local index.  DynamoDB then continues with the next key,
 * and charges only for that.
 */
static bool was_exhausted(const struct op_partiql_run *r, const struct api_outcome *o)
{
	const struct index *x = r->s.index.p != NULL ? index_set_find(&r->table->indexes, r->s.index) : NULL;

	return x != NULL && x->local && r->start.n > 0 && o->looked_at == 0 && r->at + 1 < r->plan.n &&
	       r->plan.read[r->at].whole;
}

static void on_read(void *arg, const struct api_outcome *o)
{
	struct op_partiql_run *r = arg;

	if (o->result != RESULT_OK) {
		on_inner_refused(r, o);
		return;
	}
	if (!was_exhausted(r, o))
		add_units(r, o->units);
	if (r->single) {
		budget_measure(r->table, o->items.n);
		if (!budget_may_hold(r->q->r, 0, o->items.n * r->all->n)) { /* as if all items were like this */
			end_statement(r, RESULT_OVERLOADED, BYTES_LIT(BUDGET_SHORT));
			return;
		}
	}
	add_items(r, o->items);
	add_items(r, o->more);
	r->looked_at += o->looked_at;
	r->read_bytes += o->read_bytes;
	/* fetched items are larger than the rows that were read */
	if (r->s.index.p != NULL && r->read_bytes < r->items.n)
		r->read_bytes = r->items.n;
	r->filter_bytes += r->condition.n;
	if (o->last_key.n > 0)
		buf_set(&r->last_key, o->last_key);
	buf_set(&r->start, o->unfinished ? o->last_key : BYTES_NONE);
	r->at += !o->unfinished;
	r->unfinished = o->unfinished || (r->at < r->plan.n && is_full(r));
	if (r->unfinished || r->at >= r->plan.n)
		end_statement(r, RESULT_OK, BYTES_NONE);
	else
		read_next(r);
}

static void build_key(struct op_partiql_run *r, const struct partiql_read *read)
{
	const struct key_schema *key = &r->table->table.key;

	item_build_reset(&r->key);
	item_build_item(&r->key);
	for (size_t i = 0; i < key->n; i++) {
		item_build_name(&r->key, key->part[i].name);
		item_build_raw(&r->key, i < key->hash_n ? read->range.hash[i] : read->range.range[i - key->hash_n].lo);
	}
	item_build_close(&r->key);
}

static void start_get(struct op_partiql_run *r, const struct partiql_read *read)
{
	struct api_req *q = new_inner(r, "GetItem", on_read);

	build_key(r, read);
	set_member(q, API_KEY, item_build_view(&r->key));
	set_int_member(q, API_CONSISTENT_READ, r->given->consistent);
	q->prog[API_PROG_PROJECTION] = buf_view(&r->what);
	q->op->run(q);
}

/* Start the next read of the plan, or a scan if the plan has none. */
static void read_next(struct op_partiql_run *r)
{
	const struct partiql_read *read = r->plan.n > 0 ? &r->plan.read[r->at] : NULL;
	struct api_req *q;

	if (read != NULL && read->whole && r->plan.exact && r->s.index.p == NULL) {
		start_get(r, read);
		return;
	}
	q = new_inner(r, read != NULL ? "Query" : "Scan", on_read);
	if (read != NULL)
		q->key_condition = read->range;
	if (r->s.index.p != NULL)
		set_member(q, API_INDEX_NAME, r->s.index);
	if (r->start.n > 0)
		set_member(q, API_EXCLUSIVE_START_KEY, buf_view(&r->start));
	if (r->limit > 0)
		set_int_member(q, API_LIMIT, r->limit - r->looked_at);
	set_int_member(q, API_SCAN_INDEX_FORWARD, !r->plan.reverse);
	set_int_member(q, API_CONSISTENT_READ, r->given->consistent);
	q->prog[API_PROG_FILTER] = buf_view(&r->condition);
	q->prog[API_PROG_PROJECTION] = buf_view(&r->what);
	q->op->run(q);
}

/* x: the index that is read, or NULL.  On failure: false, with the message in r->text. */
static bool prepare_read(struct op_partiql_run *r, const struct index *x)
{
	struct key_schema key = x != NULL ? x->key : r->table->table.key;
	struct expr_subst none = { 0 };
	const char *why;
	bool keyed;

	if (x == NULL && r->s.index.p != NULL)
		return refuse_run(r, "The table does not have the specified index");
	if (x != NULL && x->dimensions > 0) /* DynamoDB says Scan for every statement, and has no full stop here */
		return refuse_run(r, "Scan" OP_QUERY_VECTOR_INDEX);
	if (x != NULL)
		key.n = x->own;
	if (!partiql_plan(&r->s, &key, &r->plan, &r->text))
		return false;
	if (r->single && (x != NULL || !partiql_plan_is_get(&r->plan)))
		return refuse_run(r, SINGLE);
	if (x != NULL && !x->local && r->given->consistent)
		return refuse_run(r, "Strongly consistent read is not supported on Global Secondary Indexes");
	if (r->at > 0 && r->at >= r->plan.n)
		return refuse_run(r, "Invalid NextToken");
	if (r->single)
		build_key(r, &r->plan.read[0]);
	if (r->plan.exact)
		return true;
	keyed = x != NULL && partiql_plan_is_keyed(&r->s, &key);
	if (x != NULL && x->local && !keyed)
		hide_unprojected(&r->s.where, r->s.where.root, x);
	why = expr_code_condition(&r->s.where, &none, &r->condition);
	if (why != NULL)
		return refuse_run(r, why);
	return !keyed || op_query_index_projects(x, buf_view(&r->condition), &r->text);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

static void execute(struct op_partiql_run *r)
{
	if (r->s.kind == PARTIQL_SELECT)
		read_next(r);
	else
		start_write(r);
}

static void plan_statement(struct op_partiql_run *r)
{
	bool on_index = r->s.kind == PARTIQL_SELECT && r->s.index.p != NULL, ok;
	const struct index *x = on_index ? index_set_find(&r->table->indexes, r->s.index) : NULL;

	if (x != NULL && x->status == INDEX_DELETING)
		x = NULL;
	if (on_index && x == NULL && r->refresh_due) { /* the cache may be outdated */
		refetch_table(r);
		return;
	}
	buf_clear(&r->condition);
	buf_clear(&r->what);
	if (r->s.kind == PARTIQL_EXISTS)
		ok = refuse_run(r, "EXISTS can only be used in ExecuteTransaction"); /* unconfirmed */
	else
		ok = r->s.kind == PARTIQL_SELECT ? prepare_read(r, x) : prepare_write(r);
	if (ok)
		compile_what(r);
	if (ok && r->all->started)
		execute(r);
	else
		end_statement(r, ok ? RESULT_OK : RESULT_INVALID, BYTES_NONE);
}

static void use_table(struct op_partiql_run *r, struct route_table *t)
{
	if (gate_use(r->q, t) != RESULT_OK || r->given->refusal.n > 0) {
		r->refresh_due = false;
		end_statement(r, RESULT_ACCESS_DENIED, buf_view(&r->given->refusal));
		return;
	}
	r->table = route_hold(t);
	api_count_table(r->q, t);
	plan_statement(r);
}

static void on_table_fetched(void *arg, enum result result, struct route_table *t)
{
	struct op_partiql_run *r = arg;

	if (result == RESULT_OK && !route_serves(t))
		result = RESULT_NO_TABLE;
	if (result == RESULT_OK)
		use_table(r, t);
	else
		end_statement(r, result, BYTES_NONE);
}

/* Fetch the table from memds, and discard the plan for the old definition. */
static void refetch_table(struct op_partiql_run *r)
{
	struct buf err = { 0 };

	for (size_t i = 0; r->units.index != NULL && i < r->table->indexes.n; i++)
		r->units.table += r->units.index[i]; /* the new definition may have other indexes */
	api_units_fini(&r->units);
	route_release(r->table);
	r->table = NULL;
	r->refresh_due = false;
	partiql_plan_fini(&r->plan);
	partiql_fini(&r->s);
	op_partiql_parse(&r->s, r->given, &err); /* cannot fail: it was parsed before */
	buf_fini(&err);
	r->table_name = api_table_name(r->s.table);
	api_namespace_fetch(r->q, r->table_name, BYTES_NONE, on_table_fetched, r);
}

static void prepare(struct op_partiql_run *r)
{
	struct route_table *t;
	enum result result;

	if (r->given->refusal.n > 0) {
		end_statement(r, RESULT_ACCESS_DENIED, buf_view(&r->given->refusal));
		return;
	}
	if (!op_partiql_parse(&r->s, r->given, &r->text)) {
		end_statement(r, RESULT_INVALID, BYTES_NONE);
		return;
	}
	result = api_arn_table(r->s.table, r->q->op->name, api_arn_accepted(r->q), &r->text);
	if (result != RESULT_OK) {
		end_statement(r, result, BYTES_NONE);
		return;
	}
	r->table_name = api_table_name(r->s.table);
	t = table_name_like(r->table_name) ? api_namespace_cached(r->q, r->table_name) : NULL;
	if (t == NULL && !table_name_like(r->table_name)) {
		end_statement(r, RESULT_NO_TABLE, BYTES_NONE);
	} else if (t == NULL || !route_serves(t)) {
		api_namespace_fetch(r->q, r->table_name, BYTES_NONE, on_table_fetched, r);
	} else {
		r->refresh_due = true;
		use_table(r, t);
	}
}

/* The loop counts as pending, too, because statements may end while it runs. */
static void run_phase(struct op_partiql *all, void (*begin)(struct op_partiql_run *r),
                      void (*done)(struct op_partiql *all))
{
	all->done = done;
	all->pending = 1;
	for (struct op_partiql_run *r = all->run; r < all->run + all->n; r++)
		if (r->result == RESULT_OK) {
			all->pending++;
			begin(r);
		}
	count_down(all);
}

void op_partiql_prepare(struct op_partiql *all, void (*done)(struct op_partiql *all))
{
	run_phase(all, prepare, done);
}

static void on_admitted(struct api_req *q)
{
	struct op_partiql *all = q->own;

	all->started = true;
	run_phase(all, execute, all->done);
}

void op_partiql_start(struct op_partiql *all, void (*done)(struct op_partiql *all))
{
	const struct route_table *last = NULL;
	bool writes = false, returns = false;
	size_t expected = 0, each = 0;

	for (const struct op_partiql_run *r = all->run; r < all->run + all->n; r++) {
		if (r->result != RESULT_OK)
			continue;
		if (r->s.kind != PARTIQL_SELECT) {
			writes = true;
			returns |= r->s.returns != NULL;
		} else if (r->single) {
			each = r->table == last ? each : budget_item_bytes(r->table);
			last = r->table;
			expected += each;
		}
	}
	http_msg(all->q->http)->repeatable = !writes;
	all->done = done;
	if (!returns || budget_admits_write(all->q))
		budget_enter(all->q, expected, on_admitted);
}

void op_partiql_runs_free(struct op_partiql *all)
{
	for (size_t i = 0; all->run != NULL && i < all->n; i++)
		run_fini(&all->run[i]);
	free(all->run);
}
