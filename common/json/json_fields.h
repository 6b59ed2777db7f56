/*
 * json_fields: reads the members of JSON objects into variables, by a table.
 * The writer may be of another version.  So an unknown member is ignored, and so is a value of an unexpected type.
 */
#ifndef COMMON_JSON_JSON_FIELDS_H
#define COMMON_JSON_JSON_FIELDS_H

#include "json/json.h"

struct json_field { /* exactly one of text, number, real, flag and each is set */
	const char *name;
	char **text;      /* starts as NULL; the caller frees it */
	uint64_t *number; /* 0 for a number that has a sign, a fraction or an exponent, or is too large */
	double *real;
	bool *flag;
	void (*each)(struct json_read *r, void *arg); /* of a list: as in json_fields_list */
	void *arg;
};

/* False: text is no well-formed object; what came before the error has been read.  Missing members are left alone. */
bool json_fields_parse(struct bytes text, const struct json_field *m, size_t n);

/* In these three, r->token is the first token of the value. */
void json_fields_value(const struct json_read *r, const struct json_field *m); /* not for lists */
/* For tables that people read: a missing text becomes "-".  Other missing members keep their values. */
void json_fields_object(struct json_read *r, const struct json_field *m, size_t n);
/* Call add at each object of a list; add consumes the object. */
void json_fields_list(struct json_read *r, void (*add)(struct json_read *r, void *arg), void *arg);

#endif
