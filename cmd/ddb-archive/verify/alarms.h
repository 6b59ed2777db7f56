/* alarms: the findings (format/findings.h) and the gaps that no operator has acknowledged, for `ddb status`. */
#ifndef ARCHIVE_VERIFY_ALARMS_H
#define ARCHIVE_VERIFY_ALARMS_H

#include "format/archive.h"

struct alarms {
	uint64_t objects, backups; /* that are faulty, and lost, in all findings */
	uint64_t losses;           /* findings that have a text, and are not acknowledged */
	char *text;                /* about those and the gaps, with advice; NULL: there is nothing to report */
};

/* Returns 0, or an exit code after logging why.  Free out->text in either case. */
int alarms_read(struct archive *own, struct alarms *out);

#endif
