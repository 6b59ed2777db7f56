/*
 * op_job: what exports and imports have in common.  Both are jobs of ddb-archive, which describes them as items
 * (ddb-protocol(5)).
 */
#ifndef ROUTER_OP_BACKUP_OP_JOB_H
#define ROUTER_OP_BACKUP_OP_JOB_H

#include "op/backup/op_recovery.h"
#include "proto/admin.h"

/* An attribute of the item, and the member of the API's structure that it becomes. */
struct op_job_member {
	const char *from, *as;
	enum { OP_JOB_VALUE, OP_JOB_US, OP_JOB_MS } kind; /* OP_JOB_US, OP_JOB_MS: a time */
};

/* Write those of the n members that the job has. */
void op_job_write(struct json_write *w, struct bytes job, const struct op_job_member *m, size_t n);
/* Write TableArn, derived from the job's ARN. */
void op_job_write_table(struct json_write *w, struct bytes arn);

/* Put a member of the request into an open item, if it is given: a string, or a time. */
void op_job_put(struct api_req *q, struct item_build *b, enum api_member m, const char *name);
void op_job_put_time(struct api_req *q, struct item_build *b, enum api_member m, const char *name);

/*
 * True if arn is the ARN of this kind of job.  Otherwise this function refuses the request.  kind: "backup"; title:
 * "Backup".
 */
bool op_job_arn_ok(struct api_req *q, struct bytes arn, const char *kind, const char *title);

/* Constraints: patterns of S3Bucket, S3BucketOwner and ClientToken. */
void op_job_validate_bucket(struct api_req *q);
void op_job_validate_token(struct api_req *q);

/*
 * One page of ListExports or ListImports.  op_job_list_ok checks the request, and returns false after refusing it.
 * Then op_job_list asks ddb-archive; its callback calls op_job_listed, which answers the client.
 *   verb      admin_export_list
 *   table_id  if not empty, the jobs of other tables with the same name are left out
 *   arn       the name of the attribute with the job's ARN
 *   each      writes the members of one job into an open object
 */
bool op_job_list_ok(struct api_req *q);
void op_job_list(struct api_req *q, struct admin_request (*verb)(struct bytes after, struct bytes filter),
                 enum api_member limit, struct bytes table_id,
                 void (*listed)(struct api_req *q, enum result result, const struct msg_admin_done *m));
void op_job_listed(struct api_req *q, enum result result, const struct msg_admin_done *m, const char *name,
                   const char *arn, void (*each)(struct json_write *w, struct bytes job));
/*
 * Write only the array `name` of such an answer; ListBackups uses this, too.  Returns the ARN of the last job, or
 * nothing if the list is empty.
 */
struct bytes op_job_write_list(struct json_write *w, const char *name, struct bytes list, const char *arn,
                               void (*each)(struct json_write *w, struct bytes job));

#endif
