/* records: the active autoadmin's copy of users, roles, keys and settings, and their rows (catalogue/catalogue.h). */
#ifndef AUTOADMIN_RECORDS_H
#define AUTOADMIN_RECORDS_H

#include <uthash.h>

#include "access/access_seal.h"
#include "access/news.h"
#include "catalogue/catalogue.h"

#define RECORDS_TOKENS_MAX 256

struct autoadmin_record {
	UT_hash_handle hh;
	enum access_kind kind;
	struct bytes name, item;
	struct bytes user; /* of a key */
	uint64_t version;
	uint64_t number; /* news.h */
	char key[];      /* "KIND/NAME", and behind its 0 the item */
};

/* What the catalogue notes beside the records. */
struct records_state {
	uint64_t version;                               /* of the last change */
	char fingerprint[ACCESS_FINGERPRINT_BYTES + 1]; /* of access.key; empty: none yet */
	uint64_t tokens[RECORDS_TOKENS_MAX];            /* of the latest changes, newest first; 0: none */
};

struct records {
	struct autoadmin_record *all; /* uthash by key, in the order of their numbers */
	size_t bytes;                 /* of their items */
	struct records_state state;
	struct news news;
};

const struct autoadmin_record *records_find(const struct autoadmin *a, enum access_kind kind,
                                            struct bytes name); /* or NULL */
/* The first record with a higher number; hh.next leads to the others.  NULL: there is none. */
const struct autoadmin_record *records_after(const struct autoadmin *a, uint64_t number);

/* An empty item deletes the record.  records_write adds to a write, and records_apply then changes the copy. */
void records_write(struct autoadmin *a, struct catalogue_write *w, enum access_kind kind, struct bytes name,
                   struct bytes item);
void records_apply(struct autoadmin *a, enum access_kind kind, struct bytes name, struct bytes item);
void records_write_state(struct autoadmin *a, struct catalogue_write *w, const struct records_state *state);

bool records_load(struct autoadmin *a, struct bytes row);
void records_clear(struct autoadmin *a);

#endif
