/* command: what all commands of ddb share on their command line.  commands.def lists them. */
#ifndef COMMON_GRAMMAR_COMMAND_H
#define COMMON_GRAMMAR_COMMAND_H

#include "base/opt.h"

/* As opt_parse.  --help has the summary from commands.def; usage->what is NULL, or a further line below that. */
int command_parse(const struct opt_usage *usage, int argc, char **argv);

/* Ask a question on standard error, and read the answer from standard input.  Anything but yes is no. */
bool command_confirm(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
