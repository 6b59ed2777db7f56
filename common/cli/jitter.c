#include "cli/jitter.h"

#include <assert.h>
#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/mem.h"

uint64_t jitter_ms(const char *host, const char *home, const char *command, uint64_t most_ms)
{
	char *all = mem_fmt("%s %s %s", host, home, command);
	uint64_t hash = bytes_fnv(BYTES_FNV, bytes_str(all));

	free(all);
	return hash % (most_ms + 1);
}

void jitter_wait(const struct signals *s, const char *home, const char *command, uint64_t most_ms)
{
	char host[256] = "";

	assert(most_ms <= JITTER_MS_MAX);
	gethostname(host, sizeof host - 1);
	if (most_ms > 0)
		poll(&(struct pollfd){ .fd = s->fd, .events = POLLIN }, 1,
		     (int)jitter_ms(host, home, command, most_ms));
}
