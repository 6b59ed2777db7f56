/*
 * s3_process: runs a profile's credential_process, and reads the key that it prints.
 * The shell runs the command, without input and with our standard error.  It is killed, with its children, when its
 * time is over.
 */
#ifndef ARCHIVE_REPO_S3_PROCESS_H
#define ARCHIVE_REPO_S3_PROCESS_H

#include "repo/repo.h"
#include "repo/s3_grant.h"

/*
 * REPO_OK; REPO_UNAVAILABLE: the command did not end within most_ms; REPO_REFUSED.  Unless it is REPO_OK, error says
 * why, in CRED_ERROR_MAX bytes.
 */
enum repo_result s3_process_run(const char *profile, const char *command, uint64_t most_ms, struct s3_grant *out,
                                char *error);

#endif
