/* job: queues, and jobs that fail.  A shell script stands for ddb-archive, and notes how it was called.  Covers cmd/ddb-archive/run/job.c. */
#include <stdlib.h>
#include <unistd.h>

#include "check.h"
#include "cmd/ddb-archive/run/job.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

static const char script[] =
	"say() { printf '%s ' \"$*\" >>\"$0.log\"; }\n"
	"case $1 in\n"
	"--give-up) say \"[$2]\"; exit 1 ;;\n"
	"--fix-time) say \"@$2\"; [ $2 != last ] || : >\"$0.go\"; [ $2 != gone ] ;;\n"
	"slow) until rm \"$0.go\" 2>/dev/null; do sleep 0.01; done; say slow ;;\n"
	"die) say die; kill -9 $$ ;;\n"
	"away) say away; exit 4 ;;\n"
	"*) say \"+$1\"; say \"-$1\" ;;\n"
	"esac\n";

struct fixture {
	uv_loop_t loop;
	struct jobs *jobs;
	char path[32];
	struct buf said;
};

static void begin(struct fixture *f, size_t at_once, uint64_t again_ms)
{
	static char *const options[] = { NULL };
	int fd;

	*f = (struct fixture){ .path = "/tmp/ddb-job-XXXXXX" };
	log_limit(LOG_LEVEL_ERR);
	fd = mkstemp(f->path);
	CHECK(write(fd, script, strlen(script)) == (ssize_t)strlen(script));
	close(fd);
	uv_loop_init(&f->loop);
	f->jobs = job_list_new(&f->loop, &(struct job_options){ "/bin/sh", options, at_once, again_ms });
}

static void enqueue(struct fixture *f, enum job_queue queue, const char *name)
{
	job_enqueue(f->jobs, queue, bytes_str(name), (const char *const[]){ f->path, name, NULL });
}

/* Runs all jobs to their end.  Returns what they have noted. */
static const char *run(struct fixture *f)
{
	char *log = mem_fmt("%s.log", f->path);

	uv_run(&f->loop, UV_RUN_DEFAULT);
	CHECK(job_all_ended(f->jobs));
	CHECK_INT(file_read(log, &f->said), 0);
	buf_u8(&f->said, 0);
	unlink(log);
	free(log);
	return (const char *)f->said.p;
}

static void end(struct fixture *f)
{
	unlink(f->path);
	job_list_free(f->jobs);
	CHECK_INT(uv_loop_close(&f->loop), 0);
	buf_fini(&f->said);
}

TEST(jobs_take_turns_in_their_order_and_none_is_there_twice)
{
	struct fixture f;
	const char *said;

	begin(&f, 1, 1);
	for (const char *name = "cabad"; *name != '\0'; name++)
		enqueue(&f, JOB_IMPORT, (char[]){ *name, '\0' });
	CHECK_INT(job_count(f.jobs, JOB_IMPORT), 4);
	CHECK_INT(job_count(f.jobs, JOB_EXPORT), 0);
	CHECK(job_works_on(f.jobs, JOB_IMPORT, BYTES_LIT("d")) && !job_works_on(f.jobs, JOB_EXPORT, BYTES_LIT("d")));
	job_cancel(f.jobs, (const char *const[]){ f.path, "b", NULL });
	said = run(&f);
	CHECK_STR(said, "+c -c +a -a +d -d ");
	end(&f);
}

TEST(a_job_that_must_wait_fixes_its_time_first_and_ends_if_that_fails)
{
	static const char *const names[] = { "slow", "a", "gone", "last" };
	struct fixture f;
	const char *said;

	begin(&f, 1, 1);
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		job_enqueue(f.jobs, JOB_BACKUP, BYTES_LIT("tab"), (const char *const[]){ f.path, names[i], NULL });
	said = run(&f);
	CHECK_STR(said, "@a @gone @last slow +a -a +last -last ");
	end(&f);
}

TEST(each_queue_runs_its_own_first_jobs)
{
	struct fixture f;
	const char *said;

	begin(&f, 2, 1);
	enqueue(&f, JOB_RESTORE, "a");
	enqueue(&f, JOB_RESTORE, "b");
	enqueue(&f, JOB_RESTORE, "c");
	enqueue(&f, JOB_BACKUP, "d");
	job_clear(f.jobs, JOB_RESTORE);
	job_clear(f.jobs, JOB_BACKUP);
	said = run(&f);
	CHECK(strstr(said, "-a") != NULL && strstr(said, "-b") != NULL && strstr(said, "c") == NULL && strstr(said, "-d") != NULL);
	end(&f);
}

TEST(a_job_that_keeps_dying_lets_others_pass_and_is_given_up)
{
	struct fixture f;
	const char *said;

	begin(&f, 1, 1);
	enqueue(&f, JOB_IMPORT, "die");
	enqueue(&f, JOB_IMPORT, "a");
	said = run(&f);
	CHECK_STR(said, "die +a -a die die die die [ddb-archive has given up after 5 attempts (Killed); see log/archive.log in the home] ");
	end(&f);
}

TEST(a_job_that_finds_nobody_gets_more_attempts)
{
	struct fixture f;
	const char *said;

	begin(&f, 1, 0);
	enqueue(&f, JOB_IMPORT, "away");
	said = run(&f);
	CHECK(strstr(said, "[ddb-archive has given up after 60 attempts (unavailable after retries)") == said + JOB_TRIES_MAX * strlen("away "));
	end(&f);
}

CHECK_MAIN(X(jobs_take_turns_in_their_order_and_none_is_there_twice) X(each_queue_runs_its_own_first_jobs)
           X(a_job_that_keeps_dying_lets_others_pass_and_is_given_up) X(a_job_that_finds_nobody_gets_more_attempts)
	X(a_job_that_must_wait_fixes_its_time_first_and_ends_if_that_fails))
