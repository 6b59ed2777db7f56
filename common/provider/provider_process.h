/*
 * provider_process: runs a profile's credential_process and parses the key that it prints.  The shell runs the command,
 * without input and with our standard error.  On a timeout the command's process group is killed.
 */
#ifndef COMMON_PROVIDER_PROVIDER_PROCESS_H
#define COMMON_PROVIDER_PROVIDER_PROCESS_H

#include "provider/provider.h"
#include "provider/provider_grant.h"

/*
 * Returns PROVIDER_OK, PROVIDER_UNAVAILABLE if the command did not end within most_ms, or PROVIDER_REFUSED.  After a
 * failure, error has the reason, in CRED_ERROR_MAX bytes.
 */
enum provider_result provider_process_run(const char *profile, const char *command, uint64_t most_ms,
                                          struct provider_grant *out, char *error);

#endif
