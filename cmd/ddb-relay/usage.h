/*
 * usage: adds up the write capacity that replicated writes consume in provisioned tables and their global indexes, as a
 * report for ddb-gac.  The report asks for no share: replicated writes are never refused, but leave less for clients.
 * Does not: read a clock, send anything.
 */
#ifndef RELAY_USAGE_H
#define RELAY_USAGE_H

#include "data/table.h"
#include "proto/msg.h"

struct usage_table;

struct usage { /* zeroed is empty */
	struct usage_table *tables;
};

void usage_add(struct usage *u, const struct table *t, const struct msg_global_written *m);
bool usage_is_empty(const struct usage *u);
void usage_take(struct usage *u, struct buf *uses); /* appends a list of `use` messages, and empties u */
void usage_fini(struct usage *u);

#endif
