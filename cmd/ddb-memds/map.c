#include "map_impl.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/key.h"
#include "data/namespace.h"
#include "data/table.h"
#include "proto/result.h"

#define PAGE_BYTES ((size_t)256 << 10) /* a map_page ends with the table that exceeds this size */

/* --- orphans: groups that belong to no table yet */

static struct map_orphan *find_orphan(struct map *m, uint64_t group)
{
	struct map_orphan *o;

	HASH_FIND(hh, m->orphans, &group, sizeof group, o);
	return o;
}

static void free_orphan(struct map *m, struct map_orphan *o)
{
	TAILQ_REMOVE(&m->oldest, o, link);
	HASH_DEL(m->orphans, o);
	free((void *)(uintptr_t)o->news.p);
	free(o);
}

bool map_orphan_end(struct map *m, uint64_t group, struct buf *news)
{
	struct map_orphan *o = find_orphan(m, group);

	if (o == NULL)
		return false;
	buf_set(news, o->news);
	free_orphan(m, o);
	return true;
}

static void record_orphan(struct map *m, uint64_t group, struct bytes news)
{
	struct map_orphan *o = find_orphan(m, group);

	if (o == NULL) {
		if (HASH_COUNT(m->orphans) == MAP_ORPHANS_MAX)
			free_orphan(m, TAILQ_FIRST(&m->oldest));
		o = mem_new(sizeof *o);
		o->group = group;
		HASH_ADD(hh, m->orphans, group, sizeof o->group, o);
		TAILQ_INSERT_TAIL(&m->oldest, o, link);
	} else if (!map_store_newer(news, o->news)) {
		return;
	}
	free((void *)(uintptr_t)o->news.p);
	o->news = bytes_copy(news);
}

static bool members_ok(struct bytes list)
{
	struct msg_member member;
	struct bytes part;
	size_t n = 0;

	while (msg_list_next(&list, &part))
		if (++n > PX_MEMBERS_MAX || !msg_get_member(part, &member, MSG_VERSION))
			return false;
	return list.n == 0;
}

static bool get_partition(struct bytes raw, struct msg_partition *p)
{
	return msg_get_partition(raw, p, MSG_VERSION) && p->group > 0 && p->low.n <= KEY_BYTES_MAX &&
	       p->high.n <= KEY_BYTES_MAX && members_ok(p->members);
}

/* --- tables */

static bool are_distinct(struct bytes list, size_t n)
{
	uint64_t *id = mem_new((n + 1) * sizeof *id);
	struct msg_partition p;
	struct bytes part;
	bool ok = true;

	for (size_t i = 0; msg_list_next(&list, &part); i++) {
		msg_get_partition(part, &p, MSG_VERSION);
		id[i] = p.group;
	}
	qsort(id, n, sizeof *id, mem_order_u64);
	for (size_t i = 1; i < n; i++)
		ok = ok && id[i - 1] != id[i];
	free(id);
	return ok;
}

/*
 * A hidden table may take over the groups of a deleted table (cmd/ddb-node/service/DESIGN, Streams).  Append the name
 * of that deleted table.
 */
static void find_former(struct map *m, const struct msg_map_table *msg, struct buf *name)
{
	struct bytes list = msg->partitions, part;
	struct msg_partition p;
	struct perkle_entry e;
	struct map_stored t;

	if (bytes_starts(msg->name, BYTES_LIT("#")) && msg_list_next(&list, &part) &&
	    msg_get_partition(part, &p, MSG_VERSION) && map_store_group(m, p.group, &e) &&
	    map_store_table(m, map_store_name(e.key), &t) && t.version < msg->version && !bytes_eq(t.name, msg->name))
		buf_bytes(name, t.name);
}

/* Are the partitions well-formed and contiguous, and may their groups belong to this table? */
static bool check_partitions(struct map *m, struct bytes name, struct bytes former, struct bytes list)
{
	struct msg_partition p, before = { 0 };
	struct bytes rest = list, part;
	struct perkle_entry e;
	size_t n = 0;

	for (; msg_list_next(&rest, &part); n++) {
		if (!get_partition(part, &p) || (p.high.n > 0 && bytes_cmp(p.low, p.high) >= 0))
			return false;
		if (n > 0 && (before.high.n == 0 || bytes_cmp(p.low, before.high) < 0))
			return false;
		if (map_store_group(m, p.group, &e) && !bytes_eq(map_store_name(e.key), name) &&
		    !bytes_eq(map_store_name(e.key), former))
			return false;
		before = p;
	}
	return rest.n == 0 && m->groups + n <= MAP_GROUPS_MAX && are_distinct(list, n);
}

static bool check_name(struct bytes name)
{
	for (size_t i = 0; i < name.n; i++)
		if (name.p[i] < ' ')
			return false;
	return name.n > 0 && name.n <= NAMESPACE_NAME_MAX;
}

/* The newest state of a group: from this message, or from an earlier report of a node. */
static void newest_state(struct map *m, const struct msg_partition *p, struct buf *news)
{
	struct perkle_entry e;

	buf_clear(&m->value);
	map_store_news(&m->value, p);
	if (!map_orphan_end(m, p->group, news)) {
		buf_clear(news);
		if (map_store_group(m, p->group, &e))
			buf_bytes(news, map_store_news_of(e.value));
	}
	if (news->n > 0 && map_store_newer(buf_view(news), buf_view(&m->value)))
		return;
	buf_set(news, buf_view(&m->value));
}

/* Append the values of all partitions of a list, each prefixed with its length. */
static void make_values(struct map *m, struct bytes list, struct buf *values)
{
	struct buf news = { 0 }, value = { 0 };
	struct msg_partition p, next = { 0 };
	struct bytes part;
	bool more = msg_list_next(&list, &part) && msg_get_partition(part, &p, MSG_VERSION);

	for (; more; p = next) {
		more = msg_list_next(&list, &part) && msg_get_partition(part, &next, MSG_VERSION);
		newest_state(m, &p, &news);
		buf_clear(&value);
		map_store_value(&value, &p, more ? &next : NULL, buf_view(&news));
		buf_lenbytes(values, buf_view(&value));
	}
	buf_fini(&news);
	buf_fini(&value);
}

/* Groups that are not in the new list were dropped.  Their numbers are never used again. */
static void replace_partitions(struct map *m, struct bytes name, struct bytes list)
{
	struct buf values = { 0 }, before = { 0 }, key = { 0 }, last;
	struct msg_partition p;
	struct bytes part;
	struct cur value;

	make_values(m, list, &values); /* first, because a group may now have another key */
	value = cur_of(buf_view(&values));
	map_store_key(&before, name, MAP_TABLE, BYTES_NONE);
	while (msg_list_next(&list, &part) && msg_get_partition(part, &p, MSG_VERSION)) {
		map_store_key(&key, name, MAP_PART, p.low);
		map_store_drop_parts(m, buf_view(&before), buf_view(&key));
		map_store_part(m, buf_view(&key), cur_lenbytes(&value));
		last = before, before = key, key = last;
	}
	map_store_key(&key, name, MAP_BEHIND, BYTES_NONE);
	map_store_drop_parts(m, buf_view(&before), buf_view(&key));
	buf_fini(&values);
	buf_fini(&before);
	buf_fini(&key);
}

/* --- messages from autoadmin */

static bool is_fenced(struct map *m, uint64_t epoch, uint64_t source)
{
	if (epoch < m->epoch || (epoch == m->epoch && source < m->source))
		return true;
	if (epoch > m->epoch || source > m->source) {
		m->epoch = epoch;
		m->source = source;
		perkle_free(m->mentioned);
		m->mentioned = perkle_new();
		m->told = 0;
		m->now = 0;
	}
	return false;
}

static void count_change(struct map *m)
{
	m->version++;
	m->layout++;
}

static void remove_table(struct map *m, struct bytes name)
{
	map_store_drop(m, name);
	count_change(m);
}

static enum map_result store_table(struct map *m, uint64_t source, const struct msg_map_table *msg, struct bytes former)
{
	struct map_stored t;
	bool is_new = !check_name(msg->name) || !map_store_table(m, msg->name, &t);

	if (!check_name(msg->name) || msg->definition.n > TABLE_DEFINITION_MAX ||
	    (is_new && m->tables == MAP_TABLES_MAX) || !check_partitions(m, msg->name, former, msg->partitions))
		return MAP_BAD;
	if (is_fenced(m, msg->epoch, source))
		return MAP_FENCED;
	if (msg->definition.n == 0) {
		map_store_gone(m, msg->version, msg->name);
		if (!is_new)
			remove_table(m, msg->name);
		return MAP_OK;
	}
	map_store_mention(m, msg->name, MAP_BY_AUTOADMIN);
	map_store_define(m, msg->name, msg->version, msg->definition);
	replace_partitions(m, msg->name, msg->partitions);
	if (former.n > 0)
		map_store_drop(m, former); /* only now, because dropping it discards the nodes' reports on its groups */
	count_change(m);
	return MAP_OK;
}

enum map_result map_table(struct map *m, uint64_t source, const struct msg_map_table *msg)
{
	struct buf former = { 0 };
	enum map_result r;

	find_former(m, msg, &former);
	r = store_table(m, source, msg, buf_view(&former));
	buf_fini(&former);
	return r;
}

enum map_result map_nodes(struct map *m, uint64_t source, const struct msg_map_nodes *msg)
{
	struct bytes rest = msg->nodes, part;
	struct msg_node node;
	size_t n = 0;

	while (msg_list_next(&rest, &part))
		if (++n > MAP_NODES_MAX || !msg_get_node(part, &node, MSG_VERSION))
			return MAP_BAD;
	if (rest.n > 0)
		return MAP_BAD;
	if (is_fenced(m, msg->epoch, source))
		return MAP_FENCED;
	map_store_nodes(m, msg->version, msg->nodes);
	m->now = source != MAP_SOURCE_PEER ? msg->version : 0;
	count_change(m);
	return MAP_OK;
}

static void remove_unmentioned(struct map *m)
{
	struct buf name = { 0 }, key = { 0 };
	struct bytes by;
	struct map_stored t;

	while (map_store_next(m, buf_view(&name), &key, &t)) {
		buf_set(&name, t.name);
		if (!perkle_get(m->mentioned, buf_view(&name), &by))
			remove_table(m, buf_view(&name));
	}
	buf_fini(&name);
	buf_fini(&key);
}

enum map_result map_complete(struct map *m, uint64_t source, const struct msg_map_complete *msg)
{
	if (is_fenced(m, msg->epoch, source))
		return MAP_FENCED;
	if (m->told < msg->tables)
		return MAP_MISSING;
	remove_unmentioned(m);
	if (m->now > 0) {
		m->whole = m->epoch;
		m->since = m->now;
		map_store_forget(m, m->now);
	}
	m->complete = true;
	count_change(m);
	return MAP_OK;
}

/* --- messages from nodes */

bool map_push(struct map *m, const struct msg_map_push *msg)
{
	struct bytes rest = msg->partitions, part;
	struct msg_partition p;
	struct perkle_entry e;

	while (msg_list_next(&rest, &part)) {
		if (!get_partition(part, &p))
			return false;
		buf_clear(&m->list);
		map_store_news(&m->list, &p);
		if (!map_store_group(m, p.group, &e))
			record_orphan(m, p.group, buf_view(&m->list));
		else if (map_store_learn(m, e, buf_view(&m->list)))
			m->version++;
	}
	return rest.n == 0;
}

/* --- lookups */

/* Up to limit partitions of a table, from e on. */
static void list_partitions(const struct map *m, struct bytes name, struct perkle_entry e, size_t limit,
                            struct buf *list)
{
	struct perkle_entry next;

	for (bool more = true; more && limit > 0; limit--, e = next) {
		more = perkle_greater(m->tree, e.key, &next) && bytes_eq(map_store_name(next.key), name);
		map_store_list(list, &e, more ? &next : NULL);
	}
}

/* List the partition that holds the key, or the first one, and those that follow it. */
static void list_from(struct map *m, struct bytes name, const struct msg_lookup *q)
{
	size_t limit = q->limit == 0 ? 1 : q->limit > MSG_PARTITIONS_MAX ? MSG_PARTITIONS_MAX : q->limit;
	struct perkle_entry e;

	map_store_key(&m->key, name, MAP_PART, q->key);
	if (!perkle_floor(m->tree, buf_view(&m->key), &e))
		return;
	/* The table's own entry comes before its first partition. */
	if (e.key.n == name.n + 1 && e.key.p[name.n] == MAP_TABLE && !perkle_greater(m->tree, e.key, &e))
		return;
	if (bytes_eq(map_store_name(e.key), name))
		list_partitions(m, name, e, limit, &m->list);
}

void map_route(struct map *m, const struct msg_lookup *q, struct buf *out)
{
	struct map_stored t;
	bool found = check_name(q->table) && map_store_table(m, q->table, &t);
	struct msg_route r = {
		.result = (uint16_t)(found         ? RESULT_OK
		                     : m->complete ? RESULT_NO_TABLE
		                                   : RESULT_NOT_READY),
		.map_version = m->cut_off ? 0 : m->version + 1,
		.nodes_version = m->nodes_version,
	};

	buf_clear(&m->list);
	if (m->nodes_version > q->nodes_version && perkle_get(m->tree, MAP_NODES, &r.nodes))
		r.nodes.p += 8, r.nodes.n -= 8;
	if (found) {
		r.table_version = t.version;
		if (t.version > q->table_version)
			r.definition = t.definition;
		list_from(m, q->table, q);
		r.partitions = buf_view(&m->list);
	}
	msg_put_route(out, &r, MSG_VERSION);
}

void map_set_cut_off(struct map *m, bool cut_off)
{
	m->cut_off = cut_off;
}

/* --- for another memds */

static void put_table(const struct map *m, const struct map_stored *t, struct buf *list)
{
	struct msg_map_table one = {
		.epoch = m->epoch,
		.version = t->version,
		.name = t->name,
		.definition = t->definition,
	};
	struct buf partitions = { 0 }, key = { 0 };
	struct perkle_entry e;

	map_store_key(&key, t->name, MAP_PART, BYTES_NONE);
	if (perkle_prefix(m->tree, buf_view(&key), &e))
		list_partitions(m, t->name, e, SIZE_MAX, &partitions);
	one.partitions = buf_view(&partitions);
	MSG_LIST_PUT(list, map_table, &one, MSG_VERSION);
	buf_fini(&partitions);
	buf_fini(&key);
}

/* Tables come in the order of their names. */
void map_read(const struct map *m, const struct msg_map_read *q, struct buf *out)
{
	struct msg_map_page p = { .epoch = m->epoch, .complete = m->complete, .nodes_version = m->nodes_version };
	struct buf list = { 0 }, key = { 0 };
	struct map_stored t;
	bool more = m->complete && map_store_next(m, q->after, &key, &t);

	if (q->after.n == 0 && perkle_get(m->tree, MAP_NODES, &p.nodes))
		p.nodes.p += 8, p.nodes.n -= 8;
	for (; more && list.n < PAGE_BYTES; more = map_store_next(m, t.name, &key, &t))
		put_table(m, &t, &list);
	p.more = more;
	p.tables = buf_view(&list);
	msg_put_map_page(out, &p, MSG_VERSION);
	buf_fini(&list);
	buf_fini(&key);
}

struct map_state map_state(const struct map *m)
{
	return (struct map_state){
		.complete = m->complete,
		.epoch = m->epoch,
		.version = m->version,
		.nodes_version = m->nodes_version,
		.tables = m->tables,
		.groups = m->groups,
		.orphans = HASH_COUNT(m->orphans),
		.bytes = perkle_bytes(m->tree) + m->handles * sizeof *m->handle,
	};
}

struct map *map_new(void)
{
	struct map *m = mem_new(sizeof *m);

	m->tree = perkle_new();
	m->mentioned = perkle_new();
	TAILQ_INIT(&m->oldest);
	return m;
}

void map_free(struct map *m)
{
	if (m == NULL)
		return;
	while (!TAILQ_EMPTY(&m->oldest))
		free_orphan(m, TAILQ_FIRST(&m->oldest));
	perkle_free(m->tree);
	perkle_free(m->mentioned);
	free(m->handle);
	buf_fini(&m->key);
	buf_fini(&m->value);
	buf_fini(&m->list);
	free(m);
}
