/* reader_rows: the part of reader.h that finds the header of CSV and TSV, and reads the rows below it. */
#include "data/core/reader_impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "json/pjson.h"

#define HEADER_LINES_MAX 20               /* the header must be within this many lines */
#define AHEAD_BYTES_MAX ((size_t)1 << 20) /* how far to read ahead to detect the decimal mark */
#define SEPARATORS ",;\t|"

/* --- the header --------------------------------------------------------------------------------------------------- */

static enum input_csv_style style_of(const struct reader *in, uint8_t separator)
{
	if (in->opts->format != READER_AUTO || separator != '\t')
		return in->opts->format == READER_TSV ? INPUT_CSV_ESCAPES : INPUT_CSV_QUOTES;
	return INPUT_CSV_EITHER;
}

/* "sep=;": the line that tells Excel the separator. */
static bool is_separator_line(struct reader *in, struct bytes line)
{
	line = input_csv_trim(input_csv_without_end(line));
	if (line.n != 5 || !bytes_starts(line, BYTES_LIT("sep=")) || !reader_can_separate(line.p[4]))
		return false;
	if (in->opts->separator == NULL)
		in->separator = line.p[4];
	return true;
}

/* Try each possible separator on the row at byte at.  If that is the header, keep its separator and style. */
static enum columns_result try_header(struct reader *in, size_t at, const struct schema *schema)
{
	const char given[] = { (char)in->separator, '\0' };
	const char *all = in->separator != 0 ? given : in->opts->format == READER_TSV ? "\t" : SEPARATORS;

	for (const char *s = all; *s != '\0'; s++) {
		enum input_csv_style style = style_of(in, (uint8_t)*s);
		enum columns_result r;

		/*
		 * Attribute names have no quotes around them, so quotes in the header show that the file quotes its
		 * cells.
		 */
		if (input_csv_peek(&in->row, &in->window, at, (uint8_t)*s,
		                   style == INPUT_CSV_EITHER ? INPUT_CSV_QUOTES : style) != INPUT_CSV_ROW)
			continue;
		r = columns_header(&in->columns, &in->row, schema);
		if (r == COLUMNS_NONE)
			continue;
		in->separator = (uint8_t)*s;
		in->style = style == INPUT_CSV_EITHER && in->row.quotes ? INPUT_CSV_QUOTES : style;
		if (in->columns.exact &&
		    in->style == INPUT_CSV_QUOTES) /* a spreadsheet drops the quotes around blanks */
			in->style = INPUT_CSV_EXACT;
		return r;
	}
	return COLUMNS_NONE;
}

static int no_header(struct reader *in, const struct schema *schema, const char *table)
{
	struct buf key = { 0 };
	struct bytes text = input_window_rest(&in->window);
	const char *guess = bytes_utf8(text) ? NULL : input_decode_guess(text);

	if (reader_end(in) == READER_FAILED)
		return DDB_EXIT_IO;
	if (bytes_contains(text, BYTES_LIT("\003{\""))) {
		log_err("%s: %s: the older form of EMR and Data Pipeline exports, with control characters around "
		        "names, is not supported; export the table as DynamoDB JSON",
		        table, in->name);
		return DDB_EXIT_USAGE;
	}
	schema_key_text(&schema->key, &key);
	in->needs_option = guess != NULL;
	log_err("%s: %s: line %" PRIu64 ": neither JSON nor a header row with the primary key of %s, %.*s; the first "
	        "row of CSV and TSV must name the columns%s%s",
	        table, in->name, in->window.line, table, BYTES_ARG(key),
	        guess != NULL ? "; the text is not UTF-8, --encoding may help: " : "", guess != NULL ? guess : "");
	buf_fini(&key);
	return DDB_EXIT_USAGE;
}

/* The header is at byte at, and cannot be used. */
static int bad_header(const struct reader *in, size_t at, const char *table, const char *why)
{
	uint64_t line;
	size_t column;

	input_window_locate(&in->window, input_window_rest(&in->window), at, &line, &column);
	log_err("%s: %s: line %" PRIu64 ": %s", table, in->name, line, why);
	return DDB_EXIT_USAGE;
}

int reader_rows_header(struct reader *in, const struct schema *schema, const char *table)
{
	char blame[INPUT_DECODE_MESSAGE_MAX];
	struct bytes rest, line;
	size_t at = 0, wrong;

	for (unsigned i = 0; i < HEADER_LINES_MAX; i++) {
		enum columns_result r;
		const uint8_t *end;

		r = try_header(in, at, schema);
		rest = input_window_rest(&in->window);
		in->needs_option = r != COLUMNS_NONE &&
		                   input_decode_blame((struct bytes){ rest.p + at, in->row.length }, &wrong, blame);
		if (in->needs_option)
			return bad_header(in, at, table, blame);
		if (r == COLUMNS_BAD)
			return bad_header(in, at, table, in->columns.message);
		if (r == COLUMNS_OK) {
			in->header = bytes_copy((struct bytes){ rest.p + at, in->row.length });
			input_window_skip(&in->window, at + in->row.length);
			return 0;
		}
		line = (struct bytes){ rest.p + at, rest.n - at };
		end = line.n > 0 ? memchr(line.p, in->window.newline, line.n) : NULL;
		if (end == NULL || !input_window_has_room(&in->window))
			break;
		line.n = (size_t)(end - line.p) + 1;
		if (reader_is_json(line) && in->opts->format == READER_AUTO) {
			in->rows = false; /* JSON after a few lines of other text */
			return 0;
		}
		if (is_separator_line(in, line) && at == 0)
			i--;
		at += line.n;
	}
	return no_header(in, schema, table);
}

/* --- rows --------------------------------------------------------------------------------------------------------- */

/* Set the message for the current row, with the line and column of the error. */
static enum reader_result refuse_row(struct reader *in, size_t cell)
{
	const struct input_csv_row *row = &in->row;
	const struct columns *c = &in->columns;
	size_t at = cell < row->n ? row->cells[cell].from : in->text.n, column;
	char blame[INPUT_DECODE_MESSAGE_MAX];
	const char *why = NULL;

	if (input_decode_blame(in->text, &at, blame)) {
		why = blame;
	} else if (row->error != NULL) {
		at = row->error_at;
		why = row->error;
	}
	in->needs_option |= why == blame || row->ambiguous || c->advised;
	input_window_locate(&in->window, in->text, at, &in->where, &column);
	if (why != NULL)
		snprintf(in->message, sizeof in->message, PJSON_WHERE "%zu: %s", column, why);
	else if (cell == COLUMNS_ALL)
		snprintf(in->message, sizeof in->message, "%s", c->message);
	else if (cell < c->n && cell < row->n && c->column[cell].name.n > 0)
		snprintf(in->message, sizeof in->message, "column %.*s: %s", BYTES_ARG(c->column[cell].name),
		         c->message);
	else
		snprintf(in->message, sizeof in->message, "column %zu: %s", cell + 1, c->message);
	if (row->error != NULL)
		input_window_tell_lines(&in->window, in->text, in->message, sizeof in->message);
	return READER_REFUSED;
}

/* The end of a Markdown code block. */
static bool is_backticks(const struct input_csv_row *row)
{
	return row->n == 1 && bytes_is(input_csv_trim(input_csv_cell(row, 0)), "```");
}

/* Where files are joined, the header comes again. */
static bool repeats_header(const struct reader *in)
{
	struct bytes row = { input_window_rest(&in->window).p, in->row.length };

	return bytes_eq(input_csv_without_end(row), input_csv_without_end(in->header));
}

/* The next row that may be an item. */
static bool find_row(struct reader *in)
{
	while (input_csv_next(&in->row, &in->window, in->separator, in->style)) {
		if (in->columns.exact && repeats_header(in))
			in->other_header = 0;
		else if (in->row.error != NULL || !(input_csv_is_empty(&in->row) || is_backticks(&in->row)))
			return true;
		input_window_skip(&in->window, in->row.length);
	}
	return false;
}

/* Such a row would get the names of the first header. */
static bool refuse_if_of_other_header(struct reader *in)
{
	if (in->columns.exact && in->row.error == NULL && columns_is_rest(input_csv_cell(&in->row, in->row.n - 1)))
		in->other_header = in->line;
	if (in->other_header == 0)
		return false;
	in->where = in->line;
	snprintf(in->message, sizeof in->message,
	         "the header in line %" PRIu64 " differs from the first; load its rows as a file of their own",
	         in->other_header);
	return true;
}

/* Note the decimal marks of the rows after the current one.  Waits for a pipe only if patient. */
static void look_ahead(struct reader *in, bool patient)
{
	bool reads = patient || in->fd < 0 || lseek(in->fd, 0, SEEK_CUR) >= 0;
	struct input_csv_row row = { 0 };

	for (size_t at = in->row.length; at < AHEAD_BYTES_MAX; at += row.length) {
		struct bytes rest = input_window_rest(&in->window);
		enum input_csv_result r = reads ? input_csv_peek(&row, &in->window, at, in->separator, in->style)
		                                : input_csv_read(&row, (struct bytes){ rest.p + at, rest.n - at },
		                                                 false, in->separator, in->style);

		if (r == INPUT_CSV_MORE || row.length == 0)
			break;
		if (r == INPUT_CSV_ROW)
			in->decimals |= columns_decimals(&in->columns, &row);
	}
	in->looked = true;
	input_csv_fini(&row);
}

/*
 * Spreadsheets write semicolons in locales with a decimal comma.  Excel's "Unicode text" (tabs, UTF-16) is localized
 * too.
 */
static bool is_localized(const struct reader *in)
{
	return in->separator == ';' ||
	       (in->separator == '\t' && in->window.source.converts && in->opts->encoding == NULL);
}

/*
 * In a localized file the other numbers decide what 1.200 means.  Elsewhere it is 1.2, unless the file also has a
 * decimal comma.
 */
static void decide_decimal(struct reader *in)
{
	unsigned here = columns_decimals(&in->columns, &in->row), sure;

	in->decimals |= here;
	if (!in->looked && (here & (INPUT_DECIMAL_COMMA | INPUT_DECIMAL_EITHER)) != 0)
		look_ahead(in, is_localized(in));
	sure = in->decimals & (INPUT_DECIMAL_POINT | INPUT_DECIMAL_COMMA);
	if (!is_localized(in)) {
		in->columns.decimal = (sure & INPUT_DECIMAL_COMMA) != 0 ? INPUT_DECIMAL_EITHER : INPUT_DECIMAL_POINT;
		in->assumed |= (here & INPUT_DECIMAL_EITHER) != 0 && in->columns.decimal == INPUT_DECIMAL_POINT;
	} else if (in->looked) {
		in->columns.decimal = sure == INPUT_DECIMAL_POINT || sure == INPUT_DECIMAL_COMMA
		                              ? (enum input_decimal)sure
		                              : INPUT_DECIMAL_EITHER;
		in->assumed = (in->decimals & INPUT_DECIMAL_EITHER) != 0 && in->columns.decimal != INPUT_DECIMAL_EITHER;
		in->decided = true;
	}
}

enum reader_result reader_rows_next(struct reader *in, struct item_build *b)
{
	enum reader_result result = READER_ITEM;
	size_t cell = 0;

	if (!find_row(in))
		return reader_end(in);
	in->columns.guess.comma = in->opts->decimal_comma || (is_localized(in) && !in->opts->decimal_point);
	if (!in->decided && in->row.error == NULL)
		decide_decimal(in);
	if (in->window.state == INPUT_DECODE_STOPPED)
		return READER_STOPPED;
	in->text = input_csv_without_end((struct bytes){ input_window_rest(&in->window).p, in->row.length });
	in->line = in->window.line;
	if (refuse_if_of_other_header(in))
		result = READER_REFUSED;
	else if (in->row.error != NULL || !bytes_utf8(in->text) || !columns_item(&in->columns, &in->row, b, &cell))
		result = refuse_row(in, cell);
	else if (in->header_again == 0 && repeats_header(in))
		in->header_again = in->line;
	if (in->style == INPUT_CSV_EITHER && in->row.quotes)
		in->style = INPUT_CSV_QUOTES; /* this row has settled the style */
	input_window_skip(&in->window, in->row.length);
	return result;
}

void reader_rows_remarks(const struct reader *in)
{
	bool comma = in->columns.decimal == INPUT_DECIMAL_COMMA;

	if (in->columns.numbered)
		log_warn("%s: the first column has no name and contains row numbers, so it is skipped; give it a name "
		         "to keep it",
		         in->name);
	if (in->header_again > 0)
		log_warn("%s: line %" PRIu64
		         " repeats the header, and was read as an item; name several files as operands "
		         "of `ddb load` instead of joining them",
		         in->name, in->header_again);
	if (in->columns.missing)
		log_warn("%s: cells with NA in place of a number or a boolean were treated as empty", in->name);
	if (in->assumed && in->columns.decimal == INPUT_DECIMAL_EITHER)
		log_warn("%s: numbers like 1.200 were stored as 1.2 before a decimal comma was found; --decimal-comma "
		         "reads them as 1200",
		         in->name);
	if (in->assumed && is_localized(in))
		log_warn("%s: numbers like 1.200 were read as %s, since others have a decimal %s; --decimal-%s reads "
		         "them the other way",
		         in->name, comma ? "1200" : "1.2", comma ? "comma" : "point", comma ? "point" : "comma");
}
