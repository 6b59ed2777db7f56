/* node_rows: the rows of the catalogue that describe nodes, one for each incarnation. */
#ifndef AUTOADMIN_NODE_ROWS_H
#define AUTOADMIN_NODE_ROWS_H

#include "catalog/catalogue.h"
#include "nodes/node.h"

void node_rows_put(struct aa *a, struct catalogue_write *w, const struct aa_node *n, bool retired);
void node_rows_first(struct aa *a, struct catalogue_write *w); /* of a new cluster: the nodes of the cluster file */
bool node_rows_load(struct aa *a, struct bytes row);

#endif
