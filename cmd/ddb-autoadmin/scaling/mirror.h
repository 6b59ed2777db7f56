/* mirror: keeps the targets of a global table equal to its shared settings (DESIGN in this folder, Global tables). */
#ifndef AUTOADMIN_MIRROR_H
#define AUTOADMIN_MIRROR_H

#include "global/shared.h"
#include "scaling/targets.h"

/* If t is global, have this write share the draft's settings with the other regions.  t may be NULL. */
enum result mirror_share(struct autoadmin *a, struct catalogue_write *w, struct targets_draft *d,
                         const struct autoadmin_table *t, const struct scalable_key *k, struct buf *why);
void mirror_tick(struct autoadmin *a);

/* Enter the settings in item, which may have none, as those of this capacity.  region counts only for reads. */
void mirror_enter(struct shared *shared, const struct scalable_key *k, struct bytes region,
                  struct shared_version version, struct bytes item);
/* Make a change of the definition in b, which is empty.  RESULT_LIMIT: a message is appended to why. */
enum result mirror_put_change(struct item_build *b, const struct shared *shared, struct buf *why);

#endif
