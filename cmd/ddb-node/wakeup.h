/*
 * wakeup: lets another thread wake the event loop.  uv_async does the same, but up to libuv 1.44 the loop then spins
 * until the sender runs again, which takes a time slice if the loop has just preempted it.
 */
#ifndef NODE_WAKEUP_H
#define NODE_WAKEUP_H

#include <uv.h>

struct wakeup {
	uv_poll_t poll;
	int fd;
	void (*woken)(void *arg); /* NULL: not open */
	void *arg;
};

/* False after logging why. */
bool wakeup_open(struct wakeup *w, uv_loop_t *loop, void (*woken)(void *arg), void *arg);
/* From any thread.  The loop calls woken afterwards, perhaps only once for several of these. */
void wakeup_send(struct wakeup *w);
/* When no thread sends any more.  w must stay until the loop has run again.  Harmless if w is zeroed. */
void wakeup_close(struct wakeup *w);

#endif
