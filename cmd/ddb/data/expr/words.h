/*
 * words: writes the expressions of one request, and the names and values that they use, into its body.  It logs
 * what review finds in them, each remark once.
 *
 *	struct words words = { 0 };
 *	... WORDS_OPTS(words) ...
 *	code = words_begin(&words, &d);
 *	code = words_put_conditions(&words, &d.w, "FilterExpression", &filters);
 *	words_end(&words, &d.w);                    -- names and values, after all expressions
 *	words_fini(&words);
 *
 * Functions that return int return 0, or an exit code after logging why.
 */
#ifndef DDB_DATA_EXPR_WORDS_H
#define DDB_DATA_EXPR_WORDS_H

#include "base/opt.h"
#include "data/expr/rewrite.h"
#include "remote/data.h"

struct words {
	struct opt_list values, names;
	const char *place; /* begins each message: "FILE: line 3: ".  words_begin makes it empty */
	struct rewrite x;
	struct buf remarks; /* so far, with buf_lenbytes */
};

#define WORDS_OPTS(w)                                                                                                 \
	OPT_PAIRS(0, "value", ":NAME=VALUE", "define the placeholder :NAME for a value in expressions", &(w).values), \
		OPT_PAIRS(0, "name", "#NAME=ATTR", "define the placeholder #NAME for an attribute in expressions",    \
	                  &(w).names)

/* From here to words_fini, the refusals that d logs have the user's text in place of generated aliases. */
int words_begin(struct words *words, struct data *d);
/* Translate one expression into the empty buffer out. */
int words_translate(struct words *words, enum rewrite_kind kind, const char *text, struct buf *out);
/* Join conditions with AND, to one another and to what `all` has. */
int words_join(struct words *words, const struct opt_list *conditions, struct buf *all);
/* Write conditions that must all hold as member.  Does nothing if there are none. */
int words_put_conditions(struct words *words, struct json_write *w, const char *member,
                         const struct opt_list *conditions);
/* Write the expression text as member.  Does nothing if text is NULL. */
int words_put(struct words *words, struct json_write *w, const char *member, enum rewrite_kind kind, const char *text);
void words_end(struct words *words, struct json_write *w);
void words_fini(struct words *words);

#endif
