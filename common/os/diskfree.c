#include "os/diskfree.h"

#include <sys/param.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>

#define FLOOR_PART 8
#define TMPFS_TYPE 0x01021994
#define RAMFS_TYPE 0x858458f6

bool diskfree_of(const char *path, struct diskfree *out)
{
	struct statvfs fs;
	uint64_t size, part;

	if (statvfs(path, &fs) != 0)
		return false;
	size = (uint64_t)fs.f_blocks * fs.f_frsize;
	part = size / FLOOR_PART;
	*out = (struct diskfree){ .free = (uint64_t)fs.f_bavail * fs.f_frsize,
		                  .floor = MIN(part, DISKFREE_FLOOR_BYTES_MAX),
		                  .size = size,
		                  .used = size - MIN(size, (uint64_t)fs.f_bfree * fs.f_frsize) };
	return true;
}

bool diskfree_is_memory(const char *dir)
{
	struct statfs fs;

	return statfs(dir, &fs) == 0 &&
	       ((unsigned long)fs.f_type == TMPFS_TYPE || (unsigned long)fs.f_type == RAMFS_TYPE);
}
