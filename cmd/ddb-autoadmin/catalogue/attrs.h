/* attrs: reads and writes attributes of definitions.  The writers add to an item or a map that is open. */
#ifndef AUTOADMIN_ATTRS_H
#define AUTOADMIN_ATTRS_H

#include "data/attr.h"

bool attrs_same(struct bytes a, struct bytes b, const char *name); /* have two items the same value, or both none? */

void attrs_put_schema(struct item_build *b, const struct key_schema *key);               /* KeySchema */
void attrs_put_types(struct item_build *b, const struct key_part *attributes, size_t n); /* AttributeDefinitions */

void attrs_copy_all_but(struct item_build *b, struct bytes item, const char *const *but, size_t n);
/* The attributes of change, and the others of old.  One that is NULL in change, or among `but`, is left out. */
void attrs_merge(struct item_build *b, struct bytes old, struct bytes change, const char *const *but, size_t n);

#endif
