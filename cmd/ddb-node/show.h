/* show: ddb-node --rows, which prints the rows of a stopped node's store, or of one run, as lines of JSON. */
#ifndef NODE_SHOW_H
#define NODE_SHOW_H

int show_rows(const char *path); /* a directory `store`, or a file .run; returns the process's exit code */

#endif
