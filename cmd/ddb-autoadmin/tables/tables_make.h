/* tables_make: adds new tables to a write of the catalogue: their definitions, partitions and replicas. */
#ifndef AUTOADMIN_TABLES_MAKE_H
#define AUTOADMIN_TABLES_MAKE_H

#include "catalogue/changes.h"
#include "data/table.h"

/*
 * Give the table `asked` an id, nodes for its replicas, and a row in w.  *t is its definition, which the caller frees.
 * If the result is not RESULT_OK, *text says why.
 */
enum result tables_make(struct autoadmin *a, struct catalogue_write *w, struct bytes asked, struct tables_new *new,
                        struct table *t, const char **text);
/* The same for the hidden tables of those global indexes of t that have none yet. */
enum result tables_make_indexes(struct autoadmin *a, struct catalogue_write *w, const struct table *t,
                                struct tables_new *new, const char **text);
void tables_make_done(struct autoadmin *a, struct tables_new *new); /* the write has succeeded: add them to the state */
void tables_make_fini(struct tables_new *new);

#endif
