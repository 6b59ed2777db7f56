/* workers: loops on several threads, and what their repos share. */
#include <stdatomic.h>

#include "../archive_bench.h"
#include "cmd/ddb-archive/format/workers.h"
#include "said.h"

#define AT_ONCE 4

static pthread_barrier_t barrier;
static atomic_uint running, calls;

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

/* arg: the archive that gets the cause; NULL: the thread's own. */
static int fail_elsewhere(struct archive *own, size_t i, void *arg)
{
	(void)i;
	if (own == &bench)
		return 0;
	return archive_error(arg != NULL ? arg : own, 7, "the reason");
}

TEST(a_failure_ends_the_loop_and_reaches_the_caller)
{
	bench_open();
	CHECK_INT(workers_run(&bench, SIZE_MAX, 2, fail_elsewhere, NULL), 7);
	CHECK_STR(archive_why(&bench, 7), "the reason");
	bench_close();
}

/* The callbacks of snapshot_read know only the caller's archive. */
TEST(a_cause_that_is_left_with_the_caller_stays)
{
	bench_open();
	CHECK_INT(workers_run(&bench, SIZE_MAX, 2, fail_elsewhere, &bench), 7);
	CHECK_STR(archive_why(&bench, 7), "the reason");
	bench_close();
}

/* All calls meet an error, and all but one get over it. */
static int stumble(struct archive *own, size_t i, void *fatal)
{
	int code = archive_error(own, 7, "cause %zu", i);

	pthread_barrier_wait(&barrier);
	return i == *(size_t *)fatal ? code : 0;
}

TEST(all_errors_are_logged_and_the_cause_is_that_of_the_failed_call)
{
	static const char *const cause[AT_ONCE] = { "cause 0", "cause 1", "cause 2", "cause 3" };

	bench_open();
	pthread_barrier_init(&barrier, NULL, AT_ONCE);
	for (size_t fatal = 0; fatal < AT_ONCE; fatal++) {
		struct said said;
		int code;

		said_begin(&said);
		code = workers_run(&bench, AT_ONCE, AT_ONCE, stumble, &fatal);
		said_end(&said);
		CHECK_INT(code, 7);
		CHECK_STR(archive_why(&bench, code), cause[fatal]);
		for (size_t i = 0; i < AT_ONCE; i++)
			CHECK(strstr(said.text, cause[i]) != NULL);
	}
	pthread_barrier_destroy(&barrier);
	bench_close();
}

static int change(struct archive *own, size_t i, void *arg)
{
	char *name = mem_fmt("c/%zu", i);
	bool fine = repo_put(own->repo, name, BYTES_LIT("x")) == REPO_REFUSED && repo_delete(own->repo, name) == REPO_REFUSED &&
	            repo_discard(own->repo, name) == REPO_REFUSED && repo_purge(own->repo, name) == REPO_REFUSED &&
	            strstr(repo_why(own->repo), arg) != NULL;

	free(name);
	return !fine;
}

TEST(the_fence_stops_the_changes_of_all_threads)
{
	char text[] = "c/fenced";
	struct repo_options o = { .fence = "c/fenced", .folder = "c" };
	struct buf why = { 0 };
	char *url;

	bench_open();
	CHECK_INT(repo_put(bench.repo, text, BYTES_LIT("x")), REPO_OK);
	repo_close(bench.repo);
	o.url = url = mem_fmt("dir:%s/a", bench_dir);
	bench.repo = repo_open(&o, &why);
	CHECK_INT(workers_run(&bench, 16, AT_ONCE, change, text), 0);
	free(url);
	bench_close();
}

CHECK_MAIN(X(calls_run_together_each_with_its_own_repo) X(nested_loops_share_one_bound) X(a_failure_ends_the_loop_and_reaches_the_caller) X(a_cause_that_is_left_with_the_caller_stays)
           X(all_errors_are_logged_and_the_cause_is_that_of_the_failed_call)
           X(memory_bounds_the_threads_and_is_given_back) X(the_fence_stops_the_changes_of_all_threads))
