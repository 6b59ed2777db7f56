/* daemons: what the nodes, memds and autoadmin of a site respond, in place of common/calls. */
#include "archive.h"
#include "access/access_client.h"
#include "calls/locate.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"

#define POLL (500 * MS) /* processes that poll do so at most this often, which saves time */

static struct site *current_site(void)
{
	return world.running != NULL ? world.running->site : world.visited;
}

static struct model_table *table_named(struct bytes name)
{
	struct site *s = current_site();

	for (struct model_table *t = s->table; t < s->table + s->tables; t++)
		if (t->dropped == 0 && bytes_is(name, t->name))
			return t;
	return NULL;
}

static struct bytes boundary(unsigned key)
{
	return key > 0 && key < KEYS ? site_key[key] : BYTES_NONE;
}

static void put_key_attribute(struct item_build *b, const char *list, const char *what, const char *value)
{
	attr_put_open(b, list, ITEM_L);
	item_build_open(b, ITEM_M);
	attr_put_str(b, "AttributeName", "pk");
	attr_put_str(b, what, value);
	item_build_close(b);
	item_build_close(b);
}

static void build_definition(struct item_build *b, const struct model_table *t)
{
	item_build_init(b);
	item_build_item(b);
	attr_put_u64(b, "Id", t->id);
	attr_put_u64(b, "Version", t->version);
	attr_put_u64(b, "Schema", 1);
	attr_put_str(b, "TableName", t->name);
	attr_put_str(b, "TableArn", "arn");
	attr_put_u64(b, "CreationDateTime", t->created / SECOND);
	table_put_status(b, TABLE_ACTIVE);
	table_put_billing(b, true);
	put_key_attribute(b, "AttributeDefinitions", "AttributeType", "S");
	put_key_attribute(b, "KeySchema", "KeyType", "HASH");
	attr_put_open(b, "Recovery", ITEM_M);
	attr_put_bool(b, "Enabled", true);
	attr_put_u64(b, "Days", t->days);
	attr_put_u64(b, "Since", t->created / MS);
	item_build_close(b);
	if (t->splits > 0)
		lineage_put_all(b, t->split, t->splits);
	item_build_close(b);
}

/* --- links -------------------------------------------------------------------------------------------------------- */

WRAP(struct rpc *, rpc_open, const char *home, const struct cluster *c)
{
	(void)home, (void)c;
	return (struct rpc *)&world; /* nothing looks into it */
}

WRAP(void, rpc_close, struct rpc *l)
{
	(void)l;
}

WRAP(void, rpc_wait, struct rpc *l, size_t most)
{
	(void)l, (void)most;
}

WRAP(void, rpc_rest, struct rpc *l, uint64_t ms)
{
	(void)l;
	process_sleep(ms * 10 * MS > POLL ? ms * MS : ms * 10 * MS);
}

WRAP(bool, rpc_rest_unless, struct rpc *l, struct signals *s, uint64_t ms)
{
	(void)l, (void)s;
	process_sleep(MAX(ms * MS, POLL));
	return true;
}

WRAP(bool, rpc_retry, struct rpc *l, struct wait *w)
{
	(void)l;
	w->pace = WAIT_EVERY(POLL / MS);
	return wait_more(w);
}

/* --- memds -------------------------------------------------------------------------------------------------------- */

WRAP(bool, locate_is_reached, struct rpc *l, const struct cluster *c)
{
	(void)l, (void)c;
	return true;
}

WRAP(enum result, locate_table, struct rpc *l, const struct cluster *c, const char *name, struct location *out)
{
	const struct model_table *t = table_named(bytes_str(name));
	struct item_build b;

	(void)l, (void)c;
	*out = (struct location){ .parts = 0 };
	if (t == NULL)
		return RESULT_NO_TABLE;
	build_definition(&b, t);
	if (!table_init(&out->table, item_build_view(&b)))
		world_fail("setup: the definition is invalid");
	for (const struct partition *p = t->part; p < t->part + t->parts; p++)
		MEM_PUSH(out->part, out->parts,
		         (struct location_part){ p->group, bytes_copy(boundary(p->low)), bytes_copy(boundary(p->high)),
		                                 { mem_str("unix:/node") }, .replicas = 1 });
	item_build_fini(&b);
	process_travel();
	return RESULT_OK;
}

/* --- nodes -------------------------------------------------------------------------------------------------------- */

/* NULL: its table is dropped. */
static struct partition *find_partition(uint64_t group, struct model_table **table)
{
	struct site *s = current_site();

	for (*table = s->table; *table < s->table + s->tables; ++*table)
		for (struct partition *p = (*table)->part; p < (*table)->part + (*table)->parts; p++)
			if (p->group == group && (*table)->dropped == 0)
				return p;
	return NULL;
}

static void read_log(const struct model_table *t, const struct partition *p, const struct msg_log_read *m, struct buf *answer)
{
	struct msg_log_part part = { .first = MAX(m->from, p->trimmed + 1), .chosen = p->base + p->entries, .time = world.now,
		                     .wall_us = world.now };
	uint64_t most = m->bytes_max <= 1 ? m->bytes_max : world_chance(100) ? 1 + world_below(4) : UINT64_MAX;
	struct buf entries = { 0 }, range = { 0 };

	for (unsigned key = p->low; key < p->high; key++)
		if (t->locked[key] > 0)
			part.time = MIN(part.time, t->locked[key] - 1);
	for (uint64_t slot = part.first; slot <= part.chosen && slot - part.first < most; slot++)
		buf_lenbytes(&entries, p->entry[slot - p->base - 1]);
	msg_put_partition(&range, &(struct msg_partition){ p->group, boundary(p->low), .high = boundary(p->high) }, MSG_VERSION);
	part.entries = buf_view(&entries);
	part.partition = buf_view(&range);
	msg_put_log_part(answer, &part, MSG_VERSION);
	buf_fini(&entries);
	buf_fini(&range);
}

/* Pages are short, so that clients write between them. */
static enum result scan(const struct model_table *t, const struct partition *p, const struct msg_scan *m, struct buf *answer)
{
	uint64_t most = world_chance(600) ? KEYS : 1 + world_below(3);
	struct msg_page page = { .result = RESULT_OK };
	struct buf items = { 0 };
	struct item_build b;

	if (!bytes_eq(m->to, boundary(p->high)))
		return RESULT_NO_GROUP;
	item_build_init(&b);
	for (unsigned key = p->low; key < p->high && !page.more; key++) {
		if (t->value[key] == 0 || bytes_cmp(site_key[key], m->from) <= 0)
			continue;
		site_item(&b, key, t->value[key]);
		buf_lenbytes(&items, item_build_view(&b));
		page.last_key = site_key[key];
		page.more = ++page.count == most;
	}
	page.items = buf_view(&items);
	msg_put_page(answer, &page, MSG_VERSION);
	item_build_fini(&b);
	buf_fini(&items);
	return RESULT_OK;
}

WRAP(enum result, locate_ask, struct rpc *l, struct location_part *at, unsigned type, struct bytes body, struct buf *answer)
{
	enum result r = RESULT_OK;
	struct msg_log_advance advance;
	struct msg_log_read read;
	struct msg_scan page;
	struct model_table *t;
	struct partition *p;

	(void)l;
	buf_clear(answer);
	if (world.running != NULL && !world.is_calm && world_chance(50))
		site_serve_client(world.running->site);
	if ((p = find_partition(at->group, &t)) == NULL || process_fails(1)) {
		r = RESULT_UNAVAILABLE;
	} else if (type == MSG_log_read && msg_get_log_read(body, &read, MSG_VERSION)) {
		read_log(t, p, &read, answer);
	} else if (type == MSG_scan && msg_get_scan(body, &page, MSG_VERSION)) {
		r = scan(t, p, &page, answer);
	} else if (type == MSG_log_advance && msg_get_log_advance(body, &advance, MSG_VERSION)) {
		if (advance.time > 0)
			site_append_noop(p, advance.time);
		msg_put_barrier_done(answer, &(struct msg_barrier_done){ .slot = p->base + p->entries, .time = p->newest }, MSG_VERSION);
	} else {
		world_fail("setup: a node has got the message %#x", type);
	}
	process_travel();
	return r;
}

WRAP(bool, locate_ask_replica, struct rpc *l, const struct location_part *p, size_t i, unsigned type, struct bytes body, struct buf *answer)
{
	(void)l, (void)p, (void)i, (void)type, (void)body, (void)answer;
	return false; /* a partition has only its leader */
}

WRAP(void, locate_send, struct rpc *l, const struct location_part *at, size_t i, unsigned type, struct bytes body, void (*done)(void *, struct bytes), void *arg)
{
	struct model_table *t;
	struct partition *p = find_partition(at->group, &t);
	struct msg_log_read m;

	(void)l, (void)i, (void)done, (void)arg;
	if (p == NULL || type != MSG_log_read || !msg_get_log_read(body, &m, MSG_VERSION) || m.bytes_max > 0 || m.from <= p->released)
		return;
	p->released = m.from;
	world_say("the log of %" PRIu64 " is released before slot %" PRIu64, p->group, m.from);
	if (world_chance(150))
		judge_release(current_site(), t, p);
}

/* --- autoadmin ---------------------------------------------------------------------------------------------------- */

static enum result swap_claim(struct site *s, const struct msg_timeline *wanted, struct buf *out)
{
	enum result r = wanted == NULL || wanted->version == s->claim.version ? RESULT_OK : RESULT_CONDITION_FAILED;

	if (wanted != NULL && r == RESULT_OK)
		s->claim = (struct msg_timeline){ wanted->version + 1, s->claim.epoch, 0, bytes_copy(wanted->state),
			                          bytes_copy(wanted->note), bytes_copy(wanted->trouble) };
	s->claim.now_ms = world.elapsed / MS;
	msg_put_timeline(out, &s->claim, MSG_VERSION);
	return r;
}

/* The other requests only report something, or ask for a lease that every host gets here. */
static enum result serve(struct site *s, const struct admin_request *q, struct buf *out)
{
	const struct model_table *t = table_named(q->name);
	struct item_build b;

	buf_clear(out);
	switch (q->verb) {
	case ADMIN_timeline:
		return swap_claim(s, q->message, out);
	case ADMIN_level:
		return attr_number(q->body, "Level") <= s->level ? RESULT_OK : RESULT_CONFLICT;
	case ADMIN_archived:
		for (t = s->table; t < s->table + s->tables; t++)
			if (t->dropped == 0)
				msg_put_listed_table(out, &(struct msg_listed_table){ .id = t->id, .name = bytes_str(t->name) }, MSG_VERSION);
		return RESULT_OK;
	case ADMIN_describe:
		if (t == NULL)
			return RESULT_NO_TABLE;
		build_definition(&b, t);
		buf_bytes(out, item_build_view(&b));
		item_build_fini(&b);
		return RESULT_OK;
	default:
		return RESULT_OK;
	}
}

WRAP(enum result, rpc_admin_call, struct rpc *l, const struct cluster *c, const struct rpc_admin *q, struct buf *answer, struct msg_admin_done *out)
{
	enum result r;

	(void)l, (void)c;
	r = serve(current_site(), &q->request, answer);
	process_travel();
	if (process_fails(3)) /* the response is lost, and the request may be repeated */
		r = world_chance(500) ? serve(current_site(), &q->request, answer) : RESULT_UNAVAILABLE;
	*out = (struct msg_admin_done){ .result = r, .body = r != RESULT_UNAVAILABLE ? buf_view(answer) : BYTES_NONE };
	return r;
}

WRAP(enum result, rpc_admin_ask, struct rpc *l, const struct cluster *c, struct admin_request q, struct buf *answer, struct msg_admin_done *out)
{
	return __wrap_rpc_admin_call(l, c, &(struct rpc_admin){ .request = q }, answer, out);
}

WRAP(enum result, rpc_admin_tell, struct rpc *l, const struct cluster *c, const struct rpc_admin *q)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = __wrap_rpc_admin_call(l, c, q, &answer, &m);

	buf_fini(&answer);
	return r;
}

WRAP(bool, rpc_admin_is_reached, struct rpc *l, const struct cluster *c)
{
	(void)l, (void)c;
	return true;
}

/* The cluster has no users. */
WRAP(enum result, access_client_read, struct rpc *l, const struct cluster *c, uint64_t patience_ms, struct access_set *set, char *why)
{
	(void)l, (void)c, (void)patience_ms, (void)set, (void)why;
	return RESULT_OK;
}
