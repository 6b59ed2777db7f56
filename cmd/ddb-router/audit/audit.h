/*
 * audit: a router's part of the audit log (ddb-audit(5)).  Nothing here waits for the disk.
 * Does not: know requests (api/api_audit.h does).
 */
#ifndef ROUTER_AUDIT_AUDIT_H
#define ROUTER_AUDIT_AUDIT_H

#include "audit/audit_line.h"
#include "proto/process_state.h"

struct audit;

struct audit *audit_open(const char *home);
void audit_close(struct audit *a); /* NULL is harmless */

/*
 * Adds a line with the present time.  Refusals beyond their rate are only counted.  Those without a caller have a limit
 * of their own, so that strangers cannot hide what policies refuse.  a may be NULL.
 */
void audit_add(struct audit *a, const struct audit_line *line);
void audit_tick(struct audit *a);         /* every few seconds: says how many lines were left out or lost */
void audit_count_unsent(struct audit *a); /* a line for the log of a peer is lost */
void audit_metrics(struct audit *a, struct buf *out, struct process_state *state);

#endif
