/* stream_world: a group with a stream in node_world, and a reader of it. */
#ifndef T_STREAM_WORLD_H
#define T_STREAM_WORLD_H

#include "t/unit/ddb-node/node_world.h"

#include "cmd/ddb-node/store/change_log_id.h"

#define LABEL 1700000000123u
#define DAY_US 86400000000u

struct read {
	struct msg_changes_page page;
	struct msg_change v[512];
	size_t n;
};

static struct read *ask(uint32_t id, const struct msg_changes *q)
{
	static struct read r;
	struct peer *p = up(id);
	struct bytes rest, part;
	struct buf b = { 0 };

	msg_put_changes(&b, q, MSG_VERSION);
	w.type = 0;
	node_request(p->n, 1, 1, MSG_changes, buf_view(&b), w.now);
	turn(p);
	CHECK(w.type == MSG_changes_page && msg_get_changes_page(buf_view(&w.answer), &r.page, MSG_VERSION));
	for (rest = r.page.changes, r.n = 0; r.n < 512 && msg_list_next(&rest, &part); r.n++)
		CHECK(msg_get_change(part, &r.v[r.n], MSG_VERSION));
	buf_fini(&b);
	return &r;
}

static struct read *all(uint32_t id, uint64_t label)
{
	return ask(id, &(struct msg_changes){ .group = BASE, .table = TABLE, .stream = label });
}

static inline struct change_log *log_of(uint32_t id)
{
	return &replica_find(up(id)->n, BASE)->change_log;
}

static struct msg_group_state state_of(uint32_t id, uint64_t group)
{
	struct msg_group_state m = { 0 };

	change_log_report(up(id)->n, replica_find(up(id)->n, group), &m);
	return m;
}

/* From now on the group has a stream with this label; ended: it has none any more. */
static void set_stream(uint64_t version, uint64_t label, bool ended)
{
	struct system_key key = system_row_indexes();
	struct item_build *b = &w.build;
	struct peer *p = leader(BASE);
	struct mutation c;
	uint64_t slot;

	item_build_reset(b);
	item_build_item(b);
	put_key_part(b, "pk");
	item_build_name(b, BYTES_LIT("AttributeDefinitions")), item_build_open(b, ITEM_L);
	put_type(b, "pk"), item_build_close(b);
	item_build_name(b, BYTES_LIT("IndexVersion")), item_build_u64(b, version);
	item_build_name(b, BYTES_LIT("Stream")), item_build_u64(b, label);
	if (ended)
		item_build_name(b, BYTES_LIT("StreamEnded")), item_build_bool(b, true);
	item_build_close(b);
	assert(item_build_ok(b));
	mutation_begin(&c, p->n, replica_find(p->n, BASE));
	mutation_row(&c, system_row_view(&key), item_build_view(b));
	assert(mutation_propose(&c, 0, &slot) == RESULT_OK);
	mutation_fini(&c);
	turn(p);
	run(10 * STEP_US);
}

static const char *text_of(struct bytes item)
{
	static char text[2][64];
	static unsigned at;
	struct value v;

	at ^= 1;
	snprintf(text[at], sizeof text[at], "-");
	if (item.n > 0 && item_get(item, BYTES_LIT("a"), &v))
		snprintf(text[at], sizeof text[at], "%.*s", (int)v.body.n, (const char *)v.body.p);
	return text[at];
}

static void put_numbers(unsigned from, unsigned to)
{
	char key[16], value[16];

	for (unsigned i = from; i < to; i++) {
		snprintf(key, sizeof key, "k%u", i % 5);
		snprintf(value, sizeof value, "%u", i);
		put(key, value, NULL);
	}
}

static unsigned some(void *arg, uint64_t group, unsigned n)
{
	(void)group;
	return (unsigned)(fake_random(arg) % (n + 1));
}

static void damage_change_log(uint32_t id, uint64_t group)
{
	uint64_t segment = change_log_id(group, replica_find(up(id)->n, group)->change_log.v[0].number);

	node_down(id);
	CHECK(store_mem_damage(w.peer[id - 1].store, segment));
}

static uint32_t first_level = FORMAT_LEVEL_LAST;

static void start_with_changes(unsigned nodes)
{
	start(nodes);
	set_level(first_level);
	first_level = FORMAT_LEVEL_LAST;
	set_stream(1, LABEL, false);
	put_numbers(0, 20);
	run(1000000);
}

static void trim_first_entry(uint32_t id)
{
	struct group *g = replica_find(up(id)->n, BASE);

	glog_trim(&g->log, 2);
	px_trimmed(&g->px, 2);
}

static enum fate no_copies(const struct packet *p)
{
	return p->type == MSG_history_want ? LOSE : DELIVER;
}

#endif
