/* progress: shows the progress of a long command on stderr, if that is a terminal. */
#ifndef DDB_DATA_CORE_PROGRESS_H
#define DDB_DATA_CORE_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

struct progress {
	bool on;
	const char *what; /* printed before the number, such as a table's name; may be NULL */
	uint64_t start_ms, shown_ms;
};

struct progress progress_start(bool wanted, const char *what);
void progress_show(struct progress *p, uint64_t items); /* a few times a second at most */
void progress_end(const struct progress *p);

#endif
