/*
 * resize: has autoadmin change this host's nodes step by step, and does the host's part of each step.  It blocks, and
 * may be killed at any moment.  Does not: start or stop nodes; the supervisor follows the cluster file.
 */
#ifndef UP_SIZE_RESIZE_H
#define UP_SIZE_RESIZE_H

#include "home/cluster.h"

struct resize_wish {
	unsigned nodes; /* in each zone; 0: those that there are */
	unsigned routers, memds;
};

bool resize_is_due(const char *home, const struct cluster *c, struct resize_wish wish);
void resize_run(const char *home, struct resize_wish wish);   /* until the host is as wished; logs what it waits for */
void resize_begin(const char *home, struct resize_wish wish); /* the same, until a drain or a refusal; a few seconds */

#endif
