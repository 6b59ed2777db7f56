/* types: finds the types of attributes by sampling the items of a table. */
#ifndef DDB_DATA_CORE_TYPES_H
#define DDB_DATA_CORE_TYPES_H

#include "remote/data.h"

#define TYPES_ATTRIBUTES_MAX 19 /* of a vector index: a HASH attribute and 18 filters */

struct types {
	const char *name;
	uint64_t s, n, b;         /* items that have it with a valid key type */
	uint64_t other;           /* items that have it with any other type */
	char other_name[8];       /* such a type: "BOOL" */
	uint64_t vectors;         /* those of them that are lists of numbers, and not empty */
	size_t shortest, longest; /* of these vectors; 0: there is none */
};

/*
 * Count until some hundred items with each attribute were seen, or all items of the table.
 *   t         name is set, the rest is 0
 *   together  how many of them have all n attributes
 * 0, or an exit code after logging why.
 */
int types_look(struct data *d, struct types *t, size_t n, uint64_t *together);

#endif
