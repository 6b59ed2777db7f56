/*
 * final_backup: has ddb-archive make a system backup of a replica that a remote region has removed, if the table has
 * point-in-time recovery.  This is needed only below FORMAT_LEVEL_DELETING, where autoadmin or the agents may be of an
 * earlier version.  autoadmin keeps the table while other jobs hold it.
 */
#ifndef RELAY_CORE_FINAL_BACKUP_H
#define RELAY_CORE_FINAL_BACKUP_H

#include "links/retry.h"
#include "links/sink.h"

enum final_backup_stage {
	FINAL_BACKUP_PENDING, /* asks the agent, since earlier versions keep no jobs in the catalogue */
	FINAL_BACKUP_DESCRIBE,
	FINAL_BACKUP_CREATE,
	FINAL_BACKUP_POLL,
	FINAL_BACKUP_DISCARD, /* it has failed */
	FINAL_BACKUP_DONE,
};

struct final_backup {
	struct sink *sink;
	enum final_backup_stage stage;
	struct buf request, arn;
	struct ask ask;
	struct retry retry;
};

void final_backup_init(struct final_backup *b, struct sink *sink); /* b must not move afterwards */
void final_backup_fini(struct final_backup *b);
bool final_backup_step(struct final_backup *b); /* true: the table may be deleted */

#endif
