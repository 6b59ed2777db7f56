/*
 * Anti-entropy between two maps.  Conflicts are resolved by what the catalogue and the groups have chosen, never by
 * whose map it is:
 *  - a table, and the list of nodes: the higher version wins
 *  - a table that only one side has: it was deleted if the other side knows of its deletion, or has received a whole
 *    map since; it is new if this side knows all deletions since
 *  - the news of a group (its leader and members): see map_store_newer
 * All differences are applied at once, so that no lookup sees half of a table.
 */
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/table.h"
#include "map_impl.h"

#define RANGES_MAX 256                   /* in one request */
#define ANSWER_BYTES ((size_t)256 << 10) /* an answer ends with the range that exceeds this size */

/* --- answering */

struct msg_map_top map_top(const struct map *m)
{
	return (struct msg_map_top){
		.format = MAP_FORMAT,
		.complete = m->complete,
		.hash = perkle_hash(m->tree, BYTES_NONE, BYTES_NONE),
		.layout = m->layout,
		.whole = m->whole,
		.since = m->since,
		.forgotten = m->forgotten,
	};
}

static void put_cut(const struct map *m, const struct msg_map_range *r, struct buf *list)
{
	struct bytes cut[PERKLE_CUTS_MAX + 1], from = r->from;
	size_t n = perkle_cut(m->tree, r->from, r->to, cut), common = bytes_common(r->from, r->to);
	struct buf entries = { 0 }, parts = { 0 };
	struct perkle_entry e;

	if (n == 0 && perkle_ceiling(m->tree, r->from, &e) && (r->to.n == 0 || bytes_cmp(e.key, r->to) < 0))
		MSG_LIST_PUT(&entries, map_entry, (&(struct msg_map_entry){ e.key, e.value }), MSG_VERSION);
	cut[n] = r->to;
	for (size_t i = 0; n > 0 && i <= n; from = cut[i++]) {
		struct msg_map_part part = { .hash = perkle_hash(m->tree, from, cut[i]) };

		if (i < n)
			part.to = (struct bytes){ cut[i].p + common, cut[i].n - common };
		MSG_LIST_PUT(&parts, map_part, &part, MSG_VERSION);
	}
	MSG_LIST_PUT(list, map_cut, (&(struct msg_map_cut){ buf_view(&entries), buf_view(&parts) }), MSG_VERSION);
	buf_fini(&entries);
	buf_fini(&parts);
}

void map_compare(const struct map *m, const struct msg_map_compare *q, struct buf *out)
{
	struct bytes rest = q->ranges, part;
	struct buf list = { 0 };
	struct msg_map_range r;

	for (size_t n = 0; n < RANGES_MAX && list.n < ANSWER_BYTES && msg_list_next(&rest, &part) &&
	                   msg_get_map_range(part, &r, MSG_VERSION);
	     n++)
		put_cut(m, &r, &list);
	msg_put_map_differ(out, &(struct msg_map_differ){ m->layout, buf_view(&list) }, MSG_VERSION);
	buf_fini(&list);
}

/* --- asking */

struct map_diff {
	struct map *m;
	struct msg_map_top top; /* of the other side */
	uint64_t layout;        /* of our map, when the comparison began */
	struct buf open;        /* ranges in which the maps differ: a list of map_range */
	/*
	 * The entries that differ.  A value is a byte 1 and the other side's value, or empty if only we have the entry.
	 */
	struct perkle *theirs;
};

struct map_diff *map_diff_new(struct map *m, const struct msg_map_top *t)
{
	struct map_diff *d;

	if (t->format != MAP_FORMAT || !t->complete || !m->complete ||
	    t->hash == perkle_hash(m->tree, BYTES_NONE, BYTES_NONE))
		return NULL;
	d = mem_new(sizeof *d);
	*d = (struct map_diff){ .m = m, .top = *t, .layout = m->layout, .theirs = perkle_new() };
	MSG_LIST_PUT(&d->open, map_range, (&(struct msg_map_range){ BYTES_NONE, BYTES_NONE }), MSG_VERSION);
	return d;
}

void map_diff_free(struct map_diff *d)
{
	if (d == NULL)
		return;
	buf_fini(&d->open);
	perkle_free(d->theirs);
	free(d);
}

bool map_diff_ask(const struct map_diff *d, struct msg_map_compare *q)
{
	struct bytes all = buf_view(&d->open), rest = all, part;

	for (size_t n = 0; n < RANGES_MAX && msg_list_next(&rest, &part);)
		n++;
	q->ranges = (struct bytes){ all.p, all.n - rest.n };
	return all.n > 0;
}

static void record_difference(struct map_diff *d, struct bytes key, const struct bytes *value)
{
	struct buf b = { 0 };

	if (value != NULL) {
		buf_u8(&b, 1);
		buf_bytes(&b, *value);
	}
	perkle_put(d->theirs, key, buf_view(&b));
	buf_fini(&b);
}

static bool is_entry(const struct msg_map_entry *e)
{
	size_t n = map_store_name(e->key).n;

	if (n == 0)
		return bytes_eq(e->key, MAP_NODES) ? e->value.n >= 8
		                                   : bytes_starts(e->key, MAP_GONE) && e->key.n > MAP_GONE.n + 8;
	if (n == e->key.n)
		return false;
	return e->key.p[n] == MAP_TABLE ? e->key.n == n + 1 && e->value.n > 8 : map_store_group_of(e->value) > 0;
}

/* The other side has this entry in the range, or none (NULL). */
static bool compare_entry(struct map_diff *d, const struct msg_map_range *r, const struct msg_map_entry *theirs)
{
	struct perkle_entry e;
	struct bytes ours;

	if (theirs != NULL && (!is_entry(theirs) || bytes_cmp(theirs->key, r->from) < 0 ||
	                       (r->to.n > 0 && bytes_cmp(theirs->key, r->to) >= 0)))
		return false;
	for (bool more = perkle_ceiling(d->m->tree, r->from, &e); more && (r->to.n == 0 || bytes_cmp(e.key, r->to) < 0);
	     more = perkle_greater(d->m->tree, e.key, &e))
		if (theirs == NULL || !bytes_eq(e.key, theirs->key))
			record_difference(d, e.key, NULL);
	if (theirs != NULL && !(perkle_get(d->m->tree, theirs->key, &ours) && bytes_eq(ours, theirs->value)))
		record_difference(d, theirs->key, &theirs->value);
	return true;
}

/* Add to `open` the parts whose hashes differ from ours. */
static bool compare_parts(const struct map_diff *d, const struct msg_map_range *r, struct bytes parts, struct buf *open)
{
	struct buf from = { 0 }, to = { 0 }, last;
	struct msg_map_part p;
	struct bytes part;
	bool ok = true;

	buf_bytes(&from, r->from);
	while (ok && msg_list_next(&parts, &part)) {
		struct msg_map_range one;

		ok = msg_get_map_part(part, &p, MSG_VERSION);
		buf_clear(&to);
		buf_bytes(&to, parts.n > 0 ? (struct bytes){ r->from.p, bytes_common(r->from, r->to) } : r->to);
		buf_bytes(&to, p.to);
		one = (struct msg_map_range){ buf_view(&from), buf_view(&to) };
		ok = ok && (to.n == 0 ? parts.n == 0 : bytes_cmp(one.from, one.to) < 0);
		if (ok && perkle_hash(d->m->tree, one.from, one.to) != p.hash)
			MSG_LIST_PUT(open, map_range, &one, MSG_VERSION);
		last = from, from = to, to = last;
	}
	buf_fini(&from);
	buf_fini(&to);
	return ok;
}

static bool compare_cut(struct map_diff *d, const struct msg_map_range *r, struct bytes raw, struct buf *open)
{
	struct msg_map_entry e;
	struct msg_map_cut c;
	struct bytes part;

	if (!msg_get_map_cut(raw, &c, MSG_VERSION))
		return false;
	if (c.parts.n > 0)
		return compare_parts(d, r, c.parts, open);
	if (!msg_list_next(&c.entries, &part))
		return compare_entry(d, r, NULL);
	return msg_get_map_entry(part, &e, MSG_VERSION) && compare_entry(d, r, &e);
}

bool map_diff_take(struct map_diff *d, const struct msg_map_differ *a)
{
	struct bytes cuts = a->cuts, asked = buf_view(&d->open), range, cut;
	struct buf open = { 0 };
	struct msg_map_range r;
	bool ok = a->layout == d->top.layout && d->m->layout == d->layout && a->cuts.n > 0;

	while (ok && msg_list_next(&cuts, &cut))
		ok = msg_list_next(&asked, &range) && msg_get_map_range(range, &r, MSG_VERSION) &&
		     compare_cut(d, &r, cut, &open);
	buf_drop(&d->open, d->open.n - asked.n);
	buf_bytes(&d->open, buf_view(&open));
	buf_fini(&open);
	return ok && cuts.n == 0;
}

/* --- applying the differences */

/* If our news of this partition's group is newer, put it into the other side's entry before that is copied. */
static void keep_news(const struct map_diff *d, struct perkle_entry theirs)
{
	struct bytes value = { theirs.value.p + 1, theirs.value.n - 1 }, old = map_store_news_of(value);
	uint64_t group = map_store_group_of(value);
	struct buf news = { 0 }, both = { 0 };
	struct perkle_entry ours;

	if (!map_orphan_end(d->m, group, &news) && map_store_group(d->m, group, &ours))
		buf_bytes(&news, map_store_news_of(ours.value));
	if (news.n > 0 && map_store_newer(buf_view(&news), old)) {
		buf_bytes(&both, (struct bytes){ theirs.value.p, theirs.value.n - old.n });
		buf_bytes(&both, buf_view(&news));
		perkle_put(d->theirs, theirs.key, buf_view(&both));
	}
	buf_fini(&news);
	buf_fini(&both);
}

enum step { KEEP_NEWS, PUT, DROP }; /* in this order, because a group may now have another key */

static size_t apply_partitions(const struct map_diff *d, struct bytes name, enum step step)
{
	struct buf prefix = { 0 }, key = { 0 };
	struct perkle_entry e, ours;
	size_t n = 0;

	map_store_key(&prefix, name, MAP_PART, BYTES_NONE);
	for (bool more = perkle_prefix(d->theirs, buf_view(&prefix), &e);
	     more && bytes_starts(e.key, buf_view(&prefix)); more = perkle_greater(d->theirs, buf_view(&key), &e)) {
		buf_set(&key, e.key);
		if (step == KEEP_NEWS && e.value.n > 0)
			keep_news(d, e);
		else if (step == PUT && e.value.n > 0)
			map_store_part(d->m, e.key, (struct bytes){ e.value.p + 1, e.value.n - 1 }), n++;
		else if (step == DROP && e.value.n == 0 && perkle_floor(d->m->tree, e.key, &ours) &&
		         bytes_eq(ours.key, e.key))
			map_store_drop_part(d->m, ours), n++;
	}
	buf_fini(&prefix);
	buf_fini(&key);
	return n;
}

static size_t apply_table(const struct map_diff *d, struct bytes name, struct bytes value)
{
	struct map *m = d->m;
	struct map_stored ours;
	bool is_here = map_store_table(m, name, &ours);
	uint64_t version;
	size_t n = 1;

	if (value.n == 0) { /* only we have it */
		if (!is_here || (ours.version > d->top.since && !map_store_is_gone(m, name, ours.version)))
			return 0;
		map_store_drop(m, name);
		return 1;
	}
	version = load_u64(value.p + 1);
	if (is_here ? version <= ours.version : version <= m->forgotten || map_store_is_gone(m, name, version))
		return 0;
	if (m->tables == MAP_TABLES_MAX || m->groups + perkle_count(d->theirs) > MAP_GROUPS_MAX)
		return 0;
	for (enum step step = KEEP_NEWS; step <= DROP; step++)
		n += apply_partitions(d, name, step);
	map_store_define(m, name, version, (struct bytes){ value.p + 9, value.n - 9 });
	if (version > m->now) /* autoadmin cannot have mentioned it in this round */
		map_store_mention(m, name, MAP_BY_PEER);
	return n;
}

static size_t apply_tables(const struct map_diff *d)
{
	struct buf key = { 0 }, name = { 0 }, value = { 0 };
	struct perkle_entry e;
	struct bytes found;
	size_t n = 0;

	map_store_key(&key, BYTES_NONE, MAP_BEHIND, BYTES_NONE);
	while (perkle_ceiling(d->theirs, buf_view(&key), &e)) {
		buf_clear(&name), buf_clear(&value);
		buf_bytes(&name, map_store_name(e.key));
		map_store_key(&key, buf_view(&name), MAP_TABLE, BYTES_NONE);
		if (perkle_get(d->theirs, buf_view(&key), &found)) {
			buf_bytes(&value, found);
			n += apply_table(d, buf_view(&name), buf_view(&value));
		}
		map_store_key(&key, buf_view(&name), MAP_BEHIND, BYTES_NONE);
	}
	buf_fini(&key);
	buf_fini(&name);
	buf_fini(&value);
	return n;
}

/* Tables, nodes and deletions. */
static size_t apply_layout(const struct map_diff *d)
{
	struct map *m = d->m;
	struct perkle_entry e;
	struct bytes nodes;
	size_t n = 0;

	if (perkle_get(d->theirs, MAP_NODES, &nodes) && nodes.n > 0 && load_u64(nodes.p + 1) > m->nodes_version) {
		map_store_nodes(m, load_u64(nodes.p + 1), (struct bytes){ nodes.p + 9, nodes.n - 9 });
		n++;
	}
	for (bool more = perkle_prefix(d->theirs, MAP_GONE, &e); more && bytes_starts(e.key, MAP_GONE);
	     more = perkle_greater(d->theirs, e.key, &e))
		if (e.value.n > 0)
			map_store_gone(m, load_be64(e.key.p + MAP_GONE.n),
			               (struct bytes){ e.key.p + MAP_GONE.n + 8, e.key.n - MAP_GONE.n - 8 });
	n += apply_tables(d);
	if (d->top.whole > m->whole)
		m->whole = d->top.whole;
	if (d->top.since > m->since)
		m->since = d->top.since;
	map_store_forget(m, d->top.forgotten);
	m->layout++;
	return n;
}

static size_t apply_news(const struct map_diff *d)
{
	struct perkle_entry e, ours;
	size_t n = 0;

	for (bool more = perkle_ceiling(d->theirs, BYTES_LIT("\x02"), &e); more;
	     more = perkle_greater(d->theirs, e.key, &e)) {
		struct bytes value = BYTES_NONE;

		if (e.value.n > 0 && e.key.p[map_store_name(e.key).n] == MAP_PART)
			value = (struct bytes){ e.value.p + 1, e.value.n - 1 };
		if (value.n > 0 && map_store_group(d->m, map_store_group_of(value), &ours))
			n += map_store_learn(d->m, ours, map_store_news_of(value));
	}
	return n;
}

size_t map_diff_end(struct map_diff *d)
{
	/* Ignore the tables of a map that a former autoadmin has completed: they may never have existed. */
	size_t n = d->top.whole >= d->m->whole ? apply_layout(d) : 0;

	n += apply_news(d);
	d->m->version += n > 0;
	map_diff_free(d);
	return n;
}
