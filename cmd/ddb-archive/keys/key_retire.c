#include "keys/key_retire.h"

#include <stdlib.h>
#include <sys/param.h>

#include "data/attr.h"
#include "folder/commit.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/backup.h"
#include "keys/key_reseal.h"
#include "repo/encrypt.h"

/* A backup of an empty table has no object, so each backup also counts with the key that was current at its request. */
static int find_oldest_key(struct archive *a, size_t *age)
{
	struct rows data = rows_begin(a, "t/"), backups = rows_begin(a, BACKUP_KIND "/");

	*age = 0;
	while (rows_next(&data))
		if (data.row.object != NULL)
			*age = MAX(*age, repo_key_age(a->repo, data.row.key_id));
	backups.code = rows_end(&data);
	while (rows_next(&backups))
		if (archive_match(rows_rest(&backups), "*/" RECORDS_ASKED, NULL))
			*age = MAX(*age, repo_key_age(a->repo, backups.row.head.n > 0
			                                               ? attr_number(backups.row.head, "ArchiveKey")
			                                               : 0));
	return rows_end(&backups);
}

static int move_manifest(struct archive *a, void *arg)
{
	struct folder_info info;
	size_t age;
	int code = folder_info(a, &info);

	(void)arg;
	if (code == 0 && info.key_id != repo_key(a->repo) && (code = find_oldest_key(a, &age)) == 0 &&
	    age < repo_key_age(a->repo, info.key_id))
		folder_set_key(a, repo_key_at(a->repo, age));
	return code;
}

int key_retire_commits(struct archive *a)
{
	struct folder_info info;
	int code = folder_info(a, &info);
	char *oldest = commit_name(a, info.head.serial > COMMIT_KEPT ? info.head.serial - COMMIT_KEPT + 1 : 1);
	uint64_t key_id;

	if (code == 0 && repo_key_of(a->repo, oldest, ENCRYPT_HEAD_BYTES, &key_id) == REPO_OK && key_id != info.key_id)
		for (unsigned i = 0; i < COMMIT_KEPT && code == 0; i++)
			code = folder_commit(a, NULL, NULL);
	free(oldest);
	return code;
}

int key_retire_run(struct archive *a)
{
	struct folder_info info;
	int code = folder_info(a, &info);

	if (code != 0 || info.is_legacy || repo_key(a->repo) == KEYRING_NONE)
		return code;
	code = folder_commit(a, move_manifest, NULL);
	if (code == 0 && (code = folder_info(a, &info)) == 0) /* whoever can read the manifest has its key */
		code = key_reseal_run(a, "access/", info.key_id, NULL, NULL);
	return code == 0 ? key_retire_commits(a) : code;
}
