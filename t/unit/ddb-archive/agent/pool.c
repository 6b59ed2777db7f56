/* cmd/ddb-archive/agent/pool.c: tasks run on threads, and end on the loop. */
#include "cmd/ddb-archive/agent/pool.h"

#include <pthread.h>

#include "base/exit.h"
#include "check.h"

#define TASKS 200

struct task {
	struct pool_task task;
	const struct repo *repo;
	bool found_a_cause;
	size_t ended_as; /* from 1 */
};

static pthread_barrier_t together;
static size_t ended;

static void work(struct pool_task *t, struct archive *a)
{
	((struct task *)t)->repo = a->repo;
	((struct task *)t)->found_a_cause = strcmp(archive_why(a, DDB_EXIT_IO), exit_meaning(DDB_EXIT_IO)) != 0;
	archive_pass_why(a, "this task has failed");
	pthread_barrier_wait(&together);
}

static void done(struct pool_task *t)
{
	((struct task *)t)->ended_as = ++ended;
}

/* No task ends unless so many run at once. */
static void run_all(struct task *v, unsigned threads)
{
	struct buf why = { 0 };
	struct archive a = { .repo = repo_open(&(struct repo_options){ .url = "dir:/" }, &why) };
	uv_loop_t loop;
	struct pool *p;

	ended = 0;
	pthread_barrier_init(&together, NULL, threads);
	uv_loop_init(&loop);
	p = pool_open(&loop, &a, threads);
	for (size_t i = 0; i < TASKS; i++) {
		v[i] = (struct task){ .task = { .work = work, .done = done } };
		pool_submit(p, &v[i].task);
	}
	CHECK_INT(ended, 0);
	while (!pool_is_idle(p))
		uv_run(&loop, UV_RUN_ONCE);
	CHECK(ended == TASKS && v[0].repo != a.repo);
	CHECK((v[0].repo == v[1].repo) == (threads == 1));
	pool_close(p);
	uv_run(&loop, UV_RUN_DEFAULT);
	CHECK_INT(uv_loop_close(&loop), 0);
	pthread_barrier_destroy(&together);
	repo_close(a.repo);
}

TEST(tasks_run_at_once_with_a_repo_each)
{
	struct task v[TASKS];

	run_all(v, 8);
}

TEST(one_thread_keeps_their_order)
{
	struct task v[TASKS];

	run_all(v, 1);
	for (size_t i = 0; i < TASKS; i++)
		CHECK_INT(v[i].ended_as, i + 1);
}

TEST(no_task_inherits_the_cause_of_another)
{
	struct task v[TASKS];

	run_all(v, 2);
	for (size_t i = 0; i < TASKS; i++)
		CHECK(!v[i].found_a_cause);
}

CHECK_MAIN(X(tasks_run_at_once_with_a_repo_each) X(one_thread_keeps_their_order) X(no_task_inherits_the_cause_of_another))
