/* data_backup: what the commands for backups and restores share. */
#ifndef DDB_DATA_BACKUP_DATA_BACKUP_H
#define DDB_DATA_BACKUP_DATA_BACKUP_H

#include "data/core/data.h"

bool data_backup_is_arn(const char *text);
/* Append a time of the API, in seconds, as 2026-12-23T16:00:00Z. */
void data_backup_put_time(struct buf *out, struct bytes seconds);
/* The newest AVAILABLE backup of d->table; to be freed.  NULL: there is none.  0, or an exit code after logging why. */
int data_backup_newest(struct data *d, char **arn);

#endif
