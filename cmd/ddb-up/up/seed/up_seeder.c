/*
 * The seeder: a child that seeds one namespace for a router, and ends.  Only one runs at a time, and the other routers
 * wait in the socket's backlog.  So no namespace is seeded twice at once, and nothing needs a lock.
 */
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "os/unix_socket.h"
#include "up/up.h"

#define SEED_MS_MAX 600000 /* in the foreground, without --wait */

/* A supervisor in the background has left its directory, from which the paths of the seed count. */
[[noreturn]] static void be_seeder(struct up *u, int router)
{
	if (u->cwd != NULL && chdir(u->cwd) != 0 && u->seed[0] != '/')
		u->seed = mem_fmt("%s/%s", u->cwd, u->seed); /* the seeder fails, and answers the router */
	signal(SIGPIPE, SIG_IGN);
	dup2(router, STDIN_FILENO);
	up_seed_exec(u, mem_fmt("http://%s", endpoint_text(endpoint_local(u->at.host), u->at.port)), "request");
}

/* A seeder that hangs would hold the requests of its key for ever, and those of every new key. */
static void on_late(uv_timer_t *t)
{
	const struct up *u = t->data;

	log_err("--seed: loading an access key's seed data timed out; `ddb up --wait` sets the limit");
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
		uint64_t usual_ms = u->detach ? UP_WAIT_MS : SEED_MS_MAX;

		uv_poll_stop(p);
		uv_timer_start(&u->seeder.limit, on_late, u->wait_ms > 0 ? u->wait_ms : usual_ms, 0);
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
