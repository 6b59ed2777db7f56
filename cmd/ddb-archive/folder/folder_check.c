#include "folder/folder_impl.h"

#include <stdlib.h>

#include "base/log.h"
#include "folder/commit.h"

/* Takes ownership of the name.  A failure that may pass is no damage, but ends the check. */
static int note_result(struct archive *a, char *name, enum repo_result r, struct folder_damage *out)
{
	int code = 0;

	if (r == REPO_ABSENT || r == REPO_DAMAGED || r == REPO_COLD) {
		out->objects++;
		log_err("verify: the manifest of %s: %s %s", a->id, name,
		        r == REPO_ABSENT    ? "is missing"
		        : r == REPO_DAMAGED ? "is damaged"
		                            : "is in a storage class from which it must be restored first");
	} else if (r != REPO_OK) {
		code = archive_failed(a, name, r);
	}
	free(name);
	return code;
}

static int check_page(struct archive *a, const struct manifest_page *page, struct folder_damage *out)
{
	unsigned lost = 0;
	int code = 0;

	for (unsigned copy = 0; copy < PAGE_COPIES && code == 0; copy++) {
		struct row_list rows;
		enum repo_result r = page_get(a, page, copy, &rows);

		row_list_fini(&rows);
		lost += r == REPO_ABSENT || r == REPO_DAMAGED;
		code = note_result(a, page_name(page, copy), r, out);
	}
	out->lost_pages += lost == PAGE_COPIES;
	return code;
}

/* The process may have its manifest from the home's copy, so the commit is fetched, too. */
int folder_check(struct archive *a, struct folder_damage *out)
{
	struct manifest fetched = { .pages = 0 };
	struct buf stored = { 0 };
	struct folder_state *s;
	enum repo_result r = folder_look(a, false);
	int code = 0;

	*out = (struct folder_damage){ .objects = 0 };
	if (r != REPO_OK || (r = folder_acquire(a, &s)) != REPO_OK)
		return folder_failed(a, r);
	if (s->legacy == NULL && s->newest > 0) {
		if ((r = commit_get(a, s->newest, &stored)) == REPO_OK)
			r = commit_open(a, s->newest, buf_view(&stored), &fetched);
		code = note_result(a, commit_name(a, s->newest), r, out);
	}
	for (size_t i = 0; s->legacy == NULL && i < s->manifest.pages && code == 0; i++)
		code = check_page(a, &s->manifest.page[i], out);
	manifest_fini(&fetched);
	buf_fini(&stored);
	folder_release(s);
	return code;
}
