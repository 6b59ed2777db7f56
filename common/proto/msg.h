/*
 * msg: messages between processes, all from one table (messages.def).
 * For each message NAME:
 *   struct msg_NAME { fields };             bytes fields are views into the frame, valid until it is consumed
 *   MSG_NAME                                its wire type
 *   void msg_put_NAME(struct buf *, const struct msg_NAME *, unsigned version);    fields of that protocol version only
 *   bool msg_get_NAME(struct bytes, struct msg_NAME *, unsigned version);          strict; later fields are zero
 * On a connection the version is always MSG_VERSION, because net translates for earlier peers (msg_compat.h).
 * Does not: limit the lengths inside (NET_FRAME_BYTES_MAX limits the whole frame), check what the fields mean.
 */
#ifndef COMMON_PROTO_MSG_H
#define COMMON_PROTO_MSG_H

#include "base/bytes.h"

#define MSG_VERSION 11u        /* the highest protocol version we speak */
#define MSG_PARTITIONS_MAX 128 /* in one answer to a lookup */
#define MSG_VERSION_MIN 1u

/*
 * RESTORE is a PUT of an item that may not fit the keys of the table's indexes, and is then left out of those.  Only
 * `write` takes it, and only from protocol version 5 on.
 */
enum msg_op_kind { MSG_OP_PUT = 1, MSG_OP_DELETE = 2, MSG_OP_UPDATE = 3, MSG_OP_CHECK = 4, MSG_OP_RESTORE = 5 };
enum msg_returns {
	MSG_RETURN_NONE,
	MSG_RETURN_ALL_OLD,
	MSG_RETURN_UPDATED_OLD,
	MSG_RETURN_ALL_NEW,
	MSG_RETURN_UPDATED_NEW,
};

/*
 * Values of get.consistent and scan.consistent.  LAST_RESORT is an eventually consistent read that is sent again to a
 * replica which has refused it as possibly stale.
 */
enum msg_read { MSG_READ_EVENTUAL, MSG_READ_STRONG, MSG_READ_LAST_RESORT, MSG_READ_PAST = 128 /* see past_view */ };
#define MSG_PAST_VIEWS 128
#define MSG_PAST_LEASE_MS 30000
/* Why a write is INVALID, where the API has several messages for one cause. */
enum msg_reason { MSG_REASON_OTHER, MSG_REASON_OPERAND_TYPE, MSG_REASON_INDEX_KEY_TYPE };

#define MSG_VERSION_PING 9u    /* from which a process answers ping, and carries detours */
#define MSG_VERSION_REACH 10u  /* from which a process answers reach */
#define MSG_VERSION_HISTORY 9u /* from which a node's status says how complete its replicas are */
/*
 * The state of a replica's change log.  LOST: no member has the oldest changes of the retention period.
 * SYNCING, only in a status: it is WHOLE or LOST, but not durable yet.
 */
enum msg_history { MSG_HISTORY_WHOLE, MSG_HISTORY_LOST, MSG_HISTORY_COPYING, MSG_HISTORY_SYNCING };
/* Why a replica's change log does not reach back to a reader's position.  Of several replicas the lowest counts. */
enum msg_missed { MSG_MISSED_NOTHING, MSG_MISSED_TRIMMED, MSG_MISSED_LOST, MSG_MISSED_COPYING };
/* Whether a replica keeps its log for a continuous archive. */
enum msg_keeps { MSG_KEEPS_UNTOLD, MSG_KEEPS_NOTHING, MSG_KEEPS_UNARCHIVED };
#define MSG_NON_MEMBERS_MAX 4u /* in one log_need */
/* The writes of clients for which a disk has room.  Versions before 10 take the third for the second. */
enum msg_room { MSG_ROOM_FOR_ALL, MSG_ROOM_FOR_NOTHING, MSG_ROOM_FOR_DELETES };
/* Why a replica should not lead, from the least to the most serious (cmd/ddb-node/replica/leadership/DESIGN). */
enum msg_unfitness {
	MSG_FIT,
	MSG_UNFIT_SLOW_DISK,
	MSG_UNFIT_WRONG_CLOCK,
	MSG_UNFIT_DAMAGED,
	MSG_UNFIT_NO_ROOM,
	MSG_UNFIT_HUNG_DISK,
	MSG_UNFIT_UNABLE,
};

#define MSG_VERSION_REPAIR 10u /* from which nodes answer `repair_ask` and `file_suspect` */
/* Whether damage has left holes in a replica.  LOST: no source has the rows. */
enum msg_damage { MSG_DAMAGE_NONE, MSG_DAMAGE_REPAIRING, MSG_DAMAGE_LOST };
/*
 * From this version on, a node copies from non-members and reports its progress.  It also responds to `entries_want`,
 * and accepts snapshots with holes.
 */
#define MSG_VERSION_SOURCES 11u
/*
 * What a replica has of a range of keys.  LATER: it cannot tell yet.  BEHIND: it has the range, but as of an earlier
 * slot than was asked for; versions before 11 say LATER instead, and take BEHIND for that.
 */
enum msg_repair_has { MSG_REPAIR_ROWS, MSG_REPAIR_LACKS, MSG_REPAIR_LATER, MSG_REPAIR_BEHIND };

enum msg_change_kind { MSG_CHANGE_INSERT = 1, MSG_CHANGE_MODIFY = 2, MSG_CHANGE_REMOVE = 3 };
/* For a hot partition. */
enum msg_hot_advice {
	MSG_HOT_UNKNOWN,  /* too little is known of its keys */
	MSG_HOT_SPLIT,    /* a split would spread the load */
	MSG_HOT_ONE_ITEM, /* a split would not help: one item has most of the load */
	MSG_HOT_GROWING,  /* likewise: one partition key, which gets items with ever higher sort keys */
	MSG_HOT_ONE_KEY,  /* likewise: one partition key, with another pattern */
	MSG_HOT_MOVING,   /* likewise: the load moves through the keys in their order, as that of a scan does */
};

#define MSG_PRESSURE_FULL 1000000u /* the pressure of a saturated node */
enum msg_clock_verdict {
	MSG_CLOCK_GOOD, /* the node's wall clock agrees with the majority's, or it knows no other one */
	MSG_CLOCK_FAR,  /* a majority agrees on another time */
	MSG_CLOCK_NO_MAJORITY,
	MSG_CLOCK_UNSETTLED, /* only in clock_state: the verdict may be about to change */
};
/* Whether a node's files are the newest that it has had (cmd/ddb-node/replica/copies/DESIGN, Copies of a node). */
enum msg_standing {
	MSG_STANDING_SOUND,
	MSG_STANDING_PUT_BACK, /* they are an older copy, so it does not vote */
	MSG_STANDING_LATE,     /* they are, but it had voted again before a peer showed that; it goes on voting */
	MSG_STANDING_RESUMED,  /* they are, and it votes again, because its groups have no quorum without it */
	MSG_STANDING_DIVERGED, /* they have chosen entries that contradict a leader's, so it does not vote */
};
#define MSG_VERSION_MARKS 9u /* from which nodes exchange `marks` */
enum msg_tx_state { MSG_TX_CANCELLED = 1, MSG_TX_COMMITTED = 2 };

#define MSG_REGION_REQUESTS_MAX 128 /* in one region_call */
#define MSG_RELAY_SAVES_MAX 64      /* in one relay_sync */
#define MSG_RELAY_LEASE_MS 3000
/* What became of one row of a global_write.  After the first two it is done; after the others it must be sent again. */
enum msg_row_outcome {
	MSG_ROW_APPLIED,
	MSG_ROW_OBSOLETE,  /* the group has that version, or a later one */
	MSG_ROW_LOCKED,    /* by a transaction */
	MSG_ROW_AHEAD,     /* its time is too far ahead of the leader's wall clock */
	MSG_ROW_ELSEWHERE, /* its key belongs to another group */
};
enum msg_link_state { MSG_LINK_FOLLOWING, MSG_LINK_FILLING, MSG_LINK_FAILING };
enum msg_link_hint {
	MSG_LINK_NO_HINT,
	MSG_LINK_SILENT,  /* FAILING: there is no contact with the peer, so it may be lost */
	MSG_LINK_EARLIER, /* FOLLOWING: the peer's nodes are from before format level 9 */
};
/* For global_edit.  NO_TABLE: there is no table of that name, or for MERGE, it is no replica of that global table. */
enum msg_global_action {
	MSG_GLOBAL_DESCRIBE, /* changes nothing; works for plain tables, too */
	MSG_GLOBAL_CHECK,    /* changes nothing: could a replica of the definition in `body` be created here? */
	/*
	 * Merge the members and shared settings of a peer's definition, which is `body`.  If that lists this region as
	 * CREATING and there is no table of that name, create the replica.  TABLE_EXISTS, LIMIT, NOT_SUPPORTED: it
	 * cannot be created.
	 */
	MSG_GLOBAL_MERGE,
	MSG_GLOBAL_ADD,    /* ReplicaUpdates: Create.  `body` has the overrides, as the API names them */
	MSG_GLOBAL_UPDATE, /* Update; `body` as for ADD */
	MSG_GLOBAL_DELETE, /* Delete: the member becomes DELETING */
	MSG_GLOBAL_DETACH, /* Disassociate: this region becomes DETACHING */
	MSG_GLOBAL_LOST,   /* the member is GONE at once.  `body` may have Why, a sentence for the event */
	MSG_GLOBAL_READY,  /* from the relay: this region's replica is filled, and becomes ACTIVE */
	MSG_GLOBAL_LEFT, /* from the relay: the peers have this region's writes.  Delete the table, or make it plain */
	/* From the relay.  `body` has the Epoch of its lease; FENCED: that is over. */
	MSG_GLOBAL_RESYNC, /* begin a resync, because `region` was put back from a copy.  Empty: one may have been */
	MSG_GLOBAL_SYNCED, /* `region` has finished the resync whose number `body` has as Resync */
	/* From the relay: LEFT, after a final backup.  IN_USE until that is stored; NOT_SUPPORTED below level 11. */
	MSG_GLOBAL_RETIRE,
};

/* Structs */
#define MSG_TYPE_u8 uint8_t
#define MSG_TYPE_u16 uint16_t
#define MSG_TYPE_u32 uint32_t
#define MSG_TYPE_u64 uint64_t
#define MSG_TYPE_bytes struct bytes
#define MSG_TYPE_rest struct bytes
#define MSG(number, name) struct msg_##name {
#define F(version, type, name) MSG_TYPE_##type name;
#define END(name) \
	}         \
	;
#include "proto/messages.def"
#undef MSG
#undef F
#undef END

enum msg_type {
#define MSG(number, name) MSG_##name = number,
#define F(version, type, name)
#define END(name)
#include "proto/messages.def"
#undef MSG
#undef F
#undef END
};

#define MSG(number, name)                                                                 \
	void msg_put_##name(struct buf *b, const struct msg_##name *m, unsigned version); \
	bool msg_get_##name(struct bytes raw, struct msg_##name *m, unsigned version);
#define F(version, type, name)
#define END(name)
#include "proto/messages.def"
#undef MSG
#undef F
#undef END

const char *msg_name(unsigned type); /* "unknown" for a type not in the table */
bool msg_is_write(unsigned type);    /* a write, or a step of a transaction that may change its group */
/*
 * Prints any message for people: `beat{from=1 to=2 ...}`.  Bytes as text or hex, shortened; lists part by part.  The
 * message may be of a lower version, because earlier versions encode some before they know the peer.
 */
void msg_print(unsigned type, struct bytes raw, unsigned version, struct buf *out);
/* A node's answer of this type that has only the fields of m.  slot: as got.slot */
void msg_put_refusal(struct buf *b, unsigned type, const struct msg_done *m, uint64_t slot);
uint64_t msg_behind_slot(unsigned request, struct bytes answer); /* the field `slot` of the answer to a router's read */
bool msg_is_indexed(unsigned request, struct bytes answer);      /* the field `indexed` of the answer to a write */
/* Takes the next part of a list field.  False at its end or when it is malformed (then *rest is not empty). */
bool msg_list_next(struct bytes *rest, struct bytes *part);
/* Appends one nested message to a list under construction:  MSG_LIST_PUT(&list, member, &m, version). */
#define MSG_LIST_PUT(list, name, m, version)            \
	do {                                            \
		size_t msg_mark = msg_list_begin(list); \
		msg_put_##name(list, m, version);       \
		msg_list_end(list, msg_mark);           \
	} while (0)
size_t msg_list_begin(struct buf *list);
void msg_list_end(struct buf *list, size_t mark); /* puts the length in front (moves the part if need be) */

#endif
