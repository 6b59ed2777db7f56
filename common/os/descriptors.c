#include "os/descriptors.h"

#include <sys/resource.h>

#define LIMIT_MAX (1u << 24)
#define OWN_MIN 64 /* for files, and for connections to the cluster */
#define GREETINGS_MIN 16
#define GREETINGS_MAX 1024
#define CLIENTS_MIN 16

static unsigned clamp(uint64_t n, unsigned least, unsigned most)
{
	return n < least ? least : n > most ? most : (unsigned)n;
}

struct descriptors descriptors_divide(uint64_t limit)
{
	unsigned greetings = clamp(limit / 16, GREETINGS_MIN, GREETINGS_MAX);
	unsigned all = clamp(limit, OWN_MIN + GREETINGS_MIN + CLIENTS_MIN, LIMIT_MAX);

	return (struct descriptors){ .clients = all - clamp(all / 8, OWN_MIN, LIMIT_MAX) - greetings,
		                     .greetings = greetings };
}

struct descriptors descriptors_available(void)
{
	struct rlimit files;

	return descriptors_divide(getrlimit(RLIMIT_NOFILE, &files) == 0 ? files.rlim_cur : LIMIT_MAX);
}

uint64_t descriptors_raise_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return 0;
	if (files.rlim_cur < files.rlim_max &&
	    setrlimit(RLIMIT_NOFILE, &(struct rlimit){ files.rlim_max, files.rlim_max }) == 0)
		return files.rlim_max;
	return files.rlim_cur;
}
