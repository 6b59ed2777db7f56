/*
 * key_rows: finds the key in each row of CSV or TSV, or in each line of bare values.
 *
 * If the first row names the table's key, it is the header.  Otherwise each row has just the key's values.
 * A misread key is the key of another item.  So a cell that has two readings is refused, until an option chooses one.
 * Does not: log, look at cells that are not the key's.
 */
#ifndef DDB_DATA_ITEM_KEY_ROWS_H
#define DDB_DATA_ITEM_KEY_ROWS_H

#include "data/core/columns.h"

enum key_rows_form {
	KEY_ROWS_AUTO,
	KEY_ROWS_CSV,
	KEY_ROWS_TSV,
	KEY_ROWS_RAW, /* no header, no quotes, no escapes */
};

struct key_rows {
	enum key_rows_form form; /* these two as the options have them; the header may settle them */
	uint8_t separator;       /* 0: not known */
	bool wary;               /* the caller sets it: refuse a row that may be a further header */
	uint64_t line;           /* of the last row */
	bool open_ended;         /* its key touches the end of the input, and so may be cut off */

	/* private */
	const struct schema *schema;
	struct columns columns;
	struct input_csv_row row;
	struct buf header;          /* its text; empty: there is none */
	size_t cell[KEY_PARTS_MAX]; /* of each part of the key */
	bool begun;
};

enum key_rows_result {
	KEY_ROWS_KEY,
	KEY_ROWS_SKIPPED, /* a header, or an empty line */
	KEY_ROWS_REFUSED,
	KEY_ROWS_END, /* w->state says why */
};

void key_rows_init(struct key_rows *r, const struct schema *schema, enum key_rows_form form, uint8_t separator);
void key_rows_fini(struct key_rows *r);

/*
 * Take the next row from w.  b gets an item with the key's attributes, which may be strings in place of numbers and
 * binary.  The reason for a refusal is appended to why.
 */
enum key_rows_result key_rows_next(struct key_rows *r, struct input_window *w, struct item_build *b, struct buf *why);

#endif
