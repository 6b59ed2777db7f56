/* api_shape: reads a whole request into an item, by a table.  It serves operations whose members no other one has. */
#ifndef ROUTER_API_SHAPE_API_SHAPE_H
#define ROUTER_API_SHAPE_API_SHAPE_H

#include "api/api_req.h"

enum api_shape_type {
	API_SHAPE_STRING,
	API_SHAPE_INTEGER,
	API_SHAPE_DOUBLE,
	API_SHAPE_BOOL,
	API_SHAPE_STRUCT, /* of: its members, ending with a NULL name */
	API_SHAPE_LIST,   /* of: its elements */
	API_SHAPE_MAP,    /* of: its keys, then its values */
};

struct api_shape {
	const char *name;
	enum api_shape_type type;
	int64_t min, max; /* of an integer, or of a length in characters or elements; min >= 0 */
	const struct api_shape *of;
	bool required;
};

/*
 * Read a body that is well-formed JSON into q->item, by q->op->shape.  Unknown members and nulls are left out.  Failed
 * constraints go to api_constraint; the item is valid only if there are none.  False: a type is wrong, as *e says.
 */
bool api_shape_read(struct api_req *q, struct bytes body, struct djson_error *e);

#endif
