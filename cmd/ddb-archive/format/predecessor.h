/*
 * predecessor: the links from a timeline to the earlier ones whose tables it has got.  Their archives stay under their
 * own ids in the same repository.  The cluster serves their backups, and restores to their times.
 *
 *	CLUSTER/predecessor/OLD-END     OLD is a predecessor, or one of a predecessor.  END: when it had last written
 *	  the same, with -SERIAL        its newest heartbeat then
 *	  the same, with -SERIAL-part   the repository was an incomplete copy, and END is the time that was recovered
 *	  the same, with -fork          after END it has the history of another copy of the cluster
 *	CLUSTER/origin/TABLE-OLD-FROM   the table continues the table FROM of the cluster OLD
 *	  the same, with -TIME          the table was dropped then.  This outlives its row, if it ever had one
 *
 * The names say all.  Times are microseconds since 1970.  Functions that return int return 0, or an exit code after
 * logging why.
 */
#ifndef ARCHIVE_FORMAT_PREDECESSOR_H
#define ARCHIVE_FORMAT_PREDECESSOR_H

#include "format/archive.h"

#define PREDECESSOR_ID_DIGITS 32
#define PREDECESSOR_DEPTH_MAX 64 /* origins that are followed from one table */

struct predecessor {
	char id[PREDECESSOR_ID_DIGITS + 1];
	uint64_t end, serial;
	bool is_fork, is_partial;
};

enum predecessor_fate {
	PREDECESSOR_WENT_ON, /* after the link was made */
	PREDECESSOR_SILENT,  /* since a recovery or a rescue, which may have been a rehearsal */
	PREDECESSOR_TAKEN_OVER,
};

struct predecessor_origin {
	uint64_t table, from;
	char id[PREDECESSOR_ID_DIGITS + 1];
	uint64_t dropped; /* 0: not as far as this row knows */
};

/* Returns the text after the id and its hyphen, or NULL. */
const char *predecessor_parse_id(const char *text, char id[PREDECESSOR_ID_DIGITS + 1]);
/* Each takes the last part of an object's name, and returns false if it is no such link. */
bool predecessor_parse(const char *name, struct predecessor *out);
bool predecessor_parse_origin(const char *name, struct predecessor_origin *out);

/* The archive of another cluster in a's repository.  It borrows everything from a, and is not closed. */
struct archive predecessor_view(const struct archive *a, const char *id);
bool predecessor_is_view(const struct archive *a); /* is it another cluster's archive than the home's? */

/* A loop over the predecessors of an archive.  It ends early once its body sets code to a failure. */
struct predecessor_walk {
	int code;
	const struct predecessor *link; /* the current one */
	struct archive view;            /* of its folder */
	struct predecessor *all;
	size_t n, done;
};

struct predecessor_walk predecessor_walk_begin(struct archive *a);
bool predecessor_walk_next(struct predecessor_walk *w);
int predecessor_walk_end(struct predecessor_walk *w); /* frees the links, and returns code */

/* Ascending by id, each once.  The caller frees *out. */
int predecessor_list(struct archive *a, struct predecessor **out, size_t *n);
int predecessor_find(struct archive *a, const char *id, struct predecessor *out); /* all zero if it has no link */
/*
 * Make old, and all its predecessors, predecessors of a.  old may be in another repository.  complete: that has its
 * objects up to this time, or one of the two values below.
 */
int predecessor_link(struct archive *a, struct archive *old, uint64_t complete);
#define PREDECESSOR_COMPLETE UINT64_MAX         /* it has all objects */
#define PREDECESSOR_INCOMPLETE (UINT64_MAX - 1) /* it lacks some, but that limits no common time */
int predecessor_link_fork(struct archive *a, struct archive *old, uint64_t end);
int predecessor_link_relative(struct archive *a, const char *id); /* with no common time, unless it has a link */
/* Was the record with this id begun after a recovery or a rescue made the link? */
bool predecessor_has_later_id(const struct predecessor *p, const char *id);
/* Has the owner of view made this backup, as of this time, after the histories parted? */
int predecessor_is_foreign_backup(const struct archive *view, const char *id, uint64_t time, bool *is);
/* Does this result of a get show an object that the owner of view may have written since then, under a new key? */
bool predecessor_has_foreign_key(const struct archive *view, enum repo_result r);
int predecessor_read_fate(struct archive *a, const struct predecessor *p, enum predecessor_fate *out);
/* If the predecessor `id` has a later history than its link, lower *time to the link's end. */
int predecessor_limit(struct archive *a, const char *id, uint64_t *time);
int predecessor_limit_by(struct archive *a, const struct predecessor *link, uint64_t *time); /* if that is at hand */
/* When the cluster has last archived continuously, or begun a backup; 0: never. */
int predecessor_last_written(struct archive *a, uint64_t *end);

int predecessor_link_table(struct archive *a, const struct predecessor_origin *o);
int predecessor_drop_table(struct archive *a, uint64_t table, uint64_t time); /* if it has an origin */
/* Append the origins of all tables to *v, which has *n elements and is to be freed. */
int predecessor_origins(struct archive *a, struct predecessor_origin **v, size_t *n);
/* Replace *a and *table by the view and the table that it continues.  *found is false if it has no origin. */
int predecessor_step_back(struct archive *a, uint64_t *table, bool *found);

#endif
