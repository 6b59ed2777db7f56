/*
 * legacy_heartbeat: in format 1 each heartbeat is an object FOLDER/owner/SERIAL, and the highest one applies.
 * Does not: log.  A failure sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_HEARTBEAT_H
#define ARCHIVE_LEGACY_LEGACY_HEARTBEAT_H

#include "format/archive.h"
#include "manifest/heartbeat.h"

#define LEGACY_HEARTBEAT_CONVERTED UINT64_MAX /* the serial number that says that the folder has got a manifest */
#define LEGACY_HEARTBEAT_MARK "owner/ffffffffffffffff" /* the name of that heartbeat */

/* If it is damaged or has an unknown key, only its serial number is set.  The result is then REPO_OK or REPO_NO_KEY. */
enum repo_result legacy_heartbeat_newest(struct archive *a, struct heartbeat *out);
enum repo_result legacy_heartbeat_store(struct archive *a, const struct heartbeat *h); /* REPO_EXISTS: it has lost */
/* To an earlier version this looks like a take-over, so a clone that runs one leaves the folder alone. */
enum repo_result legacy_heartbeat_mark_converted(struct archive *a);

#endif
