/*
 * Translates WHERE into key ranges.  Each condition allows some boxes.  A box has at most one test for each key
 * attribute.  AND intersects boxes, and OR unites them.  What a box cannot express is left out, and then the whole
 * condition filters what is read.  No list has more than PARTIQL_READS_MAX boxes, and each of the at most
 * EXPR_OPERATORS_MAX operators makes one list.  That bounds time and memory.
 *
 * DynamoDB refuses an OR whose branches overlap in a partition, unless WHERE negates a test of the sort key, or has two
 * for one row.  It seems to scan the table then.  ddb answers such branches by one read of their partition.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "expr/expr_lex.h"
#include "expr/expr_prog.h"
#include "partiql/partiql.h"

#define TOO_MANY "Too many decomposed read operations for a given query."
#define OVERLAP "Overlapping conditions with range keys are not supported in where clause"

/* The kinds of tests in a condition. */
enum {
	HAS_HASH = 1,     /* a test of the partition key that a box can express */
	HAS_SORT = 2,     /* the same of the sort key */
	HAS_NOT_SORT = 4, /* NOT over a test of the sort key */
	HAS_OTHER = 8,    /* any other test */
};

struct test {
	enum expr_op op; /* 0: none */
	struct bytes lo, hi;
	uint16_t node;
};

struct box {
	struct test part[KEY_PARTS_MAX];
	bool repeat; /* IN has its value twice, so an earlier box is the same */
};

struct boxes {
	struct box *v;
	size_t n;
	unsigned has;
};

struct planner {
	const struct expr_ast *a;
	const struct key_schema *key;
	struct buf *err;
	bool exact;

	/*
	 * Facts collected from the condition.  They are evaluated at the end, when it is known whether the table is
	 * scanned.
	 */
	bool may_overlap;   /* a test of the sort key is negated, or ANDed with another one */
	bool hash_twice;    /* two tests of the partition key are ANDed, which makes equal boxes of one branch */
	bool closed;        /* two tests bound the sort key from both sides */
	bool covered;       /* a branch without a test of the key covers one that tests the sort key */
	bool branch_filter; /* a branch that has a box has other tests, too */
	bool sort_filter;   /* an OR without a box has NOT over the sort key */
	/* the first value of a wrong type for the partition key */
	struct {
		const struct key_part *part;
		uint8_t tag;
	} misfit;
};

static bool refuse_plan(struct buf *err, const char *text)
{
	buf_str(err, text);
	return false;
}

static struct boxes boxes_new(size_t n)
{
	return (struct boxes){ .v = mem_new(n * sizeof(struct box)), .n = n };
}

/* --- one condition ------------------------------------------------------------------------------------------------ */

/* Which attribute of the key the node is; key->n: none. */
static size_t part_of(const struct planner *p, const struct expr_node *n)
{
	size_t i = 0;

	if (n->kind != EXPR_N_PATH || n->steps != 1)
		return p->key->n;
	while (i < p->key->n && !bytes_eq(p->key->part[i].name, p->a->steps[n->step].name))
		i++;
	return i;
}

static enum expr_op op_of(const struct expr_node *n, bool mirrored)
{
	static const enum expr_op ops[][2] = {
		[EXPR_T_EQ] = { EXPR_OP_EQ, EXPR_OP_EQ }, [EXPR_T_LT] = { EXPR_OP_LT, EXPR_OP_GT },
		[EXPR_T_LE] = { EXPR_OP_LE, EXPR_OP_GE }, [EXPR_T_GT] = { EXPR_OP_GT, EXPR_OP_LT },
		[EXPR_T_GE] = { EXPR_OP_GE, EXPR_OP_LE },
	};

	if (n->kind == EXPR_N_COMPARE)
		return n->op == EXPR_T_NE ? 0 : ops[n->op][mirrored];
	if (n->kind == EXPR_N_BETWEEN)
		return EXPR_OP_BETWEEN;
	if (n->kind == EXPR_N_IN)
		return EXPR_OP_EQ;
	return n->kind == EXPR_N_FUNCTION && bytes_is(n->text, "begins_with") ? EXPR_OP_BEGINS : 0;
}

static bool wrong_type(struct buf *err, const struct key_part *k)
{
	buf_str(err, "Key attribute's data type should match its data type in table's schema: Key ");
	buf_bytes(err, k->name);
	return false;
}

static bool refuse_misfit(const struct planner *p)
{
	uint8_t tag = p->misfit.tag;

	if (tag == ITEM_S || tag == ITEM_N || tag == ITEM_B)
		return wrong_type(p->err, p->misfit.part);
	buf_str(p->err, "Key value must be of type S, N, or B. Key name: ");
	buf_bytes(p->err, p->misfit.part->name);
	buf_fmt(p->err, ", Key type: %s", item_type_name(tag));
	return false;
}

static bool value_fits(struct planner *p, size_t part, struct value v)
{
	const struct key_part *k = &p->key->part[part];
	enum key_result result = key_check(k, v, part >= p->key->hash_n);

	if (v.tag != k->tag)
		return wrong_type(p->err, k);
	if (result == KEY_EMPTY) {
		buf_fmt(p->err,
		        "One or more parameter values are not valid. The AttributeValue for a key attribute cannot "
		        "contain an empty %s "
		        "value. Key: ",
		        v.tag == ITEM_S ? "string" : "binary");
		buf_bytes(p->err, k->name);
		return false;
	}
	return result == KEY_OK || refuse_plan(p->err, key_too_large(part >= p->key->hash_n));
}

/* Does this value for a part of the partition key have another type?  The first such one is noted. */
static bool note_misfit(struct planner *p, size_t part, struct value v)
{
	if (part >= p->key->hash_n || v.tag == p->key->part[part].tag)
		return false;
	if (p->misfit.part == NULL) {
		p->misfit.part = &p->key->part[part];
		p->misfit.tag = v.tag;
	}
	return true;
}

static bool is_mirrored(const struct expr_node *nodes, const struct expr_node *n)
{
	return n->kind == EXPR_N_COMPARE && nodes[n->first].kind == EXPR_N_VALUE;
}

/* The attribute of the key that a test is about; key->n: none. */
static size_t tested_key_part(const struct planner *p, const struct expr_node *n)
{
	return part_of(p, &p->a->nodes[is_mirrored(p->a->nodes, n) ? n->last : n->first]);
}

static bool is_sort(const struct planner *p, size_t part)
{
	return part >= p->key->hash_n && part < p->key->n;
}

/* Does the condition compare the sort key anywhere? */
static bool compares_sort(const struct planner *p, uint16_t node)
{
	const struct expr_node *n = &p->a->nodes[node];

	if (n->kind == EXPR_N_NOT)
		return compares_sort(p, n->first);
	if (n->kind == EXPR_N_AND || n->kind == EXPR_N_OR)
		return compares_sort(p, n->first) || compares_sort(p, n->last);
	return is_sort(p, tested_key_part(p, n)) && (n->kind == EXPR_N_COMPARE || op_of(n, false) != 0);
}

/* The one box of a condition that is left to the filter. */
static bool unbounded_box(struct planner *p, unsigned has, struct boxes *out)
{
	p->exact = false;
	*out = boxes_new(1);
	out->has = has;
	return true;
}

/* The boxes of a test of a key attribute; any other allows everything. */
static bool boxes_of_test(struct planner *p, uint16_t node, struct boxes *out)
{
	const struct expr_node *nodes = p->a->nodes, *n = &nodes[node];
	bool mirrored = is_mirrored(nodes, n), hash;
	size_t part = tested_key_part(p, n);
	uint16_t kid = mirrored ? n->first : nodes[n->first].next;
	enum expr_op op = part < p->key->n ? op_of(n, mirrored) : 0;

	for (uint16_t k = kid, left = n->kids; left > 1 && op != 0; k = nodes[k].next, left--) {
		if (nodes[k].kind != EXPR_N_VALUE || note_misfit(p, part, item_value(nodes[k].to)))
			op = 0;
		else if (!value_fits(p, part, item_value(nodes[k].to)))
			return false;
	}
	hash = part < p->key->hash_n;
	if (hash && n->kind == EXPR_N_IN && n->kids - 1 > PARTIQL_HASHES_MAX)
		return refuse_plan(p->err, TOO_MANY);
	p->may_overlap |= is_sort(p, part) && n->kind == EXPR_N_COMPARE && n->op == EXPR_T_NE;
	if (op == 0 || (hash && op != EXPR_OP_EQ))
		return unbounded_box(p, HAS_OTHER, out);
	*out = boxes_new(n->kind == EXPR_N_IN ? n->kids - 1u : 1);
	out->has = hash ? HAS_HASH : HAS_SORT;
	for (size_t i = 0; i < out->n; i++, kid = nodes[kid].next) {
		out->v[i].part[part] = (struct test){ .op = op,
			                              .lo = nodes[kid].to,
			                              .node = node,
			                              .hi = op == EXPR_OP_BETWEEN ? nodes[n->last].to : nodes[kid].to };
		for (size_t j = 0; j < i && !out->v[i].repeat; j++)
			out->v[i].repeat = bytes_eq(out->v[j].part[part].lo, nodes[kid].to);
	}
	return true;
}

/* --- AND and OR --------------------------------------------------------------------------------------------------- */

static bool is_lower_bound(const struct test *t)
{
	return t->op == EXPR_OP_GT || t->op == EXPR_OP_GE;
}

static bool is_upper_bound(const struct test *t)
{
	return t->op == EXPR_OP_LT || t->op == EXPR_OP_LE;
}

/* One test that allows at least what two of one attribute allow together.  The filter has the rest. */
static struct test narrower(struct planner *p, const struct test *x, const struct test *y)
{
	const struct test *low = is_lower_bound(x) ? x : y, *high = low == x ? y : x;
	bool comparable;

	p->exact = false;
	if (is_lower_bound(low) && is_upper_bound(high)) {
		p->closed = true;
		if (item_value_cmp(item_value(low->lo), item_value(high->lo), &comparable) <= 0)
			return (struct test){ .op = EXPR_OP_BETWEEN, .lo = low->lo, .hi = high->lo };
	}
	return y->op == EXPR_OP_EQ ? *y : *x;
}

static struct box intersect_boxes(struct planner *p, const struct box *x, const struct box *y)
{
	struct box out = *x;

	out.repeat |= y->repeat;
	for (size_t i = 0; i < p->key->n; i++)
		if (y->part[i].op != 0)
			out.part[i] = x->part[i].op != 0 ? narrower(p, &x->part[i], &y->part[i]) : y->part[i];
	return out;
}

static bool intersect(struct planner *p, const struct boxes *x, const struct boxes *y, struct boxes *out)
{
	if (x->n * y->n > PARTIQL_READS_MAX)
		return refuse_plan(p->err, TOO_MANY);
	p->may_overlap |= (x->has & y->has & HAS_SORT) != 0;
	p->hash_twice |= (x->has & y->has & HAS_HASH) != 0;
	*out = boxes_new(x->n * y->n);
	out->has = x->has | y->has;
	for (size_t i = 0; i < out->n; i++)
		out->v[i] = intersect_boxes(p, &x->v[i / y->n], &y->v[i % y->n]);
	return true;
}

/* Is there a box that allows every key? */
static bool has_unbounded_box(const struct planner *p, const struct boxes *b)
{
	for (size_t i = 0; i < b->n; i++) {
		size_t part = 0;

		while (part < p->key->n && b->v[i].part[part].op == 0)
			part++;
		if (part == p->key->n)
			return true;
	}
	return false;
}

static bool unite(struct planner *p, const struct boxes *x, const struct boxes *y, struct boxes *out)
{
	unsigned has = x->has | y->has;

	if (has_unbounded_box(p, x) || has_unbounded_box(p, y)) {
		p->covered |= (has & HAS_SORT) != 0;
		return unbounded_box(p, has, out);
	}
	if (x->n + y->n > PARTIQL_READS_MAX)
		return refuse_plan(p->err, TOO_MANY);
	p->branch_filter |= (has & HAS_OTHER) != 0;
	*out = boxes_new(x->n + y->n);
	out->has = has;
	memcpy(out->v, x->v, x->n * sizeof *x->v);
	memcpy(out->v + x->n, y->v, y->n * sizeof *y->v);
	return true;
}

/*
 * Recurses at most EXPR_OPERATORS_MAX deep.
 *   top  all ancestors of the node are ANDs
 */
static bool collect_boxes(struct planner *p, uint16_t node, bool top, struct boxes *out)
{
	const struct expr_node *n = &p->a->nodes[node];
	struct boxes x = { .v = NULL }, y = { .v = NULL };
	bool and = n->kind == EXPR_N_AND, ok;

	if (n->kind == EXPR_N_NOT) {
		bool sort = compares_sort(p, node);

		p->may_overlap |= sort;
		return unbounded_box(p, sort ? HAS_NOT_SORT : HAS_OTHER, out);
	}
	if (!and&&n->kind != EXPR_N_OR)
		return boxes_of_test(p, node, out);
	ok = collect_boxes(p, n->first, top && and, &x) && collect_boxes(p, n->last, top && and, &y) &&
	     (and? intersect : unite)(p, &x, &y, out);
	p->sort_filter |= ok && top && !and && out->has == (HAS_NOT_SORT | HAS_OTHER);
	free(x.v);
	free(y.v);
	return ok;
}

/*
 * The boxes of WHERE; none if there is no WHERE.  Together with a closed range on the sort key, DynamoDB accepts a
 * partition key of any type, and finds nothing.
 */
static bool boxes_of(struct planner *p, struct boxes *out)
{
	*out = (struct boxes){ .v = NULL };
	if (p->a->root != 0 && !collect_boxes(p, p->a->root, true, out))
		return false;
	return p->misfit.part == NULL || p->closed || refuse_misfit(p);
}

/* --- reads -------------------------------------------------------------------------------------------------------- */

/* Where the rows of the range begin and end within the partition, as bytes; no end: high is empty. */
static void set_span(struct partiql_read *r)
{
	const struct expr_key_condition *c = &r->range;
	struct buf prefix = { 0 }, key = { 0 };
	enum expr_op op = c->range_n > 0 ? c->range[c->range_n - 1].op : EXPR_OP_EQ;

	for (size_t i = 0; i + 1 < c->range_n; i++)
		key_add(&prefix, item_value(c->range[i].lo));
	buf_bytes(&key, buf_view(&prefix));
	if (c->range_n > 0)
		(op == EXPR_OP_BEGINS ? key_add_prefix : key_add)(&key, item_value(c->range[c->range_n - 1].lo));
	if (op == EXPR_OP_LT || op == EXPR_OP_LE)
		buf_bytes(&r->low, buf_view(&prefix));
	else if (op == EXPR_OP_GT)
		key_after(&r->low, buf_view(&key));
	else
		buf_bytes(&r->low, buf_view(&key));
	if (op == EXPR_OP_BETWEEN) {
		buf_set(&key, buf_view(&prefix));
		key_add(&key, item_value(c->range[c->range_n - 1].hi));
	}
	if (op == EXPR_OP_LT)
		buf_bytes(&r->high, buf_view(&key));
	else
		key_after(&r->high, buf_view(op == EXPR_OP_GT || op == EXPR_OP_GE ? &prefix : &key));
	buf_fini(&prefix);
	buf_fini(&key);
}

/* The read of a box that names its partition. */
static void read_of(struct planner *p, const struct box *box, struct partiql_read *r)
{
	size_t i = 0;

	for (; i < p->key->hash_n; i++) {
		r->range.hash[i] = box->part[i].lo;
		key_add(&r->hash, item_value(box->part[i].lo));
	}
	for (bool open = false; i < p->key->n; i++) {
		const struct test *t = &box->part[i];

		if (t->op == 0 || open) {
			p->exact &= t->op == 0;
			open = true;
			continue;
		}
		r->range.range[r->range.range_n].op = t->op;
		r->range.range[r->range.range_n].lo = t->lo;
		r->range.range[r->range.range_n++].hi = t->hi;
		open = t->op != EXPR_OP_EQ;
	}
	r->whole = p->key->hash_n + r->range.range_n == p->key->n &&
	           (r->range.range_n == 0 || r->range.range[r->range.range_n - 1].op == EXPR_OP_EQ);
	set_span(r);
}

static int compare_reads(const void *x, const void *y)
{
	const struct partiql_read *a = x, *b = y;
	int c = bytes_cmp(buf_view(&a->hash), buf_view(&b->hash));

	if (c == 0)
		c = bytes_cmp(buf_view(&a->low), buf_view(&b->low));
	return c != 0 ? c : bytes_cmp(buf_view(&a->high), buf_view(&b->high));
}

static bool same_partition(const struct partiql_read *a, const struct partiql_read *b)
{
	return bytes_eq(buf_view(&a->hash), buf_view(&b->hash));
}

static void read_fini(struct partiql_read *r)
{
	buf_fini(&r->hash);
	buf_fini(&r->low);
	buf_fini(&r->high);
}

/* Do two reads of a partition have rows in common?  b does not begin before a. */
static bool overlap(const struct partiql_read *a, const struct partiql_read *b)
{
	return a->high.n == 0 || bytes_cmp(buf_view(&b->low), buf_view(&a->high)) < 0;
}

/* Make it the read of its whole partition. */
static void widen(struct partiql_read *r)
{
	r->range.range_n = 0;
	r->whole = false;
	buf_clear(&r->low);
	buf_clear(&r->high);
}

/*
 * Add r to the reads of the plan, so that no row is read twice.  r must not sort before them.  Takes ownership of r.
 * False if DynamoDB refuses the overlap.
 */
static bool add_read(struct planner *p, struct partiql_plan *plan, struct partiql_read *r)
{
	struct partiql_read *last = plan->n > 0 ? &plan->read[plan->n - 1] : NULL;
	bool same, sorted = p->key->n > p->key->hash_n;

	if (last == NULL || !same_partition(last, r) || !overlap(last, r)) {
		plan->read[plan->n++] = *r;
		return true;
	}
	same = compare_reads(last, r) == 0;
	read_fini(r);
	if (same)
		return p->may_overlap || p->hash_twice || !p->branch_filter || !sorted;
	for (; plan->n > 1 && same_partition(last - 1, last); plan->n--)
		read_fini(last--);
	widen(last);
	p->exact = false;
	return p->may_overlap;
}

static bool names_partition(const struct planner *p, const struct box *box)
{
	for (size_t i = 0; i < p->key->hash_n; i++)
		if (box->part[i].op != EXPR_OP_EQ)
			return false;
	return true;
}

static bool plan_reads(struct planner *p, const struct boxes *boxes, struct partiql_plan *out)
{
	bool ok = !p->covered || p->may_overlap;
	size_t n = 0;

	for (size_t i = 0; i < boxes->n; i++)
		if (!names_partition(p, &boxes->v[i])) {
			p->exact = false;
			return true; /* a box without a partition key needs a scan */
		}
	if (p->sort_filter) {
		buf_str(p->err,
		        "Filter Expression can only contain non-primary key attributes: Primary key attribute: ");
		buf_bytes(p->err, p->key->part[p->key->hash_n].name);
		return false;
	}
	out->read = mem_new(boxes->n * sizeof *out->read);
	for (size_t i = 0; i < boxes->n; i++)
		if (!boxes->v[i].repeat)
			read_of(p, &boxes->v[i], &out->read[n++]);
	qsort(out->read, n, sizeof *out->read, compare_reads);
	for (size_t i = 0; i < n; i++) /* in place: out->n <= i */
		ok &= add_read(p, out, &out->read[i]);
	return ok || refuse_plan(p->err, OVERLAP);
}

/* --- ORDER BY ----------------------------------------------------------------------------------------------------- */

static void reverse(struct partiql_read *r, size_t n)
{
	for (size_t i = 0; i < n / 2; i++) {
		struct partiql_read t = r[i];

		r[i] = r[n - 1 - i];
		r[n - 1 - i] = t;
	}
}

/* The directions of partitions and of rows in them; false with a message. */
static bool order_directions(const struct partiql *s, const struct key_schema *key, bool several, bool out[2],
                             struct buf *err)
{
	bool given[2] = { false, false };

	for (size_t i = 0; i < s->order_n; i++) {
		size_t part = 0;
		bool row;

		while (part < key->n && !bytes_eq(key->part[part].name, s->order[i].name))
			part++;
		if (part == key->n) {
			buf_str(err, "Variable reference ");
			buf_bytes(err, s->order[i].name);
			return refuse_plan(err, " in ORDER BY clause must be part of the primary key");
		}
		row = part >= key->hash_n;
		if (given[row] && out[row] != s->order[i].descending)
			/* unconfirmed */
			return refuse_plan(err, "All attributes of a key must have the same order in ORDER BY clause.");
		given[row] = true;
		out[row] = s->order[i].descending;
	}
	if (several && given[1] && (!given[0] || !bytes_eq(s->order[0].name, key->part[0].name)))
		return refuse_plan(err, "Must have hash key in ORDER BY clause when more than one hash key condition "
		                        "specified in WHERE clause.");
	if (!given[1])
		out[1] = out[0];
	return true;
}

static bool apply_order(const struct partiql *s, const struct key_schema *key, struct partiql_plan *plan,
                        struct buf *err)
{
	bool descending[2] = { false, false };
	size_t from = 0;

	if (s->order_n == 0)
		return true;
	if (s->where.root == 0)
		return refuse_plan(err, "Must have WHERE clause in the statement when using ORDER BY clause.");
	if (plan->n == 0)
		return refuse_plan(err,
		                   "Must have at least one non-optional hash key condition in WHERE clause when using "
		                   "ORDER BY clause.");
	if (!order_directions(s, key, !same_partition(&plan->read[0], &plan->read[plan->n - 1]), descending, err))
		return false;
	plan->reverse = descending[1];
	if (descending[0])
		reverse(plan->read, plan->n);
	for (size_t i = 1; descending[0] != descending[1] && i <= plan->n; i++)
		if (i == plan->n || !same_partition(&plan->read[from], &plan->read[i])) {
			reverse(plan->read + from, i - from);
			from = i;
		}
	return true;
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

bool partiql_plan(const struct partiql *s, const struct key_schema *key, struct partiql_plan *out, struct buf *err)
{
	struct planner p = { .a = &s->where, .key = key, .err = err, .exact = true };
	struct boxes boxes;
	bool ok;

	*out = (struct partiql_plan){ .read = NULL };
	ok = boxes_of(&p, &boxes) && (boxes.n == 0 || plan_reads(&p, &boxes, out));
	free(boxes.v);
	out->exact = p.exact;
	return ok && apply_order(s, key, out, err);
}

void partiql_plan_fini(struct partiql_plan *plan)
{
	for (size_t i = 0; i < plan->n; i++)
		read_fini(&plan->read[i]);
	free(plan->read);
	*plan = (struct partiql_plan){ .read = NULL };
}

bool partiql_plan_is_get(const struct partiql_plan *plan)
{
	return plan->n == 1 && plan->read[0].whole && plan->exact;
}

/* True if the condition, or one of its conjuncts, has = or IN on this key attribute. */
static bool has_equality(const struct planner *p, uint16_t node, size_t part)
{
	const struct expr_node *nodes = p->a->nodes, *n = &nodes[node];

	if (n->kind == EXPR_N_AND)
		return has_equality(p, n->first, part) || has_equality(p, n->last, part);
	return op_of(n, false) == EXPR_OP_EQ && tested_key_part(p, n) == part &&
	       nodes[is_mirrored(nodes, n) ? n->first : n->last].kind == EXPR_N_VALUE;
}

bool partiql_plan_is_keyed(const struct partiql *s, const struct key_schema *key)
{
	const struct planner p = { .a = &s->where, .key = key };
	bool keyed = s->where.root != 0;

	for (size_t i = 0; keyed && i < key->hash_n; i++)
		keyed = has_equality(&p, s->where.root, i);
	return keyed;
}

/* --- one key ------------------------------------------------------------------------------------------------------ */

static bool is_of_box(uint16_t node, const struct box *box, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (box->part[i].node == node)
			return true;
	return false;
}

/*
 * The condition without the tests that the key has made needless; 0: nothing is left.  Its ANDs are changed in place.
 */
static uint16_t remove_key_tests(struct expr_ast *a, uint16_t node, const struct box *box, size_t n)
{
	struct expr_node *and = &a->nodes[node];
	uint16_t left, right;

	if (and->kind != EXPR_N_AND)
		return is_of_box(node, box, n) ? 0 : node;
	left = remove_key_tests(a, and->first, box, n);
	right = remove_key_tests(a, and->last, box, n);
	if (left == 0 || right == 0)
		return left != 0 ? left : right;
	and->first = left;
	and->last = a->nodes[left].next = right;
	a->nodes[right].next = 0;
	return node;
}

bool partiql_key(struct partiql *s, const struct key_schema *key, struct item_build *b, struct buf *err)
{
	struct planner p = { .a = &s->where, .key = key, .err = err, .exact = true };
	struct boxes boxes;
	bool ok = boxes_of(&p, &boxes), one = boxes.n == 1;

	for (size_t i = 0; ok && one && i < key->n; i++)
		one = boxes.v[0].part[i].op == EXPR_OP_EQ;
	if (ok && !one)
		ok = refuse_plan(err, "Where clause does not contain a mandatory equality on all key attributes");
	if (ok && s->kind == PARTIQL_EXISTS && p.exact)
		ok = refuse_plan(err, "EXISTS() must contain a single item read with additional condition");
	if (ok) {
		item_build_reset(b);
		item_build_item(b);
		for (size_t i = 0; i < key->n; i++) {
			item_build_name(b, key->part[i].name);
			item_build_raw(b, boxes.v[0].part[i].lo);
		}
		item_build_close(b);
		if (s->kind != PARTIQL_UPDATE && s->kind != PARTIQL_EXISTS)
			s->where.root = remove_key_tests(&s->where, s->where.root, &boxes.v[0], key->n);
	}
	free(boxes.v);
	return ok;
}
