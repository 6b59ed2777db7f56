/*
 * kit_home: the recovery kit that a home's files give now.  The cluster's settings have the fingerprint of the last
 * kit that was saved, so each host can tell whether that one is stale.
 * Both functions need a cluster that names an archive.
 * Does not: ask the cluster.
 */
#ifndef ADMIN_KIT_KIT_HOME_H
#define ADMIN_KIT_KIT_HOME_H

#include "home/cluster.h"
#include "kit/kit_text.h"

enum kit_state { KIT_NEVER_SAVED, KIT_STALE, KIT_CURRENT, KIT_UNKNOWN /* after logging why */ };

/* k is zeroed, and needs kit_text_fini in either case.  False after logging why. */
bool kit_home_read(const char *home, const struct cluster *c, struct kit *k);
enum kit_state kit_home_state(const char *home, const struct cluster *c);

#endif
