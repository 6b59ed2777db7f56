/*
 * journal: the names of the archive's records that have changed last (ddb-protocol(5)), as one row of the catalogue.
 * From it the agent of each host learns what to read again for its index.
 */
#ifndef AUTOADMIN_JOURNAL_H
#define AUTOADMIN_JOURNAL_H

#include "env/autoadmin.h"

#define JOURNAL_BYTES_MAX 4096 /* about 130 names; an agent that has missed more reads all records */

struct journal {
	uint64_t serial;  /* of the last change */
	struct buf names; /* oldest first, each with its length */
};

void journal_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void journal_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

bool journal_load(struct autoadmin *a, struct bytes row);
void journal_clear(struct autoadmin *a);

#endif
