#include "serve.h"

#include <netdb.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "answer.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "home/home.h"
#include "daemon/daemon.h"
#include "daemon/host_watch.h"
#include "follow.h"
#include "join/join_file.h"
#include "net/net_addr.h"
#include "os/notify.h"

struct client {
	pid_t pid;
	char from[INET6_ADDRSTRLEN];
	/* Shared with the child.  It sets the flag to begin the request, or this process does to end the child. */
	atomic_flag *claimed;
};

struct server {
	const struct hostd *h;
	int listener, signals;
	pid_t follower;                           /* 0: it has ended */
	struct client clients[SERVE_CLIENTS_MAX]; /* the oldest first */
	size_t clients_n;
	uv_loop_t loop; /* the children must not run it */
	uv_poll_t on_listener, on_signals, on_life;
	uv_timer_t second;
	int code;
};

/* fork(), for a child that dies with this process. */
static pid_t fork_child(const struct server *s)
{
	pid_t parent = getpid(), pid = fork();

	if (pid < 0)
		log_err("fork: %m");
	if (pid != 0)
		return pid;
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
		_exit(DDB_EXIT_UNAVAILABLE);
	close(s->listener);
	close(s->signals);
	return 0;
}

static void end_child(pid_t pid)
{
	if (pid > 0 && kill(pid, SIGKILL) == 0)
		waitpid(pid, NULL, 0);
}

static void forget_client(struct server *s, size_t i)
{
	munmap(s->clients[i].claimed, sizeof(atomic_flag));
	memmove(&s->clients[i], &s->clients[i + 1], (--s->clients_n - i) * sizeof *s->clients);
}

/* If there is no room, the oldest connection whose request has not arrived gives way. */
static bool make_room_for(struct server *s, const char *from)
{
	size_t same = 0;

	for (size_t i = 0; i < s->clients_n; i++)
		same += strcmp(s->clients[i].from, from) == 0;
	if (s->clients_n < SERVE_CLIENTS_MAX && same < SERVE_PER_ADDRESS_MAX)
		return true;
	for (size_t i = 0; i < s->clients_n; i++) {
		const struct client *c = &s->clients[i];

		if ((same < SERVE_PER_ADDRESS_MAX || strcmp(c->from, from) == 0) &&
		    !atomic_flag_test_and_set(c->claimed)) {
			end_child(c->pid);
			forget_client(s, i);
			return true;
		}
	}
	return false;
}

static void accept_client(struct server *s)
{
	struct sockaddr_storage addr;
	socklen_t n = sizeof addr;
	int fd = accept4(s->listener, (struct sockaddr *)&addr, &n, SOCK_NONBLOCK | SOCK_CLOEXEC);
	struct client c = { .pid = -1 };

	if (fd < 0)
		return;
	getnameinfo((struct sockaddr *)&addr, n, c.from, sizeof c.from, NULL, 0, NI_NUMERICHOST);
	c.claimed = mmap(NULL, sizeof *c.claimed, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (c.claimed != MAP_FAILED && make_room_for(s, c.from))
		c.pid = fork_child(s);
	if (c.pid == 0) {
		answer_connection(s->h, fd, c.from, c.claimed);
		log_queue_exit(DDB_EXIT_DONE);
	}
	if (c.pid > 0)
		s->clients[s->clients_n++] = c;
	else if (c.claimed != MAP_FAILED)
		munmap(c.claimed, sizeof *c.claimed);
	metrics_set(&s->h->stats->clients, (int64_t)s->clients_n);
	metrics_add(c.pid > 0 ? &s->h->stats->served : &s->h->stats->turned_away, 1);
	close(fd);
}

static void reap(struct server *s)
{
	for (pid_t pid; (pid = waitpid(-1, NULL, WNOHANG)) > 0;) {
		if (pid == s->follower)
			s->follower = 0;
		for (size_t i = 0; i < s->clients_n; i++)
			if (s->clients[i].pid == pid)
				forget_client(s, i);
	}
	metrics_set(&s->h->stats->clients, (int64_t)s->clients_n);
}

static void on_ready(uv_poll_t *p, int status, int events)
{
	struct server *s = p->data;
	struct signalfd_siginfo signal;

	(void)status, (void)events;
	if (read(s->signals, &signal, sizeof signal) <= 0)
		signal.ssi_signo = 0;
	if (signal.ssi_signo == SIGHUP)
		daemon_reload(s->h->daemon, true);
	if (p == &s->on_life || signal.ssi_signo == SIGTERM || signal.ssi_signo == SIGINT) {
		s->code = DDB_EXIT_DONE;
		uv_stop(&s->loop);
		return;
	}
	reap(s);
	if (s->follower == 0)
		uv_stop(&s->loop);
	else if (p == &s->on_listener)
		accept_client(s);
}

static bool watch(struct server *s, uv_poll_t *p, int fd)
{
	if (uv_poll_init(&s->loop, p, fd) != 0) {
		log_err("cannot add file descriptor %d to the event loop", fd);
		return false;
	}
	p->data = s;
	uv_poll_start(p, UV_READABLE | UV_DISCONNECT, on_ready);
	return true;
}

static void on_second(uv_timer_t *t)
{
	const struct server *s = t->data;

	stats_second(s->h->stats);
	daemon_reload(s->h->daemon, false);
}

static void close_handle(uv_handle_t *handle, void *arg)
{
	(void)arg;
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static int loop(struct server *s, const struct cluster *c, int ready_fd, int life_fd)
{
	struct net *net;

	if (uv_loop_init(&s->loop) != 0) {
		log_err("cannot create an event loop: %m");
		return DDB_EXIT_IO;
	}
	net = host_watch_answer(&s->loop, s->h->home, c, CLUSTER_HOSTD);
	net_on_metrics(net, stats_print, s->h->stats);
	net_on_common_metrics(net, daemon_print_settings, s->h->daemon);
	uv_timer_init(&s->loop, &s->second);
	s->second.data = s;
	uv_timer_start(&s->second, on_second, 1000, 1000);
	s->code = DDB_EXIT_USAGE;
	if (watch(s, &s->on_listener, s->listener) && watch(s, &s->on_signals, s->signals) &&
	    (life_fd < 0 || watch(s, &s->on_life, life_fd))) {
		notify_ready(ready_fd);
		s->code = DDB_EXIT_UNAVAILABLE;
		uv_run(&s->loop, UV_RUN_DEFAULT);
	}
	net_free(net);
	uv_walk(&s->loop, close_handle, NULL);
	uv_run(&s->loop, UV_RUN_DEFAULT);
	uv_loop_close(&s->loop);
	return s->code == DDB_EXIT_UNAVAILABLE && home_has(s->h->home, JOIN_FILE_REMOVED) ? DDB_EXIT_FENCED : s->code;
}

static int open_signals(void)
{
	sigset_t set;
	int fd;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGCHLD);
	sigprocmask(SIG_BLOCK, &set, NULL);
	fd = signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
	if (fd < 0)
		log_err("signalfd: %m");
	return fd;
}

static int open_listener(const char *addr)
{
	struct net_addr a;
	struct stat file;
	int fd = net_addr_init_own(&a, addr) == 0 ? net_addr_listen(&a, &file) : -1;

	net_addr_fini(&a);
	return fd;
}

int serve_run(const struct hostd *h, const struct cluster *c, const char *addr, int ready_fd, int life_fd)
{
	struct server s = { .h = h, .listener = open_listener(addr) };
	int code;

	if (s.listener < 0)
		return DDB_EXIT_USAGE;
	s.signals = open_signals();
	if (s.signals < 0) {
		close(s.listener);
		return DDB_EXIT_IO;
	}
	s.follower = fork_child(&s);
	if (s.follower == 0) {
		if (ready_fd >= 0)
			close(ready_fd);
		follow_run(h);
		log_queue_exit(DDB_EXIT_DONE);
	}
	code = s.follower > 0 ? loop(&s, c, ready_fd, life_fd) : DDB_EXIT_UNAVAILABLE;
	end_child(s.follower);
	for (size_t i = 0; i < s.clients_n; i++)
		end_child(s.clients[i].pid);
	close(s.signals);
	close(s.listener);
	return code;
}
