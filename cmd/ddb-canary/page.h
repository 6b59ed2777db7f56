/*
 * page: what a canary serves over HTTP: / for people, /status.json, and /metrics for Prometheus.
 * The page is one file without scripts.  It shows the home's availability files, which cover all zones, and this
 * canary's results that are in no file yet.
 */
#ifndef CANARY_PAGE_H
#define CANARY_PAGE_H

#include "calls/metrics_page.h"
#include "canary.h"
#include "summary.h"

#define PAGE_NOW_SECONDS 10

struct page {
	struct canary *canary;
	struct metrics_page metrics;
	const struct cluster *cluster;
	struct summary summary; /* as in the files */
	uint64_t read_at;       /* seconds since 1970 */
};

/*
 * Call it once a second.  It reads the files when this canary has written to them, and every 30 s for the other
 * canaries.
 */
void page_refresh(struct page *p, uint64_t now, bool written);
void page_answer(struct http_req *req, void *page); /* a handler for http_listen */

/* All that the page shows at one moment. */
struct page_view {
	char cluster[33]; /* its id */
	const char *region, *zone;
	double objective;
	uint64_t now, succeeded_at; /* seconds since 1970 */
	enum tally_state state;
	struct tally_sum seconds, minutes, hour; /* the last PAGE_NOW_SECONDS, five minutes, and hour */
	struct buf why;                          /* the last failure */
	struct summary summary;
	const struct regions *regions;
	struct failover failover;
};

void page_html(const struct page_view *v, struct buf *out); /* page_html.c */

#endif
