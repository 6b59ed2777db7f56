/* loader: reads the whole catalogue at the start of an epoch, and hands each row to the module that owns it. */
#ifndef AUTOADMIN_LOADER_H
#define AUTOADMIN_LOADER_H

#include "catalogue/catalogue.h"

/* A table of these ends with pk NULL.  Rows of other kinds are ignored, for a later version may have written them. */
struct row_kind {
	const char *pk;
	bool (*load)(struct autoadmin *a, struct bytes row);           /* false: the row is malformed */
	void (*clear)(struct autoadmin *a);                            /* forget what was loaded; or NULL */
	void (*first)(struct autoadmin *a, struct catalogue_write *w); /* add the rows of a new cluster; or NULL */
};

/* If the catalogue is empty, its first rows are written.  Then `loaded` is called; on failure the lease is lost. */
void loader_start(struct autoadmin *a, const struct row_kind *kinds, void (*loaded)(struct autoadmin *a));
void loader_clear(struct autoadmin *a, const struct row_kind *kinds);

#endif
