/*
 * data_input: reads items from a file, a pipe or the command line, in any supported form.
 *
 *	struct data_input in;
 *	code = data_input_open(&in, path, &options);
 *	if (data_input_has_rows(&in)) code = data_describe(&d);  -- CSV, TSV: the table's key identifies the header
 *	code = data_input_begin(&in, &d.schema, typed);
 *	while ((r = data_input_next(&in, &d.build)) == DATA_INPUT_ITEM || r == DATA_INPUT_REFUSED) ...
 *	data_input_close(&in);
 *
 * The forms are described in input_form.h, input_csv.h and input_decode.h, and for users in ddb-load(1).
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_DATA_INPUT_H
#define DDB_DATA_CORE_DATA_INPUT_H

#include "base/opt.h"
#include "data/core/data_columns.h"
#include "input/input_json.h"

#define DATA_INPUT_MESSAGE_MAX 800

enum data_input_format { DATA_INPUT_AUTO, DATA_INPUT_JSON, DATA_INPUT_CSV, DATA_INPUT_TSV };

struct data_input_opts {
	int format;
	const char *separator, *encoding;
	bool decimal_comma, decimal_point, short_rows;
};

extern const char *const data_input_formats[];

#define DATA_INPUT_OPTS(o)                                                                                           \
	OPT_CHOICE(0, "format", "FORM", "json, csv or tsv; detected by default", &(o).format, data_input_formats),   \
		OPT_STR(0, "separator", "CHAR", "column separator: one character, or the word tab", &(o).separator), \
		OPT_STR(0, "delimiter", "CHAR", "the same as --separator", &(o).separator),                          \
		OPT_STR(0, "encoding", "NAME", "character encoding, such as cp1252; UTF-8 and UTF-16 are detected",  \
	                &(o).encoding),                                                                              \
		OPT_FLAG(0, "decimal-comma", "numbers in rows are written 1.234,5", &(o).decimal_comma),             \
		OPT_FLAG(0, "decimal-point", "numbers in rows are written 1,234.5", &(o).decimal_point),             \
		OPT_FLAG(0, "short-rows", "rows may lack cells at their end", &(o).short_rows)

struct data_input {
	const char *name;                     /* for messages */
	uint64_t line;                        /* in which the last item begins */
	uint64_t where;                       /* after REFUSED: the line that is wrong */
	struct bytes text;                    /* of the last item, as it is in the input; valid until the next call */
	struct bytes header;                  /* of CSV and TSV, owned; needed to save a row in a loadable form */
	char message[DATA_INPUT_MESSAGE_MAX]; /* after REFUSED */

	/* private */
	const struct data_input_opts *opts;
	struct input_window window;
	struct input_json json;
	struct data_columns columns;
	struct input_csv_row row;
	uint8_t separator;
	enum input_csv_style style;
	unsigned decimals; /* the bits of input_decimal_of, of the cells seen so far */
	bool looked;       /* look_ahead has run */
	bool assumed;      /* a number like 1.200 was read without an option that says how */
	bool decided;      /* columns.decimal stays as it is */
	int fd;
	bool own_fd, rows;
};

enum data_input_result {
	DATA_INPUT_ITEM,
	DATA_INPUT_REFUSED,
	DATA_INPUT_END,
	DATA_INPUT_STOPPED, /* by data_input_stop_at's descriptor */
	DATA_INPUT_FAILED,  /* after logging why */
};

uint8_t data_input_separator(const char *option); /* the character that it means; 0 after logging why */

/* path NULL or "-": standard input.  Close in any case.  opts is borrowed. */
int data_input_open(struct data_input *in, const char *path, const struct data_input_opts *opts);
/* Read JSON from text instead of a file. */
void data_input_text(struct data_input *in, struct bytes text);
void data_input_close(struct data_input *in);

/* As soon as fd is readable, stop waiting for input: the result is then STOPPED. */
void data_input_stop_at(struct data_input *in, int fd);

/* Does the input look like CSV or TSV, not like JSON?  Then data_input_begin needs the table's schema. */
bool data_input_has_rows(struct data_input *in);

/* Peek at the input: its first JSON object, or else the bytes of the first read.  Valid until the next call. */
struct bytes data_input_head(struct data_input *in);
/* All that is left, at most INPUT_WINDOW_BYTES_MAX; it begins in line in->line.  Valid until the next call. */
int data_input_rest(struct data_input *in, struct bytes *text);

/* The table's schema that a dump begins with: copied, to be freed; false if there is none. */
bool data_input_schema(struct data_input *in, struct bytes *line, bool *typed);

/*
 * Prepare to read items.  For JSON, schema may be empty (key.n is 0).  typed: all items have types; if false, that is
 * detected for each item.
 */
int data_input_begin(struct data_input *in, const struct data_schema *schema, const char *table, bool typed);

enum data_input_result data_input_next(struct data_input *in, struct item_build *b);
/* The next JSON object, whatever it is: in->text. */
enum data_input_result data_input_object(struct data_input *in);

/* The line in which the next item begins.  It is the last item's line if that may hold more items. */
uint64_t data_input_line_next(const struct data_input *in);

/* Can the next item be read without waiting?  Waits for input for at most wait_ms; -1 waits for ever. */
bool data_input_ready(const struct data_input *in, int wait_ms);

/*
 * After the end, once: log warnings about an input that was read without an error but may not be what the user meant.
 */
void data_input_remarks(const struct data_input *in);

/* Read text, which must be exactly one item, into b.  False with a message. */
bool data_input_item(struct data_input *in, struct bytes text, bool typed, struct item_build *b);

#endif
