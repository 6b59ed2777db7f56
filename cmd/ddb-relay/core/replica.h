/*
 * replica: what the active relay does for this region's replica of one global table.  It keeps a link for each peer
 * that the definition lists.  exchange.h talks to the peers about that definition, and membership.h joins and leaves.
 */
#ifndef RELAY_CORE_REPLICA_H
#define RELAY_CORE_REPLICA_H

#include "core/exchange.h"
#include "core/membership.h"
#include "data/global.h"
#include "links/link.h"

struct replica_peer {
	LIST_ENTRY(replica_peer) next;
	struct link link;
	struct exchange exchange;
};

struct replica {
	UT_hash_handle hh;
	uint64_t id;       /* the table's */
	struct bytes name; /* owned */
	uint64_t wanted;   /* the newest version of the definition that autoadmin has listed */
	bool listed;       /* for the owner */
	struct ask describe;
	struct retry retry;
	/* once it has a definition: */
	struct sink sink;
	struct global global; /* points into the definition */
	uint64_t members;     /* its global_digest */
	LIST_HEAD(, replica_peer) peers;
	struct membership membership;
	struct buf saved, saving; /* the relay_progress that the catalogue has, and the one on its way there */
	uint64_t save_at;
};

struct replica *replica_new(struct sink_shared *shared, uint64_t id, struct bytes name);
void replica_free(struct replica *r);

void replica_want(struct replica *r, uint64_t version); /* fetch the definition, unless it has this version */
void replica_step(struct replica *r);
bool replica_is_changing(const struct replica *r); /* a member is joining or leaving, and all peers answer */

/* Ask this region's autoadmin.  a->done should pass the answer to replica_take_state. */
void replica_edit(struct replica *r, struct ask *a, const struct msg_global_edit *edit);
/* Adopt the definition in an answer of autoadmin, if it is newer.  False: it is a refusal, or malformed. */
bool replica_take_state(struct replica *r, const struct msg_global_told *told);

/* Append its relay_progress to a list, if that has changed and it is time.  True: it did; then call replica_saved. */
bool replica_save(struct replica *r, struct buf *list, bool at_once);
void replica_saved(struct replica *r, bool durable);
void replica_report(const struct replica *r, struct buf *list); /* appends a relay_report for each link */

#endif
