/* node_rows: the rows of the catalogue that describe nodes, one for each incarnation. */
#ifndef AUTOADMIN_NODE_ROWS_H
#define AUTOADMIN_NODE_ROWS_H

#include "catalogue/catalogue.h"
#include "nodes/node.h"

void node_rows_put(struct autoadmin *a, struct catalogue_write *w, const struct autoadmin_node *n, bool retired);
void node_rows_first(struct autoadmin *a,
                     struct catalogue_write *w); /* of a new cluster: the nodes of the cluster file */
bool node_rows_load(struct autoadmin *a, struct bytes row);

#endif
