/*
 * expr_find: many lookups in one item.
 * An expression of 4 KB may have a thousand paths, and an item of 400 KB a hundred thousand elements.  So containers
 * that are searched often get a table with the offsets of their elements.
 * Does not: allocate for an ordinary expression on an ordinary item.
 */
#ifndef COMMON_EXPR_EXPR_FIND_H
#define COMMON_EXPR_EXPR_FIND_H

#include "expr/expr_prog.h"

#define EXPR_FIND_TABLES_MAX 16 /* with more containers, the tables are reused round robin */
#define EXPR_FIND_PLAIN_MAX 8   /* the first look-ups, which make no table */
#define EXPR_FIND_SMALL_MAX 32  /* a container with no more elements never gets a table */

struct expr_find_table {
	const uint8_t *body; /* the container; its elements start at body + at[0], .. */
	uint32_t *at;
	size_t n;
};

struct expr_find {
	struct bytes item; /* BYTES_NONE: none */
	unsigned lookups;
	size_t tables_n, turn;
	struct expr_find_table table[EXPR_FIND_TABLES_MAX];
};

void expr_find_init(struct expr_find *f, struct bytes item);
void expr_find_fini(struct expr_find *f);
/* False and ITEM_NONE if there is nothing at the path. */
bool expr_find_path(struct expr_find *f, const struct expr_path *path, struct value *out);
/* Is element in the set of this body? */
bool expr_find_element(struct expr_find *f, struct bytes set, struct bytes element);

#endif
