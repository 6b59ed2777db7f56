#include "push/push_access.h"

#include "access/access_client.h"
#include "base/exit.h"
#include "base/log.h"

static int read_catalogue(struct archive *a, struct access_set *set)
{
	char why[ACCESS_WHY_MAX];

	if (access_client_read(a->link, &a->cluster, RPC_ADMIN_PATIENCE_MS, set, why) == RESULT_OK)
		return 0;
	return archive_error(a, DDB_EXIT_UNAVAILABLE, "cannot read the users, roles and keys: %s", why);
}

/* The catalogue was read after `there`, so it is at least as new, unless the cluster was reset. */
static int replace(struct archive *a, const struct access_object *there, struct access_set *set)
{
	uint64_t version = access_set_version(set);
	enum repo_result r;
	int code = 0;

	if (there->version > version)
		return archive_error(
			a, DDB_EXIT_NEGATIVE,
			"%s is newer than the cluster's users, roles and keys, so the cluster was reset to an older "
			"copy; revoke again the keys that were revoked since, then delete that object",
			there->name);
	if (there->version == version && there->damaged) {
		log_warn("%s is damaged, and is written again", there->name);
		r = repo_discard(a->repo, there->name);
		code = r == REPO_OK ? 0 : archive_failed(a, there->name, r);
	}
	if (code == 0 && (there->version < version || there->damaged))
		code = access_object_put(a, set);
	return code != 0 ? code : access_object_delete_older(a, version);
}

int push_access_run(struct archive *a, struct push_access *k)
{
	struct access_object there;
	int code;

	if (k->set == NULL)
		k->set = access_set_new(NULL);
	code = read_catalogue(a, k->set);
	if (code != 0 || access_set_version(k->set) == k->archived)
		return code;
	code = access_object_get(a, &there);
	if (code == 0)
		code = read_catalogue(a, k->set);
	if (code == 0)
		code = replace(a, &there, k->set);
	if (code == 0)
		k->archived = access_set_version(k->set);
	access_object_fini(&there);
	return code;
}

void push_access_fini(struct push_access *k)
{
	access_set_free(k->set);
}

int push_access_once(struct archive *a)
{
	struct push_access k = { 0 };
	int code = push_access_run(a, &k);

	push_access_fini(&k);
	return code;
}
