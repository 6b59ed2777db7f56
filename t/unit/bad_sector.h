/* bad_sector: gives a unit test the reads of t/tools/preload/bad_sector.c. */
#ifndef T_UNIT_BAD_SECTOR_H
#define T_UNIT_BAD_SECTOR_H

#include <assert.h>
#include <dirent.h>

#include "t/tools/preload/bad_sector.c"

static char bad_sector_dir[] = "/tmp/ddb-sectors-XXXXXX";
static pid_t bad_sector_owner;

static void bad_sector_forget(void)
{
	DIR *dir = getpid() == bad_sector_owner ? opendir(bad_sector_dir) : NULL;

	if (dir == NULL)
		return;
	for (const struct dirent *e; (e = readdir(dir)) != NULL;)
		unlinkat(dirfd(dir), e->d_name, 0);
	closedir(dir);
	rmdir(bad_sector_dir);
}

__attribute__((constructor)) static void bad_sector_begin(void)
{
	assert(mkdtemp(bad_sector_dir) != NULL && setenv("TEST_BAD_SECTORS", bad_sector_dir, 1) == 0);
	bad_sector_owner = getpid();
	atexit(bad_sector_forget);
}

/* From now on these bytes of the file cannot be read, and all its others can. */
static inline void bad_sector(const char *path, uint64_t at, uint64_t bytes)
{
	char link[64], range[48];
	struct stat st;

	assert(stat(path, &st) == 0 && chmod(path, st.st_mode | S_ISVTX) == 0);
	snprintf(link, sizeof link, "%s/%ju", bad_sector_dir, (uintmax_t)st.st_ino);
	snprintf(range, sizeof range, "%ju %ju", (uintmax_t)at, (uintmax_t)bytes);
	unlink(link);
	assert(symlink(range, link) == 0);
}

#endif
