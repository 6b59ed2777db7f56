#include "agent/health.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "format/health_pipe.h"
#include "os/diskfree.h"
#include "proto/process_state.h"
#include "run/cron.h"
#include "folder/folder.h"
#include "folder/last_commit.h"
#include "settings/settings_archive.h"
#include "timeline/guard.h"
#include "timeline/timeline.h"

#define PROBE_MS 3000 /* between probes */
#define ROOM_BYTES_MIN (1u << 20)

struct health {
	struct pool_task look; /* at the directory; must be the first field */
	struct pool *pool;
	bool looks;     /* that task is under way, */
	bool looks_bad; /* and owns these two */
	struct diskfree seen;
	uint64_t free_bytes; /* at the last look */
	struct metrics_gauge disk_low;
	struct archive *a;
	struct jobs *jobs;
	struct net_peer *autoadmin;
	uv_timer_t timer;
	struct health_pipe pipe;
	struct trouble trouble;
	struct health_pipe_message last;  /* the newest failure; that of the probe takes precedence */
	struct health_pipe_message round; /* the last message of push --follow */
	struct health_pipe_message ahead; /* and its last one about clocks */
	bool doubted, unwritable;         /* doubted: no probe has ended since the last failure */
	uint64_t probe_at, failing_until;
	struct trouble loss; /* has its own source, so that each trouble makes an event */
	uint64_t lost_at;    /* from last_commit_lost_at */
	struct verifier *verifier;
	bool follows;      /* push --follow should run */
	unsigned still_ms; /* since its last progress; counted in ticks, so a host that hangs as a whole adds nothing */
};

static void apply_message(struct health *h, const struct health_pipe_message *n, uint64_t now)
{
	switch ((enum health_pipe_event)n->event) {
	case HEALTH_PIPE_PROGRESS:
		h->still_ms = 0;
		break;
	case HEALTH_PIPE_STALLED:
		h->round = *n;
		break;
	case HEALTH_PIPE_AHEAD:
		h->ahead = *n;
		break;
	case HEALTH_PIPE_DAMAGE:
		verifier_hurry(h->verifier);
		break;
	case HEALTH_PIPE_FAILED:
		h->doubted = true;
		if (!h->unwritable)
			h->last = *n;
		break;
	case HEALTH_PIPE_UNWRITABLE:
		h->last = *n;
		h->failing_until = 0;
		h->unwritable = true;
		h->doubted = false;
		break;
	case HEALTH_PIPE_WRITABLE:
		if (h->doubted && !h->unwritable)
			h->failing_until = now + HEALTH_QUIET_MS;
		h->unwritable = h->doubted = false;
		break;
	}
}

/* A missing directory is fine: the first write creates it. */
static bool looks_unwritable(const char *dir, struct diskfree *room)
{
	char *inside = mem_fmt("%s/.", dir);
	bool bad = access(inside, W_OK) != 0 ? errno != ENOENT : diskfree_of(dir, room) && room->free < ROOM_BYTES_MIN;

	free(inside);
	return bad;
}

static void report_trouble(struct health *h, uint64_t now)
{
	static const struct health_pipe_message still = {
		.why = "`ddb-archive push --follow` makes no progress: it hangs, or waits for the repository or the "
		       "nodes",
	};
	const struct health_pipe_message *n = h->unwritable || now < h->failing_until ? &h->last
	                                      : h->round.why[0] != '\0'               ? &h->round
	                                      : h->still_ms >= HEALTH_PIPE_STILL_MS   ? &still
	                                                                              : NULL;
	char *source, *text = NULL;

	if (n != NULL) {
		source = trouble_source(h->a->home);
		text = mem_fmt("the archive %s %s, so backups and point-in-time recovery fall behind: %.*s; run "
		               "`ddb-archive probe` for details",
		               h->unwritable ? "cannot be written from" : "fails for", source, (int)sizeof n->why,
		               n->why);
		free(source);
	} else if (h->ahead.why[0] != '\0') {
		text = mem_fmt("%.*s", (int)sizeof h->ahead.why, h->ahead.why);
	}
	trouble_tell(&h->trouble, h->autoadmin, text);
	free(text);
}

static void start_probe(struct health *h)
{
	if (clock_ms() < h->probe_at)
		return;
	job_start(h->jobs, (const char *const[]){ "probe", "--for-agent", NULL });
	h->probe_at = clock_ms() + PROBE_MS;
}

/* Emptying a bucket takes time, so objects may still vanish after the manifest. */
static void report_loss(struct health *h)
{
	uint64_t before = h->lost_at;
	char *text;

	h->lost_at = last_commit_lost_at(h->a);
	if (h->lost_at > before)
		verifier_hurry(h->verifier);
	text = h->lost_at > 0 ? last_commit_notice(h->a, h->lost_at) : NULL;
	trouble_tell(&h->loss, h->autoadmin, text);
	free(text);
}

/* Outside the home, a job notices when the archive has vanished. */
static void look_at_directory(struct pool_task *t, struct archive *a)
{
	struct health *h = (struct health *)t;

	fault_hit("agent.look");
	h->looks_bad = looks_unwritable(a->dir, &h->seen);
	if (!guard_has_heartbeats(a))
		folder_try_refresh(a);
}

static void on_looked(struct pool_task *t)
{
	struct health *h = (struct health *)t;

	h->looks = false;
	h->free_bytes = h->seen.free;
	metrics_set(&h->disk_low, diskfree_is_low(&h->seen, h->disk_low.v != 0));
	if (h->looks_bad)
		start_probe(h);
}

void health_print_metrics(struct health *h, struct buf *out, struct process_state *state)
{
	const struct metrics_row low = METRICS_GAUGE("ddb_archive_disk_low", NULL,
	                                             "1: the disk of the archive's directory is low on space",
	                                             &h->disk_low);

	metrics_print(&low, 1, out);
	state->m.disk_free_bytes = h->free_bytes;
	state->m.disk_low = h->disk_low.v != 0 ? bytes_str(h->a->dir) : BYTES_NONE;
}

static void keep_alive(struct health *h)
{
	if (guard_has_heartbeats(h->a))
		job_start(h->jobs, (const char *const[]){ "probe", "--keep-alive", NULL });
}

void health_set_following(struct health *h, bool follows)
{
	h->follows = follows;
	if (follows)
		return;
	h->ahead.why[0] = '\0';
	settings_archive_note_reach(h->a->home, 0);
}

static void on_tick(uv_timer_t *t)
{
	struct health *h = t->data;
	uint64_t now = clock_ms();
	struct health_pipe_message n;

	h->still_ms = h->follows ? h->still_ms + TROUBLE_TELL_MS : 0;
	while (health_pipe_receive(&h->pipe, &n))
		apply_message(h, &n, now);
	if (h->doubted || h->unwritable)
		start_probe(h);
	if (h->a->dir != NULL && !h->looks) {
		h->looks = true;
		pool_submit(h->pool, &h->look);
	}
	keep_alive(h);
	report_loss(h);
	verifier_tick(h->verifier);
	if (!timeline_has_changed(h->a)) /* else all jobs fail, and the agent is about to start anew */
		report_trouble(h, now);
}

struct health *health_open(uv_loop_t *loop, struct archive *a, struct jobs *jobs, struct pool *pool,
                           struct net_peer *autoadmin, struct verifier *verifier)
{
	struct health *h = mem_new(sizeof *h);

	*h = (struct health){
		.look = { .work = look_at_directory, .done = on_looked },
		.pool = pool,
		.a = a,
		.jobs = jobs,
		.autoadmin = autoadmin,
		.verifier = verifier,
		.trouble = { .kind = "archive", .home = a->home },
		.loss = { .kind = "archive",
		          .home = a->home,
		          .process = "the vanished archive",
		          .cause = TROUBLE_LOSS },
	};
	if (!health_pipe_open(&h->pipe)) {
		free(h);
		return NULL;
	}
	settings_archive_note_directory(a->home, 0, 0);
	uv_timer_init(loop, &h->timer);
	h->timer.data = h;
	uv_timer_start(&h->timer, on_tick, TROUBLE_TELL_MS, TROUBLE_TELL_MS);
	keep_alive(h);
	return h;
}

void health_stop(struct health *h)
{
	uv_timer_stop(&h->timer);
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
	health_pipe_close(&h->pipe);
	free(h);
}
