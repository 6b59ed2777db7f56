#include "push/push_access.h"

#include <string.h>

#include "access/access_client.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "prune/sweep.h"

static int read_catalogue(struct archive *a, struct access_set *set)
{
	char why[ACCESS_WHY_MAX];

	if (access_client_read(a->link, &a->cluster, RPC_ADMIN_PATIENCE_MS, set, why) == RESULT_OK)
		return 0;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "cannot read the users, roles and keys: %s", why);
}

/* The catalogue was read after `there`, so it is at least as new, unless the cluster was reset. */
static int replace(struct archive *a, const struct access_object *there, struct push_access *k)
{
	uint64_t version = access_set_version(k->set);

	if (there->version > version && there->raw.n > 0)
		return archive_error(
			a, DDB_EXIT_NEGATIVE,
			"%s is newer than the cluster's users, roles and keys, so the cluster was reset to an older "
			"copy; revoke again the keys that were revoked since, then delete that object",
			there->name);
	if (there->version == version && !there->damaged) {
		k->checked = version;
		return 0;
	}
	if (there->version == version)
		log_warn("%s is damaged, and is written again", there->name);
	k->replaces = there->version;
	return access_object_store(a, k->set, &k->staged);
}

int push_access_stage(struct archive *a, struct push_access *k)
{
	struct access_object there;
	uint64_t archived = 0;
	int code;

	row_list_fini(&k->staged);
	if (k->set == NULL)
		k->set = access_set_new(NULL);
	code = read_catalogue(a, k->set);
	if (code != 0 || access_set_version(k->set) == 0 || (code = access_object_version(a, &archived)) != 0 ||
	    (archived == access_set_version(k->set) && archived == k->checked))
		return code;
	code = access_object_get(a, &there);
	if (code == 0)
		code = read_catalogue(a, k->set);
	if (code == 0)
		code = replace(a, &there, k);
	access_object_fini(&there);
	return code;
}

/* Without a note the sweep would keep the replaced object, and with it its key, for a day or two. */
static int expire_replaced(struct archive *a, const struct manifest_row *next)
{
	struct rows r = rows_begin(a, "access/");
	struct folder_info info;

	r.code = folder_info(a, &info);
	while (!info.is_legacy && rows_next(&r))
		if (r.row.object != NULL && strcmp(r.row.object, next->object) != 0)
			r.code = sweep_expire(a, &r.row, clock_wall_us(), false);
	return rows_end(&r);
}

/* Another host may have entered a later version meanwhile. */
int push_access_enter(struct archive *a, void *arg)
{
	const struct push_access *k = arg;
	struct manifest_row row;
	uint64_t newest, version;
	int code;

	if (k->staged.n == 0)
		return 0;
	row = row_list_at(&k->staged, 0);
	version = access_set_version(k->set);
	code = access_object_version(a, &newest);
	if (code != 0 || (newest > version && newest != k->replaces))
		return code;
	code = expire_replaced(a, &row);
	if (code == 0)
		code = access_object_delete_older(a, newest > version ? newest + 1 : version);
	return code == 0 ? upload_enter(a, &row) : code;
}

void push_access_fini(struct push_access *k)
{
	access_set_free(k->set);
	row_list_fini(&k->staged);
}

int push_access_once(struct archive *a)
{
	struct push_access k = { 0 };
	int code = push_access_stage(a, &k);

	if (code == 0 && k.staged.n > 0)
		code = folder_commit(a, push_access_enter, &k);
	push_access_fini(&k);
	return code;
}
