#include "legacy/legacy_tables.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/attr.h"
#include "legacy/legacy_times.h"
#include "manifest/coverage.h"

#define NOTICE_US (60 * UINT64_C(1000000)) /* a dropped table may have lived so long after its last round */
#define REPLACED_MAX 12 /* writers leave four heartbeats and one object chains/TIME, and a few more if they die */
#define SURVEY_PAGE 1000
#define SURVEY_OBJECTS_MAX 20000 /* of snapshots and segments */

struct legacy_tables *legacy_tables_new(void)
{
	struct legacy_tables *t = mem_new(sizeof *t);

	t->users = 1;
	pthread_mutex_init(&t->lock, NULL);
	return t;
}

struct legacy_tables *legacy_tables_share(struct legacy_tables *t)
{
	if (t != NULL)
		t->users++;
	return t;
}

void legacy_tables_release(struct legacy_tables *t)
{
	if (t == NULL || --t->users > 0)
		return;
	row_list_fini(&t->rows);
	pthread_mutex_destroy(&t->lock);
	free(t);
}

/* --- listing the markers ------------------------------------------------------------------------------------------ */

static enum repo_result survey_table(struct archive *a, uint64_t table, struct row_list *markers)
{
	static const char *const dirs[] = { "def", "floor", "pruned", "reach" };
	enum repo_result r = REPO_OK;

	for (size_t i = 0; i < ARRAY_LEN(dirs) && r == REPO_OK; i++) {
		char *prefix = mem_fmt("t/%016" PRIx64 "/%s/", table, dirs[i]);

		r = legacy_objects_list(a, prefix, "", markers);
		free(prefix);
	}
	return r;
}

/* The first version wrote no attribute Time. */
enum repo_result legacy_tables_find_damage(struct archive *a, uint64_t table, struct row_list *out)
{
	struct row_list markers = { .n = 0 };
	struct buf head = { 0 };
	enum repo_result r = survey_table(a, table, &markers);

	for (size_t i = 0; i < markers.n && r == REPO_OK; i++) {
		struct manifest_row m = row_list_at(&markers, i);
		uint64_t n[ARCHIVE_MATCH_MAX], time;

		if (!archive_match(m.key, "t/#/floor/#", n) && !archive_match(m.key, "t/#/reach/#", n))
			continue;
		r = legacy_objects_read_head(a, &m, &head);
		time = r == REPO_OK ? attr_number(buf_view(&head), "Time") : 0;
		if (r == REPO_DAMAGED || (time > 0 && time != n[1]))
			row_list_put(out, &m);
		r = r == REPO_DAMAGED || r == REPO_ABSENT ? REPO_OK : r;
	}
	row_list_fini(&markers);
	buf_fini(&head);
	return r;
}

struct survey {
	struct archive *a;
	struct row_list *markers;
	size_t skipped;
	enum repo_result result;
};

static bool survey_object(void *arg, const char *name, uint64_t bytes)
{
	struct survey *s = arg;

	if (strstr(name, "/g/") != NULL)
		return ++s->skipped < SURVEY_OBJECTS_MAX;
	legacy_objects_add(s->a, name, bytes, s->markers);
	return true;
}

static bool survey_folder(void *arg, const char *name, uint64_t bytes)
{
	struct survey *s = arg;
	uint64_t table;

	(void)bytes;
	if (archive_number(name, &table))
		s->result = survey_table(s->a, table, s->markers);
	return s->result == REPO_OK;
}

/* One listing has the objects of many small tables.  If the tables are large, a few listings for each cost less. */
static enum repo_result survey_all(struct archive *a, struct row_list *markers)
{
	char *prefix = mem_fmt("%s/t/", a->id);
	struct survey s = { a, markers, 0, REPO_OK };
	enum repo_result r = repo_list_first(a->repo, prefix, SURVEY_PAGE, survey_object, &s);

	if (r == REPO_OK && s.skipped >= SURVEY_OBJECTS_MAX)
		r = repo_list_folders(a->repo, prefix, survey_folder, &s);
	free(prefix);
	return r == REPO_OK ? s.result : r;
}

static size_t count_markers(const struct row_list *markers, const char *dir)
{
	return row_list_seek_past(markers, dir) - row_list_seek(markers, dir);
}

static enum repo_result list_markers(struct archive *a, struct legacy_heads *heads, uint64_t table,
                                     struct row_list *markers)
{
	static const char *const dirs[] = { "ahead/", "dropped/", "gap/", "intent/", "loss/" };
	enum repo_result r = table > 0 ? survey_table(a, table, markers) : survey_all(a, markers);

	for (size_t i = 0; i < ARRAY_LEN(dirs) && r == REPO_OK; i++)
		r = legacy_objects_list(a, dirs[i], "", markers);
	if (r == REPO_OK && strcmp(a->id, a->timeline) != 0) /* about its own tables a cluster asks the catalogue */
		r = legacy_objects_list(a, "chains/", "", markers);
	if (r == REPO_OK && strcmp(a->id, a->timeline) != 0 && count_markers(markers, "intent/") > 0)
		r = legacy_objects_list(a, "owner/", "", markers);
	return r == REPO_OK ? legacy_objects_read_heads(a, heads, markers) : r;
}

/* --- converting them ---------------------------------------------------------------------------------------------- */

struct conversion {
	struct coverage c;
	uint64_t floor; /* as the marker has it: the end of the last gap */
	bool exists, is_expired, is_released;
};

/* Of a table that was dropped long ago, prune has kept only ranges that end. */
static bool keeps_only_backups(struct bytes pruned)
{
	struct value v;

	for (struct item_iter it = attr_iter(pruned, "Kept"); item_next_value(&it, &v);)
		if (attr_number(v.body, "Next") == 0 && attr_number(v.body, "From") != UINT64_MAX)
			return false;
	return true;
}

static uint64_t slots_of(struct bytes reach)
{
	uint64_t slots = attr_number(reach, "Slots");
	struct value v;

	for (struct item_iter it = attr_iter(reach, "Partitions"); item_next_value(&it, &v);)
		slots += attr_number(v.body, "Next");
	return slots;
}

/* A marker t/TABLE/...  Of several of a kind the last one applies. */
static void add_own_marker(struct conversion *x, struct manifest_row m)
{
	struct bytes head = m.head.n > 0 ? m.head : ITEM_EMPTY;
	uint64_t n[ARCHIVE_MATCH_MAX];

	x->exists = true;
	if (archive_match(m.key, "t/#/floor/#", n)) {
		x->floor = n[1];
	} else if (archive_match(m.key, "t/#/pruned/#", n)) {
		x->is_expired = m.head.n > 0 && keeps_only_backups(head);
	} else if (archive_match(m.key, "t/#/reach/#", n) && n[1] > x->c.time) {
		x->c.time = n[1];
		x->c.slots = slots_of(head);
	}
}

/* The period after the first so many gaps begins at this time.  The table has no other ranges yet. */
static void begin_period(struct coverage *c, size_t gaps, uint64_t floor)
{
	uint64_t *begins = gaps > 0 ? &c->range[gaps - 1].to : &c->floor;

	*begins = *begins == COVERAGE_OPEN ? MAX(floor, c->range[gaps - 1].from + 1) : MAX(floor, *begins);
}

/*
 * A gap's marker has the period before it, and so tells where the previous gap ends.  The table's floor tells that of
 * the last gap.  A gap may have several markers: those of other partitions, and those that prune is replacing.  Then
 * the period is the shortest that they allow.
 */
static void add_periods(struct conversion *x, const struct row_list *markers)
{
	struct coverage *c = &x->c;
	char *prefix = mem_fmt("gap/%016" PRIx64, c->table);
	uint64_t n[ARCHIVE_MATCH_MAX], floor = 0, from = 0;

	for (size_t i = row_list_seek(markers, prefix); i < row_list_seek_past(markers, prefix); i++) {
		const char *key = row_list_at(markers, i).key;
		bool acknowledged = archive_match(key, "gap/#-#-#-ack", n);

		if (!acknowledged)
			archive_match(key, "gap/#-#-#", n);
		if (MAX(n[1], n[2]) == COVERAGE_OPEN) /* no gap can begin then, and the row would be malformed */
			continue;
		if (c->ranges == 0 || n[1] > from) {
			from = MAX(n[1], n[2]);
			coverage_exclude(c, &(struct coverage_range){ COVERAGE_GAP, from, .to = COVERAGE_OPEN });
		}
		floor = n[1];
		begin_period(c, c->ranges - 1, floor);
		c->range[c->ranges - 1].acknowledged |= acknowledged;
	}
	if (c->ranges == 0 || x->floor > from || (x->floor > floor && c->time > from))
		begin_period(c, c->ranges, x->floor);
	else
		begin_period(c, c->ranges - 1, x->floor);
	free(prefix);
}

/* A marker outside t/.  Earlier versions report damage by a gap as well, so its record needs no acknowledgement. */
static void add_shared_marker(struct coverage *c, struct manifest_row m)
{
	struct coverage_range r = { .kind = 0 };
	uint64_t n[ARCHIVE_MATCH_MAX];

	if (archive_match(m.key, "intent/#-#-#-#-#", n) && n[0] == c->table && n[1] <= n[2] && n[2] <= n[3] &&
	    n[1] < n[3]) {
		MEM_PUSH(c->intent, c->intents, (struct coverage_intent){ n[1], n[2], n[3], n[4] });
	} else if (archive_match(m.key, "dropped/#-#", n) && n[0] == c->table) {
		c->dropped = n[1];
	} else if (archive_match(m.key, "ahead/#/#/#", n) && (n[0] == c->table || n[0] == 0)) {
		r = (struct coverage_range){ n[0] == 0 ? COVERAGE_TORN : COVERAGE_CLOCK, n[1], n[2],
			                     .acknowledged = true };
	} else if (m.head.n > 0 && attr_number(m.head, "Table") == c->table) {
		r = (struct coverage_range){ COVERAGE_DAMAGE, attr_number(m.head, "From"), attr_number(m.head, "To"),
			                     !attr_has(m.head, "Reported"), .group = attr_number(m.head, "Group") };
		snprintf(r.why, sizeof r.why, "%.*s", BYTES_ARG(attr_body(m.head, "Why", ITEM_B)));
	}
	if (r.from < r.to && r.to > c->floor)
		coverage_exclude(c, &r);
}

/*
 * The markers for these conclusions are listed only in the folder of another cluster.
 *
 * In a bucket the rounds follow all tables, so a table that a later round has released was dropped.  Only those rounds
 * store chains/TIME, which tells them apart even in a copy on another kind of storage.
 *
 * A replica that gets no deletions has all intents that were ever resolved, and they would leave the table nothing but
 * its first moment.  No name tells which ones still apply.  But the leaders have vouched for the transactions up to the
 * table's time, and that is wrong only if a clock was set back just before the cluster was lost.
 */
static void conclude(struct conversion *x, const struct row_list *markers)
{
	size_t rounds = count_markers(markers, "chains/"), kept = 0;

	if (x->is_released && x->c.dropped == 0 && rounds > 0)
		x->c.dropped = x->c.time + NOTICE_US;
	if (rounds + count_markers(markers, "owner/") <= REPLACED_MAX)
		return;
	for (size_t i = 0; i < x->c.intents; i++)
		if (x->c.intent[i].last > x->c.time)
			x->c.intent[kept++] = x->c.intent[i];
	x->c.intents = kept;
}

static void convert_table(uint64_t table, const struct legacy_times *times, const struct row_list *markers,
                          struct row_list *out)
{
	const struct legacy_time *shared = legacy_times_find(times, table);
	char *dir = mem_fmt("t/%016" PRIx64 "/", table), *key = mem_fmt(COVERAGE_KEY, table);
	struct conversion x = { .c.table = table };
	struct buf head = { 0 };

	if (shared != NULL) {
		x.c.time = shared->time;
		x.c.slots = shared->slots;
		x.c.followed = x.exists = shared->followed;
		x.is_released = !shared->followed;
	}
	for (size_t i = row_list_seek(markers, dir); i < row_list_seek_past(markers, dir); i++)
		add_own_marker(&x, row_list_at(markers, i));
	add_periods(&x, markers);
	for (size_t i = 0, end = row_list_seek(markers, "t/"); i < end; i++)
		add_shared_marker(&x.c, row_list_at(markers, i));
	conclude(&x, markers);
	if (x.is_expired) {
		uint64_t dropped = x.c.dropped > 0 ? x.c.dropped : MAX(x.c.time, 1);

		coverage_fini(&x.c);
		x.c.dropped = dropped;
	}
	coverage_encode(&x.c, &head);
	if (!row_list_find(out, key, NULL)) /* an edit may have read the earlier one, and the adapter needs that */
		row_list_put(out, &(struct manifest_row){ key, buf_view(&head), .is_deleted = !x.exists });
	coverage_fini(&x.c);
	buf_fini(&head);
	free(key);
	free(dir);
}

static void convert_all(const struct legacy_times *times, const struct row_list *markers, struct row_list *out)
{
	uint64_t table, last = 0;

	for (size_t i = row_list_seek(markers, "t/"); i < markers->n; i++)
		if ((table = strtoull(row_list_at(markers, i).key + strlen("t/"), NULL, 16)) != last)
			convert_table(last = table, times, markers, out);
	for (const struct legacy_time *e = times->v; e < times->v + times->n; e++)
		if (e->followed)
			convert_table(e->table, times, markers, out);
}

/* The times are read first, so the listing has all the intents that limit them.  Called with t->lock. */
static enum repo_result convert_tables(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                       uint64_t table)
{
	struct row_list markers = { .n = 0 };
	struct legacy_times times;
	enum repo_result r = legacy_times_read(a, &times);

	if (r == REPO_OK)
		r = list_markers(a, heads, table, &markers);
	if (r == REPO_OK && table > 0)
		convert_table(table, &times, &markers, &t->rows);
	else if (r == REPO_OK)
		convert_all(&times, &markers, &t->rows);
	t->has_all = r == REPO_OK && table == 0;
	legacy_times_fini(&times);
	row_list_fini(&markers);
	return r;
}

enum repo_result legacy_tables_list(struct archive *a, struct legacy_tables *t, struct legacy_heads *heads,
                                    uint64_t table, struct row_list *out)
{
	char *key = table > 0 ? mem_fmt(COVERAGE_KEY, table) : mem_str(COVERAGE_DIR);
	enum repo_result r = REPO_OK;

	pthread_mutex_lock(&t->lock);
	if (!t->has_all && !row_list_find(&t->rows, key, NULL))
		r = convert_tables(a, t, heads, table);
	for (size_t i = row_list_seek(&t->rows, key); i < row_list_seek_past(&t->rows, key); i++) {
		struct manifest_row row = row_list_at(&t->rows, i);

		if (!row.is_deleted)
			row_list_put(out, &row);
	}
	pthread_mutex_unlock(&t->lock);
	free(key);
	return r;
}
