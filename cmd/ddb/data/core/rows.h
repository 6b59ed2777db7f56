/*
 * rows: writes items as CSV (RFC 4180, but lines end in \n) or TSV (with \t \n \r \\ for tab, newline, return and
 * backslash).  The cell of a value:
 *
 *   S           as it is        N            digits        B        base64
 *   BOOL        true, false     NULL, none   nothing       others   plain JSON
 *
 * A spreadsheet runs a cell as a formula if it begins with = + - @ a tab or a return.  So in CSV such a string gets an
 * apostrophe before it.  A string that has apostrophes before such a beginning gets one more, so that a reader who
 * takes one apostrophe off always has the string again.  TSV is for other programs, and has none of this.
 * The columns must be known before the first row, because each row is printed at once.
 * Does not: choose columns, write anywhere.
 */
#ifndef DDB_DATA_CORE_ROWS_H
#define DDB_DATA_CORE_ROWS_H

#include "base/opt.h"
#include "item/item.h"

#define ROWS_COLUMNS_MAX 4096

enum rows_form { ROWS_CSV, ROWS_TSV };

struct rows {
	enum rows_form form;
	bool raw;             /* strings as they are, formulas or not */
	bool terminal;        /* cells are escaped (escape.h), newlines too */
	struct bytes *column; /* owned */
	size_t n, cap;
	bool fixed;            /* rows_head was called */
	uint64_t lost;         /* how many values were left out, because they have no column */
	struct buf lost_names; /* some of their names, for a message */
	struct buf cell, shown, guarded;
};

void rows_fini(struct rows *r);
/* adds a column, once; beyond the limit it is left out */
void rows_column(struct rows *r, struct bytes name);
void rows_columns_of(struct rows *r, struct bytes item); /* a column for each attribute */
/* Columns from paths as --select has them: the attributes that they begin with.  aliases: "#NAME=ATTR" each. */
void rows_paths(struct rows *r, const char *paths, const struct opt_list *aliases);
void rows_head(struct rows *r, struct buf *out); /* the line of names; after it no column can be added */
void rows_put(struct rows *r, struct bytes item, struct buf *out);
/* 0, or an exit code after a warning if values were left out.  how: the way to name columns, "with --select". */
int rows_check(const struct rows *r, const char *how);

#endif
