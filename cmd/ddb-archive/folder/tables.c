#include "folder/tables.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "folder/rows.h"

static int decode_table(const struct archive *a, struct bytes head, struct coverage *out)
{
	if (coverage_decode(head, out))
		return 0;
	return archive_error(a, DDB_EXIT_IO, "the manifest of the archive %s has a malformed row of a table", a->id);
}

int tables_get(struct archive *a, uint64_t table, struct coverage *out)
{
	struct buf head = { 0 };
	int code = rows_get(a, &head, COVERAGE_KEY, table);

	*out = (struct coverage){ .table = table };
	if (code == 0)
		code = decode_table(a, buf_view(&head), out);
	buf_fini(&head);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

int tables_list(struct archive *a, struct coverage **out, size_t *n)
{
	struct rows r = rows_begin(a, COVERAGE_DIR);

	*out = NULL;
	*n = 0;
	while (rows_next(&r)) {
		MEM_PUSH(*out, *n, (struct coverage){ .table = 0 });
		r.code = decode_table(a, r.row.head, &(*out)[*n - 1]);
	}
	return rows_end(&r);
}

/* Few tables may have far more pages than the loop needs. */
void tables_prefetch(struct archive *a, size_t n)
{
	struct rows r = rows_begin(a, "t/");

	if (n >= PAGE_PREFETCH_MAX)
		rows_prefetch(&r);
	rows_end(&r);
}

void tables_free(struct coverage *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		coverage_fini(&v[i]);
	free(v);
}

int tables_put(struct archive *a, const struct coverage *c)
{
	struct buf old = { 0 }, head = { 0 };
	int code = rows_get(a, &old, COVERAGE_KEY, c->table);

	assert(a->edit != NULL);
	coverage_encode(c, &head);
	if (code == DDB_EXIT_NEGATIVE || (code == 0 && !bytes_eq(buf_view(&old), buf_view(&head))))
		code = rows_put_head(a, buf_view(&head), COVERAGE_KEY, c->table);
	buf_fini(&old);
	buf_fini(&head);
	return code;
}

/* In format 1 the markers to delete are those of the row that was read. */
int tables_delete(struct archive *a, uint64_t table)
{
	return rows_delete_all(a, COVERAGE_KEY, table);
}
