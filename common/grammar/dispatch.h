/*
 * dispatch: the main of ddb, and of the programs that have its other commands (cmd/ddb/DESIGN, Dispatch).
 * A main.c redefines its own DISPATCH_ macro, and includes commands.def.  So it links only its own commands.
 */
#ifndef COMMON_GRAMMAR_DISPATCH_H
#define COMMON_GRAMMAR_DISPATCH_H

#include "grammar/command.h"

#define DISPATCH_DDB(run) NULL
#define DISPATCH_UP(run) NULL
#define DISPATCH_ADMIN(run) NULL
#define DISPATCH_SYNC(run) NULL
#define DISPATCH_BENCH(run) NULL
#define DISPATCH_WEB(run) NULL

#define GROUP(title) { title, NULL, NULL },
#define COMMAND(name, program, target, run, summary) { name, summary, DISPATCH_##program(run) },

/* own: all rows of commands.def, as those two macros make them.  Returns an exit code. */
int dispatch_main(const char *program, const struct opt_command *own, int argc, char **argv);

#endif
