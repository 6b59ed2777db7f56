/*
 * keepalive: the agent's job for a repository outside the home.  It stores a heartbeat if no other process of the
 * cluster has, and looks for rivals and for the fence of a rescue.  In a directory it also checks that the archive
 * is still there, and that all hosts see the same one.
 */
#ifndef ARCHIVE_TIMELINE_KEEPALIVE_H
#define ARCHIVE_TIMELINE_KEEPALIVE_H

#include "format/archive.h"

void keepalive_run(struct archive *a); /* until the host is shut out, or the cluster has another timeline */

#endif
