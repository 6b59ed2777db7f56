/*
 * tables_drop: removes tables in a write of the catalogue.  The same write lists their groups in a drop row, so that
 * the nodes drop them even if this autoadmin dies.
 */
#ifndef AUTOADMIN_TABLES_DROP_H
#define AUTOADMIN_TABLES_DROP_H

#include "catalog/state.h"

/* While w is built: add the groups of t to d, and end the splits of t.  Then write d as a row. */
void tables_drop_add(struct aa *a, struct catalogue_write *w, struct aa_drop *d, const struct aa_table *t);
void tables_drop_put(struct aa *a, struct catalogue_write *w, const struct aa_drop *d);
/* The write has succeeded: remove the table, if there is one, from the state and from memds. */
void tables_drop_forget(struct aa *a, struct bytes name);

#endif
