#include "format/inventory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "data/lineage.h"
#include "data/table.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/chain.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "format/workers.h"
#include "repo/encrypt.h"

#define SNAPSHOT_DIR "t/%016" PRIx64 "/g/%016" PRIx64 "/snap/"
#define READS_AT_ONCE 32 /* of small objects */
#define TABLES_AT_ONCE 8
#define HEAVY_BYTES (8u << 20) /* of a table whose visit may need much memory */

/* A directory responds at once, so threads would gain nothing. */
static size_t at_once(const struct archive *a, size_t in_bucket)
{
	return a->archives_all ? in_bucket : 1;
}

/* --- one table ---------------------------------------------------------------------------------------------------- */

/* In format 1 a definition may be damaged, or have the key of another copy of the cluster.  Then it has no head. */
int inventory_open(struct archive *a, uint64_t table, struct inventory *out)
{
	struct rows r = rows_begin(a, "t/%016" PRIx64 "/def/", table);

	*out = (struct inventory){ .table = table };
	r.code = tables_get(a, table, &out->coverage);
	while (out->head.n == 0 && rows_previous(&r)) {
		enum repo_result got = rows_load_head(&r);

		if (got == REPO_OK)
			buf_set(&out->head, r.row.head);
		else if (got == REPO_DAMAGED || got == REPO_ABSENT || got == REPO_FAILED)
			out->is_outdated = true;
		else if (!predecessor_has_foreign_key(a, got))
			r.code = archive_failed(a, r.row.key, got);
	}
	if (out->head.n > 0) {
		struct bytes name = object_bytes(buf_view(&out->head), "TableName");

		out->name = mem_copy(name.p, name.n);
		out->definition = object_bytes(buf_view(&out->head), "Definition");
	} else {
		out->name = mem_str("?");
	}
	return rows_end(&r);
}

static struct inventory_group *add_group(struct inventory *i, uint64_t group)
{
	size_t k = i->groups;

	while (k > 0 && i->group[k - 1].group > group)
		k--;
	if (k > 0 && i->group[k - 1].group == group)
		return &i->group[k - 1];
	MEM_PUSH(i->group, i->groups, (struct inventory_group){ .group = group });
	memmove(&i->group[k + 1], &i->group[k], (i->groups - 1 - k) * sizeof *i->group);
	i->group[k] = (struct inventory_group){ .group = group };
	return &i->group[k];
}

static struct inventory_snapshot *add_snapshot(struct inventory_group *g, uint64_t slot)
{
	if (g->snapshots == 0 || g->snapshot[g->snapshots - 1].slot != slot)
		MEM_PUSH(g->snapshot, g->snapshots, (struct inventory_snapshot){ .slot = slot });
	return &g->snapshot[g->snapshots - 1];
}

/*
 * In format 1 only the sum of their sizes shows that a part was cut off.  A part may have been encrypted since.  Or it
 * is plain, because a process without the key was first to write it.
 */
static bool has_bytes(const struct inventory_snapshot *s, uint64_t noted)
{
	uint64_t apart = s->bytes > noted ? s->bytes - noted : noted - s->bytes;

	for (size_t k = 0; k < s->parts; k++)
		if (s->part[k].row.sum != 0)
			return true;
	return noted == 0 || (apart % ENCRYPT_BYTES == 0 && apart / ENCRYPT_BYTES <= s->parts);
}

/* The end sorts after the parts. */
static void add_end(struct inventory_snapshot *s, const struct manifest_row *row)
{
	s->end = *row;
	if (row->head.n == 0)
		return;
	s->is_complete = attr_number(row->head, "Parts") == s->parts && has_bytes(s, attr_number(row->head, "Bytes"));
	s->begins = attr_number(row->head, "Begins") > 0;
	s->time = attr_number(row->head, "Time");
	s->items = attr_number(row->head, "Items");
}

static void sort_row(struct inventory *i, const struct manifest_row *row)
{
	uint64_t n[ARCHIVE_MATCH_MAX]; /* table, group, slot, part */
	struct segment segment;

	if (row->object != NULL) {
		i->objects++;
		i->bytes += row->bytes;
		i->has_format_1 |= row->sum == 0;
	}
	if (archive_match(row->key, SEGMENT_PATTERN, n) && segment_of_row(row, &segment)) {
		struct inventory_group *g = add_group(i, n[1]);

		MEM_PUSH(g->segment, g->segments, segment);
	} else if (archive_match(row->key, CHAIN_PART_PATTERN, n) && row->object != NULL) {
		struct inventory_snapshot *s = add_snapshot(add_group(i, n[1]), n[2]);

		MEM_PUSH(s->part, s->parts, (struct inventory_part){ *row });
		s->bytes += row->bytes;
	} else if (archive_match(row->key, CHAIN_END_PATTERN, n)) {
		add_end(add_snapshot(add_group(i, n[1]), n[2]), row);
	} else if (archive_match(row->key, "t/#/pruned/#", n)) {
		i->kept = row->head;
	}
}

static int add_rows(struct inventory *i, struct rows *r)
{
	struct manifest_row row;

	while (rows_next(r)) {
		row_list_put(&i->rows, &r->row);
		row_list_find(&i->rows, r->row.key, &row);
		sort_row(i, &row);
	}
	return rows_end(r);
}

static void add_partitions(struct inventory *i)
{
	struct value v;

	if (i->head.n > 0)
		for (struct item_iter it = attr_iter(buf_view(&i->head), "Partitions"); item_next_value(&it, &v);)
			if (v.tag == ITEM_M)
				add_group(i, attr_number(v.body, "Group"));
}

static int load_all(struct archive *a, struct inventory *i)
{
	struct rows r = rows_begin(a, "t/%016" PRIx64 "/", i->table);

	add_partitions(i);
	rows_prefetch(&r);
	return add_rows(i, &r);
}

/* The slot of the snapshot before the newest one as of `time`; 0 if there is none. */
static int find_spare_snapshot(struct archive *a, uint64_t table, uint64_t group, uint64_t time, uint64_t *slot)
{
	struct rows r = rows_begin(a, SNAPSHOT_DIR, table, group);
	unsigned found = 0;

	while (found < 2 && rows_previous(&r))
		found += archive_match(rows_rest(&r), "#/end", slot) && r.row.head.n > 0 &&
		         attr_number(r.row.head, "Time") <= time;
	*slot = found == 2 ? *slot : 0;
	return rows_end(&r);
}

static int load_group_from(struct archive *a, struct inventory *i, uint64_t group, uint64_t slot)
{
	struct rows r = rows_begin(a, SEGMENT_DIR, i->table, group);
	uint64_t first = slot;
	int code;

	rows_start_at(&r, "%016" PRIx64, slot);
	for (size_t k = 0; k < SEGMENT_OVERLAP_MAX && rows_previous(&r); k++)
		archive_number(r.row.key, &first);
	if ((code = rows_end(&r)) != 0)
		return code;
	r = rows_begin(a, SEGMENT_DIR, i->table, group);
	rows_start_at(&r, "%016" PRIx64, first);
	if ((code = add_rows(i, &r)) != 0)
		return code;
	r = rows_begin(a, SNAPSHOT_DIR, i->table, group);
	rows_start_at(&r, "%016" PRIx64, slot);
	return add_rows(i, &r);
}

/*
 * A busy partition has 300,000 segments in 35 days, of which most restores need the last few thousand.  A child without
 * a snapshot needs its parent from before the split, and that one may be a child too.  The lineage has parents first.
 */
static int find_oldest_time(struct archive *a, const struct inventory *i, struct item_iter splits, uint64_t *time)
{
	struct lineage l;
	uint64_t slot;
	int code;

	if (!lineage_next(&splits, &l))
		return 0;
	code = find_oldest_time(a, i, splits, time);
	if (code == 0 && (code = find_spare_snapshot(a, i->table, l.group, *time, &slot)) == 0 && slot == 0)
		*time = MIN(*time, l.time);
	return code;
}

/* In format 1 each loop is a listing, and one of the whole table costs less. */
int inventory_load_since(struct archive *a, struct inventory *i, uint64_t time)
{
	struct folder_info folder;
	struct rows r;
	int code = folder_info(a, &folder);
	uint64_t slot;

	if (code != 0 || folder.is_legacy || i->head.n == 0)
		return code == 0 ? load_all(a, i) : code;
	add_partitions(i);
	code = find_oldest_time(a, i, lineage_begin(i->definition), &time);
	for (size_t g = 0; g < i->groups && code == 0; g++)
		if ((code = find_spare_snapshot(a, i->table, i->group[g].group, time, &slot)) == 0)
			code = load_group_from(a, i, i->group[g].group, slot);
	r = rows_begin(a, "t/%016" PRIx64 "/pruned/", i->table);
	r.code = code;
	return add_rows(i, &r);
}

int inventory_read(struct archive *a, uint64_t table, struct inventory *out)
{
	int code = inventory_open(a, table, out);

	return code == 0 ? load_all(a, out) : code;
}

void inventory_fini(struct inventory *i)
{
	for (size_t g = 0; g < i->groups; g++) {
		for (size_t s = 0; s < i->group[g].snapshots; s++)
			free(i->group[g].snapshot[s].part);
		free(i->group[g].snapshot);
		free(i->group[g].segment);
	}
	free(i->group);
	free(i->name);
	row_list_fini(&i->rows);
	buf_fini(&i->head);
	coverage_fini(&i->coverage);
	*i = (struct inventory){ .table = 0 };
}

/* --- all tables --------------------------------------------------------------------------------------------------- */

static int open_one(struct archive *own, size_t k, void *all)
{
	struct inventory *i = (struct inventory *)all + k;

	return inventory_open(own, i->table, i);
}

int inventory_list(struct archive *a, struct inventory **out, size_t *n)
{
	struct coverage *v;
	int code = tables_list(a, &v, n);

	*out = mem_new(*n * sizeof **out);
	for (size_t k = 0; k < *n; k++)
		(*out)[k].table = v[k].table;
	tables_free(v, *n);
	tables_prefetch(a, code == 0 ? *n : 0);
	return code == 0 ? workers_run(a, *n, at_once(a, READS_AT_ONCE), open_one, *out) : code;
}

void inventory_free(struct inventory *v, size_t n)
{
	for (size_t k = 0; k < n; k++)
		inventory_fini(&v[k]);
	free(v);
}

struct visit {
	int (*each)(void *arg, struct inventory *i); /* one of these two is set */
	int (*each_at_once)(struct archive *own, void *arg, struct inventory *i);
	void *arg;
	struct inventory *all; /* of the archive; they are only opened */
	size_t tables;
	const char *const *names;
	size_t n;
	pthread_mutex_t heavy; /* is held during the visit of a heavy table */
};

static int visit_one(struct archive *own, size_t k, void *arg)
{
	struct visit *v = arg;
	struct inventory i;
	int code;
	bool is_heavy;

	if (v->n > 0 && !bytes_among(bytes_str(v->all[k].name), v->names, v->n))
		return 0;
	code = inventory_read(own, v->all[k].table, &i);
	is_heavy = i.bytes > HEAVY_BYTES;
	if (is_heavy)
		pthread_mutex_lock(&v->heavy);
	if (code == 0)
		code = v->each != NULL ? v->each(v->arg, &i) : v->each_at_once(own, v->arg, &i);
	if (is_heavy)
		pthread_mutex_unlock(&v->heavy);
	inventory_fini(&i);
	return code;
}

static bool has_name(const struct visit *v, const char *name)
{
	for (size_t k = 0; k < v->tables; k++)
		if (strcmp(v->all[k].name, name) == 0)
			return true;
	return false;
}

static int visit(struct archive *a, char *const *names, size_t n, struct visit v)
{
	int code = inventory_list(a, &v.all, &v.tables);

	v.names = (const char *const *)names;
	v.n = n;
	if (code == 0)
		code = workers_run(a, v.tables, v.each != NULL ? 1 : at_once(a, TABLES_AT_ONCE), visit_one, &v);
	for (size_t k = 0; k < n && code == 0; k++)
		if (!has_name(&v, names[k]))
			code = archive_error(a, DDB_EXIT_NEGATIVE, "table %s: the archive has no table of this name",
			                     names[k]);
	inventory_free(v.all, v.tables);
	return code;
}

int inventory_each(struct archive *a, char *const *names, size_t n, int (*each)(void *arg, struct inventory *i),
                   void *arg)
{
	return visit(a, names, n, (struct visit){ .each = each, .arg = arg, .heavy = PTHREAD_MUTEX_INITIALIZER });
}

int inventory_visit(struct archive *a, char *const *names, size_t n,
                    int (*each)(struct archive *own, void *arg, struct inventory *i), void *arg)
{
	return visit(a, names, n,
	             (struct visit){ .each_at_once = each, .arg = arg, .heavy = PTHREAD_MUTEX_INITIALIZER });
}

/* --- questions ---------------------------------------------------------------------------------------------------- */

uint64_t inventory_created(const struct inventory *i)
{
	uint64_t time = i->coverage.floor > 0 ? i->coverage.floor : UINT64_MAX;
	struct table t;

	if (i->definition.n > 0 && table_init(&t, i->definition)) {
		time = MIN(time, t.created_ms * 1000);
		table_fini(&t);
	}
	return time;
}

const struct inventory_group *inventory_group(const struct inventory *i, uint64_t group)
{
	for (size_t g = 0; g < i->groups; g++)
		if (i->group[g].group == group)
			return &i->group[g];
	return NULL;
}

const struct inventory_snapshot *inventory_snapshot_at(const struct inventory_group *g, uint64_t time)
{
	for (size_t s = g->snapshots; s > 0; s--)
		if (g->snapshot[s - 1].is_complete && g->snapshot[s - 1].time <= time)
			return &g->snapshot[s - 1];
	return NULL;
}

static int load_head(struct archive *own, size_t k, void *segments)
{
	return segment_load_head(own, (struct segment *)segments + k);
}

int inventory_load_heads(struct archive *a, const struct inventory_group *g, size_t begin, size_t end)
{
	while (begin < end && g->segment[begin].has_head)
		begin++;
	return begin < end ? workers_run(a, end - begin, at_once(a, READS_AT_ONCE), load_head, &g->segment[begin]) : 0;
}

/*
 * A binary search.  In place of a segment that is damaged or missing, it looks at the previous one.  One whose key is
 * missing counts as later, so that an older kit finds the times before it; whoever needs that segment fails to read it.
 */
int inventory_find_later(struct archive *a, const struct inventory_group *g, size_t begin, uint64_t time, size_t *out)
{
	size_t low = begin, high = g->segments;
	int code = 0;

	while (low < high && code == 0) {
		size_t middle = low + (high - low) / 2, k = middle;
		enum repo_result r;

		while ((r = segment_try_head(a, &g->segment[k])) == REPO_OK && !g->segment[k].has_head && k > low)
			k--;
		if (r != REPO_OK && r != REPO_NO_KEY)
			code = archive_failed(a, g->segment[k].row.object, r);
		else if (r == REPO_NO_KEY || (g->segment[k].has_head && g->segment[k].first_time > time))
			high = k;
		else
			low = middle + 1;
	}
	*out = low;
	return code;
}

int inventory_missing_slots(struct archive *a, const struct inventory *i, uint64_t *missing)
{
	uint64_t sum = 0;
	int code = 0;

	*missing = 0;
	if (!i->has_format_1 || i->coverage.floor == 0)
		return 0;
	for (const struct inventory_group *g = i->group; g < i->group + i->groups && code == 0; g++) {
		size_t from = g->segments - MIN(g->segments, SEGMENT_OVERLAP_MAX);
		uint64_t end = g->snapshots > 0 ? g->snapshot[g->snapshots - 1].slot : 1;
		struct lineage l;

		if (i->definition.n > 0 && lineage_of(i->definition, g->group, &l))
			end = MAX(end, l.slot + 1);
		code = inventory_load_heads(a, g, from, g->segments);
		for (size_t k = from; k < g->segments; k++) {
			if (!g->segment[k].has_head && k + 1 == g->segments)
				return code; /* it is damaged, so nobody can tell */
			end = MAX(end, g->segment[k].last + 1);
		}
		sum += end;
	}
	*missing = i->coverage.slots - MIN(sum, i->coverage.slots);
	return code;
}
