/*
 * verb: the second word of a command, as in `ddb key create`.  The command has one table of options, so that --help
 * shows them all, and each verb names those that it takes.  An option that no verb names applies to all verbs.
 * A verb may be spelled as any of its synonyms; ddb(1) lists them.
 */
#ifndef COMMON_GRAMMAR_VERB_H
#define COMMON_GRAMMAR_VERB_H

#include "grammar/command.h"

#define VERB_UNSET UINT64_MAX /* for the target of a number or a time that has no default */

struct verb {
	const char *name;
	const char *operands; /* for messages */
	size_t operands_min, operands_max;
	const char *options;   /* their names, with blanks between them */
	int (*run)(void *job); /* for the caller, who may leave it NULL */
};

struct verb_line {
	const struct opt_usage *usage;
	char **operand; /* those after the verb; the list ends with NULL */
	size_t operands;
	const char *table; /* of verb_parse_after_table */
};

/* Read the command line, or exit as opt_parse does.  verbs ends with a NULL name, and the first is the default. */
const struct verb *verb_parse(const struct opt_usage *usage, const struct verb *verbs, int argc, char **argv,
                              struct verb_line *out);
/* The same for `ddb COMMAND TABLE VERB`. */
const struct verb *verb_parse_after_table(const struct opt_usage *usage, const struct verb *verbs, int argc,
                                          char **argv, struct verb_line *out);

bool verb_means(const char *word, const char *verb); /* is word this verb, or a synonym of it? */

/*
 * For an operand that is a name.  If it reads like a verb or a switch, as "off" does, then say what it is taken for:
 * in a question on a terminal, and elsewhere in a warning.  Returns false if the user declines.
 */
bool verb_confirm_name(const char *name, const char *taken_for);

#endif
