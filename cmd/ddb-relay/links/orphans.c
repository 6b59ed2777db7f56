#include "links/orphans.h"

#define PAGE_FACTOR 2 /* against a page of changes; a row costs far more than its mark */
#define SLICE_BYTES_MIN 4096

/* --- one slice ---------------------------------------------------------------------------------------------------- */

static bool next_mark(struct bytes *list, struct msg_global_mark *m)
{
	struct bytes raw;

	return msg_list_next(list, &raw) && msg_get_global_mark(raw, m, MSG_VERSION);
}

/* A list that ended early would make items look deleted. */
static bool get_slice(struct bytes body, struct bytes from, struct msg_global_summed *out)
{
	struct msg_global_mark m;

	if (!msg_get_global_summed(body, out, MSG_VERSION) || out->next_key.n > KEY_BYTES_MAX ||
	    (out->next_key.n > 0 && bytes_cmp(out->next_key, from) <= 0))
		return false;
	for (struct bytes rest = out->marks; rest.n > 0; from = m.key)
		if (!next_mark(&rest, &m) || bytes_cmp(m.key, from) < 0)
			return false;
	return true;
}

/* Drops the marks before the key.  Does the list have the key? */
static bool skip_to(struct bytes *list, struct bytes key)
{
	struct msg_global_mark m;

	for (struct bytes rest = *list; next_mark(&rest, &m); *list = rest)
		if (bytes_cmp(m.key, key) >= 0)
			return bytes_eq(m.key, key);
	return false;
}

static bool has_orphan(struct bytes ours, struct msg_global_summed theirs, uint64_t horizon)
{
	struct msg_global_mark m;

	while (next_mark(&ours, &m) && (theirs.next_key.n == 0 || bytes_cmp(m.key, theirs.next_key) < 0))
		if (!m.deleted && m.time <= horizon && !skip_to(&theirs.marks, m.key))
			return true;
	return false;
}

static void ask_operator(struct orphans *o)
{
	const struct source *source = o->pipeline.source;

	retry_fail(&o->pipeline.retry, sink_now(source->sink),
	           "this region has items that region %.*s has either deleted or never got; list them with "
	           "`ddb-scrub --level regions`, then add `--repair --trust REGION` for the region that is right",
	           BYTES_ARG(source->region));
}

static bool take_theirs(struct orphans *o, const struct msg_global_told *told)
{
	struct pipeline_mark end = { .wall = told->wall_us };
	struct msg_global_summed ours, theirs;

	if (!msg_get_global_summed(buf_view(&o->ours), &ours, MSG_VERSION) ||
	    !get_slice(told->body, o->pipeline.next.key, &theirs))
		return false;
	end.key = theirs.next_key.n > 0 ? theirs.next_key : ours.next_key;
	end.more = end.key.n > 0;
	if (has_orphan(ours.marks, theirs, told->horizon))
		ask_operator(o);
	else
		pipeline_add(&o->pipeline, BYTES_NONE, &end);
	return true;
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

/* Returns the most that the answer may weigh. */
static uint32_t put_request(const struct orphans *o, struct bytes to, struct buf *body)
{
	uint32_t bytes = SLICE_BYTES_MIN + PAGE_FACTOR * o->pipeline.source->sink->shared->page_bytes;

	msg_put_global_sums(body, &(struct msg_global_sums){ to, bytes, UINT32_MAX }, MSG_VERSION);
	return bytes;
}

static void on_theirs(void *arg, const struct msg_global_told *told)
{
	struct orphans *o = arg;
	const struct source *source = o->pipeline.source;
	uint64_t now = sink_now(source->sink);

	sink_wake(source->sink);
	if (told->result == RESULT_OK && !told->has_horizon)
		retry_fail(&o->pipeline.retry, now,
		           "region %.*s does not tell which tombstones it has dropped; upgrade ddb there",
		           BYTES_ARG(source->region));
	else if (told->result != RESULT_OK || !take_theirs(o, told))
		retry_refused(&o->pipeline.retry, now, "cannot list the items of", source->region, told);
	buf_fini(&o->ours);
}

static void on_ours(void *arg, const struct msg_global_told *told)
{
	struct orphans *o = arg;
	struct sink *sink = o->pipeline.source->sink;
	struct msg_global_summed m;
	struct buf body = { 0 };
	uint32_t bytes;

	sink_wake(sink);
	if (told->result != RESULT_OK || !get_slice(told->body, o->pipeline.next.key, &m)) {
		retry_refused(&o->pipeline.retry, sink_now(sink), "cannot list the items of",
		              sink->shared->peers->region, told);
		return;
	}
	buf_set(&o->ours, told->body);
	bytes = put_request(o, m.next_key, &body);
	o->pipeline.ask.done = on_theirs;
	source_ask(o->pipeline.source, &o->pipeline.ask, o->pipeline.next.key, MSG_global_sums, buf_view(&body), bytes);
	buf_fini(&body);
}

static void ask_here(struct orphans *o)
{
	const struct sink *sink = o->pipeline.source->sink;
	struct buf body = { 0 };

	put_request(o, BYTES_NONE, &body);
	o->pipeline.ask.done = on_ours;
	local_ask(sink->shared->local, &o->pipeline.ask,
	          &(struct msg_region_request){ sink->table.name, sink->joined, sink->indexes, true,
	                                        o->pipeline.next.key, MSG_global_sums, buf_view(&body) });
	buf_fini(&body);
}

/* --- the whole ---------------------------------------------------------------------------------------------------- */

void orphans_init(struct orphans *o, const struct source *source)
{
	*o = (struct orphans){ .ours = { 0 } };
	pipeline_init(&o->pipeline, source, true, (struct ask){ .arg = o });
}

void orphans_fini(struct orphans *o)
{
	pipeline_fini(&o->pipeline);
	buf_fini(&o->ours);
}

void orphans_begin(struct orphans *o)
{
	retry_clear(&o->pipeline.retry);
	pipeline_seek(&o->pipeline, &(struct pipeline_mark){ .more = true });
}

bool orphans_step(struct orphans *o)
{
	if (pipeline_step(&o->pipeline) && o->pipeline.next.more && o->pipeline.source->agrees)
		ask_here(o);
	return !o->pipeline.done.more;
}
