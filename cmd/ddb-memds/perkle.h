/*
 * perkle: a hybrid of Patricia tree and Merkle tree.  It is an ordered map from bytes to bytes for millions of small
 * entries, in which two copies can quickly find where they differ.
 *
 * As in a Patricia tree, an inner node has two children and the position of the first bit in which the keys below it
 * differ.  So the keys alone determine the shape.  As in a Merkle tree, each inner node also has a hash of all entries
 * below it.  That hash is the sum of the entries' hashes (Bellare and Micciancio, "A New Paradigm for Collision-Free
 * Hashing", 1997).  So the hash of any key range costs a descent, and does not depend on the order of insertion.
 * Sources: Morrison, "PATRICIA", 1968; the name is from Elhemali et al., 2022, section 4.
 *
 * To visit a range, or all keys with a prefix:
 * 	for (ok = perkle_ceiling(p, from, &e); ok && bytes_cmp(e.key, to) < 0; ok = perkle_greater(p, e.key, &e))
 * 	for (ok = perkle_prefix(p, prefix, &e); ok && bytes_starts(e.key, prefix); ok = perkle_greater(p, e.key, &e))
 *
 * Memory: an entry takes its key and value, 21 bytes for its inner node, 4 for lengths, and up to 3 for alignment.  The
 * memory of a removed entry is reused for entries of the same length, and is freed when the tree becomes empty.
 * Time: whenever a quarter of the inner nodes is new, all are laid out anew, which takes 0.2 s for a million.
 * Does not: take snapshots (read between two changes), or resist an attacker who looks for hash collisions.
 */
#ifndef MEMDS_PERKLE_H
#define MEMDS_PERKLE_H

#include "base/bytes.h"

#define PERKLE_CUTS_MAX 7

struct perkle;

struct perkle_entry { /* views, valid until the next change */
	struct bytes key, value;
};

struct perkle *perkle_new(void);
void perkle_free(struct perkle *p);
size_t perkle_count(const struct perkle *p);
size_t perkle_bytes(const struct perkle *p); /* of memory */

bool perkle_get(const struct perkle *p, struct bytes key, struct bytes *value);
/*
 * Add or replace an entry.  Returns its handle for perkle_at, valid until the entry is put again or removed.  key and
 * value may be views of entries.
 */
uint32_t perkle_put(struct perkle *p, struct bytes key, struct bytes value);
bool perkle_remove(struct perkle *p, struct bytes key); /* false: there was none */
struct perkle_entry perkle_at(const struct perkle *p, uint32_t handle);

/* The entry nearest to a key, which need not exist itself.  False: there is none. */
bool perkle_floor(const struct perkle *p, struct bytes key, struct perkle_entry *e);   /* the last one <= key */
bool perkle_less(const struct perkle *p, struct bytes key, struct perkle_entry *e);    /* the last one < key */
bool perkle_ceiling(const struct perkle *p, struct bytes key, struct perkle_entry *e); /* the first one >= key */
bool perkle_greater(const struct perkle *p, struct bytes key, struct perkle_entry *e); /* the first one > key */
/* the first one that begins with prefix */
bool perkle_prefix(const struct perkle *p, struct bytes prefix, struct perkle_entry *e);

/* The hash of the entries with from <= key < to; an empty `to` stands for the end.  0 if there are none. */
uint64_t perkle_hash(const struct perkle *p, struct bytes from, struct bytes to);
/*
 * Where to cut such a range into parts of about the same size: ascending keys, as short as possible, between from and
 * to.  The first key of a part is >= the cut before it.  Returns how many there are; 0: the range has one entry at
 * most.  The cuts are views.
 */
size_t perkle_cut(const struct perkle *p, struct bytes from, struct bytes to, struct bytes cut[PERKLE_CUTS_MAX]);

#endif
