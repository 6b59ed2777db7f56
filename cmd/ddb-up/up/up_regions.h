/*
 * up_regions: `ddb up --regions`: one process that runs a supervisor for each region of a home.
 * cmd/ddb-up/up/DESIGN, Several regions, describes it.  Functions that return an int give 0, or an exit code after
 * logging why.
 */
#ifndef UP_UP_UP_REGIONS_H
#define UP_UP_UP_REGIONS_H

#include "up/up.h"

#define UP_REGIONS_MAX (CLUSTER_PEERS_MAX + 1)

struct up_region {
	char *name, *home;
	struct endpoint at; /* of its router */
	int reserved;       /* as in struct up, which has that of the first region */
	pid_t pid;          /* of its supervisor; 0: the region is down */
	int report;         /* a socket on which the supervisor reports the end of its first start; -1: none */
};

struct up_regions {
	struct up *up; /* the options, and the cluster of the first region */
	struct up_region v[UP_REGIONS_MAX];
	size_t n;
	int signals, requests; /* a signalfd; the socket at which later runs of `ddb up` ask for a region */
	int handover;          /* of handover_socket_listen */
	bool stopping;
	int start_code; /* of the first region that serves without some of its processes; else 0 */
	int code;
};

/* --- up_regions_home.c */

/* Append the names of --regions to u->regions.  On failure why gets one line. */
bool up_regions_parse(struct up *u, const char *list, struct buf *why);
/* Check that the home may get these regions, and bring a cluster that it has already to the format level for peers. */
int up_regions_admit(const struct up *u);
/*
 * In a locked home: create the regions that it lacks, reserve a port for each region, and enter the ports in the
 * cluster files of the others.  Sets r->v and r->n, also on failure.
 */
int up_regions_prepare(struct up_regions *r);

/* --- up_regions.c */

/* Run the regions of the home until a signal comes. */
int up_regions_serve(struct up *u);
int up_regions_resume(struct up *u); /* the same, from u->taken */
/* Have the process that runs the home start u->only, or all regions that are down.  -1: there is nothing to ask for. */
int up_regions_request(const struct up *u);

#endif
