/*
 * report: rows of named values, as a table for people, or as JSON with one object a line.
 * The names of the first row are the columns; all rows have the same.
 */
#ifndef ARCHIVE_RUN_REPORT_H
#define ARCHIVE_RUN_REPORT_H

#include "base/bytes.h"

enum report_form { REPORT_TEXT, REPORT_NUMBER, REPORT_BYTES, REPORT_TIME, REPORT_SECONDS };

struct report_value {
	const char *name;
	enum report_form form;
	const char *text; /* REPORT_TEXT */
	uint64_t number;  /* TIME: microseconds since 1970; 0: there is none */
	bool none;        /* there is no value */
};

struct report {
	bool json;
	struct libscols_table *grid;
	struct buf out;
};

void report_begin(struct report *r, bool json);
int report_row(struct report *r, const struct report_value *v, size_t n); /* 0, or an exit code after saying why */
int report_end(struct report *r); /* the same; prints the table, ordered by its first column */

void report_bytes(struct buf *out, uint64_t bytes); /* "12.3M", as `ls -h` */

#endif
