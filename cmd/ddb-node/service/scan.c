/* Reads a page of items, or of rows of a local index, for Query and Scan.  It sees chosen entries only (DESIGN, D5). */
#include "data/capacity.h"
#include "expr/expr_eval.h"
#include "item/item.h"
#include "service/index/indexes.h"
#include "service/service_impl.h"
#include "store/system_row.h"

#define SCAN_ITEMS_MAX 100000u    /* most rows that a page reads */
#define SCAN_BYTES_MAX (1u << 20) /* most bytes of items, as the API counts */
#define SCAN_PAUSE 4000u  /* unwanted rows or tombstones after which a page ends early, because other requests wait */
#define SCAN_HURRY 64u    /* deletes in the overlay at which they are applied at once: the store passes them faster */
#define SCAN_STEPS 8u     /* unwanted rows that are skipped one by one; then a seek to their end is cheaper */
#define SCAN_PREFETCH 32u /* items of index rows that are fetched from the disk at once */
#define UNIT_BYTES 4096u

/* --- which rows --------------------------------------------------------------------------------------------------- */

struct scanning {
	struct node *n;
	struct group *g;
	struct msg_scan m;
	const struct index_set *set;
	const struct index *index; /* NULL: the scan is of items */
	struct row_iter iter;
	struct msg_page page;
	struct buf last, items, projected, target, scratch, paused;
	struct image base; /* the item of an index row */
	uint64_t fetched_bytes;
	unsigned passed; /* unwanted rows since the last wanted one, or the last seek */
	unsigned passed_all;
	unsigned prefetched; /* items of index rows that have missed */
	bool bad;
};

static unsigned local_of(const struct scanning *s, struct bytes key)
{
	return s->set->locals > 0 ? key_local(key) : 0;
}

/*
 * The rows of a collection are ordered: its items, then its rows in each local index, by id.  From an unwanted row,
 * find the key where the next wanted rows may begin.  False: there are none.
 */
static bool find_next(struct scanning *s, struct bytes key, struct buf *out)
{
	struct bytes collection = { key.p, key_partition_n(key) };
	unsigned local = local_of(s, key), wanted = s->m.index;
	bool before = local < wanted;
	struct buf *b = &s->scratch;

	buf_clear(out);
	if (before == s->m.reverse) { /* the wanted rows of this collection are already passed */
		if (!s->m.reverse)
			return key_after(out, collection);
		buf_bytes(out, collection); /* no item has this key, because the table has a sort key */
		return true;
	}
	buf_set(b, collection);
	buf_u8(b, (uint8_t)(KEY_LOCAL | wanted));
	if (s->m.reverse && wanted > 0)
		return key_after(out, buf_view(b));
	buf_bytes(out, buf_view(b));
	return true;
}

/* Count the row or the deleted keys that are passed over.  True: the page ends here, as after too many. */
static bool pauses(struct scanning *s, struct bytes key)
{
	/* A page that has reached its Limit gets a LastEvaluatedKey whether or not an item follows. */
	if (s->iter.deleted && s->m.limit > 0 && s->page.scanned == s->m.limit) {
		s->page.more = 1;
		return true;
	}
	s->passed_all += s->iter.deleted ? STORE_STEP_TOMBSTONES : 1;
	if (s->passed_all <= SCAN_PAUSE)
		return false;
	service_count(s->n, &service_of(s->n)->metrics.pauses, 1);
	if (s->m.no_pause && s->iter.deleted && s->m.index == 0) {
		buf_set(&s->last, key);
		s->page.more = 1;
		return true;
	}
	buf_bytes(&s->paused, key);
	s->page.paused = buf_view(&s->paused);
	return true;
}

/* Skip an unwanted row.  False: the page ends here, because no wanted row follows, or too many rows were skipped. */
static bool skip_row(struct scanning *s, struct bytes key)
{
	if ((s->m.index > 0 || s->iter.deleted) && pauses(s, key))
		return false;
	if (system_row_is(key) || ++s->passed < SCAN_STEPS || key_partition_n(key) == 0)
		return true;
	s->passed = 0;
	if (!find_next(s, key, &s->target))
		return false;
	row_iter_close(&s->iter);
	row_iter_open(&s->iter, s->n, s->g, buf_view(&s->target), s->m.to, s->m.reverse, group_chosen(s->g));
	return true;
}

static bool past_end(const struct msg_scan *m, const struct group *g, struct bytes key)
{
	if (m->reverse)
		return bytes_cmp(key, group_low(g)) < 0 || (m->to.n > 0 && bytes_cmp(key, m->to) < 0);
	return (group_high(g).n > 0 && bytes_cmp(key, group_high(g)) >= 0) ||
	       (m->to.n > 0 && bytes_cmp(key, m->to) >= 0);
}

/* --- a page ------------------------------------------------------------------------------------------------------- */

/* Read the item of an index row.  Both change in one entry, so the item is there. */
static bool fetch(struct scanning *s, struct bytes key, struct bytes *item)
{
	size_t bytes;

	buf_clear(&s->scratch);
	if (!index_base_key(s->index, key, &s->scratch) ||
	    !image_get(s->n, s->g, buf_view(&s->scratch), group_chosen(s->g), &s->base) || !s->base.found)
		return false;
	*item = s->base.item;
	bytes = item_size(*item);
	s->fetched_bytes += bytes;
	s->page.fetched_units += (bytes + UNIT_BYTES - 1) / UNIT_BYTES;
	return true;
}

static bool add_item(struct scanning *s, struct bytes key, struct bytes item)
{
	const struct msg_scan *m = &s->m;

	s->page.scanned++;
	s->page.read_bytes += item_size(item);
	if (m->fetch && !fetch(s, key, &item))
		return attempt_missed(s->n) && ++s->prefetched < SCAN_PREFETCH;
	if (m->filter.n > 0 && expr_eval_condition(m->filter, item) != EXPR_TRUE)
		return true;
	s->page.count++;
	if (m->count_only)
		return true;
	if (m->projection.n > 0) {
		buf_clear(&s->projected);
		expr_eval_projection(m->projection, item, &s->projected);
		item = buf_view(&s->projected);
	}
	buf_lenbytes(&s->items, item);
	return true;
}

static bool is_full(const struct scanning *s)
{
	const struct msg_scan *m = &s->m;
	uint32_t limit = m->limit > 0 && m->limit < SCAN_ITEMS_MAX ? m->limit : SCAN_ITEMS_MAX;
	uint32_t bytes_max = m->bytes_max > 0 && m->bytes_max < SCAN_BYTES_MAX ? m->bytes_max : SCAN_BYTES_MAX;

	return s->page.scanned == limit || s->page.read_bytes + s->fetched_bytes >= bytes_max;
}

static void walk(struct scanning *s)
{
	while (row_iter_next_or_tombstone(&s->iter)) {
		struct bytes k = s->iter.key;

		if (past_end(&s->m, s->g, k))
			break;
		if (system_row_is(k) || local_of(s, k) != s->m.index) {
			if (!skip_row(s, k))
				break;
			continue;
		}
		s->passed = 0;
		if (!s->iter.image.found) {
			if (pauses(s, k))
				break;
			continue;
		}
		if (s->m.from_exclusive && bytes_eq(k, s->m.from))
			continue;
		if (is_full(s)) {
			s->page.more = 1;
			break;
		}
		s->bad = !add_item(s, k, s->iter.item);
		if (s->bad)
			break;
		buf_set(&s->last, k);
	}
	s->bad |= s->iter.bad;
}

/* how: the request's enum msg_read */
static void scan_rows(struct scanning *s, uint8_t how)
{
	struct bytes from = s->m.from;

	if (!s->m.reverse && bytes_cmp(from, group_low(s->g)) < 0)
		from = group_low(s->g);
	if (s->m.reverse && from.n == 0)
		from = group_high(s->g); /* no key here equals high, so the scan begins below it */
	if (how >= MSG_READ_PAST)
		past_rows_enter(s->n, s->g, how - MSG_READ_PAST, BYTES_NONE);
	row_iter_open(&s->iter, s->n, s->g, from, s->m.to, s->m.reverse, group_chosen(s->g));
	walk(s);
	row_iter_close(&s->iter);
	if (how >= MSG_READ_PAST)
		past_rows_leave(s->n, s->g);
	if (s->iter.deletes >= SCAN_HURRY)
		group_hurry(s->n, s->g);
	s->page.last_key = buf_view(&s->last);
	s->page.items = buf_view(&s->items);
}

static void send_page(struct scanning *s, uint64_t conn, uint64_t rid)
{
	struct buf out = { 0 };

	msg_put_page(&out, &s->page, MSG_VERSION);
	if (s->m.consistent)
		reply_when_leased(s->n, s->g, 0, conn, rid, MSG_page, buf_view(&out));
	else
		turn_answer(s->n, conn, rid, MSG_page, buf_view(&out), 0);
	buf_fini(&out);
}

static void fini(struct scanning *s)
{
	buf_fini(&s->last);
	buf_fini(&s->items);
	buf_fini(&s->projected);
	buf_fini(&s->target);
	buf_fini(&s->scratch);
	buf_fini(&s->paused);
	buf_fini(&s->base.row);
}

bool scan_is_outdated(struct group *g, struct bytes from, struct bytes to, bool reverse, struct bytes *key)
{
	struct bytes high = group_high(g), last = reverse ? from : to;

	*key = high;
	if (high.n == 0 || !(last.n == 0 || bytes_cmp(last, high) > 0 || (!reverse && bytes_cmp(from, high) >= 0)))
		return false;
	if (bytes_cmp(from, high) >= 0)
		*key = from;
	return split_has_left(g, *key);
}

/* An index that the group does not maintain has no rows here: the page is empty. */
void scan_run(struct node *n, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct scanning s = { .n = n, .page = { .result = RESULT_OK } };
	struct msg_scan *m = &s.m;
	struct bytes left, reached;
	uint8_t how;

	if (!msg_get_scan(body, m, MSG_VERSION) || (m->filter.n > 0 && !expr_check(m->filter, EXPR_KIND_CONDITION)) ||
	    (m->projection.n > 0 && !expr_check(m->projection, EXPR_KIND_PROJECTION)) || (m->fetch && m->index == 0)) {
		reply_refuse(n, NULL, conn, rid, MSG_page, RESULT_INTERNAL, SERVICE_BAD_REQUEST);
		return;
	}
	s.g = service_route(n, conn, rid, MSG_page, m->group, m->table, m->schema);
	if (s.g == NULL)
		return;
	if (scan_is_outdated(s.g, m->from, m->to, m->reverse, &left)) {
		reply_refuse_key(n, s.g, left, conn, rid, MSG_page);
		return;
	}
	how = m->consistent;
	if (!service_may_read(n, s.g, conn, rid, MSG_page, &m->consistent))
		return;
	if (!caps_allow(n, s.g, CAPS_READ, m->cap)) {
		reply_refuse(n, s.g, conn, rid, MSG_page, RESULT_THROTTLED, NULL);
		return;
	}
	service_admit(n, s.g, m->consistent ? HEAT_LEADING : HEAT_READING);
	s.set = indexes_of(n, s.g);
	s.index = m->index > 0 ? index_set_of(s.set, m->index) : NULL;
	if (m->index == 0 || (s.index != NULL && s.index->local))
		scan_rows(&s, how);
	if (attempt_missed(n)) {
		fini(&s);
		return;
	}
	metrics_add(&service_of(n)->metrics.scans, 1);
	reached = s.last.n > 0 ? buf_view(&s.last) : m->from;
	if (group_in_range(s.g, reached))
		heat_touch(n, reached);
	caps_charge(n, s.g, CAPS_READ, m->cap,
	            capacity_read_halves(s.page.read_bytes, m->consistent) +
	                    s.page.fetched_units * (m->consistent ? 2 : 1),
	            reached);
	if (s.bad)
		reply_refuse(n, s.g, conn, rid, MSG_page, RESULT_INTERNAL, SERVICE_BAD_ROW);
	else
		send_page(&s, conn, rid);
	fini(&s);
}
