/*
 * row_line: the lines of JSON that `ddb-relay pull` prints and `ddb-relay push` reads.  Format: ddb-relay(8).
 * Does not: do I/O, look up tables.
 */
#ifndef RELAY_ROW_LINE_H
#define RELAY_ROW_LINE_H

#include "data/global_json.h"
#include "data/table.h"
#include "input/input_json.h"

/* --- printing.  Each function appends one line */

void row_line_put_begin(struct buf *out, const struct table *t, const struct global *g);
/*
 * False: the key or the item is malformed, and out is unchanged.  item is empty for a tombstone.  written is the time
 * of the row's entry.  It is printed only for a tombstone, because that is kept until the horizon has passed its entry.
 */
bool row_line_put_row(struct buf *out, const struct table *t, const struct global *g, struct bytes key,
                      struct bytes item, struct item_version version, uint64_t written);
void row_line_put_end(struct buf *out, const struct table *t, uint64_t rows, uint64_t until);

/* --- reading */

enum row_line_kind { ROW_LINE_BAD, ROW_LINE_BLANK, ROW_LINE_BEGIN, ROW_LINE_ROW, ROW_LINE_END };

struct row_line {
	char table[TABLE_NAME_MAX + 1];
	struct bytes item; /* empty: a tombstone.  Valid until the next line is read */
	struct item_version version;
	uint64_t written;                     /* 0: the line does not say */
	char message[INPUT_JSON_MESSAGE_MAX]; /* what is wrong */

	/* private */
	struct item_build key_build, item_build;
	struct key_hasher *hasher;
	bool has_key;
};

void row_line_init(struct row_line *l);
void row_line_fini(struct row_line *l);

enum row_line_kind row_line_read(struct row_line *l, struct bytes text); /* text may have its line end */
/* Appends the stored key of the row that was read.  False, with a message: the row does not fit the schema. */
bool row_line_key(struct row_line *l, const struct key_schema *schema, struct buf *out);

#endif
