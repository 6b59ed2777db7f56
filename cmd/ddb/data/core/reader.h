/*
 * reader: reads items from a file, a pipe or the command line, in any supported form.
 *
 *	struct reader in;
 *	code = reader_open(&in, path, &options);
 *	if (reader_has_rows(&in)) code = data_describe(&d);  -- CSV, TSV: the table's key identifies the header
 *	code = reader_begin(&in, &d.schema, typed);
 *	while ((r = reader_next(&in, &d.build)) == READER_ITEM || r == READER_REFUSED) ...
 *	reader_close(&in);
 *
 * The forms are described in input_form.h, input_csv.h and input_decode.h, and for users in ddb-load(1).
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_CORE_READER_H
#define DDB_DATA_CORE_READER_H

#include "base/opt.h"
#include "data/core/columns.h"
#include "data/core/losses.h"
#include "input/input_json.h"

#define READER_MESSAGE_MAX 800

enum reader_format { READER_AUTO, READER_JSON, READER_CSV, READER_TSV, READER_CONSOLE };

struct reader_opts {
	int format;
	const char *separator, *encoding;
	bool decimal_comma, decimal_point, short_rows, infer_types;
};

extern const char *const reader_formats[];

#define READER_TEXT_OPTS(o)                                                                                           \
	OPT_CHOICE(0, "format", "FORM", "input format: json, csv, tsv, or console for the DynamoDB console's CSV",    \
	           &(o).format, reader_formats),                                                                      \
		OPT_LAST(0, "separator", "CHAR", "column separator: one character, or the word tab", &(o).separator), \
		OPT_LAST(0, "delimiter", "CHAR", "the same as --separator", &(o).separator),                          \
		OPT_LAST(0, "encoding", "NAME", "character encoding, such as cp1252; UTF-8 and UTF-16 are detected",  \
	                 &(o).encoding)

#define READER_OPTS(o)                                                                                      \
	READER_TEXT_OPTS(o),                                                                                \
		OPT_FLAG(0, "decimal-comma", "read numbers in CSV and TSV as 1.234,5", &(o).decimal_comma), \
		OPT_FLAG(0, "decimal-point", "read numbers in CSV and TSV as 1,234.5", &(o).decimal_point), \
		OPT_FLAG(0, "infer-types", "detect numbers, booleans and JSON in CSV and TSV cells",        \
	                 &(o).infer_types),                                                                 \
		OPT_FLAG(0, "short-rows", "allow rows with fewer cells than the header", &(o).short_rows)

struct reader {
	const char *name;                 /* for messages */
	uint64_t line;                    /* in which the last item begins */
	uint64_t where;                   /* after REFUSED: the line that is wrong */
	struct bytes text;                /* of the last item, as it is in the input; valid until the next call */
	struct bytes header;              /* of CSV and TSV, owned; needed to save a row in a loadable form */
	char message[READER_MESSAGE_MAX]; /* after REFUSED */
	bool needs_option;                /* the input has a fault for which the message advises one of READER_OPTS */
	bool infer_types;                 /* of the options; a caller may set it after reader_text */
	struct columns columns;
	struct losses buffers; /* attributes of plain items whose Buffers of Node.js have stayed maps */

	/* private */
	const struct reader_opts *opts;
	struct input_window window;
	struct input_json json;
	struct input_csv_row row;
	struct losses mixed;   /* typed values in a plain item */
	uint64_t header_again; /* the first line whose item repeats the header; 0: none */
	uint64_t other_header; /* the line of a second header of typed CSV, while its rows last; or 0 */
	uint8_t separator;
	enum input_csv_style style;
	unsigned decimals; /* the bits of input_decimal_of, of the cells seen so far */
	bool looked;       /* look_ahead has run */
	bool assumed;      /* a number like 1.200 was read without an option that says how */
	bool decided;      /* columns.decimal stays as it is */
	int fd;
	bool own_fd, rows;
};

enum reader_result {
	READER_ITEM,
	READER_REFUSED,
	READER_END,
	READER_STOPPED, /* by reader_stop_at's descriptor */
	READER_FAILED,  /* after logging why */
};

uint8_t reader_separator(const char *option); /* the character that it means; 0 after logging why */

/* path NULL or "-": standard input.  Close in any case.  opts is borrowed. */
int reader_open(struct reader *in, const char *path, const struct reader_opts *opts);
/* Read JSON from text instead of a file. */
void reader_text(struct reader *in, struct bytes text);
void reader_close(struct reader *in);

/* As soon as fd is readable, stop waiting for input: the result is then STOPPED. */
void reader_stop_at(struct reader *in, int fd);

/* Does the input look like CSV or TSV, not like JSON?  Then reader_begin needs the table's schema. */
bool reader_has_rows(struct reader *in);

/* Peek at the input: its first JSON object, or else the bytes of the first read.  Valid until the next call. */
struct bytes reader_head(struct reader *in);
/* All that is left, at most INPUT_WINDOW_BYTES_MAX; it begins in line in->line.  Valid until the next call. */
int reader_rest(struct reader *in, struct bytes *text);

/* The table's schema that a dump begins with: copied, to be freed; false if there is none. */
bool reader_schema(struct reader *in, struct bytes *line, bool *typed);

/*
 * Prepare to read items.  For JSON, schema may be empty (key.n is 0).  typed: all items have types; if false, that is
 * detected for each item.
 */
int reader_begin(struct reader *in, const struct schema *schema, const char *table, bool typed);

/*
 * The same for a caller that wants only keys.  If the input has rows, or `rows` says so, the caller takes them from
 * the window that is returned, and calls reader_end when there are no more.
 */
struct input_window *reader_begin_keys(struct reader *in, const struct schema *schema, const char *table, bool rows);
enum reader_result reader_end(struct reader *in);

enum reader_result reader_next(struct reader *in, struct item_build *b);
/* The next JSON object, whatever it is: in->text. */
enum reader_result reader_object(struct reader *in);

/* The line in which the next item begins.  It is the last item's line if that may hold more items. */
uint64_t reader_line_next(const struct reader *in);

/* About how many bytes of the file the items so far have taken.  False: the input is no regular file. */
bool reader_position(const struct reader *in, uint64_t *at, uint64_t *size);

/* Can the next item be read without waiting?  Waits for input for at most wait_ms; -1 waits for ever. */
bool reader_ready(const struct reader *in, int wait_ms);

/*
 * After the end, once: log warnings about an input that was read without an error but may not be what the user meant.
 */
void reader_remarks(const struct reader *in);

/* Read text, which must be exactly one item, into b.  False with a message. */
bool reader_item(struct reader *in, struct bytes text, bool typed, struct item_build *b);

#endif
