/*
 * spec: reads keys and indexes as people write them on a command line.
 *
 *	ATTR           artist   year:N                   an attribute of a key; its type is S, N or B
 *	global index   NAME=ATTR[,ATTR..][/ATTR..][=PROJECTION]
 *	               by-year=year:N   by-place=country,city/year:N,title   by-label=label=keys
 *	local index    NAME=ATTR[=PROJECTION]            the table's partition key, and ATTR as the sort key
 *	vector index   NAME=VECTOR[=PROJECTION]          the rest is in struct spec_vector
 *	PROJECTION     all (if left out), keys, or names: year,title  (a single name that is all or keys: "keys,")
 *
 * If an ATTR has no type, its type is the one that it has elsewhere in the command line, or else S.
 * Does not: know what servers allow, names with = , or / in them (schema.h has another form).
 */
#ifndef DDB_DATA_CORE_SPEC_H
#define DDB_DATA_CORE_SPEC_H

#include "base/opt.h"
#include "json/json.h"

#define SPEC_ATTRIBUTES_MAX 256
#define SPEC_MESSAGE_MAX 320

/* The attributes of all keys of a table, in the order they came. */
struct spec {
	struct {
		char *name; /* owned */
		char type;  /* 'S', 'N' or 'B'; 0: not given yet */
	} attribute[SPEC_ATTRIBUTES_MAX];
	size_t n;
	const char *units;              /* JSON: the throughput that each global index gets; NULL: none */
	char message[SPEC_MESSAGE_MAX]; /* after false */
};

void spec_fini(struct spec *s);

/*
 * Read an ATTR; s owns *name.  False with a message: it has no name, or another type than elsewhere.
 */
bool spec_attribute(struct spec *s, struct bytes text, const char **name);

/*
 * Write an index as an element of LocalSecondaryIndexes or GlobalSecondaryIndexes.
 *   hash  the name of the table's partition key for a local index, NULL for a global one
 * False with a message; then do not use what was written.
 */
bool spec_index(struct spec *s, const char *text, const char *hash, struct json_write *w);

struct spec_vector {
	uint64_t dimensions;
	const char *distance;    /* as in the API */
	const char *hash;        /* an ATTR, or NULL */
	struct opt_list filters; /* each ATTR[,ATTR..] */
};

/* The name of the vector's attribute in text, to be freed.  NULL with a message: text is no vector index. */
char *spec_vector_attribute(struct spec *s, const char *text);
/* Write such a text as an element of VectorIndexes; otherwise as spec_index. */
bool spec_vector(struct spec *s, const char *text, const struct spec_vector *v, struct json_write *w);

/* A KeySchema of one or two attributes; sort may be NULL. */
void spec_keys(struct json_write *w, const char *hash, const char *sort);
/* The member AttributeDefinitions. */
void spec_definitions(const struct spec *s, struct json_write *w);

#endif
