#include "folder/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "folder/folder_impl.h"

#define AFTER_ALL_KEYS "\x7f"

/* Sets `to` to the text that the arguments after fmt describe. */
#define FORMAT_ARGUMENTS(to, fmt)         \
	do {                              \
		va_list ap;               \
		va_start(ap, fmt);        \
		(to) = mem_vfmt(fmt, ap); \
		va_end(ap);               \
	} while (0)

/* --- reading ------------------------------------------------------------------------------------------------------ */

struct rows rows_begin(struct archive *a, const char *fmt, ...)
{
	struct rows r = { .a = a };

	FORMAT_ARGUMENTS(r.prefix, fmt);
	return r;
}

void rows_start_at(struct rows *r, const char *fmt, ...)
{
	char *rest;

	FORMAT_ARGUMENTS(rest, fmt);
	free(r->start);
	r->start = mem_fmt("%s%s", r->prefix, rest);
	free(rest);
}

void rows_omit_before(struct rows *r, const char *fmt, ...)
{
	char *rest;

	FORMAT_ARGUMENTS(rest, fmt);
	r->lowest = mem_fmt("%s%s", r->prefix, rest);
	free(rest);
}

/* In format 1 the only page is what the converter makes of a listing. */
static int read_listed(void *arg, const struct manifest_page *page, const struct row_list **rows)
{
	(void)page;
	*rows = &((const struct rows *)arg)->listed;
	return REPO_OK;
}

static enum repo_result find_row(struct rows *r, struct manifest_search s, struct manifest_row *out)
{
	enum repo_result result = r->state == NULL ? folder_acquire(r->a, &r->state) : REPO_OK;
	struct manifest_source source = { page_read, &r->pages };

	if (result != REPO_OK)
		return result;
	r->pages.a = r->a;
	r->pages.cache = r->state->folder->pages;
	if (r->state->legacy != NULL) {
		const char *lowest = r->lowest != NULL ? r->lowest : r->prefix;
		const struct legacy_query q = { r->prefix, s.way == MANIFEST_BEFORE ? lowest : s.key,
			                        r->state->folder->heads, r->state->legacy };

		if (!r->is_listed && (result = legacy_list(r->a, &q, &r->listed)) != REPO_OK)
			return result;
		r->is_listed = true;
		source = (struct manifest_source){ read_listed, r };
	}
	return (enum repo_result)manifest_find(&r->state->manifest, &source, s, out);
}

/* prune deletes the pages of old commits.  So a loop that has taken an hour may have to go on in a later manifest. */
static enum repo_result find_row_in_any(struct rows *r, struct manifest_search s, struct manifest_row *out)
{
	enum repo_result result = find_row(r, s, out);

	if (result != REPO_ABSENT || folder_is_edited(r->a) || (result = folder_look(r->a, true)) != REPO_OK)
		return result;
	folder_release(r->state);
	r->state = NULL;
	return find_row(r, s, out);
}

/* The row is copied, because the body of the loop may change the manifest. */
static bool step(struct rows *r, enum manifest_way first_way, enum manifest_way way)
{
	struct manifest_search s = { r->prefix, r->row.key != NULL ? r->row.key : r->start,
		                     r->row.key != NULL ? way : first_way };
	struct row_list copy = { .n = 0 };
	struct manifest_row found;
	enum repo_result result;

	if (r->code != 0)
		return false;
	result = find_row_in_any(r, s, &found);
	if (result != REPO_OK)
		r->code = folder_failed(r->a, result);
	if (r->code != 0 || found.key == NULL)
		return false;
	row_list_put(&copy, &found);
	row_list_fini(&r->current);
	r->current = copy;
	r->row = row_list_at(&r->current, 0);
	return true;
}

void rows_prefetch(struct rows *r)
{
	enum repo_result result = r->state == NULL ? folder_acquire(r->a, &r->state) : REPO_OK;

	if (result != REPO_OK)
		r->code = folder_failed(r->a, result);
	else if (r->a->dir == NULL && r->a->edit == NULL)
		page_prefetch(r->a, r->state->folder->pages, &r->state->manifest, r->prefix,
		              r->row.key != NULL ? r->row.key : r->prefix);
}

/* A loop that goes beyond its first page will probably go on, so it reads ahead. */
bool rows_next(struct rows *r)
{
	const struct page *held = r->row.key != NULL ? r->pages.held : NULL;

	if (r->start == NULL)
		r->start = mem_str(r->prefix);
	if (!step(r, MANIFEST_FROM, MANIFEST_AFTER))
		return false;
	if (held != NULL && held != r->pages.held && r->page_turns++ % (PAGE_PREFETCH_MAX / 2) == 0)
		rows_prefetch(r);
	return true;
}

bool rows_previous(struct rows *r)
{
	if (r->start == NULL)
		rows_start_at(r, AFTER_ALL_KEYS);
	return step(r, MANIFEST_BEFORE, MANIFEST_BEFORE);
}

const char *rows_rest(const struct rows *r)
{
	return r->row.key + strlen(r->prefix);
}

enum repo_result rows_load_head(struct rows *r)
{
	enum repo_result result;

	if (r->row.head.n > 0)
		return REPO_OK;
	result = legacy_objects_read_head(r->a, &r->row, &r->head);
	r->row.head = buf_view(&r->head);
	return result;
}

int rows_end(struct rows *r)
{
	page_reader_fini(&r->pages);
	folder_release(r->state);
	row_list_fini(&r->current);
	row_list_fini(&r->listed);
	buf_fini(&r->head);
	free(r->prefix);
	free(r->start);
	free(r->lowest);
	return r->code;
}

int rows_get(struct archive *a, struct buf *head, const char *fmt, ...)
{
	struct rows r = { .a = a };
	enum repo_result result;

	FORMAT_ARGUMENTS(r.prefix, fmt);
	if (!rows_next(&r) || *rows_rest(&r) != '\0')
		r.code = r.code != 0 ? r.code : DDB_EXIT_NEGATIVE;
	else if (head != NULL && (result = rows_load_head(&r)) != REPO_OK)
		r.code = result == REPO_DAMAGED  ? archive_error(a, DDB_EXIT_IO, "%s", repo_why(a->repo))
		         : result == REPO_ABSENT ? DDB_EXIT_NEGATIVE
		                                 : archive_failed(a, r.prefix, result);
	else if (head != NULL)
		buf_set(head, r.row.head);
	return rows_end(&r);
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static int put_row(struct archive *a, void *row)
{
	manifest_put(&a->edit->manifest, row);
	return 0;
}

int rows_put(struct archive *a, const struct manifest_row *row)
{
	bool needs_head = !row->is_deleted && (row->object == NULL || row->head.n > 0);

	/* One malformed row would make the whole manifest unreadable. */
	if (!row_list_is_key(bytes_str(row->key)) || (needs_head && !item_check(row->head)))
		return archive_error(a, DDB_EXIT_IO, "the row %s is malformed, and is not stored", row->key);
	return folder_commit(a, put_row, (void *)row);
}

int rows_put_head(struct archive *a, struct bytes head, const char *fmt, ...)
{
	char *key;
	int code;

	FORMAT_ARGUMENTS(key, fmt);
	code = rows_put(a, &(struct manifest_row){ .key = key, .head = head });
	free(key);
	return code;
}

int rows_delete(struct archive *a, const char *fmt, ...)
{
	char *key;
	int code;

	FORMAT_ARGUMENTS(key, fmt);
	code = rows_put(a, &(struct manifest_row){ .key = key, .is_deleted = true });
	free(key);
	return code;
}

static int delete_prefix(struct archive *a, void *prefix)
{
	struct rows r = rows_begin(a, "%s", (const char *)prefix);

	while (rows_next(&r))
		r.code = rows_delete(a, "%s", r.row.key);
	return rows_end(&r);
}

int rows_delete_all(struct archive *a, const char *fmt, ...)
{
	char *prefix;
	int code;

	FORMAT_ARGUMENTS(prefix, fmt);
	code = folder_commit(a, delete_prefix, prefix);
	free(prefix);
	return code;
}
