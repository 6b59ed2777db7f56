/*
 * sync_item: the items of one turn: their keys, what is to be written, and what each side has.
 * Keys are typed JSON in one canonical form, so equal keys have equal texts.
 * Does not: do I/O, read a clock.
 */
#ifndef SYNC_CORE_SYNC_ITEM_H
#define SYNC_CORE_SYNC_ITEM_H

#include "core/sync_state.h"
#include "item/item_build.h"

#define SYNC_DIGEST_BYTES 16

struct sync_image { /* zeroed: there is no item */
	bool exists, expired;
	uint8_t digest[SYNC_DIGEST_BYTES];
};

enum sync_change {
	SYNC_PUT,
	SYNC_DELETE,
	SYNC_EXPIRY,
	SYNC_DELETE_OR_EXPIRY, /* the record does not tell */
};

struct sync_item {
	struct sync_table *table;
	char *key;     /* NULL in the copy, which needs a key only for a refused item */
	char *json;    /* the item to write; NULL: delete it */
	char *refusal; /* why the target has not taken it, or NULL */
	size_t bytes;  /* of the item's JSON when it was read; 0: not known */
	size_t order;  /* private */
	struct sync_image image[SYNC_SIDES];
	enum sync_change change; /* of a record of a stream */
	/* of a suspect (sync_suspects.h) */
	uint64_t seen_ms;
	unsigned looks, rounds;
	bool late;
};

struct sync_items { /* zeroed is empty */
	struct sync_item *v;
	size_t n, cap;
	size_t bytes; /* about the memory of the items */
};

void sync_item_fini(struct sync_item *item);
void sync_items_fini(struct sync_items *items);
void sync_items_add(struct sync_items *items, struct sync_item item);   /* takes ownership */
void sync_items_take(struct sync_items *items, struct sync_item *item); /* the same, and zeroes *item */
void sync_items_take_all(struct sync_items *items, struct sync_items *from);
/* Sort by table and key.  Of the items with one key, only the last one stays. */
void sync_items_sort(struct sync_items *items);
struct sync_item *sync_items_find(const struct sync_items *sorted, const struct sync_item *like);

/* Read the item that begins at r->token into b, without the attributes aws:rep:*.  False: it is malformed. */
bool sync_item_read(struct json_read *r, struct item_build *b);
bool sync_item_parse(struct bytes json, struct item_build *b); /* the same for a text */
/* The JSON to write for an item of the source; to be freed.  NULL: it is malformed. */
char *sync_item_json(struct bytes json, struct item_build *scratch);
/* The key of an item or a key; to be freed.  NULL: it lacks a key attribute. */
char *sync_item_key(const struct sync_table *t, struct bytes item);
struct sync_image sync_item_image(const struct sync_table *t, struct bytes item, uint64_t now_ms);
/* Add a record of this side's stream, as sync_shards_read describes it.  False: it is malformed. */
bool sync_items_add_record(struct sync_items *records, struct sync_table *t, enum sync_side side, struct bytes record,
                           uint64_t now_ms, struct item_build *scratch);

bool sync_image_eq(const struct sync_image *a, const struct sync_image *b);
bool sync_item_differs(const struct sync_item *item);
bool sync_item_has_expired(const struct sync_item *item);              /* on each side that has it */
const char *sync_item_difference(const struct sync_item *item);        /* "missing", "extra" or "changed" */
void sync_item_put_key(struct buf *out, const struct sync_item *item); /* as plain JSON, for people */

#endif
