/*
 * up: the supervisor, which is `ddb up` and `ddb local`.  Its files share this header; its DESIGN describes them.
 */
#ifndef UP_UP_UP_H
#define UP_UP_UP_H

#include <sys/types.h>
#include <uv.h>

#include "admin/startup.h"
#include "encrypt/encrypt_source.h"
#include "handover/handover.h"
#include "home/cluster.h"
#include "home/home_seed.h"
#include "net/port_share.h"
#include "settings/sizing.h"
#include "up/size/resize.h"

#define UP_CHILDREN_MAX (8 + SIZING_MEMDS_MAX + PORT_SHARE_ROUTERS_MAX + CLUSTER_NODES_MAX)
#define UP_WAIT_MS 60000 /* the limit of a start without --wait */
#define UP_RESTART_MS 20 /* the first delay before a dead child is restarted; it doubles each time */
#define UP_RESTART_MS_MAX 5000
#define UP_LIVED_MS 10000    /* a child that has lived so long starts again with the first delay */
#define UP_STOP_MS_MAX 12000 /* a little more than a daemon's own limit for draining (daemon.h) */

#define UP_UNSET UINT64_MAX
#define UP_HANGUP_MS 5000 /* a shell passes its SIGHUP on before it exits, so the terminal may go this much later */

struct net;
struct up;
struct up_accept;
struct up_handover;
struct up_routers;
struct up_status;

/*
 * Children stop in this order, those of one phase together.  The router goes first, so that no new requests come.  The
 * relay then saves its progress through autoadmin.  The archive's agent ends its jobs, which also write items.
 * UP_FLUSH has no child: it archives the last writes.  memds goes last, because the others ask it.
 */
enum up_phase { UP_ROUTER, UP_RELAY, UP_ARCHIVE, UP_FLUSH, UP_AUTOADMIN, UP_NODE, UP_MEMDS, UP_PHASES };

/* The processes that a listed host gets and loses as other hosts come and go. */
enum up_control { UP_CONTROL_NONE, UP_CONTROL_MEMDS, UP_CONTROL_AUTOADMIN, UP_CONTROL_GAC, UP_CONTROLS };

enum up_role {
	UP_ALONE,
	UP_REGION,     /* it supervises one of the regions of a home, and reports its start only to exit_pipe */
	UP_LEVEL_ONLY, /* it raises the format level for peers, and stops */
};

/* What SIGHUP does. */
enum up_hangup {
	UP_HANGUP_RELOADS,
	UP_HANGUP_ASKS,  /* it stops the cluster if the terminal has gone, and else reloads */
	UP_HANGUP_STOPS, /* a temporary cluster in the foreground must not outlive its session */
};

struct up_child {
	struct up *up;
	enum up_phase phase;
	enum up_control control;
	char *node;    /* "a", if it is a node; else NULL */
	char *name;    /* "node-a" */
	char *program; /* path */
	char **args;   /* owned; NULL ends */
	size_t args_n;
	unsigned number; /* of a router that shares the port, from 1 on; else 0 */
	pid_t pid;       /* 0: not running */
	bool ready;      /* has reported that it is ready since its last start */
	bool removed;    /* it is no longer in the cluster file, and is not restarted */
	bool late;       /* it was added after the start */
	bool newcomer;   /* a further node of a joined host: only the catalogue gives it an identity */
	int refusal;     /* the exit code of an error during the start that a restart does not cure; else 0 */
	uint64_t started_ms, restart_ms, restart_at;
	char *dir;      /* owned: its directory in HOME/programs at the last start, or NULL */
	uv_poll_t poll; /* of the readiness pipe */
	int ready_fd;   /* our end of that pipe; -1: none */
	uv_timer_t restart;
	struct {
		unsigned long long switches; /* as in struct proc_sleep, at the last look */
		unsigned looks;              /* in a row that have found it asleep since then */
		bool told, ending;           /* autoadmin may know of a hang; it is being told of the end */
	} disk;                              /* of a node */
};

struct up {
	/* from the options */
	char *home; /* absolute */
	char *bin;  /* directory of the programs */
	bool detach, ephemeral, first_life;
	bool for_service;         /* --service of `ddb init` and `ddb join` */
	bool in_memory;           /* implies ephemeral, one_partition, and one replica */
	bool isolate;             /* a new home gives each access key and region tables of their own */
	bool shared_db;           /* in such a home, all get the same tables during this run */
	uint64_t replicas;        /* 0: as the home has them, or 3 */
	uint64_t routers;         /* on this host */
	bool suggests;            /* the greeting may suggest more of both */
	const char *region;       /* of a new cluster */
	const char *account;      /* of --account; NULL: not given */
	bool region_given;        /* by --region */
	struct opt_list regions;  /* the names of --regions; never freed */
	char *only;               /* of the regions of the home, start only this one; NULL: all */
	uint64_t region_delay_ms; /* or UP_UNSET */
	const char *credentials;  /* a file to use, or NULL */
	bool new_cluster;         /* see up_hosts_first_life */
	const char *seed;         /* of --seed, or NULL */
	struct home_seed_opts seed_opts;
	struct {
		uint64_t given;     /* by --format-level; 0: not given, or already applied to the home */
		unsigned inherited; /* while a further region is created: the level of the first; else 0 */
	} level;
	bool one_partition; /* new tables get only one partition */
	/* what is printed first when the cluster is ready; may be NULL */
	void (*greet)(const struct up *u, const void *arg, struct buf *out);
	/* runs in a child when the cluster answers, before it counts as ready; gives an exit code; may be NULL */
	int (*finish)(const struct up *u, const void *arg);
	const void *greet_arg; /* for both */
	const char *result;    /* if not NULL, only this goes to standard output, and the greeting to standard error */
	struct settings_state settings;          /* the flags, and the stored values */
	bool throttle, no_throttle;              /* throttle: in this and all later runs; no_throttle: in this run */
	uint64_t drain_wait_ms, archive_wait_ms; /* of the router; the limit of UP_FLUSH */
	uint64_t scrub_ms;                       /* all data is verified once in this time; 0: never */
	struct endpoint at;                      /* where the router listens; the port is known once it is reserved */
	struct origin_check guard;               /* the router's */
	struct startup_tls tls;
	struct {
		struct encrypt_source_opts given;
		struct encrypt_source source; /* as of the check; zeroed: the host had no key then */
		bool checked;
	} encryption;
	/* state */
	enum up_role role;
	int lock;        /* descriptor; -1: not locked */
	int run_lock;    /* descriptor, from up_leftovers_lock */
	int reserved;    /* a socket bound to the port, never listening */
	int life[2];     /* a pipe.  Only we have its writing end, so daemons see when we die */
	int exit_pipe;   /* it carries the exit code of our start to the process that waits for it; -1: nobody waits */
	int memory_lock; /* descriptor, with in_memory: the home lives as long as it is open */
	pid_t janitor;   /* with in_memory */
	char **words, *cwd;           /* of the command line, for the program that takes over */
	struct handover *taken;       /* from the last program, until all of it is adopted; else NULL */
	struct up_handover *handover; /* while the loop runs */
	struct up_status *status;     /* the same, in a service; else NULL */
	struct cluster cluster;
	bool hosts;               /* some processes of the cluster run on other hosts */
	bool router;              /* a router runs on this host */
	struct up_accept *accept; /* NULL until there are several */
	struct up_routers *router_set;
	uv_loop_t loop;
	uv_signal_t signals[4];
	uv_timer_t patience, settings_timer;
	enum up_hangup hangup;
	uint64_t hup_ms;           /* when the last SIGHUP came, or 0 */
	uint64_t bequeathed_loads; /* settings.loads at the last up_settings_bequeath */
	uv_fs_event_t changes;     /* watches the cluster file, for nodes and peers that are added or removed */
	struct up_child *children;
	size_t children_n;
	pid_t probe;                  /* of the process that asks whether the cluster answers */
	struct up_child *seed_router; /* NULL: there is no seed, or it is done */
	struct up_child *agent;       /* of the archive; NULL: this host has none */
	pid_t flush;                  /* of `ddb-archive flush`; 0: it does not run */
	bool flush_by_push;           /* that process is `ddb-archive push` instead */
	struct {
		uv_timer_t timer;
		pid_t teller; /* of the process that reports to autoadmin; not above 0: none runs */
		uint64_t tell_at;
	} disks;
	struct {
		uv_timer_t timer;
		pid_t pid; /* of the process that works on wish; not above 0: none runs */
		struct resize_wish wish;
	} size;
	struct {
		bool listens;
		int listener;
		uv_poll_t poll;
		uv_timer_t limit;
		pid_t pid; /* not above 0: none runs */
	} seeder;
	uv_timer_t scrub_timer;
	pid_t scrub;        /* of ddb-scrub; 0: it does not run */
	bool scrub_regions; /* that run has --level regions */
	/* when the command started; when the loop did; --wait, or 0 */
	uint64_t born_ms, start_ms, wait_ms;
	bool ready, stopping;
	bool impatient;      /* the start no longer waits for daemons that it can do without */
	enum up_phase phase; /* while stopping */
	int signals_n;       /* how many stop signals have come */
	int code;
};

/* --- up_home.c: each 0, or an exit code after saying why. */

/*
 * Prepare a locked home for the daemons: the cluster file (created if there is none), credentials, directories.  Sets
 * cluster, hosts, router and first_life.
 */
int up_home_prepare(struct up *u);
int up_home_check_tls(const struct up *u); /* refuses a port for HTTPS that could get no certificate */
/* Gives u->cluster, which is new, its identity, region, account and format level. */
int up_home_identify(struct up *u, const char *home);
bool up_home_has_account(const struct up *u); /* was one given that is not the default? */
bool up_home_is_region(const char *name);     /* may a new cluster have this region? */
int up_home_started(struct up *u); /* records that the cluster has served: from now on a node without files was wiped */
int up_home_ephemeral(struct up *u);      /* makes a temporary directory, and sets home */
void up_home_make_room(const char *home); /* deletes the reserves of its nodes if the disk has no room for a start */
void up_home_warn_wiped(const struct up *u, const char *node); /* warns if the disk of that node, "node-a", was wiped */

/* --- up_encryption.c: those that return a code return 0, or an exit code after saying why. */

/* Before anything is written: has the host all keys that this home needs?  NULL: a temporary one.  Only checks once. */
int up_encryption_check(struct up *u, const char *home);
/* In the locked home, before any secret is written or any daemon runs. */
int up_encryption_begin(const struct up *u, const char *home);
bool up_encryption_is_unfinished(const struct up *u);             /* do steps remain that need the catalogue? */
[[noreturn]] void up_encryption_finish(const struct up *u);       /* in the probe, which exits with their code */
void up_encryption_describe(const struct up *u, struct buf *out); /* a line of the greeting, if the host encrypts */

/* --- up_memory.c */

/* Remove what killed clusters have left, make a home in memory, and set home.  0, or an exit code after saying why. */
int up_memory_begin(struct up *u);
void up_memory_end(struct up *u); /* after the home was removed */

/* --- up_hosts.c */

/* Sets hosts and router.  If no process runs on this host: an exit code, after logging that. */
int up_hosts_find(struct up *u);
/* False, after logging what to do, if c lists this host at an IP address that the machine does not have. */
bool up_hosts_check_address(const char *home, const struct cluster *c);
int up_hosts_check_listed(const struct up *u); /* for a cluster that lists its hosts: may this one start so? */
/* True after logging that this host was removed or shut out.  The archive's fence shuts out hand-written ones, too. */
bool up_hosts_say_removed(const struct up *u);
/* Does one of these addresses belong to this host?  True if there are none. */
bool up_hosts_here(const struct up *u, const struct cluster_addrs *a);
/*
 * Sets first_life: may a node without an identity take the one in the cluster file?  In a cluster that has served it
 * must not, because it would have forgotten its Paxos promises.  On one host the home shows that; on several, the user
 * must give --new-cluster.  Returns an exit code, after logging why, if that option cannot be true.
 */
int up_hosts_first_life(struct up *u, bool new_cluster);

/* --- up_leftovers.c */

/* Wait until the daemons of a supervisor that was killed have ended.  The caller has locked the home. */
void up_leftovers_await(const char *home);
/* For `ddb down`: the same wait, for at most limit_ms.  False also if a node runs that no supervisor has started. */
bool up_leftovers_have_ended(const char *home, uint64_t limit_ms);
bool up_leftovers_node_has_ended(const char *home, const char *node); /* waits only for a moment */
int up_leftovers_lock(const char *home);                              /* the descriptor that daemons inherit, or -1 */
void up_leftovers_unlock(int fd);                                     /* when all of them have ended */

/* --- up_exporter.c */

void up_exporter_add(struct up *u); /* if the settings ask for one */

/* --- up_routers.c */

/* wanted: by the settings.  u->routers becomes as many as the cluster allows. */
void up_routers_add(struct up *u, unsigned wanted);    /* the children of the start */
int up_routers_begin(struct up *u);                    /* before they start; 0, or an exit code after saying why */
void up_routers_follow(struct up *u, unsigned wanted); /* while the host serves */
bool up_routers_are_settled(const struct up *u);       /* false while their number changes */
void up_routers_end(struct up *u);                     /* also after a failure, when the loop runs no more */

/* --- up_accept.c */

int up_accept_open(struct up *u);   /* sets u->accept; 0, or an exit code after saying why */
int up_accept_listen(struct up *u); /* at the ports that it does not have yet; the same */
bool up_accept_listens(const struct up_accept *a);
bool up_accept_holds_connections(const struct up_accept *a); /* which no router has taken yet */
/* Give a channel to a router that listens by itself.  It sends its ports soon.  False: it cannot. */
bool up_accept_invite(struct up_accept *a, const struct up_child *router);
/* The reverse; up_accept_end must follow.  False: the router has lost its channel, but has not got the ports. */
bool up_accept_release(struct up_accept *a, const struct up_child *router);
/* The router is about to start.  Returns its end of a new channel, which stays ours; or -1 with errno. */
int up_accept_attach(struct up_accept *a, const struct up_child *router);
void up_accept_detach(struct up_accept *a, const struct up_child *router); /* it has ended, or did not start */
/* For a hand-over.  up_accept_open takes the ports from u->taken. */
void up_accept_describe(const struct up_accept *a, struct handover *h);
void up_accept_describe_channel(const struct up_accept *a, const struct up_child *router, struct handover_child *out);
void up_accept_adopt_channel(struct up_accept *a, const struct up_child *router, const struct handover_child *its);
/* NULL is harmless for these three. */
void up_accept_stopping(struct up_accept *a); /* all routers are about to be stopped */
void up_accept_end(struct up_accept *a);      /* no router has a channel any more: close the ports */
void up_accept_free(struct up_accept *a);     /* when the loop runs no more */

/* --- up_child.c */

struct up_child *up_child_add(struct up *u, enum up_phase phase, const char *name, const char *program);
struct up_child *up_child_find(const struct up *u, const char *name); /* also a removed one; or NULL */
/* Insert a subcommand before all other arguments. */
void up_child_command(struct up_child *c, const char *command);
void up_child_arg(struct up_child *c, const char *arg); /* copied */
void up_child_guard(struct up_child *c, const struct origin_check *g);
void up_child_text(struct up_child *c, const char *option, const char *text); /* does nothing if text is NULL */
void up_child_time(struct up_child *c, const char *option, uint64_t ms);
void up_child_bytes(struct up_child *c, const char *option, uint64_t bytes);
/*
 * fork(), for every process of the supervisor.  The new one dies with the supervisor, and has all signals at their
 * defaults.  It has its own process group, so ^C reaches only the supervisor, which stops its children in order.
 * base/spawn.h cannot do this: posix_spawn has no PR_SET_PDEATHSIG.
 */
pid_t up_child_fork(void);
void up_child_start(struct up_child *c);
void up_child_adopt(struct up_child *c, const struct handover_child *its); /* in place of a start */
void up_child_ended(struct up_child *c, int status);                       /* status: from waitpid */
void up_child_retire(struct up_child *c);                                  /* stop it, and do not start it again */
void up_child_signal(struct up_child *c, int number);                      /* does nothing if it does not run */
void up_child_log(const struct up *u, const char *name); /* from now on stdout and stderr go to that log */
void up_child_show_log(const struct up_child *c);        /* prints the end of its log file, if it has one */
void up_child_fini(struct up_child *c);

/* --- up_missing.c: the daemons that are not ready during the start. */

bool up_missing_holds_start(const struct up *u); /* must the start wait for one of them? */
bool up_missing_ends_start(const struct up *u);  /* does the cluster need those with a refusal? */
int up_missing_refusal(const struct up *u);      /* the first of their refusals, or 0 */
int up_missing_code(const struct up *u);         /* the exit code of a start that serves now */
void up_missing_list(const struct up *u, struct buf *who);
void up_missing_show_logs(const struct up *u);
void up_missing_tell(const struct up *u); /* logs that the cluster serves without them */

/* --- up_run.c */

/* Start all processes.  Returns an exit code when all have ended. */
int up_run_loop(struct up *u);
void up_run_continue_start(struct up *u);                      /* a child is ready, or is no longer waited for */
void up_run_follow_size(struct up *u);                         /* run the routers and memds that the settings want */
void up_run_list_awaited(const struct up *u, struct buf *who); /* appends what the start waits for */
/* A child has ended and must not be started again: stop all others, and exit with code. */
void up_run_give_up(struct up *u, int code);

/* --- up_handover.c */

/* Call it before up_start.  argv: the command and its flags, without operands. */
void up_handover_remember(struct up *u, int argc, char **argv);
void up_handover_forget(struct up *u);
/* If this program replaces a supervisor, set u->taken, u->home and the state.  -1: go on; else an exit code. */
int up_handover_take(struct up *u);
void up_handover_confirm(struct up *u); /* all of u->taken is adopted */
void up_handover_describe(const struct up *u, enum handover_role role, struct handover *h); /* what all roles have */
void up_handover_begin(struct up *u); /* when signals are watched, before the children start; adopts those that run */
void up_handover_end(struct up *u);   /* when the loop runs no more */

/* --- up_flush.c */

#define UP_FLUSH_HURRIED "a second signal has cut the shutdown short"
#define UP_FLUSH_LATE "the archive or the nodes took longer than `ddb up --archive-wait` allows"

void up_flush_forget(const struct up *u); /* at the start: a failure of the last shutdown no longer counts */
void up_flush_begin(struct up *u);        /* sets u->flush, unless there is nothing to do */
void up_flush_reap(struct up *u);         /* call it when any child has ended */
void up_flush_abandon(struct up *u, const char *why);
int up_flush_report(const char *home); /* logs if the last shutdown could not archive; the exit code of `ddb down` */

/* --- up_disks.c */

void up_disks_begin(struct up *u);
void up_disks_reap(struct up *u); /* call it when any child has ended */
void up_disks_end(struct up *u);

/* --- up_size.c */

void up_size_begin(struct up *u);
void up_size_new_host(const struct up *u); /* in the probe: a host of `ddb init` or `ddb join` gets its nodes */
void up_size_interrupt(struct up *u);      /* ends the process; the next one goes on with its work */

/* --- up_scrub.c */

void up_scrub_begin(struct up *u);
void up_scrub_schedule(struct up *u);  /* scrub_ms has changed */
void up_scrub_reap(struct up *u);      /* call it when any child has ended */
void up_scrub_interrupt(struct up *u); /* ends the run that is under way */
void up_scrub_end(struct up *u);

/* --- up_seed.c: those that return a code return 0, or an exit code after saying why. */

int up_seed_check(const struct up *u); /* may the prepared home start with this --seed, or without one? */
void up_seed_begin(struct up *u);      /* when all children are added: sets seed_router, and holds the routers back */
int up_seed_port(const struct up *u);  /* of that router, once it is ready */
void up_seed_done(struct up *u);       /* the probe has succeeded */
void up_seed_reap(struct up *u);       /* call it when any child has ended; starts the routers */
bool up_seed_is_for_each_key(const struct up *u);
/* In a child: become `ddb seed--helper --for whose`.  url: of a router. */
[[noreturn]] void up_seed_exec(const struct up *u, const char *url, const char *whose);

/* --- up_seeder.c: these do nothing unless up_seed_is_for_each_key. */

int up_seeder_begin(struct up *u);      /* before the routers start; 0, or an exit code after saying why */
void up_seeder_reap(struct up *u);      /* call it when any child has ended */
void up_seeder_interrupt(struct up *u); /* ends the seeding that is under way */
void up_seeder_end(struct up *u);

/* --- up_service.c */

bool up_service_is(pid_t pid);                                 /* the process belongs to ddb.service */
bool up_service_say_runs(const char *home);                    /* true after logging that the service runs this home */
void up_service_describe(const struct up *u, struct buf *out); /* the end of the greeting: how the cluster stops */

/* --- up_status.c: these do nothing unless the supervisor is a service. */

void up_status_begin(struct up *u);
void up_status_show(struct up *u);      /* at once; a timer does it, too */
void up_status_interrupt(struct up *u); /* ends the child that asks the router */
void up_status_end(struct up *u);       /* when the loop runs no more */

/* --- up_settings.c */

/* After the flags: read the settings of this home (as home_find takes it), and choose.  Exits after a mistake. */
void up_settings_load(struct up *u, const struct opt_usage *usage, const char *home);
void up_settings_take_live(struct up *u);              /* take the settings that may change during a run */
void up_settings_begin(struct up *u, struct net *net); /* follow the files of u->home; before anything starts */
/* Leave the stored values to a program that replaces this process, so that it depends on no file. */
void up_settings_bequeath(const struct up *u);
void up_settings_pass(struct up_child *c); /* in the new process: add its settings to arguments and environment */
void up_settings_on_hup(uv_signal_t *s, int number);
bool up_settings_has_hung_up(const struct up *u); /* must the SIGHUP at hup_ms stop the cluster? */
/* The start is ready: name the flags that only the last one had, and record those of this one. */
void up_settings_record_flags(const struct up *u);

/* --- up_level.c: those that return a code return 0, or an exit code after saying why. */

#define UP_LEVEL_OPT(u)                                                                                \
	OPT_U64(0, "format-level", "N",                                                                \
	        "create the cluster at this format level, for earlier versions (default: the newest)", \
	        &(u).level.given, FORMAT_LEVEL_FIRST, FORMAT_LEVEL_LAST)

/* Before anything is written for a new cluster: does --format-level allow the other options? */
int up_level_check_features(const struct up *u, bool is_init);
int up_level_choose(struct up *u, const char *home); /* sets the level of u->cluster, which is new and not yet saved */
/* Compare --format-level with the cluster file c of this home, and then forget the option. */
int up_level_check_home(struct up *u, const char *home, const struct cluster *c);
void up_level_warn_if_low(const struct up *u); /* at the first start with a cluster file that was already there */

/* --- up_options.c */

/*
 * For `ddb init` and `ddb join`: as opt_parse, with the options of usage and, unlisted, those of `ddb up` that suit one
 * host of several.  Initializes u.  *home and *region are for up_start.
 */
int up_parse(struct up *u, const struct opt_usage *usage, int argc, char **argv, const char **home,
             const char **region);

/* --- up.c */

void up_init(struct up *u); /* as if no option was given */
/*
 * Run the cluster that the options in u describe, at u->at.  Returns an exit code when it has ended or, with detach, is
 * ready.
 *   home    as home_find takes it; not used if the cluster is ephemeral
 *   region  if the home has several, start only this one; may be NULL
 */
int up_start(struct up *u, const char *home, const char *region);
int up_serve(struct up *u); /* the part of it that locks, prepares and supervises the one cluster of u->home */
struct up_child *up_add_node(struct up *u, const char *node);
struct up_child *up_add_router(struct up *u, const char *name);
/* How many ddb-memds this host runs, if the settings want so many.  On a single host, tells the daemons. */
unsigned up_settle_memds(const struct up *u, unsigned wanted);
struct up_child *up_add_memds(struct up *u, unsigned number); /* from 2 on; the first is a control */
struct up_child *up_add_relay(struct up *u);
const char *up_control_name(enum up_control control); /* of its child */
bool up_wants_control(const struct up *u, enum up_control control);
struct up_child *up_add_control(struct up *u, enum up_control control);
bool up_wants_archive(const struct up *u);
struct up_child *up_add_archive(struct up *u);
bool up_wants_relay(const struct up *u);
/* How a start has ended, as exit_pipe carries it.  Earlier versions write and read only the code. */
struct up_outcome {
	uint8_t code;
	uint8_t serves; /* 1: the cluster stays up, whatever the code is */
};
void up_report(struct up *u, struct up_outcome o); /* tells the process that waits for our start, if there is one */
void up_announce(struct up *u); /* tells the user, the home and the first process that the cluster is ready */
/* The same for several regions.  home and at: of the first that runs.  names: "regions A, B". */
void up_announce_regions(struct up *u, const char *home, const struct endpoint *at, const char *names, int code);

#endif
