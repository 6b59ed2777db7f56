#include "status/status_leftovers.h"

#include <dirent.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "cli/report.h"
#include "home/home_leftovers.h"

static void log_set_aside(const struct status_process *p)
{
	struct buf size = { 0 };

	report_amount(&size, p->told.leftover_bytes);
	log_info("note: %s has set %.*s of old files aside, as lost-* or *rescue* in its directory or in its mounts; "
	         "delete them when the cluster is healthy and you miss no data; see FILES in ddb-node(8)",
	         p->name, BYTES_ARG(size));
	buf_fini(&size);
}

static void add_leftover(void *arg, const struct home_leftover *found)
{
	*(uint64_t *)arg += found->bytes;
}

static void log_removed_node(const char *home, const char *name)
{
	char *dir = mem_fmt("%s/%s", home, name);
	struct buf size = { 0 };
	uint64_t bytes = 0;

	home_leftovers_each(dir, true, add_leftover, &bytes);
	report_amount(&size, bytes);
	if (bytes > 0)
		log_info("note: %s has %.*s of a node that is not in the cluster; delete it if you miss no data", dir,
		         BYTES_ARG(size));
	buf_fini(&size);
	free(dir);
}

void status_leftovers_log(const struct status *s)
{
	DIR *d = opendir(s->home);

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.leftover_bytes > 0)
			log_set_aside(p);
	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
		struct bytes node = bytes_str(e->d_name);

		if (bytes_skip(&node, BYTES_LIT("node-")) && cluster_node(&s->cluster, (const char *)node.p) == NULL)
			log_removed_node(s->home, e->d_name);
	}
	if (d != NULL)
		closedir(d);
}
