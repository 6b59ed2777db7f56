/* repo_keys: reads a repository's key file, and announces in the repository that it is encrypted. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "repo/repo_impl.h"

#define KEYS "key/"

enum repo_result repo_reload_keys(struct repo *r)
{
	const char *path = r->shared->key_file;
	struct buf why = { 0 };
	struct encrypt_keys *keys;
	struct stat st = { .st_size = 0 };
	uint64_t ns;

	if (path == NULL || (stat(path, &st) != 0 && errno == ENOENT && (r->shared->key_optional || r->keys != NULL)))
		return REPO_OK;
	ns = (uint64_t)st.st_mtim.tv_sec * 1000000000 + (uint64_t)st.st_mtim.tv_nsec;
	if (r->keys != NULL && r->keys_inode == st.st_ino && r->keys_changed_ns == ns)
		return REPO_OK;
	keys = encrypt_open(path, &why);
	if (keys == NULL) {
		repo_fail(r, REPO_REFUSED, "%.*s", BYTES_ARG(why));
		buf_fini(&why);
		return REPO_REFUSED;
	}
	encrypt_close(r->keys);
	r->keys = keys;
	r->keys_inode = st.st_ino;
	r->keys_changed_ns = ns;
	return REPO_OK;
}

uint64_t repo_key(const struct repo *r)
{
	return repo_key_at(r, 0);
}

uint64_t repo_key_at(const struct repo *r, size_t i)
{
	return encrypt_id(r->keys, i);
}

size_t repo_key_age(const struct repo *r, uint64_t key)
{
	size_t i = 0;

	while (repo_key_at(r, i) != key && repo_key_at(r, i) != KEYRING_NONE)
		i++;
	return i;
}

bool repo_has_key(const struct repo *r, uint64_t key)
{
	return repo_key_at(r, repo_key_age(r, key)) == key;
}

uint64_t repo_keys_changed_ns(const struct repo *r)
{
	return r->keys_changed_ns;
}

/* --- announcements */

struct announcements {
	const char *folder;
	bool own, any;
};

static bool note_announcement(void *arg, const char *name, uint64_t bytes)
{
	struct announcements *all = arg;
	const char *id = name + strlen(KEYS), *hyphen = strchr(id, '-');

	(void)bytes;
	if (!keyring_parse_id((struct bytes){ (const uint8_t *)id, strcspn(id, "-") }, &(uint64_t){ 0 }))
		return true; /* a foreign file */
	all->any = true;
	all->own = hyphen == NULL || strcmp(hyphen + 1, all->folder) == 0;
	return !all->own;
}

enum repo_result repo_is_announced(struct repo *r, bool *is)
{
	struct announcements all = { .folder = r->shared->folder };
	enum repo_result result = repo_list(r, KEYS, NULL, note_announcement, &all);
	bool has_objects = false;

	if (result == REPO_OK && all.any && !all.own)
		result = repo_has_any(r, all.folder, &has_objects);
	*is = result == REPO_OK && (all.own || (all.any && !has_objects && !r->shared->is_fork));
	return result;
}

enum repo_result repo_announce_key(struct repo *r)
{
	char *name = mem_fmt(KEYS KEYRING_ID "-%s", repo_key(r), r->shared->folder);
	enum repo_result result = repo_put(r, name, BYTES_LIT("encrypted\n"));

	free(name);
	return result;
}
