#include "os/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"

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

/* The kubelet puts each version in a new directory ..TIME, points the link ..data at it, and removes the old one. */
char *secret_path(const char *path, char out[PATH_MAX])
{
	char again[PATH_MAX], *version, *rest, *stable;

	if (realpath(path, out) == NULL)
		return NULL;
	version = strstr(out, "/..");
	rest = version != NULL ? strchr(version + 1, '/') : NULL;
	if (rest == NULL)
		return out;
	stable = mem_fmt("%.*s/..data%s", (int)(version - out), out, rest);
	if (strlen(stable) < PATH_MAX && realpath(stable, again) != NULL && strcmp(again, out) == 0)
		strcpy(out, stable);
	free(stable);
	return out;
}
