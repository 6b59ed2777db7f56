/* follow: keeps the list of hosts in this home, and so its cluster file, equal to the catalogue's. */
#ifndef HOSTD_FOLLOW_H
#define HOSTD_FOLLOW_H

#include "hostd.h"

#define FOLLOW_EVERY_MS 250

void follow_run(const struct hostd *h); /* returns when this host has been removed */

#endif
