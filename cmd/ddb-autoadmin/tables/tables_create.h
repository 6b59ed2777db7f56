/* tables_create: CreateTable. */
#ifndef AUTOADMIN_TABLES_CREATE_H
#define AUTOADMIN_TABLES_CREATE_H

#include "catalogue/changes.h"
#include "catalogue/state.h"

void tables_create_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* The two steps of a change that creates a table whose name is free.  A refusal appends its text to why. */
enum result tables_create_build(struct autoadmin *a, struct catalogue_write *w, struct bytes asked,
                                struct tables_new *new, struct buf *why);
struct autoadmin_table *tables_create_done(struct autoadmin *a, struct bytes name, struct tables_new *new,
                                           const char *by);
/* The groups of t maintain its indexes, so it may take items: write ACTIVE into the catalogue. */
void tables_create_activate(struct autoadmin *a, const struct autoadmin_table *t);

#endif
