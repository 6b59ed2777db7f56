/*
 * row_list: the rows of a manifest, and a list that owns rows in the order of their keys.  Format: ddb-archive(5).
 * Does not: interpret keys or heads, do I/O.
 */
#ifndef ARCHIVE_MANIFEST_ROW_LIST_H
#define ARCHIVE_MANIFEST_ROW_LIST_H

#include "base/bytes.h"

#define ROW_LIST_KEY_MAX 512 /* bytes in a key, or in the name of an object */

/* One fact of the archive.  All pointers are borrowed. */
struct manifest_row {
	const char *key;   /* printable ASCII, such as t/TABLE/def/VERSION */
	struct bytes head; /* an item.  Empty only if the row stems from format 1 and its object has not been read */
	bool is_deleted;   /* only among the changes of a manifest: it hides the row that a page has under this key */

	/* The data object that belongs to the row. */
	const char *object; /* its name within the folder; NULL: there is none */
	uint64_t bytes;     /* its size, as a listing shows it */
	uint64_t key_id;    /* of the key that encrypts it; KEYRING_NONE, or KEYRING_UNKNOWN for format 1 */
	uint64_t sum;       /* the first 8 bytes of its checksum; 0: unknown */
};

struct row_list {        /* zeroed is empty */
	struct bytes *v; /* encoded rows, ascending by key.  Each begins with its key as a string */
	size_t n, cap;
	size_t bytes; /* of all rows */
};

void row_list_fini(struct row_list *l); /* l is empty afterwards */
struct row_list row_list_copy(const struct row_list *l);

/* The pointers in the result are valid until that row is replaced or removed. */
struct manifest_row row_list_at(const struct row_list *l, size_t i);
size_t row_list_seek(const struct row_list *l, const char *key);         /* the first position whose key is not lower */
size_t row_list_seek_past(const struct row_list *l, const char *prefix); /* and after all keys with this prefix */
bool row_list_find(const struct row_list *l, const char *key, struct manifest_row *out); /* out may be NULL */

void row_list_put(struct row_list *l, const struct manifest_row *row); /* a copy; it replaces a row of the same key */
void row_list_remove(struct row_list *l, const char *key);             /* if there is such a row */

void row_list_encode(const struct row_list *l, struct buf *out);
bool row_list_decode(struct bytes raw, struct row_list *out); /* false: it is malformed, and out is empty */

bool row_list_is_key(struct bytes text); /* may this be a key, or the name of an object? */

#endif
