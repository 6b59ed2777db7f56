/*
 * last_run: the file in which an unattended command records how it has ended.  It has three lines:
 *	exit CODE    of the last run
 *	ran TIME     when that run ended
 *	done TIME    when a run last ended with 0; 0: never
 * Times count from 1970: in microseconds for ddb-archive, and in milliseconds for ddb-scrub.
 */
#ifndef COMMON_OS_LAST_RUN_H
#define COMMON_OS_LAST_RUN_H

#include <stdint.h>

struct last_run {
	uint64_t code, ran, done;
};

/* False if the file is missing or malformed; *out is then zeroed. */
bool last_run_read(const char *dir, const char *name, struct last_run *out);
/* Record a run that ends now; *out gets the record.  0, or -1 after logging why. */
int last_run_record(const char *dir, const char *name, int code, uint64_t now, struct last_run *out);

#endif
