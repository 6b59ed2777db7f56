/*
 * push_commit: enters what pushes have staged into the manifest, and then lets the nodes delete those entries.
 * Source: cmd/ddb-archive/push/DESIGN, Staging and committing.  Functions that return int return 0, or an exit code
 * after logging why.
 */
#ifndef ARCHIVE_PUSH_PUSH_COMMIT_H
#define ARCHIVE_PUSH_PUSH_COMMIT_H

#include "push/push_part.h"
#include "push/resolve.h"

/*
 * Commit the chains of several tables, their definitions and confirmed times, the proof, and a further edit, which may
 * be NULL.  Each table gets its own `outcome`; if that is not 0, nothing was entered for it.  An edit needs a proof.
 */
int push_commit_all(struct archive *a, struct push *const *v, size_t n, const struct resolve *proof,
                    int (*edit)(struct archive *a, void *arg), void *arg);
/* The same for one table, with a proof within it.  The edit runs only if the table is entered; else CHAIN_OUTDATED. */
int push_commit(struct archive *a, struct push *p, int (*edit)(struct archive *a, void *arg), void *arg);

/* Commit one chain, while other threads work on the others.  No time advances.  May return CHAIN_OUTDATED. */
int push_commit_part(const struct push_part *o);
int push_commit_if_much(const struct push_part *o); /* the same, but only if much is staged */
/*
 * Commit it, and exclude the times after the table's restorable time, or after `limit` if that is earlier, until the
 * next snapshots.  *news: since when, if an operator must be told; else 0.
 */
int push_commit_gap(const struct push_part *o, uint64_t limit, uint64_t *news);

/*
 * In a folder of format 1 an upload counts at once, and a commit is not atomic.  So these commit what has to come
 * first: the definition and the ranges of wrong clocks, or a partition's intent.  With a manifest they do nothing.
 */
int push_commit_first(struct archive *a, struct push *p);
int push_commit_part_first(const struct push_part *o);

/* Has the table no floor yet, or an open gap?  Then the next time that is entered begins a period. */
bool push_commit_begins_period(const struct coverage *row);
uint64_t push_commit_losses(const struct coverage *row); /* as in struct push */
/* The table's restorable time after p's commit.  time is the restorable time before the commit. */
uint64_t push_commit_time(const struct push *p, uint64_t time);

#endif
