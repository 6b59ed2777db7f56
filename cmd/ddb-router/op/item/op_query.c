#include "api/api_answer.h"
#include "api/api_route.h"
#include "api/api_words.h"
#include "op/item/op_query.h"
#include "op/item/op_query_index.h"

#include <assert.h>

const uint16_t op_query_members[] = {
	API_TABLE_NAME | API_REQUIRED,
	API_INDEX_NAME,
	API_SELECT,
	API_ATTRIBUTES_TO_GET,
	API_LIMIT,
	API_CONSISTENT_READ,
	API_KEY_CONDITIONS,
	API_QUERY_FILTER,
	API_CONDITIONAL_OPERATOR,
	API_SCAN_INDEX_FORWARD,
	API_EXCLUSIVE_START_KEY,
	API_RETURN_CONSUMED_CAPACITY,
	API_PROJECTION_EXPRESSION,
	API_FILTER_EXPRESSION,
	API_KEY_CONDITION_EXPRESSION,
	API_EXPRESSION_NAMES,
	API_EXPRESSION_VALUES,
	API_NO_MEMBER,
};

/*
 * Append the prefix, followed by the component if there is one.  With `after`: the first key after all keys that begin
 * so.
 */
static void append_bound(struct buf *out, struct bytes prefix, struct bytes component, bool open, bool after)
{
	struct buf key = { .p = NULL };

	buf_bytes(&key, prefix);
	if (component.n > 0)
		(open ? key_add_prefix : key_add)(&key, item_value(component));
	if (!after)
		buf_bytes(out, buf_view(&key));
	else
		key_after(out, buf_view(&key)); /* such a key exists, because a component starts with a small tag */
	buf_fini(&key);
}

/* Append the prefix that all keys with this partition key share. */
static void append_partition_prefix(const struct op_query_page *p, const struct expr_key_condition *c, struct buf *out)
{
	struct value v[KEY_PARTS_MAX];

	for (size_t i = 0; i < p->key->hash_n; i++)
		v[i] = item_value(c->hash[i]);
	key_begin_all(out, p->q->r->hasher, v, p->key->hash_n);
	if (p->index != NULL && p->index->local)
		buf_u8(out, (uint8_t)(KEY_LOCAL | p->index->id));
}

/* Set the page's range to the keys that the key condition allows. */
static void set_range(struct op_query_page *p, const struct expr_key_condition *c)
{
	struct bytes lo = BYTES_NONE, hi = BYTES_NONE, common;
	struct buf prefix = { .p = NULL };
	enum expr_op op = EXPR_OP_EQ;

	append_partition_prefix(p, c, &prefix);
	p->queried_n = prefix.n - (p->index != NULL && p->index->local); /* without KEY_LOCAL */
	for (size_t i = 0; i + 1 < c->range_n; i++)
		key_add(&prefix, item_value(c->range[i].lo));
	if (c->range_n > 0) {
		op = c->range[c->range_n - 1].op;
		lo = c->range[c->range_n - 1].lo;
		hi = op == EXPR_OP_BETWEEN ? c->range[c->range_n - 1].hi : lo;
	}
	common = buf_view(&prefix);
	if (op == EXPR_OP_LT || op == EXPR_OP_LE)
		append_bound(&p->low, common, BYTES_NONE, false, false);
	else
		append_bound(&p->low, common, lo, op == EXPR_OP_BEGINS, op == EXPR_OP_GT);
	if (op == EXPR_OP_GT || op == EXPR_OP_GE)
		append_bound(&p->high, common, BYTES_NONE, false, true);
	else
		append_bound(&p->high, common, hi, op == EXPR_OP_BEGINS, op != EXPR_OP_LT);
	p->one_row = op == EXPR_OP_EQ && p->key->hash_n + c->range_n == p->key->n;
	buf_fini(&prefix);
}

/* Append the start key, with the query's partition key instead of its own. */
static void rebase_start_key(const struct op_query_page *p, struct bytes prefix, struct buf *out)
{
	struct cur c = cur_of(buf_view(&p->start));

	cur_bytes(&c, KEY_HASH_N);
	for (size_t i = 0; i < p->key->hash_n; i++)
		key_skip(&c);
	if (p->index != NULL && p->index->local)
		cur_u8(&c);
	buf_bytes(out, prefix);
	buf_bytes(out, cur_rest(&c));
}

/* Can this key be the last one of a page of this query, with more pages to come? */
static bool may_end_page(const struct op_query_page *p, struct bytes key)
{
	return bytes_cmp(key, buf_view(&p->low)) >= 0 && bytes_cmp(key, buf_view(&p->high)) < 0 &&
	       (p->one_row || !op_query_page_over(p, key));
}

/*
 * p->start must be a key that this query could have returned.  Returns the error message, or NULL.  As in DynamoDB, the
 * sort key is checked first.  If the query has a condition on the sort key, a start key with another partition key gets
 * the message "can return at most one row".
 */
static const char *start_key_error(const struct op_query_page *p)
{
	bool ranged = p->q->key_condition.range_n > 0, other, fits;
	struct buf prefix = { .p = NULL }, key = { .p = NULL };

	append_partition_prefix(p, &p->q->key_condition, &prefix);
	rebase_start_key(p, buf_view(&prefix), &key);
	other = !bytes_starts(buf_view(&p->start), buf_view(&prefix));
	fits = may_end_page(p, buf_view(&key));
	buf_fini(&prefix);
	buf_fini(&key);
	if (ranged && !fits)
		return "The provided starting key does not match the range key predicate";
	if (other && !ranged)
		return "The provided starting key is outside query boundaries based on provided conditions";
	if (p->key->n == 1)
		return OP_QUERY_INVALID_START;
	return other || p->one_row ? "The query can return at most one row and cannot be restarted" : NULL;
}

static bool check_start_key(struct op_query_page *p)
{
	struct buf why = { .p = NULL };
	bool ok = op_query_page_start(p, &why);
	const char *wrong = ok && p->start.n > 0 ? start_key_error(p) : NULL;

	if (wrong != NULL)
		buf_str(&why, wrong);
	if (why.n > 0)
		api_fail(p->q, RESULT_INVALID, buf_view(&why));
	buf_fini(&why);
	return ok && wrong == NULL;
}

static void run_query(struct op_query_page *p)
{
	struct api_req *q = p->q;

	p->reverse = !api_true(q, API_SCAN_INDEX_FORWARD, true);
	set_range(p, &q->key_condition);
	if (check_start_key(p))
		op_query_page_run(p);
}

static void open_index(struct api_req *q)
{
	op_query_index_open(q, run_query);
}

void op_query(struct api_req *q)
{
	if (q->m[API_LIMIT].given && q->m[API_LIMIT].i < 1) {
		api_refuse(q, RESULT_INVALID,
		           API_ONE_ERROR "Value at 'Limit' failed to satisfy constraint: "
		                         "Member must have value greater than or equal to 1");
		return;
	}
	if (!op_query_page_select(q))
		return;
	if (q->on_outcome == NULL && !q->m[API_KEY_CONDITION_EXPRESSION].given && !q->m[API_KEY_CONDITIONS].given) {
		api_refuse(q, RESULT_INVALID,
		           "Either the KeyConditions or KeyConditionExpression parameter must be "
		           "specified in the request.");
		return;
	}
	api_table(q, open_index);
}
