/*
 * settings: the shared settings as one replica has them, or should have them.  They are read from a definition, or from
 * the versions of all regions (shared.h).  A client's change goes from the definition to the versions (settings_stamp);
 * a peer's change goes the other way (settings_change.h).
 * All definitions are such as table_init and index_set_init accept.  The views point into the arguments.
 */
#ifndef AUTOADMIN_SETTINGS_H
#define AUTOADMIN_SETTINGS_H

#include "global/shape.h"
#include "global/shared.h"

struct settings_part {                           /* the table, or a global or vector index */
	struct bytes index;                      /* its name; empty for the table */
	struct shape shape;                      /* of an index */
	struct shared_value value[SHARED_KINDS]; /* zeroed if it does not apply; so is that of SHARED_INDEX */
};

struct settings {
	struct settings_part part[1 + INDEX_TABLES_MAX]; /* the table first */
	size_t n;
	struct bytes account; /* of the ARNs of keys; set by settings_of_shared */
};

void settings_of_definition(struct settings *s, struct bytes definition); /* without indexes that are DELETING */
/*
 * For the replica in `region`.  Of the definition only the key, the local indexes and the account count.  If the other
 * indexes do not all fit, the older ones are taken.  No vector index fits a provisioned table.
 */
void settings_of_shared(struct settings *s, const struct shared *shared, struct bytes definition, struct bytes region);
/* Walks through the entries of the global and the vector indexes of a definition. */
struct settings_entries {
	struct item_iter global, vector;
};
struct settings_entries settings_entries(struct bytes definition);
bool settings_next_entry(struct settings_entries *it, struct value *entry);

const struct settings_part *settings_part(const struct settings *s, struct bytes index); /* NULL: no such index */
bool settings_part_eq(const struct settings_part *a, const struct settings_part *b);
bool settings_eq(const struct settings *a, const struct settings *b);

/* Enter what differs between two settings of the replica in `region`, with this version.  was->n = 0: everything. */
void settings_stamp(struct shared *shared, const struct settings *was, const struct settings *now, struct bytes region,
                    struct shared_version version);
/* Delete the indexes that do not fit, so that they do not appear when there is room.  Appends their names to `lost`. */
void settings_drop_misfits(struct shared *shared, struct bytes definition, struct buf *lost);

/* key: as KMSMasterKeyId; may be empty */
void settings_key_arn(const struct settings *s, struct buf *out, struct bytes key, struct bytes region);
bool settings_has_own_key(const struct settings *s); /* it is encrypted with another key than the service's */

#endif
