/*
 * checkpoint: where each shard resumes, as text.  Format: ddb-trigger(8), CHECKPOINT.
 */
#ifndef DDB_TRIGGER_MAPPING_CHECKPOINT_H
#define DDB_TRIGGER_MAPPING_CHECKPOINT_H

#include "mapping/tasks.h"

void checkpoint_write(struct buf *out, const struct shards *s, uint64_t wall_ms); /* into an empty out */
/* Fill an empty s.  Returns NULL, or what is wrong with the text; s is empty then. */
const char *checkpoint_read(struct bytes text, struct shards *s, uint64_t *wall_ms);

#endif
