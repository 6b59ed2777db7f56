/* Requests wait in one queue.  The seeder is asked for the first of them, on a connection of its own. */
#include "seed/seed.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/api_answer.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/mem.h"
#include "home/home_seed.h"
#include "os/unix_socket.h"

#define ANSWER_BYTES_MAX 1024 /* the rest of a message is cut off */

struct waiter {
	TAILQ_ENTRY(waiter) next;
	struct api_req *q;
	void (*then)(struct api_req *q);
	bool again;
	struct bytes tables; /* owned */
};

TAILQ_HEAD(waiters, waiter);

/* It lives until its pipe is closed. */
struct question {
	struct seed *s;
	uv_pipe_t pipe;
	uv_write_t write;
	struct buf request;
	char answer[ANSWER_BYTES_MAX];
	size_t answer_n;
};

struct seed {
	uv_loop_t *loop;
	const char *home;
	struct waiters queue;
	unsigned waiting, waiting_max;
	struct question *asked; /* for the first of the queue; NULL: none is open */
	bool stopped;
};

struct seed *seed_new(uv_loop_t *loop, const char *home, unsigned waiting_max)
{
	struct seed *s = mem_new(sizeof *s);

	*s = (struct seed){ .loop = loop, .home = home, .waiting_max = waiting_max };
	TAILQ_INIT(&s->queue);
	return s;
}

void seed_free(struct seed *s)
{
	free(s);
}

/* --- the seeder's own requests */

static struct bytes namespace_of_path(const struct api_req *q)
{
	struct bytes path = http_msg(q->http)->path, prefix = BYTES_LIT(HOME_SEED_PATH);

	if (q->r->seed == NULL || !bytes_starts(path, prefix))
		return BYTES_NONE;
	return namespace_of((struct bytes){ path.p + prefix.n, path.n - prefix.n });
}

void seed_redirect(struct api_req *q)
{
	struct bytes ns = namespace_of_path(q);

	if (ns.n > 0)
		q->ns = (struct bytes){ memcpy(q->ns_text.v, ns.p, ns.n), ns.n };
}

bool seed_is_seeders(const struct api_req *q)
{
	return namespace_of_path(q).n > 0;
}

/* --- the end of a wait */

/* A client that has given up may have sent its write again, or be in its next test. */
static void release(struct waiter *w, enum result result, struct bytes why)
{
	struct api_req *q = w->q;

	q->deadline_ms = clock_ms() + ROUTER_DEADLINE_MS;
	if (result != RESULT_OK)
		api_refuse(q, result, "%s: %.*s",
		           w->again ? "The reset is incomplete, because the seed was not loaded"
		                    : "The seed was not loaded for this access key",
		           BYTES_ARG(why));
	else if (!w->again && http_hung_up(q->http))
		api_fail(q, RESULT_UNAVAILABLE, BYTES_NONE);
	else
		w->then(q);
	free((void *)w->tables.p);
	free(w);
}

/* End the wait of the first request, and of all that wait for the same.  Those may add others to the queue. */
static void settle(struct seed *s, enum result result, struct bytes why)
{
	struct waiter *first = TAILQ_FIRST(&s->queue), *w, *after;
	struct waiters ended;

	TAILQ_INIT(&ended);
	for (w = first; w != NULL; w = after) {
		after = TAILQ_NEXT(w, next);
		if (w != first && (first->again || w->again || !bytes_eq(w->q->ns, first->q->ns)))
			continue;
		TAILQ_REMOVE(&s->queue, w, next);
		TAILQ_INSERT_TAIL(&ended, w, next);
		s->waiting--;
	}
	for (w = TAILQ_FIRST(&ended); w != NULL; w = after) {
		after = TAILQ_NEXT(w, next);
		release(w, result, why);
	}
}

/* --- questions to the seeder */

static void advance(struct seed *s);

static void on_closed(uv_handle_t *h)
{
	struct question *x = h->data;

	buf_fini(&x->request);
	free(x);
}

static void close_question(struct seed *s)
{
	uv_close((uv_handle_t *)&s->asked->pipe, on_closed);
	s->asked = NULL;
}

static void give_room(uv_handle_t *h, size_t wanted, uv_buf_t *room)
{
	struct question *x = h->data;

	(void)wanted;
	*room = uv_buf_init(x->answer + x->answer_n, (unsigned)(sizeof x->answer - x->answer_n));
}

static void on_read(uv_stream_t *pipe, ssize_t n, const uv_buf_t *room)
{
	struct question *x = pipe->data;
	struct seed *s = x->s;

	(void)room;
	if (n >= 0) {
		x->answer_n += (size_t)n;
		return;
	}
	close_question(s);
	if (x->answer_n == 0)
		settle(s, RESULT_UNAVAILABLE, BYTES_LIT("the seeder was interrupted. Try again"));
	else
		settle(s,
		       x->answer[0] == DDB_EXIT_DONE          ? RESULT_OK
		       : x->answer[0] == DDB_EXIT_UNAVAILABLE ? RESULT_UNAVAILABLE
		                                              : RESULT_INVALID,
		       (struct bytes){ (const uint8_t *)x->answer + 1, x->answer_n - 1 });
	advance(s);
}

/* A write that fails later shows as the end of the connection. */
static void ask(struct seed *s, int fd, const struct waiter *w)
{
	struct question *x = s->asked = mem_new(sizeof *x);
	uv_buf_t all;

	home_seed_put(&x->request, &(struct home_seed_request){ .again = w->again,
	                                                        .ns = w->q->ns,
	                                                        .region = bytes_str(w->q->region),
	                                                        .tables = w->tables });
	all = uv_buf_init((char *)x->request.p, (unsigned)x->request.n);
	x->s = s;
	x->pipe.data = x;
	uv_pipe_init(s->loop, &x->pipe, 0);
	if (uv_pipe_open(&x->pipe, fd) != 0)
		close(fd);
	else if (uv_read_start((uv_stream_t *)&x->pipe, give_room, on_read) == 0 &&
	         uv_write(&x->write, (uv_stream_t *)&x->pipe, &all, 1, NULL) == 0)
		return;
	close_question(s);
	settle(s, RESULT_UNAVAILABLE, BYTES_LIT("the seeder cannot be asked. Try again"));
}

static void connect_and_ask(struct seed *s, const struct waiter *w)
{
	char *path = mem_fmt("%s/" HOME_SEED_SOCKET, s->home), *why;
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd >= 0 && unix_socket_connect(fd, path) == 0) {
		ask(s, fd, w);
	} else {
		why = mem_fmt("the supervisor does not answer at " HOME_SEED_SOCKET ": %s", strerror(errno));
		if (fd >= 0)
			close(fd);
		settle(s, RESULT_UNAVAILABLE, bytes_str(why));
		free(why);
	}
	free(path);
}

static void advance(struct seed *s)
{
	const struct waiter *w;

	while (s->asked == NULL && (w = TAILQ_FIRST(&s->queue)) != NULL) {
		if (s->stopped)
			settle(s, RESULT_UNAVAILABLE, BYTES_LIT("the router is stopping"));
		else if (w->again && http_gone(w->q->http))
			settle(s, RESULT_UNAVAILABLE, BYTES_LIT("the client has gone"));
		else
			connect_and_ask(s, w);
	}
}

void seed_stop(struct seed *s)
{
	if (s == NULL)
		return;
	s->stopped = true;
	if (s->asked != NULL)
		close_question(s);
	advance(s);
}

/* --- waiting */

/* Requests that wait count against --inflight, and the seeder's own must still find room there. */
static void enqueue(struct api_req *q, bool again, struct bytes tables, void (*then)(struct api_req *q))
{
	struct seed *s = q->r->seed;
	struct waiter *w = mem_new(sizeof *w);

	*w = (struct waiter){ .q = q, .then = then, .again = again, .tables = bytes_copy(tables) };
	if (s->waiting >= s->waiting_max) {
		release(w, RESULT_OVERLOADED, BYTES_LIT("too many requests wait for a seed. Try again"));
		return;
	}
	s->waiting++;
	TAILQ_INSERT_TAIL(&s->queue, w, next);
	advance(s);
}

void seed_await(struct api_req *q, void (*then)(struct api_req *q))
{
	if (q->r->seed == NULL || seed_is_seeders(q) || home_seed_is_done(q->r->seed->home, q->ns))
		then(q);
	else
		enqueue(q, false, BYTES_NONE, then);
}

void seed_again(struct api_req *q, struct bytes tables, void (*then)(struct api_req *q))
{
	if (q->r->seed == NULL || seed_is_seeders(q))
		then(q);
	else
		enqueue(q, true, tables, then);
}
