/* show: ddb-node --rows, which prints the rows of a stopped node, of its log, or of one run, as lines of JSON. */
#ifndef NODE_SHOW_H
#define NODE_SHOW_H

/* path: the directory of a node, its store, its log, or a file .run.  Returns the process's exit code. */
int show_rows(const char *path);

#endif
