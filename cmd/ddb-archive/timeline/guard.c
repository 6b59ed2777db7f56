#include "timeline/guard.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
#include "format/predecessor.h"
#include "home/here.h"
#include "run/control_plane.h"
#include "run/job.h"
#include "settings/settings_file.h"
#include "timeline/owner.h"

#define STOPPED_MS 3000 /* so long a cluster counts as stopped; finding that out takes half as long */

struct guard {
	bool has_heartbeats;
	atomic_bool has_reached; /* the cluster */
	atomic_bool has_diverged;
	_Atomic uint64_t stopped_until_ms;
};

bool guard_is_stopped(struct archive *a)
{
	struct guard *g = a->guard;
	bool muted = log_is_muted();

	if (g->has_reached || clock_ms() < g->stopped_until_ms)
		return !g->has_reached;
	log_mute(true);
	if (control_plane_is_up(a) || locate_is_reached(a->link, &a->cluster))
		g->has_reached = true;
	log_mute(muted);
	g->stopped_until_ms = clock_ms() + STOPPED_MS;
	return !g->has_reached;
}

/* A commit in a predecessor follows a heartbeat in the own folder, so a copy that has lost changes neither. */
static enum repo_result ask_for_predecessor(struct archive *a, const struct folder_attempt *t)
{
	if (strcmp(t->next.successor, a->timeline) != 0)
		return repo_fail(a->repo, REPO_REFUSED, "this cluster only reads the archive %s", a->id);
	return guard_beat(a) == 0 ? REPO_OK : repo_fail(a->repo, REPO_UNAVAILABLE, "%s", a->why);
}

/* A stopped cluster cannot draw.  Its commits repeat the heartbeat of their base, and so cause no fork. */
static enum repo_result on_commit(struct archive *a, struct folder_attempt *t)
{
	if (predecessor_is_view(a))
		return ask_for_predecessor(a, t);
	if (!a->guard->has_heartbeats)
		return REPO_OK;
	return guard_is_stopped(a) ? owner_check_stopped(a, &t->base) : owner_ask(a, t, guard_interval_ms(a));
}

static enum repo_result check_folder(struct archive *a)
{
	return predecessor_is_view(a) || !a->guard->has_heartbeats || guard_is_stopped(a) ? REPO_OK : owner_check(a);
}

/* HOME/archive may be a link or a mount.  On several hosts it is each host's own. */
static bool is_part_of_home(const struct archive *a)
{
	struct stat home, dir;

	return a->repo_hash == 0 && (lstat(a->dir, &dir) != 0 || here_lacks_some(a->home, &a->cluster) ||
	                             (!S_ISLNK(dir.st_mode) && stat(a->home, &home) == 0 && home.st_dev == dir.st_dev));
}

void guard_open(struct archive *a)
{
	static const struct folder_guard hooks = { on_commit, check_folder, guard_is_stopped };

	a->guard = mem_new(sizeof *a->guard);
	a->guard->has_heartbeats = !is_part_of_home(a);
	a->guard->has_reached = job_is_child();
	folder_set_guard(a, &hooks);
}

void guard_close(struct archive *a)
{
	free(a->guard);
	a->guard = NULL;
}

bool guard_has_heartbeats(const struct archive *a)
{
	return a->guard != NULL && a->guard->has_heartbeats;
}

uint64_t guard_interval_ms(const struct archive *a)
{
	return settings_file_number(a->home, SETTING_ARCHIVE_HEARTBEAT);
}

int guard_beat(const struct archive *a)
{
	struct archive own = predecessor_view(a, a->timeline);

	return guard_has_heartbeats(a) ? folder_commit(&own, NULL, NULL) : 0;
}

void guard_note_divergence(const struct archive *a)
{
	if (a->guard != NULL)
		a->guard->has_diverged = true;
}

bool guard_has_diverged(const struct archive *a)
{
	return a->guard != NULL && a->guard->has_diverged;
}
