/*
 * indexes: which secondary indexes a group maintains.  Their definition is a system row, written by an entry like any
 * other row.  So every write comes clearly before or after a change of the indexes.
 */
#ifndef NODE_SERVICE_INDEX_INDEXES_H
#define NODE_SERVICE_INDEX_INDEXES_H

#include "data/index.h"
#include "proto/result.h"

struct node;
struct group;

/* The indexes as of the group's newest proposed state; n = 0 if it has none.  Valid until the group's next entry. */
const struct index_set *indexes_of(struct node *n, struct group *g);

/* Is the table deleted?  Then the group exists only so that its stream can be read. */
bool indexes_deleted(struct node *n, struct group *g);
/* Is this replica of a global table being deleted?  Then only peers and prepared transactions change its items. */
bool indexes_closed(struct node *n, struct group *g);

struct indexes_state {
	uint64_t version; /* 0: there is no definition */
	uint32_t region;  /* as in struct index_set */
};
struct indexes_state indexes_chosen(struct node *n, struct group *g); /* by the newest chosen definition */
uint64_t indexes_slot(struct node *n, struct group *g); /* of the newest definition; 0: it is already applied */

/* Propose a new definition.  It holds for all later entries.  NOT_READY: it needs a higher format level. */
enum result indexes_set(struct node *n, struct group *g, struct bytes definition);

#endif
