#include "pitr/history.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "data/attr.h"
#include "folder/tables.h"
#include "format/backup.h"
#include "format/findings.h"
#include "format/predecessor.h"

struct coverage_period history_window(const struct coverage *c)
{
	struct coverage_period *v, last = { 0, 0 };
	size_t n = coverage_periods(c, COVERAGE_LOST, &v);

	if (n > 0)
		last = v[n - 1];
	free(v);
	return last;
}

uint64_t history_latest(const struct coverage *c)
{
	uint64_t time = c->time;

	for (const struct coverage_range *r; (r = coverage_range_at(c, COVERAGE_LOST, time)) != NULL;)
		time = r->from;
	return time;
}

uint64_t history_whole(const struct coverage *c, uint64_t time)
{
	return MIN(time, coverage_merge_intents(c).own);
}

void history_explain(struct buf *why, struct bytes name, const struct coverage_range *r, uint64_t from, uint64_t to)
{
	buf_fmt(why, "table %.*s can be restored to times up to ", BYTES_ARG(name));
	timestamp_print(why, from);
	if (to != COVERAGE_OPEN) {
		buf_str(why, " and from ");
		timestamp_print(why, to);
		buf_str(why, " on, or to the latest time");
	}
	buf_str(why, to != COVERAGE_OPEN ? "; in between " : "; after that ");
	if (r->kind == COVERAGE_GAP)
		buf_str(why, "its archive has a gap; see `ddb-archive list --gaps`");
	else if (r->kind == COVERAGE_DAMAGE)
		buf_fmt(why, "its archive is damaged%s%s", r->why[0] != '\0' ? ": " : "; see `ddb-archive verify`",
		        r->why);
	else
		buf_str(why, "its timestamps are ahead or behind, because clocks were set back; see CLOCKS in "
		             "ddb-archive(8)");
}

/* Ranges that overlap count as one. */
int history_check(const struct archive *a, const struct coverage *c, struct bytes name, unsigned kinds, uint64_t time)
{
	const struct coverage_range *r = coverage_range_at(c, kinds, time), *more;
	struct buf why = { 0 };
	uint64_t from, to;

	if (r == NULL)
		return 0;
	for (from = r->from; (more = coverage_range_at(c, kinds, from)) != NULL;)
		from = more->from;
	for (to = r->to; (more = coverage_range_at(c, kinds, to)) != NULL;)
		to = more->to;
	history_explain(&why, name, r, from, to);
	archive_error(a, DDB_EXIT_WINDOW, "%.*s", BYTES_ARG(why));
	buf_fini(&why);
	return DDB_EXIT_WINDOW;
}

/* A record that cannot be read may be that of a later one. */
int history_last_backup(struct archive *a, uint64_t table, uint64_t until, uint64_t *time)
{
	struct records all;
	int code = backup_list(a, &all);

	*time = 0;
	for (const struct record *r = all.v; r < all.v + all.n; r++) {
		if (attr_number(r->item, "Table") == table && attr_number(r->item, "Time") <= until)
			*time = MAX(*time, attr_number(r->item, "Time"));
		code = code != 0 ? code : r->code;
	}
	records_fini(&all);
	return *time == until ? 0 : code;
}

/*
 * Put the periods of a table before those in *v, cut off at `end`.  The leaders of a predecessor cannot make a time
 * final, so its times also end before its intents.  is_offered: leave out what this cluster has found lost there.
 */
static int add_earlier(struct archive *of, uint64_t table, uint64_t end, bool is_offered, struct coverage_period **v,
                       size_t *n)
{
	struct coverage_period *earlier;
	struct coverage c;
	int code = tables_get(of, table, &c);
	size_t count;

	if (code == 0 && is_offered)
		code = findings_exclude(of, &c);
	c.time = MIN(predecessor_is_view(of) ? history_whole(&c, c.time) : c.time, end);
	count = coverage_periods(&c, COVERAGE_LOST, &earlier);
	count -= count > 0 && earlier[count - 1].from == end;
	for (size_t k = 0; k < *n; k++)
		MEM_PUSH(earlier, count, (*v)[k]);
	free(*v);
	*v = earlier;
	*n = count;
	coverage_fini(&c);
	return code;
}

/*
 * A period that reaches into a newer one is cut, because the newer cluster's history counts.  A link without common
 * times says nothing about the folders before it.
 */
int history_periods(struct archive *a, uint64_t table, struct coverage_period **out, size_t *n)
{
	uint64_t before = UINT64_MAX;
	struct archive of = *a;
	bool found = true;
	int code;

	*out = NULL;
	*n = 0;
	code = add_earlier(a, table, before, true, out, n);
	for (unsigned i = 0; i < PREDECESSOR_DEPTH_MAX && code == 0; i++) {
		uint64_t end = *n > 0 ? MIN(before, (*out)[0].from) : before;

		if ((code = predecessor_step_back(&of, &table, &found)) != 0 || !found)
			break;
		if ((code = predecessor_limit(a, of.id, &end)) == 0 && end > 0)
			code = add_earlier(&of, table, before = end, true, out, n);
	}
	return code;
}

int history_find(struct archive *a, uint64_t *table, uint64_t time)
{
	struct archive of = *a;
	uint64_t id = *table;
	bool goes_on = true;
	int code = 0;

	for (unsigned i = 0; i < PREDECESSOR_DEPTH_MAX && code == 0 && goes_on; i++) {
		struct coverage_period *v = NULL;
		size_t n = 0;

		code = add_earlier(&of, id, UINT64_MAX, false, &v, &n);
		if (n > 0) {
			*a = of;
			*table = id;
		}
		goes_on = n == 0 || time < v[0].from;
		if (code == 0 && goes_on)
			code = predecessor_step_back(&of, &id, &goes_on);
		free(v);
	}
	return code;
}
