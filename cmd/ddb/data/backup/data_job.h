/*
 * data_job: what ddb export and ddb import share.  Both have the server start a job, wait for its end, and list the
 * jobs.  Functions that return int return 0, or an exit code after saying why.  d->table is NULL: these requests have
 * no TableName.
 */
#ifndef DDB_DATA_BACKUP_DATA_JOB_H
#define DDB_DATA_BACKUP_DATA_JOB_H

#include "data/core/data.h"

#define DATA_JOB_S3 "s3://"

/* The names that the API has for a kind of job. */
struct data_job_kind {
	const char *name;                                      /* "export" */
	const char *describe, *description, *list, *summaries; /* operations, and the members of their answers */
	const char *arn, *status;
	const char *items; /* so far */
};

struct data_job_place {
	char *bucket, *prefix; /* owned; prefix may be empty */
};

/*
 * Is the command line meant for the API?  It is if it has an s3:// URL or an ARN, asks for a list or for help, or is
 * empty.
 */
bool data_job_is_meant(int argc, char **argv);
/*
 * Is the command line TABLE PATH, with no options but those of usage?  Then they are read, and operand points into
 * argv, which stays as it is.
 */
bool data_job_peek(const struct opt_usage *usage, int argc, char **argv, char *operand[2]);
/* Run ddb dump or ddb load with these operands, at d's server. */
int data_job_locally(const struct data *d, int (*run)(int argc, char **argv), const char *table, const char *path);

/* The API's name of a format, from that or from json, ion or csv.  NULL: there is none. */
const char *data_job_format(const char *text);

/*
 * Check the n operands: [TABLE] of a list, the ARN of a job, or TABLE s3://BUCKET[/PREFIX].  Exits after a mistake.
 * place->bucket is NULL but for the last form.
 */
void data_job_operands(const struct opt_usage *usage, const struct data_job_kind *k, bool list, int n, char **operand,
                       struct data_job_place *place);
void data_job_place_fini(struct data_job_place *p);

/* Write a member into the open object; nothing if text is NULL or empty. */
void data_job_put(struct data *d, const char *name, const char *text);
/* Begin a request that starts a job.  It has a token, so an attempt that is repeated starts no second one. */
void data_job_begin(struct data *d);

int data_job_describe(struct data *d, const struct data_job_kind *k, const char *arn);
/* The description that the last answer has. */
struct bytes data_job_description(const struct data *d, const struct data_job_kind *k);

/*
 * The last answer describes a job.  If wait is true, ask until it has ended, however long that takes.
 * Prints the description if json is true, or else the ARN of a job that goes on.  DDB_EXIT_NEGATIVE: it has failed.
 * *completed: the last answer describes its success.
 */
int data_job_follow(struct data *d, const struct data_job_kind *k, bool wait, bool json, bool *completed);

/* Print the jobs, newest first.  table: only those of this name, also if it is gone; NULL: all. */
int data_job_list(struct data *d, const struct data_job_kind *k, const char *table, bool json);

#endif
