/* workers: loops on several threads, and what their repos share. */
#include <stdatomic.h>

#include "../archive_bench.h"
#include "cmd/ddb-archive/format/workers.h"

#define AT_ONCE 4

static pthread_barrier_t barrier;
static atomic_uint running, calls, puts_asked;

static int meet(struct archive *own, size_t i, void *arg)
{
	bool too_many = ++running > AT_ONCE;

	((struct repo **)arg)[i] = own->repo;
	pthread_barrier_wait(&barrier);
	running--;
	return too_many;
}

TEST(calls_run_together_each_with_its_own_repo)
{
	struct repo *repos[5 * AT_ONCE];

	bench_open();
	pthread_barrier_init(&barrier, NULL, AT_ONCE);
	CHECK_INT(workers_run(&bench, ARRAY_LEN(repos), AT_ONCE, meet, repos), 0);
	for (size_t i = 0; i < AT_ONCE; i++)
		for (size_t k = 0; k < i; k++)
			CHECK(repos[i] != repos[k]);
	pthread_barrier_destroy(&barrier);
	bench_close();
}

TEST(memory_bounds_the_threads_and_is_given_back)
{
	struct repo *repos[5 * AT_ONCE];

	bench_open();
	pthread_barrier_init(&barrier, NULL, AT_ONCE);
	for (int i = 0; i < 2; i++)
		CHECK_INT(workers_run_large(&bench, ARRAY_LEN(repos), 100, WORKERS_BYTES_MAX / (AT_ONCE - 1), meet, repos), 0);
	pthread_barrier_destroy(&barrier);
	bench_close();
}

static int count_call(struct archive *own, size_t i, void *arg)
{
	bool too_many = ++running > WORKERS_MAX + 1;

	(void)own, (void)i, (void)arg;
	calls++;
	sched_yield();
	running--;
	return too_many;
}

static int nest(struct archive *own, size_t i, void *arg)
{
	(void)i;
	return workers_run(own, 20, 20, count_call, arg);
}

TEST(nested_loops_share_one_bound)
{
	bench_open();
	calls = 0;
	CHECK_INT(workers_run(&bench, 100, 100, nest, NULL), 0);
	CHECK_INT(calls, 2000);
	bench_close();
}

static int fail_elsewhere(struct archive *own, size_t i, void *arg)
{
	(void)i, (void)arg;
	if (own == &bench)
		return 0;
	log_set_last_error("the reason");
	return 7;
}

TEST(a_failure_ends_the_loop_and_reaches_the_caller)
{
	bench_open();
	CHECK_INT(workers_run(&bench, SIZE_MAX, 2, fail_elsewhere, NULL), 7);
	CHECK(strcmp(log_last_error(), "the reason") == 0);
	bench_close();
}

static enum repo_result refuse_deletes(void *arg, struct repo *r, const char *name, bool deletes)
{
	puts_asked += !deletes;
	return deletes ? repo_fail(r, REPO_REFUSED, "%s %s", name, (const char *)arg) : REPO_OK;
}

static int change(struct archive *own, size_t i, void *arg)
{
	char *name = mem_fmt("c/%zu", i);
	bool fine = repo_put(own->repo, name, BYTES_LIT("x")) == REPO_OK && repo_delete(own->repo, name) == REPO_REFUSED &&
	            repo_discard(own->repo, name) == REPO_REFUSED && repo_purge(own->repo, name) == REPO_REFUSED &&
	            strstr(repo_why(own->repo), arg) != NULL;

	free(name);
	return !fine;
}

TEST(the_guard_sees_the_changes_of_all_threads)
{
	char text[] = "stays";
	struct repo_options o = { .fence = "c/fenced", .check_encryption = true };
	struct buf why = { 0 };
	char *url;

	bench_open();
	repo_close(bench.repo);
	o.url = url = mem_fmt("dir:%s/a", bench_dir);
	bench.repo = repo_open(&o, &why);
	repo_set_guard(bench.repo, refuse_deletes, text);
	CHECK_INT(workers_run(&bench, 16, AT_ONCE, change, text), 0);
	CHECK_INT(puts_asked, 16);
	free(url);
	bench_close();
}

CHECK_MAIN(X(calls_run_together_each_with_its_own_repo) X(nested_loops_share_one_bound) X(a_failure_ends_the_loop_and_reaches_the_caller)
           X(memory_bounds_the_threads_and_is_given_back) X(the_guard_sees_the_changes_of_all_threads))
