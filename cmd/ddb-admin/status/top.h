/*
 * top: the current load of a cluster.  top.c has the command and the terminal, top_scrape.c collects the figures,
 * top_findings.c judges them, and top_show.c prints them.
 */
#ifndef ADMIN_STATUS_TOP_H
#define ADMIN_STATUS_TOP_H

#include "home/cluster.h"
#include "proto/metrics_parse.h"

#define TOP_EVENTS 5
#define TOP_CALLERS 10   /* for people; JSON has all */
#define TOP_HOT_TABLES 3 /* the partitions of so many of the busiest tables are shown */

struct top_node {
	char *name, *zone;
	bool up;
	double requests, refused;  /* a second */
	double sync_ms, behind_ms; /* p99 of a log sync, and of the lag from chosen to applied */
	double sync_median_ms;
	bool disk_low;
	double leads, free_bytes, cpu; /* cpu: cores */
	bool measured;                 /* it reports its pressure; earlier versions do not */
	double pressure, loop, syncs;  /* per cent, as in the message pressure_told */
};

struct top_table {
	char *name;
	double requests, refused, throttled, failed; /* a second; requests: all of them */
	double ms;                                   /* mean latency */
	double read_units, write_units;              /* a second */
	double hot_share;                            /* of its hottest key, 0 to 1; only for TOP_HOT_TABLES */
	const char *hot_advice;                      /* NULL: that key is not hot */
};

struct top_op {
	char *name;
	double requests, refused, failed; /* a second; refused: with those that were throttled */
	struct metrics_parse_times times; /* since the previous scrape */
};

struct top_caller { /* with one operation and one table */
	char *name, *op, *table;
	double requests, units, scanned, returned; /* a second */
};

struct top_part {
	const char *table;
	uint64_t group;
	double reads, writes; /* a second */
	bool measured;        /* some node reports heat */
	double heat;          /* per cent of the node that it costs most */
};

struct top_link { /* of a global table, from a peer to this region */
	char *table, *from;
	double lag_ms;
	bool failing;
};

struct top {                                    /* of one moment; each list begins with the busiest */
	uint64_t us;                            /* when, since 1970 */
	double requests, throttled, failed, ms; /* of all routers; ms: the p99 latency */
	struct top_node *node;
	struct top_table *table; /* those with requests */
	struct top_op *op;
	struct top_caller *caller; /* the wasteful ones first, then by units */
	struct top_part *part;
	struct top_link *link; /* begins with the one that lags most */
	size_t nodes, tables, ops, callers, parts, links;
	struct buf events; /* the last ones, lines as in events.h */
	struct buf away;   /* names of processes that do not answer, with a blank before each */
	size_t answers;
};

struct top_scraper;

struct top_scraper *top_scraper_open(const char *home, const struct cluster *c);
void top_scraper_close(struct top_scraper *l);
/* Rates are since the previous call; the first call has none.  Each round of requests takes at most wait_ms. */
void top_scrape(struct top_scraper *l, unsigned wait_ms, struct top *out);
void top_fini(struct top *t);

bool top_is_wasteful(const struct top_caller *c); /* it reads many items, and its filter drops nearly all */
bool top_has_slow_disk(const struct top_node *n);
void top_findings(const struct top *t, struct buf *out); /* the worst case of each kind */

void top_show_json(const struct top *t, struct buf *out); /* an object a line */
/* Tables for people, in at most so many lines; 0: as many as there are.  out is empty. */
void top_show_text(const struct top *t, size_t lines, struct buf *out);

#endif
