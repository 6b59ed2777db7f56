#include "global/settings.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/table.h"
#include "data/warm.h"
#include "home/cluster.h"

const struct settings_part *settings_part(const struct settings *s, struct bytes index)
{
	for (size_t i = 0; i < s->n; i++)
		if (bytes_eq(s->part[i].index, index))
			return &s->part[i];
	return NULL;
}

bool settings_part_eq(const struct settings_part *a, const struct settings_part *b)
{
	for (enum shared_kind k = 0; k < SHARED_KINDS; k++)
		if (!shared_value_eq(a->value[k], b->value[k]))
			return false;
	return shape_eq(&a->shape, &b->shape);
}

bool settings_eq(const struct settings *a, const struct settings *b)
{
	for (size_t i = 0; i < a->n; i++) {
		const struct settings_part *other = settings_part(b, a->part[i].index);

		if (other == NULL || !settings_part_eq(&a->part[i], other))
			return false;
	}
	return a->n == b->n;
}

/* --- keys --------------------------------------------------------------------------------------------------------- */

/* A table's ARN is arn:aws:dynamodb:REGION:ACCOUNT:table/NAME. */
static struct bytes account_of(struct bytes definition)
{
	const struct bytes none = BYTES_LIT(CLUSTER_ACCOUNT), arn = attr_string(definition, "TableArn");
	const uint8_t *end = arn.n > none.n ? memmem(arn.p + none.n, arn.n - none.n, ":table/", 7) : NULL;

	return end != NULL ? (struct bytes){ end - none.n, none.n } : none;
}

void settings_key_arn(const struct settings *s, struct buf *out, struct bytes key, struct bytes region)
{
	if (key.n == 0)
		key = BYTES_LIT(TABLE_DEFAULT_KEY);
	if (!bytes_starts(key, BYTES_LIT("arn:")))
		buf_fmt(out, "arn:aws:kms:%.*s:%.*s:%s", BYTES_ARG(region), BYTES_ARG(s->account),
		        bytes_starts(key, BYTES_LIT("alias/")) ? "" : "key/");
	buf_bytes(out, key);
}

bool settings_has_own_key(const struct settings *s)
{
	return s->part[0].value[SHARED_KEY].text.n > 0;
}

/* The service's key counts as none, because each region has it under another ARN. */
static struct bytes own_key(struct bytes arn)
{
	return bytes_ends(arn, BYTES_LIT(":" TABLE_DEFAULT_KEY)) ? BYTES_NONE : arn;
}

/* --- of a definition ---------------------------------------------------------------------------------------------- */

static void raise_to(struct shared_value *v, uint64_t least)
{
	if (v->number < least)
		v->number = least;
}

/* Only the figures of the billing mode apply.  The warm throughput is never below what that gives unasked. */
static void apply_billing(struct shared_value *v, bool on_demand)
{
	if (on_demand) {
		v[SHARED_READ].number = v[SHARED_WRITE].number = 0;
	} else {
		v[SHARED_MAX_READ].number = v[SHARED_MAX_WRITE].number = 0;
		raise_to(&v[SHARED_READ], 1);
		raise_to(&v[SHARED_WRITE], 1);
	}
	raise_to(&v[SHARED_WARM_READ], on_demand ? WARM_READ_DEFAULT : v[SHARED_READ].number);
	raise_to(&v[SHARED_WARM_WRITE], on_demand ? WARM_WRITE_DEFAULT : v[SHARED_WRITE].number);
}

static void read_capacity(struct shared_value *v, struct bytes map, bool on_demand)
{
	struct bytes units = attr_body(map, "ProvisionedThroughput", ITEM_M);
	struct bytes limits = attr_body(map, "OnDemandThroughput", ITEM_M);
	struct warm warm = warm_of(map, on_demand);

	v[SHARED_READ].number = attr_number(units, "ReadCapacityUnits");
	v[SHARED_WRITE].number = attr_number(units, "WriteCapacityUnits");
	v[SHARED_MAX_READ].number = attr_number(limits, "MaxReadRequestUnits");
	v[SHARED_MAX_WRITE].number = attr_number(limits, "MaxWriteRequestUnits");
	v[SHARED_WARM_READ].number = warm.read;
	v[SHARED_WARM_WRITE].number = warm.write;
	apply_billing(v, on_demand);
}

struct settings_entries settings_entries(struct bytes definition)
{
	return (struct settings_entries){ attr_iter(definition, "GlobalSecondaryIndexes"),
		                          attr_iter(definition, "VectorIndexes") };
}

bool settings_next_entry(struct settings_entries *it, struct value *entry)
{
	return item_next_value(&it->global, entry) || item_next_value(&it->vector, entry);
}

void settings_of_definition(struct settings *s, struct bytes definition)
{
	struct settings_entries it = settings_entries(definition);
	struct bytes ttl = attr_body(definition, "TimeToLive", ITEM_M);
	struct bytes sse = attr_body(definition, "SSEDescription", ITEM_M);
	bool on_demand = table_is_on_demand(definition);
	struct shared_value *v;
	struct value entry;

	*s = (struct settings){ .n = 1 };
	v = s->part[0].value;
	read_capacity(v, definition, on_demand);
	v[SHARED_ON_DEMAND].number = on_demand;
	v[SHARED_TTL].text = attr_is(ttl, "Enabled", ITEM_TRUE) ? attr_string(ttl, "AttributeName") : BYTES_NONE;
	v[SHARED_CLASS].text = attr_string(definition, "TableClass");
	v[SHARED_ENCRYPTED].number = sse.n > 0;
	v[SHARED_KEY].text = own_key(attr_string(sse, "KMSMasterKeyArn"));
	while (s->n < ARRAY_LEN(s->part) && settings_next_entry(&it, &entry)) {
		struct settings_part *p = &s->part[s->n];

		if (bytes_is(attr_string(entry.body, "IndexStatus"), "DELETING"))
			continue;
		p->index = attr_string(entry.body, "IndexName");
		shape_of_entry(&p->shape, entry.body, definition);
		if (p->shape.dimensions == 0)
			read_capacity(p->value, entry.body, on_demand);
		s->n++;
	}
}

/* --- of the versions ---------------------------------------------------------------------------------------------- */

static int oldest_first(const void *pa, const void *pb)
{
	const struct shared_setting *a = pa, *b = pb;
	int c = shared_version_cmp(a->version, b->version);

	return c != 0 ? c : bytes_cmp(a->name.index, b->name.index);
}

/* The indexes that are not deleted, oldest first.  The caller frees the array. */
static struct shared_setting *list_indexes(const struct shared *shared, size_t *n)
{
	struct shared_setting *v = mem_new(shared->n * sizeof *v);

	*n = 0;
	for (size_t i = 0; i < shared->n; i++)
		if (shared->v[i].name.kind == SHARED_INDEX && shared->v[i].value.text.n > 0)
			v[(*n)++] = shared->v[i];
	qsort(v, *n, sizeof *v, oldest_first);
	return v;
}

static bool is_local_index(struct bytes definition, struct bytes name)
{
	struct item_iter it = attr_iter(definition, "LocalSecondaryIndexes");
	struct value v;

	while (item_next_value(&it, &v))
		if (bytes_eq(attr_string(v.body, "IndexName"), name))
			return true;
	return false;
}

static void choose_indexes(struct settings *s, const struct shared *shared, struct bytes definition)
{
	bool on_demand = shared_value_of(shared, (struct shared_name){ .kind = SHARED_ON_DEMAND }).number;
	struct shape_room room;
	struct shape shape;
	size_t n;
	struct shared_setting *v = list_indexes(shared, &n);

	shape_room_init(&room, definition);
	for (size_t i = 0; i < n; i++)
		if (shape_of_item(&shape, v[i].value.text) && !is_local_index(definition, v[i].name.index) &&
		    (on_demand || shape.dimensions == 0) && shape_room_take(&room, &shape))
			s->part[s->n++] = (struct settings_part){ .index = v[i].name.index, .shape = shape };
	free(v);
}

void settings_of_shared(struct settings *s, const struct shared *shared, struct bytes definition, struct bytes region)
{
	struct shared_value *table;

	*s = (struct settings){ .n = 1, .account = account_of(definition) };
	table = s->part[0].value;
	choose_indexes(s, shared, definition);
	for (struct settings_part *p = s->part; p < s->part + s->n; p++) {
		if (p->shape.dimensions > 0) /* it has no capacity */
			continue;
		for (enum shared_kind k = SHARED_INDEX + 1; k < SHARED_KINDS; k++)
			p->value[k] = shared_value_of(shared, (struct shared_name){ k, p->index, region });
		/* One region has created the index on demand, while another has provisioned the table. */
		for (enum shared_kind k = SHARED_READ; k <= SHARED_WRITE; k++)
			if (p->value[k].number == 0)
				p->value[k] = table[k];
		apply_billing(p->value, table[SHARED_ON_DEMAND].number);
	}
	table[SHARED_KEY].text = table[SHARED_ENCRYPTED].number ? own_key(table[SHARED_KEY].text) : BYTES_NONE;
}

void settings_drop_misfits(struct shared *shared, struct bytes definition, struct buf *lost)
{
	struct settings fitting = { .n = 1 };
	size_t n;
	struct shared_setting *v = list_indexes(shared, &n);

	choose_indexes(&fitting, shared, definition);
	for (size_t i = 0; i < n; i++) {
		if (settings_part(&fitting, v[i].name.index) != NULL)
			continue;
		buf_fmt(lost, "%s%.*s", lost->n > 0 ? ", " : "", BYTES_ARG(v[i].name.index));
		v[i].value.text = BYTES_NONE; /* it wins with the same version, and loses to any later change */
		shared_enter(shared, &v[i]);
	}
	free(v);
}

/* --- a client's change -------------------------------------------------------------------------------------------- */

struct stamping {
	struct shared *shared;
	struct bytes region;
	struct shared_version version;
	bool billing_changes;
};

static void stamp_index(const struct stamping *x, struct bytes index, const struct shape *shape)
{
	struct shared_setting setting = { .name = { SHARED_INDEX, index, BYTES_NONE }, .version = x->version };
	struct item_build b;

	item_build_init(&b);
	if (shape != NULL) {
		shape_build_item(&b, shape);
		setting.value.text = item_build_view(&b);
	}
	shared_enter(x->shared, &setting);
	item_build_fini(&b);
}

static void stamp_value(const struct stamping *x, const struct settings_part *p, enum shared_kind kind)
{
	struct shared_setting setting = { { kind, p->index, BYTES_NONE }, x->version, p->value[kind] };

	if (kind <= SHARED_WRITE && setting.value.number == 0)
		return; /* the units stay, in case that another region's later change makes the table provisioned */
	if (kind == SHARED_WARM_READ || kind == SHARED_WARM_WRITE)
		setting.version = shared_lowest_version(x->shared, p->index);
	if (kind == SHARED_KEY)
		setting.name.region = x->region;
	shared_enter(x->shared, &setting);
}

static void stamp_part(const struct stamping *x, const struct settings_part *was, const struct settings_part *now)
{
	bool is_new = was == NULL || !shape_eq(&was->shape, &now->shape);
	enum shared_kind end = now->index.n > 0 ? SHARED_ON_DEMAND : SHARED_KINDS;

	if (is_new && now->index.n > 0)
		stamp_index(x, now->index, &now->shape);
	for (enum shared_kind k = SHARED_INDEX + 1; k < end && now->shape.dimensions == 0; k++)
		if (is_new || !shared_value_eq(was->value[k], now->value[k]) ||
		    (x->billing_changes && k < SHARED_ON_DEMAND))
			stamp_value(x, now, k);
}

void settings_stamp(struct shared *shared, const struct settings *was, const struct settings *now, struct bytes region,
                    struct shared_version version)
{
	struct stamping x = { shared, region, version, false };

	x.billing_changes = was->part[0].value[SHARED_ON_DEMAND].number != now->part[0].value[SHARED_ON_DEMAND].number;
	for (size_t i = 0; i < now->n; i++)
		stamp_part(&x, settings_part(was, now->part[i].index), &now->part[i]);
	for (size_t i = 1; i < was->n; i++)
		if (settings_part(now, was->part[i].index) == NULL)
			stamp_index(&x, was->part[i].index, NULL);
}
