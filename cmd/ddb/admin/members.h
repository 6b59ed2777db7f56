/*
 * members: reads the objects of autoadmin's JSON into structs.
 * autoadmin may be of another version.  So an unknown member is ignored, and so is a value of an unexpected type.
 */
#ifndef DDB_ADMIN_MEMBERS_H
#define DDB_ADMIN_MEMBERS_H

#include "json/json.h"

struct member { /* exactly one of the pointers is set */
	const char *name;
	char **text; /* starts as NULL; the caller frees it */
	uint64_t *number;
	double *real;
	bool *flag;
};

/* In all three, r->token is the first token of the value. */
void members_read_value(const struct json_read *r, const struct member *m);
/* A missing text becomes "-".  Other missing members keep their values. */
void members_read_object(struct json_read *r, const struct member *m, size_t n);
/* Call add at each object of a list; add consumes the object. */
void members_read_list(struct json_read *r, void (*add)(struct json_read *r, void *arg), void *arg);

#endif
