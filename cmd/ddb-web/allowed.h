/*
 * allowed: the commands that the page may run, and the words that its parameters become.
 * Invariant: a value from the page is joined to its option by "=", or follows "--".  So it is never an option itself.
 * Does not: do I/O, check what the command checks.
 */
#ifndef WEB_ALLOWED_H
#define WEB_ALLOWED_H

#include "http/form.h"

#define ALLOWED_WORDS_MAX 4
#define ALLOWED_PARAMETERS_MAX 5
#define ALLOWED_VALUE_BYTES_MAX 1024

struct allowed_command {
	const char *path;                     /* below api/ */
	const char *words[ALLOWED_WORDS_MAX]; /* the command, and its fixed options */
	struct allowed_parameter {
		const char *name; /* also of the option */
		enum { ALLOWED_OPTION, ALLOWED_FLAG, ALLOWED_OPERAND /* a table; it comes last */ } kind;
	} parameters[ALLOWED_PARAMETERS_MAX];
	bool is_report;   /* it ends by itself, and is answered then */
	bool is_signed;   /* it calls the API with the user's key; the others read the home, and bypass policies */
	bool tells_ready; /* it has --ready-fd */
};

const struct allowed_command *allowed_find(struct bytes path); /* NULL: there is none */

/*
 * Take c's parameters from the query, and append the words that follow "ddb", each with its NUL.  An empty parameter
 * counts as missing.  Returns NULL, or the name of a parameter whose value is malformed.
 *   home, ns  for a command that reads the home; it knows a table only with its namespace
 */
const char *allowed_words(const struct allowed_command *c, struct form *query, const char *home, struct bytes ns,
                          struct buf *words);

#endif
