/*
 * An expired item is deleted by an ordinary write.  Source: the developer guide, "Using time to live (TTL) in
 * DynamoDB": an item has expired once its attribute, a Number of seconds since 1970, is not in the future; an attribute
 * of more than five years ago is taken for a mistake, and the item stays.
 */
#include "service/ttl.h"

#include <stdlib.h>

#include "item/item.h"
#include "replica/space/space.h"
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/mutation.h"
#include "service/service_impl.h"
#include "store/system_row.h"

#define ENTRY_KEYS_MAX 25 /* in one entry: a slice stops there */
#define AGE_S_MAX (5 * 365 * 86400ull)
#define SLICES_MAX 4u      /* in one tick, while many of the rows read have expired */
#define EARLY_US 15000000u /* more than the clocks of nodes and regions may differ */
#define MUCH 8u            /* many: at least one row in this many */

#define WEIGHT_BYTES 4096u               /* a row weighs 1, and 1 more for so many bytes */
#define RANGE_SLICES 4u                  /* a range weighs as much as the rows of so many slices, at least */
#define WEIGHT_PER_DELETE 64u            /* reading so much is worth it, if that deletes an item */
#define PAUSE_US_PER_WEIGHT 2000u        /* for the rest, the next pass waits six times as long as it took */
#define PAUSE_US_MAX (6 * 3600000000ull) /* ddb-node(8) promises that */

void ttl_forget(struct group *g)
{
	struct ttl *t = &service_group(g)->ttl;

	ttl_ranges_fini(&t->ranges);
	t->ballot = t->at = 0;
}

void ttl_set(struct group *g, struct bytes attribute)
{
	struct ttl *t = &service_group(g)->ttl;
	struct bytes old = t->attribute;

	if (bytes_eq(attribute, old))
		return;
	t->attribute = bytes_copy(attribute);
	free((void *)old.p);
	ttl_forget(g);
}

void ttl_fini(struct ttl *t)
{
	attempt_fini(&t->attempt);
	free((void *)t->attribute.p);
	ttl_ranges_fini(&t->ranges);
	buf_fini(&t->pass.from);
}

bool ttl_was_early(struct node *n, struct group *g)
{
	return service_group(g)->ttl.attribute.n > 0 && group_stored(g)->deleted_clock > turn_wall_us(n) + EARLY_US;
}

/* --- when items expire -------------------------------------------------------------------------------------------- */

static uint64_t wall_s(const struct node *n)
{
	return turn_wall_us(n) / 1000000;
}

static bool is_too_old(uint64_t end_s, uint64_t now_s)
{
	return end_s <= (now_s > AGE_S_MAX ? now_s - AGE_S_MAX : 0);
}

/* The first whole second that is not before `end`. */
static uint64_t round_up(struct num end)
{
	uint64_t whole;

	if (end.negative || end.exponent >= 0)
		return num_to_u64(&end, &whole) ? whole : TTL_NEVER;
	for (; end.exponent < 0 && end.digits > 0; end.exponent++)
		end.digits /= 10;
	return end.digits < TTL_NEVER ? (uint64_t)end.digits + 1 : TTL_NEVER; /* the last digit of a number is not 0 */
}

/* When a row expires, or TTL_NEVER.  If it is too old for that, t notes the time: the clock may be set back. */
static uint64_t end_of(struct ttl *t, struct bytes key, struct bytes item, uint64_t now_s)
{
	struct value v;
	struct num end;
	uint64_t end_s;

	if (item.n == 0 || system_row_is(key) || key_local(key) != 0 || !item_get(item, t->attribute, &v) ||
	    !item_value_num(v, &end))
		return TTL_NEVER;
	end_s = round_up(end);
	if (!is_too_old(end_s, now_s))
		return end_s;
	if (end_s > t->too_old_s)
		t->too_old_s = end_s;
	return TTL_NEVER;
}

/* The time of the last tick is good enough, and spares each write a reading of the clock. */
void ttl_row(struct node *n, struct group *g, const struct entry_row *row)
{
	struct ttl *t = &service_group(g)->ttl;
	uint64_t end_s;

	if (t->ballot == 0)
		return;
	end_s = end_of(t, row->key, row->image, service_of(n)->ttl_alarm.seen_s);
	if (end_s < t->earliest_s)
		t->earliest_s = end_s;
	if (end_s != TTL_NEVER)
		ttl_ranges_lower(&t->ranges, row->key, end_s);
}

/* Do the ranges hold?  They leave out what another leader has written, and the items that were too old. */
static bool knows_ranges(const struct group *g, uint64_t now_s)
{
	const struct ttl *t = &service_group(g)->ttl;

	return t->ballot != 0 && t->ballot == group_ballot(g) && is_too_old(t->too_old_s, now_s);
}

static bool is_due(const struct node *n, const struct group *g, uint64_t now_s)
{
	const struct ttl *t = &service_group(g)->ttl;

	return t->attribute.n > 0 &&
	       (!knows_ranges(g, now_s) || (t->at <= turn_now(n) && (t->pass.under_way || t->earliest_s <= now_s)));
}

/* --- a pass ------------------------------------------------------------------------------------------------------- */

static void begin_pass(struct node *n, struct group *g, uint64_t now_s)
{
	struct ttl *t = &service_group(g)->ttl;
	bool first = !knows_ranges(g, now_s);

	if (first) {
		ttl_forget(g);
		ttl_ranges_init(&t->ranges);
		t->ballot = group_ballot(g);
		t->too_old_s = 0;
	}
	t->pass = (struct ttl_pass){ .under_way = true, .first = first, .from = t->pass.from, .began = turn_now(n) };
	buf_clear(&t->pass.from);
}

static uint64_t weight_of(const struct group *g)
{
	return group_stored(g)->rows + group_stored(g)->bytes / WEIGHT_BYTES;
}

/* In a large group, a pass that has read much and deleted little lets the next one wait until more has expired. */
static void end_pass(struct node *n, struct group *g)
{
	const struct service_options *o = &service_of(n)->opt;
	struct ttl *t = &service_group(g)->ttl;
	uint64_t worth = t->pass.deleted * WEIGHT_PER_DELETE, pause_us = 0;

	if (!t->pass.first && t->pass.kept > worth && weight_of(g) > o->ttl_small_rows)
		pause_us = (t->pass.kept - worth) * PAUSE_US_PER_WEIGHT;
	t->at = turn_now(n) + (pause_us < PAUSE_US_MAX ? pause_us : PAUSE_US_MAX);
	if (t->at < t->pass.began + o->ttl_pass_us)
		t->at = t->pass.began + o->ttl_pass_us;
	t->earliest_s = ttl_ranges_earliest_s(&t->ranges);
	t->pass.under_way = false;
}

struct slice {
	struct mutation deletes;
	uint32_t expired;      /* items in that */
	size_t rows;           /* read */
	struct ttl_range kept; /* what is known of the others */
	struct buf next;       /* the key where the slice ends; empty: at the end of the group */
};

static void add_delete(struct slice *s, const struct row_iter *m)
{
	struct mutation_item item = { .key = m->key, .expired = true, .version = &m->image.item_version };

	item.old = m->item;
	mutation_item(&s->deletes, &item);
	s->expired++;
}

/* An item that a transaction may have locked stays, and so its range stays due. */
static void visit(struct group *g, struct slice *s, const struct row_iter *m, uint64_t now_s)
{
	uint64_t end_s = end_of(&service_group(g)->ttl, m->key, m->item, now_s);

	if (end_s <= now_s && !lock_table_has(group_locks(g), m->key)) {
		add_delete(s, m);
		return;
	}
	if (end_s < s->kept.earliest_s)
		s->kept.earliest_s = end_s;
	s->kept.weight += m->deleted ? 0 : 1 + m->item.n / WEIGHT_BYTES;
}

/* The newest proposed images decide, as for any write (DESIGN, D5). */
static void scan_slice(struct node *n, struct group *g, struct ttl_span span, uint64_t now_s, struct slice *s)
{
	const struct service_options *o = &service_of(n)->opt;
	bool last = span.high.n == 0 || !group_in_range(g, span.high), end = false;
	struct bytes high = last ? group_high(g) : span.high;
	uint64_t upto = OVERLAY_NEWEST;
	size_t bytes = 0;
	struct row_iter m;

	row_iter_open(&m, n, g, span.low, high, false, upto);
	while (s->expired < ENTRY_KEYS_MAX && s->rows < o->ttl_rows && bytes < o->ttl_bytes) {
		end = !row_iter_next_or_tombstone(&m) || (high.n > 0 && bytes_cmp(m.key, high) >= 0);
		if (end)
			break;
		s->rows++;
		bytes += m.item.n;
		buf_set(&s->next, m.key);
		visit(g, s, &m, now_s);
	}
	row_iter_close(&m);
	if (end)
		buf_set(&s->next, last ? BYTES_NONE : high);
	else
		buf_u8(&s->next, 0); /* the smallest key after it */
}

/* A hole is a slice of its own, which stays due.  So the items behind it expire, even if it is never repaired. */
static void read_slice(struct node *n, struct group *g, struct ttl_span span, uint64_t now_s, struct slice *s)
{
	const struct hole *hole;

	if (bytes_cmp(span.low, group_low(g)) < 0)
		span.low = group_low(g);
	hole = row_iter_next_hole(n, g, span.low);
	if (hole != NULL && holes_reached(hole, span.low, false)) {
		s->kept.earliest_s = now_s;
		buf_set(&s->next, hole->until);
		return;
	}
	if (hole != NULL && bytes_within(hole->from, span.low, span.high))
		span.high = hole->from;
	scan_slice(n, g, span, now_s, s);
}

static bool expire(struct node *n, struct slice *s)
{
	uint64_t slot;

	if (s->expired > 0 && (mutation_too_large(&s->deletes) || mutation_propose(&s->deletes, 0, &slot) != RESULT_OK))
		return false;
	metrics_add(&service_of(n)->metrics.expired, s->expired);
	return true;
}

/* False: the pass is over. */
static bool note_slice(struct node *n, struct group *g, struct slice *s, uint64_t now_s)
{
	struct ttl *t = &service_group(g)->ttl;
	uint64_t least = (uint64_t)RANGE_SLICES * service_of(n)->opt.ttl_rows,
		 share = weight_of(g) / (TTL_RANGES_MAX / 2);
	struct ttl_span span;

	s->kept.low = buf_view(&t->pass.from);
	ttl_ranges_note(&t->ranges, &s->kept, buf_view(&s->next), share > least ? share : least);
	t->pass.kept += s->kept.weight;
	t->pass.deleted += s->expired;
	buf_set(&t->pass.from, buf_view(&s->next));
	return s->next.n > 0 && ttl_ranges_due(&t->ranges, buf_view(&s->next), now_s, &span);
}

/*
 * A slice that has missed, or whose deletes could not be proposed, is read again.  True: the next slice probably has
 * many expired items, too.
 */
static bool delete_slice(struct node *n, struct group *g, struct ttl_span span, uint64_t now_s)
{
	struct ttl *t = &service_group(g)->ttl;
	struct slice s = { .kept.earliest_s = TTL_NEVER };
	bool done;

	if (!attempt_begin(n, &t->attempt, ATTEMPT_BACKGROUND))
		return false;
	mutation_begin(&s.deletes, n, g);
	s.deletes.apart = true;
	read_slice(n, g, span, now_s, &s);
	done = attempt_end_slice(n, &t->attempt, g) && expire(n, &s);
	if (done) {
		metrics_add(&service_of(n)->metrics.expiry_rows, s.rows);
		if (!note_slice(n, g, &s, now_s))
			end_pass(n, g);
	}
	mutation_fini(&s.deletes);
	buf_fini(&s.next);
	return done && t->pass.under_way && s.expired * MUCH >= s.rows;
}

/* True: another slice should follow at once. */
static bool advance(struct node *n, struct group *g, uint64_t now_s)
{
	struct ttl *t = &service_group(g)->ttl;
	struct ttl_span span;

	if (!t->pass.under_way || !knows_ranges(g, now_s))
		begin_pass(n, g, now_s);
	t->at = turn_now(n);
	t->slot = group_chosen(g);
	if (!ttl_ranges_due(&t->ranges, buf_view(&t->pass.from), now_s, &span)) {
		end_pass(n, g);
		return false;
	}
	if (!bytes_eq(span.low, buf_view(&t->pass.from)))
		buf_set(&t->pass.from, span.low);
	return delete_slice(n, g, span, now_s);
}

/* --- which group, and when ---------------------------------------------------------------------------------------- */

static bool may_delete(struct node *n, struct group *g)
{
	return group_may_serve(n, g) && replica_room(n) == RESULT_OK && !index_stream_behind(n, g) &&
	       replica_clocks(n)->latest != MSG_CLOCK_FAR && !indexes_closed(n, g) && space_takes_rows(n, g);
}

/*
 * One slice a tick keeps the cost low and even.  But items may expire as fast as they are written, as the ledger's do.
 * So while many of the rows read have expired, several slices follow at once.
 */
static void read_slices(struct node *n, struct group *g)
{
	struct ttl *t = &service_group(g)->ttl;
	uint64_t now_s = wall_s(n);

	while (is_due(n, g, now_s) && may_delete(n, g) && advance(n, g, now_s) && t->slices > 0)
		t->slices--;
}

void ttl_flush_group(struct node *n, struct group *g)
{
	if (attempt_is_ready(&service_group(g)->ttl.attempt))
		read_slices(n, g);
}

static void set_earlier(uint64_t *alarm, uint64_t time)
{
	if (*alarm == 0 || time < *alarm)
		*alarm = time;
}

/* A group that is due stays awake, and needs no alarm. */
static void set_alarm(struct node *n, const struct group *g, uint64_t now_s)
{
	const struct ttl *t = &service_group(g)->ttl;
	struct ttl_alarm *alarm = &service_of(n)->ttl_alarm;

	if (t->at > turn_now(n) && t->earliest_s <= now_s)
		set_earlier(&alarm->at, t->at);
	else if (t->earliest_s > now_s)
		set_earlier(&alarm->wall_s, t->earliest_s);
}

void ttl_tick_group(struct node *n, struct group *g)
{
	if (service_group(g)->ttl.ballot == 0)
		return;
	if (group_leads(g))
		set_alarm(n, g, service_of(n)->ttl_alarm.seen_s);
	else
		ttl_forget(g);
}

bool ttl_rests(struct node *n, struct group *g)
{
	return !is_due(n, g, service_of(n)->ttl_alarm.seen_s);
}

/* A clock that is set back may make old items expire. */
static void check_alarm(struct node *n, uint64_t now_s)
{
	struct ttl_alarm *alarm = &service_of(n)->ttl_alarm;
	bool rings = (alarm->at != 0 && alarm->at <= turn_now(n)) || (alarm->wall_s != 0 && alarm->wall_s <= now_s) ||
	             now_s < alarm->seen_s;

	alarm->seen_s = now_s;
	if (!rings)
		return;
	alarm->at = alarm->wall_s = 0;
	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;) {
		if (service_group(g)->ttl.ballot == 0)
			continue;
		if (is_due(n, g, now_s))
			awake_add(n, g);
		else
			set_alarm(n, g, now_s);
	}
}

/*
 * Expiry does not yield in a group that clients fill as fast as a slice can empty it.  Otherwise such a table, the
 * ledger for one, would grow for as long as the node is saturated.
 */
static bool is_being_filled(struct group *g)
{
	return group_chosen(g) >= service_group(g)->ttl.slot + ENTRY_KEYS_MAX;
}

void ttl_tick(struct node *n, bool yields)
{
	uint64_t now_s = wall_s(n);
	struct group *due = NULL;
	bool put_off = false;

	check_alarm(n, now_s);
	for (struct group *g = NULL; (g = awake_next(n, g)) != NULL;) {
		const struct ttl *t = &service_group(g)->ttl;

		if (!is_due(n, g, now_s) || attempt_waits(&t->attempt) ||
		    (due != NULL && t->at >= service_group(due)->ttl.at) || !may_delete(n, g))
			continue;
		if (yields && !is_being_filled(g))
			put_off = true;
		else
			due = g;
	}
	metrics_add(&service_of(n)->metrics.expiry_yielded, put_off && due == NULL);
	if (due == NULL)
		return;
	service_group(due)->ttl.slices = SLICES_MAX - 1;
	read_slices(n, due);
}
