/* backup: what the commands for backups and restores share. */
#ifndef DDB_DATA_BACKUP_BACKUP_H
#define DDB_DATA_BACKUP_BACKUP_H

#include "cli/meter.h"
#include "remote/data.h"

bool backup_is_arn(const char *text);
/* Append a time of the API, in seconds, as 2026-12-23T16:00:00Z. */
void backup_put_time(struct buf *out, struct bytes seconds);
/* The newest AVAILABLE backup of d->table; to be freed.  NULL: there is none.  0, or an exit code after logging why. */
int backup_newest(struct data *d, char **arn);

struct backup_watch { /* zeroed at first */
	struct meter meter;
	uint64_t seen, moved_ms;
};

/*
 * Show the progress of a job on a terminal, and return for how many milliseconds it has made none.
 *   about   the object that has the member Progress, if the server is ddb
 *   items   a number to go by without that member; or empty
 */
uint64_t backup_watch(struct backup_watch *w, const char *table, struct bytes about, struct bytes items);

#endif
