/* data_progress: shows the progress of a long command on stderr, if that is a terminal. */
#ifndef DDB_DATA_CORE_DATA_PROGRESS_H
#define DDB_DATA_CORE_DATA_PROGRESS_H

#include <stdbool.h>
#include <stdint.h>

struct data_progress {
	bool on;
	const char *what; /* printed before the number, such as a table's name; may be NULL */
	uint64_t start_ms, shown_ms;
};

struct data_progress data_progress_start(bool wanted, const char *what);
void data_progress_show(struct data_progress *p, uint64_t items); /* a few times a second at most */
void data_progress_end(const struct data_progress *p);

#endif
