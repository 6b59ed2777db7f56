/* node_rows: the rows of the catalogue that describe nodes, one for each incarnation. */
#ifndef AUTOADMIN_NODE_ROWS_H
#define AUTOADMIN_NODE_ROWS_H

#include "catalogue/catalogue.h"
#include "nodes/node.h"

void node_rows_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_node *n, bool retired);
/*
 * For a new cluster: adds the next nodes of the cluster file to w.  Only the call that adds the last one sets the
 * counter of incarnations, which marks the catalogue as complete.
 */
void node_rows_first(struct autoadmin *a, struct catalogue_write *w);
void node_rows_clear(struct autoadmin *a);
bool node_rows_load(struct autoadmin *a, struct bytes row);

#endif
