/*
 * status: the state of `ddb status`.  status.c collects it, status_trouble.c finds what is wrong, status_verdict.c sums
 * that up, and status_show.c prints it.  status_hosts.c knows which hosts are dead, status_ports.c why a process does
 * not answer, and status_links.c which links are bad.
 */
#ifndef ADMIN_STATUS_STATUS_H
#define ADMIN_STATUS_STATUS_H

#include <stdbool.h>
#include <sys/types.h>

#include "admin/cluster_state.h"
#include "base/bytes.h"
#include "calls/rpc_fanout.h"
#include "encrypt/census/encrypt_census.h"
#include "encrypt/encrypt_source.h"
#include "health/link_faults.h"

#define STATUS_UNHEARD "autoadmin does not hear from node %s; see `ddb events`"

enum status_absence { STATUS_DOWN, STATUS_HANGS, STATUS_UNREACHABLE, STATUS_FOREIGN /* of another cluster */ };

struct status_process {
	char *name;       /* "node-a" */
	const char *kind; /* these two as in struct rpc_fanout */
	const struct cluster_node *node;
	char *host; /* "tls:b.example:7001" if it may run on another host; else NULL */
	bool up;
	bool here;                     /* host is this one.  Only set if the process is not up, or has bad links */
	enum status_absence absence;   /* if it is not up */
	pid_t hangs;                   /* its pid, if it hangs on this host; else 0 */
	char *version;                 /* of ddb; NULL: not known */
	struct msg_process_state told; /* points into answer; zeroed if it is not up */
	struct buf answer;
};

struct status_trouble {
	char *kind, *text;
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
	struct cluster_state state;      /* from autoadmin; empty if none has answered */
	bool lacks_tables;               /* the cluster is so large that they come in pages */
	struct buf why;                  /* why state is empty */
	struct status_trouble *troubles; /* what is wrong, apart from processes that do not answer */
	size_t troubles_n;
	struct status_region *regions;
	size_t regions_n;
	struct encrypt_census census; /* empty if there is no sign of encryption */
	struct encrypt_source source; /* of this host, if it has one */
};

/*
 * Add a trouble; any trouble makes `ddb status` fail.  kind is as in ddb-events(1).  The text says what is wrong, and
 * what follows from it.
 */
void status_trouble(struct status *s, const char *kind, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
void status_find_troubles(struct status *s);          /* from the metrics, autoadmin's state and the home's files */
void status_note_supervisors(const struct status *s); /* logs those that are old, but still do their job */
void status_free_troubles(struct status *s);

bool status_hosts_is_same(const char *addr, const char *other); /* are both tls: addresses of one host? */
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

void status_encryption_read(struct status *s, const struct rpc_fanout *asks, size_t n); /* when s->state is set */
void status_encryption_find(struct status *s); /* sets s->source, and adds the troubles */

bool status_verdict_all_answer(const struct status *s); /* every process does, and autoadmin hears every node */
bool status_verdict_is_healthy(const struct status *s); /* and there is no trouble */
/* What is wrong with the process and what to do, to be freed.  NULL if it is up, or the text of another has it. */
char *status_verdict_of_process(const struct status *s, const struct status_process *p);
/* Append "healthy: ..." or "problem: ..." with the first problem, without a newline. */
void status_verdict(const struct status *s, struct buf *out);

void status_show_json(const struct status *s, struct buf *out);
/* Tables for people: the processes, then each list of objects in autoadmin's JSON, with a column for each member. */
void status_show_text(const struct status *s, double now_s, struct buf *out);

#endif
