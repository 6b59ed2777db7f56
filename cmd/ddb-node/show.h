/*
 * show: prints the rows of a store, of a node that is stopped, or of one of its runs, as JSON, a line a row.  See
 * ddb-node(8).
 */
#ifndef NODE_SHOW_H
#define NODE_SHOW_H

int show_rows(const char *path); /* a directory `store`, or a file .run; returns the process's exit code */

#endif
