/*
 * template_workbench: reads a table of a model of NoSQL Workbench, that is an element of its DataModel.
 * Facets are views for the designer, but each may have items of its own.
 */
#ifndef DDB_TEMPLATE_TEMPLATE_WORKBENCH_H
#define DDB_TEMPLATE_TEMPLATE_WORKBENCH_H

#include "template/template.h"

/* Returns properties for template_table; fills out->items, and adds to its problems and notes. */
const struct template_node *template_workbench_table(struct template_tree *t, const struct template_node *model,
                                                     struct template_table *out);

#endif
