/*
 * The operator creates the table in one region, lets clients fill it, and makes it global.  Then it adds and removes
 * replicas, splits partitions and changes shared settings, at random.  It does not wait for answers: the oracle learns
 * from the catalogues what has become of a request.  It removes the anchor only at the end of some runs, in
 * which all members remove each other.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "data/index.h"
#include "json/pjson.h"
#include "regions.h"

#define TIMEOUT_US (5 * SEC)
#define FINALE_US (6 * SEC) /* before healing */
#define SPLITS_MAX 3  /* that are asked of one region */
#define INDEXES_MAX 4 /* that are added */

#define THROUGHPUT "{'ReadCapacityUnits': 5, 'WriteCapacityUnits': %" PRIu64 "}"
#define INDEX                                                                                          \
	"{'IndexName': '%s', 'KeySchema': [{'AttributeName': 'g', 'KeyType': 'HASH'}], 'Projection': " \
	"{'ProjectionType': '%s'}, 'ProvisionedThroughput': {'ReadCapacityUnits': 5, 'WriteCapacityUnits': 5}}"

struct host {
	struct process p;
	uint64_t next_at;
	unsigned splits[REGIONS], removals, indexes;
};

/* --- requests ----------------------------------------------------------------------------------------------------- */

static void on_done(struct process *p, uint64_t tag, unsigned type, struct bytes body)
{
	struct msg_admin_done m;

	(void)p, (void)tag;
	if (type == MSG_admin_done && msg_get_admin_done(body, &m, MSG_VERSION) && m.result == RESULT_INTERNAL)
		world_fail("autoadmin answers with an internal error: %.*s", BYTES_ARG(m.text));
}

static void send_to(struct process *p, const struct region *r, const char *verb, struct bytes body)
{
	struct buf out = { 0 };

	msg_put_admin(&out, &(struct msg_admin){ .verb = bytes_str(verb), .name = BYTES_LIT(TABLE), .body = body }, MSG_VERSION);
	net_call(p, r->admin, &(struct net_call){ MSG_admin, buf_view(&out), TIMEOUT_US, on_done, 0, false });
	buf_fini(&out);
}

void operator_edit(struct process *p, const struct region *r, enum msg_global_action action, const struct region *of,
                   uint64_t joined)
{
	struct buf out = { 0 };

	msg_put_global_edit(&out, &(struct msg_global_edit){ action, bytes_str(of->name), joined, BYTES_NONE },
	                    MSG_VERSION);
	send_to(p, r, "global", buf_view(&out));
	buf_fini(&out);
}

static struct region *some_region(struct world *w)
{
	return &w->region[world_below(w, REGIONS)];
}

static bool stays(const struct world *w, const struct copy *c)
{
	return history_is_member(w, c) && history_is_active(c) && !c->leaving && !c->lost;
}

/* A region whose replica stays, other than `but` if that is possible. */
static struct region *some_member(struct world *w, const struct region *but)
{
	struct region *r = some_region(w);

	return r != but && stays(w, r->copy) ? r : w->anchor->region;
}

/* --- replicas ----------------------------------------------------------------------------------------------------- */

/* Without a stream the table gets one when it becomes global. */
static void create(struct process *p)
{
	static const char *const stream = "'LatestStreamLabel': '2023-11-14T22:13:20.000', 'StreamSpecification'";
	struct world *w = p->w;
	bool has_stream = w->k.keys_only || world_chance(w, 500);

	send_to(p, p->region, "create",
	        world_item(w,
	                   "{'TableName': '" TABLE "', 'KeySchema': [{'AttributeName': 'pk', 'KeyType': 'HASH'}], "
	                   "'AttributeDefinitions': [{'AttributeName': 'pk', 'AttributeType': 'S'}, "
	                   "{'AttributeName': 'g', 'AttributeType': 'S'}], 'BillingMode': 'PROVISIONED', "
	                   "'ProvisionedThroughput': " THROUGHPUT ", 'GlobalSecondaryIndexes': [" INDEX "], "
	                   "'TimeToLive': {'AttributeName': 't', 'Enabled': true}, "
	                   "%s: {'StreamEnabled': true, 'StreamViewType': '%s'}}",
	                   UINT64_C(5), "first", "ALL", has_stream ? stream : "'Unused'",
	                   w->k.keys_only ? "KEYS_ONLY" : "NEW_AND_OLD_IMAGES"));
}

/* A table that is in the way is mostly deleted first.  False: all regions are members. */
static bool add(struct host *o)
{
	struct world *w = o->p.w;
	unsigned first = (unsigned)world_below(w, REGIONS);

	for (unsigned i = 0; i < REGIONS; i++) {
		struct region *r = &w->region[(first + i) % REGIONS];

		if (history_is_member(w, r->copy))
			continue;
		if (r->copy != NULL && !global_is(&r->copy->global) && world_chance(w, 900))
			send_to(&o->p, r, "delete", BYTES_NONE);
		else if (r->copy == NULL || world_chance(w, 200))
			operator_edit(&o->p, some_member(w, r), MSG_GLOBAL_ADD, r, 0);
		return true;
	}
	return false;
}

static void on_lost(struct world *w, const struct event *e)
{
	struct copy *c = w->copy[e->number];
	struct region *r = some_member(w, c->region);

	if (world_chance(w, 300))
		chaos_pause_relay(r, world_below(w, 3 * SEC));
	if (world_chance(w, 700))
		for (struct region *peer = w->region; peer < w->region + REGIONS; peer++)
			if (peer != c->region) {
				chaos_cut(w, peer, c->region, 5 * SEC);
				chaos_cut(w, c->region, peer, world_below(w, 10 * SEC));
			}
	w->count.lost++;
	operator_edit(e->to, r, MSG_GLOBAL_LOST, c->region, c->joined);
}

/* For a while its writes reach only one peer. */
static void lose(struct host *o, struct copy *c)
{
	struct world *w = o->p.w;
	uint64_t us = world_below(w, 4 * SEC);

	c->lost = true;
	chaos_cut(w, &w->region[(c->region->index + 1 + world_below(w, REGIONS - 1)) % REGIONS], c->region, 2 * us);
	world_at(w, world_until(w, us), (struct event){ .happen = on_lost, .to = &o->p, .number = c->index });
}

static void on_detach(struct world *w, const struct event *e)
{
	const struct copy *c = w->copy[e->number];

	if (c == c->region->copy)
		operator_edit(e->to, c->region, MSG_GLOBAL_DETACH, c->region, 0);
}

static void remove_one(struct host *o)
{
	enum { LOSE, LOSE_TOO, DELETE_THERE, DELETE_HERE, DETACH, DETACH_TOO, WAYS } how = world_below(o->p.w, WAYS);
	struct world *w = o->p.w;
	struct region *r = some_region(w);
	struct copy *c = r->copy;

	if (c == w->anchor || !history_is_member(w, c) || o->removals == w->k.removals || w->count.replicated == 0)
		return;
	o->removals++;
	c->leaving = true;
	if (how == LOSE || how == LOSE_TOO) {
		lose(o, c);
	} else if (how == DELETE_THERE) {
		operator_edit(&o->p, some_member(w, r), MSG_GLOBAL_DELETE, r, 0);
	} else if (how == DELETE_HERE) {
		send_to(&o->p, r, "delete", BYTES_NONE);
	} else {
		send_to(&o->p, r, "update", world_item(w, "{'DisassociationProtectionEnabled': false}"));
		world_at(w, world_until(w, 300 * MS),
		         (struct event){ .happen = on_detach, .to = &o->p, .number = c->index });
	}
}

static void on_remove(struct world *w, const struct event *e)
{
	operator_edit(e->to, &w->region[e->number / REGIONS], MSG_GLOBAL_DELETE, &w->region[e->number % REGIONS], 0);
}

void operator_replace(struct world *w, const struct region *r)
{
	unsigned pair = w->anchor->region->index * REGIONS + r->index;

	r->copy->leaving = true;
	world_at(w, w->now + SEC, (struct event){ .happen = on_remove, .to = w->operator, .number = pair });
}

/* Each member removes the next, at about the same time. */
static void remove_all(struct host *o)
{
	struct world *w = o->p.w;
	uint64_t spread_us = world_chance(w, 600) ? MS : SEC;
	struct region *member[REGIONS];
	unsigned n = 0;

	for (struct region *r = w->region; r < w->region + REGIONS; r++) {
		if (!history_is_member(w, r->copy))
			continue;
		if (!stays(w, r->copy) || global_digest(&r->copy->global) != global_digest(&w->anchor->global))
			return;
		member[n++] = r;
	}
	w->all_leave = n > 1;
	w->count.mutual_removals += w->all_leave;
	for (unsigned i = 0; i < n && w->all_leave; i++) {
		unsigned pair = member[i]->index * REGIONS + member[(i + 1) % n]->index;

		member[i]->copy->leaving = true;
		world_at(w, world_until(w, world_below(w, spread_us)),
		         (struct event){ .happen = on_remove, .to = &o->p, .number = pair });
	}
}

/* The new anchor must know all that the old one does. */
static void move_anchor(struct host *o)
{
	struct world *w = o->p.w;
	struct copy *c = some_member(w, w->anchor->region)->copy;

	if (!w->k.puts_back && global_digest(&c->global) == global_digest(&w->anchor->global)) {
		world_say(w, "%s is the anchor", c->region->name);
		w->anchor = c;
	}
}

/* --- partitions and settings -------------------------------------------------------------------------------------- */

static void split(struct host *o)
{
	struct world *w = o->p.w;
	const struct region *r = some_region(w);
	uint8_t key = (uint8_t)(1 + world_below(w, UINT8_MAX));

	if (r->copy == NULL || o->splits[r->index]++ >= SPLITS_MAX)
		return;
	item_build_reset(&w->build);
	item_build_item(&w->build);
	item_build_name(&w->build, BYTES_LIT("Token")), item_build_u64(&w->build, w->steps);
	item_build_name(&w->build, BYTES_LIT("Key")), item_build_b(&w->build, (struct bytes){ &key, 1 });
	item_build_close(&w->build);
	send_to(&o->p, r, "split", item_build_view(&w->build));
}

/* Appends an index of a definition as JSON. */
static void put_index(struct buf *out, struct bytes index, bool is_deleted)
{
	struct item_iter it = item_iter(index);
	struct json_write json = { .b = out };
	struct bytes name;
	struct value v;

	json_write_object(&json);
	while (item_next_pair(&it, &name, &v)) {
		json_write_key(&json, name);
		if (is_deleted && bytes_is(name, "IndexStatus"))
			json_write_string(&json, BYTES_LIT("DELETING"));
		else
			pjson_write_value(&json, v);
	}
	json_write_object_end(&json);
}

/* Adds the second index, or deletes it.  Regions may give it different projections. */
static struct bytes change_indexes(struct world *w, const struct table *t)
{
	struct buf list = { 0 };
	struct bytes indexes, name, change;
	bool has_second = false;
	struct value v;

	attr_list(t->definition, "GlobalSecondaryIndexes", &indexes);
	for (struct item_iter it = item_iter(indexes); item_next_value(&it, &v);) {
		attr_s(v.body, "IndexName", &name);
		has_second |= bytes_is(name, "second");
		buf_str(&list, list.n > 0 ? ", " : "");
		put_index(&list, v.body, bytes_is(name, "second"));
	}
	if (!has_second)
		buf_fmt(&list, ", " INDEX, "second", world_chance(w, 500) ? "ALL" : "KEYS_ONLY");
	change = world_item(w, "{'Version': %" PRIu64 ", 'GlobalSecondaryIndexes': [%.*s]}", t->version,
	                    BYTES_ARG(list));
	buf_fini(&list);
	return change;
}

enum setting { SETTING_TTL, SETTING_UNITS, SETTING_INDEX, SETTINGS };

static void change_setting(struct host *o, const struct region *r, enum setting which)
{
	struct world *w = o->p.w;
	struct bytes change;

	if (which == SETTING_INDEX && o->indexes++ < INDEXES_MAX)
		change = change_indexes(w, &r->copy->table);
	else if (which == SETTING_TTL)
		change = world_item(w, "{'TimeToLive': {'AttributeName': 't', 'Enabled': %s}}",
		                    r->copy->table.ttl.n > 0 ? "false" : "true");
	else
		change = world_item(w, "{'ProvisionedThroughput': " THROUGHPUT "}", 1 + world_below(w, 900));
	w->count.settings++;
	send_to(&o->p, r, "update", change);
}

static void change_settings(struct host *o)
{
	struct world *w = o->p.w;
	const struct region *r = some_member(w, NULL), *rival = some_member(w, r);
	enum setting which = world_below(w, SETTINGS);

	change_setting(o, r, which);
	if (rival == r)
		return;
	w->count.rival_settings++;
	change_setting(o, rival, world_chance(w, 700) ? which : world_below(w, SETTINGS));
}

/* --- the process -------------------------------------------------------------------------------------------------- */

static void tick(struct process *p)
{
	static void (*const actions[])(struct host * o) = { remove_one, move_anchor, split, split, change_settings };
	struct host *o = (struct host *)p;
	struct world *w = p->w;
	bool is_new = w->copies < REGIONS && o->removals == 0;

	o->next_at = w->now + (is_new ? 300 * MS + world_below(w, 700 * MS) : dice_spread(&w->dice, w->k.operate_us));
	if (w->now >= w->heal_at)
		o->next_at = NEVER;
	else if (w->anchor == NULL)
		create(p);
	else if (w->all_leave)
		split(o);
	else if (w->k.removals > 0 && w->now + FINALE_US >= w->heal_at && w->count.replicated > 0 && world_chance(w, 150))
		remove_all(o);
	else if (!world_chance(w, is_new ? 800 : 500) || !add(o))
		actions[world_below(w, ARRAY_LEN(actions))](o);
}

static uint64_t flush(struct process *p)
{
	return ((struct host *)p)->next_at;
}

void operator_add(struct world *w)
{
	static const struct process_kind kind = { .name = "operator", .tick = tick, .flush = flush };

	w->operator = process_new(w, some_region(w), &kind, 0, sizeof(struct host));
}
