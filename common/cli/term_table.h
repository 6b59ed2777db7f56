/*
 * term_table: a table for people, made by libsmartcols, which escapes what is in its cells.
 * If standard output is a terminal, and NO_COLOR is not set, lines may have colours: print those with out_coloured.
 *
 *	struct libscols_table *t = term_table_new();
 *	scols_table_new_column(t, "NAME", 0, 0);
 *	...
 *	line = scols_table_new_line(t, NULL);
 *	scols_line_refer_data(line, 0, name);            -- takes ownership
 *	...
 *	term_table_put(t, &out);
 */
#ifndef COMMON_CLI_TERM_TABLE_H
#define COMMON_CLI_TERM_TABLE_H

#include <libsmartcols/libsmartcols.h>

#include "base/bytes.h"

struct libscols_table *term_table_new(void);
void term_table_put(struct libscols_table *t, struct buf *out); /* append it, or nothing if it has no lines; frees t */

#endif
