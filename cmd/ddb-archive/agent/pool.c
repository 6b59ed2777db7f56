#include "agent/pool.h"

#include <assert.h>
#include <pthread.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "format/workers.h"

STAILQ_HEAD(tasks, pool_task);

struct thread {
	struct pool *pool;
	pthread_t id;
	struct archive a;
};

struct pool {
	const struct archive *a;
	uv_async_t wake;
	struct thread *thread;
	size_t threads, threads_max;
	size_t tasks;         /* submitted, and done is still to be called */
	pthread_mutex_t lock; /* guards what follows */
	pthread_cond_t has_work;
	struct tasks waiting, finished;
	bool closing;
};

static struct pool_task *take_first(struct tasks *l)
{
	struct pool_task *t = STAILQ_FIRST(l);

	if (t != NULL)
		STAILQ_REMOVE_HEAD(l, next);
	return t;
}

static void *run_thread(void *arg)
{
	struct thread *self = arg;
	struct pool *p = self->pool;

	pthread_mutex_lock(&p->lock);
	while (!p->closing) {
		struct pool_task *t = take_first(&p->waiting);

		if (t == NULL) {
			pthread_cond_wait(&p->has_work, &p->lock);
			continue;
		}
		pthread_mutex_unlock(&p->lock);
		self->a.why[0] = '\0'; /* that was another request's */
		t->work(t, &self->a);
		pthread_mutex_lock(&p->lock);
		STAILQ_INSERT_TAIL(&p->finished, t, next);
		uv_async_send(&p->wake);
	}
	pthread_mutex_unlock(&p->lock);
	return NULL;
}

static void on_finished(uv_async_t *wake)
{
	struct pool *p = wake->data;
	struct tasks finished = STAILQ_HEAD_INITIALIZER(finished);

	pthread_mutex_lock(&p->lock);
	STAILQ_CONCAT(&finished, &p->finished);
	pthread_mutex_unlock(&p->lock);
	for (struct pool_task *t; (t = take_first(&finished)) != NULL;) {
		p->tasks--;
		if (t->done != NULL)
			t->done(t);
	}
}

static bool add_thread(struct pool *p)
{
	struct thread *t = &p->thread[p->threads];

	t->pool = p;
	t->a = archive_borrow(p->a);
	if (!workers_start_thread(&t->id, run_thread, t)) {
		log_err("cannot start a thread: %m; raise the limit on the number of processes");
		archive_give_back(&t->a);
		return false;
	}
	p->threads++;
	return true;
}

struct pool *pool_open(uv_loop_t *loop, const struct archive *a, size_t threads)
{
	struct pool *p = mem_new(sizeof *p);

	*p = (struct pool){ .a = a, .thread = mem_new(threads * sizeof *p->thread), .threads_max = threads };
	STAILQ_INIT(&p->waiting);
	STAILQ_INIT(&p->finished);
	pthread_mutex_init(&p->lock, NULL);
	pthread_cond_init(&p->has_work, NULL);
	uv_async_init(loop, &p->wake, on_finished);
	p->wake.data = p;
	if (add_thread(p))
		return p;
	pool_close(p);
	return NULL;
}

/* If no further thread can be started, the task waits for the others. */
void pool_submit(struct pool *p, struct pool_task *t)
{
	if (++p->tasks > p->threads && p->threads < p->threads_max)
		add_thread(p);
	pthread_mutex_lock(&p->lock);
	STAILQ_INSERT_TAIL(&p->waiting, t, next);
	pthread_cond_signal(&p->has_work);
	pthread_mutex_unlock(&p->lock);
}

bool pool_is_idle(const struct pool *p)
{
	return p == NULL || p->tasks == 0;
}

static void on_closed(uv_handle_t *wake)
{
	free(wake->data);
}

void pool_close(struct pool *p)
{
	if (p == NULL)
		return;
	assert(pool_is_idle(p));
	pthread_mutex_lock(&p->lock);
	p->closing = true;
	pthread_cond_broadcast(&p->has_work);
	pthread_mutex_unlock(&p->lock);
	for (size_t i = 0; i < p->threads; i++) {
		pthread_join(p->thread[i].id, NULL);
		archive_give_back(&p->thread[i].a);
	}
	pthread_cond_destroy(&p->has_work);
	pthread_mutex_destroy(&p->lock);
	free(p->thread);
	uv_close((uv_handle_t *)&p->wake, on_closed);
}
