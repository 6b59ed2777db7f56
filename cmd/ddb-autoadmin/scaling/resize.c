#include "scaling/resize.h"

#include "base/mem.h"
#include "catalogue/attrs.h"
#include "data/attr.h"
#include "data/decreases.h"
#include "data/warm.h"
#include "global/settings.h"
#include "tables/tables_index.h"

struct resizing {
	struct item_build *b;
	const struct targets_capacity *c;
	struct bytes owner; /* the definition, or the entry of the index */
	struct bytes old;   /* its ProvisionedThroughput */
	bool write;
	uint64_t units, wall_us;
};

/* The warm throughput is the most that was ever provisioned. */
static void put_capacity(const struct resizing *r)
{
	bool lowers = r->units < r->c->units;
	const char *const changed[] = { r->write ? "WriteCapacityUnits" : "ReadCapacityUnits",
		                        lowers ? "LastDecreaseDateTime" : "LastIncreaseDateTime",
		                        "NumberOfDecreasesToday" };
	struct warm warm = warm_higher(warm_of(r->owner, false),
	                               (struct warm){ r->write ? 0 : r->units, r->write ? r->units : 0 });

	attr_put_open(r->b, "ProvisionedThroughput", ITEM_M);
	attrs_copy_all_but(r->b, r->old, changed, ARRAY_LEN(changed));
	attr_put_u64(r->b, changed[0], r->units);
	attr_put_time(r->b, changed[1], r->wall_us / 1000);
	attr_put_u64(r->b, changed[2], decreases_today(r->old, r->wall_us / 1000) + lowers);
	item_build_close(r->b);
	attr_put_open(r->b, "WarmThroughput", ITEM_M);
	attr_put_u64(r->b, "ReadUnitsPerSecond", warm.read);
	attr_put_u64(r->b, "WriteUnitsPerSecond", warm.write);
	item_build_close(r->b);
}

static void put_indexes(const struct resizing *r)
{
	static const char *const changed[] = { "ProvisionedThroughput", "WarmThroughput" };
	struct item_iter it = attr_iter(r->c->t->t.definition, "GlobalSecondaryIndexes");
	struct value v;

	attr_put_open(r->b, "GlobalSecondaryIndexes", ITEM_L);
	while (item_next_value(&it, &v)) {
		if (attr_number(v.body, "Id") != r->c->index->id) {
			item_build_raw(r->b, v.raw);
			continue;
		}
		item_build_open(r->b, ITEM_M);
		attrs_copy_all_but(r->b, v.body, changed, ARRAY_LEN(changed));
		put_capacity(r);
		item_build_close(r->b);
	}
	item_build_close(r->b);
}

/* UpdateTable would give all regions these read units.  Here they follow one region's traffic, so they override. */
static bool put_shared(const struct resizing *r, struct buf *why)
{
	const struct autoadmin_table *t = r->c->t;
	struct bytes index = r->c->index != NULL ? r->c->index->name : BYTES_NONE, region = t->global->region;
	struct shared_value *v, *warm;
	struct shared_version version;
	struct settings was, now;
	struct shared shared;
	bool fits;

	settings_of_definition(&was, t->t.definition);
	now = was;
	v = now.part[settings_part(&now, index) - now.part].value;
	warm = &v[r->write ? SHARED_WARM_WRITE : SHARED_WARM_READ];
	if (warm->number < r->units)
		warm->number = r->units;
	shared_init(&shared, t->t.definition);
	version = shared_next_version(&shared, r->wall_us, region);
	if (r->write)
		v[SHARED_WRITE].number = r->units;
	else
		shared_enter(&shared, &(struct shared_setting){
					      { SHARED_READ, index, region }, version, { .number = r->units } });
	settings_stamp(&shared, &was, &now, region, version);
	fits = shared_fits(&shared);
	if (fits)
		shared_put(r->b, &shared);
	else
		buf_str(why, "Subscriber limit exceeded: the global table has too many overrides");
	shared_fini(&shared);
	return fits;
}

bool resize_change(struct item_build *b, const struct targets_capacity *c, bool write, uint64_t units, uint64_t wall_us,
                   struct buf *why)
{
	struct bytes definition = c->t->t.definition;
	struct bytes owner = c->index != NULL ? tables_index_entry(definition, c->index->id) : definition;
	const struct resizing r = { b,     c,     owner,  attr_body(owner, "ProvisionedThroughput", ITEM_M),
		                    write, units, wall_us };
	uint64_t wall_ms = wall_us / 1000;

	if (units < c->units &&
	    !decreases_allow(decreases_today(r.old, wall_ms), attr_time(r.old, "LastDecreaseDateTime"), wall_ms, why))
		return false;
	item_build_reset(b);
	item_build_item(b);
	if (c->index != NULL)
		put_indexes(&r);
	else
		put_capacity(&r);
	return (c->t->global == NULL || put_shared(&r, why)) && item_build_close(b);
}
