/* Reads pages of changes from a change log. */
#include <sys/param.h>

#include "item/item.h"
#include "replica/replica_impl.h"
#include "store/change_log_id.h"

#define SKIPPED_BYTES_MAX (2u << 20) /* of records that are not for the reader: then the page ends, */
#define SKIPPED_BYTES_MIN 512u       /* and each of them counts at least so much */

/* next: the size of the next record. */
static bool page_is_full(const struct change_log_query *q, uint32_t count, const struct change_log_page *p, size_t next)
{
	size_t bytes = p->changes.n + (q->reader == CHANGE_LOG_FOR_PEER ? 1 : next);

	return (q->limit > 0 && count == q->limit) || (q->bytes_max > 0 && count > 0 && bytes > q->bytes_max) ||
	       p->skipped >= SKIPPED_BYTES_MAX;
}

static void advance_page(struct change_log_page *p, uint64_t position)
{
	if (position <= change_log_at(p->next_time, p->next_n))
		return;
	p->next_time = change_log_time(position);
	p->next_n = change_log_ordinal(position);
}

bool change_log_read_segment(struct node *n, const struct group *g, const struct change_log_segment *c,
                             const struct change_log_query *q, uint64_t end, uint32_t *count,
                             struct change_log_page *out)
{
	uint64_t after = MAX(change_log_at(out->next_time, out->next_n), c->start);
	struct system_key from = change_log_key_at(after + 1), until = change_log_key_at(MIN(end, c->last));
	struct store_cursor *rows;
	struct bytes key, row;
	bool more = true;

	if (after >= MIN(end, c->last))
		return true;
	until.n++; /* the smallest key after that one; a hole may begin there */
	rows = n->store.ops->seek(n->store.ctx, change_log_id(g->id, c->number), system_row_view(&from),
	                          system_row_view(&until), false);
	attempt_reads(n, g);
	while (n->store.ops->next(rows, &key, &row) && change_log_position(key) <= end) {
		struct cur in = cur_of(row);
		struct item_head head;

		if (!item_head_get(&in, &head))
			continue;
		if (page_is_full(q, *count, out, cur_rest(&in).n)) {
			more = false;
			break;
		}
		if (change_log_change_list(cur_rest(&in), q->reader, &out->changes))
			++*count;
		else
			out->skipped += row.n > SKIPPED_BYTES_MIN ? row.n : SKIPPED_BYTES_MIN;
		advance_page(out, change_log_position(key));
	}
	n->store.ops->close(rows);
	return more && !attempt_missed(n);
}

uint64_t change_log_stream(struct node *n, struct group *g)
{
	return change_log_is_ready(n, g) ? g->change_log.on : 0;
}

/*
 * Finds the stretch without a gap that the page is read from.  Sets out->oldest to its beginning and out->missed to
 * what lies between the reader and that, and returns its end.  first: the stream's first segment, or NULL.
 *
 * Suppose that the replica has the changes up to 100 and those after 200.  A reader at 50 gets the stretch that ends at
 * 100, and has missed nothing.  A reader at 100 or 150 gets the one that begins at 200, and is told of the gap.  Once
 * the gap has expired the stream begins after it, so that TRIM_HORIZON does not run into it.
 */
static uint64_t find_stretch(struct node *n, const struct group *g, const struct change_log_query *q,
                             const struct change_log_segment *first, struct change_log_page *out)
{
	uint64_t reader = change_log_at(q->after_time, q->after_n), end = UINT64_MAX;
	uint64_t resume = first != NULL ? first->start : change_log_after(g->meta.clock), oldest = resume;

	/* A reader may have stopped among the changes of the last entry that was trimmed. */
	if (change_log_ordinal(resume) == UINT16_MAX)
		oldest = change_log_at(change_log_time(resume), first != NULL ? first->trimmed_n : 0);
	for (struct change_log_gap gap = { 0 }; change_log_gap_after(n, g, gap.until, &gap);) {
		if (!change_log_gap_concerns(&g->change_log, &gap, q->stream))
			continue;
		if (gap.after > MAX(reader, resume) && gap.missed != MSG_MISSED_TRIMMED) {
			end = MIN(end, gap.after);
			out->lost_time = gap.lost ? change_log_time(gap.until) : out->lost_time;
			continue;
		}
		oldest = resume = gap.until;
		if (reader < gap.until)
			out->missed = MAX(out->missed, gap.missed);
	}
	out->oldest = change_log_time(resume);
	out->oldest_n = change_log_ordinal(resume);
	if (reader < oldest) {
		out->missed = MAX(out->missed, MSG_MISSED_TRIMMED);
		advance_page(out, resume);
	}
	return end;
}

bool change_log_read(struct node *n, struct group *g, const struct change_log_query *q, struct change_log_page *out)
{
	struct change_log *h = &g->change_log;
	const struct change_log_segment *c = NULL;
	uint64_t applied = change_log_after(g->meta.clock), end;
	uint32_t count = 0;
	size_t i = 0;

	if (!change_log_is_ready(n, g) || q->stream > h->latest)
		return false;
	/* Until its first segment is opened, a stream would seem to reach back to the last entry before it. */
	if (q->reader == CHANGE_LOG_FOR_STREAM && h->switched != 0 && q->stream == h->on)
		return false;
	*out = (struct change_log_page){ .next_time = q->after_time, .next_n = q->after_n };
	while (i < h->n && h->v[i].stream != q->stream)
		i++;
	end = find_stretch(n, g, q, i < h->n ? &h->v[i] : NULL, out);
	for (; i < h->n && h->v[i].stream == q->stream && !out->more; i++) {
		c = &h->v[i];
		out->more = !change_log_read_segment(n, g, c, q, end, &count, out);
	}
	if (out->more)
		return true;
	if (end < applied) {
		advance_page(out, end);
		out->more = true;
		return true;
	}
	/* The page covers everything that is applied. */
	if (out->next_time < g->meta.clock)
		advance_page(out, applied);
	if (c == NULL)
		out->ended = q->stream != h->on;
	else if (end == UINT64_MAX) /* its end may lie in a gap that the reader has passed */
		out->ended = c->ended != 0 ? c->ended <= g->meta.clock : i < h->n;
	return true;
}
