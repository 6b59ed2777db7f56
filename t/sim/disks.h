/*
 * The judge of what the disks have.  It looks at every machine, whether that is a member of the group or not, and
 * whether it runs or not.
 *
 *   holding.c   what one disk has of one group
 *   survival.c  which faults leave the data on some disk, what they have destroyed, and what the nodes have deleted
 *   damage.c    the faults that destroy data
 *
 * There are two views of a disk, so that the judge never accuses without proof.  A fault is permitted, and a loss is
 * excused, by what is certain.  The nodes are accused of a deletion only if no disk can possibly have the data.
 */
#ifndef SIM_DISKS_H
#define SIM_DISKS_H

#include "control.h"

enum view {
	VIEW_CERTAIN,  /* what survives a power cut, a restart with a damaged log, and a deletion that is decided */
	VIEW_POSSIBLE, /* also what is only in the page cache */
};

/* --- holding.c */
struct holding {
	bool votes;    /* it has the replica, and remembers its promises */
	bool has_rows; /* as of `slot`, but for the holes */
	uint64_t slot;
	struct holes *holes;           /* borrowed from the store */
	uint64_t first, last;          /* the chosen entries in its log; first is 0 if it has no log */
	uint64_t known;                /* it knows that the slots up to here are chosen */
	const struct store_mem *store; /* NULL: it does not count */
	struct px_config proposed;     /* accepted, and not known to be chosen; n is 0 if there is none */
};

/* Older rows that it kept when a snapshot with holes replaced them, numbered from 0.  False: there are no more. */
bool holding_retained(const struct holding *h, const struct model_group *g, uint32_t number, struct holding *out);
struct holding holding_of(const struct machine *m, const struct model_group *g, enum view view);
void holding_note_logs(struct machine *m); /* its process is about to end */
/* Calls `visit` with the key of each record that is left in its change log, also within holes.  True: it has holes. */
bool holding_each_record(const struct machine *m, const struct model_group *g, enum view view,
                         void (*visit)(void *arg, struct bytes key), void *arg);
void holding_print(const struct sim *s); /* a line for each replica on any disk, to explain a failure */

/* --- survival.c */
struct loss { /* what a fault would take from one machine */
	const struct machine *machine;
	const struct model_group *group; /* NULL: the whole disk, with its votes */
	struct hole keys;                /* of the group's rows */
};

bool survival_has_rows(const struct sim *s, const struct model_group *g); /* all are certain to exist */
/* Would every group still have a quorum of voters, and its current rows on some disks? */
bool survival_permits(const struct sim *s, const struct loss *loss);
/* Ends the run if the last copy of something is gone that no fault has destroyed.  Call it before a fault, too. */
void survival_check(struct sim *s);
void survival_changed(struct sim *s, const struct model_group *g); /* a configuration is chosen */
/* The replica is installing a snapshot, and so skips entries (README, Limits). */
void survival_skipping(const struct machine *m, const struct group *replica, struct model_group *g);
void survival_excuse(struct sim *s); /* after a fault: note the records and entries that it has destroyed */

/* --- past.c */
void past_check_copies(struct sim *s, const struct model_group *g, const struct holding *possible, uint64_t replayed_from);
/* The records of these slots count as destroyed unless they are certain.  `certain` has a holding for each machine. */
void past_excuse(struct sim *s, const struct model_group *g, const struct holding *certain, uint64_t first,
                 uint64_t last);

#endif
