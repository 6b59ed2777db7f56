#include "home/cluster_watch.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"

static bool is_due(struct cluster_watch *w)
{
	char *path = mem_fmt("%s/cluster", w->home);
	bool due = file_watch_is_due(&w->file, path, clock_ms());

	free(path);
	return due;
}

static bool load(const char *home, struct cluster *c)
{
	int rc = cluster_load(home, c);

	if (rc > 0)
		log_err("%s/cluster is missing", home);
	return rc == 0;
}

void cluster_watch_look(struct cluster_watch *w)
{
	struct cluster fresh;

	if (!is_due(w))
		return;
	if (!load(w->home, &fresh)) {
		log_warn("cannot load the changed cluster file; using the previous version until it is corrected");
		file_watch_failed(&w->file, clock_ms());
		return;
	}
	cluster_fini(&w->now);
	w->now = fresh;
	w->changed(w->arg);
}

static void on_timer(uv_timer_t *timer)
{
	cluster_watch_look(timer->data);
}

/* Other events come while a file is being written in place, when it may lack its last lines. */
static void on_event(uv_fs_event_t *event, const char *name, int what, int status)
{
	if (status == 0 && what & UV_RENAME && name != NULL && strcmp(name, "cluster") == 0)
		cluster_watch_look(event->data);
}

static void start_timer(struct cluster_watch *w, uv_loop_t *loop)
{
	uv_timer_init(loop, &w->timer);
	uv_fs_event_init(loop, &w->event);
	w->timer.data = w->event.data = w;
	uv_timer_start(&w->timer, on_timer, CLUSTER_WATCH_MS, CLUSTER_WATCH_MS);
}

/* If c cannot be read back, to is empty until the file is read. */
static void copy(const struct cluster *c, struct cluster *to)
{
	struct buf text = { 0 }, why = { 0 };

	cluster_print(c, &text);
	cluster_parse(buf_view(&text), to, &why);
	buf_fini(&text);
	buf_fini(&why);
}

void cluster_watch_poll(struct cluster_watch *w, uv_loop_t *loop, const char *home, const struct cluster *c,
                        void (*changed)(void *arg), void *arg)
{
	*w = (struct cluster_watch){ .home = home, .changed = changed, .arg = arg };
	copy(c, &w->now);
	start_timer(w, loop);
	uv_unref((uv_handle_t *)&w->timer);
}

bool cluster_watch_open(struct cluster_watch *w, uv_loop_t *loop, const char *home, void (*changed)(void *arg),
                        void *arg)
{
	*w = (struct cluster_watch){ .home = home, .changed = changed, .arg = arg };
	is_due(w);
	if (!load(home, &w->now))
		return false;
	start_timer(w, loop);
	uv_fs_event_start(&w->event, on_event, home, 0); /* if the kernel has no watch left, the timer suffices */
	return true;
}

void cluster_watch_close(struct cluster_watch *w)
{
	uv_close((uv_handle_t *)&w->timer, NULL);
	uv_close((uv_handle_t *)&w->event, NULL);
	cluster_fini(&w->now);
}
