#include "cmd/ddb-node/wakeup.h"

#include <pthread.h>

#include "check.h"

static void count(void *arg)
{
	++*(int *)arg;
}

static void *send_one(void *arg)
{
	wakeup_send(arg);
	return NULL;
}

TEST(the_loop_wakes_once_for_what_was_sent_before)
{
	struct wakeup w;
	pthread_t thread;
	uv_loop_t loop;
	int woken = 0;

	uv_loop_init(&loop);
	CHECK(wakeup_open(&w, &loop, count, &woken));
	wakeup_send(&w);
	wakeup_send(&w);
	uv_run(&loop, UV_RUN_ONCE);
	uv_run(&loop, UV_RUN_NOWAIT);
	CHECK_INT(woken, 1);
	CHECK_INT(pthread_create(&thread, NULL, send_one, &w), 0);
	uv_run(&loop, UV_RUN_ONCE);
	pthread_join(thread, NULL);
	CHECK_INT(woken, 2);
	wakeup_close(&w);
	uv_run(&loop, UV_RUN_DEFAULT);
	CHECK_INT(uv_loop_close(&loop), 0);
}

int main(int argc, char **argv)
{
	X(the_loop_wakes_once_for_what_was_sent_before)
	return check_failures > 0;
}
