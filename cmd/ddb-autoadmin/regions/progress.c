#include "regions/progress.h"

#include <stdio.h>
#include <stdlib.h>
#include <uthash.h>

#define SORT_KEY_MAX sizeof "18446744073709551615"

struct progress_row {
	UT_hash_handle hh;
	uint64_t table;
	struct bytes saved; /* owned */
};

static struct progress_row *find_row(const struct autoadmin *a, uint64_t table)
{
	struct progress_row *row;

	HASH_FIND(hh, a->progress->rows, &table, sizeof table, row);
	return row;
}

struct bytes progress_of(const struct autoadmin *a, uint64_t table)
{
	const struct progress_row *row = find_row(a, table);

	return row != NULL ? row->saved : BYTES_NONE;
}

static struct bytes sort_key(char text[SORT_KEY_MAX], uint64_t table)
{
	snprintf(text, SORT_KEY_MAX, "%llu", (unsigned long long)table);
	return bytes_str(text);
}

void progress_put(struct autoadmin *a, struct catalogue_write *w, uint64_t table, struct bytes saved)
{
	char sk[SORT_KEY_MAX];
	struct item_build *b = catalogue_row(a, "progress", sort_key(sk, table));

	item_build_name(b, BYTES_LIT("progress")), item_build_b(b, saved);
	catalogue_put(a, w, NULL);
}

void progress_delete(struct autoadmin *a, struct catalogue_write *w, uint64_t table)
{
	char sk[SORT_KEY_MAX];

	catalogue_delete(a, w, "progress", sort_key(sk, table));
}

void progress_keep(struct autoadmin *a, uint64_t table, struct bytes saved)
{
	struct progress_row *row = find_row(a, table);

	if (row == NULL) {
		row = mem_new(sizeof *row);
		row->table = table;
		HASH_ADD(hh, a->progress->rows, table, sizeof row->table, row);
	}
	free((void *)row->saved.p);
	row->saved = bytes_copy(saved);
}

void progress_forget(struct autoadmin *a, uint64_t table)
{
	struct progress_row *row = find_row(a, table);

	if (row == NULL)
		return;
	HASH_DEL(a->progress->rows, row);
	free((void *)row->saved.p);
	free(row);
}

bool progress_load(struct autoadmin *a, struct bytes row)
{
	struct bytes saved;
	uint64_t table;

	if (!catalogue_sort_number(row, &table) || !catalogue_bytes(row, "progress", ITEM_B, &saved))
		return false;
	progress_keep(a, table, saved);
	return true;
}

void progress_clear(struct autoadmin *a)
{
	while (a->progress->rows != NULL)
		progress_forget(a, a->progress->rows->table);
}
