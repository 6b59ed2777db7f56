/*
 * heartbeat: the objects FOLDER/owner/SERIAL, of which the highest says who owns the folder a->id (ddb-archive(5)).
 * Does not: log.
 */
#ifndef ARCHIVE_TIMELINE_HEARTBEAT_H
#define ARCHIVE_TIMELINE_HEARTBEAT_H

#include "format/archive.h"
#include "timeline/claim.h"

#define HEARTBEAT_INTERVAL_MS_MAX 12000 /* of the setting archive-heartbeat */
#define HEARTBEAT_OLD_MAX 8

struct heartbeat {
	struct claim_heartbeat is;
	char successor[CLAIM_ID_DIGITS + 1]; /* of a take-over; else empty */
};

struct heartbeat_listing {
	uint64_t newest; /* 0: there is none */
	uint64_t oldest[HEARTBEAT_OLD_MAX];
	size_t n;
};

enum repo_result heartbeat_put(const struct archive *a, const struct heartbeat *h); /* REPO_EXISTS: another was first */
enum repo_result heartbeat_list(const struct archive *a, struct heartbeat_listing *out);
enum repo_result heartbeat_newest(const struct archive *a, struct heartbeat *out);
void heartbeat_delete_old(const struct archive *a, const struct heartbeat_listing *l); /* as far as that works */

#endif
