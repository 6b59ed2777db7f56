/*
 * data_columns: reads the header of a CSV or TSV file, and makes items of its rows.
 *
 * The first row that names the table's key is the header.  A column that is a key of the table or of an index has that
 * key's type; its name may differ in upper and lower case.  "score:N" names a type; all other columns are strings.
 * In a file from the DynamoDB console, whose key is written "id (S)", types are in parentheses.
 * An empty cell is no attribute.  Nor are whole numbers in a first column without a name: pandas and R number their
 * rows there.  Nor is NA, R's missing value, in place of a number or a boolean.
 * Does not: read rows, log.
 */
#ifndef DDB_DATA_CORE_DATA_COLUMNS_H
#define DDB_DATA_CORE_DATA_COLUMNS_H

#include "data/core/data_schema.h"
#include "input/input_csv.h"
#include "input/input_decimal.h"
#include "item/item_build.h"

#define DATA_COLUMNS_MESSAGE_MAX 400
#define DATA_COLUMNS_ALL SIZE_MAX /* in place of a cell: the row as a whole */

struct data_column {
	struct bytes name;       /* owned; empty: an unnamed column, whose cells must be empty */
	uint8_t tag;             /* enum item_tag; ITEM_TRUE is BOOL */
	bool key, partition_key; /* of the table, unless its type is written into the header */
};

struct data_columns {
	struct data_column *column;
	size_t n;
	enum input_decimal decimal; /* POINT or COMMA; EITHER: as POINT, but 1.200 is refused */
	bool grouped;               /* allow thousands separators with a decimal point too */
	bool console;               /* the header is the console's, and so are lists, maps and sets */
	bool missing;               /* cells with NA were left out */
	bool numbered;              /* row numbers were left out */
	bool short_rows;            /* rows may have fewer cells than the header */
	bool wary;                  /* refuse keys that a spreadsheet or a program has probably altered */
	bool formulas;              /* drop the apostrophe that keeps a spreadsheet from seeing a formula */
	struct item_build part;     /* a list or a map */
	struct buf text;            /* the JSON of a cell, rewritten */
	struct json_read json;
	char message[DATA_COLUMNS_MESSAGE_MAX];
};

enum data_columns_result {
	DATA_COLUMNS_OK,
	DATA_COLUMNS_NONE, /* the row does not name the key */
	DATA_COLUMNS_BAD,  /* see message */
};

void data_columns_init(struct data_columns *c);
void data_columns_fini(struct data_columns *c);

/* Does row name all attributes of the table's key, and no column twice?  If so it is the header from now on. */
enum data_columns_result data_columns_header(struct data_columns *c, const struct input_csv_row *row,
                                             const struct data_schema *schema);

/* The union of input_decimal_of over the cells of row that are in number columns. */
unsigned data_columns_decimals(const struct data_columns *c, const struct input_csv_row *row);

/* Build the row's item, valid for PutItem, in b.  False with a message; *cell is then the offending cell. */
bool data_columns_item(struct data_columns *c, const struct input_csv_row *row, struct item_build *b, size_t *cell);

#endif
