#include "up/up_cores.h"

#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"
#include "base/text.h"
#include "cluster/port_share.h"

#define CORES_MAX 8192 /* of Linux */
#define LARGE 8        /* cores; three nodes and one router can keep fewer busy */

/* The number at this place in the file's first line, from 0 on; 0 if there is none, as in "max" and "-1". */
static unsigned long read_number(const char *dir, const char *name, int place)
{
	char *path = mem_fmt("%s/%s", dir, name);
	FILE *f = fopen(path, "re");
	long v[2] = { 0 };
	int n = f != NULL ? fscanf(f, "%ld %ld", &v[0], &v[1]) : 0;

	if (f != NULL)
		fclose(f);
	free(path);
	return place < n && v[place] > 0 ? (unsigned long)v[place] : 0;
}

static unsigned quota_of(const char *dir, bool v2)
{
	unsigned long us = read_number(dir, v2 ? "cpu.max" : "cpu.cfs_quota_us", 0);
	unsigned long period_us = v2 ? read_number(dir, "cpu.max", 1) : read_number(dir, "cpu.cfs_period_us", 0);

	return us > 0 && period_us > 0 && us / period_us < CORES_MAX ? (unsigned)((us - 1) / period_us + 1) : UINT_MAX;
}

/* The quotas of a group's ancestors hold, too.  In a container the top directory is the container's own group. */
static unsigned lowest_quota(const char *root, const char *group, bool v2)
{
	char *dir = mem_fmt("%s/sys/fs/cgroup%s%s/", root, v2 ? "" : "/cpu", group);
	char *below_top = dir + strlen(dir) - strlen(group) - 1, *slash;
	unsigned lowest = UINT_MAX;

	while ((slash = strrchr(below_top, '/')) != NULL) {
		unsigned quota;

		*slash = '\0';
		quota = quota_of(dir, v2);
		lowest = quota < lowest ? quota : lowest;
	}
	free(dir);
	return lowest;
}

/* A line is "NUMBER:CONTROLLER,...:GROUP".  That of version 2 names no controller. */
static unsigned quota_of_line(const char *root, char *line)
{
	char *controllers, *name;

	strsep(&line, ":");
	controllers = strsep(&line, ":");
	while (line != NULL && (name = strsep(&controllers, ",")) != NULL)
		if (name[0] == '\0' || strcmp(name, "cpu") == 0)
			return lowest_quota(root, line, name[0] == '\0');
	return UINT_MAX;
}

unsigned up_cores_quota(const char *root)
{
	char *path = mem_fmt("%s/proc/self/cgroup", root);
	unsigned lowest = UINT_MAX;
	struct buf text = { 0 };

	file_read(path, &text);
	for (struct bytes rest = buf_view(&text); rest.n > 0;) {
		struct bytes line = text_line(&rest);
		char *copy = mem_fmt("%.*s", BYTES_ARG(line));
		unsigned quota = quota_of_line(root, copy);

		lowest = quota < lowest ? quota : lowest;
		free(copy);
	}
	buf_fini(&text);
	free(path);
	return lowest;
}

unsigned up_cores_count(const char *root)
{
	cpu_set_t mask[CORES_MAX / CPU_SETSIZE];
	unsigned cores = sched_getaffinity(0, sizeof mask, mask) == 0 ? (unsigned)CPU_COUNT_S(sizeof mask, mask) : 1;
	unsigned quota = up_cores_quota(root);

	return quota < cores ? quota : cores;
}

/* Routers get three eighths of the cores, and a node counts as three: see t/bench/SCALE.md. */
void up_cores_suggest(unsigned cores, size_t zones, size_t nodes, struct buf *out)
{
	unsigned routers = cores * 3 / 8;
	size_t in_zone = (cores - routers) / 3 / zones;

	if (cores < LARGE)
		return;
	buf_fmt(out, "  faster   to use all %u cores, give --routers %u", cores,
	        routers < PORT_SHARE_ROUTERS_MAX ? routers : PORT_SHARE_ROUTERS_MAX);
	if (in_zone * zones > nodes)
		buf_fmt(out, ", and for a new home --nodes %zu",
		        in_zone < UP_CORES_NODES_MAX ? in_zone : UP_CORES_NODES_MAX);
	buf_str(out, "\n");
}
