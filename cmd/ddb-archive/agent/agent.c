/* The agent's startup, shutdown and timers. */
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "access/access_msg.h"
#include "agent/agent_impl.h"
#include "agent/health.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "calls/rpc_admin.h"
#include "folder/folder.h"
#include "home/home.h"
#include "home/home_rescue.h"
#include "push/census.h"
#include "settings/copy/settings_copy.h"
#include "timeline/timeline.h"

#define POLL_MS 2000 /* between polls for the tables to archive or to fill */
#define FIRST_POLL_MS 200
#define CENSUS_MS 10000
#define ANSWER_MS 5000
#define PRUNE_MS 3600000   /* between runs of prune */
#define JOB_RETRY_MS 1000  /* after a job's first failure */
#define REPO_RETRY_MS 2000 /* short, because a client is waiting */
#define REQUEST_THREADS 64 /* many, because only requests that wait at the same time share a commit */
#define END_POLL_MS 5
/* Jobs are killed this long after SIGTERM.  One that defers that signal ends by itself a second earlier. */
#define KILL_MS (JOB_GRACE_S * 1000 + 1000)
#define END_MS 500 /* then the agent ends without the threads that still wait for the repository */

/* --- timers ------------------------------------------------------------------------------------------------------- */

void agent_ask(struct agent *g, struct admin_request request,
               void (*done)(void *g, enum result result, const struct msg_admin_done *m))
{
	rpc_admin_send(&(struct rpc_admin_async){ g->autoadmin, request, .deadline_ms = clock_ms() + ANSWER_MS }, done,
	               g);
}

/* After a rescue or a fork.  Each job is repeated until it succeeds, and then notes that it has. */
static void adopt_predecessor(struct agent *g)
{
	char id[sizeof g->a.id + 1];

	if (!g->has_adopted && home_read_line(g->a.home, HOME_RESCUE_PREDECESSOR, id, sizeof id))
		job_start(g->jobs, (const char *const[]){ "adopt", "--rescued", "--cluster", id, NULL });
	if (!g->has_adopted && !home_timeline_is_first(&g->a.cluster, g->a.id))
		job_start(g->jobs, (const char *const[]){ "adopt", "--forked", NULL });
	g->has_adopted = true;
}

static void take_census(struct pool_task *t, struct archive *a)
{
	(void)t;
	log_mute(true); /* the health check reports a repository that fails */
	census_run(a);
	log_mute(false);
}

static void on_census_done(struct pool_task *t)
{
	((struct agent_census *)t)->due_ms = clock_ms() + CENSUS_MS;
}

/* The archive must learn of dropped tables even if no round runs. */
static void start_census(struct agent *g)
{
	if (clock_ms() < g->census.due_ms || g->stopped_ms > 0)
		return;
	g->census = (struct agent_census){ { .work = take_census, .done = on_census_done }, UINT64_MAX };
	pool_submit(g->pool[AGENT_REQUESTS], &g->census.task);
}

static void on_table_list(void *arg, enum result result, const struct msg_admin_done *m)
{
	static const char *const follow[] = { "push", "--follow", NULL };
	struct agent *g = arg;
	bool recovery = g->a.archives_all || g->has_keys;
	struct agent_closed *closed = NULL;
	size_t n = 0;

	if (result != RESULT_OK)
		return;
	adopt_predecessor(g);
	agent_resume_jobs(g);
	for (struct msg_listed_table t = { .next = m->body }; admin_archived_answer(t.next, &t);) {
		if (t.restoring)
			MEM_PUSH(closed, n, (struct agent_closed){ t.id, t.name });
		recovery |= !t.restoring;
	}
	agent_queue_restores(g, closed, n);
	free(closed);
	if (recovery)
		job_start(g->jobs, follow);
	else
		job_end(g->jobs, follow);
	if (!recovery)
		start_census(g);
	health_set_following(g->health, recovery);
}

static void start_prune(struct agent *g)
{
	char *most = mem_fmt("%" PRIu64, g->max_bytes);

	g->prune_ms = clock_ms() + PRUNE_MS;
	if (g->max_bytes > 0)
		job_start(g->jobs, (const char *const[]){ "prune", "--quiet", "--max-bytes", most, NULL });
	else
		job_start(g->jobs, (const char *const[]){ "prune", "--quiet", NULL });
	free(most);
}

static void on_keys(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct agent *g = arg;
	struct msg_access_page page;

	if (result == RESULT_OK && access_msg_get_page(m->body, &page) && page.version != 0)
		g->has_keys = true;
}

static void on_poll(uv_timer_t *t)
{
	struct agent *g = t->data;

	if (timeline_has_changed(&g->a)) {
		log_info("the cluster has a new timeline; the agent exits, to be restarted on that timeline");
		uv_timer_stop(t);
		raise(SIGTERM);
		return;
	}
	if (clock_ms() >= g->prune_ms)
		start_prune(g);
	agent_keys_count(g);
	agent_attend_jobs(g);
	if (!g->has_keys)
		agent_ask(g, admin_access_read(&(struct msg_access_read){ 0 }), on_keys);
	agent_ask(g, admin_archived(bytes_str(g->host), BYTES_NONE), on_table_list);
}

static bool is_polling(const struct agent *g)
{
	return g->stopped_ms == 0 && uv_is_active((const uv_handle_t *)&g->timer);
}

void agent_poll_now(struct agent *g)
{
	if (is_polling(g))
		uv_timer_start(&g->timer, on_poll, 0, POLL_MS);
}

/* --- startup and shutdown ----------------------------------------------------------------------------------------- */

static bool is_idle(const struct agent *g)
{
	for (size_t i = 0; i < AGENT_POOLS; i++)
		if (!pool_is_idle(g->pool[i]))
			return false;
	return g->requests == 0;
}

/* A job may wait for a partition that has no leader or for a bucket that hangs.  It must not outlive the cluster. */
static void on_end(uv_timer_t *t)
{
	struct agent *g = t->data;

	if (clock_ms() >= g->stopped_ms + KILL_MS)
		job_kill_all(g->jobs);
	if (job_all_ended(g->jobs) && (is_idle(g) || clock_ms() >= g->stopped_ms + END_MS)) {
		uv_timer_stop(t);
		daemon_end(&g->d, DDB_EXIT_DONE);
	}
}

static void drain(void *arg)
{
	struct agent *g = arg;

	health_stop(g->health);
	job_stop_all(g->jobs);
	g->stopped_ms = clock_ms();
	uv_timer_start(&g->timer, on_end, 0, END_POLL_MS);
}

static void describe_archive(const struct agent *g, const struct cluster *c, struct buf *out)
{
	cluster_print(&(struct cluster){ .archive = c->archive }, out);
	buf_u8(out, home_has(g->d.home, SETTINGS_COPY_DIR SETTINGS_COPY_BUCKET_KEY));
}

/* All that the agent knows belongs to one repository.  So it ends, and whoever runs it starts it again. */
static void on_cluster_file(void *arg)
{
	struct agent *g = arg;
	struct buf now = { 0 };

	describe_archive(g, &g->file.now, &now);
	if (g->archive.n > 0 && !bytes_eq(buf_view(&now), buf_view(&g->archive)) &&
	    home_has(g->d.home, SETTINGS_COPY_DOCUMENT) && is_polling(g)) {
		log_info("the cluster's archive has changed; the agent exits, to be restarted with the new archive");
		buf_clear(&g->archive);
		raise(SIGTERM);
	}
	buf_fini(&now);
}

static bool open_pools(struct agent *g)
{
	static const size_t threads[AGENT_POOLS] = {
		[AGENT_REQUESTS] = REQUEST_THREADS,
		[AGENT_LISTINGS] = 1,
	};

	for (size_t i = 0; i < AGENT_POOLS; i++)
		if ((g->pool[i] = pool_open(&g->d.loop, &g->a, threads[i])) == NULL)
			return false;
	return true;
}

static void print_agent_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct agent *g = arg;

	health_print_metrics(g->health, out, state);
	verifier_print_metrics(g->verifier, out);
	agent_keys_print_metrics(g, out, state);
}

static int serve(struct agent *g, const struct archive_options *o)
{
	char *addr = daemon_addr(&g->d, CLUSTER_ARCHIVE);
	struct net_server *s = net_listen(g->d.net, addr, agent_handle, g);
	int code;

	g->autoadmin = daemon_dial(&g->d, &g->d.cluster.autoadmin, NET_AUTOADMIN);
	free(addr);
	if (s == NULL || g->autoadmin == NULL)
		return DDB_EXIT_USAGE;
	job_notice_host(&g->a, g->host);
	archive_args(&g->a, o, g->options);
	g->jobs = job_list_new(&g->d.loop, &(struct job_options){ SPAWN_SELF, g->options, g->at_once, JOB_RETRY_MS });
	uv_timer_init(&g->d.loop, &g->timer);
	g->timer.data = g;
	g->prune_ms = clock_ms() + PRUNE_MS;
	uv_timer_start(&g->timer, on_poll, FIRST_POLL_MS, POLL_MS);
	folder_load_pages(&g->a);
	if (!open_pools(g))
		return DDB_EXIT_IO;
	g->verifier = verifier_new(
		&(struct verifier_options){ &g->a, g->jobs, g->pool[AGENT_REQUESTS], g->autoadmin, &g->d.settings });
	g->health = health_open(&g->d.loop, &g->a, g->jobs, g->pool[AGENT_REQUESTS], g->autoadmin, g->verifier);
	if (g->health == NULL)
		return DDB_EXIT_IO;
	net_on_metrics(g->d.net, print_agent_metrics, g);
	if (!cluster_watch_open(&g->file, &g->d.loop, g->d.home, on_cluster_file, g))
		return DDB_EXIT_USAGE;
	if (o->repo == NULL)
		describe_archive(g, &g->d.cluster, &g->archive);
	on_cluster_file(g);
	daemon_ready(&g->d);
	code = daemon_run(&g->d, drain, g);
	folder_save_pages(&g->a);
	if (!is_idle(g)) { /* a thread cannot be interrupted, and still uses what would be freed */
		net_unlisten(s);
		log_queue_exit(code);
	}
	cluster_watch_close(&g->file);
	buf_fini(&g->archive);
	return code;
}

static int open_and_serve(struct agent *g, const struct archive_options *wanted)
{
	struct archive_options o = *wanted;
	int code;

	o.home = g->d.home;
	o.retry_ms = REPO_RETRY_MS;
	code = timeline_open(&g->a, &o);
	g->a.is_urgent = true;
	daemon_limit_log(&g->d); /* archive_open has set the level of a command */
	if (code == 0)
		code = serve(g, &o);
	if (g->jobs != NULL)
		uv_close((uv_handle_t *)&g->timer, NULL);
	for (size_t i = 0; i < AGENT_POOLS; i++)
		pool_close(g->pool[i]);
	health_close(g->health);
	timeline_close(&g->a);
	return code;
}

int agent_run(const struct agent_options *o)
{
	struct agent *g = mem_new(sizeof *g);
	int code;

	g->d = o->daemon;
	code = daemon_open(&g->d, "ddb-archive", NET_TOOL, NULL);
	g->at_once = settings_state_number(&g->d.settings, SETTING_ARCHIVE_JOBS);
	g->max_bytes = settings_state_number(&g->d.settings, SETTING_ARCHIVE_BYTES);
	if (code == 0)
		code = open_and_serve(g, &o->archive);
	daemon_close(&g->d);
	health_free(g->health);
	verifier_free(g->verifier);
	for (size_t i = 0; i < AGENT_KINDS; i++)
		listing_fini(&g->listing[i]);
	job_list_free(g->jobs);
	for (size_t i = 0; g->options[i] != NULL; i++)
		free(g->options[i]);
	free(g);
	return code;
}
