#include "global/overrides.h"

#include "data/attr.h"

/* --- requests ----------------------------------------------------------------------------------------------------- */

struct overriding {
	struct shared *shared;
	struct bytes region;
	struct shared_version version;
};

static void override(const struct overriding *o, enum shared_kind kind, struct bytes index, struct shared_value value)
{
	const struct shared_setting x = { { kind, index, o->region }, o->version, value };

	if (!shared_value_eq(shared_value_of(o->shared, x.name), value))
		shared_enter(o->shared, &x);
}

/* The part of an action that is about this index, or about the table. */
static struct bytes part_of(struct bytes action, struct bytes index)
{
	struct item_iter it = attr_iter(action, "GlobalSecondaryIndexes");
	struct value v;

	while (index.n > 0 && item_next_value(&it, &v))
		if (v.tag == ITEM_M && bytes_eq(attr_string(v.body, "IndexName"), index))
			return v.body;
	return index.n > 0 ? BYTES_NONE : action;
}

static void override_reads(const struct overriding *o, struct bytes asked, const struct settings_part *p,
                           bool on_demand)
{
	enum shared_kind kind = on_demand ? SHARED_MAX_READ : SHARED_READ;
	const char *name = on_demand ? "MaxReadRequestUnits" : "ReadCapacityUnits";
	struct bytes map = attr_body(asked, on_demand ? "OnDemandThroughputOverride" : "ProvisionedThroughputOverride",
	                             ITEM_M);
	struct shared_value value = p->value[kind];

	if (attr_has(map, name))
		value.number = attr_number(map, name); /* -1, which ends a limit, gives 0 */
	override(o, kind, p->index, value);
}

void overrides_enter(struct shared *shared, struct bytes action, struct bytes region, const struct settings *otherwise,
                     struct shared_version version)
{
	const struct overriding o = { shared, region, version };
	const struct shared_value *table = otherwise->part[0].value;
	struct bytes class = attr_string(action, "TableClassOverride");
	struct bytes key = attr_string(action, "KMSMasterKeyId");
	struct buf arn = { 0 };

	for (const struct settings_part *p = otherwise->part; p < otherwise->part + otherwise->n; p++)
		if (p->shape.dimensions == 0)
			override_reads(&o, part_of(action, p->index), p, table[SHARED_ON_DEMAND].number);
	override(&o, SHARED_CLASS, BYTES_NONE,
	         class.n == 0 ? table[SHARED_CLASS] : (struct shared_value){ .text = class });
	if (key.n > 0)
		settings_key_arn(otherwise, &arn, key, region);
	override(&o, SHARED_KEY, BYTES_NONE,
	         key.n == 0 ? table[SHARED_KEY] : (struct shared_value){ .text = buf_view(&arn) });
	buf_fini(&arn);
}

void overrides_end_scaling(struct shared *shared, struct bytes region, struct shared_version version)
{
	for (size_t i = 0; i < shared->n; i++)
		if (shared->v[i].name.kind == SHARED_READ_SCALING && bytes_eq(shared->v[i].name.region, region))
			shared_enter(shared, &(struct shared_setting){ .name = shared->v[i].name, .version = version });
}

/* --- descriptions ------------------------------------------------------------------------------------------------- */

static void describe_reads(struct item_build *b, const struct settings_part *theirs, const struct settings_part *ours)
{
	uint64_t units = theirs->value[SHARED_READ].number, limit = theirs->value[SHARED_MAX_READ].number;
	struct num none;

	if (units != ours->value[SHARED_READ].number) {
		attr_put_open(b, "ProvisionedThroughputOverride", ITEM_M);
		attr_put_u64(b, "ReadCapacityUnits", units);
		item_build_close(b);
	}
	if (limit == ours->value[SHARED_MAX_READ].number)
		return;
	attr_put_open(b, "OnDemandThroughputOverride", ITEM_M);
	item_build_name(b, BYTES_LIT("MaxReadRequestUnits"));
	if (limit > 0)
		item_build_u64(b, limit);
	else
		num_parse(&none, BYTES_LIT("-1")), item_build_n(b, &none);
	item_build_close(b);
}

static struct bytes class_of(const struct settings *s)
{
	struct bytes class = s->part[0].value[SHARED_CLASS].text;

	return class.n > 0 ? class : BYTES_LIT("STANDARD");
}

/* Both have the same indexes, in the same order. */
static void describe_settings(struct item_build *b, const struct settings *theirs, const struct settings *ours)
{
	bool any = false; /* global index */

	describe_reads(b, &theirs->part[0], &ours->part[0]);
	if (settings_has_own_key(theirs))
		attr_put_s(b, "KMSMasterKeyId", theirs->part[0].value[SHARED_KEY].text);
	if (!bytes_eq(class_of(theirs), class_of(ours))) {
		attr_put_open(b, "ReplicaTableClassSummary", ITEM_M);
		attr_put_s(b, "TableClass", class_of(theirs));
		item_build_close(b);
	}
	for (size_t i = 1; i < theirs->n; i++)
		any |= theirs->part[i].shape.dimensions == 0;
	if (!any)
		return;
	attr_put_open(b, "GlobalSecondaryIndexes", ITEM_L);
	for (size_t i = 1; i < theirs->n; i++) {
		if (theirs->part[i].shape.dimensions > 0)
			continue;
		item_build_open(b, ITEM_M);
		attr_put_s(b, "IndexName", theirs->part[i].index);
		describe_reads(b, &theirs->part[i], &ours->part[i]);
		item_build_close(b);
	}
	item_build_close(b);
}

void overrides_describe(struct item_build *b, struct bytes definition, const struct global *g)
{
	struct settings ours, theirs;
	struct shared shared;

	shared_init(&shared, definition);
	settings_of_shared(&ours, &shared, definition, g->region);
	attr_put_str(b, "GlobalTableVersion", "2019.11.21");
	attr_put_str(b, "GlobalTableSettingsReplicationMode", "ENABLED_WITH_OVERRIDES");
	if (!attr_has(definition, "DisassociationProtectionEnabled"))
		attr_put_bool(b, "DisassociationProtectionEnabled", true);
	attr_put_open(b, "Replicas", ITEM_L);
	for (const struct global_member *m = g->member; m < g->member + g->n; m++) {
		if (!global_is_peer(g, m))
			continue;
		item_build_open(b, ITEM_M);
		attr_put_s(b, "RegionName", m->region);
		attr_put_str(b, "ReplicaStatus",
		             global_state_name(m->state == GLOBAL_DETACHING ? GLOBAL_DELETING : m->state));
		settings_of_shared(&theirs, &shared, definition, m->region);
		describe_settings(b, &theirs, &ours);
		item_build_close(b);
	}
	item_build_close(b);
	shared_fini(&shared);
}
