#include "os/resources.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"

/* To be freed; empty if the file cannot be read. */
static char *read_text(const char *dir, const char *name)
{
	char *path = mem_fmt("%s/%s", dir, name);
	struct buf b = { 0 };

	file_read(path, &b);
	free(path);
	return buf_take_str(&b);
}

/* The first or second number of a file; 0 if there is none, as in "max" and "-1". */
static uint64_t read_number(const char *dir, const char *name, bool second)
{
	char *text = read_text(dir, name), *rest;
	long long number = strtoll(text, &rest, 10);

	if (second)
		number = strtoll(rest, NULL, 10);
	free(text);
	return number > 0 ? (uint64_t)number : 0;
}

static void limit_cores(struct resources *r, uint64_t quota_us, uint64_t period_us)
{
	double quota = period_us > 0 ? (double)quota_us / (double)period_us : 0;

	if (quota_us == 0 || period_us == 0)
		return;
	r->quota = r->quota > 0 ? MIN(r->quota, quota) : quota;
	r->cores = (unsigned)MIN(r->cores, (quota_us - 1) / period_us + 1);
}

static void limit_memory(struct resources *r, uint64_t bytes)
{
	if (bytes > 0)
		r->memory_bytes = MIN(r->memory_bytes, bytes);
}

static void read_group(struct resources *r, const char *dir, bool v2)
{
	if (v2) {
		limit_cores(r, read_number(dir, "cpu.max", false), read_number(dir, "cpu.max", true));
		limit_memory(r, read_number(dir, "memory.max", false));
		limit_memory(r, read_number(dir, "memory.high", false));
	} else {
		limit_cores(r, read_number(dir, "cpu.cfs_quota_us", false),
		            read_number(dir, "cpu.cfs_period_us", false));
		limit_memory(r, read_number(dir, "memory.limit_in_bytes", false));
	}
}

/*
 * In a container without a cgroup namespace, the group is named as on the host, but `top` is the container's own group.
 * So leading components are dropped until the directory exists.  To be freed.
 */
static char *find_group(const char *top, const char *group)
{
	for (; group != NULL && group[0] == '/'; group = strchr(group + 1, '/')) {
		char *dir = mem_fmt("%s%s", top, group);

		if (strstr(group, "/..") == NULL && access(dir, F_OK) == 0)
			return dir;
		free(dir);
	}
	return mem_str(top);
}

/* The controller of version 2 is "". */
static void read_hierarchy(struct resources *r, const char *root, const char *controller, const char *group)
{
	char *top = mem_fmt("%s/sys/fs/cgroup/%s", root, controller), *dir = find_group(top, group);

	for (char *end = dir + strlen(dir); end != NULL; end = strrchr(dir + strlen(top), '/')) {
		*end = '\0';
		read_group(r, dir, controller[0] == '\0');
	}
	free(dir);
	free(top);
}

/* A line is "NUMBER:CONTROLLER,...:GROUP". */
struct resources resources_of_cgroups(const char *root)
{
	struct resources r = { .cores = UINT_MAX, .memory_bytes = UINT64_MAX };
	char *text = read_text(root, "proc/self/cgroup"), *rest = text;

	for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
		char *controllers, *name;

		strsep(&line, ":");
		controllers = strsep(&line, ":");
		while (line != NULL && (name = strsep(&controllers, ",")) != NULL)
			if (name[0] == '\0' || strcmp(name, "cpu") == 0 || strcmp(name, "memory") == 0)
				read_hierarchy(&r, root, name, line);
	}
	free(text);
	return r;
}

struct resources resources_available(const char *root)
{
	struct resources r = resources_of_cgroups(root);
	cpu_set_t mask[RESOURCES_CORES_MAX / CPU_SETSIZE];
	unsigned cores = sched_getaffinity(0, sizeof mask, mask) == 0 ? (unsigned)CPU_COUNT_S(sizeof mask, mask) : 1;

	r.cores = MIN(r.cores, cores);
	limit_memory(&r, (uint64_t)sysconf(_SC_PHYS_PAGES) * (uint64_t)sysconf(_SC_PAGESIZE));
	return r;
}
