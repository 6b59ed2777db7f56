/*
 * rewrite: turns expressions as people write them into those of the API.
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
#ifndef DDB_DATA_EXPR_REWRITE_H
#define DDB_DATA_EXPR_REWRITE_H

#include "data/core/losses.h"
#include "item/item_build.h"
#include "json/json.h"

#define REWRITE_MESSAGE_MAX 320
#define REWRITE_BYTES_MAX ((size_t)1 << 20) /* of any expression; DynamoDB's limit is 4 KB */

enum rewrite_kind {
	REWRITE_CONDITION,
	REWRITE_UPDATE,
	REWRITE_PATHS, /* a projection; - is part of a name here */
};

struct rewrite_token {
	struct bytes text; /* borrowed from the user's text */
	size_t written_at; /* where its translation begins in the output */
	bool is_keyword;
};

/* The names and values of all expressions of one request. */
struct rewrite {
	struct buf names, values; /* members of the two objects */
	struct json_write names_w, values_w;
	size_t names_n, values_n;
	size_t set_at;                /* where the actions of SET begin in the last update expression, or 0 */
	struct buf spellings;         /* with buf_lenbytes: each #_N or :_N, and what the user has written for it */
	struct rewrite_token *tokens; /* of the last rewrite_add, without white space, up to the one that it refused */
	size_t tokens_n;
	struct losses maps; /* the texts of plain values that look like typed ones */
	struct item_build build;
	char message[REWRITE_MESSAGE_MAX]; /* after false */
};

void rewrite_init(struct rewrite *x);
void rewrite_fini(struct rewrite *x);

/* Translate text, and append it to out.  False with a message. */
bool rewrite_add(struct rewrite *x, enum rewrite_kind kind, struct bytes text, struct buf *out);

/* Append an alias for a name (#_N) or a value (:_N). */
void rewrite_name(struct rewrite *x, struct bytes name, struct buf *out);
void rewrite_value(struct rewrite *x, struct value v, struct bytes spelling, struct buf *out);

/* ":name=VALUE" and "#name=ATTRIBUTE", from the user.  False with a message. */
bool rewrite_user_value(struct rewrite *x, struct bytes text, bool typed);
bool rewrite_user_name(struct rewrite *x, struct bytes text);
/* A value without a name, written as an AttributeValue.  False with a message. */
bool rewrite_parameter(struct rewrite *x, struct bytes text, bool typed, struct json_write *w);
/*
 * "path=VALUE": appended as an action of SET, "path = :_N".
 * VALUE is JSON, plain or typed; plain text that does not look like JSON is a string.
 */
bool rewrite_assign(struct rewrite *x, struct bytes text, bool typed, struct buf *out);

/*
 * Write ExpressionAttributeNames and ExpressionAttributeValues, unless they are empty, and begin new ones.  The numbers
 * go on, so an alias has one meaning in all actions of a transaction.
 */
void rewrite_write(struct rewrite *x, struct json_write *w);
/* Append a server's message, with the user's own text in place of each #_N and :_N. */
void rewrite_restore(const struct rewrite *x, struct bytes message, struct buf *out);

#endif
