#include "sync_scan.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "core/sync_answer.h"
#include "core/sync_suspects.h"
#include "sync_batch.h"
#include "sync_verify.h"

struct page {
	struct sync *s;
	size_t segment, limit;
	struct item_build *build; /* of its worker */
	uint64_t now_ms;
	struct sync_items items;
	size_t bytes;
};

static struct sync_table *scanned_table(const struct sync *s)
{
	return &s->state.tables[s->state.scan.table];
}

static void keep(struct page *p, struct sync_item item, size_t bytes)
{
	item.bytes = bytes;
	sync_table_note_size(item.table, bytes);
	sync_items_add(&p->items, item);
}

/* The copy passes an item on as text, and does not look into it. */
static bool keep_json(struct json_read *r, void *arg)
{
	struct page *p = arg;
	struct sync_item item = { .table = scanned_table(p->s) };
	struct bytes json;

	if (!json_read_raw(r, &json) || (item.json = sync_item_json(json, p->build)) == NULL)
		return false;
	keep(p, item, json.n);
	return true;
}

static bool keep_image(struct json_read *r, void *arg)
{
	struct page *p = arg;
	struct sync_item item = { .table = scanned_table(p->s) };
	size_t from = json_read_where(r);

	if (!sync_item_read(r, p->build) || (item.key = sync_item_key(item.table, item_build_view(p->build))) == NULL)
		return false;
	item.image[p->s->state.scan.side] = sync_item_image(item.table, item_build_view(p->build), p->now_ms);
	keep(p, item, json_read_text(r, from).n);
	return true;
}

static bool read_page(struct sync_worker *w, size_t i, void *pages)
{
	struct page *p = (struct page *)pages + i;
	struct sync_scan *scan = &p->s->state.scan;
	struct sync_segment *segment = &scan->segments[p->segment];
	struct sync_table *t = scanned_table(p->s);
	struct sync_answer a = { p->s->state.phase == SYNC_COPY ? keep_json : keep_image, .arg = p };

	sync_worker_begin(w);
	json_put_str(&w->w, "TableName", t->name[scan->side]);
	json_put_bool(&w->w, "ConsistentRead", true);
	if (scan->segments_n > 1) {
		json_put_u64(&w->w, "Segment", p->segment);
		json_put_u64(&w->w, "TotalSegments", scan->segments_n);
	}
	json_put_u64(&w->w, "Limit", p->limit);
	if (segment->after != NULL)
		json_put_raw(&w->w, "ExclusiveStartKey", bytes_str(segment->after));
	if (!sync_worker_read(w, scan->side, t, "Scan", 0)) /* the size of the turn keeps the limit */
		return false;
	p->build = &w->build;
	p->now_ms = sync_wall_ms();
	p->bytes = w->answer.body.n;
	if (!sync_answer_scan(&a, buf_view(&w->answer.body)))
		return sync_worker_malformed(w, scan->side, "Scan");
	if (scan->side == SYNC_SOURCE)
		sync_worker_spend(w, t, a.units);
	free(segment->after);
	segment->done = a.last_key.n == 0;
	segment->after = segment->done ? NULL : mem_copy(a.last_key.p, a.last_key.n);
	return true;
}

/* Share the turn's items among the segments, in rotation.  Returns the number of pages. */
static size_t plan_pages(struct sync *s, struct page *pages)
{
	struct sync_scan *scan = &s->state.scan;
	size_t n = 0;

	if (scan->segments_n == 0)
		scan->segments_n = schema_may_segment(&scanned_table(s)->schema[scan->side]) ? (size_t)s->o.parallel
		                                                                             : 1;
	for (size_t i = 0; i < scan->segments_n && n < s->pace.items && n < s->o.parallel; i++) {
		s->segment = (s->segment + 1) % scan->segments_n;
		if (!scan->segments[s->segment].done)
			pages[n++] = (struct page){ .s = s, .segment = s->segment };
	}
	for (size_t i = 0; i < n; i++)
		pages[i].limit = s->pace.items / n;
	return n;
}

static int read_pages(struct sync *s, struct sync_items *items, struct sync_turn *turn)
{
	struct page pages[SYNC_PARALLEL_MAX];
	size_t n = plan_pages(s, pages);
	int code = sync_workers_run(s->workers, n, read_page, pages);

	for (size_t i = 0; i < n; i++) {
		sync_items_take_all(items, &pages[i].items);
		turn->bytes += pages[i].bytes;
	}
	turn->items = items->n;
	return code;
}

uint64_t sync_scan_due(struct sync *s)
{
	bool may = sync_state_is_scanning(&s->state) && s->suspects.bytes < SYNC_SUSPECTS_BYTES_MAX;

	return may ? sync_workers_read_due(s->workers) : SHARDS_NEVER;
}

int sync_scan_turn(struct sync *s)
{
	struct sync_table *t = scanned_table(s);
	uint64_t began_ms = clock_ms(), milliunits = t->read_milliunits;
	struct sync_items items = { 0 };
	struct sync_turn turn = { 0 };
	int code = read_pages(s, &items, &turn);

	if (code == 0)
		code = s->state.phase == SYNC_COPY ? sync_batch_write(s, &items) : sync_verify_page(s, &items);
	sync_items_fini(&items);
	if (code != 0)
		return code;
	*(s->state.phase == SYNC_COPY ? &t->copied : &t->compared) += turn.items;
	s->busy_ms = clock_ms();
	turn.ms = s->busy_ms - began_ms;
	turn.units_ms = s->o.read_units > 0 ? (t->read_milliunits - milliunits) / s->o.read_units : 0;
	sync_pace_scanned(&s->pace, &turn);
	sync_state_next_scan(&s->state);
	if (s->state.scan.segments_n == 0) /* the items of the next scan have another size, or another price */
		s->pace.items = SYNC_TURN_ITEMS_FIRST;
	return 0;
}
