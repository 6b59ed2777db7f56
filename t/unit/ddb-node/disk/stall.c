/* stall: a thread that is blocked in a piece of work is stalled; one that computes, or has no work, is not. */
#include <unistd.h>

#include "check.h"
#include "base/clock.h"
#include "cmd/ddb-node/disk/stall.h"

#define SECOND 1000000u

static void *block(void *pipe_fds)
{
	char c;

	return read(*(int *)pipe_fds, &c, 1) == 1 ? pipe_fds : NULL;
}

TEST(a_blocked_thread_is_stalled_only_during_one_piece_of_work)
{
	struct stall s = { 0 };
	uint64_t now = SECOND;
	pthread_t thread;
	int fds[2];

	CHECK(pipe(fds) == 0 && pthread_create(&thread, NULL, block, fds) == 0);
	for (unsigned i = 0; i < 5; i++)
		CHECK_INT(stall_look(&s, thread, now += SECOND), 0);
	stall_step(&s);
	while (stall_look(&s, thread, now += SECOND / 2) < 3 * SECOND) /* its start takes CPU time */
		;
	stall_step(&s), stall_step(&s);
	CHECK_INT(stall_look(&s, thread, now += SECOND), 0);
	CHECK(stall_look(&s, thread, now += 60 * SECOND) <= STALL_STEP_US);
	stall_step(&s);
	CHECK_INT(stall_look(&s, thread, now += SECOND), 0);
	CHECK(write(fds[1], "", 1) == 1 && pthread_join(thread, NULL) == 0);
	close(fds[0]), close(fds[1]);
}

TEST(a_thread_that_computes_is_not_stalled)
{
	struct stall s = { 0 };

	stall_step(&s);
	for (uint64_t i = 1; i <= 5; i++) {
		for (uint64_t until = clock_cpu_ms() + 3; clock_cpu_ms() < until;)
			;
		CHECK_INT(stall_look(&s, pthread_self(), i * SECOND), 0);
	}
}

CHECK_MAIN(X(a_blocked_thread_is_stalled_only_during_one_piece_of_work) X(a_thread_that_computes_is_not_stalled))
