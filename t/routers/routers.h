/*
 * The simulator of routers: the whole programs ddb-router, ddb-node, ddb-memds and ddb-autoadmin, from main on, as
 * coroutines on a simulated operating system.  See t/routers/README.
 *   world     time, events, and which process runs next        process   coroutines, clocks, random numbers, logs
 *   loop      libuv's loop                                     stream    libuv's streams
 *   sockets   the system calls                                 tcp       connections on links that fail
 *   storage   a node's log and store                           programs  homes, command lines, and what operators do
 *   chaos     the faults                                       sdk       one signed request, and its answer
 *   clients   the load, and the course of a seed               liveness  when a router must serve
 *   probes    requests whose answers are known
 * A seed has a process of its own, so nothing here is freed at its end.
 */
#ifndef ROUTERS_H
#define ROUTERS_H

#include <setjmp.h>
#include <sys/queue.h>
#include <ucontext.h>
#include <uv.h>

#include "base/bytes.h"
#include "t/lib/agenda.h"
#include "t/lib/dice.h"
#include "t/lib/disk.h"

#define MS UINT64_C(1000)
#define SEC UINT64_C(1000000)
#define NEVER UINT64_MAX

#define NODES 3u        /* these hosts have all four programs */
#define ROUTERS 4u      /* the fourth host has a router, and in some seeds a spare node */
#define OUTSIDE ROUTERS /* the host of the clients; its links never fail */
#define HOSTS (ROUTERS + 1)
#define PROCESSES_MAX 32u
#define HTTP_PORT 8000
#define TABLE "tab"
#define KEY_ID "AKIATEST"
#define SECRET "secret"
#define REGION "us-east-1"

/* clang-format off */
#define COUNTS(X) \
	X(turns) X(simulated_ms) X(requests) X(must_succeed) X(must_despite_hang) X(must_despite_cut) X(must_by_detour) \
	X(table_calls_due) X(locks_due) X(fresh_due) X(unknown) X(unavailable) X(conflicts) X(tokens_repeated) X(tokens_raced) \
	X(prepares) X(one_phase) X(inquiries) X(ledger_asked) X(silences) X(detour_frames) X(tcp_timeouts) X(full_sockets) \
	X(pauses) X(host_pauses) X(kills) X(restarts) X(power_cuts) X(one_way_cuts) X(two_way_cuts) X(bad_links) \
	X(hung_disks) X(loads) X(overloads) X(ambushes) X(transfers) X(splits) X(calm_seeds) \
	X(drains) X(moves) X(log_replicas) X(must_with_four_nodes)
/* clang-format on */

/* Defines a function that the linker puts in place of `name`.  t/tests.mk finds these lines. */
#define WRAP(type, name, ...)            \
	type __wrap_##name(__VA_ARGS__); \
	type __wrap_##name(__VA_ARGS__)

enum program { ROUTER, NODE, MEMDS, AUTOADMIN, PROGRAMS, CLIENT = PROGRAMS };

struct handle;
TAILQ_HEAD(handles, handle);

struct loop {
	struct handles timers, polls, idles, prepares, checks, signals, closing;
	uint64_t now_ms;
	unsigned alive; /* handles that keep it running */
	bool stop;
};

struct coroutine {
	ucontext_t context; /* where it starts */
	jmp_buf resume;     /* where it continues once it has started */
	bool started;
};

struct process {
	char name[16];
	struct host *host;
	enum program program;
	int (*main)(int argc, char **argv);
	char **argv;
	struct bytes statics, statics_at_start; /* the variables of its main.c */
	bool up, woken, terminated, signalled;
	unsigned paused, kept_down; /* by so many faults */
	uint64_t turn_us;           /* it waits for the CPU so long at most */
	uint64_t wake_at;           /* when it runs next */
	uint64_t stalled_at;        /* when it was last paused or not running */
	uint64_t idle_us;
	int64_t heap_bytes;
	unsigned sockets;
	void (*errand)(struct process *p); /* runs in its next turn */
	void *core;                        /* of a node or an autoadmin, once it has one */
	const struct socket *heard;        /* whose bytes it has received last */
	struct loop loop[2]; /* its own, and that of a blocking call, during which the first stands still */
	unsigned loops;      /* that are open */
	struct coroutine coroutine;
	void *stack;
};

struct link {                  /* one direction */
	unsigned cuts, losses; /* so many faults make it drop all packets, or some */
	uint64_t delay_us;
};

struct host {
	unsigned index, boots;
	char *home;
	uint64_t clock_us, wall_us; /* at time 0 */
	struct process *process[PROGRAMS];
	struct link to[HOSTS];
	struct storage *storage;
	unsigned disk_hangs, overloads; /* by so many faults */
	uint64_t sync_us;               /* a sync takes so long at most */
};

struct world {
	struct dice dice;
	struct agenda agenda;
	uint64_t seed, now, steps, hash;
	bool trace, over;
	const char *dir; /* for the homes */
	struct host host[HOSTS];
	struct process process[PROCESSES_MAX];
	unsigned processes;
	unsigned nodes;          /* NODES, or one more */
	struct process *running; /* NULL: the simulator itself */
	bool harmed;             /* there has been a fault other than load and overload */
	bool healed;             /* all faults are over */
	struct {
#define X(name) uint64_t name;
		COUNTS(X)
#undef X
	} count;
};

extern struct world world; /* system calls have no argument for it */

/* --- world.c */

void world_run(uint64_t seed, const char *dir);
void world_at(uint64_t at, void (*happen)(void *arg), void *arg);
uint64_t world_below(uint64_t n);
uint64_t world_between(uint64_t low, uint64_t high);
bool world_chance(unsigned permille);
void world_say(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
void world_fail(const char *fmt, ...)
	__attribute__((format(printf, 1, 2), noreturn)); /* begins with the check's name */

/* --- process.c */

struct process *process_new(struct host *h, enum program program, const char *name);
void process_start(struct process *p);
void process_resume(struct process *p); /* until it waits or ends */
void process_wake(struct process *p);
void process_kill(struct process *p, enum crash how);
void process_terminate(struct process *p);  /* SIGTERM */
bool process_runs(const struct process *p); /* it exists, is up, and is not paused */
/* For the running process: */
void process_wait(uint64_t until); /* or until it is woken */
void process_sleep(uint64_t until);
void process_preempt(void); /* stop here if it has been paused or killed in this turn */
uint64_t process_clock_us(void);

/* --- loop.c */

struct handle { /* lies in each of libuv's, and begins with its public members */
	void *data;
	uv_loop_t *loop;
	uv_handle_type type;
	bool active, closing, unref;
	TAILQ_ENTRY(handle) link;
	struct handles *list; /* while it is active or closing */
	void (*callback)(void);
	uv_close_cb closed;
	uint64_t at_ms, repeat_ms;
	int fd, events;
};

void loop_handle_init(uv_loop_t *loop, void *handle, uv_handle_type type);
void loop_poll_for(struct handle *h, int events); /* 0: none */

/* --- stream.c */

void stream_ready(struct handle *h, int events);
void stream_close(struct handle *h);
void stream_closed(struct handle *h); /* right before its close callback */

/* --- tcp.c */

struct socket {
	struct process *owner; /* NULL: closed, or not accepted yet */
	struct host *host;
	enum { SOCKET_NEW, SOCKET_LISTENING, SOCKET_CONNECTING, SOCKET_OPEN } state;
	unsigned boot; /* of its host */
	uint16_t port; /* at which it listens, or to which it connects */
	struct host *to;
	struct socket *peer;
	struct socket *next; /* the connections that wait for accept; the first is the listener's */
	struct buf in, out;
	size_t flying; /* bytes of out that are on their way */
	bool sending;  /* an event is due */
	bool closed, shut, shut_sent, eof;
	int error;
	uint64_t unacknowledged_since, retry_us;
};

#define SOCKET_FAILED 256 /* beside UV_READABLE and UV_WRITABLE */

void tcp_init(void);
void tcp_connect(struct socket *s);
size_t tcp_room(const struct socket *s);
void tcp_send(struct socket *s); /* out has grown, or it was shut */
void tcp_close(struct socket *s);

/* --- sockets.c */

struct socket *sockets_new(struct host *h);
struct socket *sockets_listener(const struct host *h, uint16_t port);
int sockets_ready(int fd);
void sockets_close_all(struct process *p);

/* --- storage.c */

void storage_init(struct host *h);
void storage_turn_ends(struct host *h); /* of its node, which may have given the store jobs */
void storage_crash(struct host *h, enum crash how);

/* --- programs.c */

void programs_init(void);
void programs_transfer(struct process *node); /* one of its leaderships */
void programs_split(void);
void programs_drain(const struct host *h, bool drains); /* false: its node is to take replicas again */

/* --- chaos.c */

void chaos_begin(uint64_t until);
bool chaos_is_over(void);
void chaos_frame(unsigned type); /* the running process has received one */
void chaos_sends(void);          /* it is about to send */

/* --- liveness.c */

struct sdk;
enum need { NEED_ITEMS, NEED_LOCKS, NEED_TABLES, NEEDS };

void liveness_begin(void);
void liveness_changed(void);                                            /* a fault has begun or ended */
void liveness_transfer(const struct host *from, const struct host *to); /* of a leadership */
/* By when a request that began at `from` must be answered, as things are now.  NEVER: the router cannot serve. */
uint64_t liveness_due(const struct host *router, enum need need, uint64_t from);
/* A request has ended now.  Returns whether it had to succeed, and fails if it then has not. */
bool liveness_judge(const struct sdk *s, enum need need, uint64_t from, bool success);

/* --- sdk.c */

enum sdk_end { SDK_ANSWERED, SDK_UNSENT, SDK_LOST, SDK_ABANDONED };

struct sdk { /* zeroed but for router, it has no connection */
	const struct host *router;
	int fd;
	unsigned boots; /* of the router's host, at the connect.  This stands in for TCP's keepalives */
	struct buf out, in;
	enum sdk_end end;
	int status; /* 0 unless it was answered */
	struct bytes body;
};

void sdk_init(void);
/* Blocks the running process.  After patience_us it abandons the request. */
void sdk_call(struct sdk *s, const char *operation, struct bytes body, enum need need, uint64_t patience_us);
bool sdk_says(const struct sdk *s, const char *text);
void sdk_hang_up(struct sdk *s);

/* --- probes.c */

void probes_set_up(struct sdk *s, bool transactions); /* creates the tables */
void probes_send(struct sdk *s, bool transactions);   /* one, of any kind */

/* --- clients.c */

void clients_init(void);

#endif
