/*
 * key_reader: reads the keys of one table from whole items, from keys, or from bare values (key_rows.h).
 * The caller must stop at the first refusal.  What follows may be a part of the refused item, such as a map in it that
 * has the key of another item.
 */
#ifndef DDB_DATA_ITEM_KEY_READER_H
#define DDB_DATA_ITEM_KEY_READER_H

#include "data/core/reader.h"
#include "data/item/key_rows.h"

struct key_reader_opts {
	struct reader_opts form;
	bool raw;  /* KEY_ROWS_RAW */
	bool wary; /* refuse a last key that may be cut off, and a row that may be a further header */
};

struct key_reader {
	struct bytes key; /* after READER_ITEM: an item with just the key; empty if the line had none, as a header */
	uint64_t line;    /* of that, or of the refusal */
	struct buf why;   /* after READER_REFUSED */

	/* private */
	struct reader *in;
	const struct key_schema *schema;
	struct input_window *window; /* NULL: the input is JSON */
	struct key_rows rows;
	struct item_build item, built;
};

/* in was opened with o->form.  in, schema and table are borrowed.  This waits for the beginning of the input. */
void key_reader_init(struct key_reader *k, struct reader *in, const struct key_reader_opts *o,
                     const struct schema *schema, const char *table);
void key_reader_fini(struct key_reader *k);

enum reader_result key_reader_next(struct key_reader *k);

#endif
