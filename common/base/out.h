/*
 * out: writes a command's output to standard output or to a file.
 * Files and pipes get the bytes as they are.  A terminal gets every control character escaped (escape.h), except
 * newlines and tabs, so that no name or value can act on the terminal.
 * Functions that write return DDB_EXIT_DONE, or DDB_EXIT_IO after logging why.  If the reader of a pipe has gone, the
 * process ends quietly by SIGPIPE.
 */
#ifndef COMMON_BASE_OUT_H
#define COMMON_BASE_OUT_H

#include "base/bytes.h"

int out_write(struct bytes text);                        /* to standard output */
int out_finish(struct buf *text);                        /* writes it likewise, and frees it */
int out_to(int fd, const char *name, struct bytes text); /* name is for messages */
/* To standard output without escaping, so that colours work: for a table whose cells libsmartcols has escaped. */
int out_coloured(struct bytes text);

/* Append a name or a value to a line for standard output: on a terminal newlines and tabs are escaped, too. */
void out_text(struct buf *line, struct bytes text);

#endif
