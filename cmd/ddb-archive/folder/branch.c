#include "folder/branch.h"

#include <stdlib.h>

#include "base/mem.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/predecessor.h"
#include "item/item.h"

static uint64_t branch_of(uint64_t serial)
{
	return serial >> BRANCH_BITS;
}

void branch_number_commit(struct manifest *m, uint64_t newest, uint64_t lost)
{
	char *key;

	m->head.serial = m->head.next > newest ? m->head.next : newest + 1;
	m->head.next = 0;
	if (m->head.serial > lost)
		return;
	m->head.next = (branch_of(lost) + 1) << BRANCH_BITS;
	key = mem_fmt(BRANCH_KEY, m->head.serial);
	manifest_put(m, &(struct manifest_row){ .key = key, .head = ITEM_EMPTY });
	free(key);
}

static int is_included(struct archive *a, uint64_t serial, bool *is)
{
	struct rows r = rows_begin(a, BRANCH_DIR);
	uint64_t last;

	rows_start_at(&r, "%016" PRIx64, serial);
	*is = rows_next(&r) && archive_match(rows_rest(&r), "#", &last) && branch_of(last) == branch_of(serial);
	return rows_end(&r);
}

int branch_find_lost(struct archive *a, uint64_t *serial)
{
	struct commit_listing l = { .n = 0 };
	struct folder_info info;
	int code = folder_info(a, &info);
	uint64_t checked = branch_of(info.head.serial);
	enum repo_result r = code == 0 && checked > 0 ? commit_list(a, true, &l) : REPO_OK;
	bool is_there = true;

	*serial = 0;
	if (r != REPO_OK)
		code = archive_failed(a, a->id, r);
	for (size_t i = 0; i < l.n && code == 0 && is_there; i++) {
		if (branch_of(l.v[i].serial) >= checked)
			continue;
		checked = branch_of(l.v[i].serial);
		code = is_included(a, l.v[i].serial, &is_there);
		*serial = is_there ? 0 : l.v[i].serial;
	}
	free(l.v);
	return code;
}

char *branch_explain_lost(const struct archive *a, uint64_t serial)
{
	return mem_fmt("the folder %s also has an archive that had vanished, whose backups and tables are not in use; "
	               "to add them, complete its copy and run `ddb-archive mend`%s; to give them up, delete the "
	               "objects %s/" COMMIT_DIR "%08" PRIx64 "*",
	               a->id, predecessor_is_view(a) ? " after `ddb-archive take-over`" : "", a->id,
	               branch_of(~serial));
}
