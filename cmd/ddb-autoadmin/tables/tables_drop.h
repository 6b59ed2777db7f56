/*
 * tables_drop: removes tables in a write of the catalogue.  The same write lists their groups in a drop row, so that
 * the nodes drop them even if this autoadmin dies.
 */
#ifndef AUTOADMIN_TABLES_DROP_H
#define AUTOADMIN_TABLES_DROP_H

#include "catalogue/state.h"

/* While w is built: add the groups of t to d, and end the splits of t.  Then write d as a row. */
void tables_drop_add(struct autoadmin *a, struct catalogue_write *w, struct autoadmin_drop *d,
                     const struct autoadmin_table *t);
void tables_drop_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_drop *d);
/* The write has succeeded: remove the table, if there is one, from the state and from memds. */
void tables_drop_forget(struct autoadmin *a, struct bytes name);

#endif
