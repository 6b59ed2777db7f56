/*
 * journal: tells the agents of format level 10 when to rebuild their indexes of the archive's records
 * (ddb-protocol(5)).  Only they use its verbs.  The count is not stored, because each epoch has serial numbers of its
 * own.
 */
#ifndef AUTOADMIN_JOURNAL_H
#define AUTOADMIN_JOURNAL_H

#include "env/autoadmin.h"

struct journal {
	uint32_t changes;
};

void journal_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);
void journal_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
