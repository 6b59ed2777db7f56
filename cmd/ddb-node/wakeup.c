#include "wakeup.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include "base/log.h"

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct wakeup *w = poll->data;
	eventfd_t sent;

	(void)status, (void)events;
	if (eventfd_read(w->fd, &sent) == 0)
		w->woken(w->arg);
}

bool wakeup_open(struct wakeup *w, uv_loop_t *loop, void (*woken)(void *arg), void *arg)
{
	int fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);

	if (fd < 0) {
		log_err("eventfd: %m");
		return false;
	}
	*w = (struct wakeup){ .fd = fd, .woken = woken, .arg = arg };
	uv_poll_init(loop, &w->poll, fd);
	w->poll.data = w;
	uv_poll_start(&w->poll, UV_READABLE, on_readable);
	return true;
}

void wakeup_send(struct wakeup *w)
{
	eventfd_write(w->fd, 1); /* fails only if the count is full, and then the loop wakes anyway */
}

void wakeup_close(struct wakeup *w)
{
	if (w->woken == NULL)
		return;
	uv_close((uv_handle_t *)&w->poll, NULL);
	close(w->fd);
	w->woken = NULL;
}
