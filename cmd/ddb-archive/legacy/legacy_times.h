/*
 * legacy_times: the objects reach/TIME of format 1.  Each has the restorable times of all tables that are or were
 * followed, so that an idle table costs a round no request.
 *
 * A writer reads the objects, stores a new one, and deletes those that it has read.  If two writers do so at once, both
 * new objects stay, and the one with the higher name may have the earlier times.  So a reader takes the tables from the
 * last object, and gives each the latest time that any of the last few has.
 * Does not: log a failure; it sets repo_why.
 */
#ifndef ARCHIVE_LEGACY_LEGACY_TIMES_H
#define ARCHIVE_LEGACY_LEGACY_TIMES_H

#include "legacy/legacy_objects.h"

struct legacy_time { /* as in struct coverage */
	uint64_t table, time, slots;
	bool followed;
};

struct legacy_times {
	struct legacy_time *v;
	size_t n;
	struct row_list objects;
	bool is_unreadable; /* the last object is damaged, or has the key of another cluster */
	uint64_t read_at;   /* by this host's clock */
};

/* Call legacy_times_fini whatever the result. */
enum repo_result legacy_times_read(struct archive *a, struct legacy_times *out);
void legacy_times_fini(struct legacy_times *t);
struct legacy_time *legacy_times_find(const struct legacy_times *t, uint64_t table); /* NULL: it has none */
/* Replace the objects that were read.  Tables with the time 0 are left out. */
enum repo_result legacy_times_store(struct archive *a, const struct legacy_times *t);

#endif
