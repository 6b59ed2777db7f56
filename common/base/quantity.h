/*
 * quantity: parses sizes and durations as people write them for Docker, Kubernetes and systemd.
 *   512m  8GB  8GiB  8Gi  1.5G  129e6  "1G 512M"    every prefix is a power of 1024
 *   500ms  1.5s  5min  1h30m  "2 weeks 1 day"
 * Units may be in any case.  The duration 5M is refused, because it is five months to systemd and five minutes to most
 * people.  A number without a unit counts bytes or seconds, and must stand alone.  A result is rounded down, but never
 * to 0, which often means "never" or "no limit".
 */
#ifndef COMMON_BASE_QUANTITY_H
#define COMMON_BASE_QUANTITY_H

#include <stdint.h>

/* Whole strings only, without a sign or outer blanks.  False leaves the result unchanged. */
bool quantity_size(const char *text, uint64_t *bytes);
bool quantity_duration(const char *text, uint64_t *ms);

bool quantity_lacks_unit(const char *text); /* is it a bare number other than 0? */

#endif
