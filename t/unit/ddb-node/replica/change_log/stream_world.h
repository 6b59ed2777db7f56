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

/*
 * What a reader of put_numbers gets who goes on after each gap: "0-4 lost 10-24" are the numbers of the records, and
 * what the reader was told between them.
 */
static inline const char *story(uint32_t id)
{
	static const char *const told[] = { "", " trimmed", " lost", " copying" };
	static char text[400];
	struct msg_changes q = { .group = BASE, .table = TABLE, .stream = LABEL, .limit = 4 };
	const struct read *r;
	struct buf b = { 0 };
	int previous = -2;

	do {
		r = ask(id, &q);
		if (r->page.missed > (q.after_time == 0 ? MSG_MISSED_TRIMMED : MSG_MISSED_NOTHING)) {
			if (previous >= 0)
				buf_fmt(&b, "-%d", previous);
			buf_str(&b, told[r->page.missed]);
			previous = -2;
		}
		for (size_t i = 0; i < r->n; i++) {
			int number = atoi(text_of(r->v[i].new));

			CHECK(previous < 0 || number == previous + 1); /* no record is skipped silently */
			if (previous < 0)
				buf_fmt(&b, " %d", number);
			previous = number;
		}
		q.after_time = r->page.next_time;
		q.after_n = r->page.next_n;
	} while (r->page.result == RESULT_OK && r->page.more);
	if (previous >= 0)
		buf_fmt(&b, "-%d", previous);
	snprintf(text, sizeof text, "%.*s", b.n > 0 ? (int)b.n - 1 : 0, b.n > 0 ? (const char *)b.p + 1 : "");
	buf_fini(&b);
	return text;
}

static inline size_t count_remains(uint32_t id, uint64_t segment)
{
	struct store s = store_mem_store(up(id)->store);
	struct store_meta meta;
	struct store_cursor *c = s.ops->remains(s.ctx, segment, (struct hole){ 0 }, &meta);
	struct bytes key, row;
	size_t count = 0;

	while (s.ops->next(c, &key, &row))
		count++;
	s.ops->close(c);
	return count;
}

/* The node loses exactly these records of its first segment, and its log cannot make them again. */
static inline void lose_records(uint32_t id, size_t first, size_t end)
{
	const struct read *r = all(id, LABEL);
	struct system_key from = change_log_key(r->v[first].time, r->v[first].n),
			  until = change_log_key(r->v[end].time, r->v[end].n);
	uint64_t segment = change_log_id(BASE, log_of(id)->v[0].number);
	size_t left = count_remains(id, segment) - (end - first);

	trim_first_entry(id);
	for (unsigned seed = 1; count_remains(id, segment) > left; seed++)
		store_mem_hole(up(id)->store, segment, (struct hole){ system_row_view(&from), system_row_view(&until) },
		               seed);
}

static inline void check_stories(uint32_t nodes, const char *want, enum msg_history history)
{
	for (uint32_t id = 1; id <= nodes; id++) {
		CHECK_STR(story(id), want);
		CHECK_INT(state_of(id, BASE).history, history);
		CHECK_INT(state_of(id, BASE).stream_lost, history == MSG_HISTORY_LOST);
		CHECK_INT(repair_count(up(id)->n) + store_mem_reads(up(id)->store)->wrong_mends, 0);
	}
}

static inline void restart_all(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++)
		node_down(id);
	for (uint32_t id = 1; id <= w.nodes; id++)
		boot(&w.peer[id - 1]);
}

#endif
