#include "job.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <unistd.h>

#include "exit.h"
#include "log.h"
#include "mem.h"

#define AGAIN_MS 1000                            /* doubled each time, */
#define AGAIN_MS_MAX 60000                       /* up to that */
#define LEADER "DDB_ARCHIVE_LEADER"              /* the pid of who starts jobs, in their environment */

struct job {
	struct jobs *all;
	char *args[JOB_ARGS_MAX + 1];            /* owned */
	uv_process_t process;
	uv_timer_t again;
	uint64_t again_ms;
	bool running, wanted;
	int code;                                /* how it ended; -1: by a signal */
	TAILQ_ENTRY(job) next;
};

struct jobs {
	uv_loop_t *loop;
	char *program;
	char *const *options;
	TAILQ_HEAD(, job) list;
	bool stopping;
};

struct jobs *job_list_new(uv_loop_t *loop, char *const *options)
{
	struct jobs *j = mem_new(sizeof *j);

	j->loop = loop;
	j->options = options;
	j->program = realpath("/proc/self/exe", NULL);
	if (j->program == NULL)
		abort();
	TAILQ_INIT(&j->list);
	job_lead();
	return j;
}

/* --- one job ------------------------------------------------------------------------------------------------------ */

static bool is_same(const struct job *job, const char *const *args)
{
	size_t i = 0;

	while (args[i] != NULL && job->args[i] != NULL && strcmp(args[i], job->args[i]) == 0)
		i++;
	return args[i] == NULL && job->args[i] == NULL;
}

static struct job *find(struct jobs *j, const char *const *args)
{
	struct job *job;

	TAILQ_FOREACH(job, &j->list, next)
		if (is_same(job, args))
			return job;
	return NULL;
}

static void on_closed(uv_handle_t *h)
{
	struct job *job = h->data;

	for (size_t i = 0; job->args[i] != NULL; i++)
		free(job->args[i]);
	free(job);
}

static void forget(struct job *job)
{
	TAILQ_REMOVE(&job->all->list, job, next);
	uv_close((uv_handle_t *)&job->again, on_closed);
}

static void start(struct job *job);

static void on_again(uv_timer_t *t)
{
	start(t->data);
}

static void later(struct job *job)
{
	uv_timer_start(&job->again, on_again, job->again_ms, 0);
	job->again_ms = job->again_ms * 2 < AGAIN_MS_MAX ? job->again_ms * 2 : AGAIN_MS_MAX;
}

/* Would the same job fail in the same way?  Its last line in the log says why. */
static bool is_final(int code)
{
	return code == DDB_EXIT_DONE || code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_USAGE || code == DDB_EXIT_WINDOW || code == DDB_EXIT_LINES;
}

static void on_gone(uv_handle_t *h)
{
	struct job *job = h->data;
	const char *meaning = exit_meaning(job->code);

	job->running = false;
	if (!job->all->stopping && job->wanted && !is_final(job->code)) {
		later(job);
		return;
	}
	if (!job->all->stopping && job->code > DDB_EXIT_DONE)
		log_warn("%s %s ended with code %d (%s)", job->args[0], job->args[1] != NULL ? job->args[1] : "", job->code,
			 meaning != NULL ? meaning : "?");
	forget(job);
}

static void on_exit_of(uv_process_t *p, int64_t code, int signal)
{
	((struct job *)p->data)->code = signal == 0 ? (int)code : -1;
	uv_close((uv_handle_t *)p, on_gone);
}

static void start(struct job *job)
{
	struct jobs *j = job->all;
	uv_stdio_container_t io[3] = { { .flags = UV_IGNORE }, { .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO },
				       { .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO } };
	char *args[2 * JOB_ARGS_MAX + 16];
	size_t n = 0;
	uv_process_options_t o = { .exit_cb = on_exit_of, .file = j->program, .args = args, .stdio = io, .stdio_count = 3 };
	int r;

	args[n++] = j->program;
	args[n++] = job->args[0];
	for (size_t i = 0; j->options[i] != NULL && n + JOB_ARGS_MAX < sizeof args / sizeof *args; i++)
		args[n++] = j->options[i];
	for (size_t i = 1; job->args[i] != NULL; i++)
		args[n++] = job->args[i];
	args[n] = NULL;
	job->process.data = job;
	r = uv_spawn(j->loop, &job->process, &o);
	if (r != 0) {
		log_err("%s: %s", job->args[0], uv_strerror(r));
		job->code = -1;
		uv_close((uv_handle_t *)&job->process, on_gone);
	}
	job->running = true;
}

/* --- all of them -------------------------------------------------------------------------------------------------- */

void job_start(struct jobs *j, const char *const *args)
{
	struct job *job;

	if (j->stopping || find(j, args) != NULL)
		return;
	job = mem_new(sizeof *job);
	job->all = j;
	job->wanted = true;
	job->again_ms = AGAIN_MS;
	for (size_t i = 0; args[i] != NULL && i < JOB_ARGS_MAX; i++)
		job->args[i] = mem_str(args[i]);
	uv_timer_init(j->loop, &job->again);
	job->again.data = job;
	TAILQ_INSERT_TAIL(&j->list, job, next);
	start(job);
}

static void end(struct job *job)
{
	job->wanted = false;
	if (job->running)
		uv_process_kill(&job->process, SIGTERM);
	else
		forget(job);
}

void job_end(struct jobs *j, const char *const *args)
{
	struct job *job = find(j, args);

	if (job != NULL && job->wanted)
		end(job);
}

void job_stop(struct jobs *j)
{
	struct job *job, *next;

	j->stopping = true;
	for (job = TAILQ_FIRST(&j->list); job != NULL; job = next) {
		next = TAILQ_NEXT(job, next);
		end(job);
	}
}

bool job_over(const struct jobs *j)
{
	return TAILQ_EMPTY(&j->list);
}

void job_list_free(struct jobs *j)
{
	if (j == NULL)
		return;
	free(j->program);
	free(j);
}

void job_lead(void)
{
	char pid[16];

	snprintf(pid, sizeof pid, "%d", (int)getpid());
	setenv(LEADER, pid, 1);
}

bool job_is_one(void)
{
	return getenv(LEADER) != NULL;
}

void job_follow(void)
{
	const char *leader = getenv(LEADER);

	if (leader == NULL)
		return;
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != (pid_t)atoi(leader))
		exit(DDB_EXIT_INCOMPLETE);
}
