/* drain_check: tells an operator whether a node can be drained, and what its drain is waiting for. */
#ifndef AUTOADMIN_DRAIN_CHECK_H
#define AUTOADMIN_DRAIN_CHECK_H

#include "nodes/node.h"

#define DRAIN_CHECK_OUTDATED                                                                                          \
	"nodes of an earlier version could lose the records of a stream in a move, and cannot copy a partition that " \
	"has lost items; upgrade the nodes first, and run `ddb upgrade finish`"

/* Why the drain of n does not get on, and what to do, for people.  NULL: it gets on, or is done. */
const char *drain_check_obstacle(struct autoadmin *a, const struct autoadmin_node *n);
/* Has each replica of n a node to go to?  If not, *outdated says whether DRAIN_CHECK_OUTDATED is the reason. */
bool drain_check_is_possible(struct autoadmin *a, const struct autoadmin_node *n, bool *outdated);

#endif
