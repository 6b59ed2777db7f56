/*
 * daemon: what the main of every daemon shares.
 *
 *	static struct daemon d = DAEMON_INIT;
 *	static const struct opt opts[] = { DAEMON_OPTS(d), ..., OPT_END };
 *	...
 *	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
 *	code = daemon_open(&d, "ddb-memds", NET_MEMDS, NULL);      // cluster file, limits, signals, loop, net
 *	if (code == 0) {
 *		... net_listen(d.net, ...), whatever the program is ...
 *		daemon_ready(&d);
 *		code = daemon_run(&d, drain, arg);
 *	}
 *	daemon_close(&d);
 *	return code;
 *
 * SIGTERM, SIGINT, and the closing of what --life-fd names (a pipe that the parent holds) call drain once, from the
 * loop.  The program then finishes what it has begun and calls daemon_end; after DAEMON_DRAIN_MS_MAX, or at a second
 * signal, it is ended anyway.  SIGPIPE is ignored.  DDB_HOME stands in for --home.  DDB_FAULT is armed.
 * The daemon follows the settings of its home.  SIGHUP reads them at once.
 * If the cluster file has lines `host`, the daemon follows it (admission.h), and renews the host's certificate.
 * On several hosts, nodes and routers watch their host (host_watch.h).
 * On an encrypting host it dumps no core, and its loop does not wait for a key command (host_keys_hurry).
 * Does not: fork, change directory, write other files.
 */
#ifndef COMMON_DAEMON_DAEMON_H
#define COMMON_DAEMON_DAEMON_H

#include <uv.h>

#include "base/opt.h"
#include "home/admission.h"
#include "home/cluster.h"
#include "net/net.h"
#include "settings/settings_state.h"
#include "settings/sizing_home.h"

#define DAEMON_DRAIN_MS_MAX 10000
#define DAEMON_FILES_MIN 128 /* the fewest descriptors with which a daemon starts */
#define DAEMON_FD_NONE UINT64_MAX

struct daemon {
	/* options */
	const char *home_wanted;
	uint64_t ready_fd, life_fd;
	unsigned sibling; /* of a router: how many of its host come before it.  They spread over the memds */
	struct settings_state settings; /* the stored ones from daemon_open on */
	/* from daemon_open on */
	char *home;                 /* absolute */
	struct cluster cluster;     /* as it was at the start; see daemon_cluster */
	struct cluster_addrs memds; /* all of them (home/siblings.h), as of now */
	uv_loop_t loop;
	struct net *net;
	struct sizing_home_budgets budgets; /* of a node or router; they change while it runs */
	/* private */
	bool open, draining, ended;
	int code;
	void (*drain)(void *arg);
	void *arg;
	uv_signal_t term, intr, hup;
	uv_poll_t life;
	bool has_life;
	uv_timer_t patience, renewal, settings_timer;
	struct admission admission;
	struct host_watch *host_watch;
	void (*follow)(void *arg);
	void *follow_arg;
	void (*on_settings)(void *arg), (*on_hup)(void *arg);
	void *settings_arg, *hup_arg;
};

#define DAEMON_INIT { .ready_fd = DAEMON_FD_NONE, .life_fd = DAEMON_FD_NONE }

/* clang-format off */
#define DAEMON_OPTS(d) \
	OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME)", &(d).home_wanted), \
	DAEMON_ALONE_OPTS(d)
#define DAEMON_ALONE_OPTS(d) \
	OPT_U64(0, "ready-fd", "FD", "write a newline to this descriptor when ready", &(d).ready_fd, 0, 1 << 20), \
	OPT_U64(0, "life-fd", "FD", "shut down when this descriptor closes", &(d).life_fd, 0, 1 << 20)
/* clang-format on */

/* As opt_parse, with the settings of this program as further options. */
int daemon_parse(struct daemon *d, enum setting_program program, const struct opt_usage *usage, int argc, char **argv);

/*
 * Open the daemon.  Returns 0, or an exit code after logging why; call daemon_close in either case.
 *   program  for logs; not copied.  To log before this call, main calls log_open itself
 *   name     of this instance, such as "node-a"; NULL: program
 */
int daemon_open(struct daemon *d, const char *program, enum net_role role, const char *name);
/* The same for a program that belongs to no cluster: it has no home and no net, and keeps its umask. */
int daemon_open_alone(struct daemon *d, const char *program);
void daemon_limit_log(const struct daemon *d); /* apply --log-level to what is logged before the daemon is open */
/* Call changed now, and from the loop whenever a live setting of the program has changed, until daemon_end. */
void daemon_on_settings(struct daemon *d, void (*changed)(void *arg), void *arg);
void daemon_on_hup(struct daemon *d, void (*reload)(void *arg), void *arg); /* until the shutdown begins */
/* For a daemon with a loop of its own: follow d->settings, every SETTINGS_STATE_POLL_MS and after SIGHUP. */
void daemon_reload(struct daemon *d, bool after_hup);
void daemon_print_settings(void *daemon, struct buf *out,
                           struct process_state *state); /* for its net_on_common_metrics */
void daemon_ready(struct daemon *d);
/* Runs the loop until daemon_end.  Returns the exit code given there. */
int daemon_run(struct daemon *d, void (*drain)(void *arg), void *arg);
/* For a drain that first waits for ms: start the limit DAEMON_DRAIN_MS_MAX only after that. */
void daemon_linger(struct daemon *d, uint64_t ms);
void daemon_end(struct daemon *d, int code); /* the first code counts; any time after daemon_open */
/*
 * Closes the net (net_free) and the loop.  Before that, other users of the loop call uv_close for their handles.
 * Memory that their callbacks use must still be there.
 */
void daemon_close(struct daemon *d);

/* The cluster file as it is now if it lists hosts, else d->cluster.  Keep no pointer into it. */
const struct cluster *daemon_cluster(const struct daemon *d);
/*
 * Call follow from the loop when that or d->memds changes, until the shutdown.  It replaces the last one; NULL: none.
 */
void daemon_follow(struct daemon *d, void (*follow)(void *arg), void *arg);

/* An address of the cluster file, made absolute; to be freed. */
char *daemon_addr(const struct daemon *d, const char *addr);
/* The first of these addresses at which this host can listen, else the first of all; NULL if there is none. */
const char *daemon_own(const struct daemon *d, const struct cluster_addrs *a);
/*
 * Connect to a service (net_dial_service): to this host's own instance, or, while that is unreachable or silent, to the
 * others in turn.  NULL if there is no address, or after logging what is wrong with one.  If a is d->cluster.memds
 * or d->cluster.autoadmin, the connection follows later changes of those lines.
 */
struct net_peer *daemon_dial(const struct daemon *d, const struct cluster_addrs *a, enum net_role role);
/*
 * Connect to the first reachable ddb-gac of the cluster file, not to the nearest: all processes must use the same one,
 * or each ddb-gac would grant a table's whole throughput.  NULL as for daemon_dial.
 */
struct net_peer *daemon_dial_gac(const struct daemon *d);

/* A connection to each of several processes.  Zeroed, with the first three members set, it has none. */
struct daemon_links {
	enum net_role role;
	void (*up)(void *link, bool up); /* as for net_dial, with a struct daemon_link */
	void *arg;
	struct daemon_link {
		struct daemon_links *all;
		char *addr;
		struct net_peer *peer;
	} *v[CLUSTER_ADDRS_MAX];
	size_t n;
};

/* Dial the new addresses of a, but not own (absolute, or NULL).  Hang up on those that it no longer has. */
void daemon_links_set(struct daemon_links *l, const struct daemon *d, const struct cluster_addrs *a, const char *own);
void daemon_links_close(struct daemon_links *l); /* hang up on all; before daemon_close */

#endif
