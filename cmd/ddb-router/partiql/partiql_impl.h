/* partiql_impl: what the files of the parser share. */
#ifndef ROUTER_PARTIQL_PARTIQL_IMPL_H
#define ROUTER_PARTIQL_PARTIQL_IMPL_H

#include "partiql/partiql.h"
#include "partiql/partiql_lex.h"

#define PARTIQL_IS_TYPE "Unsupported operation: IsType"

struct partiql_reader {
	struct partiql *s;
	struct partiql_lex lex;
	const struct bytes *values;       /* the parameters */
	size_t values_n, used;            /* used: how many ? were read */
	struct item_build build, element; /* the value that is being read; an element of a set in it */
	unsigned depth;                   /* open parentheses, functions and NOT */
	struct buf *err;
	struct buf invalid; /* what is wrong with a value: reported only if the text is well formed */
};

/* partiql_fail.c.  The statement breaks off here: false, and the message is written. */
bool partiql_malformed(struct partiql_reader *r, const char *what);
/* The same where a term was wanted: what the token is decides about the words. */
bool partiql_no_term(struct partiql_reader *r);
/*
 * The statement is wrong, but reading goes on: only the first such message is kept.  at: NULL, or the token whose place
 * ends it.
 */
void partiql_invalid(struct partiql_reader *r, const struct partiql_lex *at, const char *fmt, ...)
	__attribute__((format(printf, 3, 4)));
/* The same for a function, which is the token: its name in lower case stands between before and after. */
void partiql_invalid_call(struct partiql_reader *r, const char *before, const char *after);

/* partiql_parse.c.  Step over the token if it is this one, or this word. */
bool partiql_accept(struct partiql_reader *r, enum partiql_token token);
bool partiql_accept_word(struct partiql_reader *r, const char *word);
/* The same; otherwise false, with the message. */
bool partiql_expect(struct partiql_reader *r, enum partiql_token token, const char *what);
/*
 * Step over a word, a quoted name or a string.  Returns its text, each doubled quote single; that lives as long as the
 * statement.
 */
struct bytes partiql_take(struct partiql_reader *r);
/* Is the token a name, quoted or not? */
bool partiql_is_name(const struct partiql_reader *r);
/* A copy that lives as long as the statement. */
struct bytes partiql_own(struct partiql *s, struct bytes v);

/* partiql_value.c: does a literal or a parameter begin here?  Its encoding, or BYTES_NONE with the message. */
bool partiql_value_begins(const struct partiql_reader *r);
struct bytes partiql_value(struct partiql_reader *r);

/*
 * partiql_expr.c: does a call of a function begin here?  Read one where none may stand, and keep nothing; false with
 * the message.
 */
bool partiql_expr_calls(const struct partiql_reader *r);
bool partiql_expr_skip_call(struct partiql_reader *r);
/* Is all that is left a test such as x IS INT?  Reads on, and writes no message. */
bool partiql_expr_is_type(struct partiql_reader *r);
/* 0 or false with the message.  A path is put into a; a condition and assignments into r->s. */
uint16_t partiql_expr_path(struct partiql_reader *r, struct expr_ast *a);
bool partiql_expr_where(struct partiql_reader *r);
bool partiql_expr_assign(struct partiql_reader *r); /* path = sum */

#endif
