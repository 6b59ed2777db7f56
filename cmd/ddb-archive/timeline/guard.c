#include "timeline/guard.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/locate.h"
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

	/* These belong to the thread that stores a heartbeat. */
	struct archive view;
	struct owner owner;

	pthread_mutex_t lock; /* guards what follows */
	pthread_cond_t has_ended;
	uint64_t begun, ended;   /* attempts to store a heartbeat */
	enum repo_result result; /* of the last one that has ended */
	char *why;
	uint64_t series, deletes_until_ms;
	char **allowed;
	size_t allowed_n;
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

/* Is called with the lock, and releases it meanwhile. */
static void beat(struct guard *g, struct archive *a, struct heartbeat_listing *old)
{
	uint64_t begun_ms = clock_ms();
	enum repo_result r;

	g->begun++;
	pthread_mutex_unlock(&g->lock);
	g->owner.interval_ms = guard_interval_ms(a);
	r = guard_is_stopped(a) ? owner_check_stopped(a) : owner_beat(a, &g->owner);
	pthread_mutex_lock(&g->lock);
	*old = g->owner.old;
	g->ended++;
	g->result = r;
	free(g->why);
	g->why = mem_str(repo_why(a->repo));
	g->series = g->owner.series;
	g->deletes_until_ms = r == REPO_OK ? begun_ms + g->owner.interval_ms / 4 : 0;
	pthread_cond_broadcast(&g->has_ended);
}

/* A put needs a heartbeat that begins after its contents were read.  Other changes need a recent one. */
static enum repo_result await_heartbeat(struct guard *g, struct repo *repo, bool deletes)
{
	struct heartbeat_listing old = { .n = 0 };
	struct archive a = g->view;
	char why[ARCHIVE_WHY_MAX] = "";
	enum repo_result r;
	uint64_t needed, seen;

	a.repo = repo;
	a.why = why;
	pthread_mutex_lock(&g->lock);
	seen = g->ended;
	needed = deletes && clock_ms() < g->deletes_until_ms ? g->ended : g->begun + 1;
	while (g->ended < needed && (g->ended == seen || g->result == REPO_OK))
		if (g->begun == g->ended)
			beat(g, &a, &old);
		else
			pthread_cond_wait(&g->has_ended, &g->lock);
	r = g->result == REPO_OK ? REPO_OK : repo_fail(repo, g->result, "%s", g->why);
	pthread_mutex_unlock(&g->lock);
	if (r == REPO_OK)
		heartbeat_delete_old(&a, &old);
	return r;
}

static bool may_change(struct guard *g, const char *folder)
{
	bool may = strncmp(folder, g->view.id, CLAIM_ID_DIGITS) == 0;

	pthread_mutex_lock(&g->lock);
	for (size_t i = 0; i < g->allowed_n && !may; i++)
		may = strncmp(folder, g->allowed[i], CLAIM_ID_DIGITS) == 0;
	pthread_mutex_unlock(&g->lock);
	return may;
}

static enum repo_result on_change(void *arg, struct repo *repo, const char *name, bool deletes)
{
	struct guard *g = arg;
	struct bytes inside;

	if (strspn(name, "0123456789abcdef") != CLAIM_ID_DIGITS || name[CLAIM_ID_DIGITS] != '/')
		return REPO_OK;
	inside = bytes_str(name + CLAIM_ID_DIGITS + 1);
	if (bytes_starts(inside, BYTES_LIT(ARCHIVE_OWNER)) || bytes_is(inside, ARCHIVE_FENCE))
		return REPO_OK; /* these decide who the owner is */
	if (!may_change(g, name))
		return repo_fail(repo, REPO_REFUSED, "this cluster only reads the archive %.*s", CLAIM_ID_DIGITS, name);
	return g->has_heartbeats ? await_heartbeat(g, repo, deletes) : REPO_OK;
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
	struct guard *g = mem_new(sizeof *g);

	a->guard = g;
	g->has_heartbeats = !is_part_of_home(a);
	g->has_reached = job_is_child();
	g->view = *a;
	g->view.link = g->has_heartbeats ? rpc_open(a->home, &a->cluster) : NULL;
	pthread_mutex_init(&g->lock, NULL);
	pthread_cond_init(&g->has_ended, NULL);
	repo_set_guard(a->repo, on_change, g);
}

void guard_close(struct archive *a)
{
	struct guard *g = a->guard;

	if (g == NULL)
		return;
	rpc_close(g->view.link);
	pthread_mutex_destroy(&g->lock);
	pthread_cond_destroy(&g->has_ended);
	for (size_t i = 0; i < g->allowed_n; i++)
		free(g->allowed[i]);
	free(g->allowed);
	free(g->why);
	free(g);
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

uint64_t guard_series(const struct archive *a)
{
	uint64_t series;

	pthread_mutex_lock(&a->guard->lock);
	series = a->guard->series;
	pthread_mutex_unlock(&a->guard->lock);
	return series;
}

int guard_beat(const struct archive *a)
{
	enum repo_result r = guard_has_heartbeats(a) ? await_heartbeat(a->guard, a->repo, false) : REPO_OK;

	return r == REPO_OK ? 0 : archive_failed(a, "heartbeat", r);
}

void guard_allow(const struct archive *a, const char *folder)
{
	struct guard *g = a->guard;

	if (g == NULL || may_change(g, folder))
		return;
	pthread_mutex_lock(&g->lock);
	MEM_PUSH(g->allowed, g->allowed_n, mem_str(folder));
	pthread_mutex_unlock(&g->lock);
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
