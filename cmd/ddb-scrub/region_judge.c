#include "region_judge.h"

/* --- marks -------------------------------------------------------------------------------------------------------- */

struct region_mark region_judge_mark(const struct msg_global_mark *m)
{
	return (struct region_mark){ { m->time, m->region, m->deleted != 0 }, m->hash };
}

static bool is_nothing(struct region_mark m)
{
	return m.version.time == 0;
}

bool region_judge_is_item(struct region_mark m)
{
	return !is_nothing(m) && !m.version.deleted;
}

static bool is_same(struct region_mark a, struct region_mark b)
{
	return item_version_cmp(a.version, b.version) == 0 && a.hash == b.hash;
}

static bool agree(struct region_mark a, struct region_mark b)
{
	return is_same(a, b) || (!region_judge_is_item(a) && !region_judge_is_item(b));
}

bool region_judge_agree(const struct region_mark *mark, size_t n)
{
	for (size_t i = 1; i < n; i++)
		if (!agree(mark[0], mark[i]))
			return false;
	return true;
}

size_t region_judge_newest(const struct region_mark *mark, size_t n)
{
	size_t newest = 0;

	for (size_t i = 1; i < n; i++)
		if (item_version_cmp(mark[i].version, mark[newest].version) > 0)
			newest = i;
	return newest;
}

/* --- ranges ------------------------------------------------------------------------------------------------------- */

bool region_judge_add(uint64_t sum[REGION_JUDGE_BUCKETS], struct bytes sums)
{
	struct cur c = cur_of(sums);

	for (size_t i = 0; i < REGION_JUDGE_BUCKETS; i++)
		sum[i] += cur_u64(&c);
	return cur_done(&c);
}

uint32_t region_judge_buckets(const uint64_t a[REGION_JUDGE_BUCKETS], const uint64_t b[REGION_JUDGE_BUCKETS])
{
	uint32_t bits = 0;

	for (size_t i = 0; i < REGION_JUDGE_BUCKETS; i++)
		bits |= (uint32_t)(a[i] != b[i]) << i;
	return bits;
}

struct bytes region_judge_end(struct bytes a, struct bytes b)
{
	return a.n == 0 || (b.n > 0 && bytes_cmp(b, a) < 0) ? b : a;
}

/* The first mark of a list, and the list without it.  The key is empty if there is no mark before `end`. */
static struct msg_global_mark peek(struct bytes list, struct bytes end, struct bytes *rest)
{
	struct msg_global_mark m;
	struct bytes part;

	*rest = list;
	if (msg_list_next(rest, &part) && msg_get_global_mark(part, &m, MSG_VERSION) &&
	    (end.n == 0 || bytes_cmp(m.key, end) < 0))
		return m;
	return (struct msg_global_mark){ .key = BYTES_NONE };
}

bool region_judge_next(struct bytes *a, struct bytes *b, struct bytes end, struct bytes *key)
{
	struct bytes *list[2] = { a, b };
	struct region_mark mark[2];

	do {
		struct bytes rest[2];
		struct msg_global_mark first[2] = { peek(*a, end, &rest[0]), peek(*b, end, &rest[1]) };

		*key = region_judge_end(first[0].key, first[1].key);
		if (key->n == 0)
			return false;
		for (size_t i = 0; i < 2; i++) {
			bool has = bytes_eq(first[i].key, *key);

			mark[i] = has ? region_judge_mark(&first[i]) : (struct region_mark){ .hash = 0 };
			*list[i] = has ? rest[i] : *list[i];
		}
	} while (agree(mark[0], mark[1]));
	return true;
}

/* --- links -------------------------------------------------------------------------------------------------------- */

static bool next_link(struct bytes *links, struct msg_relay_link *link)
{
	struct bytes part;

	return msg_list_next(links, &part) && msg_get_relay_link(part, link, MSG_VERSION);
}

struct msg_relay_link region_judge_link(struct bytes progress, const struct global_member *m)
{
	struct msg_relay_progress p;
	struct msg_relay_link link;
	bool saved = msg_get_relay_progress(progress, &p, MSG_VERSION);

	while (saved && next_link(&p.links, &link))
		if (bytes_eq(link.region, m->region) && link.joined == m->joined)
			return link;
	return (struct msg_relay_link){ .applied = 0 };
}

bool region_judge_next_behind(struct bytes *cursors, uint64_t time, struct bytes *low)
{
	struct msg_relay_cursor cursor;
	struct bytes part;

	while (msg_list_next(cursors, &part) && msg_get_relay_cursor(part, &cursor, MSG_VERSION))
		if (cursor.time <= time) {
			*low = cursor.low;
			return true;
		}
	return false;
}

bool region_judge_follows(struct bytes progress, const struct global *g)
{
	struct msg_relay_progress p;
	struct msg_relay_link link;

	if (!msg_get_relay_progress(progress, &p, MSG_VERSION) || p.members != global_digest(g))
		return false;
	while (next_link(&p.links, &link))
		if (link.filling)
			return false;
	return true;
}

/* --- the verdict -------------------------------------------------------------------------------------------------- */

enum region_judge_state region_judge(const struct region_mark *before, const struct region_mark *after, size_t n,
                                     size_t of, enum judge_verdict *verdict)
{
	size_t source = region_judge_newest(before, n);
	struct region_mark due = before[source], has = after[of];
	int order = item_version_cmp(has.version, due.version);

	if (order > 0 || agree(has, due) || region_judge_agree(after, n))
		return REGION_JUDGE_FINE;
	/* The region may have had the item, and then a tombstone that has gone.  Then the source has moved on, too. */
	if (is_nothing(has) && !is_same(after[source], due))
		return REGION_JUDGE_FINE;
	if (!is_same(has, before[of]))
		return REGION_JUDGE_UNSURE;
	if (order == 0)
		*verdict = JUDGE_CONFLICT;
	else if (due.version.deleted)
		*verdict = JUDGE_UNDELETED;
	else
		*verdict = region_judge_is_item(has) ? JUDGE_OLDER : JUDGE_MISSING;
	return REGION_JUDGE_DIFFERS;
}
