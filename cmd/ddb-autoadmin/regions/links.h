/* links: what the active relay reports about its links, for the status, the metrics and the troubles. */
#ifndef AUTOADMIN_LINKS_H
#define AUTOADMIN_LINKS_H

#include "env/autoadmin.h"

#define LINKS_PATIENCE_MS 10000 /* a link may fail, and the lease be free, for this long before that is a trouble */
#define LINKS_BEHIND_MS 60000   /* a greater lag is a trouble */

struct autoadmin_table;
struct json_write;

struct links {
	struct link *v; /* ascending by table and region */
	size_t n;
	uint64_t reported_at;
	uint64_t relayed_at; /* when a relay was last active, or none was needed */
	uint64_t judged_at;
};

/* A page of relay_report.  After the last one, links that no page had are forgotten. */
void links_report(struct autoadmin *a, struct bytes reports, bool more);
/* relayed: a relay holds the lease. */
void links_tick(struct autoadmin *a, bool relayed);
/* The members "relay" and "links" of the report or of a page, for these tables. */
void links_write(const struct autoadmin *a, struct json_write *w, bool relayed,
                 const struct autoadmin_table *const *tables, size_t n);
void links_metrics(const struct autoadmin *a, struct buf *out, bool relayed);
/* Do the writes of all its peers reach this global table without delay? */
bool links_are_current(const struct autoadmin *a, const struct autoadmin_table *t);
void links_clear(struct autoadmin *a);

struct bytes links_text(struct bytes text); /* as much of a relay's text as is fit for an event */

/* Raises the trouble of an unfinished resync now, so that status fails as soon as the event of a copy is there. */
void links_report_resync(struct autoadmin *a);

#endif
