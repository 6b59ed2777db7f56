/* sync_check: refuses tables that must not be synced, and prepares the others.  All tables are checked first. */
#ifndef SYNC_SYNC_CHECK_H
#define SYNC_SYNC_CHECK_H

#include "sync.h"

int sync_check_new(struct sync *s);   /* of a new state; it changes nothing */
int sync_check_begin(struct sync *s); /* after that: make the targets, and take the streams' positions */
int sync_check_known(struct sync *s); /* of a state that was loaded, or for a comparison */
int sync_check_mend(struct sync *s);  /* after a gap: take new positions.  A verify must follow */

#endif
