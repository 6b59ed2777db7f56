#include "folder/folder_listing.h"

#include <string.h>

#include "folder/commit.h"
#include "folder/upload.h"
#include "legacy/legacy_objects.h"

struct lister {
	const struct archive *a;
	struct folder_listing *out;
};

bool folder_listing_is_own(const char *name)
{
	uint64_t serial;

	return commit_parse(name, &serial) || upload_parse(name, &serial) ||
	       legacy_objects_kind(name) != LEGACY_FOREIGN;
}

static bool add_listed(void *arg, const char *whole_name, uint64_t bytes)
{
	const struct lister *l = arg;
	const char *name = whole_name + strlen(l->a->id) + 1;
	struct manifest_row object = { .key = name, .object = name, .bytes = bytes, .sum = repo_last_tag(l->a->repo) };

	if (!folder_listing_is_own(name))
		return true;
	row_list_put(&l->out->objects, &object);
	if (repo_last_is_cold(l->a->repo))
		row_list_put(&l->out->cold, &object);
	l->out->bytes += bytes;
	return true;
}

int folder_listing_read(const struct archive *a, const char *prefix, struct folder_listing *out)
{
	return archive_list(a, add_listed, &(struct lister){ a, out }, "%s/%s", a->id, prefix);
}

void folder_listing_fini(struct folder_listing *l)
{
	row_list_fini(&l->objects);
	row_list_fini(&l->cold);
}

enum repo_result folder_listing_check(const struct folder_listing *l, const struct manifest_row *row)
{
	struct manifest_row listed;

	if (!row_list_find(&l->objects, row->object, &listed))
		return REPO_ABSENT;
	if (row_list_find(&l->cold, row->object, NULL))
		return REPO_COLD;
	return listed.bytes == row->bytes ? REPO_OK : REPO_DAMAGED;
}
