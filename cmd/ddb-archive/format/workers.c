#include "format/workers.h"

#include <errno.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/signals.h"
#include "os/descriptors.h"

#define FILES_OF_THREAD 32 /* besides a connection to each node */

struct loop {
	size_t n, bytes;
	int (*each)(struct archive *own, size_t i, void *arg);
	void *arg;
	bool muted;
	atomic_size_t next;
	atomic_int code;
	char *why; /* written by the thread that has set code */
	struct worker *workers;
	size_t workers_n;
};

struct worker {
	struct worker *next;
	struct loop *loop;
	struct archive own;
	pthread_t thread;
};

bool workers_start_thread(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	return signals_start_thread(thread, NULL, SIGPIPE, run, arg); /* the writer gets it; see base/out.h */
}

static bool take_next(struct loop *l, size_t *i)
{
	return l->code == 0 && (*i = l->next++) < l->n;
}

static void run_step(struct loop *l, struct archive *own, size_t i)
{
	int none = 0, code = l->each(own, i, l->arg);

	if (code != 0 && atomic_compare_exchange_strong(&l->code, &none, code))
		l->why = mem_str(own->why);
}

static void *run_worker(void *arg)
{
	struct worker *w = arg;

	log_mute(w->loop->muted);
	for (size_t i; take_next(w->loop, &i);)
		run_step(w->loop, &w->own, i);
	archive_give_back(&w->own);
	w->own.bounds->threads--;
	w->own.bounds->bytes -= w->loop->bytes;
	return NULL;
}

static bool start_worker(struct loop *l, const struct archive *a)
{
	struct worker *w = mem_new(sizeof *w);

	*w = (struct worker){ .next = l->workers, .loop = l, .own = archive_borrow(a) };
	if (!workers_start_thread(&w->thread, run_worker, w)) {
		archive_give_back(&w->own);
		free(w);
		return false;
	}
	l->workers = w;
	l->workers_n++;
	return true;
}

static bool add_worker(struct loop *l, const struct archive *a)
{
	uint64_t by_files = descriptors_raise_limit() / (FILES_OF_THREAD + a->cluster.nodes_n);
	size_t threads = ++a->bounds->threads, bytes = atomic_fetch_add(&a->bounds->bytes, l->bytes) + l->bytes;

	if (threads <= MIN(by_files, WORKERS_MAX) && (l->bytes == 0 || bytes <= WORKERS_BYTES_MAX) &&
	    start_worker(l, a))
		return true;
	a->bounds->threads--;
	a->bounds->bytes -= l->bytes;
	return false;
}

int workers_run_large(struct archive *a, size_t n, size_t at_once, size_t bytes,
                      int (*each)(struct archive *own, size_t i, void *arg), void *arg)
{
	struct loop l = { .n = n, .bytes = bytes, .each = each, .arg = arg, .muted = log_is_muted() };

	/* Other loops may end meanwhile, so each turn looks for threads again. */
	for (size_t i; take_next(&l, &i);) {
		while (l.workers_n + 1 < MIN(at_once, n - i) && l.next < n && add_worker(&l, a))
			;
		run_step(&l, a, i);
	}
	for (struct worker *w = l.workers, *next; w != NULL; w = next) {
		next = w->next;
		pthread_join(w->thread, NULL);
		free(w);
	}
	if (l.why != NULL)
		archive_pass_why(a, l.why);
	free(l.why);
	return l.code;
}

int workers_run(struct archive *a, size_t n, size_t at_once, int (*each)(struct archive *own, size_t i, void *arg),
                void *arg)
{
	return workers_run_large(a, n, at_once, 0, each, arg);
}
