/*
 * top: what a cluster does at this moment.  top.c: the command, and the terminal; top_look.c asks; top_show.c prints.
 */
#ifndef DDB_STATUS_TOP_H
#define DDB_STATUS_TOP_H

#include "cluster/cluster.h"

#define TOP_EVENTS 5
#define TOP_HOT_TABLES 3 /* whose partitions are shown */

struct top_node {
	char *name, *zone;
	bool up;
	double requests, refused;  /* a second */
	double sync_ms, behind_ms; /* 99 % took no longer: a sync of the log; from chosen to readable in the store */
	double leads, free_bytes, cpu; /* cpu: cores */
};

struct top_table {
	char *name;
	double requests, refused, throttled, failed; /* a second; requests: all of them */
	double ms;                                   /* to answer, on average */
};

struct top_part {
	const char *table;
	uint64_t group;
	double reads, writes; /* a second */
};

struct top {                                    /* of one moment; each list begins with the busiest */
	uint64_t us;                            /* when, since 1970 */
	double requests, throttled, failed, ms; /* of all routers; ms: 99 % took no longer */
	struct top_node *node;
	struct top_table *table; /* those with requests */
	struct top_part *part;
	size_t nodes, tables, parts;
	struct buf events; /* the last ones, lines as in events.h */
	struct buf away;   /* names of processes that do not answer, with a blank before each */
	size_t answers;
};

struct top_look;

struct top_look *top_look_open(const char *home, const struct cluster *c);
void top_look_close(struct top_look *l);
/*
 * Rates are those since the last call; the first one has none.  Takes no longer than wait_ms for each question that it
 * asks.
 */
void top_look(struct top_look *l, unsigned wait_ms, struct top *out);
void top_fini(struct top *t);

void top_show_json(const struct top *t, struct buf *out); /* an object a line */
/* Tables for people, in at most so many lines; 0: as many as there are. */
void top_show_text(const struct top *t, size_t lines, struct buf *out);

#endif
