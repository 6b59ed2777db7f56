/* tables_update: changes of a table's definition.  A definition is one row, so it changes atomically. */
#ifndef AUTOADMIN_TABLES_UPDATE_H
#define AUTOADMIN_TABLES_UPDATE_H

#include "catalogue/changes.h"
#include "catalogue/state.h"

/* A change of a definition between its two steps.  Zeroed at first. */
struct tables_updating {
	struct table new;
	struct tables_new rows;      /* the tables of new indexes */
	struct autoadmin_drop *drop; /* owned: the groups of removed indexes */
	struct bytes gone;           /* list of their tables' names; owned */
};

/* The body is a change, as for tables_update_apply. */
void tables_update_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void tables_update(struct autoadmin *a, struct bytes name, struct bytes change); /* by autoadmin itself */
/*
 * Set the attributes of `change` in the definition `old`, and remove those that are NULL in it.  The Version in change
 * names the definition from which it was made; if old has another one, the result is RESULT_STALE_SCHEMA.
 * RESULT_OK: *out is the new definition, with the given version.  RESULT_INVALID: that would be no definition.
 */
enum result tables_update_apply(struct item_build *b, struct bytes old, struct bytes change, uint64_t version,
                                struct table *out);

/* The two steps, for changes that other modules queue.  A refusal appends its text to why. */
enum result tables_update_build(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_table *t,
                                struct bytes change, struct tables_updating *u, struct buf *why);
void tables_update_done(struct autoadmin *a, struct autoadmin_table *t, struct tables_updating *u);
void tables_update_fini(struct tables_updating *u);

#endif
