/* progress: the rows in which the active relay saves how far it has got with each global table (relay_progress). */
#ifndef AUTOADMIN_PROGRESS_H
#define AUTOADMIN_PROGRESS_H

#include "catalogue/catalogue.h"

#define PROGRESS_BYTES_MAX (ITEM_BYTES_MAX - 1024) /* of one table; it must fit into a row */

struct progress {
	struct progress_row *rows; /* uthash by the table's id */
};

struct bytes progress_of(const struct autoadmin *a, uint64_t table); /* empty: nothing is saved */

/* While w is built.  When it has succeeded, the next two functions make the same change in memory. */
void progress_put(struct autoadmin *a, struct catalogue_write *w, uint64_t table, struct bytes saved);
void progress_delete(struct autoadmin *a, struct catalogue_write *w, uint64_t table);
void progress_keep(struct autoadmin *a, uint64_t table, struct bytes saved); /* copies it */
void progress_forget(struct autoadmin *a, uint64_t table);

bool progress_load(struct autoadmin *a, struct bytes row);
void progress_clear(struct autoadmin *a);

#endif
