/*
 * settings_change: gives a definition the settings that the regions have agreed on, as UpdateTable would.
 * Each function adds attributes to an open item.
 */
#ifndef AUTOADMIN_SETTINGS_CHANGE_H
#define AUTOADMIN_SETTINGS_CHANGE_H

#include "global/settings.h"

/*
 * The next change for tables_update.  Indexes are deleted first, and then created one at a time.  False: nothing is to
 * be done, at least until an index is ACTIVE or gone.
 */
bool settings_change_next(struct item_build *b, struct bytes definition, const struct settings *wanted,
                          struct bytes region, uint64_t wall_ms);
/* For a new table with the key and the local indexes of `source`: these, and all settings. */
void settings_change_first(struct item_build *b, struct bytes source, const struct settings *wanted,
                           struct bytes region, uint64_t wall_ms);
/* Enable a stream, with a label above that of the definition. */
void settings_change_stream(struct item_build *b, struct bytes definition, struct bytes view, uint64_t wall_ms);
/* Take out of `wanted` what may be refused for lack of room: other capacity, and new indexes. */
void settings_change_no_growth(struct settings *wanted, struct bytes definition);

#endif
