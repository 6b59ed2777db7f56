/*
 * review: finds the likely mistakes in a user's expression, and describes them in the user's own text.
 *
 *	status <> paid      is valid, but compares two attributes
 *	date > 2026-06-01   is a syntax error, for lack of quotes
 *
 * It parses the output of rewrite with the server's grammar; rewrite's tokens lead back to the text.
 * Does not: log, or refuse anything.  Another server may have a wider grammar.
 */
#ifndef DDB_DATA_EXPR_REVIEW_H
#define DDB_DATA_EXPR_REVIEW_H

#include "data/expr/rewrite.h"

enum review_verdict {
	REVIEW_MALFORMED, /* or too long; a remark says so */
	REVIEW_WELL_FORMED,
	REVIEW_ALTERNATIVES, /* well-formed, with an OR outside all parentheses */
};

/*
 * Review the text of the last rewrite_add, which has succeeded and written all of `rewritten`.  Each remark is appended
 * with buf_lenbytes.
 */
enum review_verdict review_expression(const struct rewrite *x, enum rewrite_kind kind, struct bytes rewritten,
                                      struct buf *remarks);
/* After rewrite_add has failed: append "; " and advice, if quotes seem to be missing. */
void review_refusal(const struct rewrite *x, enum rewrite_kind kind, struct buf *out);
/* Is the VALUE of "path=VALUE" written as in an expression, although it is stored as a string: n=n+1, a='b'? */
bool review_looks_like_expression(struct bytes assignment);

#endif
