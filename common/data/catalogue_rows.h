/*
 * catalogue_rows: builds those rows of the catalogue that both ddb-autoadmin and a rescue write.
 * cmd/ddb-autoadmin/catalogue/catalogue.h lists all rows.
 * Each function resets b, and leaves the item open for further attributes.
 */
#ifndef COMMON_DATA_CATALOGUE_ROWS_H
#define COMMON_DATA_CATALOGUE_ROWS_H

#include "item/item_build.h"

#define CATALOGUE_EVENTS_MAX 10000 /* the rows of events are a ring of this size */

struct catalogue_rows_node {
	uint32_t incarnation, number;
	const char *name, *zone, *addr;
	uint64_t attempt;
	bool retired;
};

void catalogue_rows_begin(struct item_build *b, const char *pk, struct bytes sk); /* any row, with only its key */
void catalogue_rows_counters(struct item_build *b, uint64_t table, uint64_t group, uint64_t incarnation,
                             uint64_t version);
void catalogue_rows_node(struct item_build *b, const struct catalogue_rows_node *n);
void catalogue_rows_host(struct item_build *b, uint32_t number, struct bytes key);
void catalogue_rows_table(struct item_build *b, struct bytes name, struct bytes definition, struct bytes partitions);
/* From format level 10 on, an event's row has this as `trouble`.  It may have the `version` of its node, too. */
enum catalogue_trouble { CATALOGUE_NO_TROUBLE, CATALOGUE_TROUBLE_BEGINS, CATALOGUE_TROUBLE_ENDS };
void catalogue_rows_event(struct item_build *b, uint64_t number, struct bytes json);

#endif
