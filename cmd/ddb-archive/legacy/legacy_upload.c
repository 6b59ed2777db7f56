#include "legacy/legacy_upload.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "folder/rows.h"

static bool discard_if_damaged(struct archive *a, const char *key)
{
	char *name = mem_fmt("%s/%s", a->id, key);
	struct buf raw = { 0 };
	bool discarded = upload_get(a, &(struct manifest_row){ .object = key }, &raw) == REPO_DAMAGED &&
	                 repo_discard(a->repo, name) == REPO_OK;

	if (discarded)
		log_warn("%s is damaged; writing it again", name);
	buf_fini(&raw);
	free(name);
	return discarded;
}

/*
 * Readers ignore a segment that begins within a merged one.  And writers continue after the segment that begins last.
 * If that is another, as when two processes have begun a chain at once, it may end earlier than this one.
 */
static int check_is_last(struct archive *a, const char *key)
{
	const char *last = strrchr(key, '/') + 1;
	struct rows r = rows_begin(a, "%.*s", (int)(last - key), key);
	bool is_last;

	rows_start_at(&r, "%s", last);
	is_last = rows_next(&r) && r.row.object != NULL && strcmp(r.row.object, key) == 0 && !rows_next(&r);
	return rows_end(&r) != 0 || is_last ? r.code : DDB_EXIT_BUSY;
}

int legacy_upload_store(struct archive *a, const struct upload *u, struct row_list *staged)
{
	struct manifest_row row;
	int code = upload_store(a, u, staged);

	if (code == DDB_EXIT_BUSY && discard_if_damaged(a, u->key))
		code = upload_store(a, u, staged);
	if (code == 0 && row_list_find(staged, u->key, &row) && strcmp(row.object, u->key) == 0 &&
	    (code = check_is_last(a, u->key)) != 0)
		row_list_remove(staged, u->key);
	return code;
}
