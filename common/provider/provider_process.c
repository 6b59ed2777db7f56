#include "provider/provider_process.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "base/mem.h"
#include "base/spawn.h"
#include "base/text.h"

enum provider_result provider_process_run(const char *profile, const char *command, uint64_t most_ms,
                                          struct provider_grant *out, char *error)
{
	const struct spawn_opts how = {
		.args = SPAWN_SHELL(command),
		.in = SPAWN_NULL,
		.out = SPAWN_PIPE,
		.own_group = true,
	};
	char *from = mem_fmt("credential_process of the profile %.100s", profile);
	struct buf text = { .max = PROVIDER_GRANT_BYTES_MAX };
	enum provider_result result = PROVIDER_REFUSED;
	int status = 0, failure = spawn_run(&how, most_ms, &text, &status) == 0 ? 0 : errno;

	if (failure == ETIMEDOUT) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command timed out", from);
		result = PROVIDER_UNAVAILABLE;
	} else if (failure == EFBIG) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command prints far more than a key", from);
	} else if (failure != 0) {
		snprintf(error, CRED_ERROR_MAX, "%s: %s", from, strerror(failure));
	} else if (status != 0) {
		snprintf(error, CRED_ERROR_MAX, "%s: the command ended with %s %d", from,
		         WIFEXITED(status) ? "code" : "signal",
		         WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
	} else if (provider_grant_read(buf_view(&text), PROVIDER_GRANT_PROCESS, from, out, error)) {
		result = PROVIDER_OK;
	}
	text_forget(&text);
	free(from);
	return result;
}
