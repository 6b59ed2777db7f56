#include "os/secret.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"

#define LINKS_MAX 40 /* as in Linux */

static bool is_our_group(gid_t group)
{
	int n = getgroups(0, NULL);
	gid_t *groups = mem_new((size_t)(n + 1) * sizeof *groups);
	bool ours = group == getegid();

	n = getgroups(n, groups);
	for (int i = 0; i < n; i++)
		ours |= groups[i] == group;
	free(groups);
	return ours;
}

bool secret_is_private(const struct stat *st, char why[SECRET_WHY_MAX])
{
	unsigned mode = st->st_mode & 0777;

	if ((mode & S_IRWXO) != 0)
		snprintf(why, SECRET_WHY_MAX,
		         "others may %s this key file; give it mode 0600, not %04o (in Kubernetes: defaultMode 0440)",
		         (mode & S_IROTH) != 0 ? "read" : "use", mode);
	else if ((mode & S_IRWXG) != 0 && st->st_gid != 0 && !is_our_group(st->st_gid))
		snprintf(why, SECRET_WHY_MAX,
		         "this key file is open to group %u, which this user is not in; give it mode 0600, not %04o",
		         (unsigned)st->st_gid, mode);
	else
		return true;
	return false;
}

bool secret_is_trusted(const struct stat *st, char why[SECRET_WHY_MAX])
{
	if (st->st_uid == geteuid() || st->st_uid == 0)
		return secret_is_private(st, why);
	snprintf(why, SECRET_WHY_MAX,
	         "this key file belongs to uid %u; run ddb as that user, or change the file's owner",
	         (unsigned)st->st_uid);
	return false;
}

/* Such a path means another file in the next process. */
static bool is_of_process(const char *path)
{
	return bytes_starts(bytes_str(path), BYTES_LIT("/proc/")) ||
	       bytes_starts(bytes_str(path), BYTES_LIT("/dev/fd/")) || strcmp(path, "/dev/stdin") == 0;
}

/* What follows the last component that is "." or "..". */
static const char *after_dots(const char *path)
{
	const char *rest = path;

	for (struct bytes left = bytes_str(path); left.n > 0;) {
		struct bytes name = text_take_until(&left, '/');

		if (bytes_is(name, ".") || bytes_is(name, ".."))
			rest = path + strlen(path) - left.n;
	}
	return rest;
}

/* Dots are resolved, because the directory that they leave may be removed. */
char *secret_path(const char *path, char out[PATH_MAX])
{
	const char *rest = after_dots(path);
	char dir[PATH_MAX], *start;
	bool ok;

	if (realpath(path, out) == NULL)
		return NULL;
	if (is_of_process(path))
		return out;
	start = mem_fmt("%s%.*s", path[0] == '/' ? "/" : "./", (int)(rest - path), path);
	ok = realpath(start, dir) != NULL;
	free(start);
	if (ok &&
	    snprintf(out, PATH_MAX, "%s/%s", strcmp(dir, "/") == 0 ? "" : dir, rest + strspn(rest, "/")) >= PATH_MAX) {
		errno = ENAMETOOLONG;
		ok = false;
	}
	return ok ? out : NULL;
}

/* With its last slash; to be freed. */
static char *dir_of(const char *path)
{
	const char *slash = strrchr(path, '/');

	return mem_copy(path, slash != NULL ? (size_t)(slash + 1 - path) : 0);
}

bool secret_leads_to(const char *path, const char *name)
{
	char *at = mem_str(path), *wanted = dir_of(name), target[PATH_MAX];
	bool found = false;

	for (unsigned links = 0; at != NULL && !found && links < LINKS_MAX; links++) {
		ssize_t n = readlink(at, target, sizeof target);
		char *dir = dir_of(at);

		found = strcmp(at + strlen(dir), name + strlen(wanted)) == 0 && file_is_same(dir, wanted);
		free(at);
		at = n > 0 ? mem_fmt("%s%.*s", target[0] == '/' ? "" : dir, (int)n, target) : NULL;
		free(dir);
	}
	free(wanted);
	free(at);
	return found;
}
