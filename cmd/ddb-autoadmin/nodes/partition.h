/* partition: a key range of a table, and what the modules remember about its replication group. */
#ifndef AUTOADMIN_PARTITION_H
#define AUTOADMIN_PARTITION_H

#include "proto/msg.h"
#include "proto/paxos.h"

#define PARTITIONS_PER_TABLE_MAX 512
#define PARTITION_REPLICAS 3 /* each in another zone */

struct autoadmin_partition {
	/* As in the catalogue.  Later members are known only from the nodes' reports. */
	uint64_t group;
	struct bytes low, high; /* owned by the table */
	uint64_t ballot;        /* of the first leader */
	uint32_t nmembers;
	uint32_t member[PX_MEMBERS_MAX]; /* incarnations, as created */
	uint64_t parent;                 /* the group from which it was split; 0: none */

	/* When a command was last sent, so that it is not repeated too soon. */
	uint64_t create_at[PX_MEMBERS_MAX]; /* to each member: create the group */
	uint64_t reconfigure_at;            /* change the members */
	uint64_t indexes_at;                /* maintain the indexes ... */
	uint64_t indexes_version;           /* ... of this IndexVersion */
	uint64_t move_at;                   /* join, or transfer leadership */
	uint64_t handed_at;                 /* transfer leadership, or split it from its parent; 0: not in this epoch */
	uint64_t leave_at;                  /* drop a replica that is no member */
	uint64_t log_at;                    /* create a log replica */

	uint64_t reconfigurations; /* how often a leader was asked to change the members */
	struct no_proposal {       /* a leader's word that no such change is under way (proposed.c) */
		uint64_t epoch, ballot, reconfigurations; /* when it was asked */
		uint64_t status;                          /* how many its node had sent when it answered */
		uint64_t ask_at;
	} no_proposal;

	struct {
		uint32_t leader;      /* the incarnation that led last */
		uint64_t unled_at;    /* since when nobody leads; 0: somebody does */
		uint32_t new_member;  /* the last change of members that became an event ... */
		uint64_t config_slot; /* ... and the configuration that it replaced */
		unsigned losses;      /* by losses.c */
	} noted;                      /* by events_watch.c */

	struct {
		uint32_t joiner[PARTITION_REPLICAS], n; /* incarnations that are to become members */
		bool spreads;                           /* afterwards it may get another leader */
	} growth;                                       /* by growth.c */

	struct partition_progress {     /* of the replica that is furthest from complete (stalls.c) */
		uint32_t node;          /* its incarnation; 0: it lacks only entries */
		unsigned lacks;         /* enum safety_lack */
		uint64_t last, highest; /* of its positions */
		unsigned setbacks;
		bool has_begun; /* it no longer waits for its turn */
		bool has_stalled;
		uint64_t advanced_at;
		uint64_t copying_at;    /* when the group last had a copy that was not known to have stalled */
		uint64_t unhindered_at; /* when it last had a leader, all its rows, and what a pending split needs */
		bool blocks_work;       /* work on its table, such as a backfill, is waiting for those */
	} progress;

	bool promoted;        /* its log replica has got its turn to become a storage replica (log_replicas.c) */
	uint64_t running_at;  /* when redundancy.c first saw that the group takes writes; 0: not yet */
	uint64_t split_at;    /* when this autoadmin learned of the split from parent */
	uint64_t stuck_bytes; /* its size when the leader said that it cannot be split */
};

/* The keys of *out are views of m.  False: m is malformed. */
bool partition_from_message(const struct msg_partition *m, struct autoadmin_partition *out);

#endif
