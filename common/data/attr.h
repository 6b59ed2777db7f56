/*
 * attr: reads and writes typed attributes of an item, or of a map in it.
 * Does not: decide which attributes are required.
 */
#ifndef COMMON_DATA_ATTR_H
#define COMMON_DATA_ATTR_H

#include "data/key.h"
#include "item/item_build.h"

#define ATTR_NAME_MAX 255 /* bytes in the name of a key attribute */

bool attr_has(struct bytes item, const char *name);
bool attr_is(struct bytes item, const char *name, uint8_t tag);           /* ITEM_TRUE: is it true? */
struct bytes attr_body(struct bytes item, const char *name, uint8_t tag); /* empty unless it has this tag */
struct bytes attr_string(struct bytes item, const char *name);            /* empty unless it is a string */
struct bytes attr_map(struct bytes item, const char *name);               /* ITEM_EMPTY unless it is a map */
uint64_t attr_number(struct bytes item, const char *name);                /* 0 unless it is a whole number that fits */
struct item_iter attr_iter(struct bytes item, const char *name);          /* has no elements unless it is a list */
bool attr_equals(struct bytes item, const char *name, uint8_t tag, struct bytes body);

/* Each of these returns false if the attribute has the wrong type or value.  If it is absent, *out is empty or 0. */
bool attr_s(struct bytes item, const char *name, struct bytes *out);
bool attr_u64(struct bytes item, const char *name, uint64_t max, uint64_t *out);
bool attr_list(struct bytes item, const char *name, struct bytes *body);

uint64_t attr_time(struct bytes item, const char *name); /* stored as seconds; in milliseconds.  0: none */

/* The index in words of a required string attribute. */
bool attr_word(struct bytes item, const char *name, const char *const *words, size_t n, unsigned *out);
/* The AttributeName in map, with the type that definitions gives it.  False: it has no such name, or no type. */
bool attr_key_part(struct bytes map, struct bytes definitions, struct key_part *out);
/*
 * KeySchema of item, with the types that definitions (the body of AttributeDefinitions) gives: one HASH or more, then
 * RANGE, at most KEY_PARTS_MAX.  False: it is missing or is no such schema.
 */
bool attr_key(struct bytes item, struct bytes definitions, struct key_schema *out);

/* Each of these adds an attribute to the item or map that is open. */
void attr_put_s(struct item_build *b, const char *name, struct bytes s);
void attr_put_str(struct item_build *b, const char *name, const char *s);
void attr_put_u64(struct item_build *b, const char *name, uint64_t v);
void attr_put_time(struct item_build *b, const char *name, uint64_t ms); /* as seconds; nothing if ms is 0 */
void attr_put_bool(struct item_build *b, const char *name, bool v);
void attr_put_null(struct item_build *b, const char *name);
void attr_put_raw(struct item_build *b, const char *name, struct bytes raw); /* a valid encoded value */
void attr_put_open(struct item_build *b, const char *name, uint8_t tag);     /* item_build_close ends it */
void attr_copy(struct item_build *b, struct bytes item, const char *name);   /* if item has it */
void attr_copy_as(struct item_build *b, struct bytes item, const char *name, const char *as);

#endif
