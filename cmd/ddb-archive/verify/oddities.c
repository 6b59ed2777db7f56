#include "verify/oddities.h"

#include <stdarg.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/mem.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "format/object.h"
#include "legacy/legacy_tables.h"

struct oddities {
	struct archive *a;
	const struct faults *f;
	void (*each)(void *arg, struct bytes text);
	void *arg;
};

__attribute__((format(printf, 2, 3))) static void add_oddity(const struct oddities *o, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	o->each(o->arg, bytes_str(text));
	free(text);
}

/* A part that is missing has no row. */
static void check_snapshot(const struct oddities *o, uint64_t group, const struct inventory_snapshot *s)
{
	struct manifest_row part;
	uint64_t items = 0;
	size_t k = 0;

	for (; k < s->parts && row_list_find(&o->f->counted, s->part[k].row.key, &part); k++)
		items += part.sum;
	if (s->end.head.n > 0 && !s->is_complete)
		add_oddity(o,
		           "partition %" PRIu64 ": the snapshot at slot %" PRIu64 " has %zu parts with %" PRIu64
		           " bytes instead of %" PRIu64 " with %" PRIu64,
		           group, s->slot, s->parts, s->bytes, attr_number(s->end.head, "Parts"),
		           attr_number(s->end.head, "Bytes"));
	else if (s->is_complete && k == s->parts && items != s->items)
		add_oddity(o,
		           "partition %" PRIu64 ": the snapshot at slot %" PRIu64 " has %" PRIu64
		           " items instead of %" PRIu64,
		           group, s->slot, items, s->items);
}

/* Its head is empty if the object has not been read. */
static struct manifest_row row_as_read(const struct oddities *o, const struct segment *s)
{
	struct manifest_row row = s->row;

	row_list_find(&o->f->learned, s->row.key, &row);
	return row;
}

/* The first 8 bytes, as in a row; 0: there is no such checksum. */
static uint64_t sum_in(struct bytes head, const char *name)
{
	struct bytes sum = object_bytes(head, name);

	return sum.n == OBJECT_SUM_BYTES ? load_u64(sum.p) : 0;
}

/*
 * A segment has the checksum of the previous one in its attribute Before.  A merged segment has that of its last one
 * in LastSum.  If two writers began at once, several segments may end at the same slot, and any of them will do.  So
 * all candidates must have been read, and must still have their objects from format 1.
 */
static void check_segment(const struct oddities *o, const struct inventory_group *g, size_t k)
{
	struct manifest_row row = row_as_read(o, &g->segment[k]);
	uint64_t before = row.head.n > 0 ? sum_in(row.head, "Before") : 0;
	bool has_previous = false;

	for (size_t p = k - MIN(k, SEGMENT_OVERLAP_MAX); p < k && before != 0; p++) {
		struct manifest_row previous = row_as_read(o, &g->segment[p]);

		if (previous.head.n == 0 || !attr_has(previous.head, "Before") || previous.sum == before ||
		    sum_in(previous.head, "LastSum") == before)
			return;
		has_previous |= attr_number(previous.head, "Last") + 1 == g->segment[k].first;
	}
	if (has_previous)
		add_oddity(o, "%s/%s does not continue the segment before it", o->a->id, row.object);
}

/* No row stands for a marker.  Its name says all that a restore needs. */
static int check_markers(const struct oddities *o, uint64_t table)
{
	struct row_list damaged = { .n = 0 };
	struct folder_info info;
	enum repo_result r;
	int code = folder_info(o->a, &info);

	if (code == 0 && info.is_legacy && (r = legacy_tables_find_damage(o->a, table, &damaged)) != REPO_OK)
		code = archive_failed(o->a, o->a->id, r);
	for (size_t k = 0; k < damaged.n; k++)
		add_oddity(o, "%s/%s is damaged", o->a->id, row_list_at(&damaged, k).key);
	row_list_fini(&damaged);
	return code;
}

int oddities_find(struct archive *a, const struct inventory *i, const struct faults *f,
                  void (*each)(void *arg, struct bytes text), void *arg)
{
	const struct oddities o = { a, f, each, arg };

	for (const struct inventory_group *g = i->group; g < i->group + i->groups; g++) {
		for (size_t k = 0; k < g->snapshots; k++)
			check_snapshot(&o, g->group, &g->snapshot[k]);
		for (size_t k = 0; k < g->segments; k++)
			check_segment(&o, g, k);
	}
	return check_markers(&o, i->table);
}
