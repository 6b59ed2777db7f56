#include "run/job.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/time.h>
#include <sys/queue.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"

#define AGAIN_FACTOR_MAX 60 /* the pause doubles, up to this multiple of the first one */
#define OPTIONS_MAX 24
#define PARENT_VARIABLE "DDB_ARCHIVE_LEADER" /* the parent's pid, in the environment of its jobs */

struct job {
	struct jobs *all;
	char *args[JOB_ARGS_MAX + 1]; /* owned */
	enum job_queue queue;         /* JOB_QUEUES: none */
	struct bytes table;           /* owned */
	uv_process_t process;
	uv_timer_t again;
	enum { WAITING, RUNNING, RESTING } state; /* RESTING: in the pause before a retry */
	bool wanted;
	bool needs_time, fixing; /* it is still to run with --fix-time; it does so now */
	int code, signal;        /* how it ended; code -1: by a signal */
	unsigned attempts, retries, deaths, tries;
	char *give_up; /* the reason; NULL: keep trying */
	TAILQ_ENTRY(job) next;
};

struct jobs {
	uv_loop_t *loop;
	const char *given; /* such as SPAWN_SELF, which outlives a move of the file */
	char *program;     /* its real path, so that ps shows its name */
	char *const *options;
	uint64_t again_ms;
	size_t at_once, running[JOB_QUEUES + 1], fixing[JOB_QUEUES + 1];
	TAILQ_HEAD(, job) list; /* oldest first */
	bool stopping;
};

struct jobs *job_list_new(uv_loop_t *loop, const struct job_options *o)
{
	struct jobs *j = mem_new(sizeof *j);

	j->loop = loop;
	j->options = o->options;
	j->at_once = o->at_once;
	j->again_ms = o->again_ms;
	j->given = o->program;
	j->program = realpath(o->program, NULL);
	if (j->program == NULL)
		j->program = mem_str(o->program);
	TAILQ_INIT(&j->list);
	job_become_parent();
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

static struct job *find_job(struct jobs *j, const char *const *args)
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
	free((void *)job->table.p);
	free(job->give_up);
	free(job);
}

static void remove_job(struct job *job)
{
	TAILQ_REMOVE(&job->all->list, job, next);
	uv_close((uv_handle_t *)&job->again, on_closed);
}

static void start_due(struct jobs *j);

static void on_retry(uv_timer_t *t)
{
	struct job *job = t->data;

	job->state = WAITING;
	start_due(job->all);
}

static void schedule_retry(struct job *job)
{
	uint64_t first_ms = job->all->again_ms;

	job->state = RESTING;
	uv_timer_start(&job->again, on_retry, wait_backoff(first_ms, first_ms * AGAIN_FACTOR_MAX, job->retries++), 0);
}

/* Would a retry end in the same way?  The job's last line in the log has the reason. */
static bool is_final(int code)
{
	return code == DDB_EXIT_DONE || code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_USAGE ||
	       code == DDB_EXIT_WINDOW || code == DDB_EXIT_LINES;
}

/* Count a failed attempt.  Returns the reason to give up, which the caller frees, or NULL. */
static char *count_failure(struct job *job)
{
	const char *meaning = job->code < 0 ? strsignal(job->signal) : exit_meaning(job->code);
	bool passing = job->code == DDB_EXIT_UNAVAILABLE || job->code == DDB_EXIT_REFUSED ||
	               job->code == DDB_EXIT_INCOMPLETE;

	if (job->queue == JOB_QUEUES || job->queue == JOB_PUSH || job->code == DDB_EXIT_BUSY)
		return NULL;
	if (passing ? job->queue == JOB_RESTORE || ++job->tries < JOB_TRIES_MAX : ++job->deaths < JOB_CRASHES_MAX)
		return NULL;
	return mem_fmt("ddb-archive has given up after %u attempts (%s); see log/archive.log in the home",
	               job->deaths + job->tries, meaning != NULL ? meaning : "unknown exit code");
}

static size_t *counter_of(const struct job *job)
{
	return job->fixing ? &job->all->fixing[job->queue] : &job->all->running[job->queue];
}

static void on_process_closed(uv_handle_t *h)
{
	struct job *job = h->data;
	struct jobs *j = job->all;
	const char *meaning = exit_meaning(job->code);
	bool fixed = job->fixing && job->code == DDB_EXIT_DONE;

	--*counter_of(job);
	job->fixing = false;
	if (job->wanted && fixed) {
		job->needs_time = false;
		job->state = WAITING;
	} else if (!job->wanted || is_final(job->code)) {
		if (!j->stopping && job->code > DDB_EXIT_DONE)
			log_warn("%s %s ended with code %d (%s)", job->args[0],
			         job->args[1] != NULL ? job->args[1] : "", job->code, meaning != NULL ? meaning : "?");
		remove_job(job);
	} else if (job->give_up == NULL && (job->give_up = count_failure(job)) != NULL) {
		job->state = WAITING;
	} else {
		schedule_retry(job);
	}
	start_due(j);
}

static void on_exit_of(uv_process_t *p, int64_t code, int signal)
{
	struct job *job = p->data;

	job->code = signal == 0 ? (int)code : -1;
	job->signal = signal;
	uv_close((uv_handle_t *)p, on_process_closed);
}

static void spawn_job(struct job *job)
{
	struct jobs *j = job->all;
	uv_stdio_container_t io[3] = { { .flags = UV_IGNORE },
		                       { .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO },
		                       { .flags = UV_INHERIT_FD, .data.fd = STDERR_FILENO } };
	char *args[JOB_ARGS_MAX + OPTIONS_MAX + 4], give_up[] = "--give-up", fix_time[] = "--fix-time";
	size_t n = 0;
	uv_process_options_t o = {
		.exit_cb = on_exit_of,
		.file = access(j->program, X_OK) == 0 ? j->program : j->given,
		.args = args,
		.stdio = io,
		.stdio_count = 3,
	};
	int r;

	args[n++] = j->program;
	args[n++] = job->args[0];
	for (size_t i = 0; i < OPTIONS_MAX && j->options[i] != NULL; i++)
		args[n++] = j->options[i];
	if (job->give_up != NULL)
		args[n++] = give_up, args[n++] = job->give_up;
	else if (job->fixing)
		args[n++] = fix_time;
	for (size_t i = 1; job->args[i] != NULL; i++)
		args[n++] = job->args[i];
	args[n] = NULL;
	job->process.data = job;
	r = uv_spawn(j->loop, &job->process, &o);
	if (r != 0) {
		log_err("%s: cannot start %s: %s", job->args[0], o.file, uv_strerror(r));
		job->code = DDB_EXIT_UNAVAILABLE;
		uv_close((uv_handle_t *)&job->process, on_process_closed);
	}
	job->state = RUNNING;
	job->attempts++;
	++*counter_of(job);
}

/* --- all jobs ----------------------------------------------------------------------------------------------------- */

static bool may_fix_time(const struct jobs *j, const struct job *job)
{
	const struct job *other;

	if (!job->needs_time || job->give_up != NULL || j->fixing[job->queue] == JOB_FIXING_MAX)
		return false;
	TAILQ_FOREACH(other, &j->list, next)
		if (other->fixing && other->queue == job->queue && bytes_eq(other->table, job->table))
			return false;
	return true;
}

static void start_due(struct jobs *j)
{
	struct job *job;

	TAILQ_FOREACH(job, &j->list, next) {
		bool has_turn = job->queue == JOB_QUEUES || j->running[job->queue] < j->at_once;

		if (job->state == WAITING && (has_turn || may_fix_time(j, job))) {
			job->fixing = !has_turn;
			spawn_job(job);
		}
	}
}

void job_enqueue(struct jobs *j, enum job_queue queue, struct bytes table, const char *const *args)
{
	struct job *job;

	if (j->stopping || find_job(j, args) != NULL)
		return;
	job = mem_new(sizeof *job);
	*job = (struct job){ .all = j,
		             .queue = queue,
		             .table = bytes_copy(table),
		             .needs_time = queue == JOB_BACKUP || queue == JOB_EXPORT,
		             .state = WAITING,
		             .wanted = true };
	for (size_t i = 0; i < JOB_ARGS_MAX && args[i] != NULL; i++)
		job->args[i] = mem_str(args[i]);
	uv_timer_init(j->loop, &job->again);
	job->again.data = job;
	TAILQ_INSERT_TAIL(&j->list, job, next);
	start_due(j);
}

void job_start(struct jobs *j, const char *const *args)
{
	job_enqueue(j, JOB_QUEUES, BYTES_NONE, args);
}

void job_hurry(struct jobs *j, const char *const *args)
{
	struct job *job = find_job(j, args);

	if (job == NULL || job->state == RUNNING)
		return;
	uv_timer_stop(&job->again);
	spawn_job(job);
}

static void signal_job(struct job *job, int number)
{
	if (job->state == RUNNING && !uv_is_closing((uv_handle_t *)&job->process))
		uv_process_kill(&job->process, number);
}

static void stop_job(struct job *job)
{
	job->wanted = false;
	if (job->state != RUNNING)
		remove_job(job);
	else
		signal_job(job, SIGTERM);
}

void job_end(struct jobs *j, const char *const *args)
{
	struct job *job = find_job(j, args);

	if (job != NULL && job->wanted)
		stop_job(job);
}

void job_cancel(struct jobs *j, const char *const *args)
{
	struct job *job = find_job(j, args);

	if (job != NULL && job->state == RUNNING)
		job->wanted = false;
	else if (job != NULL)
		remove_job(job);
}

void job_stop_all(struct jobs *j)
{
	struct job *job, *next;

	j->stopping = true;
	for (job = TAILQ_FIRST(&j->list); job != NULL; job = next) {
		next = TAILQ_NEXT(job, next);
		stop_job(job);
	}
}

void job_kill_all(struct jobs *j)
{
	struct job *job;

	TAILQ_FOREACH(job, &j->list, next)
		signal_job(job, SIGKILL);
}

void job_clear(struct jobs *j, enum job_queue queue)
{
	struct job *job, *next;

	for (job = TAILQ_FIRST(&j->list); job != NULL; job = next) {
		next = TAILQ_NEXT(job, next);
		if (job->queue == queue && job->attempts == 0)
			remove_job(job);
	}
}

size_t job_count(const struct jobs *j, enum job_queue queue)
{
	const struct job *job;
	size_t n = 0;

	TAILQ_FOREACH(job, &j->list, next)
		n += job->queue == queue;
	return n;
}

void job_each(const struct jobs *j, enum job_queue queue, void (*each)(void *arg, char *const *args), void *arg)
{
	const struct job *job;

	TAILQ_FOREACH(job, &j->list, next)
		if (job->queue == queue)
			each(arg, job->args);
}

bool job_works_on(const struct jobs *j, enum job_queue queue, struct bytes table)
{
	const struct job *job;

	TAILQ_FOREACH(job, &j->list, next)
		if (job->queue == queue && bytes_eq(job->table, table))
			return true;
	return false;
}

bool job_all_ended(const struct jobs *j)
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

void job_become_parent(void)
{
	char pid[16];

	snprintf(pid, sizeof pid, "%d", (int)getpid());
	setenv(PARENT_VARIABLE, pid, 1);
}

bool job_is_child(void)
{
	return getenv(PARENT_VARIABLE) != NULL;
}

void job_exit_with_parent(void)
{
	const char *leader = getenv(PARENT_VARIABLE);

	if (leader == NULL)
		return;
	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != (pid_t)atoi(leader))
		exit(DDB_EXIT_INCOMPLETE);
}

/* The alarm also ends a job that is stuck in a request. */
static void on_stop(int signal)
{
	(void)signal;
	alarm(JOB_GRACE_S);
}

void job_defer_stop(void)
{
	sigaction(SIGTERM, &(struct sigaction){ .sa_handler = on_stop, .sa_flags = SA_RESTART }, NULL);
}

bool job_must_stop(void)
{
	struct itimerval left;

	return getitimer(ITIMER_REAL, &left) == 0 && timerisset(&left.it_value);
}
