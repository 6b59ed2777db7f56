#include "home/home_leftovers.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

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
	bool ok = file_read(identity, &text) == 0;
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

		bytes += e->d_name[0] != '.' ? size_of(below, depth + 1) : 0;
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

static void tally_one(const char *dir, const char *name, const char *identity, struct key_tally *out)
{
	char *path = mem_fmt("%s/%s", dir, name);
	uint64_t bytes = size_of(path, 0);
	struct key_tally keys = { 0 };

	if (!home_leftovers_read_keys(identity, &keys))
		key_tally_add(&keys, KEYRING_UNKNOWN, 0);
	for (size_t i = 0; i < keys.n && bytes > 0; i++)
		key_tally_add(out, keys.v[i].key, bytes);
	key_tally_fini(&keys);
	free(path);
}

void home_leftovers_tally(const char *node_dir, bool removed, struct key_tally *out)
{
	DIR *d = opendir(node_dir);

	if (d == NULL) {
		if (errno != ENOENT && errno != ENOTDIR)
			key_tally_add(out, KEYRING_UNKNOWN, 1);
		return;
	}
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		char *identity = identity_of(node_dir, e->d_name, removed);

		if (identity != NULL)
			tally_one(node_dir, e->d_name, identity, out);
		free(identity);
	}
	closedir(d);
}
