/*
 * data_expr: turns expressions as people write them into those of the API.
 *
 *	status = 'open' and size > 3       ->  #_0 = :_0 and #_1 > :_1
 *	SET tags = ["a"], `odd name` = 1   ->  SET tags = :_0, #_0 = :_1
 *
 * Reserved words, and names that the API's grammar does not allow (in backquotes; with _ $ @ or beyond ASCII without),
 * become #_N.  'text', "text" (the quote is doubled to stand for itself), numbers, true, false, null, [JSON] and {JSON}
 * become :_N.  Everything else goes through as it is, :name and #name of the user's too, and the server validates it.
 * == and != are = and <>.
 * Does not: parse.  Whether a word is a keyword or a name depends only on whether an operand must come next.
 */
#ifndef DDB_DATA_CORE_DATA_EXPR_H
#define DDB_DATA_CORE_DATA_EXPR_H

#include "item/item_build.h"
#include "json/json.h"

#define DATA_EXPR_MESSAGE_MAX 320
#define DATA_EXPR_BYTES_MAX ((size_t)1 << 20) /* of any expression; DynamoDB's limit is 4 KB */

enum data_expr_kind {
	DATA_EXPR_CONDITION,
	DATA_EXPR_UPDATE,
	DATA_EXPR_PATHS, /* a projection; - is part of a name here */
};

/* The names and values of all expressions of one request. */
struct data_expr {
	struct buf names, values; /* members of the two objects */
	struct json_write names_w, values_w;
	size_t names_n, values_n;
	size_t set_at; /* where the actions of SET begin in the last update expression, or 0 */
	struct item_build build;
	char message[DATA_EXPR_MESSAGE_MAX]; /* after false */
};

void data_expr_init(struct data_expr *x);
void data_expr_fini(struct data_expr *x);

/* Translate text, and append it to out.  False with a message. */
bool data_expr_add(struct data_expr *x, enum data_expr_kind kind, struct bytes text, struct buf *out);

/* Append an alias for a name (#_N) or a value (:_N). */
void data_expr_name(struct data_expr *x, struct bytes name, struct buf *out);
void data_expr_value(struct data_expr *x, struct value v, struct buf *out);

/* ":name=VALUE" and "#name=ATTRIBUTE", from the user.  False with a message. */
bool data_expr_user_value(struct data_expr *x, struct bytes text, bool typed);
bool data_expr_user_name(struct data_expr *x, struct bytes text);
/* A value without a name, written as an AttributeValue.  False with a message. */
bool data_expr_parameter(struct data_expr *x, struct bytes text, bool typed, struct json_write *w);
/*
 * "path=VALUE": appended as an action of SET, "path = :_N".
 * VALUE is JSON, plain or typed; plain text that does not look like JSON is a string.
 */
bool data_expr_assign(struct data_expr *x, struct bytes text, bool typed, struct buf *out);

/* Write ExpressionAttributeNames and ExpressionAttributeValues, unless they are empty. */
void data_expr_write(const struct data_expr *x, struct json_write *w);

#endif
