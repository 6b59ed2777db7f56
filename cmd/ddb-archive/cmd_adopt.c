/* ddb-archive adopt: takes over the backups and earlier times of a lost cluster, as recover does. */
#include "base/exit.h"
#include "base/log.h"
#include "cmd.h"
#include "format/clusters.h"
#include "format/predecessor.h"
#include "home/home.h"
#include "home/home_rescue.h"
#include "restore/adopt.h"

#define FENCE_RETRY_MS 2000 /* `ddb rescue` waits, and the agent tries again */

/* The first step after a rescue.  The old cluster need not have archived anything. */
static int fence(const struct archive *old)
{
	return predecessor_is_view(old) ? archive_fence(old) : 0;
}

int cmd_adopt(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *cluster = NULL;
	bool rescued = false, only_fence = false;
	const struct opt opts[] = {
		ARCHIVE_OPTS(o),
		CLUSTERS_OPT(&cluster),
		OPT_FLAG(0, "rescued", NULL, &rescued),
		OPT_FLAG(0, "only-fence", NULL, &only_fence),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive adopt",
		.what = "take over the backups and earlier times of a lost cluster",
		.opts = opts,
	};
	char id[CLUSTERS_ID_DIGITS + 1] = "";
	struct archive a, old;
	size_t tables = 0;
	int code;

	opt_parse(&usage, argc, argv);
	clusters_check_id(&usage, cluster);
	if (only_fence)
		o.retry_ms = FENCE_RETRY_MS;
	code = archive_open(&a, &o);
	if (code == 0)
		code = clusters_find_lost(&a, &o, cluster, id);
	old = predecessor_view(&a, id);
	if (code == 0 && rescued)
		code = fence(&old);
	if (only_fence) {
		archive_close(&a);
		return code;
	}
	if (code == 0)
		code = clusters_need_other(&old);
	if (code == 0)
		code = adopt_cluster(&a, &old, &tables);
	if (code == 0 && rescued)
		code = adopt_inherited(&a, &old);
	log_limit(o.quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (code == 0)
		log_info("this cluster has the backups of cluster %s, and the earlier times of %zu table%s", id, tables,
		         tables == 1 ? "" : "s");
	if (rescued && (code == 0 || code == DDB_EXIT_NEGATIVE)) /* the old cluster may have archived nothing */
		code = home_write_line(a.home, HOME_RESCUE_PREDECESSOR, NULL) == 0 ? 0 : DDB_EXIT_IO;
	archive_close(&a);
	return code;
}
