/*
 * input_csv: reads rows of CSV and TSV, in these styles:
 *
 *	quotes   "a ""b"" c": separators and ends of lines in them are text; blanks around a cell without quotes are not
 *	exact    the same, but those blanks are text, as in RFC 4180
 *	escapes  a\tb\n: as `ddb scan --tsv` and databases write tabs; quotes and blanks are text
 *
 * A row ends at the first end of a line outside quotes, whatever is wrong with it: the lines of a cell never become
 * rows.  One exception: a quote that is never closed, and that only a few whole lines follow, is taken for a slip.  Its
 * row ends with its line.
 * Does not: know columns, or what cells mean.
 */
#ifndef COMMON_INPUT_INPUT_CSV_H
#define COMMON_INPUT_INPUT_CSV_H

#include "input/input_window.h"

#define INPUT_CSV_CELLS_MAX 65536
#define INPUT_CSV_SLIP_BYTES_MAX ((size_t)64 << 10) /* of those lines; more are taken for a long cell that is cut off */

enum input_csv_style {
	INPUT_CSV_QUOTES,
	INPUT_CSV_ESCAPES,
	INPUT_CSV_EITHER, /* not known: refuse a row that the two styles would read differently */
	INPUT_CSV_EXACT,
};

struct input_csv_cell {
	size_t at, n; /* in text */
	size_t from;  /* where it begins in the input */
};

struct input_csv_row {
	struct input_csv_cell *cells;
	size_t n, cap;
	struct buf text;
	size_t length;     /* of the row in the input, with the end of the line */
	bool quotes;       /* at least one cell has quotes around it */
	const char *error; /* NULL, or why it is BAD; error_at: at which byte of the input */
	size_t error_at;
};

enum input_csv_result {
	INPUT_CSV_ROW,
	INPUT_CSV_BAD,  /* see error; length is valid, the cells are not */
	INPUT_CSV_MORE, /* the row may go on behind text */
};

void input_csv_fini(struct input_csv_row *row);

/* Read the first row of text.  whole: text goes to the end of the input. */
enum input_csv_result input_csv_read(struct input_csv_row *row, struct bytes text, bool whole, uint8_t separator,
                                     enum input_csv_style style);

/*
 * The same of the row at byte at of w's rest; more is read as long as the row may go on.  MORE: w is full, failed or
 * stopped.
 */
enum input_csv_result input_csv_peek(struct input_csv_row *row, struct input_window *w, size_t at, uint8_t separator,
                                     enum input_csv_style style);
/*
 * The row that w's rest begins with; the caller skips it.  False: there is none, and w->state says why.  A row that
 * does not fit into w ends the input as FAILED.
 */
bool input_csv_next(struct input_csv_row *row, struct input_window *w, uint8_t separator, enum input_csv_style style);

/* Of n names in a header, one that is there twice; BYTES_NONE: none but the empty one is.  Sorts names. */
struct bytes input_csv_twice(struct bytes *names, size_t n);

struct bytes input_csv_cell(const struct input_csv_row *row, size_t i);
bool input_csv_is_empty(const struct input_csv_row *row); /* it has nothing but separators, and blanks outside quotes */
struct bytes input_csv_trim(struct bytes cell);           /* removes blanks around it */

#endif
