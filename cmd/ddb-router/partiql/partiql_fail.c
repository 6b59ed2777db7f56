/* Syntax errors have the words of Amazon's parser, which names what it wanted where the statement breaks off. */
#include <stdarg.h>
#include <stdio.h>

#include "base/mem.h"
#include "partiql/partiql_impl.h"

#define MESSAGE_MAX 256 /* of a formatted message, which never contains a name from the statement */

bool partiql_malformed(struct partiql_reader *r, const char *what)
{
	buf_str(r->err, PARTIQL_MALFORMED);
	buf_str(r->err, what);
	return false;
}

static bool is_operator(const struct partiql_lex *l)
{
	static const char *const words[] = {
		"and", "between", "except", "in", "intersect", "is", "like", "or", "union",
	};

	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (partiql_lex_is(l, words[i]))
			return true;
	return l->token >= PARTIQL_T_STAR;
}

bool partiql_no_term(struct partiql_reader *r)
{
	return partiql_malformed(r, is_operator(&r->lex)                ? "Unexpected operator"
	                            : r->lex.token == PARTIQL_T_KEYWORD ? "Unexpected keyword"
	                                                                : "Unexpected term");
}

void partiql_invalid(struct partiql_reader *r, const struct partiql_lex *at, const char *fmt, ...)
{
	char text[MESSAGE_MAX];
	va_list ap;

	if (r->invalid.n > 0)
		return;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	buf_str(&r->invalid, text);
	if (at != NULL)
		partiql_lex_position(at, &r->invalid);
}

void partiql_invalid_call(struct partiql_reader *r, const char *before, const char *after)
{
	struct bytes name = r->lex.word;

	if (r->invalid.n > 0)
		return;
	buf_str(&r->invalid, before);
	for (size_t i = 0; i < name.n; i++)
		buf_u8(&r->invalid, name.p[i] >= 'A' && name.p[i] <= 'Z' ? name.p[i] | 0x20 : name.p[i]);
	buf_str(&r->invalid, after);
	partiql_lex_position(&r->lex, &r->invalid);
}
