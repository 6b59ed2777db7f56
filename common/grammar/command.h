/* command: what all commands of ddb share on their command line.  commands.def lists them. */
#ifndef COMMON_GRAMMAR_COMMAND_H
#define COMMON_GRAMMAR_COMMAND_H

#include "base/opt.h"

/* The function of a command takes argv from the command's name on, and returns an exit code. */
#define GROUP(title)
#define COMMAND(name, program, target, run, summary) int run(int argc, char **argv);
#include "grammar/commands.def"

struct command {
	const char *name, *program, *summary; /* without a program, the name is the title of a group */
	enum { COMMAND_ON_HOME, COMMAND_ON_SERVER, COMMAND_ON_PAIR } target;
};

extern const struct command command_table[]; /* ends with a NULL name */

const struct command *command_find(const char *word); /* also by a synonym; NULL: there is none */
/* Become that program of our directory.  PATH is not searched, because it may lead to another version. */
[[noreturn]] void command_exec(const char *program, const char *const *argv);

/*
 * As opt_parse, followed by target_check for a command ON_HOME.  One with --port calls that itself, when it knows its
 * address.  --help has the summary from commands.def; usage->what is NULL, or a further line below that.
 */
int command_parse(const struct opt_usage *usage, int argc, char **argv);
/* *given: the names of the options that differ from their defaults, with blanks between them.  To be freed. */
int command_parse_given(const struct opt_usage *usage, int argc, char **argv, char **given);

/* Ask a question on standard error, and read the answer from standard input.  Anything but yes is no. */
bool command_confirm(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
