/*
 * encrypt_wait: waits for the nodes of this host, in these regions.  The nodes do the work, so a signal that ends the
 * wait does no harm.  The functions return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ENCRYPT_ENCRYPT_WAIT_H
#define ADMIN_ENCRYPT_ENCRYPT_WAIT_H

#include "home/home_region.h"

int encrypt_wait_for_key(const struct home_regions *regions); /* until those that run write with the current key */
/* Until every file has that key.  Shows the progress.  limit_ms may be WAIT_FOREVER. */
int encrypt_wait_for_rewrite(const struct home_regions *regions, uint64_t limit_ms);
bool encrypt_wait_is_over(const struct home_regions *regions); /* is nothing known to need a rewrite? */

#endif
