/*
 * A restored table has the keys, indexes, throughput, class and encryption of its source, but not its stream, time to live, recovery, tags
 * and protection.  Source: the API reference, RestoreTableToPointInTime.
 */
#include "op_restore.h"

#include "clock.h"
#include "op_index.h"
#include "op_table_change.h"

struct define {
	struct api_req *q;
	const struct op_table_spec *s;
	struct bytes source;
	uint64_t now_ms;
	bool on_demand;
	struct item_build *b;
	struct buf *err;
};

static void copy(struct item_build *b, struct bytes from, const char *name)
{
	struct value v;

	if (item_get(from, bytes_str(name), &v))
		item_build_name(b, bytes_str(name)), item_build_raw(b, v.raw);
}

static struct op_table_number number(uint64_t v)
{
	return (struct op_table_number){ v > 0, (int64_t)v };
}

/* What was asked for, and the rest as it was. */
static struct op_table_throughput merge(const struct define *d, const struct op_table_throughput *asked, const struct op_table_settings *was)
{
	struct op_table_throughput t = *asked;

	if (!d->on_demand && !t.units_given && was->read > 0) {
		t.units_given = true;
		t.read = number(was->read);
		t.write = number(was->write);
	}
	if (d->on_demand && !t.limits_given) {
		t.max_read = number(was->max_read);
		t.max_write = number(was->max_write);
	}
	return t;
}

static void put_throughput(const struct define *d, const struct op_table_throughput *t)
{
	struct op_table_settings new = op_table_units_new(t, d->on_demand);

	op_table_settings_put_throughput(d->b, &new);
	if (t->warm_given)
		op_table_settings_put_warm(d->b, &new);
	if (new.max_read > 0 || new.max_write > 0)
		op_table_settings_put_limits(d->b, &new);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

static bool has(struct bytes list, struct bytes name)
{
	struct item_iter it = item_iter(list);
	struct value v;

	while (item_next_value(&it, &v))
		if (bytes_eq(v.body, name))
			return true;
	return false;
}

static bool same_projection(const struct op_index_spec *x, struct bytes index)
{
	struct value p, type, list = { .body = ITEM_EMPTY };

	if (!item_get(index, BYTES_LIT("Projection"), &p) || !item_get(p.body, BYTES_LIT("ProjectionType"), &type))
		return false;
	item_get(p.body, BYTES_LIT("NonKeyAttributes"), &list);
	if (list.tag == ITEM_NONE)
		list.body = ITEM_EMPTY;
	if (!bytes_eq(x->projection, type.body) || x->nincluded != item_count(list.body))
		return false;
	for (size_t i = 0; i < op_index_spec_included(x); i++)
		if (!has(list.body, x->included[i]))
			return false;
	return true;
}

static bool same_keys(const struct op_index_spec *x, struct bytes index)
{
	struct value list, v, name, kind;
	struct item_iter it;
	size_t i = 0;

	if (!item_get(index, BYTES_LIT("KeySchema"), &list) || item_count(list.body) != x->schemas)
		return false;
	for (it = item_iter(list.body); item_next_value(&it, &v); i++)
		if (!item_get(v.body, BYTES_LIT("AttributeName"), &name) || !bytes_eq(name.body, x->schema[i].a) ||
		    !item_get(v.body, BYTES_LIT("KeyType"), &kind) || !bytes_eq(kind.body, x->schema[i].b))
			return false;
	return true;
}

static const struct op_index_spec *find(const struct op_index_list *list, struct bytes index)
{
	struct value name;

	for (size_t i = 0; i < list->kept; i++)
		if (item_get(index, BYTES_LIT("IndexName"), &name) && bytes_eq(name.body, list->v[i].name))
			return &list->v[i];
	return NULL;
}

static struct bytes list_of(struct bytes source, const char *name)
{
	struct value v;

	return item_get(source, bytes_str(name), &v) && v.tag == ITEM_L ? v.body : ITEM_EMPTY;
}

/* The source may have more indexes than the request, but no others. */
static void test_known(const struct define *d, const struct op_index_list *asked, const char *name)
{
	struct item_iter it = item_iter(list_of(d->source, name));
	size_t known = 0;
	struct value v;

	while (item_next_value(&it, &v)) {
		const struct op_index_spec *x = find(asked, v.body);

		known += x != NULL && same_keys(x, v.body) && same_projection(x, v.body);
	}
	if (d->err->n == 0 && known != asked->n)
		buf_fmt(d->err, DJSON_PREFIX "The %s provided should match existing secondary indexes", name);
}

static void put_global(const struct define *d, struct bytes index, const struct op_index_spec *asked)
{
	struct op_table_settings was = op_table_settings_of_index(d->source, index, d->now_ms);
	struct op_index_spec x = asked != NULL ? *asked : (struct op_index_spec){ .name = op_recovery_s(index, "IndexName") };

	if (asked == NULL || d->on_demand)
		x.t = merge(d, &x.t, &was);      /* a provisioned index that is named needs its throughput, as in CreateTable */
	if (d->err->n == 0)
		op_index_test_throughput(&x, d->on_demand, d->err);
	item_build_name(d->b, BYTES_LIT("IndexStatus")), item_build_s(d->b, BYTES_LIT("ACTIVE"));
	put_throughput(d, &x.t);
}

static void put_indexes(const struct define *d, const char *name, enum api_member override, const struct op_index_list *asked, bool global)
{
	struct item_iter it = item_iter(list_of(d->source, name));
	bool chosen = d->q->m[override].given, any = false;
	struct value v;

	if (chosen)
		test_known(d, asked, name);
	while (item_next_value(&it, &v)) {
		const struct op_index_spec *x = find(asked, v.body);

		if ((chosen && x == NULL) || bytes_is(op_recovery_s(v.body, "IndexStatus"), "DELETING"))
			continue;
		if (!any)
			item_build_name(d->b, bytes_str(name)), item_build_open(d->b, ITEM_L);
		any = true;
		item_build_open(d->b, ITEM_M);
		copy(d->b, v.body, "IndexName");
		copy(d->b, v.body, "KeySchema");
		copy(d->b, v.body, "Projection");
		if (global)
			put_global(d, v.body, x);
		item_build_close(d->b);
	}
	if (any)
		item_build_close(d->b);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

/* The messages are those of CreateTable. */
static void test_units(const struct define *d, const struct op_table_throughput *t)
{
	if (d->on_demand && t->units_given)
		buf_str(d->err, DJSON_PREFIX "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is "
					     "PAY_PER_REQUEST");
	else if (!d->on_demand && !t->units_given)
		buf_str(d->err, DJSON_PREFIX "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is "
					     "PROVISIONED");
	else
		op_table_units_test(t, BYTES_NONE, d->err);
	if (d->err->n == 0)
		op_table_units_test_limits(t, BYTES_NONE, d->on_demand, false, d->err);
}

static void put_encryption(const struct define *d)
{
	if (!d->q->m[API_SSE_OVERRIDE].given)
		copy(d->b, d->source, "SSEDescription");
	else if (op_table_change_encrypts(d->s))
		op_table_settings_put_sse(d->b, d->s, d->q->region);
}

enum result op_restore_define(struct api_req *q, struct bytes source, struct item_build *b, struct buf *err)
{
	uint64_t now_ms = clock_wall_us() / 1000;
	struct op_table_settings was = op_table_settings_of(source, now_ms);
	struct define d = { .q = q, .s = op_table_spec_of(q), .source = source, .now_ms = now_ms, .b = b, .err = err };
	struct op_table_throughput t;

	d.on_demand = q->m[API_BILLING_OVERRIDE].given ? api_is(q, API_BILLING_OVERRIDE, "PAY_PER_REQUEST") : was.on_demand;
	t = merge(&d, &d.s->t, &was);
	test_units(&d, &t);
	if (err->n == 0)
		op_table_change_test_sse(d.s, err);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("TableName")), item_build_s(b, q->m[API_TARGET_TABLE].s);
	copy(b, source, "AttributeDefinitions");
	copy(b, source, "KeySchema");
	item_build_name(b, BYTES_LIT("BillingMode")), item_build_s(b, bytes_str(d.on_demand ? "PAY_PER_REQUEST" : "PROVISIONED"));
	put_throughput(&d, &t);
	put_indexes(&d, "LocalSecondaryIndexes", API_LOCAL_OVERRIDE, &d.s->local, false);
	put_indexes(&d, "GlobalSecondaryIndexes", API_GLOBAL_OVERRIDE, &d.s->global, true);
	put_encryption(&d);
	copy(b, source, "TableClass");
	item_build_close(b);
	return err->n == 0 ? RESULT_OK : RESULT_INVALID;
}
