/*
 * level: the cluster's format level, which says what formats may be written.  `ddb upgrade finish` raises it once every
 * node can read the new ones.  Each node stores it in its host's cluster file, so that older versions refuse to start.
 * A new catalogue gets the level of the cluster file, as a rule the newest.  But earlier versions started their
 * clusters at level 1, and a hand-written file may do so.  Such a cluster has no upgrade to finish, so autoadmin raises
 * its level, up to `born`, when a feature needs that.
 */
#ifndef AUTOADMIN_LEVEL_H
#define AUTOADMIN_LEVEL_H

#include "catalogue/catalogue.h"
#include "nodes/node.h"

struct level {
	unsigned current;
	unsigned born; /* the highest level of the version that created the cluster, or that of --format-level */
	bool rising;   /* an automatic raise is on its way to the catalogue */
};

void level_first(struct autoadmin *a, struct catalogue_write *w);
bool level_load(struct autoadmin *a, struct bytes row);
void level_clear(struct autoadmin *a);

/*
 * May formats of this level be written, and can all nodes that are up read them?  If the level can rise by itself, the
 * question starts that, and the answer is true a moment later.  A node may write them only once it has noted the level.
 */
bool level_may(struct autoadmin *a, unsigned level);
/* level_may for a request.  A refusal appends a text to why that begins with `feature`, a plural. */
enum result level_need(struct autoadmin *a, unsigned level, const char *feature, struct buf *why);
unsigned level_reach(const struct autoadmin *a); /* the level, or the higher one to which level_may would raise it */
void level_tell(struct autoadmin *a, struct autoadmin_node *n); /* unless n, which is up, has been told */
void level_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m);

#endif
