/*
 * report: rows of named values, shown as a table for people or as JSON with one object a line.
 *
 *	struct report r;
 *
 *	report_begin(&r, json);
 *	REPORT_ROW(&r, { "table", .text = name },
 *	           { "size", REPORT_BYTES, .number = bytes },
 *	           { "p99_ms", REPORT_REAL, .real = ms, .decimals = 3,
 *	             .title = "P99", .shown = report_fmt(&r, "%.1f ms", ms) });
 *	code = report_end(&r);
 *
 * The first value with a new title adds a column.  Numbers are aligned to the right, and control characters are
 * escaped.  A table without rows has no header either.  Colours appear only if standard output is a terminal and
 * NO_COLOR is unset.
 */
#ifndef COMMON_CLI_REPORT_H
#define COMMON_CLI_REPORT_H

#include "base/bytes.h"

/* clang-format off */
enum report_form {      /* value in   table                  JSON */
	REPORT_TEXT,    /* text       as it is               a string */
	REPORT_JSON,    /* text       as it is               as it is: the text is one JSON value */
	REPORT_BOOL,    /* number     yes, no                true, false */
	REPORT_TIME,    /* number     2026-12-23T16:00:00Z   with microseconds.  Microseconds since 1970; 0 is none */
	REPORT_NUMBER,  /* number     12                     12.  This form and those below are numbers */
	REPORT_DIGITS,  /* text       12                     12: a number that is text already; in a table it may have a unit */
	REPORT_BYTES,   /* number     1.5K                   1536 */
	REPORT_SECONDS, /* number     12s                    12 */
	REPORT_REAL,    /* real       12.5                   12.5, with `decimals` digits after the point */
};
/* clang-format on */

struct report_value {
	const char *name; /* of the JSON member; NULL: the value appears only in the table */
	enum report_form form;
	const char *text;
	uint64_t number;
	double real;
	unsigned decimals;
	bool none;   /* there is no value: "-" in the table, null in JSON */
	bool absent; /* JSON leaves the member out; the cell is empty unless `shown` is set */

	/* For the table only. */
	const char *title;  /* NULL: the name in capitals, with blanks for underscores */
	const char *shown;  /* the text of the cell, instead of the value */
	const char *colour; /* of the whole row: "red", "yellow" */
	bool hidden;        /* the value appears only in JSON */
	bool cut;           /* the middle of a long cell may become "..", to fit the terminal */
};

struct report {                       /* private */
	struct libscols_table *table; /* NULL: JSON */
	struct buf lines;             /* JSON that is not yet printed */
	char **kept;                  /* strings to free after the next row */
	size_t kept_n;
};

void report_begin(struct report *r, bool json);
void report_row(struct report *r, const struct report_value *v, size_t n); /* copies what it needs */
#define REPORT_ROW(r, ...)                                          \
	report_row(r, (const struct report_value[]){ __VA_ARGS__ }, \
	           sizeof((const struct report_value[]){ __VA_ARGS__ }) / sizeof(struct report_value))

/* Strings for the next row, valid until report_row returns.  report_keep takes ownership of text, which may be NULL. */
const char *report_fmt(struct report *r, const char *fmt, ...) __attribute__((format(printf, 2, 3)));
const char *report_keep(struct report *r, char *text);

void report_sort(struct report *r); /* sort the rows of a table by their first column; JSON keeps its order */
/* Print the JSON rows so far; a table waits for its end.  Returns 0, or an exit code after logging why. */
int report_flush(struct report *r);

/* One of these three ends a report and frees it. */
int report_end(struct report *r);                      /* print it; returns as report_flush does */
void report_end_in(struct report *r, struct buf *out); /* append it to out; print a table with out_coloured */
void report_fini(struct report *r);                    /* discard it; harmless after the other two */

void report_bytes(struct buf *out, uint64_t bytes);  /* "12.3M", as `ls -h` prints it */
void report_amount(struct buf *out, uint64_t bytes); /* the same within a sentence: "12.3M", but "246 bytes" */

#endif
