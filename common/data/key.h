/*
 * key: the ordered bytes under which an item is stored.  Format: ddb-item(5).
 *
 *   key        hash (16 bytes), then components: the partition key's, the sort key's (of an index up to 4 + 4, then
 *              the base key's)
 *   component  type tag (ITEM_S, ITEM_N, ITEM_B), then S B: bytes with 00 written as 00 ff, then 00 01
 *                                                    N:   the number's encoding, which ends itself
 *
 * Bytes of keys of one schema compare as the API orders items: by hash, then component by component.
 *
 * The store of a group has two more kinds of keys:
 *   local   the key of a row of a local index has a byte KEY_LOCAL | index id after the first component.  So the row
 *           lies behind the items with the same partition key
 *   own     the key of a system row (DESIGN, Words) has at most KEY_HASH_N bytes
 * Source: others have observed that the service scans items in the order of MD5 over "Outliers" and the key.  AWS does
 * not promise that order.
 * Does not: read JSON, know tables.
 */
#ifndef COMMON_DATA_KEY_H
#define COMMON_DATA_KEY_H

#include "base/bytes.h"
#include "item/item.h"
#include "item/item_build.h"

#define KEY_HASH_N 16
#define KEY_LOCAL 0x80                   /* no component begins with such a byte */
#define KEY_PARTS_MAX 10                 /* an index's 4 + 4, then the base key's 2 */
#define KEY_HASH_PARTS_MAX 4             /* of these, in a partition key */
#define KEY_PARTITION_BYTES_MAX 2048     /* of a partition key attribute */
#define KEY_SORT_BYTES_MAX 1024          /* of all sort key attributes */
#define KEY_BYTES_MAX ((size_t)32 << 10) /* of a key: no valid one is longer */

struct key_part {
	struct bytes name;
	uint8_t tag; /* ITEM_S, ITEM_N or ITEM_B */
};

/* The first hash_n parts are hashed; a table's schema has hash_n = 1 and n = 1 or 2. */
struct key_schema {
	struct key_part part[KEY_PARTS_MAX];
	uint8_t n, hash_n;
};

enum key_result {
	KEY_OK,
	KEY_MISSING,
	KEY_WRONG_TYPE,
	KEY_EMPTY,
	KEY_PARTITION_TOO_LARGE,
	KEY_SORT_TOO_LARGE,
	KEY_EXTRA,          /* attributes beyond the key's; key_of_exact only */
	KEY_ITEM_TOO_LARGE, /* with its rows in local indexes; index_judge only */
	KEY_BAD_VECTOR,     /* index_judge only */
};

/* A reusable digest context, one for each thread. */
struct key_hasher;
struct key_hasher *key_hasher_new(void);
void key_hasher_free(struct key_hasher *h);

/*
 * Hash of a partition key of n scalars: MD5 of "Outliers" and the bytes of the only value (a number's encoding), or of
 * their n components.
 */
void key_hash(struct key_hasher *h, const struct value *v, size_t n, uint8_t out[KEY_HASH_N]);

/* Append hash and component of a one-attribute partition key; then key_add for each further component. */
void key_begin(struct buf *out, struct key_hasher *h, struct value v);
void key_add(struct buf *out, struct value v);
/* Append an unterminated component, as the prefix of all keys whose component begins with v (S or B). */
void key_add_prefix(struct buf *out, struct value v);

/*
 * Append the key of an item, or of a Key parameter, which may hold no other attribute (exact).  On failure out is
 * unchanged, and *part is the index in s of the offending part (for KEY_EXTRA: s->n).
 */
enum key_result key_of_item(struct buf *out, struct key_hasher *h, const struct key_schema *s, struct bytes item,
                            size_t *part);
enum key_result key_of_exact(struct buf *out, struct key_hasher *h, const struct key_schema *s, struct bytes item,
                             size_t *part);
/*
 * Does an earlier part have the name of part i?  The item key in the key of an index's row may repeat attributes of the
 * index.
 */
bool key_repeats(const struct key_schema *s, size_t i);
/* Check one key attribute: its type, that it is not empty, and its size as a partition key or as a sort key. */
enum key_result key_check(const struct key_part *p, struct value v, bool sort);
/* DynamoDB's message for a sort key or a partition key that is too large. */
const char *key_too_large(bool sort);

/* Append hash and components of a partition key of n attributes. */
void key_begin_all(struct buf *out, struct key_hasher *h, const struct value *v, size_t n);

static inline bool key_is_system(struct bytes key)
{
	return key.n <= KEY_HASH_N;
}
/* How long the hash and the first component of a key are; 0: malformed. */
size_t key_partition_n(struct bytes key);
/* Skip a component, checking only that it ends; false: malformed. */
bool key_skip(struct cur *c);
/* The id of the local index to which the row with this key belongs; 0: it is no row of a local index. */
unsigned key_local(struct bytes key);

/*
 * Take a key apart.  Appends the values' encodings to scratch, to which parts then point (until its next put).
 * Returns the number of components, or 0 if key is malformed, not canonical, or has more than max.  A local key has the
 * same components as if it had no KEY_LOCAL in it: partition key, sort key of the index, sort key of the item.
 */
size_t key_decode(struct bytes key, struct buf *scratch, struct value *parts, size_t max);
/*
 * Add the key's attributes, with the names that s gives them, to an open item or map of b.  False if key does not fit
 * s.
 */
bool key_attributes(struct item_build *b, const struct key_schema *s, struct bytes key);

/*
 * Append the smallest key greater than every key that starts with prefix.  False if there is none (prefix is empty or
 * all ff): then the range has no upper bound.
 */
bool key_after(struct buf *out, struct bytes prefix);

#endif
