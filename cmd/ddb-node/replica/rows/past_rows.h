/*
 * past_rows: the rows that recent entries have replaced, for the stale reads that tests ask for (ddb-fault(1)).
 * Source: cmd/ddb-node/replica/rows/DESIGN, Stale reads on demand.
 *
 * A node keeps them only while a router renews a view (messages.def, past_view).  A view hides the writes that are
 * younger than both its age and itself.  Beyond either bound the oldest rows are dropped, and their writes show early.
 */
#ifndef NODE_REPLICA_ROWS_PAST_ROWS_H
#define NODE_REPLICA_ROWS_PAST_ROWS_H

#include "proto/msg.h"

#define PAST_ROWS_MAX 65536
#define PAST_BYTES_MAX ((size_t)32 << 20)

struct node;
struct group;

void past_rows_renew(struct node *n, const struct msg_past_view *m); /* m->view is below MSG_PAST_VIEWS */
/*
 * Until past_rows_leave, image_get and row_iter read g as the view shows it.  An unknown view shows the present.
 * Nothing else may happen to g meanwhile.  It reads the store, and may miss.
 *   key  the only key that will be read; empty: any
 */
void past_rows_enter(struct node *n, struct group *g, unsigned view, struct bytes key);
void past_rows_leave(struct node *n, struct group *g);

/* For replica/, while n->past is set. */
void past_rows_note(struct node *n, struct group *g, uint64_t slot, struct bytes key); /* that entry writes key */
/* Read the rows that entries up to this slot replace, before the store gets these.  False: a read has missed. */
bool past_rows_complete(struct node *n, struct group *g, uint64_t upto);
void past_rows_forget(struct node *n, const struct group *g, uint64_t after); /* g's entries after this slot */
void past_rows_tick(struct node *n);                                          /* frees all when no view is left */
void past_rows_fini(struct node *n);

#endif
