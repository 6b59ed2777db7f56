/*
 * net_ways.h: a client and three servers that may hang, with links that may break.
 * Each process has a loop of its own, and hangs while the test does not run that.  The test breaks the client's link to
 * one address by replacing connect, send, shutdown and getsockopt.
 */
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/wait.h"
#include "net_world.h"

#define SERVERS 3
#define FDS 1024
#define SHORT_MS (8 * NET_TICK_MS) /* enough ticks for a silence to be noticed */

struct process {
	uv_loop_t loop;
	struct net *net;
	char addr[128];
	bool hangs, holds; /* holds: it answers no request, but runs */
	int got;
	size_t bytes, longest_send;
	struct asked held;
};

struct ask {
	int times;
	enum net_outcome outcome;
	size_t bytes;
};

static struct {
	char dir[64], host[SERVERS][32];
	struct process client, server[SERVERS], *running;
	struct net_peer *peer;
	int ups, downs;
	struct in_addr leads_to[FDS]; /* the client's sockets */
	bool is_line;                 /* each process reaches only the next: the client, and servers 2, 1 and 0 */
	bool spoiled[FDS];            /* it has lost bytes */
	struct in_addr cut;
	size_t passing_bytes; /* a send of so many passes the cut */
	uint32_t rtt_us;      /* what TCP says of the cut link; 0: the truth */
} t;

static inline bool is_beyond_next(const struct sockaddr_in *in)
{
	ptrdiff_t from = t.running == &t.client ? SERVERS : t.running - t.server;

	return t.is_line && from > 0 && in->sin_family == AF_INET && in->sin_addr.s_addr != inet_addr(t.host[from - 1]);
}

int connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t n)
{
	const struct sockaddr_in *in = to.__sockaddr_in__;

	if (is_beyond_next(in)) {
		errno = EHOSTUNREACH;
		return -1;
	}
	t.spoiled[fd] = false;
	t.leads_to[fd].s_addr = t.running == &t.client && in->sin_family == AF_INET ? in->sin_addr.s_addr : 0;
	return (int)syscall(SYS_connect, fd, in, n);
}

int socketpair(int domain, int type, int protocol, int pair[2])
{
	int rc = (int)syscall(SYS_socketpair, domain, type, protocol, pair);

	for (int i = 0; rc == 0 && i < 2; i++)
		t.leads_to[pair[i]].s_addr = 0;
	return rc;
}

static inline bool is_cut(int fd)
{
	return t.running == &t.client && t.leads_to[fd].s_addr != 0 && t.leads_to[fd].s_addr == t.cut.s_addr;
}

static inline bool is_lost(int fd, size_t bytes)
{
	t.spoiled[fd] |= is_cut(fd) && bytes > t.passing_bytes;
	return t.running == &t.client && t.leads_to[fd].s_addr != 0 && t.spoiled[fd];
}

ssize_t send(int fd, const void *p, size_t n, int flags)
{
	t.running->longest_send = MAX(t.running->longest_send, n);
	return is_lost(fd, n) ? (ssize_t)n : syscall(SYS_sendto, fd, p, n, flags, NULL, 0);
}

int shutdown(int fd, int how)
{
	return is_lost(fd, 1) ? 0 : (int)syscall(SYS_shutdown, fd, how);
}

int getsockopt(int fd, int level, int name, void *value, socklen_t *n)
{
	int rc = (int)syscall(SYS_getsockopt, fd, level, name, value, n);

	if (rc == 0 && level == IPPROTO_TCP && name == TCP_INFO && is_cut(fd) && t.rtt_us > 0)
		memcpy((char *)value + offsetof(struct tcp_info, tcpi_rtt), &t.rtt_us, sizeof t.rtt_us);
	return rc;
}

/* Also if it hangs. */
static inline void run_once(struct process *p)
{
	t.running = p;
	uv_run(&p->loop, UV_RUN_NOWAIT);
	t.running = &t.client;
}

static inline void run(struct process *p)
{
	if (!p->hangs && p->net != NULL)
		run_once(p);
}

static inline void step(void)
{
	uint64_t before = t.client.net->totals.bytes_in + t.client.net->totals.bytes_out;

	run(&t.client);
	for (int i = 0; i < SERVERS; i++)
		run(&t.server[i]);
	if (before == t.client.net->totals.bytes_in + t.client.net->totals.bytes_out)
		wait_sleep_ms(1);
}

#define UNTIL(cond)                                                                        \
	do {                                                                               \
		for (uint64_t end = clock_ms() + PATIENCE_MS; !(cond) && clock_ms() < end;) \
			step();                                                            \
		CHECK(cond);                                                               \
	} while (0)

static inline void let_timers_run(uint64_t ms)
{
	for (uint64_t end = clock_ms() + ms; clock_ms() < end;)
		step();
}

static inline void reply(struct process *s, struct asked to, size_t bytes)
{
	struct buf *b = net_answer(s->net, to.conn, to.rid, MSG_heartbeat_ack);

	if (b == NULL)
		return;
	pad(b, bytes);
	net_answered(s->net, to.conn);
}

static inline void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	struct process *s = arg;

	(void)type;
	CHECK(net_conn_role(c) == NET_ROUTER);
	s->got++;
	s->bytes += body.n;
	s->held = (struct asked){ net_conn_id(c), rid };
	if (rid != 0 && !s->holds)
		reply(s, s->held, body.n);
}

static inline void start_server(int i)
{
	struct net_identity id = there_id;
	struct process *s = &t.server[i];

	id.tls = id.doors = t.dir;
	id.incarnation = (uint32_t)i + 1;
	s->net = net_new(&s->loop, &id);
	CHECK(net_listen(s->net, s->addr, on_message, s) != NULL);
}

static inline void end_process(struct process *p)
{
	net_free(p->net);
	p->net = NULL;
	uv_run(&p->loop, UV_RUN_DEFAULT);
}

static inline void begin(bool tls)
{
	static const char *const roles[] = { "node/3/there", "router" };
	const char *hosts[SERVERS];
	struct buf ca = { 0 }, key = { 0 }, pem = { 0 }, why = { 0 };
	struct net_identity id = here_id;
	char file[160];

	memset(&t, 0, sizeof t);
	t.running = &t.client;
	strcpy(t.dir, "/tmp/ddb-way-XXXXXX");
	assert(mkdtemp(t.dir) != NULL);
	for (int i = 0; i < SERVERS; i++) {
		unsigned pid = (unsigned)getpid();

		snprintf(t.host[i], sizeof t.host[i], "127.%u.%u.%u", 130 + 40 * i + (pid >> 16 & 31), pid >> 8 & 255, pid & 255);
		hosts[i] = t.host[i];
	}
	cert_authority(id.cluster, 90, &ca, &key);
	CHECK(cert_issue(buf_view(&ca), buf_view(&key), id.cluster, &(struct cert_host){ hosts, SERVERS, roles, 2, BYTES_NONE }, 60, &pem, &why));
	snprintf(file, sizeof file, "%s/ca.pem", t.dir);
	assert(file_replace(file, buf_view(&ca), 0) == 0);
	snprintf(file, sizeof file, "%s/host.pem", t.dir);
	assert(file_replace(file, buf_view(&pem), 0) == 0);
	for (int i = 0; i < SERVERS; i++) {
		if (tls)
			snprintf(t.server[i].addr, sizeof t.server[i].addr, "tls:%s:7000", t.host[i]);
		else
			snprintf(t.server[i].addr, sizeof t.server[i].addr, "unix:%s/%d.sock", t.dir, i);
		uv_loop_init(&t.server[i].loop);
		start_server(i);
	}
	id.tls = t.dir;
	uv_loop_init(&t.client.loop);
	t.client.net = net_new(&t.client.loop, &id);
	buf_fini(&ca), buf_fini(&key), buf_fini(&pem), buf_fini(&why);
}

static inline void end(void)
{
	char cmd[128];

	end_process(&t.client);
	CHECK_INT(uv_loop_close(&t.client.loop), 0);
	for (int i = 0; i < SERVERS; i++) {
		end_process(&t.server[i]);
		CHECK_INT(uv_loop_close(&t.server[i].loop), 0);
	}
	snprintf(cmd, sizeof cmd, "rm -rf %s", t.dir);
	CHECK_INT(system(cmd), 0);
}

static inline void on_change(void *arg, bool up)
{
	(void)arg;
	CHECK(net_is_up(t.peer) == up);
	*(up ? &t.ups : &t.downs) += 1;
	CHECK_INT(t.ups, t.downs + up);
}

/* The server that the client uses, or -1. */
static inline int current(void)
{
	return (int)net_peer_incarnation(t.peer) - 1;
}

static inline bool is_detoured(void)
{
	return net_is_up(t.peer) && t.peer->conn->detour != NULL;
}

/* To the host of server 0. */
static inline struct net_path *path(void)
{
	return &t.peer->instances[0]->host->path;
}

static inline void dial_servers(size_t n, enum net_choice choice)
{
	char *addrs[] = { t.server[0].addr, t.server[1].addr, t.server[2].addr };

	t.peer = net_dial_service(t.client.net, &(struct net_service){ .choice = choice, .addrs = addrs, .addrs_n = n, .up = on_change });
	net_watch(t.peer);
}

static inline void allow_detours(struct process *p, size_t n)
{
	net_set_detours(p->net, (char *[]){ t.server[0].addr, t.server[1].addr, t.server[2].addr }, n, n);
}

static inline void on_answer(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct ask *a = arg;

	(void)type;
	*a = (struct ask){ a->times + 1, outcome, body.n };
}

static inline void on_standby(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	on_answer(arg, outcome, type, body);
	net_elsewhere(t.peer);
}

static inline void request(struct ask *a, size_t bytes, bool repeatable)
{
	struct buf *b = net_request(t.peer, MSG_heartbeat, clock_ms() + 10 * PATIENCE_MS, on_answer, a);

	*a = (struct ask){ 0 };
	assert(b != NULL);
	pad(b, bytes);
	if (repeatable)
		net_repeatable(t.peer);
	net_requested(t.peer);
}

static inline void ask_standby(struct ask *a)
{
	*a = (struct ask){ 0 };
	assert(net_request(t.peer, MSG_heartbeat, clock_ms() + 10 * PATIENCE_MS, on_standby, a) != NULL);
	net_requested(t.peer);
}

static inline void begin_with_detours(void)
{
	begin(true);
	allow_detours(&t.client, 2);
	allow_detours(&t.server[1], 1);
}

static inline void cut(int server)
{
	assert(inet_pton(AF_INET, t.host[server], &t.cut) == 1);
}

/* The tests mostly wait for timers, so each has a process of its own, and all run at once. */
#undef X
#define X(name)                           \
	if (fork() == 0) {                \
		CHECK_ONE(name)           \
		exit(check_failures > 0); \
	}

static inline void wait_for_all(void)
{
	for (int status; wait(&status) > 0;)
		check_failures += status != 0;
}
