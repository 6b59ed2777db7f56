/* overrides: the settings that one replica may have for itself, in the forms of the API's requests and answers. */
#ifndef AUTOADMIN_OVERRIDES_H
#define AUTOADMIN_OVERRIDES_H

#include "data/global.h"
#include "global/settings.h"

/*
 * Enter the overrides for `region` of an action, which is a Create or Update of ReplicaUpdates, as an item.  Those that
 * it lacks become as in `otherwise`.  Overrides of unknown indexes, and of the other billing mode, are ignored.
 */
void overrides_enter(struct shared *shared, struct bytes action, struct bytes region, const struct settings *otherwise,
                     struct shared_version version);
/* Remove the scalable targets for the reads of `region`, which an earlier replica there may have left. */
void overrides_end_scaling(struct shared *shared, struct bytes region, struct shared_version version);
/* Add what DescribeTable says of a global table: Replicas, and the three attributes beside it. */
void overrides_describe(struct item_build *b, struct bytes definition, const struct global *g);

#endif
