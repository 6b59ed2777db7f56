#include "home/files/home_mount.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home_rescue.h"

bool home_mount_is(const char *node_dir, const char *part)
{
	char *path = mem_fmt("%s/%s", node_dir, part), *inner = mem_fmt("%s/.", path),
	     *outer = mem_fmt("%s/.", node_dir);
	struct stat st;
	/* A bind mount may have the device of its parent.  rename compares the mounts before it refuses the dots. */
	bool is = stat(inner, &st) == 0 && lstat(path, &st) == 0 &&
	          (S_ISLNK(st.st_mode) || (rename(inner, outer) != 0 && errno == EXDEV));

	free(path);
	free(inner);
	free(outer);
	return is;
}

bool home_mount_is_away(const char *node_dir, const char *part)
{
	char *path = mem_fmt("%s/%s", node_dir, part);
	struct stat st;
	bool away = lstat(path, &st) == 0 && stat(path, &st) != 0 && errno == ENOENT;

	free(path);
	return away;
}

bool home_mount_is_content(const char *name)
{
	static const char *const others[] = { ".", "lost", HOME_RESCUE, HOME_RESCUE_SAVED, "reserve" };

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (bytes_starts(bytes_str(name), bytes_str(others[i])))
			return false;
	return true;
}

bool home_mount_move(const char *from, const char *to)
{
	struct dirent **entries = NULL;
	bool made = (mkdir(to, 0700) == 0 || errno == EEXIST) && file_sync_parent(to) == 0;
	int n = made ? scandir(from, &entries, NULL, alphasort) : -1;
	bool ok = n >= 0;

	for (int i = 0; i < n; i++) {
		const char *name = entries[i]->d_name;
		char *old = mem_fmt("%s/%s", from, name), *new = mem_fmt("%s/%s", to, name);

		ok = ok && (!home_mount_is_content(name) || rename(old, new) == 0);
		free(old);
		free(new);
		free(entries[i]);
	}
	free(entries);
	ok = ok && file_sync(to) == 0 && file_sync(from) == 0;
	if (!ok)
		log_err("cannot move the files of %s to %s: %m", from, to);
	return ok;
}
