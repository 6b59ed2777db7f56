/*
 * kit_load: gives a new cluster the archive and the keys of a lost one, so that `ddb-archive recover` needs no option.
 * The cluster's own kit only brings back missing keys.
 * It may be repeated, and it takes nothing away: the cluster keeps its own keys, and its archive if it names one.
 */
#ifndef ADMIN_KIT_KIT_LOAD_H
#define ADMIN_KIT_KIT_LOAD_H

#include "home/cluster.h"
#include "kit/kit_text.h"

/* 0, or an exit code after logging why.  force: also if the region or the account differs. */
int kit_load(const char *home, const struct cluster *c, const struct kit *k, bool force);

#endif
