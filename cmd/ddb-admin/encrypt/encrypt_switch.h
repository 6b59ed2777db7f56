/*
 * encrypt_switch: what encryption needs in the catalogue of one region: the format level, the setting that demands a
 * key of every host, and with several hosts a key for the archive.
 * The functions return 0, or an exit code after logging why.
 */
#ifndef ADMIN_ENCRYPT_ENCRYPT_SWITCH_H
#define ADMIN_ENCRYPT_ENCRYPT_SWITCH_H

#include "home/home_region.h"

int encrypt_switch_reach_level(const char *home); /* in the catalogue, and then in the cluster file */
/* Sets the switch if every host has a key.  If not, names those that remain, which is no failure. */
int encrypt_switch_set(const struct home_region *region);

#endif
