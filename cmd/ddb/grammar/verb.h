/*
 * verb: the second word of a command, as in `ddb key create`.  The command has one table of options, so that --help
 * shows them all, and each verb says which of them it takes.
 */
#ifndef DDB_GRAMMAR_VERB_H
#define DDB_GRAMMAR_VERB_H

#include "base/opt.h"

#define VERB_UNSET UINT64_MAX /* the target of a time must have this before parsing */

struct verb {
	const char *name;
	const char *operands; /* for messages */
	size_t operands_min, operands_max;
	const char *options; /* their names, with blanks between them; --home and --region go without saying */
	int (*run)(void *job);
};

struct verb_line {
	const struct opt_usage *usage;
	char **operand; /* those after the verb; the list ends with NULL */
	size_t operands;
};

/* Read the command line, or exit as opt_parse does.  verbs ends with a NULL name, and the first is the default. */
const struct verb *verb_parse(const struct opt_usage *usage, const struct verb *verbs, int argc, char **argv,
                              struct verb_line *out);

#endif
