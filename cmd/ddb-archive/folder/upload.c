#include "folder/upload.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/object.h"
#include "os/entropy.h"
#include "repo/encrypt.h"

char *upload_name(const char *stem, uint64_t serial)
{
	uint64_t random;

	entropy_fill(&random, sizeof random);
	return mem_fmt("%s-%016" PRIx64 "-%016" PRIx64, stem, serial, random);
}

bool upload_parse(const char *name, uint64_t *serial)
{
	static const struct {
		const char *pattern;
		size_t serial_at;
	} kinds[] = {
		{ "t/#/g/#/log/#-#-#", 3 },   { "t/#/g/#/snap/#/%-#-#", 4 }, { "access/#-#-#", 1 },
		{ PAGE_DIR "rows-#-#-a", 0 }, { PAGE_DIR "rows-#-#-b", 0 },
	};
	uint64_t numbers[ARCHIVE_MATCH_MAX];

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (archive_match(name, kinds[i].pattern, numbers)) {
			*serial = numbers[kinds[i].serial_at];
			return true;
		}
	return false;
}

/* In format 1 an object needs a heartbeat before it.  That commit may also convert the folder. */
static int prepare_folder(struct archive *a, struct folder_info *info)
{
	int code = folder_info(a, info);

	if (code == 0 && info->is_legacy && (code = folder_commit(a, NULL, NULL)) == 0)
		code = folder_info(a, info);
	return code;
}

int upload_store(struct archive *a, const struct upload *u, struct row_list *staged)
{
	struct buf stored = { 0 };
	struct folder_info info;
	enum repo_result r;
	char *object, *name;
	int code = prepare_folder(a, &info);

	if (code != 0)
		return code;
	object = info.is_legacy ? mem_str(u->key) : upload_name(u->key, info.head.serial);
	name = mem_fmt("%s/%s", a->id, object);
	r = repo_encrypt(a->repo, name, u->key_id, u->raw, &stored);
	if (r == REPO_OK)
		r = repo_put_stored(a->repo, name, buf_view(&stored), info.is_legacy ? REPO_IF_ABSENT : REPO_UNIQUE);
	if (r == REPO_OK)
		row_list_put(staged, &(struct manifest_row){ .key = u->key,
		                                             .head = u->head,
		                                             .object = object,
		                                             .bytes = stored.n,
		                                             .key_id = encrypt_id_of(buf_view(&stored)),
		                                             .sum = load_u64(object_sum(u->raw).p) });
	else
		code = r == REPO_EXISTS ? DDB_EXIT_BUSY : archive_failed(a, name, r);
	buf_fini(&stored);
	free(object);
	free(name);
	return code;
}

static int enter_row(struct archive *a, void *arg)
{
	const struct manifest_row *row = arg;
	struct folder_info info;
	uint64_t serial = 0;
	int code = folder_info(a, &info);

	upload_parse(row->object, &serial);
	if (code == 0 && serial < info.head.swept)
		return archive_error(a, DDB_EXIT_UNAVAILABLE,
		                     "%s was uploaded so long ago that prune may have deleted it; try again",
		                     row->object);
	return code == 0 ? rows_put(a, row) : code;
}

int upload_enter(struct archive *a, const struct manifest_row *row)
{
	return folder_commit(a, enter_row, (void *)row);
}

bool upload_matches(const struct manifest_row *row, struct bytes raw)
{
	return object_is_whole(raw) && (row->sum == 0 || row->sum == load_u64(object_sum(raw).p));
}

enum repo_result upload_get(const struct archive *a, const struct manifest_row *row, struct buf *raw)
{
	char *name = mem_fmt("%s/%s", a->id, row->object);
	enum repo_result r;

	buf_clear(raw);
	r = repo_get(a->repo, name, raw);
	if (r == REPO_OK && !upload_matches(row, buf_view(raw)))
		r = repo_fail(a->repo, REPO_DAMAGED, "%s is damaged", name);
	free(name);
	return r;
}
