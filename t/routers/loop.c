/*
 * What the programs use of libuv's loop, with its order of phases and of handles.  The simulator is linked without
 * libuv, so the linker names a function that is missing here.
 */
#include <assert.h>
#include <signal.h>

#include "base/mem.h"
#include "routers.h"

#define HANDLES_MAX 512 /* of one kind that are due in one turn */

static_assert(sizeof(struct handle) <= sizeof(uv_handle_t), "every handle has room");
static_assert(offsetof(struct handle, type) == offsetof(uv_handle_t, type), "the public members are libuv's");

static struct loop *own(void)
{
	return &world.running->loop[world.running->loops - 1];
}

/* Only the first loop watches signals. */
static bool has_signal(const struct process *p)
{
	return p->signalled && p->loops == 1;
}

/* --- handles */

void loop_handle_init(uv_loop_t *loop, void *handle, uv_handle_type type)
{
	struct handle *h = handle;

	*h = (struct handle){ .data = h->data, .loop = loop, .type = type, .fd = -1 };
}

static int stop(void *handle)
{
	struct handle *h = handle;

	if (!h->active)
		return 0;
	h->active = false;
	own()->alive -= !h->unref;
	TAILQ_REMOVE(h->list, h, link);
	return 0;
}

/* before: NULL for the end of the list */
static int start(void *handle, struct handles *list, struct handle *before, void (*callback)(void))
{
	struct handle *h = handle;

	assert(!h->closing);
	if (h->active)
		return 0;
	h->active = true;
	h->list = list;
	h->callback = callback;
	own()->alive += !h->unref;
	if (before != NULL)
		TAILQ_INSERT_BEFORE(before, h, link);
	else
		TAILQ_INSERT_TAIL(list, h, link);
	return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb closed)
{
	struct handle *h = (struct handle *)handle;

	assert(!h->closing);
	stop(h);
	if (h->type == UV_TCP)
		stream_close(h);
	h->closing = true;
	h->closed = closed;
	TAILQ_INSERT_HEAD(&own()->closing, h, link);
}

int uv_is_active(const uv_handle_t *handle)
{
	return ((const struct handle *)handle)->active;
}

int uv_is_closing(const uv_handle_t *handle)
{
	return ((const struct handle *)handle)->closing;
}

void uv_unref(uv_handle_t *handle)
{
	struct handle *h = (struct handle *)handle;

	own()->alive -= h->active && !h->unref;
	h->unref = true;
}

#define INIT(name, TYPE)                                       \
	int uv_##name##_init(uv_loop_t *loop, uv_##name##_t *h) \
	{                                                      \
		loop_handle_init(loop, h, TYPE);               \
		return 0;                                      \
	}

/* The one that was started last runs first. */
#define WATCHER(name, TYPE)                                                                            \
	INIT(name, TYPE)                                                                               \
	int uv_##name##_start(uv_##name##_t *h, uv_##name##_cb callback)                               \
	{                                                                                              \
		return start(h, &own()->name##s, TAILQ_FIRST(&own()->name##s), (void (*)(void))callback); \
	}                                                                                              \
	int uv_##name##_stop(uv_##name##_t *h)                                                         \
	{                                                                                              \
		return stop(h);                                                                        \
	}

WATCHER(idle, UV_IDLE)
WATCHER(prepare, UV_PREPARE)
WATCHER(check, UV_CHECK)
INIT(timer, UV_TIMER)
INIT(signal, UV_SIGNAL)
INIT(fs_event, UV_FS_EVENT)

int uv_timer_start(uv_timer_t *timer, uv_timer_cb callback, uint64_t ms, uint64_t repeat_ms)
{
	struct handle *h = (struct handle *)timer, *later;

	if (h->closing)
		return UV_EINVAL;
	stop(h);
	h->at_ms = own()->now_ms + ms;
	h->repeat_ms = repeat_ms;
	for (later = TAILQ_FIRST(&own()->timers); later != NULL && later->at_ms <= h->at_ms;)
		later = TAILQ_NEXT(later, link);
	return start(h, &own()->timers, later, (void (*)(void))callback);
}

int uv_timer_stop(uv_timer_t *timer)
{
	return stop(timer);
}

int uv_signal_start(uv_signal_t *h, uv_signal_cb callback, int number)
{
	return number == SIGTERM ? start(h, &own()->signals, NULL, (void (*)(void))callback) : 0;
}

/* As on a kernel that has no watch left. */
int uv_fs_event_start(uv_fs_event_t *h, uv_fs_event_cb callback, const char *path, unsigned flags)
{
	(void)h, (void)callback, (void)path, (void)flags;
	return UV_ENOSPC;
}

int uv_poll_init(uv_loop_t *loop, uv_poll_t *poll, int fd)
{
	loop_handle_init(loop, poll, UV_POLL);
	((struct handle *)poll)->fd = fd;
	return 0;
}

int uv_poll_init_socket(uv_loop_t *loop, uv_poll_t *poll, uv_os_sock_t fd)
{
	return uv_poll_init(loop, poll, fd);
}

void loop_poll_for(struct handle *h, int events)
{
	h->events = events;
	if (events != 0)
		start(h, &own()->polls, NULL, h->callback);
	else
		stop(h);
}

int uv_poll_start(uv_poll_t *poll, int events, uv_poll_cb callback)
{
	struct handle *h = (struct handle *)poll;

	h->callback = (void (*)(void))callback;
	loop_poll_for(h, events);
	return 0;
}

int uv_poll_stop(uv_poll_t *poll)
{
	return stop(poll);
}

/* --- the phases of a turn */

/* As in libuv 1.44, a timer that a callback starts with 0 ms runs in the same phase. */
static void run_timers(struct loop *l)
{
	struct handle *h;

	while ((h = TAILQ_FIRST(&l->timers)) != NULL && h->at_ms <= l->now_ms) {
		stop(h);
		if (h->repeat_ms > 0)
			uv_timer_start((uv_timer_t *)h, (uv_timer_cb)h->callback, h->repeat_ms, h->repeat_ms);
		((uv_timer_cb)h->callback)((uv_timer_t *)h);
	}
}

/* A callback may stop any handle, but its memory stays until the end of the turn. */
static void run_watchers(struct handles *list)
{
	struct handle *due[HANDLES_MAX], *h;
	size_t n = 0;

	TAILQ_FOREACH(h, list, link) {
		assert(n < HANDLES_MAX);
		due[n++] = h;
	}
	for (size_t i = 0; i < n; i++)
		if (due[i]->active && due[i]->type == UV_SIGNAL)
			((uv_signal_cb)due[i]->callback)((uv_signal_t *)due[i], SIGTERM);
		else if (due[i]->active)
			((void (*)(struct handle *))due[i]->callback)(due[i]);
}

static int events_of(const struct handle *h)
{
	return sockets_ready(h->fd) & (h->events | SOCKET_FAILED);
}

static size_t find_ready(struct loop *l, struct handle *due[HANDLES_MAX])
{
	struct handle *h;
	size_t n = 0;

	TAILQ_FOREACH(h, &l->polls, link)
		if (n < HANDLES_MAX && events_of(h) != 0)
			due[n++] = h;
	return n;
}

/* libuv stops polling a socket with an error, and reports EBADF. */
static void report(struct handle *h)
{
	int events = h->active ? events_of(h) : 0;

	if (events == 0)
		return;
	if (h->type == UV_TCP) {
		stream_ready(h, events);
	} else if (events & SOCKET_FAILED) {
		stop(h);
		((uv_poll_cb)h->callback)((uv_poll_t *)h, UV_EBADF, 0);
	} else {
		((uv_poll_cb)h->callback)((uv_poll_t *)h, 0, events);
	}
}

static uint64_t wait_until(struct loop *l, uv_run_mode mode)
{
	const struct process *p = world.running;
	const struct handle *timer = TAILQ_FIRST(&l->timers);
	struct handle *due[HANDLES_MAX];

	if (mode == UV_RUN_NOWAIT || l->stop || l->alive == 0 || !TAILQ_EMPTY(&l->idles) || !TAILQ_EMPTY(&l->closing) ||
	    has_signal(p) || p->errand != NULL || find_ready(l, due) > 0)
		return world.now;
	return timer != NULL ? timer->at_ms * MS - p->host->clock_us : NEVER;
}

static void run_poll(struct loop *l, uv_run_mode mode)
{
	struct process *p = world.running;
	void (*errand)(struct process *p);
	struct handle *due[HANDLES_MAX];
	uint64_t from = world.now;
	size_t n, first;

	process_wait(wait_until(l, mode));
	p->idle_us += world.now - from;
	uv_update_time(NULL);
	n = find_ready(l, due);
	first = n > 1 ? world_below(n) : 0;
	for (size_t i = 0; i < n; i++)
		report(due[(first + i) % n]);
	errand = p->errand;
	p->errand = NULL;
	if (errand != NULL && p->core != NULL && !p->terminated)
		errand(p);
	if (has_signal(p)) {
		p->signalled = false;
		run_watchers(&l->signals);
	}
}

/* What these callbacks close waits for the next turn. */
static void run_closing(struct loop *l)
{
	struct handle *h = TAILQ_FIRST(&l->closing), *next;

	TAILQ_INIT(&l->closing);
	for (; h != NULL; h = next) {
		next = TAILQ_NEXT(h, link);
		if (h->type == UV_TCP)
			stream_closed(h);
		if (h->closed != NULL)
			h->closed((uv_handle_t *)h);
	}
}

/* --- the loop */

static bool is_alive(const struct loop *l)
{
	return l->alive > 0 || !TAILQ_EMPTY(&l->closing);
}

int uv_run(uv_loop_t *loop, uv_run_mode mode)
{
	struct loop *l = own();

	for (bool again = true; again && is_alive(l) && !l->stop; again = mode == UV_RUN_DEFAULT) {
		uv_update_time(loop);
		run_timers(l);
		run_watchers(&l->idles);
		run_watchers(&l->prepares);
		run_poll(l, mode);
		run_watchers(&l->checks);
		run_closing(l);
		if (mode == UV_RUN_ONCE)
			run_timers(l);
	}
	l->stop = false;
	return is_alive(l);
}

int uv_loop_init(uv_loop_t *loop)
{
	struct loop *l = &world.running->loop[world.running->loops++];
	struct handles *lists[] = { &l->timers, &l->polls, &l->idles, &l->prepares, &l->checks, &l->signals, &l->closing };

	assert(world.running->loops <= ARRAY_LEN(world.running->loop));
	*l = (struct loop){ 0 };
	for (size_t i = 0; i < sizeof lists / sizeof *lists; i++)
		TAILQ_INIT(lists[i]);
	uv_update_time(loop);
	return 0;
}

int uv_loop_close(uv_loop_t *loop)
{
	(void)loop;
	if (is_alive(own()))
		return UV_EBUSY;
	world.running->loops--;
	return 0;
}

int uv_loop_configure(uv_loop_t *loop, uv_loop_option option, ...)
{
	(void)loop;
	return option == UV_METRICS_IDLE_TIME ? 0 : UV_ENOSYS;
}

uint64_t uv_metrics_idle_time(uv_loop_t *loop)
{
	(void)loop;
	return world.running->idle_us * 1000;
}

void uv_stop(uv_loop_t *loop)
{
	(void)loop;
	own()->stop = true;
}

void uv_update_time(uv_loop_t *loop)
{
	(void)loop;
	own()->now_ms = process_clock_us() / MS;
}

uint64_t uv_now(const uv_loop_t *loop)
{
	(void)loop;
	return own()->now_ms;
}
