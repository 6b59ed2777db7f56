/*
 * replication: what the active relay does for this region's replica of one global table.  It keeps a link for each peer
 * that the definition lists.  exchange.h talks to the peers about that definition, and membership.h joins and leaves.
 */
#ifndef RELAY_CORE_REPLICATION_H
#define RELAY_CORE_REPLICATION_H

#include "core/exchange.h"
#include "core/membership.h"
#include "core/resync.h"
#include "data/global.h"
#include "links/link.h"
#include "links/orphans.h"

struct replication_peer {
	LIST_ENTRY(replication_peer) next;
	struct link link;
	struct exchange exchange;
	struct orphans orphans;
	bool failing; /* as last reported */
};

struct replication {
	UT_hash_handle hh;
	uint64_t id;           /* the table's */
	struct bytes name;     /* owned */
	uint64_t wanted;       /* the newest version of the definition that autoadmin has listed */
	bool listed, reported; /* for the owner */
	struct ask describe;
	struct retry retry;
	/* once it has a definition: */
	struct sink sink;
	struct global global; /* points into the definition */
	uint64_t members;     /* its global_digest */
	LIST_HEAD(, replication_peer) peers;
	struct membership membership;
	struct resync resync;
	struct buf saved, saving; /* the relay_progress that the catalogue has, and the one on its way there */
	uint64_t save_at;
	bool unsavable; /* its progress is too large */
};

struct replication *replication_new(struct sink_shared *shared, uint64_t id, struct bytes name);
void replication_free(struct replication *r);

void replication_want(struct replication *r, uint64_t version); /* fetch the definition, unless it has this version */
void replication_step(struct replication *r);
bool replication_is_changing(const struct replication *r); /* a member is joining or leaving, and all peers answer */

/* Ask this region's autoadmin.  a->done should pass the answer to replication_take_state. */
void replication_edit(struct replication *r, struct ask *a, const struct msg_global_edit *edit);
/* Adopt the definition in an answer of autoadmin, if it is newer.  False: it is a refusal, or malformed. */
bool replication_take_state(struct replication *r, const struct msg_global_told *told);

/*
 * Append its relay_progress to a list, if that has changed and it is time.  True: it did; then call replication_saved.
 */
bool replication_save(struct replication *r, struct buf *list, bool at_once);
void replication_saved(struct replication *r, bool durable);
/* Append a relay_report for each link.  Logs when one has begun or ceased to fail. */
void replication_report(struct replication *r, struct buf *list);

#endif
