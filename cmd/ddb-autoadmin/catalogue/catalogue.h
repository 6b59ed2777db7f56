/*
 * catalogue: the client of the catalogue, which is replication group 1.  It finds the leader, and repeats a request for
 * up to 5 s as long as the request certainly was not carried out.
 *
 * The rows are ordinary items with the keys pk and sk:
 *   "lease"  "autoadmin"  holder N, epoch N, until_ms N (since 1970), length_ms N (earlier versions omit it)
 *   "meta"   "counters"   table N, group N, incarnation N, version N: the last numbers given out
 *   "node"   INCARNATION  number N, name S, zone S, addr S, retired BOOL, attempt N (1: added, never joined), wanted S
 *                         ("draining", "lost"; missing: active).  A node was removed if its newest row is retired,
 *                         and was removed as lost if that row also says "lost".  forced BOOL, of a drain
 *   "host"   NUMBER       key B: the hash of the key of that node's host, which is listed while the node exists
 *   "token"  ID           verifier B, uses N (0: any number), used N, expires_ms N (0: never), revoked BOOL,
 *                         removals N: how many hosts had been removed when it was made
 *   "table"  NAME         definition B (an item), partitions B (list of partition, as created).  Hidden tables are
 *                         "#<table id>.<index id>" for a global or vector index, "#<table id>.stream" for a deleted
 *                         table's streams.  VectorIndexes in a definition need format level 8
 *   "drop"   TABLE-ID     groups B (u64 each): those of a deleted table that nodes have yet to drop
 *   "job"    KIND/ID      table S, holds N (that table's id; 0: it may be deleted), failure S (missing: pending)
 *   "job"    fill/TABLE   table S, host S: which host restores or imports it
 *   "journal" "archive"   serial N, names B (tables/journal.h)
 *   "level"  "cluster"    level N, born N (level.h).  Missing: 1 and 1
 *   "balance" "cluster"   state S ("on", "off").  Missing: on
 *   "access" KIND/NAME    record B: a user, role, key or setting (access/access_record.h)
 *   "access" "state"      version N and tokens B (u64 each) of the latest changes of records, fingerprint S
 *   "settings" "cluster"  document B: the cluster's settings (settings/settings_msg.h), from level 9 on
 *   "timeline" "cluster"  record B: which folder of the archive the cluster owns (the message `timeline`)
 *   "relay"  "lease"      epoch N, holder N: the relays' lease (regions/relays.h); holder 0: released
 *   "progress" TABLE-ID   progress B: the relay_progress of a global table
 *   "scaling" ID          record B: a scalable target (data/scalable.h).  Its namespace stands before ID
 *   "event"  POSITION     number N, event S (JSON)
 *   "split"  CHILD        a split that has begun: table S, id N (the table's), group N, token N (lineage.h), key B
 *                         (missing: the leader chooses).  CHILD is the group that gets the keys from there on
 * A version ignores the rows whose pk it does not know.
 */
#ifndef AUTOADMIN_CATALOGUE_H
#define AUTOADMIN_CATALOGUE_H

#include <sys/queue.h>

#include "base/metrics.h"
#include "env/autoadmin.h"
#include "proto/result.h"

#define CATALOGUE_OPS_MAX 100 /* operations of one write (messages.def) */

struct catalogue {
	LIST_HEAD(, catalogue_call) calls;
	struct key_hasher *hasher;
	uint32_t leader; /* incarnation, as last heard; 0: unknown */
	size_t turn;     /* the node to try next when the leader is unknown */
	struct metrics_count writes;
};

/* The value of :name in an expression. */
struct catalogue_value {
	const char *name;
	uint64_t v;
};

/* Row operations that are carried out all or none.  Zeroed is empty. */
struct catalogue_write {
	struct buf ops; /* list of op */
	size_t n;
};

void catalogue_init(struct autoadmin *a);
void catalogue_tick(struct autoadmin *a);
uint64_t catalogue_tick_at(const struct autoadmin *a); /* of the next retry; UINT64_MAX: none waits */
void catalogue_stop(struct autoadmin *a);              /* requests that wait for a retry end as UNAVAILABLE */
void catalogue_fini(struct autoadmin *a);              /* after all requests have ended */

/* Begin w with a condition on one row.  If it does not hold, the write ends as RESULT_FENCED. */
void catalogue_fence(struct autoadmin *a, struct catalogue_write *w, const char *pk, const char *sk,
                     const char *condition, struct catalogue_value value);
/* Begin a row in a->build.  The caller adds the other attributes, then calls catalogue_put. */
struct item_build *catalogue_row(struct autoadmin *a, const char *pk, struct bytes sk);
void catalogue_put(struct autoadmin *a, struct catalogue_write *w, const char *condition); /* an expression, or NULL */
void catalogue_delete(struct autoadmin *a, struct catalogue_write *w, const char *pk, struct bytes sk);
/* Send and free w, which began with a fence.  With RESULT_UNKNOWN it may have been carried out; else only with OK. */
void catalogue_commit(struct autoadmin *a, struct catalogue_write *w, void (*done)(void *arg, enum result r),
                      void *arg);

/* Update one row.  done gets the new row, or with CONDITION_FAILED the unchanged one. */
void catalogue_update(struct autoadmin *a, const char *pk, const char *sk, const char *update, const char *condition,
                      const struct catalogue_value *values, size_t n,
                      void (*done)(void *arg, enum result r, struct bytes row), void *arg);
/* Call each for every row, in key order, then done once. */
void catalogue_scan(struct autoadmin *a, void (*each)(void *arg, struct bytes row),
                    void (*done)(void *arg, enum result r), void *arg);

/* An attribute of a row or map.  False: it is missing, or has another type. */
bool catalogue_u64(struct bytes row, const char *name, uint64_t *out);
bool catalogue_bytes(struct bytes row, const char *name, uint8_t tag, struct bytes *out);
bool catalogue_sort_number(struct bytes row, uint64_t *out); /* sk, as a decimal number */

#endif
