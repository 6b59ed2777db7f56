#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "map_impl.h"

#define HANDLES_MIN 16

/* --- keys */

void map_store_key(struct buf *key, struct bytes name, enum map_kind kind, struct bytes low)
{
	buf_set(key, name);
	buf_u8(key, (uint8_t)kind);
	buf_bytes(key, low);
}

struct bytes map_store_name(struct bytes key)
{
	size_t n = 0;

	while (n < key.n && key.p[n] >= MAP_BEHIND)
		n++;
	return (struct bytes){ key.p, n };
}

/* --- from a group to its partition: a hash table of handles in the tree, with linear probing */

uint64_t map_store_group_of(struct bytes value)
{
	struct cur c = cur_of(value);

	return cur_varint(&c);
}

static uint64_t group_at(const struct map *m, uint32_t handle)
{
	return map_store_group_of(perkle_at(m->tree, handle).value);
}

static size_t home_slot(const struct map *m, uint64_t group)
{
	return (size_t)(group * 0x9e3779b97f4a7c15u >> 32) & (m->handles - 1);
}

/* The slot of a group, or the free one where it would be. */
static size_t slot_of(const struct map *m, uint64_t group)
{
	size_t i = home_slot(m, group);

	while (m->handle[i] != 0 && group_at(m, m->handle[i]) != group)
		i = (i + 1) & (m->handles - 1);
	return i;
}

static void grow(struct map *m)
{
	uint32_t *old = m->handle;
	size_t n = m->handles;

	m->handles = n > 0 ? 2 * n : HANDLES_MIN;
	m->handle = mem_new(m->handles * sizeof *m->handle);
	for (size_t i = 0; i < n; i++)
		if (old[i] != 0)
			m->handle[slot_of(m, group_at(m, old[i]))] = old[i];
	free(old);
}

static void index_partition(struct map *m, uint64_t group, uint32_t handle)
{
	if (4 * (m->groups + 1) > 3 * m->handles)
		grow(m);
	m->handle[slot_of(m, group)] = handle;
	m->groups++;
}

/* Empty a slot, and move later entries back, so that no probe meets a gap. */
static void clear_slot(struct map *m, size_t gap)
{
	size_t last = m->handles - 1;

	for (size_t i = (gap + 1) & last; m->handle[i] != 0; i = (i + 1) & last)
		if (((i - home_slot(m, group_at(m, m->handle[i]))) & last) >= ((i - gap) & last)) {
			m->handle[gap] = m->handle[i];
			gap = i;
		}
	m->handle[gap] = 0;
	m->groups--;
}

bool map_store_group(const struct map *m, uint64_t group, struct perkle_entry *e)
{
	uint32_t handle = m->handles > 0 ? m->handle[slot_of(m, group)] : 0;

	if (handle != 0)
		*e = perkle_at(m->tree, handle);
	return handle != 0;
}

/*
 * The partition under this key is about to change or be removed.  Its group may already be indexed under another key.
 */
static void unindex_partition(struct map *m, struct perkle_entry e)
{
	size_t i = slot_of(m, map_store_group_of(e.value));

	if (m->handle[i] != 0 && perkle_at(m->tree, m->handle[i]).key.p == e.key.p)
		clear_slot(m, i);
}

/* --- partitions */

void map_store_part(struct map *m, struct bytes key, struct bytes value)
{
	uint64_t group = map_store_group_of(value);
	struct perkle_entry e;

	if (perkle_floor(m->tree, key, &e) && bytes_eq(e.key, key)) {
		if (bytes_eq(e.value, value))
			return;
		unindex_partition(m, e);
	}
	if (map_store_group(m, group, &e))
		clear_slot(m, slot_of(m, group));
	index_partition(m, group, perkle_put(m->tree, key, value));
}

void map_store_drop_part(struct map *m, struct perkle_entry e)
{
	unindex_partition(m, e);
	perkle_remove(m->tree, e.key);
}

void map_store_drop_parts(struct map *m, struct bytes after, struct bytes before)
{
	struct perkle_entry e;

	while (perkle_greater(m->tree, after, &e) && bytes_cmp(e.key, before) < 0)
		map_store_drop_part(m, e);
}

static void put_members(struct buf *news, struct bytes list)
{
	struct msg_member member;
	struct bytes part;

	while (msg_list_next(&list, &part) && msg_get_member(part, &member, MSG_VERSION)) {
		buf_varint(news, member.replica);
		buf_u8(news, member.role);
	}
}

void map_store_news(struct buf *news, const struct msg_partition *p)
{
	buf_varint(news, p->config_slot);
	buf_varint(news, p->ballot);
	buf_varint(news, p->leader);
	put_members(news, p->members);
}

void map_store_value(struct buf *value, const struct msg_partition *p, const struct msg_partition *next,
                     struct bytes news)
{
	buf_varint(value, p->group);
	if (next != NULL && bytes_eq(p->high, next->low)) {
		buf_varint(value, 0);
	} else {
		buf_varint(value, 1 + p->high.n);
		buf_bytes(value, p->high);
	}
	buf_bytes(value, news);
}

/* The fields in front of the news.  high.p is NULL if the partition ends where the next one begins. */
static struct cur get_value(struct bytes value, uint64_t *group, struct bytes *high)
{
	struct cur c = cur_of(value);
	uint64_t n;

	*group = cur_varint(&c);
	n = cur_varint(&c);
	*high = n > 0 ? cur_bytes(&c, (size_t)n - 1) : BYTES_NONE;
	return c;
}

struct bytes map_store_news_of(struct bytes value)
{
	struct bytes high;
	uint64_t group;
	struct cur c = get_value(value, &group, &high);

	return cur_rest(&c);
}

bool map_store_newer(struct bytes news, struct bytes than)
{
	struct cur a = cur_of(news), b = cur_of(than);

	for (int i = 0; i < 3; i++) { /* config_slot, ballot, leader */
		uint64_t x = cur_varint(&a), y = cur_varint(&b);

		if (x != y)
			return x > y;
	}
	return bytes_cmp(cur_rest(&a), cur_rest(&b)) > 0;
}

bool map_store_learn(struct map *m, struct perkle_entry e, struct bytes news)
{
	struct bytes old = map_store_news_of(e.value);

	if (!map_store_newer(news, old))
		return false;
	buf_clear(&m->value);
	buf_bytes(&m->value, (struct bytes){ e.value.p, e.value.n - old.n });
	buf_bytes(&m->value, news);
	map_store_part(m, e.key, buf_view(&m->value));
	return true;
}

void map_store_list(struct buf *list, const struct perkle_entry *e, const struct perkle_entry *next)
{
	size_t head = map_store_name(e->key).n + 1;
	struct buf members = { 0 };
	struct msg_partition p = { .low = { e->key.p + head, e->key.n - head } };
	struct cur c = get_value(e->value, &p.group, &p.high);

	if (p.high.p == NULL && next != NULL)
		p.high = (struct bytes){ next->key.p + head, next->key.n - head };
	p.config_slot = cur_varint(&c);
	p.ballot = cur_varint(&c);
	p.leader = (uint32_t)cur_varint(&c);
	while (cur_rest(&c).n > 0) {
		struct msg_member member = { .replica = (uint32_t)cur_varint(&c) };

		member.role = cur_u8(&c);
		MSG_LIST_PUT(&members, member, &member, MSG_VERSION);
	}
	p.members = buf_view(&members);
	MSG_LIST_PUT(list, partition, &p, MSG_VERSION);
	buf_fini(&members);
}

/* --- tables */

bool map_store_table(struct map *m, struct bytes name, struct map_stored *t)
{
	struct bytes value;

	map_store_key(&m->key, name, MAP_TABLE, BYTES_NONE);
	if (!perkle_get(m->tree, buf_view(&m->key), &value))
		return false;
	*t = (struct map_stored){ name, { value.p + 8, value.n - 8 }, load_u64(value.p) };
	return true;
}

bool map_store_next(const struct map *m, struct bytes name, struct buf *key, struct map_stored *t)
{
	struct perkle_entry e;

	map_store_key(key, name, MAP_BEHIND, BYTES_NONE);
	if (!perkle_ceiling(m->tree, buf_view(key), &e))
		return false;
	*t = (struct map_stored){ map_store_name(e.key), { e.value.p + 8, e.value.n - 8 }, load_u64(e.value.p) };
	return true;
}

void map_store_define(struct map *m, struct bytes name, uint64_t version, struct bytes definition)
{
	size_t before = perkle_count(m->tree);

	buf_clear(&m->value);
	buf_u64(&m->value, version);
	buf_bytes(&m->value, definition);
	map_store_key(&m->key, name, MAP_TABLE, BYTES_NONE);
	perkle_put(m->tree, buf_view(&m->key), buf_view(&m->value));
	m->tables += perkle_count(m->tree) - before;
}

void map_store_mention(struct map *m, struct bytes name, struct bytes by)
{
	struct bytes before;
	bool was_told = perkle_get(m->mentioned, name, &before) && bytes_eq(before, MAP_BY_AUTOADMIN);

	if (was_told)
		return;
	m->told += bytes_eq(by, MAP_BY_AUTOADMIN);
	perkle_put(m->mentioned, name, by);
}

void map_store_drop(struct map *m, struct bytes name)
{
	struct buf before = { 0 };
	struct bytes by;

	if (perkle_get(m->mentioned, name, &by)) {
		m->told -= bytes_eq(by, MAP_BY_AUTOADMIN);
		perkle_remove(m->mentioned, name);
	}
	map_store_key(&m->key, name, MAP_TABLE, BYTES_NONE);
	map_store_key(&before, name, MAP_BEHIND, BYTES_NONE);
	map_store_drop_parts(m, buf_view(&m->key), buf_view(&before));
	m->tables -= perkle_remove(m->tree, buf_view(&m->key));
	buf_fini(&before);
}

/* --- nodes and tombstones */

void map_store_nodes(struct map *m, uint64_t version, struct bytes nodes)
{
	buf_clear(&m->value);
	buf_u64(&m->value, version);
	buf_bytes(&m->value, nodes);
	perkle_put(m->tree, MAP_NODES, buf_view(&m->value));
	m->nodes_version = version;
}

static void gone_key(struct buf *key, uint64_t version, struct bytes name)
{
	uint8_t be[8];

	store_be64(be, version);
	buf_set(key, MAP_GONE);
	buf_put(key, be, sizeof be);
	buf_bytes(key, name);
}

/* The first tombstone of this version or a later one. */
static bool next_gone(struct map *m, uint64_t version, struct perkle_entry *e)
{
	gone_key(&m->key, version, BYTES_NONE);
	return perkle_ceiling(m->tree, buf_view(&m->key), e) && bytes_starts(e->key, MAP_GONE);
}

void map_store_gone(struct map *m, uint64_t version, struct bytes name)
{
	size_t before = perkle_count(m->tree);
	struct perkle_entry e;

	if (version <= m->forgotten)
		return;
	gone_key(&m->key, version, name);
	perkle_put(m->tree, buf_view(&m->key), BYTES_NONE);
	m->gone += perkle_count(m->tree) - before;
	if (m->gone > MAP_GONE_MAX && next_gone(m, 0, &e))
		map_store_forget(m, load_be64(e.key.p + MAP_GONE.n));
}

bool map_store_is_gone(struct map *m, struct bytes name, uint64_t since)
{
	struct perkle_entry e;

	for (bool more = next_gone(m, since + 1, &e); more && bytes_starts(e.key, MAP_GONE);
	     more = perkle_greater(m->tree, e.key, &e))
		if (bytes_eq((struct bytes){ e.key.p + MAP_GONE.n + 8, e.key.n - MAP_GONE.n - 8 }, name))
			return true;
	return false;
}

void map_store_forget(struct map *m, uint64_t upto)
{
	struct perkle_entry e;

	while (next_gone(m, 0, &e) && load_be64(e.key.p + MAP_GONE.n) <= upto)
		m->gone -= perkle_remove(m->tree, e.key);
	if (upto > m->forgotten)
		m->forgotten = upto;
}
