/*
 * namespace: in a cluster that isolates, the tables of one access key and region.  Inside the cluster such a table has
 * a qualified name: its namespace, and then the plain name, which is all that clients see.
 *
 *	qualified name   KEY@REGION:TABLE, or KEY@REGION+HASH:TABLE
 *
 * KEY and REGION have only the characters of a table's name, and at most NAMESPACE_PART_MAX each.  If one was cut, or
 * had other characters, which become _, then HASH keeps the namespaces apart: 16 hexadecimal digits of a SHA-256.
 * An ARN has the plain name (table_arn).  A namespace ends with its only colon, so none is the beginning of
 * another.  In a cluster that does not isolate the namespace is empty, and a qualified name is the plain one.
 */
#ifndef COMMON_DATA_NAMESPACE_H
#define COMMON_DATA_NAMESPACE_H

#include "data/table.h"

#define NAMESPACE_PART_MAX 32
#define NAMESPACE_MAX (2 * NAMESPACE_PART_MAX + 19)
#define NAMESPACE_NAME_MAX (NAMESPACE_MAX + TABLE_NAME_MAX) /* of a qualified name */

struct namespace_text { /* room for a namespace */
	uint8_t v[NAMESPACE_MAX];
};

struct namespace_name { /* room for a qualified name */
	uint8_t v[NAMESPACE_NAME_MAX];
};

/* key and region may be any bytes, or none.  Returns a view of *room. */
struct bytes namespace_make(struct namespace_text *room, struct bytes key, struct bytes region);
struct bytes namespace_shared(struct namespace_text *room); /* of all keys, under `ddb local -sharedDb` */
/* Returns a view of *room, or name itself if ns is empty.  A name that is too long for a table yields ns alone. */
struct bytes namespace_qualify(struct namespace_name *room, struct bytes ns, struct bytes name);

/* The key and the region in ns, which may be empty.  False: they are not exactly those that it was made of. */
bool namespace_split(struct bytes ns, struct bytes *key, struct bytes *region);

struct bytes namespace_of(struct bytes name);    /* with which name begins; empty if there is none */
struct bytes namespace_strip(struct bytes name); /* what follows that */
/* Does the qualified name belong to ns?  To the empty namespace every name does, also that of a hidden table. */
bool namespace_has(struct bytes ns, struct bytes name);
struct bytes namespace_within(struct bytes ns, struct bytes name); /* name without ns, which has it */
bool namespace_name_ok(struct bytes name);                         /* table_name_ok, but the name may be qualified */

#endif
