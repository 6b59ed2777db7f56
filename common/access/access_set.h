/*
 * access_set: a copy of the catalogue's access records, kept up to date from the pages of "access-read".  Pages are
 * collected until the last one has come, so the set never shows half of a change.
 *
 *   for (const struct access_entry *e = access_set_first(set); e != NULL; e = access_set_next(e))
 *           if (e->kind == ACCESS_KEY && access_record_decode(e->item, &r, why)) ...
 *
 * Does not: do I/O, look into a record beyond its kind and name.
 */
#ifndef COMMON_ACCESS_ACCESS_SET_H
#define COMMON_ACCESS_ACCESS_SET_H

#include "access/access_msg.h"

struct access_set;

/* Valid until the set changes. */
struct access_entry {
	enum access_kind kind;
	struct bytes name, item;
	void *made; /* what the set's owner has made of it; NULL at first */
};

/* Any of the functions may be NULL.  They must not change the set. */
struct access_set_hooks {
	void (*added)(void *arg, struct access_entry *e);   /* not called for a record that comes again unchanged */
	void (*removed)(void *arg, struct access_entry *e); /* also before it is replaced, and by access_set_free */
	void (*table)(void *arg, struct bytes name, uint64_t version); /* as the note; an empty name: any table */
	void *arg;
};

struct access_set *access_set_new(const struct access_set_hooks *hooks); /* hooks: copied; or NULL */
void access_set_free(struct access_set *s);

struct msg_access_read access_set_cursor(const struct access_set *s); /* for the next request */
/* Take an answer.  False: it is malformed, or too much; the set is unchanged, and the next request asks for all. */
bool access_set_take(struct access_set *s, struct bytes page, bool more);

struct bytes access_set_fingerprint(const struct access_set *s); /* empty: the catalogue has none */
uint64_t access_set_version(const struct access_set *s);         /* as in struct msg_access_page */
size_t access_set_count(const struct access_set *s);
struct access_entry *access_set_find(const struct access_set *s, enum access_kind kind,
                                     struct bytes name); /* or NULL */

void access_set_sort(struct access_set *s); /* by kind, then by name; until the set changes */
struct access_entry *access_set_first(const struct access_set *s);
struct access_entry *access_set_next(const struct access_entry *e);

#endif
