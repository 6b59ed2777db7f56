/*
 * out: text to standard output, to a file, or to whoever sits at a terminal.
 * Files and pipes get the bytes as they are.  A terminal gets every control character escaped (escape.h), but for the
 * newlines and tabs between the parts of text; so no name and no value in it acts on the terminal.
 * Functions that write return DDB_EXIT_DONE, or DDB_EXIT_IO after saying why.  A reader that has gone ends the process,
 * quietly, as SIGPIPE does.
 */
#ifndef COMMON_BASE_OUT_H
#define COMMON_BASE_OUT_H

#include "base/bytes.h"

int out_write(struct bytes text);                        /* what a command was asked for, to standard output */
int out_to(int fd, const char *name, struct bytes text); /* name is for messages */
/* To standard output, colours and all: for a table whose cells libsmartcols has escaped. */
int out_coloured(struct bytes text);

/* Append a name or a value to a line for standard output: on a terminal newlines and tabs are escaped, too. */
void out_text(struct buf *line, struct bytes text);

#endif
