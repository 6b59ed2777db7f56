#include "op/table/op_replica_spec.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/api_validate.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/table/op_table_units.h"

#define PREFIX_MAX 100 /* "replicaUpdates.1.member.create.globalSecondaryIndexes.1.member" */

static size_t indexes_kept(const struct op_replica_spec *x)
{
	return x->indexes < INDEX_GLOBAL_MAX ? x->indexes : INDEX_GLOBAL_MAX;
}

void op_replica_spec_free(struct op_replica_list *list)
{
	free(list->v);
	*list = (struct op_replica_list){ .v = NULL };
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static enum djson_result read_indexes(struct json_read *r, void *to, struct djson_error *e)
{
	struct op_replica_spec *x = to;

	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	x->indexes_given = true;
	for (x->indexes = 0; json_read_next(r) != JSON_ARRAY_END; x->indexes++) {
		struct op_replica_index index = { .name = BYTES_NONE };
		struct op_table_field f[] = {
			OP_TABLE_FIELD("IndexName", JSON_STRING),
			OP_TABLE_FIELD_OF("ProvisionedThroughputOverride", op_table_model_read_units, &index.t),
			OP_TABLE_FIELD_OF("OnDemandThroughputOverride", op_table_model_read_limits, &index.t),
		};

		if (op_table_model_read(r, f, ARRAY_LEN(f), e) != DJSON_OK)
			return e->result;
		index.name = f[0].s;
		if (x->indexes < INDEX_GLOBAL_MAX)
			x->index[x->indexes] = index;
	}
	return DJSON_OK;
}

struct reading {
	struct op_replica_list *list;
	enum op_replica_action action;
};

static enum djson_result read_action(struct json_read *r, void *to, struct djson_error *e)
{
	const struct reading *in = to;
	struct op_replica_list *list = in->list;
	struct op_replica_spec x = { .action = in->action, .element = list->elements };
	struct op_table_field f[] = {
		OP_TABLE_FIELD("RegionName", JSON_STRING),
		OP_TABLE_FIELD("DisassociationMode", JSON_STRING),
		/* the others are only members of Create and Update */
		OP_TABLE_FIELD("KMSMasterKeyId", JSON_STRING),
		OP_TABLE_FIELD("TableClassOverride", JSON_STRING),
		OP_TABLE_FIELD_OF("ProvisionedThroughputOverride", op_table_model_read_units, &x.t),
		OP_TABLE_FIELD_OF("OnDemandThroughputOverride", op_table_model_read_limits, &x.t),
		OP_TABLE_FIELD_OF("GlobalSecondaryIndexes", read_indexes, &x),
	};
	enum djson_result result = op_table_model_read(r, f, x.action <= OP_REPLICA_UPDATE ? ARRAY_LEN(f) : 2, e);

	x.region = f[0].s;
	x.mode = f[1].s;
	x.kms_key = f[2].s;
	x.table_class = f[3].s;
	if (list->n++ < OP_REPLICA_ACTIONS_MAX)
		MEM_PUSH(list->v, list->kept, x);
	return result;
}

static enum djson_result read_element(struct json_read *r, struct op_replica_list *list, struct djson_error *e)
{
	struct reading in[] = { { list, OP_REPLICA_CREATE },
		                { list, OP_REPLICA_UPDATE },
		                { list, OP_REPLICA_DELETE },
		                { list, OP_REPLICA_DISASSOCIATE } };
	struct op_table_field f[] = { OP_TABLE_FIELD_OF("Create", read_action, &in[0]),
		                      OP_TABLE_FIELD_OF("Update", read_action, &in[1]),
		                      OP_TABLE_FIELD_OF("Delete", read_action, &in[2]),
		                      OP_TABLE_FIELD_OF("Disassociate", read_action, &in[3]) };

	list->elements++;
	return op_table_model_read(r, f, ARRAY_LEN(f), e);
}

enum djson_result op_replica_spec_read(struct json_read *r, struct op_replica_list *list, struct djson_error *e)
{
	op_replica_spec_free(list);
	if (r->token != JSON_ARRAY)
		return djson_mismatch(e, r->token, JSON_ARRAY);
	while (json_read_next(r) != JSON_ARRAY_END)
		if (read_element(r, list, e) != DJSON_OK)
			return e->result;
	return DJSON_OK;
}

/* --- constraints -------------------------------------------------------------------------------------------------- */

static void validate_units(struct api_req *q, const char *where, const struct op_table_throughput *t)
{
	char path[OP_TABLE_WHERE_MAX];

	snprintf(path, sizeof path, "%s.provisionedThroughputOverride", where);
	if (t->read.given)
		op_table_model_validate_count(q, path, "readCapacityUnits", t->read);
}

static void validate_indexes(struct api_req *q, const char *where, const struct op_replica_spec *x)
{
	char path[PREFIX_MAX];

	snprintf(path, sizeof path, "%s.globalSecondaryIndexes", where);
	if (x->indexes_given && x->indexes == 0)
		api_constraint(q, path, BYTES_LIT("[]"), "Member must have length greater than or equal to 1");
	for (unsigned i = 0; i < indexes_kept(x); i++) {
		snprintf(path, sizeof path, "%s.globalSecondaryIndexes.%u.member", where, i + 1);
		op_index_spec_validate_name(q, path, x->index[i].name);
		validate_units(q, path, &x->index[i].t);
	}
}

static void validate_action(struct api_req *q, const struct op_replica_spec *x)
{
	static const char *const actions[] = { "create", "update", "delete", "disassociate" };
	static const char *const classes[] = { "STANDARD", "STANDARD_INFREQUENT_ACCESS", NULL };
	static const char *const modes[] = { "WAIT_FOR_REPLICATION", NULL };
	char where[56], path[PREFIX_MAX];

	snprintf(where, sizeof where, "replicaUpdates.%zu.member.%s", x->element, actions[x->action]);
	snprintf(path, sizeof path, "%s.regionName", where);
	if (x->region.p == NULL)
		api_constraint(q, path, BYTES_NONE, "Member must not be null");
	snprintf(path, sizeof path, "%s.kMSMasterKeyId", where);
	op_table_model_validate_kms_key(q, path, x->kms_key);
	validate_units(q, where, &x->t);
	validate_indexes(q, where, x);
	snprintf(path, sizeof path, "%s.tableClassOverride", where);
	if (x->table_class.p != NULL)
		op_table_model_validate_word(
			q, path, x->table_class, classes,
			"Member must satisfy enum value set: [STANDARD, STANDARD_INFREQUENT_ACCESS]");
	snprintf(path, sizeof path, "%s.disassociationMode", where);
	if (x->action == OP_REPLICA_DISASSOCIATE && x->mode.p != NULL)
		op_table_model_validate_word(q, path, x->mode, modes,
		                             "Member must satisfy enum value set: [WAIT_FOR_REPLICATION]");
}

void op_replica_spec_validate(struct api_req *q, const struct op_replica_list *list)
{
	if (q->m[API_REPLICA_UPDATES].given && list->elements == 0)
		api_constraint(q, "replicaUpdates", BYTES_LIT("[]"),
		               "Member must have length greater than or equal to 1");
	for (size_t i = 0; i < list->kept; i++)
		validate_action(q, &list->v[i]);
}

/* --- overrides ---------------------------------------------------------------------------------------------------- */

static void put_number(struct item_build *b, const char *map, const char *name, struct op_table_number v)
{
	char text[32];
	struct num n;

	if (!v.given)
		return;
	snprintf(text, sizeof text, "%" PRId64, v.v); /* may be -1 */
	num_parse(&n, bytes_str(text));
	attr_put_open(b, map, ITEM_M);
	item_build_name(b, bytes_str(name)), item_build_n(b, &n);
	item_build_close(b);
}

static void put_throughput(struct item_build *b, const struct op_table_throughput *t)
{
	put_number(b, "ProvisionedThroughputOverride", "ReadCapacityUnits", t->read);
	put_number(b, "OnDemandThroughputOverride", "MaxReadRequestUnits", t->max_read);
}

void op_replica_spec_overrides(const struct op_replica_spec *x, struct item_build *b)
{
	item_build_reset(b);
	item_build_item(b);
	if (x->kms_key.p != NULL)
		attr_put_s(b, "KMSMasterKeyId", x->kms_key);
	if (x->table_class.p != NULL)
		attr_put_s(b, "TableClassOverride", x->table_class);
	put_throughput(b, &x->t);
	if (x->indexes > 0) {
		attr_put_open(b, "GlobalSecondaryIndexes", ITEM_L);
		for (size_t i = 0; i < indexes_kept(x); i++) {
			item_build_open(b, ITEM_M);
			attr_put_s(b, "IndexName", x->index[i].name);
			put_throughput(b, &x->index[i].t);
			item_build_close(b);
		}
		item_build_close(b);
	}
	item_build_close(b);
}

/* --- checks of the request as a whole ----------------------------------------------------------------------------- */

static bool is_same_create(const struct op_replica_spec *x, const struct op_replica_spec *y)
{
	struct item_build a, b;
	bool same;

	if (x->action != OP_REPLICA_CREATE || y->action != OP_REPLICA_CREATE || !bytes_eq(x->region, y->region))
		return false;
	item_build_init(&a);
	item_build_init(&b);
	op_replica_spec_overrides(x, &a);
	op_replica_spec_overrides(y, &b);
	same = bytes_eq(item_build_view(&a), item_build_view(&b));
	item_build_fini(&a);
	item_build_fini(&b);
	return same;
}

/* DynamoDB counts equal Creates as one. */
static bool is_one_action(const struct op_replica_list *list)
{
	for (size_t i = 1; i < list->kept; i++)
		if (!is_same_create(&list->v[0], &list->v[i]))
			return false;
	return list->n == list->kept;
}

static bool has_overrides(const struct op_replica_spec *x)
{
	return x->table_class.p != NULL || x->t.read.given || x->t.max_read.given || x->indexes > 0;
}

static void check_throughput(const struct op_table_throughput *t, struct bytes index, struct buf *err)
{
	struct op_table_throughput reads = { .read = t->read, .max_read = t->max_read };

	if (err->n == 0)
		op_table_units_validate(&reads, index, err);
	op_table_units_validate_limits(&reads, index, true, true, err);
}

/* With --any-key, a request may name a region that stands for this one. */
static bool is_local(const struct api_req *q, struct bytes region)
{
	return bytes_is(region, q->r->region) || bytes_is(region, q->region);
}

static void check_action(const struct api_req *q, const struct op_replica_spec *x, struct buf *err)
{
	bool local = is_local(q, x->region);

	if (local && (x->action == OP_REPLICA_CREATE || x->action == OP_REPLICA_DELETE))
		buf_str(err, "Cannot add or delete the local region through ReplicaUpdates. Use CreateTable, "
		             "DeleteTable, or UpdateTable as required.");
	else if (!local && x->action == OP_REPLICA_DISASSOCIATE)
		buf_fmt(err, DJSON_PREFIX "A replica can only be disassociated in its own region, and this is %s",
		        q->region);
	else if (x->action == OP_REPLICA_UPDATE && x->kms_key.p != NULL)
		buf_str(err, DJSON_PREFIX "KMSMasterKeyId of a replica cannot be changed through ReplicaUpdates. Use "
		                          "SSESpecification in the replica's region");
	else if (x->action == OP_REPLICA_UPDATE && !has_overrides(x))
		buf_str(err, "There are no actions specified in the Replica Update Action of the request.");
	else if (x->indexes > INDEX_GLOBAL_MAX)
		buf_fmt(err, DJSON_PREFIX "GlobalSecondaryIndex count exceeds the per-table limit of %d",
		        INDEX_GLOBAL_MAX);
	check_throughput(&x->t, BYTES_NONE, err);
	for (size_t i = 0; i < indexes_kept(x); i++)
		check_throughput(&x->index[i].t, x->index[i].name, err);
}

void op_replica_spec_check(const struct api_req *q, const struct op_replica_list *list, struct buf *err)
{
	if (list->n == 0)
		buf_str(err,
		        DJSON_PREFIX "One of Create, Update, Delete or Disassociate is required in ReplicaUpdates");
	else if (!is_one_action(list))
		buf_str(err, "Update table operation with more than one create or delete replica actions not allowed");
	else
		check_action(q, &list->v[0], err);
}
