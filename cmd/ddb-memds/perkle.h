/*
 * perkle: an ordered map from bytes to bytes for millions of small entries, made so that two copies of it find quickly
 * where they differ.  It is a Patricia tree: an inner node has the place of the first bit in which the keys below it
 * differ, and two children.  So the shape of the tree follows from its keys alone.  Each inner node also has a hash of
 * all entries below it, as in a Merkle tree.  The hash of several entries is the sum of their hashes (Bellare and
 * Micciancio, "A New Paradigm for Collision-Free Hashing", 1997).  So the hash of any range of keys costs a way down
 * the tree, and does not depend on the order in which the entries came.
 * Sources: Morrison, "PATRICIA", 1968; the name is from Elhemali et al., 2022, section 4.
 *
 *	for (ok = perkle_ceiling(p, from, &e); ok && bytes_cmp(e.key, to) < 0; ok = perkle_greater(p, e.key, &e))
 *      between two keys
 *	for (ok = perkle_prefix(p, prefix, &e); ok && bytes_starts(e.key, prefix); ok = perkle_greater(p, e.key, &e))
 *      with a prefix
 *
 * Memory: 21 bytes an entry for its inner node, 4 for lengths, its key and value, and up to 3 for rounding.  That of
 * removed entries is used again for entries of the same length, and is given back when the last entry is removed.
 * Time: whenever a fourth of the inner nodes is new, all are put in order, which takes 0.2 s for a million.
 * Does not: take snapshots (who reads does so between two changes); hold against somebody who looks for entries with
 * the same hash.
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
 * Adds or replaces an entry.  Returns its place, which is its own until it is put again or removed.  key and value may
 * be views of entries.
 */
uint32_t perkle_put(struct perkle *p, struct bytes key, struct bytes value);
bool perkle_remove(struct perkle *p, struct bytes key); /* false: there was none */
struct perkle_entry perkle_at(const struct perkle *p, uint32_t place);

/* The entry next to a key, which need not be there itself.  False: there is none. */
bool perkle_floor(const struct perkle *p, struct bytes key, struct perkle_entry *e);   /* the last one <= key */
bool perkle_less(const struct perkle *p, struct bytes key, struct perkle_entry *e);    /* the last one < key */
bool perkle_ceiling(const struct perkle *p, struct bytes key, struct perkle_entry *e); /* the first one >= key */
bool perkle_greater(const struct perkle *p, struct bytes key, struct perkle_entry *e); /* the first one > key */
/* the first one that begins with prefix */
bool perkle_prefix(const struct perkle *p, struct bytes prefix, struct perkle_entry *e);

/* Of the entries with from <= key < to; an empty `to` stands for the end.  0 if there are none. */
uint64_t perkle_hash(const struct perkle *p, struct bytes from, struct bytes to);
/*
 * Where to cut such a range into parts of about the same size: ascending keys, as short as possible, between from and
 * to.  The first key of a part is >= the cut before it.  Returns how many there are; 0: the range has one entry at
 * most.  The cuts are views.
 */
size_t perkle_cut(const struct perkle *p, struct bytes from, struct bytes to, struct bytes cut[PERKLE_CUTS_MAX]);

#endif
