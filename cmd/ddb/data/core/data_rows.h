/*
 * data_rows: writes items as CSV (RFC 4180, but lines end in \n) or TSV (with \t \n \r \\ for tab, newline, return and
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
#ifndef DDB_DATA_CORE_DATA_ROWS_H
#define DDB_DATA_CORE_DATA_ROWS_H

#include "base/opt.h"
#include "item/item.h"

#define DATA_ROWS_COLUMNS_MAX 4096

enum data_rows_form { DATA_ROWS_CSV, DATA_ROWS_TSV };

struct data_rows {
	enum data_rows_form form;
	bool raw;             /* strings as they are, formulas or not */
	bool terminal;        /* cells are escaped (escape.h), newlines too */
	struct bytes *column; /* owned */
	size_t n, cap;
	bool fixed;            /* data_rows_head was called */
	uint64_t lost;         /* how many values were left out, because they have no column */
	struct buf lost_names; /* some of their names, for a message */
	struct buf cell, shown, guarded;
};

void data_rows_fini(struct data_rows *r);
/* adds a column, once; beyond the limit it is left out */
void data_rows_column(struct data_rows *r, struct bytes name);
void data_rows_columns_of(struct data_rows *r, struct bytes item); /* a column for each attribute */
/* Columns from paths as --select has them: the attributes that they begin with.  aliases: "#NAME=ATTR" each. */
void data_rows_paths(struct data_rows *r, const char *paths, const struct opt_list *aliases);
void data_rows_head(struct data_rows *r, struct buf *out); /* the line of names; after it no column can be added */
void data_rows_put(struct data_rows *r, struct bytes item, struct buf *out);
/* 0, or an exit code after a warning if values were left out.  how: the way to name columns, "with --select". */
int data_rows_check(const struct data_rows *r, const char *how);

#endif
