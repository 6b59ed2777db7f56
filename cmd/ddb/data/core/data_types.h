/* data_types: finds the types of attributes by sampling the items of a table. */
#ifndef DDB_DATA_CORE_DATA_TYPES_H
#define DDB_DATA_CORE_DATA_TYPES_H

#include "data/core/data.h"

#define DATA_TYPES_ATTRIBUTES_MAX 8 /* an index has at most four in each of its two keys */

struct data_types {
	const char *name;
	uint64_t s, n, b;   /* items that have it with a valid key type */
	uint64_t other;     /* items that have it with any other type */
	char other_name[8]; /* such a type: "BOOL" */
};

/*
 * Count until some hundred items with each attribute were seen, or all items of the table.
 *   t         name is set, the rest is 0
 *   together  how many of them have all n attributes
 * 0, or an exit code after logging why.
 */
int data_types_look(struct data *d, struct data_types *t, size_t n, uint64_t *together);

#endif
