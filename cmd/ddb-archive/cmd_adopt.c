/* ddb-archive adopt and take-over: the first makes a lost cluster a predecessor, the second allows changing it. */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "cmd.h"
#include "format/clusters.h"
#include "format/predecessor.h"
#include "home/home.h"
#include "home/home_rescue.h"
#include "restore/adopt.h"
#include "run/control_plane.h"
#include "timeline/dispute.h"
#include "timeline/review.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"

#define FENCE_RETRY_MS 2000 /* `ddb rescue` waits, and the agent tries again */

struct adopt_options {
	const char *cluster;
	bool rescued, forked, only_fence;
};

static int end_rescue(const char *home)
{
	if (home_write_line(home, HOME_RESCUE_FENCE, NULL) != 0 ||
	    home_write_line(home, HOME_RESCUE_PREDECESSOR, NULL) != 0)
		return DDB_EXIT_IO;
	return 0;
}

/* The first step after a rescue is the fence.  The old cluster need not have archived anything. */
static int adopt_lost(struct archive *a, const struct archive_options *o, const struct adopt_options *how)
{
	struct archive old;
	size_t tables = 0;
	int code = clusters_find_lost(a, o, how->cluster, &old, &(bool){ false });

	if (code == 0 && how->rescued && predecessor_is_view(&old) && home_has(a->home, HOME_RESCUE_FENCE))
		code = archive_fence(&old);
	if (how->only_fence)
		return code;
	if (code == 0 && (code = clusters_need_other(&old)) == 0)
		code = adopt_cluster(a, &old, how->rescued, &tables);
	log_limit(o->quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (code == 0)
		log_info("this cluster now has the backups of cluster %s, and the point-in-time history of %zu table%s",
		         old.id, tables, tables == 1 ? "" : "s");
	return how->rescued && (code == 0 || code == DDB_EXIT_NEGATIVE) ? end_rescue(a->home) : code;
}

int cmd_adopt(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct adopt_options how = { .cluster = NULL };
	const struct opt opts[] = {
		OPT_FLAG(0, "rescued", NULL, &how.rescued),
		OPT_FLAG(0, "forked", NULL, &how.forked),
		OPT_FLAG(0, "only-fence", NULL, &how.only_fence),
		CLUSTERS_OPT(&how.cluster),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive adopt",
		.what = "make a lost cluster's backups and restore points available in this one",
		.example = "ddb-archive adopt --repo dir:lost-archive",
		.opts = opts,
	};
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	clusters_check_id(&usage, how.cluster);
	if (how.only_fence)
		o.retry_ms = FENCE_RETRY_MS;
	code = timeline_open(&a, &o);
	if (code == 0)
		code = how.forked ? adopt_parent(&a) : adopt_lost(&a, &o, &how);
	timeline_close(&a);
	return code;
}

/* --- take-over ---------------------------------------------------------------------------------------------------- */

static int need_predecessor(struct archive *a, const char *id)
{
	struct archive view = predecessor_view(a, id);
	struct predecessor link;
	int code = predecessor_find(a, id, &link);

	if (code == 0)
		code = clusters_need_other(&view);
	if (code != 0 || link.id[0] != '\0')
		return code;
	log_err("cluster %s is not a predecessor of this one; `ddb status` lists the predecessors, and `ddb-archive "
	        "adopt` adds one",
	        id);
	return DDB_EXIT_NEGATIVE;
}

static int take_over(struct archive *a, const char *id, bool force)
{
	size_t rivals = 0;
	bool is_own = strcmp(id, a->id) == 0;
	int code = is_own ? dispute_settle(a, &rivals) : need_predecessor(a, id);

	if (code == 0 && !is_own)
		code = succession_take_over(a, id, force);
	if (code != 0)
		return code;
	if (is_own && rivals == 0) {
		log_info("the archive %s already belongs to this cluster, and no other cluster claims it", id);
	} else {
		char *event = mem_fmt("this cluster has taken over the archive %s, and prunes it from now on", id);

		archive_event(a, bytes_str(event));
		free(event);
	}
	return review_publish(a, true);
}

int cmd_take_over(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	const char *cluster = NULL;
	bool force = false;
	const struct opt opts[] = {
		OPT_STR(0, "cluster", "ID", "ID of the archive's directory, as `ddb status` shows it", &cluster),
		OPT_FLAG(0, "force", "do not check whether the current owner is still running", &force),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive take-over",
		.what = "take ownership of an archive that another cluster has written to",
		.example = "ddb-archive take-over --cluster ID",
		.opts = opts,
	};
	struct archive a;
	int code;

	opt_parse(&usage, argc, argv);
	clusters_check_id(&usage, cluster);
	if (cluster == NULL)
		opt_fail(&usage, "give --cluster ID; if a take-over is needed, `ddb status` shows the full command");
	code = timeline_enter(&a, &o);
	if (code == 0 && !control_plane_is_up(&a))
		code = home_say_away(a.home);
	log_limit(o.quiet ? LOG_LEVEL_ERR : LOG_LEVEL_INFO);
	if (code == 0)
		code = take_over(&a, cluster, force);
	timeline_close(&a);
	return code;
}
