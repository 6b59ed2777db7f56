/*
 * tables_delete: DeleteTable.  One write removes the table and the hidden tables of its indexes.  A table that has to
 * wait for ddb-archive becomes DELETING first (deletion.h).
 */
#ifndef AUTOADMIN_TABLES_DELETE_H
#define AUTOADMIN_TABLES_DELETE_H

#include "catalogue/state.h"

/* A deletion between its two steps.  Zeroed at first. */
struct tables_deleting {
	struct autoadmin_drop *drop; /* owned until done */
	struct table rest;           /* what stays for its streams; id 0: nothing */
};

void tables_delete_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_delete(struct autoadmin *a, const struct autoadmin_table *t); /* by autoadmin itself */

/* The two steps, for changes that other modules queue.  They check nothing.  The second frees t, and answers conn. */
void tables_delete_build(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                         struct tables_deleting *d);
void tables_delete_done(struct autoadmin *a, struct autoadmin_table *t, struct tables_deleting *d, uint64_t conn,
                        uint64_t rid, const char *by);
void tables_delete_fini(struct tables_deleting *d);

#endif
