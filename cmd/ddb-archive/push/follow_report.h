/* follow_report: tells the agent (format/health_pipe.h) and autoadmin what a round has found in its list of tables. */
#ifndef ARCHIVE_PUSH_FOLLOW_REPORT_H
#define ARCHIVE_PUSH_FOLLOW_REPORT_H

#include "push/round.h"

/* Tables that fail or are ahead of the clocks.  key_failures: consecutive rounds without the users, roles and keys. */
void follow_report_health(const struct round_table *t, unsigned key_failures);
void follow_report_lag(const struct archive *a, const struct round_table *all); /* once the round is committed */
void follow_report_leap(struct archive *a, struct round_table *all);

#endif
