/* global_world: the nodes of index_world.h, a BASE that is global in the region HERE, and the requests of a relay to it. */
#ifndef T_GLOBAL_WORLD_H
#define T_GLOBAL_WORLD_H

#include "t/unit/ddb-node/service/index/index_world.h"

#define HERE 50u
#define THERE 60u
#define CHILD 40u
#define LABEL 1700000000123u
#define SECOND_US 1000000u
#define TXID BYTES_LIT("a transaction id")
#define PAGE_ROWS_MAX 256

static struct {
	uint64_t indexes;           /* the IndexVersion of the last definition */
	struct msg_global_told told; /* the last answer; it points into w.answer */
	struct buf rows;            /* list of global_row, for the next global_write */
	bool closed;                /* the next definition is */
} relay;

static inline uint64_t wall_us(void)
{
	return WALL_US + w.now + (uint64_t)w.wall_off;
}

static inline struct group *led(uint64_t group)
{
	return replica_find(leader(group)->n, group);
}

static inline struct service_metrics *counted(void)
{
	return service_metrics(leader(BASE)->n);
}

/* Frees body.  The answer comes later, or is there already. */
static inline void send_request(struct peer *p, unsigned type, struct buf *body)
{
	w.type = 0;
	node_request(p->n, 1, 1, type, buf_view(body), w.now);
	turn(p);
	buf_fini(body);
}

/* Every answer begins with its result. */
static inline enum result await_result(void)
{
	for (unsigned i = 0; i < 1000 && w.type == 0; i++)
		run(STEP_US);
	assert(w.type != 0);
	if (w.type == MSG_global_told)
		assert(msg_get_global_told(buf_view(&w.answer), &relay.told, MSG_VERSION));
	return (enum result)load_u16(w.answer.p);
}

/* --- definitions -------------------------------------------------------------------------------------------------- */

/* The next definition, with a stream.  region 0: the table is plain.  x: its one global index, or NULL. */
static inline void send_definition(uint32_t region, const struct index_def *x)
{
	struct item_build *b = &w.build;
	struct buf body = { 0 };

	item_build_reset(b);
	item_build_item(b);
	put_key_part(b, "pk");
	item_build_name(b, BYTES_LIT("AttributeDefinitions")), item_build_open(b, ITEM_L);
	put_type(b, "pk"), put_type(b, "a"), item_build_close(b);
	item_build_name(b, BYTES_LIT("IndexVersion")), item_build_u64(b, ++relay.indexes);
	item_build_name(b, BYTES_LIT("Stream")), item_build_u64(b, LABEL);
	if (region != 0)
		item_build_name(b, BYTES_LIT("Region")), item_build_u64(b, region);
	if (relay.closed)
		item_build_name(b, BYTES_LIT("Fenced")), item_build_bool(b, true);
	if (x != NULL) {
		item_build_name(b, BYTES_LIT("GlobalSecondaryIndexes")), item_build_open(b, ITEM_L);
		put_index(b, x), item_build_close(b);
	}
	item_build_close(b);
	msg_put_group_indexes(&body, &(struct msg_group_indexes){ 1, BASE, relay.indexes, item_build_view(b) }, MSG_VERSION);
	send_request(leader(BASE), MSG_group_indexes, &body);
}

static inline void define(uint32_t region, const struct index_def *x)
{
	send_definition(region, x);
	CHECK_INT(await_result(), RESULT_OK);
	run(4 * STEP_US);
}

static inline void start_plain(unsigned nodes)
{
	start(nodes);
	relay.indexes = 0;
	relay.closed = false;
}

static inline void start_global(unsigned nodes)
{
	start_plain(nodes);
	define(HERE, NULL);
}

/* All nodes begin again, with the options in w.opt. */
static inline void restart_all(void)
{
	for (uint32_t id = 1; id <= w.nodes; id++) {
		node_down(id);
		boot(&w.peer[id - 1]);
	}
	leader(BASE);
}

static inline void send_split(void)
{
	struct buf body = { 0 };

	msg_put_group_split(&body, &(struct msg_group_split){ 1, BASE, CHILD, HALF }, MSG_VERSION);
	send_request(leader(BASE), MSG_group_split, &body);
}

/* CHILD gets the keys from HALF on.  Returns when it was born. */
static inline uint64_t split_in_half(void)
{
	struct msg_group_parted m;

	send_split();
	assert(await_result() == RESULT_OK && msg_get_group_parted(buf_view(&w.answer), &m, MSG_VERSION));
	leader(CHILD);
	return m.time;
}

/* Does the last answer say that its partition ends where CHILD begins? */
static inline bool told_of_split(void)
{
	struct msg_partition p;

	return msg_get_partition(relay.told.partition, &p, MSG_VERSION) && p.high.n == KEY_HASH_N && bytes_starts(HALF, p.high);
}

/* --- items -------------------------------------------------------------------------------------------------------- */

/* Valid until the next call. */
static inline struct bytes key_of(const char *name)
{
	static uint8_t room[64];
	struct buf key = { 0 };
	size_t n;

	key_begin(&key, w.hasher, (struct value){ .tag = ITEM_S, .body = bytes_str(name) });
	n = key.n;
	memcpy(room, key.p, n);
	buf_fini(&key);
	return (struct bytes){ room, n };
}

/* The i-th name whose key is below HALF, or not.  Valid until the next call with the same `upper`. */
static inline const char *name_in(bool upper, unsigned i)
{
	static char name[2][16];

	for (unsigned k = 0;; k++) {
		snprintf(name[upper], sizeof name[upper], "k%u", k);
		if ((bytes_cmp(key_of(name[upper]), HALF) >= 0) == upper && i-- == 0)
			return name[upper];
	}
}

/* The attribute a of an item; "-": there is no item.  Valid until the next call. */
static inline const char *value_of(struct bytes item)
{
	static char text[32];
	struct value v;

	if (item.n == 0 || !item_get(item, BYTES_LIT("a"), &v))
		return "-";
	snprintf(text, sizeof text, "%.*s", BYTES_ARG(v.body));
	return text;
}

struct seen {
	char value[32];
	struct item_version version;
	uint64_t time;
};

/* What that node's replica has chosen. */
static inline struct seen seen_at(struct peer *p, uint64_t group, const char *name)
{
	struct group *g = replica_find(p->n, group);
	struct image im = { 0 };
	struct seen s;

	assert(image_get(p->n, g, key_of(name), group_chosen(g), &im));
	s = (struct seen){ .version = im.item_version, .time = im.time };
	snprintf(s.value, sizeof s.value, "%s", value_of(im.found ? im.item : BYTES_NONE));
	buf_fini(&im.row);
	return s;
}

static inline struct seen seen(const char *name)
{
	return seen_at(leader(BASE), BASE, name);
}

static inline bool is_version(struct item_version v, uint64_t time, uint32_t region, bool deleted)
{
	return item_version_cmp(v, (struct item_version){ time, region, deleted }) == 0;
}

/* Was it a client of this region who wrote the row? */
static inline bool is_ours(const char *name, const char *value)
{
	struct seen s = seen(name);

	return strcmp(s.value, value) == 0 && is_version(s.version, s.time, HERE, value[0] == '-');
}

/* A client's put of an item whose time to live is over. */
static inline void put_expired(const char *name)
{
	struct item_build *b = &w.build;
	struct buf ops = { 0 };

	item_build_reset(b);
	item_build_item(b);
	put_s(b, "pk", name), put_s(b, "a", "stale");
	item_build_name(b, BYTES_LIT("until")), item_build_u64(b, wall_us() / SECOND_US - 1);
	item_build_close(b);
	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_PUT, .key = key_of(name), .item = item_build_view(b) }), MSG_VERSION);
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
}

static inline void expire(void)
{
	ttl_set(led(BASE), BYTES_LIT("until"));
	turn_changed(leader(BASE)->n, led(BASE));
	run(20 * STEP_US);
	ttl_set(led(BASE), BYTES_NONE);
}

/* A client deletes the items d0, d1, ... */
static inline void delete_many(unsigned count)
{
	for (unsigned i = 0; i < count;) {
		struct buf ops = { 0 };
		char name[16];

		do {
			snprintf(name, sizeof name, "d%u", i);
			add_item(&ops, name, NULL, NULL, 0);
		} while (++i < count && i % ENTRY_OPS_MAX != 0);
		send_ops(&ops);
		CHECK_INT(answered(), RESULT_OK);
	}
	run(4 * STEP_US);
}

/* --- transactions ------------------------------------------------------------------------------------------------- */

/* Lock an item for a put of value; NULL: for a delete; "?": for a condition check. */
static inline void prepare(const char *name, const char *value)
{
	struct msg_tx_prepare m = { BASE, TABLE, 1, TXID, group_clock(led(BASE)) + 1, 99, BYTES_LIT("its row in the ledger"), BYTES_NONE, 0 };
	struct buf ops = { 0 }, body = { 0 };

	if (value != NULL && value[0] == '?')
		MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_CHECK, .key = key_of(name) }), MSG_VERSION);
	else
		add_item(&ops, name, value, NULL, 0);
	m.ops = buf_view(&ops);
	msg_put_tx_prepare(&body, &m, MSG_VERSION);
	send_request(leader(BASE), MSG_tx_prepare, &body);
	CHECK_INT(await_result(), RESULT_OK);
	buf_fini(&ops);
}

static inline void finish(const char *name, bool commit)
{
	struct buf keys = { 0 }, body = { 0 };

	buf_lenbytes(&keys, key_of(name));
	msg_put_tx_finish(&body, &(struct msg_tx_finish){ BASE, TABLE, TXID, commit, buf_view(&keys), 0 }, MSG_VERSION);
	send_request(leader(BASE), MSG_tx_finish, &body);
	CHECK_INT(await_result(), RESULT_OK);
	buf_fini(&keys);
}

/* --- a relay's requests ------------------------------------------------------------------------------------------- */

/* What is 0 in m stands for BASE, the group's first key, and the last definition.  Frees body. */
static inline void send_ask(struct peer *p, struct msg_global_ask m, unsigned type, struct buf *body)
{
	struct buf all = { 0 };

	m.group = m.group != 0 ? m.group : BASE;
	m.table = TABLE;
	m.indexes = m.indexes != 0 ? m.indexes : relay.indexes;
	m.key = m.key.n == 0 && m.group == CHILD ? HALF : m.key;
	m.type = (uint16_t)type;
	m.body = buf_view(body);
	msg_put_global_ask(&all, &m, MSG_VERSION);
	buf_fini(body);
	send_request(p != NULL ? p : leader(m.group), MSG_global_ask, &all);
}

#define PLAIN_ASK ((struct msg_global_ask){ 0 })
#define ASK_CHILD ((struct msg_global_ask){ .group = CHILD })

/* Add a row to the next write.  value NULL: a tombstone. */
static inline void add_large_row(const char *name, const char *value, uint64_t time, uint32_t region, size_t filler)
{
	struct buf ops = { 0 };
	struct bytes list, raw;
	struct msg_op op;

	add_item(&ops, name, value, NULL, filler);
	list = buf_view(&ops);
	assert(msg_list_next(&list, &raw) && msg_get_op(raw, &op, MSG_VERSION));
	MSG_LIST_PUT(&relay.rows, global_row, (&(struct msg_global_row){ op.key, op.item, time, region, time }), MSG_VERSION);
	buf_fini(&ops);
}

static inline void add_row(const char *name, const char *value, uint64_t time, uint32_t region)
{
	add_large_row(name, value, time, region, 0);
}

static inline void send_rows(struct peer *p, struct msg_global_ask m, bool repair)
{
	struct buf body = { 0 };

	msg_put_global_write(&body, &(struct msg_global_write){ buf_view(&relay.rows), repair }, MSG_VERSION);
	buf_fini(&relay.rows);
	send_ask(p, m, MSG_global_write, &body);
}

static inline struct msg_global_written await_written(void)
{
	struct msg_global_written m = { 0 };

	CHECK_INT(await_result(), RESULT_OK);
	CHECK(msg_get_global_written(relay.told.body, &m, MSG_VERSION));
	return m;
}

/* A letter for each row: applied, obsolete, locked, future, elsewhere. */
static inline const char *outcomes(void)
{
	static char text[ENTRY_OPS_MAX + 1];
	struct bytes all = await_written().outcomes;

	for (size_t i = 0; i < all.n; i++)
		text[i] = "aolfe"[all.p[i]];
	text[all.n] = 0;
	return text;
}

static inline const char *write_rows(void)
{
	send_rows(NULL, PLAIN_ASK, false);
	return outcomes();
}

static inline const char *replicate(const char *name, const char *value, uint64_t time, uint32_t region)
{
	add_row(name, value, time, region);
	return write_rows();
}

/* The time of the entry; 0: it was refused. */
static inline uint64_t advance(uint64_t time, uint64_t horizon)
{
	struct msg_global_advanced m = { 0 };
	struct buf body = { 0 };

	msg_put_global_advance(&body, &(struct msg_global_advance){ time, horizon }, MSG_VERSION);
	send_ask(NULL, PLAIN_ASK, MSG_global_advance, &body);
	if (await_result() == RESULT_OK)
		CHECK(msg_get_global_advanced(relay.told.body, &m, MSG_VERSION));
	return m.time;
}

struct page {
	enum result result;
	struct msg_global_page m;
	struct msg_global_row row[PAGE_ROWS_MAX];
	size_t n;
};

/* Valid until the next request. */
static inline const struct page *await_page(void)
{
	static struct page p;
	struct bytes raw;

	p = (struct page){ .result = await_result() };
	if (p.result == RESULT_OK)
		CHECK(msg_get_global_page(relay.told.body, &p.m, MSG_VERSION));
	for (struct bytes rest = p.m.rows; p.n < PAGE_ROWS_MAX && msg_list_next(&rest, &raw); p.n++)
		CHECK(msg_get_global_row(raw, &p.row[p.n], MSG_VERSION));
	return &p;
}

static inline const struct page *ask_changes(struct peer *p, struct msg_global_ask m, struct msg_global_changes from)
{
	struct buf body = { 0 };

	msg_put_global_changes(&body, &from, MSG_VERSION);
	send_ask(p, m, MSG_global_changes, &body);
	return await_page();
}

static inline struct msg_global_changes position_after(const struct page *p)
{
	return (struct msg_global_changes){ .after_time = p->m.next_time, .after_n = p->m.next_n };
}

static inline struct msg_global_changes newest(void)
{
	return position_after(ask_changes(NULL, PLAIN_ASK, (struct msg_global_changes){ .after_time = UINT64_MAX }));
}

/* Waits until the leader has applied what is chosen. */
static inline const struct page *changes(struct msg_global_changes from)
{
	run(4 * STEP_US);
	return ask_changes(NULL, PLAIN_ASK, from);
}

static inline const struct page *scan(struct msg_global_ask m, struct msg_global_scan what)
{
	struct buf body = { 0 };

	msg_put_global_scan(&body, &what, MSG_VERSION);
	send_ask(NULL, m, MSG_global_scan, &body);
	return await_page();
}

static inline const struct page *scan_all(void)
{
	return scan(PLAIN_ASK, (struct msg_global_scan){ 0 });
}

/* --- a reader of the stream --------------------------------------------------------------------------------------- */

/* Reads a page after *q, and moves *q on.  A letter for each record: insert, modify, remove; "+" if there are more. */
static inline const char *read_stream(struct peer *p, struct msg_changes *q)
{
	static char text[PAGE_ROWS_MAX + 2];
	struct msg_changes_page page = { 0 };
	struct buf body = { 0 };
	struct msg_change change;
	struct bytes raw;
	size_t n = 0;

	q->group = BASE, q->table = TABLE, q->stream = LABEL;
	msg_put_changes(&body, q, MSG_VERSION);
	send_request(p, MSG_changes, &body);
	CHECK(await_result() == RESULT_OK && msg_get_changes_page(buf_view(&w.answer), &page, MSG_VERSION));
	while (n < PAGE_ROWS_MAX && msg_list_next(&page.changes, &raw))
		text[n++] = msg_get_change(raw, &change, MSG_VERSION) ? "?imr"[change.kind] : '!';
	strcpy(text + n, page.more ? "+" : "");
	q->after_time = page.next_time, q->after_n = page.next_n;
	return text;
}

static inline const char *stream(void)
{
	run(4 * STEP_US);
	return read_stream(leader(BASE), &(struct msg_changes){ 0 });
}

#endif
