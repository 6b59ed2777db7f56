/*
 * The seeder: a child that seeds one namespace for a router, and ends.  Only one runs at a time, and the other routers
 * wait in the socket's backlog.  So no namespace is seeded twice at once, and nothing needs a lock.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "os/unix_socket.h"
#include "up/up.h"

#define READ_BYTES 65536
#define SEED_MS_MAX 600000 /* without --wait */

/* --- in the seeder */

static bool read_request(int router, struct buf *in, struct home_seed_request *q)
{
	ssize_t n = 1;

	while (n > 0 && in->n < HOME_SEED_REQUEST_BYTES_MAX) {
		n = read(router, buf_room(in, READ_BYTES), READ_BYTES);
		in->n += n > 0 ? (size_t)n : 0;
		if (home_seed_parse(buf_view(in), q))
			return true;
	}
	return false;
}

/* A supervisor in the background has left its directory, from which the paths of the seed count. */
static int seed(const struct up *u, const struct home_seed_request *q)
{
	char *at = endpoint_text(endpoint_local(u->at.host), u->at.port);
	char *url = mem_fmt("http://%s" HOME_SEED_PATH "%.*s", at, BYTES_ARG(q->ns));
	int code = DDB_EXIT_USAGE;

	if (u->cwd != NULL && chdir(u->cwd) != 0 && u->seed[0] != '/')
		log_err("--seed %s: %s: %m", u->seed, u->cwd);
	else
		code = up_seed_namespace(u, url, q);
	free(url);
	free(at);
	return code;
}

/* Does not return. */
static void be_seeder(const struct up *u, int router)
{
	struct buf in = { 0 }, answer = { 0 };
	struct home_seed_request q;
	int code;

	signal(SIGPIPE, SIG_IGN);
	if (!read_request(router, &in, &q))
		_exit(DDB_EXIT_USAGE);
	if (q.again)
		log_limit(LOG_LEVEL_ERR); /* the key's first seed has given the warnings */
	code = seed(u, &q);
	buf_u8(&answer, (uint8_t)code);
	if (code != 0) {
		buf_fmt(&answer, "%s; the cluster's log has the details", log_last_error());
		log_err("--seed: the tables of %.*s are not seeded", (int)q.ns.n - 1, (const char *)q.ns.p);
	}
	file_write_all(router, buf_view(&answer));
	_exit(code);
}

/* --- in the supervisor */

/* A seeder that hangs would hold the requests of its key for ever, and those of every new key. */
static void on_late(uv_timer_t *t)
{
	const struct up *u = t->data;

	log_err("--seed: the seed of a key has taken too long, and is ended; `ddb up --wait` sets the limit");
	kill(u->seeder.pid, SIGKILL);
}

/* The router takes a connection that ends without an answer for a failure. */
static void on_router(uv_poll_t *p, int status, int events)
{
	struct up *u = p->data;
	int fd = accept4(u->seeder.listener, NULL, NULL, SOCK_CLOEXEC);

	(void)status, (void)events;
	if (fd < 0)
		return;
	u->seeder.pid = up_child_fork();
	if (u->seeder.pid == 0)
		be_seeder(u, fd);
	if (u->seeder.pid > 0) {
		uv_poll_stop(p);
		uv_timer_start(&u->seeder.limit, on_late, u->wait_ms > 0 ? u->wait_ms : SEED_MS_MAX, 0);
	} else {
		log_err("--seed: fork: %m");
	}
	close(fd);
}

int up_seeder_begin(struct up *u)
{
	char *path;
	int fd;

	if (!up_seed_is_for_each_key(u))
		return 0;
	path = mem_fmt("%s/" HOME_SEED_SOCKET, u->home);
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	u->seeder.listens = fd >= 0 && unix_socket_bind(fd, path) == 0 && listen(fd, PORT_SHARE_ROUTERS_MAX) == 0;
	if (u->seeder.listens) {
		u->seeder.listener = fd;
		u->seeder.poll.data = u->seeder.limit.data = u;
		uv_timer_init(&u->loop, &u->seeder.limit);
		uv_poll_init(&u->loop, &u->seeder.poll, fd);
		uv_poll_start(&u->seeder.poll, UV_READABLE, on_router);
	} else {
		log_err("--seed: %s: %m", path);
		if (fd >= 0)
			close(fd);
	}
	free(path);
	return u->seeder.listens ? 0 : DDB_EXIT_IO;
}

static void await_seeder(struct up *u, int options)
{
	if (u->seeder.pid <= 0 || waitpid(u->seeder.pid, NULL, options) != u->seeder.pid)
		return;
	u->seeder.pid = 0;
	uv_timer_stop(&u->seeder.limit);
	uv_poll_start(&u->seeder.poll, UV_READABLE, on_router);
}

void up_seeder_reap(struct up *u)
{
	await_seeder(u, WNOHANG);
}

void up_seeder_interrupt(struct up *u)
{
	if (u->seeder.pid > 0)
		kill(u->seeder.pid, SIGKILL);
	await_seeder(u, 0);
}

void up_seeder_end(struct up *u)
{
	if (!u->seeder.listens)
		return;
	up_seeder_interrupt(u);
	uv_close((uv_handle_t *)&u->seeder.poll, NULL);
	uv_close((uv_handle_t *)&u->seeder.limit, NULL);
	close(u->seeder.listener);
	home_write_line(u->home, HOME_SEED_SOCKET, NULL);
	u->seeder.listens = false;
}
