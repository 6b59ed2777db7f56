#include "push/push_gap.h"

#include <inttypes.h>
#include <sys/param.h>

#include "base/timestamp.h"
#include "format/gap.h"
#include "format/restorable_time.h"

static void report_event(const struct push_part *o, uint64_t from)
{
	struct buf text = { 0 };

	buf_fmt(&text, "table %.*s, partition %" PRIu64 ": the archive has a gap after ",
	        BYTES_ARG(o->p->location.table.name), o->c->group);
	timestamp_print(&text, from);
	buf_str(&text, ", because the nodes have deleted log that was not archived; earlier times can be restored, and "
	               "so can those after the next snapshot");
	archive_event(o->a, buf_view(&text));
	buf_fini(&text);
}

/* The record comes before the segment, because nobody meets the gap again once it has its segment. */
int push_gap_in_log(const struct push_part *o, uint64_t slot)
{
	struct gap g = { .table = o->c->table };
	uint64_t restorable_time = 0, next = o->c->next;
	bool adopted = false, news;
	int code = restorable_time_of(o->a, g.table, &restorable_time);

	if (code == 0)
		code = restorable_time_floor(o->a, g.table, &g.floor);
	if (code == 0) /* if another process has stored the entries, the nodes were right to delete them */
		code = chain_adopt(o->a, o->c, BYTES_NONE, &adopted);
	if (code != 0 || adopted)
		return code;
	restorable_time = MAX(restorable_time, o->p->restorable_time);
	pthread_mutex_lock(o->lock);
	if (timestamp_is_ahead(restorable_time, o->p->ahead.wall)) /* that promise has lapsed */
		restorable_time = MIN(restorable_time, o->c->time);
	pthread_mutex_unlock(o->lock);
	g.from = MAX(restorable_time, g.floor);
	news = g.floor > 0 && g.from >= gap_matters_since(&o->p->location.table);
	if (news)
		code = gap_put(o->a, &g);
	if (code == 0)
		code = chain_append_gap(o->a, o->c, slot, restorable_time);
	if (code != 0 || !news)
		return code;
	if (o->c->whole <= next) /* another process has stored the entries just now */
		return gap_delete(o->a, &g);
	report_event(o, g.from);
	return 0;
}

int push_gap_by_damage(struct archive *a, const struct table *t, uint64_t floor, uint64_t from)
{
	struct gap g = { .table = t->id, .floor = MAX(floor, gap_matters_since(t)) };

	g.from = MAX(from, g.floor);
	return t->recovery && floor > 0 ? gap_put(a, &g) : 0;
}
