/* OBSOLETE: for callers that do not use rows yet. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/inventory.h"
#include "format/object.h"

#define PLAIN "log/"
#define MERGED "merged/"
#define GROUP_DIR "%s/t/%016" PRIx64 "/g/%016" PRIx64

char *segment_name(const struct segment_log *l, const struct segment *s)
{
	if (s->row.object != NULL)
		return mem_fmt("%s/%s", l->a->id, s->row.object);
	char *group = archive_group(l->a, l->table, l->group);
	char *name = segment_is_merged(s) ? mem_fmt("%s/" MERGED "%016" PRIx64 "-%016" PRIx64, group, s->last, s->first)
	                                  : mem_fmt("%s/" PLAIN "%016" PRIx64, group, s->first);

	free(group);
	return name;
}

bool segment_parse(const char *name, uint64_t bytes, struct segment *out)
{
	bool merged = bytes_starts(bytes_str(name), BYTES_LIT(MERGED));
	const char *rest = NULL;

	*out = (struct segment){ .bytes = bytes };
	if (merged)
		rest = archive_numbers(name + strlen(MERGED), (uint64_t *[]){ &out->last, &out->first }, 2);
	else if (bytes_starts(bytes_str(name), BYTES_LIT(PLAIN)))
		rest = archive_numbers(name + strlen(PLAIN), (uint64_t *[]){ &out->first }, 1);
	return rest != NULL && *rest == '\0' && (!merged || (out->first < out->last && out->last < UINT64_MAX));
}

bool segment_has_head(const struct segment_log *l, const struct segment *s, struct bytes head)
{
	return attr_number(head, "Table") == l->table && attr_number(head, "Group") == l->group &&
	       attr_number(head, "First") == s->first &&
	       (!segment_is_merged(s) || attr_number(head, "Last") == s->last);
}

struct bytes segment_sum(struct bytes raw, struct bytes head)
{
	struct bytes sum = object_bytes(head, "LastSum");

	return sum.n == OBJECT_SUM_BYTES ? sum : object_sum(raw);
}

int segment_list_plain(const struct segment_log *l, uint64_t from, size_t most, struct segment_list *out)
{
	struct rows r = rows_begin(l->a, SEGMENT_DIR, l->table, l->group);
	struct row_list kept = { .n = 0 };
	struct segment s;

	*out = (struct segment_list){ .n = 0 };
	rows_start_at(&r, "%016" PRIx64, from);
	while (out->more == 0 && rows_next(&r)) {
		struct manifest_row row;

		row_list_put(&kept, &r.row);
		row = row_list_at(&kept, kept.n - 1);
		segment_of_row(&row, &s);
		if (out->n == most)
			out->more = s.first;
		else
			MEM_PUSH(out->v, out->n, s);
	}
	return rows_end(&r);
}

int segment_list_merged(const struct segment_log *l, uint64_t from, struct segment_list *list)
{
	(void)l, (void)from, (void)list;
	return 0;
}

int segment_reader_open(const struct segment_reader *r, struct bytes *head, struct buf *entries)
{
	*head = r->head;
	buf_set(entries, r->entries);
	return segment_reader_check(r);
}

int inventory_tables(struct archive *a, uint64_t **table, size_t *n)
{
	struct coverage *v;
	int code = tables_list(a, &v, n);

	*table = mem_new(*n * sizeof **table);
	for (size_t k = 0; k < *n; k++)
		(*table)[k] = v[k].table;
	tables_free(v, *n);
	return code;
}

int inventory_times(struct archive *a, struct inventory *i)
{
	(void)a, (void)i;
	return 0;
}

int inventory_segment_times(struct archive *a, const struct inventory *i, const struct inventory_group *g,
                            size_t segment, struct inventory_times *out)
{
	struct segment *s = &g->segment[segment];
	int code = segment_load_head(a, s);

	*out = (struct inventory_times){ s->last, s->first_time, s->last_time, 0, *s };
	return code != 0 || s->has_head
	               ? code
	               : archive_error(a, DDB_EXIT_NEGATIVE, "table %s: %s is damaged", i->name, s->row.object);
}

int inventory_segment_after(struct archive *a, const struct inventory *i, const struct inventory_group *g, size_t begin,
                            uint64_t time, size_t *out)
{
	size_t low = begin, high = g->segments;
	int code = 0;

	while (low < high && code == 0) {
		size_t middle = low + (high - low) / 2;
		struct inventory_times t = { .last = 0 };

		code = inventory_segment_times(a, i, g, middle, &t);
		if (t.first_time > time)
			high = middle;
		else
			low = middle + 1;
	}
	*out = low;
	return code;
}

size_t inventory_segment_at(const struct inventory_group *g, uint64_t slot)
{
	size_t k = 0;

	while (k < g->segments && segment_known_last(&g->segment[k]) < slot)
		k++;
	return k;
}

char *inventory_part_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot, uint64_t number)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/%08" PRIx64, a->id, table, group, slot, number);
}

char *inventory_end_name(const struct archive *a, uint64_t table, uint64_t group, uint64_t slot)
{
	return mem_fmt(GROUP_DIR "/snap/%016" PRIx64 "/end", a->id, table, group, slot);
}
