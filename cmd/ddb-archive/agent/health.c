#include "agent/health.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/diskfree.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/trouble.h"
#include "run/cron.h"
#include "run/sentinel.h"

#define PIPE "DDB_ARCHIVE_HEALTH" /* its descriptor, in the environment */
#define PROBE_MS 3000             /* between probes */
#define ROOM_BYTES_MIN (1u << 20)

struct note { /* less than PIPE_BUF, so those of several processes do not mix */
	char news;
	char why[511];
};

struct health {
	const struct archive *a;
	struct jobs *jobs;
	struct net_peer *autoadmin;
	uv_timer_t timer;
	int pipe[2];
	struct trouble trouble;
	struct note last;         /* the newest failure: the probe's, if that has failed */
	struct note round;        /* the last one of push --follow */
	bool doubted, unwritable; /* doubted: no probe has ended since a failure */
	uint64_t probe_at, failing_until;
	struct trouble loss; /* has another source, so that both make events */
	char *state;         /* that source: the directory of the notice */
	uint64_t lost_at;    /* of mark.h */
};

void health_note(enum health_news news, const char *why)
{
	const char *fd = getenv(PIPE);
	struct note n = { .news = (char)news };

	snprintf(n.why, sizeof n.why, "%s", why);
	if (fd != NULL && write(atoi(fd), &n, sizeof n) < 0)
		log_debug("the agent is not told: %m");
}

static void take(struct health *h, const struct note *n, uint64_t now)
{
	if (n->news == HEALTH_STALLED || n->news == HEALTH_FOLLOWS) {
		h->round = *n;
		return;
	}
	if (n->news == HEALTH_FAILED) {
		h->doubted = true;
		if (!h->unwritable)
			h->last = *n;
		return;
	}
	if (n->news == HEALTH_UNWRITABLE) {
		h->last = *n;
		h->failing_until = 0;
	} else if (h->doubted && !h->unwritable) {
		h->failing_until = now + HEALTH_QUIET_MS;
	}
	h->unwritable = n->news == HEALTH_UNWRITABLE;
	h->doubted = false;
}

/* A directory that is missing is made by the first write. */
static bool looks_unwritable(const char *dir)
{
	char *inside = mem_fmt("%s/.", dir);
	struct diskfree room;
	bool bad = access(inside, W_OK) != 0 ? errno != ENOENT : diskfree_of(dir, &room) && room.free < ROOM_BYTES_MIN;

	free(inside);
	return bad;
}

static void tell(struct health *h, uint64_t now)
{
	const struct note *n = h->unwritable || now < h->failing_until ? &h->last
	                       : h->round.news == HEALTH_STALLED       ? &h->round
	                                                               : NULL;
	char *source, *text = NULL;

	if (n != NULL) {
		source = trouble_source(h->a->home);
		text = mem_fmt("the archive %s %s, so backups and point-in-time recovery fall behind: %.*s; "
		               "`ddb-archive probe` tries it",
		               h->unwritable ? "cannot be written from" : "fails for", source, (int)sizeof n->why,
		               n->why);
		free(source);
	}
	trouble_tell(&h->trouble, h->autoadmin, text);
	free(text);
}

/*
 * A bucket is always followed, and the follower looks.  A snapshot that was under way may lack its first parts, so the
 * tables are mended.
 */
static void look_for_loss(struct health *h)
{
	char id[JOB_STATE_ID_MAX], *text;
	uint64_t before = h->lost_at;

	if (h->a->dir != NULL)
		sentinel_check(h->a, id);
	h->lost_at = sentinel_lost_at(h->a);
	if (h->lost_at > 0 && h->lost_at != before)
		job_start(h->jobs, (const char *const[]){ "mend", NULL });
	text = h->lost_at > 0 ? sentinel_notice(h->a, h->lost_at) : NULL;
	trouble_tell(&h->loss, h->autoadmin, text);
	free(text);
}

static void on_tick(uv_timer_t *t)
{
	struct health *h = t->data;
	uint64_t now = clock_ms();
	struct note n;

	while (read(h->pipe[0], &n, sizeof n) == sizeof n)
		take(h, &n, now);
	if (now >= h->probe_at && (h->doubted || h->unwritable || (h->a->dir != NULL && looks_unwritable(h->a->dir)))) {
		job_start(h->jobs, (const char *const[]){ "probe", "--for-agent", NULL });
		h->probe_at = now + PROBE_MS;
	}
	look_for_loss(h);
	tell(h, now);
}

struct health *health_open(uv_loop_t *loop, const struct archive *a, struct jobs *jobs, struct net_peer *autoadmin)
{
	struct health *h = mem_new(sizeof *h);
	char fd[16];

	*h = (struct health){
		.a = a,
		.jobs = jobs,
		.autoadmin = autoadmin,
		.trouble = { .kind = "archive", .home = a->home },
	};
	if (pipe2(h->pipe, O_NONBLOCK | O_CLOEXEC) != 0) {
		log_err("pipe: %m");
		free(h);
		return NULL;
	}
	h->state = mem_fmt("%s/" CRON_DIR, a->home);
	h->loss = (struct trouble){ .kind = "archive", .home = h->state };
	fcntl(h->pipe[1], F_SETFD, 0); /* jobs inherit it */
	snprintf(fd, sizeof fd, "%d", h->pipe[1]);
	setenv(PIPE, fd, 1);
	uv_timer_init(loop, &h->timer);
	h->timer.data = h;
	uv_timer_start(&h->timer, on_tick, TROUBLE_TELL_MS, TROUBLE_TELL_MS);
	return h;
}

void health_close(struct health *h)
{
	if (h != NULL)
		uv_close((uv_handle_t *)&h->timer, NULL);
}

void health_free(struct health *h)
{
	if (h == NULL)
		return;
	unsetenv(PIPE);
	close(h->pipe[0]);
	close(h->pipe[1]);
	free(h->state);
	free(h);
}
