#include "home/files/home_leftovers.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "home/files/home_identity.h"
#include "home/files/home_mount.h"
#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "home/home_rescue.h"

#define DEPTH_MAX 3 /* before-rescue-ID/store/left-N */

bool home_leftovers_parse_keys(struct bytes rest, struct key_tally *out)
{
	struct bytes line = rest.n > 0 ? text_trim(text_line(&rest)) : rest;
	bool ok = rest.n == 0 && bytes_is(text_take_until(&line, ' '), "keys") && line.n > 0;
	uint64_t key;

	while (ok && line.n > 0 && (ok = keyring_parse_id(text_take_until(&line, ' '), &key)))
		key_tally_add(out, key, 0);
	return ok;
}

bool home_leftovers_read_keys(const char *identity, struct key_tally *out)
{
	struct buf text = { .max = HOME_LEFTOVERS_IDENTITY_BYTES_MAX };
	bool mended, ok = home_identity_read(identity, &text, &mended) == 0;
	struct bytes rest = buf_view(&text);

	while (rest.n > 0 && !bytes_starts(rest, BYTES_LIT("keys ")))
		text_line(&rest);
	if (ok && rest.n == 0) {
		key_tally_add(out, KEYRING_NONE, 0);
	} else if (ok && !home_leftovers_parse_keys(rest, out)) {
		errno = EBADMSG;
		ok = false;
	}
	buf_fini(&text);
	return ok;
}

/* Links are followed: a log or a store may lie on another disk.  What cannot be read counts as one byte. */
static uint64_t size_of(const char *path, unsigned depth)
{
	uint64_t bytes = 0;
	struct stat st;
	DIR *d;

	if (stat(path, &st) != 0)
		return errno != ENOENT;
	if (!S_ISDIR(st.st_mode) || depth == DEPTH_MAX)
		return (uint64_t)st.st_size;
	d = opendir(path);
	if (d == NULL)
		return errno != ENOENT;
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		char *below = mem_fmt("%s/%s", path, e->d_name);

		bytes += home_mount_is_content(e->d_name) ? size_of(below, depth + 1) : 0;
		free(below);
	}
	closedir(d);
	return bytes;
}

/* The path of the identity that belongs to `name`, to be freed; NULL: that is no leftover. */
static char *identity_of(const char *dir, const char *name, bool removed)
{
	if (bytes_starts(bytes_str(name), BYTES_LIT(HOME_RESCUE_SAVED)) || strcmp(name, HOME_RESCUE) == 0)
		return mem_fmt("%s/%s/identity", dir, name);
	if (bytes_starts(bytes_str(name), BYTES_LIT("lost-")) && strstr(name, "-identity") == NULL)
		return mem_fmt("%s/%.*s-identity", dir, (int)(strrchr(name, '-') - name), name);
	if (removed && (strcmp(name, "wal") == 0 || strcmp(name, "store") == 0))
		return mem_fmt("%s/identity", dir);
	return NULL;
}

static bool visit_leftovers_in(const char *node_dir, const char *part, bool removed, home_leftovers_visit *visit,
                               void *arg)
{
	char *dir = mem_fmt("%s%s", node_dir, part);
	DIR *d = opendir(dir);
	bool ok = d != NULL || errno == ENOENT || errno == ENOTDIR;

	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
		char *identity = identity_of(node_dir, e->d_name, removed), *path;

		if (identity == NULL)
			continue;
		path = mem_fmt("%s/%s", dir, e->d_name);
		if (file_has_ending(path, "-store") && file_exists(path, "identity")) {
			free(identity);
			identity = mem_fmt("%s/identity", path);
		}
		visit(arg, &(struct home_leftover){ path, identity, size_of(path, 0) });
		free(path);
		free(identity);
	}
	if (d != NULL)
		closedir(d);
	free(dir);
	return ok;
}

bool home_leftovers_each(const char *node_dir, bool removed, home_leftovers_visit *visit, void *arg)
{
	return visit_leftovers_in(node_dir, "", removed, visit, arg) &&
	       visit_leftovers_in(node_dir, "/wal", false, visit, arg) &&
	       visit_leftovers_in(node_dir, "/store", false, visit, arg);
}

struct last_store {
	const char *node_dir;
	char *name, *identity;
	time_t written;
};

/* It goes by the time of the directory.  The numbers in the names say nothing: a node whose log is gone uses 0. */
static void note_store(void *arg, const struct home_leftover *found)
{
	struct last_store *last = arg;
	struct stat st;

	if (!file_has_ending(found->path, "store") || found->bytes == 0 || stat(found->identity, &st) != 0 ||
	    stat(found->path, &st) != 0 || (last->name != NULL && st.st_mtime < last->written))
		return;
	free(last->name);
	free(last->identity);
	last->name = mem_str(found->path + strlen(last->node_dir) + 1);
	last->identity = mem_str(found->identity);
	last->written = st.st_mtime;
}

char *home_leftovers_last_store(const char *node_dir, char **identity)
{
	struct last_store last = { .node_dir = node_dir };

	home_leftovers_each(node_dir, true, note_store, &last);
	*identity = last.identity;
	return last.name;
}

static void tally_one(void *arg, const struct home_leftover *found)
{
	struct key_tally keys = { 0 };

	if (!home_leftovers_read_keys(found->identity, &keys))
		key_tally_add(&keys, KEYRING_UNKNOWN, 0);
	for (size_t i = 0; i < keys.n && found->bytes > 0; i++)
		key_tally_add(arg, keys.v[i].key, found->bytes);
	key_tally_fini(&keys);
}

void home_leftovers_tally(const char *node_dir, bool removed, struct key_tally *out)
{
	if (!home_leftovers_each(node_dir, removed, tally_one, out))
		key_tally_add(out, KEYRING_UNKNOWN, 1);
}
