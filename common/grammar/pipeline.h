/*
 * pipeline: what ddb suggests for a command that it does not have, such as `ddb copy`, if other commands do that job.
 * Every suggestion keeps the types of all attributes.  Does not: run anything, or do I/O.
 */
#ifndef COMMON_GRAMMAR_PIPELINE_H
#define COMMON_GRAMMAR_PIPELINE_H

#include "base/bytes.h"

/*
 * Append a sentence and an indented line for the shell.  Returns false, and appends nothing, if no pipeline does the
 * job of this word.
 *   ddb      how the line calls ddb, with its global options; already quoted for the shell
 *   tables   the user's n operands.  The line has placeholders instead, unless they are exactly the tables it needs
 */
bool pipeline_suggest(struct buf *out, const char *word, const char *ddb, char *const *tables, size_t n);

#endif
