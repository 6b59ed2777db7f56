/*
 * op_job: what exports and imports have in common.  Both are jobs of ddb-archive, which describes them as items
 * (cmd/ddb-archive/agent/agent.h).
 */
#ifndef ROUTER_OP_BACKUP_OP_JOB_H
#define ROUTER_OP_BACKUP_OP_JOB_H

#include "op/backup/op_recovery.h"

/* An attribute of the item, and the member of the API's structure that it becomes. */
struct op_job_member {
	const char *from, *as;
	enum { OP_JOB_VALUE, OP_JOB_US, OP_JOB_MS } kind; /* OP_JOB_US, OP_JOB_MS: a time */
};

/* Write those that the item has; n of them. */
void op_job_write(struct json_write *w, struct bytes job, const struct op_job_member *m, size_t n);
/* Write the table's ARN, as TableArn. */
void op_job_write_table(struct json_write *w, struct bytes arn);

/* Put a member of the request into an open item, if it is given: a string, or a time. */
void op_job_put(struct api_req *q, struct item_build *b, enum api_member m, const char *name);
void op_job_put_time(struct api_req *q, struct item_build *b, enum api_member m, const char *name);

/* Is this the ARN of a job?  kind: "backup"; title: "Backup".  If not, q has been answered. */
bool op_job_named(struct api_req *q, struct bytes arn, const char *kind, const char *title);

/* Constraints: patterns of S3Bucket, S3BucketOwner and ClientToken. */
void op_job_test_bucket(struct api_req *q);
void op_job_test_token(struct api_req *q);

/*
 * A page of a list.
 *   verb  "export-list"
 *   arn   the name of the ARN in each item
 * list: ask for it; listed: answer it, when ddb-archive has answered.  each writes one job, an open object.
 */
void op_job_list(struct api_req *q, const char *verb, enum api_member limit,
                 void (*listed)(struct api_req *q, enum result result, const struct msg_admin_done *m));
void op_job_listed(struct api_req *q, enum result result, const struct msg_admin_done *m, const char *name,
                   const char *arn, void (*each)(struct json_write *w, struct bytes job));
/*
 * The array `name` of such an answer alone; backups have one, too.  Returns the ARN of the last job; none: the list is
 * empty.
 */
struct bytes op_job_write_list(struct json_write *w, const char *name, struct bytes list, const char *arn,
                               void (*each)(struct json_write *w, struct bytes job));

#endif
