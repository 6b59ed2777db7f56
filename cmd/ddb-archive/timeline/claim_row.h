/*
 * claim_row: reads and replaces the claim in the catalogue.  The home keeps a copy for a cluster that is stopped.
 * Does not: log why autoadmin fails.
 */
#ifndef ARCHIVE_TIMELINE_CLAIM_ROW_H
#define ARCHIVE_TIMELINE_CLAIM_ROW_H

#include "calls/trouble.h"
#include "format/archive.h"
#include "proto/result.h"
#include "timeline/claim.h"

struct claim_row { /* as in the message `timeline` */
	uint64_t version, epoch, now_ms;
	struct claim claim;
	char note[TROUBLE_TEXT_MAX], trouble[TROUBLE_TEXT_MAX];
};

/* RESULT_UNKNOWN_VERB: autoadmin is of a version without timelines.  This and the next also update HOME_TIMELINE. */
enum result claim_row_read(const struct archive *a, uint64_t patience_ms, struct claim_row *out);
/* RESULT_CONDITION_FAILED: another process was faster.  With that or RESULT_OK, *row becomes the catalogue's. */
enum result claim_row_replace(const struct archive *a, struct claim_row *row);
void claim_row_read_copy(const struct archive *a, struct claim_row *out); /* without a copy, it has no series */

#endif
