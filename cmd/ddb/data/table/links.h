/*
 * links: what only a region's home can tell or do about a global table: the state of its links, why a replica has
 * vanished, and giving up a lost region.  It asks autoadmin, and not the API.
 */
#ifndef DDB_DATA_TABLE_LINKS_H
#define DDB_DATA_TABLE_LINKS_H

#include "calls/rpc.h"
#include "remote/data.h"

struct links {
	const char *table;
	char *home;
	struct cluster cluster;
	struct rpc *rpc;   /* NULL: no home is at hand */
	struct buf answer; /* autoadmin's last one */
	struct bytes list; /* in it: the links of all tables, a JSON array */
};

/*
 * Find the home of a region.  It is at hand if d's server is the router of a home on this machine, or --home names it.
 * Otherwise l knows nothing, and that is no error.
 */
void links_open(struct links *l, const struct data *d, const char *region);
void links_close(struct links *l);

void links_fetch(struct links *l); /* asks once; without an answer there are no links */
/* The link over which the writes of that region come, as autoadmin's status has it.  Valid until the next request. */
bool links_find(const struct links *l, const char *from, struct bytes *link);

/* The text of the newest event about the table's replica in that region, to be freed; NULL: none is known. */
char *links_event(struct links *l, const char *region);
/* Log what the removal of a replica may be waiting for.  d->schema has the table; a plain one logs nothing. */
void links_explain_wait(const struct data *d);
/* Remove the replica without asking its region.  0, or an exit code after logging why. */
int links_lose(struct links *l, const char *region);
void links_warn_of_earlier(const struct data *d, const char *region); /* if it would leave while it takes writes */

#endif
