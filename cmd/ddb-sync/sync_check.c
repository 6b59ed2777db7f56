#include "sync_check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "json/json_member.h"
#include "sync_owner.h"
#include "sync_shards.h"
#include "sync_tables.h"
#include "sync_tags.h"

#define COUNT_ITEMS 1000
#define CLOCK_WARN_S 5
#define VIEW "NEW_IMAGE" /* of a stream that --enable makes */

static bool exists(const struct sync_table *t, enum sync_side side)
{
	return t->schema[side].key.n > 0;
}

/* --- refusals */

static bool is_same_table(const struct sync_table *a, enum sync_side side, const struct sync_table *b)
{
	char *id = sync_tables_id(buf_view(&a->schema[side].text));
	char *other = sync_tables_id(buf_view(&b->schema[SYNC_TARGET].text));
	bool same = strcmp(id, other) == 0;

	free(id);
	free(other);
	return same;
}

static int check_pair(const struct sync_table *t)
{
	struct buf keys[SYNC_SIDES] = { 0 };
	int code = DDB_EXIT_NEGATIVE;

	for (enum sync_side side = 0; side < SYNC_SIDES; side++)
		schema_key_text(&t->schema[side].key, &keys[side]);
	if (is_same_table(t, SYNC_SOURCE, t))
		log_err("%s: source and target are the same table; name another server, or TABLE=NAME",
		        t->name[SYNC_SOURCE]);
	else if (!bytes_eq(buf_view(&keys[SYNC_SOURCE]), buf_view(&keys[SYNC_TARGET])))
		log_err("%s: the source has the primary key %.*s, but the target %s has %.*s; name another target",
		        t->name[SYNC_SOURCE], BYTES_ARG(keys[SYNC_SOURCE]), t->name[SYNC_TARGET],
		        BYTES_ARG(keys[SYNC_TARGET]));
	else
		code = 0;
	buf_fini(&keys[SYNC_SOURCE]);
	buf_fini(&keys[SYNC_TARGET]);
	return code;
}

static bool lists_replica(const struct sync *s, const struct sync_table *t, enum sync_side side)
{
	const char *other = client_region(s->control[!side].client);
	struct bytes replica;

	for (size_t i = 0; schema_replica(&t->schema[side], i, &replica); i++)
		if (json_member_is(replica, "RegionName", other))
			return strcmp(other, client_region(s->control[side].client)) != 0;
	return false;
}

/* Would a write to the target come back through a source's stream? */
static int check_circle(const struct sync *s, const struct sync_table *t)
{
	SYNC_FOREACH_TABLE(s, other) {
		if (is_same_table(other, SYNC_SOURCE, t)) {
			log_err("%s is a target and also a source; sync the tables one after the other",
			        t->name[SYNC_TARGET]);
			return DDB_EXIT_NEGATIVE;
		}
	}
	if (strcmp(t->name[SYNC_SOURCE], t->name[SYNC_TARGET]) != 0 || !lists_replica(s, t, SYNC_SOURCE) ||
	    !lists_replica(s, t, SYNC_TARGET))
		return 0;
	log_err("%s: source and target seem to be replicas of one global table, so changes would be copied in a loop",
	        t->name[SYNC_SOURCE]);
	return DDB_EXIT_NEGATIVE;
}

/* With the source's attribute, the target deletes only what the source is about to delete. */
static int check_ttl(const struct sync_table *t)
{
	const char *source = t->schema[SYNC_SOURCE].ttl, *target = t->schema[SYNC_TARGET].ttl;

	if (target == NULL || (source != NULL && strcmp(source, target) == 0))
		return 0;
	log_err("%s: the target uses attribute %s for time to live, but the source does not; turn the target's time to "
	        "live off until the cut-over",
	        t->name[SYNC_TARGET], target);
	return DDB_EXIT_NEGATIVE;
}

static int check_stream(const struct sync *s, const struct sync_table *t)
{
	if (s->o.enable || sync_tables_has_stream(&t->schema[SYNC_SOURCE]))
		return 0;
	log_err("%s: the source has no stream, so its changes cannot be followed; use --enable to turn it on",
	        t->name[SYNC_SOURCE]);
	return DDB_EXIT_NEGATIVE;
}

static void put_size(struct buf *out, const struct sync *s, const struct sync_table *t, enum sync_side side,
                     struct sync_count *count)
{
	uint64_t estimate = schema_number(buf_view(&t->schema[side].text), "ItemCount");
	const char *how = !count->more ? "" : estimate > count->items ? "about " : "at least ";

	if (count->more && estimate > count->items)
		*count = (struct sync_count){ .items = estimate };
	buf_fmt(out, "the %s %s at %s has %s%" PRIu64, sync_side_names[side], t->name[side],
	        client_endpoint(s->control[side].client), how, count->items);
}

/* Swapped options must not wipe a table. */
static int check_items(struct sync *s, const struct sync_table *t)
{
	struct sync_count source, target;
	struct buf sizes = { 0 };
	int code = sync_tables_count(s, t, SYNC_TARGET, COUNT_ITEMS, &target);

	if (code != 0 || target.items == 0 || (code = sync_tags_check_sides(s, t)) != 0 ||
	    (code = sync_tables_count(s, t, SYNC_SOURCE, COUNT_ITEMS, &source)) != 0)
		return code;
	put_size(&sizes, s, t, SYNC_TARGET, &target);
	buf_str(&sizes, target.items == 1 ? " item, and " : " items, and ");
	put_size(&sizes, s, t, SYNC_SOURCE, &source);
	code = DDB_EXIT_NEGATIVE;
	if (!source.more && target.items / 2 >= source.items) {
		log_err("source and target may be swapped: %.*s; swap --from-* and --to-*, or else drop the target",
		        BYTES_ARG(sizes));
	} else if (!s->o.overwrite) {
		log_err("the target has items: %.*s; resume with the state file of the sync that wrote them, or give "
		        "--overwrite",
		        BYTES_ARG(sizes));
	} else {
		log_warn("the target's items that are not in the source will be deleted: %.*s", BYTES_ARG(sizes));
		code = 0;
	}
	buf_fini(&sizes);
	return code;
}

static int check_target(struct sync *s, struct sync_table *t)
{
	int code = schema_is(&t->schema[SYNC_TARGET], "CREATING") ? sync_tables_await(s, t) : 0;

	if (code == 0)
		code = check_pair(t);
	if (code == 0)
		code = check_circle(s, t);
	if (code == 0)
		code = sync_owner_check(s, t);
	if (code == 0)
		code = check_ttl(t);
	if (code == 0)
		code = sync_tags_read_interim(s, t);
	return code == 0 ? check_items(s, t) : code;
}

/* Call it after a request to that side.  Positions in a stream, and the lag, rest on times. */
static int check_clock(const struct sync *s, enum sync_side side)
{
	long long ahead_s = client_server_ahead_s(s->control[side].client);
	const char *way = ahead_s > 0 ? "behind" : "ahead of";

	if (llabs(ahead_s) > SYNC_CLOCKS_MS / 1000 / 2 && !s->read_only) {
		log_err("the clock of this machine is %lld s %s that of the %s, so changes could be missed; correct "
		        "the clock",
		        llabs(ahead_s), way, sync_side_names[side]);
		return DDB_EXIT_NEGATIVE;
	}
	if (llabs(ahead_s) > CLOCK_WARN_S && side == SYNC_SOURCE)
		log_warn("the clock of this machine is %lld s %s that of the source, so the reported lag is off by "
		         "that much",
		         llabs(ahead_s), way);
	return 0;
}

static int describe(struct sync *s, struct sync_table *t, enum sync_side side, bool optional)
{
	int code = sync_tables_describe(s, t, side, optional);

	return code == 0 && t == s->state.tables ? check_clock(s, side) : code;
}

/* --- notes */

static void put_index(struct buf *out, const struct schema *table, struct bytes index, bool global)
{
	buf_fmt(out, "%s, key ", schema_index_kind(index, global));
	schema_index_text(table, index, out);
	buf_str(out, ", projection ");
	schema_projection_text(index, out);
}

static void check_indexes(const struct sync_table *t)
{
	struct bytes index;
	bool global;

	for (size_t i = 0; schema_index(&t->schema[SYNC_SOURCE], i, &index, &global); i++) {
		char *name = schema_text(index, "IndexName");
		struct buf source = { 0 }, target = { 0 };

		put_index(&source, &t->schema[SYNC_SOURCE], index, global);
		if (schema_find(&t->schema[SYNC_TARGET], name, &index, &global))
			put_index(&target, &t->schema[SYNC_TARGET], index, global);
		if (target.n == 0)
			log_warn("%s: the target is missing the index %s (%.*s); if the application needs it, %s",
			         t->name[SYNC_TARGET], name, BYTES_ARG(source),
			         global ? "add it" : "recreate the target: a local index cannot be added");
		else if (!bytes_eq(buf_view(&source), buf_view(&target)))
			log_warn("%s: the index %s differs: at the source %.*s; at the target %.*s",
			         t->name[SYNC_TARGET], name, BYTES_ARG(source), BYTES_ARG(target));
		buf_fini(&source);
		buf_fini(&target);
		free(name);
	}
}

static void tell_plan(const struct sync *s, const struct sync_table *t)
{
	const struct schema *source = &t->schema[SYNC_SOURCE];
	const struct schema *target = exists(t, SYNC_TARGET) ? &t->schema[SYNC_TARGET] : source;
	uint64_t reads = schema_units(buf_view(&source->text), "ReadCapacityUnits");
	uint64_t writes = schema_units(buf_view(&target->text), "WriteCapacityUnits");
	const char *name = t->name[SYNC_SOURCE];
	char *view = sync_tables_stream_view(source);
	char *items = t->items > 1 ? mem_fmt("about %" PRIu64, t->items) : mem_str("its"); /* ItemCount may be old */

	log_info("%s: %s items go to %s, %s", name, items, t->name[SYNC_TARGET],
	         exists(t, SYNC_TARGET) ? "which exists" : "which will be created");
	free(items);
	if (view == NULL)
		log_info("%s: the source will get a stream", name);
	else if (strncmp(view, "NEW_", 4) != 0)
		log_info("%s: the stream has no new images, so each change costs a read at the source", name);
	if (reads > 0 && (s->o.read_units == 0 || s->o.read_units >= reads))
		log_warn("%s: the source has %" PRIu64 " read units, which the copy may use up, so that your "
		         "application is throttled; --read-units sets a limit",
		         name, reads);
	if (writes > 0 && !exists(t, SYNC_TARGET))
		log_info("%s: the target will be on demand until the cut-over gives it the source's capacity",
		         t->name[SYNC_TARGET]);
	else if (writes > 0)
		log_info("%s: the target's write units (%" PRIu64 ") limit the copy", t->name[SYNC_TARGET], writes);
	if (exists(t, SYNC_TARGET))
		check_indexes(t);
	if (!sync_tables_has_stream(&t->schema[SYNC_TARGET]) || t->own_stream)
		log_info("%s: after the copy, sync uses a stream on the target to detect other writers; the cut-over "
		         "replaces that stream, so start triggers only after the cut-over",
		         t->name[SYNC_TARGET]);
	else
		log_warn("%s: the target has a stream, which will get every item; keep its triggers off until the "
		         "cut-over",
		         t->name[SYNC_TARGET]);
	free(view);
}

/* --- all tables */

static int mark_source(struct sync *s, struct sync_table *t)
{
	int code = sync_tables_enable_stream(s, t, SYNC_SOURCE, VIEW);

	if (code == 0)
		code = sync_tables_await_stream(s, t, SYNC_SOURCE);
	return code == 0 ? sync_shards_mark(s, t, SYNC_SOURCE, true) : code;
}

static int check_table(struct sync *s, struct sync_table *t)
{
	int code = exists(t, SYNC_TARGET) ? check_target(s, t) : 0;
	struct sync_count count;

	t->items = schema_number(buf_view(&t->schema[SYNC_SOURCE].text), "ItemCount");
	if (code == 0)
		code = check_stream(s, t);
	/* These show what the keys may not do, which a verify would show only after the copy. */
	if (code == 0)
		code = sync_tables_count(s, t, SYNC_SOURCE, 1, &count);
	for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES && exists(t, side); side++)
		code = sync_tables_try_lookup(s, t, side);
	if (code == 0 && s->o.check && sync_tables_has_stream(&t->schema[SYNC_SOURCE]))
		code = mark_source(s, t);
	return code;
}

int sync_check_new(struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t)
		for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES; side++)
			code = describe(s, t, side, side == SYNC_TARGET);
	if (code != 0)
		return code;
	SYNC_FOREACH_TABLE(s, t) { /* one run names all tables that are refused */
		int its = code == 0 || code == DDB_EXIT_NEGATIVE ? check_table(s, t) : 0;

		code = its != 0 ? its : code;
	}
	if (code != 0)
		return code;
	log_info("from %s (%s) to %s (%s)", client_endpoint(s->control[SYNC_SOURCE].client),
	         client_region(s->control[SYNC_SOURCE].client), client_endpoint(s->control[SYNC_TARGET].client),
	         client_region(s->control[SYNC_TARGET].client));
	SYNC_FOREACH_TABLE(s, t)
		tell_plan(s, t);
	log_info("not copied: resource policies, KMS keys, auto scaling, replicas, backups, triggers");
	return 0;
}

int sync_check_begin(struct sync *s)
{
	int code = 0;

	SYNC_FOREACH_TABLE(s, t) {
		if (code == 0 && !exists(t, SYNC_TARGET))
			code = sync_tables_create(s, t);
		if (code == 0)
			code = sync_tables_await(s, t);
		if (code == 0 && t->on_demand)
			code = sync_tags_mark_interim(s, t);
	}
	SYNC_FOREACH_TABLE(s, t) {
		if (code == 0)
			code = mark_source(s, t);
		for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES; side++)
			t->id[side] = sync_tables_id(buf_view(&t->schema[side].text));
		if (code == 0)
			code = sync_tags_mark_copy(s, t);
	}
	return code;
}

static int check_identity(const struct sync *s, const struct sync_table *t, enum sync_side side)
{
	char *id = sync_tables_id(buf_view(&t->schema[side].text));
	int code = t->id[side] == NULL || strcmp(id, t->id[side]) == 0 ? 0 : DDB_EXIT_NEGATIVE;

	if (code != 0 && strcmp(id, t->id[!side]) == 0)
		log_err("%s: this table is given as the %s, but state file %s records it as the %s; to resume, omit "
		        "the --from-* and --to-* options",
		        t->name[side], sync_side_names[side], s->o.state, sync_side_names[!side]);
	else if (code != 0)
		log_err("the %s table %s at %s is not the one recorded in state file %s: its TableId is %s, not %s; "
		        "name the right server, or start again with another state file",
		        sync_side_names[side], t->name[side], client_endpoint(s->control[side].client), s->o.state, id,
		        t->id[side]);
	free(id);
	return code;
}

int sync_check_known(struct sync *s)
{
	bool writes = !s->read_only && s->state.phase < SYNC_ENDED;
	int code = 0;

	SYNC_FOREACH_TABLE(s, t) {
		for (enum sync_side side = 0; code == 0 && side < SYNC_SIDES; side++) {
			code = describe(s, t, side, false);
			if (code == 0)
				code = check_identity(s, t, side);
		}
		if (code == 0)
			code = check_pair(t);
		if (code == 0 && writes)
			code = sync_owner_check(s, t);
		if (code == 0 && writes)
			code = check_ttl(t);
		if (code == 0 && writes)
			check_indexes(t);
		if (t->id[SYNC_SOURCE] == NULL)
			t->items = schema_number(buf_view(&t->schema[SYNC_SOURCE].text), "ItemCount");
	}
	return code;
}

int sync_check_mend(struct sync *s)
{
	int code = sync_check_known(s);

	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = check_stream(s, t);
	SYNC_FOREACH_TABLE(s, t)
		if (code == 0)
			code = mark_source(s, t);
	s->state.disabling = false;
	return code;
}
