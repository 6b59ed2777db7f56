#include "links/fill.h"

#define PAGE_FACTOR 4 /* against a page of changes */

struct fill_need fill_need_both(struct fill_need a, struct fill_need b)
{
	return (struct fill_need){ a.origin == b.origin ? a.origin : 0, a.since < b.since ? a.since : b.since };
}

static bool take_fill_page(struct fill *f, const struct msg_global_told *told)
{
	struct msg_partition partition;
	struct pipeline_mark end = { .wall = told->wall_us };
	struct msg_global_page m;

	if (!msg_get_global_page(told->body, &m, MSG_VERSION) ||
	    !msg_get_partition(told->partition, &partition, MSG_VERSION))
		return false;
	end.key = m.more ? m.next_key : partition.high;
	end.more = m.more || end.key.n > 0;
	if (end.more && (bytes_cmp(end.key, f->pipeline.next.key) <= 0 || end.key.n > KEY_BYTES_MAX))
		return false;
	return pipeline_add(&f->pipeline, m.rows, &end);
}

static void on_fill_page(void *arg, const struct msg_global_told *told)
{
	struct fill *f = arg;
	const struct source *source = f->pipeline.source;

	sink_wake(source->sink);
	if (told->result != RESULT_OK || !take_fill_page(f, told))
		retry_refused(&f->pipeline.retry, sink_now(source->sink), "cannot read the items of", source->region,
		              told);
}

static void ask_for_fill_page(struct fill *f)
{
	const struct source *source = f->pipeline.source;
	struct msg_global_scan m = { .origin = f->need.origin,
		                     .since = f->need.since,
		                     .bytes_max = PAGE_FACTOR * source->sink->shared->page_bytes };
	struct buf body = { 0 };

	msg_put_global_scan(&body, &m, MSG_VERSION);
	source_ask(source, &f->pipeline.ask, f->pipeline.next.key, MSG_global_scan, buf_view(&body), m.bytes_max);
	buf_fini(&body);
}

void fill_init(struct fill *f, const struct source *source)
{
	*f = (struct fill){ .due = false };
	pipeline_init(&f->pipeline, source, true, (struct ask){ .done = on_fill_page, .arg = f });
}

void fill_fini(struct fill *f)
{
	pipeline_fini(&f->pipeline);
}

void fill_begin(struct fill *f, struct fill_need need, struct bytes from)
{
	f->need = f->due ? fill_need_both(f->need, need) : need;
	f->due = true;
	pipeline_seek(&f->pipeline, &(struct pipeline_mark){ .key = from, .more = true });
}

void fill_step(struct fill *f, bool may_read)
{
	if (!f->due)
		return;
	if (pipeline_step(&f->pipeline) && f->pipeline.next.more && may_read)
		ask_for_fill_page(f);
	if (f->pipeline.done.more)
		return;
	f->due = false;
	metrics_add(&f->pipeline.source->sink->shared->fills, 1);
}

/* Keys begin with a hash, so the items are spread evenly. */
unsigned fill_percent(const struct fill *f)
{
	return (unsigned)((bytes_head(f->pipeline.done.key) >> 32) * 100 >> 32);
}
