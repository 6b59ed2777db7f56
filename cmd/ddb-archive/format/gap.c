#include "format/gap.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"

#define ACKNOWLEDGED "-ack"

static char *name_of_gap(const struct archive *a, const struct gap *g)
{
	return mem_fmt("%s/gap/%016" PRIx64 "-%016" PRIx64 "-%016" PRIx64 "%s", a->id, g->table, g->floor, g->from,
	               g->acknowledged ? ACKNOWLEDGED : "");
}

bool gap_parse(const char *name, struct gap *out)
{
	uint64_t *numbers[] = { &out->table, &out->floor, &out->from };

	name = archive_numbers(name, numbers, ARRAY_LEN(numbers));
	if (name == NULL)
		return false;
	out->acknowledged = strcmp(name, ACKNOWLEDGED) == 0;
	return (*name == '\0' || out->acknowledged) && out->floor <= out->from;
}

uint64_t gap_matters_since(const struct table *t)
{
	return t->recovery ? attr_number(attr_map(t->definition, "Recovery"), "Since") * 1000 : UINT64_MAX;
}

int gap_put(struct archive *a, const struct gap *g)
{
	char *name = name_of_gap(a, g);
	int code = archive_put_marker(a, name);

	free(name);
	return code;
}

int gap_delete(struct archive *a, const struct gap *g)
{
	char *name = name_of_gap(a, g);
	int code = archive_delete(a, name);

	free(name);
	return code;
}

struct gap_records {
	uint64_t table;
	bool merge; /* those of one gap */
	struct gap *v;
	size_t n;
};

static bool add_record(void *arg, const char *name, uint64_t bytes)
{
	struct gap_records *l = arg;
	struct gap g, *last = l->merge && l->n > 0 ? &l->v[l->n - 1] : NULL;

	(void)bytes;
	if (!gap_parse(strrchr(name, '/') + 1, &g) || (l->table != GAP_ALL_TABLES && g.table != l->table))
		return true;
	if (last != NULL && last->table == g.table && last->floor == g.floor)
		last->acknowledged |= g.acknowledged;
	else
		MEM_PUSH(l->v, l->n, g);
	return true;
}

static int list_records(struct archive *a, struct gap_records *l)
{
	return archive_list(a, add_record, l, "%s/gap/", a->id);
}

int gap_list(struct archive *a, uint64_t table, struct gap **out, size_t *n)
{
	struct gap_records l = { .table = table, .merge = true };
	int code = list_records(a, &l);

	*out = l.v;
	*n = l.n;
	return code;
}

int gap_floor_at(struct archive *a, uint64_t table, uint64_t time, uint64_t *floor)
{
	struct gap *v;
	size_t n;
	int code = gap_list(a, table, &v, &n);

	*floor = 0;
	for (size_t i = 0; i < n; i++)
		if (v[i].floor < v[i].from && v[i].floor <= time && time <= v[i].from)
			*floor = v[i].floor;
	free(v);
	return code;
}

/* The earliest record of a gap goes last, so a crash makes no period longer. */
int gap_trim(struct archive *a, uint64_t table, uint64_t floor)
{
	struct gap_records all = { .table = table };
	struct gap *v;
	size_t n;
	int code = gap_list(a, table, &v, &n);

	for (size_t i = 0; i < n && code == 0; i++)
		if (v[i].floor < floor && floor <= v[i].from)
			code = gap_put(a, &(struct gap){ table, floor, v[i].from, v[i].acknowledged });
	if (code == 0 && n > 0)
		code = list_records(a, &all);
	for (size_t i = all.n; i > 0 && code == 0; i--)
		if (all.v[i - 1].floor < floor)
			code = gap_delete(a, &all.v[i - 1]);
	free(all.v);
	free(v);
	return code;
}
