/*
 * fake_host: the world around one relay, of region "us" and table "notes".  It plays autoadmin, memds, the nodes and
 * the peers "eu" and "ap".  Their nodes lack global_follow.  Keys are one letter.
 * Calls are answered a millisecond later.
 */
#ifndef T_RELAY_FAKE_HOST_H
#define T_RELAY_FAKE_HOST_H

#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "cmd/ddb-relay/core/relay.h"
#include "data/global.h"
#include "data/item_version.h"
#include "data/table.h"
#include "t/lib/table_build.h"

#define FAKE_CHANGES_MAX 64
#define FAKE_TABLE 5

struct fake_change {
	uint64_t time;
	uint8_t key;
};

struct fake_peer {
	const char *region;
	bool cut;
	enum result merge;   /* its answer to MERGE */
	struct global knows; /* n = 0: what we do */
	uint64_t watermark;  /* in its progress; 0: it has saved none */
	uint64_t clock, oldest, horizon;
	uint64_t split_at; /* from then on, keys from "m" on are in a second partition; 0: never */
	size_t splinter;   /* not 0: every partition claims to end at once, at a key of so many bytes */
	struct fake_change change[FAKE_CHANGES_MAX];
	size_t nchanges;
	unsigned scans;
	struct msg_global_scan scan; /* the last one */
};

static struct fake {
	struct relay *relay;
	uint64_t now;
	struct env_call *call; /* they own their views */
	size_t ncalls;
	struct item_build build;
	/* autoadmin */
	struct global global;
	uint64_t version, epoch;
	struct buf progress, reports;
	bool released;
	unsigned edits[MSG_GLOBAL_RETIRE + 1];
	bool recovery;
	enum result retire; /* the result of RETIRE */
	/* ddb-archive */
	const char *backup; /* the status of every backup; NULL: it does not answer */
	bool pending;       /* a user's backup is */
	unsigned created, discarded;
	/* the nodes 1, 2 and 3; 2 leads */
	uint64_t has[256];    /* the time of each key's version */
	uint8_t outcome[256]; /* if not APPLIED, the key's rows get this */
	bool purged[256];     /* a tombstone has come for the key */
	uint32_t origin[256]; /* the region of its version */
	uint64_t listed_horizon;
	enum result refusal;
	unsigned trimmed; /* a bit for each node that lacks old changes */
	uint64_t clock, horizon, written_under, units;
	size_t page_bytes; /* of the nodes' pages */
	struct fake_peer peer[2];
	struct bytes noise; /* if not empty, the peers answer every request with this body */
	struct buf answer;  /* the last region_answer */
	unsigned answers;
} fake;

static inline struct bytes fake_definition(const struct global *of, const char *region)
{
	struct table t = { .id = FAKE_TABLE, .version = fake.version, .schema = 1, .name = BYTES_LIT("notes"),
		           .status = TABLE_ACTIVE, .billing = TABLE_PAY_PER_REQUEST,
		           .key = { .part = { { BYTES_LIT("id"), ITEM_S } }, .n = 1, .hash_n = 1 } };
	struct global g = *of;
	struct item_build more;

	g.region = bytes_str(region);
	item_build_init(&more);
	item_build_item(&more);
	global_put(&more, &g);
	item_build_name(&more, BYTES_LIT("IndexVersion")), item_build_u64(&more, fake.version);
	if (fake.recovery) {
		item_build_name(&more, BYTES_LIT("Recovery")), item_build_open(&more, ITEM_M);
		item_build_name(&more, BYTES_LIT("Enabled")), item_build_bool(&more, true);
		item_build_close(&more);
	}
	item_build_close(&more);
	t.definition = item_build_view(&more);
	item_build_reset(&fake.build);
	table_build(&fake.build, &t);
	item_build_fini(&more);
	return item_build_view(&fake.build);
}

static inline void fake_member(const char *region, enum global_state state)
{
	global_enter(&fake.global, &(struct global_member){ .region = bytes_str(region), .joined = 100, .state = state });
	fake.version++;
}

static inline void fake_put_back(void)
{
	fake.global.member[global_self(&fake.global) - fake.global.member].put_back = ++fake.global.resync;
	fake.version++;
}

static inline void fake_write(struct fake_peer *p, char key, uint64_t time)
{
	assert(p->nchanges < FAKE_CHANGES_MAX && time > p->clock);
	p->change[p->nchanges++] = (struct fake_change){ time, (uint8_t)key };
	p->clock = time;
}

static inline void fake_told(struct buf *out, enum result result, struct bytes high, struct buf *body)
{
	struct buf partition = { 0 };

	msg_put_partition(&partition, &(struct msg_partition){ .group = 9, .high = high, .leader = 2 }, MSG_VERSION);
	msg_put_global_told(out, &(struct msg_global_told){ .result = (uint16_t)result, .partition = buf_view(&partition), .body = buf_view(body) },
	                    MSG_VERSION);
	buf_fini(&partition);
	buf_fini(body);
}

/* --- autoadmin and memds ------------------------------------------------------------------------------------------ */

static inline void fake_sync(struct bytes body, struct buf *out)
{
	struct msg_relay_table table = { FAKE_TABLE, fake.version, BYTES_LIT("notes") };
	struct buf tables = { 0 };
	struct msg_relay_sync m;
	struct bytes saved;
	bool ok = msg_get_relay_sync(body, &m, MSG_VERSION);

	assert(ok);
	if (m.epoch == fake.epoch && msg_list_next(&m.saves, &saved))
		buf_clear(&fake.progress), buf_bytes(&fake.progress, saved);
	buf_clear(&fake.reports), buf_bytes(&fake.reports, m.reports);
	fake.released = m.release;
	if (global_is(&fake.global))
		MSG_LIST_PUT(&tables, relay_table, &table, MSG_VERSION);
	msg_put_relay_synced(out, &(struct msg_relay_synced){ fake.epoch, buf_view(&tables) }, MSG_VERSION);
	buf_fini(&tables);
}

static inline void fake_edit(struct bytes body, struct buf *out)
{
	struct msg_global_edit m;
	bool ok = msg_get_global_edit(body, &m, MSG_VERSION);

	assert(ok);
	fake.edits[m.action]++;
	if (m.action == MSG_GLOBAL_READY || m.action == MSG_GLOBAL_LEFT || (m.action == MSG_GLOBAL_RETIRE && fake.retire == RESULT_OK))
		fake_member("us", m.action == MSG_GLOBAL_READY ? GLOBAL_ACTIVE : GLOBAL_GONE);
	if (m.action == MSG_GLOBAL_SYNCED) {
		fake.global.member[global_member(&fake.global, m.region) - fake.global.member].synced = fake.global.resync;
		fake.version++;
	}
	if (m.action == MSG_GLOBAL_LOST)
		fake_member(bytes_is(m.region, "eu") ? "eu" : "ap", GLOBAL_GONE);
	msg_put_global_state(out, &(struct msg_global_state){ fake_definition(&fake.global, "us"), buf_view(&fake.progress) },
	                     MSG_VERSION);
}

static inline unsigned fake_admin(const struct env_call *c, struct buf *out)
{
	struct buf body = { 0 };
	unsigned retired = fake.edits[MSG_GLOBAL_RETIRE];
	struct msg_admin m;

	msg_get_admin(c->body, &m, MSG_VERSION);
	if (bytes_is(m.verb, "describe"))
		buf_bytes(&body, fake_definition(&fake.global, "us"));
	else
		(bytes_is(m.verb, "relay") ? fake_sync : fake_edit)(m.body, &body);
	msg_put_admin_done(out, &(struct msg_admin_done){ .result = fake.edits[MSG_GLOBAL_RETIRE] > retired ? fake.retire : RESULT_OK,
	                                                 .body = buf_view(&body) }, MSG_VERSION);
	buf_fini(&body);
	return MSG_admin_done;
}

static inline unsigned fake_archive(const struct env_call *c, struct buf *out)
{
	struct item_build *b = &fake.build;
	struct msg_admin m;

	if (fake.backup == NULL || !msg_get_admin(c->body, &m, MSG_VERSION))
		return 0;
	fake.created += bytes_is(m.verb, "backup-create");
	fake.discarded += bytes_is(m.verb, "backup-delete");
	item_build_reset(b);
	item_build_item(b);
	item_build_name(b, BYTES_LIT("Status")), item_build_s(b, bytes_str(fake.backup));
	if (bytes_is(bytes_str(fake.backup), "DELETED"))
		item_build_name(b, BYTES_LIT("Lost")), item_build_s(b, BYTES_LIT("no space"));
	item_build_close(b);
	msg_put_admin_done(out, &(struct msg_admin_done){ .result = fake.pending ? RESULT_BACKUP_IN_USE : RESULT_OK, .body = item_build_view(b) },
	                   MSG_VERSION);
	return MSG_admin_done;
}

static inline unsigned fake_memds(const struct env_call *c, struct buf *out)
{
	struct buf nodes = { 0 }, members = { 0 }, parts = { 0 };
	struct msg_route m = { .table_version = fake.version, .nodes_version = 1 };
	struct msg_lookup q;

	msg_get_lookup(c->body, &q, MSG_VERSION);
	for (uint32_t i = 1; i <= 3; i++) {
		MSG_LIST_PUT(&nodes, node, (&(struct msg_node){ .incarnation = i, .addr = BYTES_LIT("unix:n") }), MSG_VERSION);
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, 1 }), MSG_VERSION);
	}
	MSG_LIST_PUT(&parts, partition, (&(struct msg_partition){ .group = 9, .leader = 1, .members = buf_view(&members) }),
	             MSG_VERSION);
	m.nodes = buf_view(&nodes);
	m.partitions = buf_view(&parts);
	m.definition = fake_definition(&fake.global, "us");
	if (!bytes_is(q.table, "notes"))
		m = (struct msg_route){ .result = RESULT_NO_TABLE };
	msg_put_route(out, &m, MSG_VERSION);
	buf_fini(&nodes), buf_fini(&members), buf_fini(&parts);
	return MSG_route;
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */

static inline void fake_apply(struct bytes body, struct buf *out)
{
	struct buf outcomes = { 0 };
	struct msg_global_write m = { 0 };
	struct msg_global_row row;
	struct bytes raw;

	msg_get_global_write(body, &m, MSG_VERSION);
	while (msg_list_next(&m.rows, &raw) && msg_get_global_row(raw, &row, MSG_VERSION) && row.key.n > 0) {
		uint8_t key = row.key.p[0], outcome = row.time <= fake.has[key] ? MSG_ROW_OBSOLETE : fake.outcome[key];

		fake.purged[key] |= row.item.n == 0;
		if (outcome == MSG_ROW_APPLIED)
			fake.has[key] = row.time;
		buf_u8(&outcomes, outcome);
	}
	msg_put_global_written(out, &(struct msg_global_written){ buf_view(&outcomes), outcomes.n, BYTES_NONE }, MSG_VERSION);
	buf_fini(&outcomes);
}

static inline void fake_list(struct buf *out)
{
	struct buf marks = { 0 }, body = { 0 };

	for (uint8_t key = 'a'; key <= 'z'; key++) {
		struct msg_global_mark m = { { &key, 1 }, fake.has[key], fake.origin[key], fake.purged[key], 0 };

		if (m.time != 0 && !m.deleted)
			MSG_LIST_PUT(&marks, global_mark, &m, MSG_VERSION);
	}
	msg_put_global_summed(&body, &(struct msg_global_summed){ .marks = buf_view(&marks) }, MSG_VERSION);
	msg_put_global_told(out, &(struct msg_global_told){ .has_horizon = true, .horizon = fake.listed_horizon, .body = buf_view(&body) },
	                    MSG_VERSION);
	buf_fini(&marks), buf_fini(&body);
}

static inline unsigned fake_node(const struct env_call *c, struct buf *out)
{
	enum result result = c->incarnation == 2 ? fake.refusal : RESULT_NOT_LEADER;
	struct msg_global_advance advance;
	struct msg_global_ask m;
	struct buf body = { 0 };

	msg_get_global_ask(c->body, &m, MSG_VERSION);
	if (m.type == MSG_global_changes) {
		result = fake.trimmed & 1u << c->incarnation ? RESULT_TRIMMED : RESULT_OK;
		while (body.n < fake.page_bytes)
			buf_u64(&body, 0);
	} else if (m.type == MSG_global_sums) {
		fake_list(out);
		return MSG_global_told;
	} else if (result == RESULT_OK && m.type == MSG_global_write) {
		fake.written_under = m.indexes;
		fake_apply(m.body, &body);
	} else if (result == RESULT_OK && msg_get_global_advance(m.body, &advance, MSG_VERSION)) {
		fake.horizon = advance.horizon;
		fake.clock = (advance.time > fake.clock ? advance.time : fake.clock) + 1;
		msg_put_global_advanced(&body, &(struct msg_global_advanced){ fake.clock }, MSG_VERSION);
	}
	fake_told(out, result, BYTES_NONE, &body);
	return MSG_global_told;
}

/* --- peers -------------------------------------------------------------------------------------------------------- */

static inline void fake_merge(const struct fake_peer *p, struct buf *out)
{
	const struct global *g = p->knows.n > 0 ? &p->knows : &fake.global;
	struct msg_relay_link link = { .region = BYTES_LIT("us"), .joined = 100, .applied = p->watermark };
	struct buf links = { 0 }, progress = { 0 };

	MSG_LIST_PUT(&links, relay_link, &link, MSG_VERSION);
	if (p->watermark > 0)
		msg_put_relay_progress(&progress, &(struct msg_relay_progress){ 1, global_digest(g), buf_view(&links) }, MSG_VERSION);
	msg_put_global_state(out, &(struct msg_global_state){ fake_definition(g, p->region), buf_view(&progress) }, MSG_VERSION);
	buf_fini(&links), buf_fini(&progress);
}

/* The page of the first partition or the second, of changes after `after` or of a scan. */
static inline void fake_page(const struct fake_peer *p, bool second, uint64_t after, bool scan, struct buf *out)
{
	struct buf rows = { 0 };

	for (const struct fake_change *c = p->change; c < p->change + p->nchanges; c++) {
		struct msg_global_row row = { { &c->key, 1 }, ITEM_EMPTY, c->time, 1, c->time };
		bool in_second = p->split_at != 0 && c->key >= 'm' && (scan || c->time > p->split_at);

		if (c->time > after && in_second == second)
			MSG_LIST_PUT(&rows, global_row, &row, MSG_VERSION);
	}
	msg_put_global_page(out, &(struct msg_global_page){ buf_view(&rows), 0, p->clock, UINT16_MAX, BYTES_NONE }, MSG_VERSION);
	buf_fini(&rows);
}

/* The key of p->splinter bytes that follows `key`: its first two bytes count. */
static inline struct bytes fake_splinter(const struct fake_peer *p, struct bytes key)
{
	static uint8_t high[KEY_BYTES_MAX + 1];
	unsigned next = key.n >= 2 ? (unsigned)(key.p[0] << 8 | key.p[1]) + 1 : 1;

	high[0] = (uint8_t)(next >> 8);
	high[1] = (uint8_t)next;
	return (struct bytes){ high, p->splinter };
}

/* The peer lists no row, or the noise. */
static inline void fake_sums(const struct fake_peer *p, struct buf *out)
{
	struct buf body = { 0 };

	msg_put_global_summed(&body, &(struct msg_global_summed){ 0 }, MSG_VERSION);
	msg_put_global_told(out, &(struct msg_global_told){ .has_horizon = p->horizon != 0, .horizon = p->horizon, .body = fake.noise.n > 0 ? fake.noise : buf_view(&body) },
	                    MSG_VERSION);
	buf_fini(&body);
}

static inline void fake_request(struct fake_peer *p, const struct msg_region_request *m, struct buf *out)
{
	enum result result = RESULT_OK;
	struct msg_global_changes changes = { 0 };
	struct buf body = { 0 };
	bool second = m->key.n > 0;

	if (m->type == MSG_global_sums) {
		fake_sums(p, out);
		return;
	}
	if (fake.noise.n > 0 && fake.global.resync == 0 && m->type != MSG_global_edit) {
		buf_bytes(&body, fake.noise);
	} else if (m->type == MSG_global_edit) {
		result = p->merge;
		fake_merge(p, &body);
	} else if (m->type == MSG_global_follow) {
		result = RESULT_NOT_SUPPORTED;
	} else if (m->type == MSG_global_scan) {
		p->scans++;
		msg_get_global_scan(m->body, &p->scan, MSG_VERSION);
		fake_page(p, second, p->scan.since, true, &body);
	} else if (msg_get_global_changes(m->body, &changes, MSG_VERSION) && changes.after_time < p->oldest) {
		result = RESULT_TRIMMED;
	} else {
		fake_page(p, second, changes.after_time, false, &body);
	}
	if (p->splinter > 0)
		fake_told(out, result, fake_splinter(p, m->key), &body);
	else
		fake_told(out, result, p->split_at != 0 && !second ? BYTES_LIT("m") : BYTES_NONE, &body);
}

static inline unsigned fake_peer(const struct env_call *c, struct buf *out)
{
	struct fake_peer *p = &fake.peer[!bytes_is(c->where, "eu")];
	struct msg_region_request request;
	struct msg_region_call m;
	struct buf answers = { 0 };
	struct bytes raw;

	if (p->cut)
		return 0;
	msg_get_region_call(c->body, &m, MSG_VERSION);
	while (msg_list_next(&m.requests, &raw) && msg_get_region_request(raw, &request, MSG_VERSION)) {
		size_t mark = msg_list_begin(&answers);

		fake_request(p, &request, &answers);
		msg_list_end(&answers, mark);
	}
	msg_put_region_answer(out, &(struct msg_region_answer){ .answers = buf_view(&answers) }, MSG_VERSION);
	buf_fini(&answers);
	return MSG_region_answer;
}

/* --- the host ----------------------------------------------------------------------------------------------------- */

static inline void fake_on_call(void *ctx, const struct env_call *c)
{
	struct env_call copy = *c;

	(void)ctx;
	copy.where = bytes_copy(c->where);
	copy.body = bytes_copy(c->body);
	MEM_PUSH(fake.call, fake.ncalls, copy);
}

static inline void fake_on_answer(void *ctx, uint64_t conn, uint64_t rid, struct bytes body)
{
	(void)ctx, (void)conn, (void)rid;
	buf_clear(&fake.answer), buf_bytes(&fake.answer, body);
	fake.answers++;
}

static inline void fake_on_consumed(void *ctx, const struct table *t, const struct msg_global_written *m)
{
	(void)ctx, (void)t;
	fake.units += m->units;
}

static inline bool fake_is_peer(void *ctx, struct bytes region)
{
	(void)ctx;
	return bytes_is(region, "eu") || bytes_is(region, "ap");
}

static inline uint64_t fake_wall_us(void *ctx)
{
	(void)ctx;
	return fake.now * 1000;
}

/* False: drop them, as when the process dies. */
static inline void fake_end_calls(bool answer)
{
	static unsigned (*const of[])(const struct env_call *, struct buf *) = { fake_admin, fake_memds, fake_node, fake_peer, fake_archive };

	for (size_t i = 0; i < fake.ncalls; i++) {
		struct env_call c = fake.call[i];
		struct buf out = { 0 };
		unsigned type = answer ? of[c.target](&c, &out) : 0;

		if (type != 0)
			relay_answered(fake.relay, fake.now, c.id, type, buf_view(&out));
		else if (answer)
			relay_failed(fake.relay, fake.now, c.id, RESULT_UNAVAILABLE, BYTES_LIT("the peer is unreachable"));
		buf_fini(&out);
		free((void *)c.where.p), free((void *)c.body.p);
	}
	fake.ncalls = 0;
}

/* The relay gets a turn only when it has asked for one, so a forgotten timer shows. */
static inline void fake_run(uint64_t ms)
{
	for (uint64_t end = fake.now + ms; fake.now < end;) {
		uint64_t due = fake.ncalls > 0 ? 0 : relay_due(fake.relay);

		fake.now = due <= fake.now ? fake.now + 1 : due < end ? due : end;
		if (due > fake.now)
			return;
		fake_end_calls(true);
		relay_flush(fake.relay, fake.now);
	}
}

/* Kills the relay that runs, if there is one. */
static inline void fake_restart(void)
{
	const struct env env = { NULL, fake_on_call, fake_on_answer, fake_on_consumed, fake_is_peer, fake_wall_us };
	struct relay_options o;

	if (fake.relay != NULL)
		relay_free(fake.relay);
	fake_end_calls(false);
	relay_options_default(&o);
	o.region = "us";
	o.holder = ++fake.epoch;
	o.horizon_ms = 2000;
	fake.relay = relay_new(&env, &o, fake.now);
}

/* A table with this state in "us", and an active replica in "eu". */
static inline void fake_begin(enum global_state state)
{
	log_limit(LOG_LEVEL_ERR);
	fake = (struct fake){ .now = 1000, .global = { .id = 7, .region = BYTES_LIT("us") } };
	fake.peer[0] = (struct fake_peer){ .region = "eu", .clock = 10 };
	fake.peer[1] = (struct fake_peer){ .region = "ap", .clock = 10 };
	item_build_init(&fake.build);
	fake_member("us", state);
	fake_member("eu", GLOBAL_ACTIVE);
	fake_restart();
}

static inline void fake_end(void)
{
	relay_free(fake.relay);
	fake_end_calls(false);
	free(fake.call);
	item_build_fini(&fake.build);
	buf_fini(&fake.progress), buf_fini(&fake.reports), buf_fini(&fake.answer);
}

#endif
