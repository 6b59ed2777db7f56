/*
 * status: the facts about a cluster, for `ddb status` and `ddb doctor`.  status_collect.c asks the processes,
 * status_local.c reads this host's files, status_sum.c sums up by host, and checks/ judges the result.
 */
#ifndef ADMIN_STATUS_STATUS_H
#define ADMIN_STATUS_STATUS_H

#include <sys/types.h>

#include "admin/cluster_state.h"
#include "base/bytes.h"
#include "calls/rpc_fanout.h"
#include "checks/checks.h"
#include "encrypt/census/encrypt_census.h"
#include "encrypt/encrypt_source.h"
#include "health/link_faults.h"
#include "kit/kit_home.h"
#include "proto/metrics_parse.h"
#include "settings/settings_msg.h"

struct json_write;
struct layout;

enum status_absence { STATUS_DOWN, STATUS_HANGS, STATUS_UNREACHABLE, STATUS_FOREIGN /* of another cluster */ };

struct status_process {
	char *name;       /* "node-a" */
	const char *kind; /* these two as in struct rpc_fanout */
	const struct cluster_node *node;
	char *host; /* "tls:b.example:7001" if it may run on another host; else NULL */
	bool up;
	bool here;                     /* host is this one.  Only set where a check needs it */
	enum status_absence absence;   /* if it is not up */
	pid_t hangs;                   /* its pid, if it hangs on this host; else 0 */
	char *version;                 /* of ddb; NULL: not known */
	struct msg_process_state told; /* points into answer; zeroed if it is not up */
	struct buf answer;
	const struct status_host *runs_on; /* from status_sum; NULL: not known */
};

struct status_traffic {                              /* of the last minute */
	size_t routers;                              /* that have reported it */
	double requests, failed, throttled, refused; /* per second */
	uint64_t refusals;                           /* their number */
	struct metrics_parse_times times;
};

struct status_host { /* points into the processes.  Of several nodes, the worst counts */
	char *name;
	const char *addr; /* of one of its processes; NULL: the cluster has only this host */
	const char *zone; /* of its first node; NULL: it has none */
	size_t processes, up;
	enum status_absence absence; /* of one that is not up */
	size_t nodes, nodes_up, nodes_told, nodes_keyed;
	size_t routers, routers_up, routers_tls;
	bool known; /* it has nodes, and all of them have told of it */
	struct msg_process_host told;
	bool any_key, disk_low;
	uint64_t resident_bytes, free_bytes, disk_bytes;
	unsigned used_percent;
	uint64_t sync_us;    /* 0: not known */
	const char *slowest; /* the node with that time */
	double clock_ahead_s;
	uint64_t clock_spread_us;
	struct status_traffic traffic;
};

struct status_job {      /* on whichever host; ages may be PROCESS_NEVER */
	uint64_t done_s; /* since a run has passed */
	uint64_t ran_s;  /* since the last run, which the other members describe */
	const struct status_host *host;
	unsigned code;
	bool failed;
};

struct status_leftover { /* the directory of a node that is not in the cluster */
	char *dir;
	uint64_t bytes;
};

struct status_local {     /* what only this host shows.  A text is NULL or empty if there is nothing to say */
	const char *addr; /* of a node of this host; only set if it has a port */
	bool is_default;  /* commands find the home without an option */
	char *source;     /* as trouble_source */
	char *scrub_trouble, *notice, *hostd_fault;
	struct buf settings_fault, key_fault; /* why the host would not start again */
	struct settings_doc settings;         /* of the cluster */
	bool demands_encryption, lacks_archive_key, scrub_is_off;
	unsigned supervisor_level; /* 0: not known */
	bool disk_is_full;         /* that of the home */
	uint64_t free_bytes;
	char *archive_file_system; /* the type, if the archive is a directory */
	enum kit_state kit;
	const char *loss; /* as home_loss */
	struct status_leftover *leftovers;
	size_t leftovers_n;
};

struct status_region { /* another region of the same home */
	char *name, *home;
	const char *state; /* "up", "starting" or "down" */
	char *endpoint;    /* NULL unless it is up */
};

struct status {
	char *home;
	struct cluster cluster;
	pid_t supervisor; /* 0: none, or not in this PID namespace */
	char *endpoint;   /* "http://127.0.0.1:8000"; NULL: not ready */
	bool in_memory;   /* `ddb up --in-memory` runs the home */
	struct status_process *processes;
	size_t processes_n, up;
	/* Those of this host are asked, too, but not listed.  Their kind is NULL if they have no socket. */
	struct status_process hostd, supervising;
	struct link_faults links;
	char **gone; /* addresses in the cluster file that were removed from the cluster; they are no processes */
	size_t gone_n;
	struct cluster_state state; /* from autoadmin; empty if none has answered */
	bool lacks_tables;          /* the cluster is so large that they come in pages */
	struct buf why;             /* why state is empty */
	struct status_region *regions;
	size_t regions_n;
	struct encrypt_census census; /* empty if there is no sign of encryption */
	struct encrypt_source source; /* of this host, if it has one */
	struct status_local local;
	bool knows_recovery;
	const char **unprotected; /* the tables in state that lack point-in-time recovery, if that is known */
	size_t unprotected_n;

	/* From status_sum. */
	struct status_host *hosts;
	size_t hosts_n, routers;
	bool all_known;         /* hosts */
	bool routers_are_local; /* those of other hosts cannot be asked */
	struct status_traffic traffic;
	enum process_manager manager; /* of the hosts that answer, and so probably of the others */
	struct status_job jobs[PROCESS_JOBS];
	uint64_t archive_lag_s; /* PROCESS_NEVER: no host reports one */
	uint64_t age_s;         /* of the oldest home */

	/* From checks_run. */
	struct checks_finding *findings;
	size_t findings_n;
};

enum status_depth { STATUS_HEALTH, STATUS_TABLES, STATUS_ALL }; /* each gathers more, and takes longer */

void status_collect(struct status *s, enum status_depth depth); /* sets all but home and cluster, which it needs */
void status_fini(struct status *s);                             /* frees those two as well */

void status_local_read(struct status *s, enum status_depth depth); /* when the processes have answered */
void status_local_fini(struct status_local *l);

void status_sum(struct status *s);
void status_sum_fini(struct status *s);
bool status_sum_has_archive(const struct status *s);       /* a lone host has one in its home */
bool status_sum_lacks_agent(const struct status *s);       /* an archive is set, and certainly no host runs its agent */
const char *status_sum_state(const struct status_host *h); /* "up", "partial", "down", "hangs" or "foreign" */
uint64_t status_sum_latency_us(const struct status_traffic *t, double quantile); /* 0: there were no requests */

bool status_hosts_is_same(const char *addr, const char *other); /* are both tls: addresses of one host? */
bool status_hosts_are_siblings(const struct status_process *p, const struct status_process *other); /* at one port */
/* By the active autoadmin's report: is addr on another host, whose nodes are all down or were removed as lost? */
bool status_hosts_is_dead(const struct status *s, const char *addr);
/* Move the processes that were removed with a node or its host from s->processes to s->gone. */
void status_hosts_forget_removed(struct status *s);

/* Set absence, hangs and here of the processes that are not up.  asks: their requests, in the same order. */
void status_ports_try(struct status *s, const struct rpc_fanout *asks);
bool status_ports_accepts(const char *unix_addr);

void status_links_find(struct status *s); /* adds the troubles that follow from s->links */
/* Does a process report no way at all to one that has answered?  The latter may have come back just now. */
bool status_links_are_doubtful(const struct status *s);
/* Has the host of each process that seems to hang long been silent to others?  Else it may just have started. */
bool status_links_confirm_hangs(const struct status *s);

bool status_verdict_all_answer(const struct status *s); /* every process does, and autoadmin hears every node */
bool status_verdict_is_healthy(const struct status *s); /* no check has found a problem */
/* What is wrong with the process and what to do, to be freed.  NULL if it is up, or the text of another has it. */
char *status_verdict_of_process(const struct status *s, const struct status_process *p);
/* Append "healthy: ..." or "problem: ..." with the first problem, without a newline. */
void status_verdict(const struct status *s, struct buf *out);
char *status_verdict_line(const struct checks_finding *f); /* its text and its command; to be freed */

void status_overview(const struct status *s, bool all, struct layout *p); /* all: long lists are not cut short */
void status_overview_lines(const struct status *s, struct buf *out);
void status_overview_json(const struct status *s, struct json_write *w); /* members of an open object */

void status_show_endpoint(const struct status *s, struct buf *out); /* and the home; not escaped */
void status_show_json(const struct status *s, struct buf *out);
/* Tables for people: the processes, then each list of objects in autoadmin's JSON, with a column for each member. */
void status_show_text(const struct status *s, double now_s, struct buf *out);

#endif
