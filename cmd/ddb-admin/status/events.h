/*
 * events: reads the cluster's event log from autoadmin.  An event is one line of JSON; events come in the order of
 * time.
 */
#ifndef ADMIN_STATUS_EVENTS_H
#define ADMIN_STATUS_EVENTS_H

#include "calls/rpc.h"

/* Record the event that a process of this host restarts from dir.  It is lost if no autoadmin is active. */
void events_record_deploy(struct rpc *l, const struct cluster *c, const char *process, const char *dir);

struct events_line {
	struct bytes json;      /* a view */
	uint64_t number, us;    /* us: when, since 1970 */
	char *kind, *text, *by; /* by may be NULL */
};

/* Take a line off *lines.  False: there is none.  A malformed line has number 0. */
bool events_next(struct bytes *lines, struct events_line *e);
void events_line_fini(struct events_line *e);
void events_put(const struct events_line *e, struct buf *out); /* a line for people */

#endif
