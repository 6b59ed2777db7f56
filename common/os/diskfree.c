#include "os/diskfree.h"

#include <stdatomic.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>

#define FLOOR_PART 8
#define TMPFS_TYPE 0x01021994
#define RAMFS_TYPE 0x858458f6

static atomic_uint nodes_of_host;

void diskfree_set_nodes(unsigned nodes)
{
	atomic_store(&nodes_of_host, nodes);
}

uint64_t diskfree_floor(const struct diskfree *r)
{
	return MIN(r->size / FLOOR_PART, (uint64_t)DISKFREE_FLOOR_BYTES_MAX * diskfree_nodes(r) / DISKFREE_NODES);
}

bool diskfree_of(const char *path, struct diskfree *out)
{
	struct statvfs fs;
	uint64_t size;

	if (statvfs(path, &fs) != 0)
		return false;
	size = (uint64_t)fs.f_blocks * fs.f_frsize;
	*out = (struct diskfree){ .free = (uint64_t)fs.f_bavail * fs.f_frsize,
		                  .nodes = atomic_load(&nodes_of_host),
		                  .size = size,
		                  .used = size - MIN(size, (uint64_t)fs.f_bfree * fs.f_frsize) };
	out->floor = diskfree_floor(out);
	return true;
}

bool diskfree_is_memory(const char *dir)
{
	struct statfs fs;

	return statfs(dir, &fs) == 0 &&
	       ((unsigned long)fs.f_type == TMPFS_TYPE || (unsigned long)fs.f_type == RAMFS_TYPE);
}
