/*
 * net_path: what a process knows of the direct link from its host to another, and what follows from that.
 * Only faults of the network are recorded here.  A process that hangs, or lacks CPU, leaves the record as it is.
 * Does not: do I/O, read a clock.
 */
#ifndef COMMON_NET_NET_PATH_H
#define COMMON_NET_NET_PATH_H

#include <stddef.h>

#include "base/backoff.h"
#include "net/net_loss.h"

#define NET_PATH_FLAPS 3             /* so many breaks in a row are flapping */
#define NET_PATH_MEMORY_MS 60000     /* breaks are forgotten after so long without a change */
#define NET_PATH_HOLD_MS_MAX 32000   /* of the time for which a mended link must work before it is used again */
#define NET_PATH_SLOW_US 75000       /* a shorter round trip is never slow; delayed acknowledgements take 40 ms */
#define NET_PATH_SLOW_S 5            /* nor is one that is long for fewer seconds */
#define NET_PATH_STRIKES 3           /* so many large packets in a row must be lost while small ones pass */
#define NET_PATH_COMPARED_MS 20000   /* so long the comparison with a detour counts */
#define NET_PATH_HANDSHAKE_MS 2000   /* on average between two handshakes, for each process that is dialled */
#define NET_PATH_HANDSHAKES_BURST 5u /* likewise */

enum net_path_fault { NET_PATH_SOUND, NET_PATH_FLAPPING, NET_PATH_SLOW, NET_PATH_BLACK_HOLE };
/* Of a large packet.  LOST: while small ones passed.  CUT: none did. */
enum net_path_fate { NET_PATH_PASSED, NET_PATH_LOST, NET_PATH_CUT };

struct net_path {                      /* zeroed, nothing is known */
	uint32_t rtt_us, best_rtt_us;  /* the round trip in the last sample, and the shortest of all; 0: not known */
	bool lone;                     /* there is no other host, to compare with or to carry a detour */
	unsigned far_s;                /* samples in a row in which it was much longer than that to another host */
	bool broken;                   /* now */
	unsigned breaks;               /* in a row */
	uint64_t broken_ms, mended_ms; /* when it last did that */
	bool unproven;                 /* no large packet has passed since it last failed */
	unsigned strikes;              /* large packets that were lost in a row */
	uint64_t bypass_until_ms;      /* so long a better detour is known to exist */
	size_t carrier;                /* the turn of the node that last offered a detour; it is asked first */
	struct net_loss loss;
	struct wait_budget handshakes;
};

/* --- what is observed */

/* Once a second.  nearest_us is the shortest round trip to any other host; 0: there is none. */
void net_path_sample(struct net_path *p, uint32_t rtt_us, uint32_t nearest_us);
/* The link has failed a connection since since_ms.  One break counts once, however many connections suffer it. */
void net_path_broke(struct net_path *p, uint64_t since_ms, uint64_t now_ms);
void net_path_works(struct net_path *p, uint64_t now_ms); /* a connection has opened, or speaks again */
void net_path_large(struct net_path *p, enum net_path_fate fate);
/* A detour over sound links has this round trip.  Returns whether it is better than the link. */
bool net_path_compare(struct net_path *p, uint64_t detour_us, uint64_t now_ms);

/* --- what follows */

enum net_path_fault net_path_fault(const struct net_path *p, uint64_t now_ms);
bool net_path_is_reliable(const struct net_path *p, uint64_t now_ms);  /* enough to be a part of a better detour */
bool net_path_wants_detour(const struct net_path *p, uint64_t now_ms); /* one should be compared with it */
bool net_path_is_bypassed(const struct net_path *p, uint64_t now_ms);  /* connections leave it although it works */
bool net_path_is_held(const struct net_path *p, uint64_t now_ms);      /* those that have left it do not return yet */
unsigned net_path_patience_ms(const struct net_path *p); /* to be added to each time limit for an answer */

/* Is a direct connection beside a detour worth a handshake?  has_stalled: there is one already, which is stuck. */
bool net_path_is_worth_dialling(const struct net_path *p, bool has_stalled, uint64_t now_ms);
bool net_path_may_handshake(const struct net_path *p, uint64_t now_ms);
/* Charge one to the budget.  dialled is the number of the host's processes that this one dials; at least 1. */
void net_path_handshake(struct net_path *p, size_t dialled, uint64_t now_ms);

#endif
