/* tables_create: CreateTable. */
#ifndef AUTOADMIN_TABLES_CREATE_H
#define AUTOADMIN_TABLES_CREATE_H

#include "catalog/state.h"

/* The body is the definition, as the router has checked it. */
void tables_create_request(struct aa *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
/* The groups of t maintain its indexes, so it may take items: write ACTIVE into the catalogue. */
void tables_create_activate(struct aa *a, const struct aa_table *t);

#endif
