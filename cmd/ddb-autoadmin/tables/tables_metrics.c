#include "tables/tables_metrics.h"

#include <stdlib.h>

#include "base/metrics.h"

struct table_size {
	struct bytes table, index; /* index is empty for the table itself */
	uint64_t items, bytes;
	char *labels;
};

struct table_sizes {
	struct table_size *v;
	size_t n;
};

static void add_size(struct table_sizes *all, const struct autoadmin *a, const struct autoadmin_table *rows,
                     struct bytes table, struct bytes index)
{
	struct table_size s = { .table = table, .index = index };

	state_count(a, rows, &s.items, &s.bytes);
	MEM_PUSH(all->v, all->n, s);
}

static void list_sizes(struct table_sizes *all, const struct autoadmin *a)
{
	for (const struct autoadmin_table *t = a->state->tables; t != NULL; t = t->hh.next) {
		if (state_is_hidden(t->t.name))
			continue;
		add_size(all, a, t, t->t.name, BYTES_NONE);
		for (size_t i = 0; i < t->indexes.n; i++) {
			const struct index *x = &t->indexes.v[i];
			const struct autoadmin_table *rows = x->table.n > 0 ? state_table(a, x->table) : NULL;

			if (rows != NULL)
				add_size(all, a, rows, t->t.name, x->name);
		}
	}
}

static int largest_first(const void *a, const void *b)
{
	const struct table_size *x = a, *y = b;

	return (x->bytes < y->bytes) - (x->bytes > y->bytes);
}

static void sum_smallest(struct table_sizes *all)
{
	struct table_size rest = { .table = BYTES_LIT("(others)") };

	qsort(all->v, all->n, sizeof *all->v, largest_first);
	for (; all->n > TABLES_METRICS_NAMED_MAX; all->n--) {
		rest.items += all->v[all->n - 1].items;
		rest.bytes += all->v[all->n - 1].bytes;
	}
	all->v[all->n++] = rest;
}

static int64_t read_count(void *count)
{
	const uint64_t *n = count;

	return (int64_t)*n;
}

void tables_metrics_print(const struct autoadmin *a, struct buf *out)
{
	struct table_sizes all = { 0 };
	struct metrics_row *rows;

	list_sizes(&all, a);
	if (all.n > TABLES_METRICS_NAMED_MAX)
		sum_smallest(&all);
	rows = mem_new(2 * all.n * sizeof *rows);
	for (size_t i = 0; i < all.n; i++) {
		struct table_size *s = &all.v[i];

		s->labels = s->index.n > 0
		                    ? mem_fmt("table=\"%.*s\",index=\"%.*s\"", BYTES_ARG(s->table), BYTES_ARG(s->index))
		                    : mem_fmt("table=\"%.*s\"", BYTES_ARG(s->table));
		rows[i] = (struct metrics_row)METRICS_CALL(
			"ddb_table_size_bytes", s->labels,
			"size of the items of a table or a global index, in one replica", read_count, &s->bytes);
		rows[all.n + i] = (struct metrics_row)METRICS_CALL("ddb_table_items", s->labels,
		                                                   "items of a table or a global index", read_count,
		                                                   &s->items);
	}
	metrics_print(rows, 2 * all.n, out);
	for (size_t i = 0; i < all.n; i++)
		free(all.v[i].labels);
	free(rows);
	free(all.v);
}
