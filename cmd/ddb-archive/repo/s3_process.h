/*
 * s3_process: runs a profile's credential_process and parses the key that it prints.  The shell runs the command,
 * without input and with our standard error.  On a timeout the command's process group is killed.
 */
#ifndef ARCHIVE_REPO_S3_PROCESS_H
#define ARCHIVE_REPO_S3_PROCESS_H

#include "repo/repo.h"
#include "repo/s3_grant.h"

/*
 * Returns REPO_OK, REPO_UNAVAILABLE if the command did not end within most_ms, or REPO_REFUSED.  After a failure, error
 * has the reason, in CRED_ERROR_MAX bytes.
 */
enum repo_result s3_process_run(const char *profile, const char *command, uint64_t most_ms, struct s3_grant *out,
                                char *error);

#endif
