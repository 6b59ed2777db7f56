/*
 * A restored table has the keys, indexes, throughput and encryption of its source, but not its class, stream, time to
 * live, recovery, tags and protection.  Source: the API reference, RestoreTableToPointInTime.
 */
#include "op/backup/op_restore.h"

#include "base/clock.h"
#include "data/attr.h"
#include "op/table/op_index.h"
#include "op/table/op_table_change.h"
#include "op/table/op_vector.h"

struct define {
	struct api_req *q;
	const struct op_table_spec *s;
	struct bytes source;
	uint64_t now_ms;
	bool on_demand;
	struct item_build *b;
	struct buf *err;
};

static struct op_table_number number(uint64_t v)
{
	return (struct op_table_number){ v > 0, (int64_t)v };
}

/* The requested throughput, with the source's values for what the request leaves out. */
static struct op_table_throughput merge_throughput(const struct define *d, const struct op_table_throughput *asked,
                                                   const struct op_table_settings *was)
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

static void put_throughput(const struct define *d, const struct op_table_throughput *t,
                           const struct op_table_settings *was)
{
	struct op_table_settings new = op_table_units_new(t, d->on_demand);

	op_table_settings_put_throughput(d->b, &new);
	if (t->warm_given || op_table_units_keep_warm(&new, was))
		op_table_settings_put_warm(d->b, &new);
	if (new.max_read > 0 || new.max_write > 0)
		op_table_settings_put_limits(d->b, &new);
}

/* --- indexes ------------------------------------------------------------------------------------------------------ */

static bool list_has(struct bytes list, struct bytes name)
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
		if (!list_has(list.body, x->included[i]))
			return false;
	return true;
}

static bool same_keys(const struct op_index_spec *x, struct bytes index)
{
	struct value list, v, name, kind;
	struct item_iter it;
	size_t i = 0;

	if (x->vector)
		return op_vector_same(x, index);
	if (!item_get(index, BYTES_LIT("KeySchema"), &list) || item_count(list.body) != x->schemas)
		return false;
	for (it = item_iter(list.body); item_next_value(&it, &v); i++)
		if (!item_get(v.body, BYTES_LIT("AttributeName"), &name) || !bytes_eq(name.body, x->schema[i].a) ||
		    !item_get(v.body, BYTES_LIT("KeyType"), &kind) || !bytes_eq(kind.body, x->schema[i].b))
			return false;
	return true;
}

static struct bytes list_of(struct bytes source, const char *name)
{
	struct value v;

	return item_get(source, bytes_str(name), &v) && v.tag == ITEM_L ? v.body : ITEM_EMPTY;
}

/* The source's index with the keys and the projection of x, even if its name differs.  Empty: there is none. */
static struct bytes source_index(struct bytes list, const struct op_index_spec *x)
{
	struct item_iter it = item_iter(list);
	struct bytes found = BYTES_NONE;
	struct value v;

	while (item_next_value(&it, &v))
		if (same_keys(x, v.body) && same_projection(x, v.body) &&
		    (found.n == 0 || bytes_eq(attr_string(v.body, "IndexName"), x->name)))
			found = v.body;
	return found;
}

/* How many indexes of the request have this name. */
static size_t count_named(const struct op_table_spec *s, struct bytes name)
{
	size_t n = 0;

	for (size_t i = 0; i < s->global.kept; i++)
		n += bytes_eq(s->global.v[i].name, name);
	for (size_t i = 0; i < s->local.kept; i++)
		n += bytes_eq(s->local.v[i].name, name);
	for (size_t i = 0; i < s->vectors.kept; i++)
		n += bytes_eq(s->vectors.v[i].name, name);
	return n;
}

/* Does the new table get an index of this name from a list of the source that is not overridden? */
static bool is_inherited(const struct define *d, const char *list, enum api_member override, struct bytes name)
{
	struct item_iter it = item_iter(list_of(d->source, list));
	struct value v;

	while (!d->q->m[override].given && item_next_value(&it, &v))
		if (bytes_eq(attr_string(v.body, "IndexName"), name))
			return true;
	return false;
}

/* The request may drop indexes of the source, but may not add any. */
static void check_overrides(const struct define *d, const struct op_index_list *asked, const char *name)
{
	struct bytes list = list_of(d->source, name);
	bool known = asked->n == asked->kept && asked->n <= item_count(list);

	for (size_t i = 0; i < asked->kept; i++)
		known &= source_index(list, &asked->v[i]).n > 0;
	if (d->err->n == 0 && !known)
		buf_fmt(d->err, DJSON_PREFIX "The %s provided should match existing secondary indexes", name);
	for (size_t i = 0; i < asked->kept && d->err->n == 0; i++) {
		struct bytes x = asked->v[i].name;

		if (count_named(d->s, x) > 1 || is_inherited(d, "LocalSecondaryIndexes", API_LOCAL_OVERRIDE, x) ||
		    is_inherited(d, "GlobalSecondaryIndexes", API_GLOBAL_OVERRIDE, x) ||
		    is_inherited(d, "VectorIndexes", API_VECTOR_OVERRIDE, x))
			buf_fmt(d->err, DJSON_PREFIX "Duplicate index name: %.*s", BYTES_ARG(x));
	}
}

static void put_global(const struct define *d, struct bytes index, const struct op_index_spec *asked)
{
	struct op_table_settings was = op_table_settings_of_index(d->source, index, d->now_ms);
	struct op_index_spec x = asked != NULL ? *asked
	                                       : (struct op_index_spec){ .name = attr_string(index, "IndexName") };

	if (asked == NULL || d->on_demand)
		/* a provisioned index that is named needs its throughput, as in CreateTable */
		x.t = merge_throughput(d, &x.t, &was);
	if (d->err->n == 0)
		op_index_validate_throughput(&x, d->on_demand, d->err);
	attr_put_str(d->b, "IndexStatus", "ACTIVE");
	put_throughput(d, &x.t, &was);
}

static void put_vector(const struct define *d, struct bytes index)
{
	static const char *const members[] = { INDEX_VECTOR_MEMBERS };

	if (d->err->n == 0)
		op_vector_validate_count(1, d->on_demand, d->err);
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		attr_copy(d->b, index, members[i]);
	attr_put_str(d->b, "IndexStatus", "ACTIVE");
}

/* asked: NULL if the index stays as it is. */
static void put_index(const struct define *d, struct bytes index, const struct op_index_spec *asked,
                      enum api_member override)
{
	item_build_open(d->b, ITEM_M);
	attr_put_s(d->b, "IndexName", asked != NULL ? asked->name : attr_string(index, "IndexName"));
	attr_copy(d->b, index, "KeySchema");
	attr_copy(d->b, index, "Projection");
	if (override == API_GLOBAL_OVERRIDE)
		put_global(d, index, asked);
	else if (override == API_VECTOR_OVERRIDE)
		put_vector(d, index);
	item_build_close(d->b);
}

static void put_indexes(const struct define *d, const char *name, enum api_member override,
                        const struct op_index_list *asked)
{
	struct bytes list = list_of(d->source, name);
	struct item_iter it = item_iter(list);
	bool chosen = d->q->m[override].given, any = false;
	struct value v;

	if (chosen)
		check_overrides(d, asked, name);
	for (size_t i = 0; d->err->n == 0 && (chosen ? i < asked->kept : item_next_value(&it, &v)); i++) {
		struct bytes index = chosen ? source_index(list, &asked->v[i]) : v.body;

		if (!chosen && bytes_is(attr_string(index, "IndexStatus"), "DELETING"))
			continue;
		if (!any)
			attr_put_open(d->b, name, ITEM_L);
		any = true;
		put_index(d, index, chosen ? &asked->v[i] : NULL, override);
	}
	if (any)
		item_build_close(d->b);
}

/* --- the table ---------------------------------------------------------------------------------------------------- */

/* The messages are those of CreateTable. */
static void check_units(const struct define *d, const struct op_table_throughput *t)
{
	if (d->on_demand && t->units_given)
		buf_str(d->err, DJSON_PREFIX
		        "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is "
		        "PAY_PER_REQUEST");
	else if (!d->on_demand && !t->units_given)
		buf_str(d->err, DJSON_PREFIX
		        "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is "
		        "PROVISIONED");
	else
		op_table_units_validate(t, BYTES_NONE, d->err);
	if (d->err->n == 0)
		op_table_units_validate_limits(t, BYTES_NONE, d->on_demand, false, d->err);
}

static void put_encryption(const struct define *d)
{
	if (!d->q->m[API_SSE_OVERRIDE].given)
		attr_copy(d->b, d->source, "SSEDescription");
	else if (op_table_change_encrypts(d->s))
		op_table_settings_put_sse(d->b, d->s, api_arn_own(d->q));
}

enum result op_restore_define(struct api_req *q, struct bytes source, struct item_build *b, struct buf *err)
{
	uint64_t now_ms = clock_wall_us() / 1000;
	struct op_table_settings was = op_table_settings_of(source, now_ms);
	struct define d = { .q = q, .s = op_table_spec_of(q), .source = source, .now_ms = now_ms, .b = b, .err = err };
	struct op_table_throughput t;

	d.on_demand = q->m[API_BILLING_OVERRIDE].given ? api_is(q, API_BILLING_OVERRIDE, "PAY_PER_REQUEST")
	                                               : was.on_demand;
	t = merge_throughput(&d, &d.s->t, &was);
	check_units(&d, &t);
	if (err->n == 0)
		op_table_change_validate_sse(d.s, err);
	item_build_item(b);
	attr_put_s(b, "TableName", q->m[API_TARGET_TABLE].s);
	attr_copy(b, source, "AttributeDefinitions");
	attr_copy(b, source, "KeySchema");
	table_put_billing(b, d.on_demand);
	put_throughput(&d, &t, &was);
	put_indexes(&d, "LocalSecondaryIndexes", API_LOCAL_OVERRIDE, &d.s->local);
	put_indexes(&d, "GlobalSecondaryIndexes", API_GLOBAL_OVERRIDE, &d.s->global);
	put_indexes(&d, "VectorIndexes", API_VECTOR_OVERRIDE, &d.s->vectors);
	put_encryption(&d);
	item_build_close(b);
	return err->n == 0 ? RESULT_OK : RESULT_INVALID;
}
