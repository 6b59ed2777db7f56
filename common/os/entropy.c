#include "os/entropy.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/random.h>

#include "base/log.h"
#include "base/log_queue.h"

void entropy_fill(void *out, size_t n)
{
	assert(n <= ENTROPY_BYTES_MAX);
	if (getrandom(out, n, 0) != (ssize_t)n) {
		log_err("cannot get random numbers: %m; if system calls are filtered (seccomp), allow getrandom");
		log_queue_flush();
		abort();
	}
}

uint64_t entropy_u64(void *unused)
{
	uint64_t v;

	(void)unused;
	entropy_fill(&v, sizeof v);
	return v;
}
