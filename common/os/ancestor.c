#include "os/ancestor.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/mem.h"

static bool has_file(const char *dir, const char *name)
{
	char *path = mem_fmt("%s/%s", dir, name);
	struct stat st;
	bool has = stat(path, &st) == 0 && S_ISREG(st.st_mode);

	free(path);
	return has;
}

/* The nearest directory around dir that has this file, or NULL.  Takes ownership of dir; the result is to be freed. */
static char *nearest_with(char *dir, const char *name)
{
	for (char *slash; dir != NULL && (slash = strrchr(dir, '/')) != NULL; *slash = '\0')
		if (has_file(dir, name))
			return dir;
	free(dir);
	return NULL;
}

/* A node, its log or its store may be a link to another disk.  Then only the path as it is given leads to the home. */
char *ancestor_with(const char *path, const char *name)
{
	char *dir = nearest_with(realpath(path, NULL), name), *here = getcwd(NULL, 0);

	if (dir == NULL && (path[0] == '/' || here != NULL))
		dir = nearest_with(path[0] == '/' ? mem_str(path) : mem_fmt("%s/%s", here, path), name);
	free(here);
	return dir;
}
