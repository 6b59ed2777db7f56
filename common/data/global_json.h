/*
 * global_json: prints the rows of a global table for people.  Format: ddb-relay(8), at pull.
 * Does not: read them.
 */
#ifndef COMMON_DATA_GLOBAL_JSON_H
#define COMMON_DATA_GLOBAL_JSON_H

#include "data/global.h"
#include "data/item_version.h"
#include "data/key.h"
#include "json/json.h"

/* The attributes of a stored key, as an object.  False: the key does not fit the schema, and nothing is written. */
bool global_json_key(struct json_write *w, const struct key_schema *schema, struct bytes key, bool typed);
/*
 * Add "item", or "deleted" for a tombstone, and "version" to an open object.  The version has the name of its region if
 * g lists that, and else its number.
 */
void global_json_row(struct json_write *w, const struct global *g, struct bytes item, struct item_version version);

#endif
