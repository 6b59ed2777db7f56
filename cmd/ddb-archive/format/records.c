#include "format/records.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "format/object.h"

/* --- in memory ---------------------------------------------------------------------------------------------------- */

static void free_record(const struct record *r)
{
	free((void *)r->item.p);
	free(r->why);
}

void records_fini(struct records *l)
{
	for (size_t i = 0; i < l->n; i++)
		free_record(&l->v[i]);
	free(l->v);
	*l = (struct records){ 0 };
}

void records_add(struct records *l, const struct record *r)
{
	MEM_PUSH(l->v, l->n, *r);
	l->v[l->n - 1].item = bytes_copy(r->item.n > 0 ? r->item : ITEM_EMPTY);
	l->v[l->n - 1].why = mem_str_or_null(r->why);
}

static int compare_records(const void *pa, const void *pb)
{
	const struct record *a = pa, *b = pb;
	int order = strcmp(a->id, b->id);

	return order != 0 ? order : strcmp(a->folder, b->folder);
}

void records_sort(struct records *l)
{
	if (l->n > 1)
		qsort(l->v, l->n, sizeof *l->v, compare_records);
}

void records_add_all(struct records *l, const struct records *more)
{
	for (size_t i = 0; i < more->n; i++)
		records_add(l, &more->v[i]);
	records_sort(l);
}

const struct record *records_find(const struct records *l, const char *folder, const char *id)
{
	size_t i;

	ARRAY_BISECT(i, l->n, strcmp(l->v[i].id, id) < 0);
	for (; i < l->n && strcmp(l->v[i].id, id) == 0; i++)
		if (folder == NULL || strcmp(l->v[i].folder, folder) == 0)
			return &l->v[i];
	return NULL;
}

void records_remove(struct records *l, const char *folder, const char *id)
{
	for (const struct record *r; (r = records_find(l, folder, id)) != NULL;) {
		size_t i = (size_t)(r - l->v);

		free_record(r);
		memmove(&l->v[i], &l->v[i + 1], (--l->n - i) * sizeof *r);
	}
}

/* Earlier versions have left TableName out of the record of `ddb-archive import`. */
struct bytes records_table(struct bytes record)
{
	return object_bytes(attr_has(record, "TableName") ? record : object_bytes(record, "Definition"), "TableName");
}

void records_copy_without(struct item_build *b, struct bytes record, const char *attribute)
{
	struct bytes name;
	struct value v;

	item_build_reset(b);
	item_build_item(b);
	for (struct item_iter it = item_iter(record); item_next_pair(&it, &name, &v);)
		if (!bytes_is(name, attribute))
			item_build_name(b, name), item_build_raw(b, v.raw);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

/* The rows of one record.  They sort as asked, cancel, done, step/0, step/1 and so on. */
struct record_rows {
	struct record record;
	struct buf asked, done, step; /* their heads; of the steps, the last */
	bool is_asked, is_cancelled;
};

void records_put_progress(struct item_build *b, struct bytes step)
{
	static const char *const counters[] = { "Read", "Items", "Errors", "Bytes", "Total", "Usage" };

	attr_copy(b, step, "Progress");
	for (size_t i = 0; i < ARRAY_LEN(counters) && attr_has(step, "Read"); i++) /* an export counts one partition */
		attr_copy(b, step, counters[i]);
}

/* The attributes of the result override those of the request. */
static void build_record(struct item_build *b, const struct record_rows *x)
{
	struct bytes name, done = x->done.n > 0 ? buf_view(&x->done) : ITEM_EMPTY;
	struct value v, other;

	records_copy_without(b, done, "");
	for (struct item_iter it = item_iter(buf_view(&x->asked)); item_next_pair(&it, &name, &v);)
		if (!item_get(done, name, &other))
			item_build_name(b, name), item_build_raw(b, v.raw);
	if (x->done.n == 0) {
		records_put_progress(b, x->step.n > 0 ? buf_view(&x->step) : ITEM_EMPTY);
		attr_put_str(b, "Status", x->is_cancelled ? "CANCELLING" : "IN_PROGRESS");
	}
	item_build_close(b);
}

/* Add the record to out if it has a request, and make x empty. */
static void end_record(struct record_rows *x, struct records *out)
{
	struct item_build b;

	item_build_init(&b);
	if (x->is_asked && x->record.code == 0) {
		build_record(&b, x);
		x->record.item = item_build_view(&b);
	}
	if (x->is_asked)
		records_add(out, &x->record);
	item_build_fini(&b);
	free(x->record.why);
	buf_fini(&x->asked);
	buf_fini(&x->done);
	buf_fini(&x->step);
	*x = (struct record_rows){ .is_asked = false };
}

/* Only a row from format 1 can be unreadable by itself.  Returns false if its object has just been deleted. */
static bool take_head(struct archive *a, struct rows *r, struct record *record, struct buf *head)
{
	enum repo_result result = rows_load_head(r);

	if (result == REPO_OK) {
		buf_set(head, r->row.head);
	} else if (result != REPO_ABSENT && record->code == 0) {
		record->code = result == REPO_DAMAGED ? archive_error(a, DDB_EXIT_IO, "%s", repo_why(a->repo))
		                                      : archive_failed(a, r->row.key, result);
		record->why = mem_str(archive_why(a, record->code));
		r->code = record->code == DDB_EXIT_UNAVAILABLE ? record->code : 0;
	}
	return result != REPO_ABSENT;
}

int records_read(struct archive *a, const char *kind, const char *id, struct records *out)
{
	struct rows r = id != NULL ? rows_begin(a, "%s/%s/", kind, id) : rows_begin(a, "%s/", kind);
	struct record_rows x = { .is_asked = false };

	rows_prefetch(&r);
	while (rows_next(&r)) {
		const char *rest = r.row.key + strlen(kind) + 1;
		size_t n = strcspn(rest, "/");

		if (!bytes_is((struct bytes){ (const uint8_t *)rest, n }, x.record.id))
			end_record(&x, out);
		if (n >= sizeof x.record.id)
			continue;
		memcpy(x.record.id, rest, n);
		memcpy(x.record.folder, a->id, RECORDS_FOLDER_DIGITS);
		if (strcmp(rest + n, "/" RECORDS_ASKED) == 0)
			x.is_asked = take_head(a, &r, &x.record, &x.asked);
		else if (strcmp(rest + n, "/" RECORDS_DONE) == 0)
			take_head(a, &r, &x.record, &x.done);
		else if (strcmp(rest + n, "/" RECORDS_CANCEL) == 0)
			x.is_cancelled = true;
		else
			buf_set(&x.step, r.row.head);
	}
	end_record(&x, out);
	records_sort(out);
	return rows_end(&r);
}

int records_build(const struct archive *a, const struct records *l, struct item_build *out)
{
	if (l->n == 0)
		return DDB_EXIT_NEGATIVE;
	if (l->v[0].code != 0) {
		archive_pass_why(a, l->v[0].why);
		return l->v[0].code;
	}
	records_copy_without(out, l->v[0].item, "");
	item_build_close(out);
	return 0;
}
