/*
 * px: Multi-Paxos for one replication group, as a pure step: an event and the time go in, actions come out.
 *
 * Source: Lamport, "Paxos Made Simple" and "Reconfiguring a State Machine"; ATC'22 paper, sections 3 and 6 (leases,
 * gray failures); DESIGN, D2 to D4.
 * Does not: read a clock, do I/O, allocate, roll dice, look into an entry (but for configurations, which its caller
 * decodes).
 *
 * Slots are dense from 1.  A ballot is round << 24 | replica, and a replica is the incarnation of its node, which is
 * never given out again: so two leaders cannot share a ballot.  The caller keeps the entries; px deals in slots and
 * ballots.
 * The caller carries out actions in order.  A persist action gets a token, and every message names the token that must
 * be durable before the message leaves.  So a replica cannot acknowledge what is not on its disk.  A candidate's own
 * acceptor answers by a message, too (msg.to == self): the caller fills it from the log, keeps it until its token is
 * durable, and gives it to px_message.
 *
 * A configuration is logged and sent only when every slot before it is chosen.  So a replica that has accepted one at
 * slot c knows that everything below c is chosen, and no log holds two configurations that are not chosen.  A
 * configuration counts as chosen when a quorum of the new members, too, has accepted it and everything before it.
 * Otherwise the old members could be removed together with the only copies.
 *
 * Invariants (px_check):
 *   base - 1 <= committed <= match <= top; promised >= ballot of everything accepted
 *   a leader proposes slot s only if s <= committed + PX_WINDOW, and nothing behind a configuration that is not chosen
 *   promised, committed and the token never go down
 *   at most one configuration is above committed
 */
#ifndef NODE_PAXOS_PX_H
#define NODE_PAXOS_PX_H

#include <stddef.h>
#include <stdint.h>

#include "proto/paxos.h"

#define PX_WINDOW 512        /* slots a leader may have proposed above committed */
#define PX_ACTIONS_MAX 128   /* actions of one step */
#define PX_CATCHUP_SLOTS 128 /* slots sent to a member ahead of its match while it catches up */
#define PX_PAGE_SLOTS 32     /* slots above committed that one PROMISE brings */
#define PX_END_UNKNOWN UINT64_MAX

struct px_member {
	uint32_t replica;
	uint8_t role;
};

/* A configuration at slot s governs slots above s, once s is chosen.  The first one of a group is at slot 0. */
struct px_config {
	uint64_t slot;
	uint32_t n; /* 1..PX_MEMBERS_MAX */
	struct px_member m[PX_MEMBERS_MAX];
};

/*
 * Leases are between nodes, not groups (DESIGN, D4): the heartbeat module keeps one of these for every other node, and
 * all groups of this node read it.  Times are microseconds of the caller's clock.  A lease counts for a group only
 * while px_member_covers says so.
 */
struct px_lease {
	uint32_t replica;
	uint64_t held_until; /* the lease that the peer granted: from when we asked, shortened by the drift of clocks */
	/* the lease that we granted: from when we were asked, lengthened by the drift of clocks */
	uint64_t granted_until;
	uint64_t round_trip_us; /* of the last heartbeat that it has answered; it lengthens timeouts, never a lease */
	bool away;              /* it answers no heartbeats, so leaders do not probe it */
};

struct px_leases {
	uint32_t n;
	struct px_lease *v;
	/* This node did not run for paused_us.  Until excused_until its timeouts are longer by as much. */
	uint64_t paused_us, excused_until;
};

struct px_options {
	uint64_t election_us; /* without a healthy leader for this long (plus jitter), ask the peers */
	uint64_t retry_us;    /* an unanswered message is repeated after this long */
	uint64_t lease_us;    /* a leader without a quorum's lease for this long steps down */
};

enum px_state { PX_FOLLOWER, PX_INQUIRING, PX_PREPARING, PX_LEADER };

enum px_msg_type {
	PX_INQUIRE = 1, /* pre-vote: would you vote for me, and can you reach the leader? */
	PX_INQUIRED,
	PX_PREPARE, /* phase 1; also asks for the next page of a promise, in the same ballot */
	PX_PROMISE,
	PX_ACCEPT, /* phase 2: entries first..last; none (last = first - 1) to tell committed */
	PX_ACCEPTED,
	PX_RELEASE, /* the ballot's leader serves no more, so its leases are void; `target` may campaign at once */
};

struct px_inquire {
	uint64_t config_slot; /* of the newest configuration that the sender has accepted */
	bool forgetful;       /* as in struct px */
};

struct px_prepare {
	uint64_t wanted;      /* the first slot that the promise is to cover */
	uint64_t config_slot; /* as in px_inquire */
	uint64_t vouched;     /* a ballot whose leader has released it in the sender's favour; 0 = none */
};

struct px_promise {
	uint64_t base; /* the first slot whose entry the sender still has */
	uint64_t top;  /* the highest slot that it has accepted.  The page that covers it ends the promise */
	uint64_t unknown_first, unknown_last; /* the slots that it has lost to corruption; none if first > last */
	bool forgetful;                       /* as in struct px */
};

/* The caller uses the two flags to notice diverged histories. */
struct px_accept {
	uint64_t restart_id; /* the receiver's, as it was last told; 0 = unknown */
	uint64_t log_end;    /* the leader's last slot; PX_END_UNKNOWN from a candidate, 0 from an older version */
	bool serving;        /* the sender holds the leases of a quorum */
	bool refutes;        /* the receiver has reported a chosen entry that the sender lacks */
};

struct px_accepted {
	uint64_t restart_id; /* the sender's */
	uint64_t match;      /* everything up to here is accepted in the ballot, or chosen */
	bool gap;            /* slots before those of the ACCEPT are missing; send from match + 1 */
};

struct px_release {
	uint32_t target; /* who should lead next; 0 = anybody */
};

struct px_msg {
	enum px_msg_type type;
	uint32_t from, to;    /* replicas: a message to another incarnation is never delivered */
	uint32_t fingerprint; /* the caller's, of a chosen entry (standing_fingerprint); 0 = unknown */
	uint64_t ballot;      /* in which the candidate or leader acts, or would act after its inquiry */
	uint64_t committed;   /* the sender's */

	/* The verdict of an answer: INQUIRED, which has nothing else, PROMISE or ACCEPTED. */
	bool ok;           /* granted or refused */
	bool healthy;      /* it is refused because a leader lives */
	uint64_t promised; /* the highest ballot that the sender has promised */

	/* The entries of a PROMISE or an ACCEPT. */
	uint64_t first, last;           /* the message has every entry that the sender has accepted in these slots */
	const uint64_t *ballots;        /* as received: ballots[i] is that of slot first + i; 0 = it has no entry */
	const struct px_config *config; /* NULL, or the entry of slot `last`: a configuration ends a message */

	union { /* by type.  The largest is the first, so that an initializer zeroes all */
		struct px_promise promise;
		struct px_inquire inquire;
		struct px_prepare prepare;
		struct px_accept accept;
		struct px_accepted accepted;
		struct px_release release;
	};
};

enum px_action_type {
	PX_DO_PERSIST_PROMISE = 1, /* log "promised ballot"; the token is durable with it */
	/*
	 * log entries first..last under ballot: those of the ACCEPT being handled, or, on a leader or candidate, what
	 * was proposed or staged for these slots.  A record of an entry is also a promise of its ballot
	 */
	PX_DO_PERSIST_ENTRIES,
	/*
	 * msg, once token is durable.  For PROMISE and ACCEPT the caller adds the entries first..last from its log as
	 * it is now; it may cut a PROMISE short (lower last) and an ACCEPT into several messages, and must do so behind
	 * a configuration
	 */
	PX_DO_SEND,
	PX_DO_STAGE, /* keep, for slot first, the entry of the PROMISE being handled, in place of anything staged */
	PX_DO_STAGE_NOOP, /* keep a new no-op for slot first, in place of anything staged */
	/*
	 * entries first..last of the PROMISE being handled are chosen: log them under their ballots (this is a persist,
	 * with token); a CHOSEN follows
	 */
	PX_DO_LEARN,
	PX_DO_CHOSEN, /* slots up to `last` are chosen (their own records need not be durable here) */
	/*
	 * this replica follows `replica` (0: nobody) in `ballot`; whatever was proposed or staged for slots above
	 * `last` (committed, at this point of the step) is in doubt
	 */
	PX_DO_FOLLOW,
	/*
	 * phase 1 is complete, in `ballot`; new proposals are accepted from now on, behind the inherited slots, which
	 * end at `last` and were logged in this or earlier steps
	 */
	PX_DO_LEAD,
	/* everything inherited and a no-op of this ballot are chosen: reads may be served (under the lease) */
	PX_DO_READY,
	PX_DO_SNAPSHOT, /* leader or candidate: `replica` needs a snapshot from us; follower: we need one from it */
	PX_DO_CONFIG,   /* *config is chosen and governs from now on */
};

struct px_action {
	enum px_action_type type;
	uint64_t ballot, first, last, token;
	uint32_t replica;
	const struct px_config *config;
	struct px_msg msg;
};

struct px_actions {
	size_t n; /* <= PX_ACTIONS_MAX, which no step exceeds */
	struct px_action v[PX_ACTIONS_MAX];
};

/* What a leader knows of a member, or a candidate of a voter. */
struct px_progress {
	uint32_t replica;
	uint64_t match, next;               /* leader: accepted up to; next slot to send */
	uint64_t committed, committed_sent; /* as it reported last; as we sent last */
	/* changes when the member restarts: it has then forgotten what was not synced, and what is chosen */
	uint64_t restart_id;
	uint64_t heard, sent;      /* times of the last answer and the last message */
	uint64_t awaited_since_us; /* since when we have been waiting for its answer */
	uint64_t rewound;          /* when a gap last made us go back to match + 1 */
	bool probing;              /* an answer is overdue: until it comes, we only probe for its match */
	bool covers;               /* leader: its grants cover this group */
	bool snapshot;             /* waits for a snapshot to be installed */
	uint64_t snapshot_at;      /* when that was last asked for */
	/* phase 1 (answered and ok: the inquiry too) */
	bool answered, ok, forgetful;
	bool held_back;     /* has more pages, beyond our window */
	uint64_t upto, top; /* promise pages are complete up to; highest slot accepted there */
	uint64_t unknown_first, unknown_last;
};

struct px {
	uint32_t self;
	uint8_t role;
	const struct px_options *options;
	const struct px_leases *leases;

	/* acceptor */
	uint64_t promised;
	uint64_t match; /* accepted in `promised`, or chosen, without a gap up to here */
	uint64_t base;  /* first slot whose entry is still in the log */
	uint64_t committed;
	uint64_t top; /* highest slot accepted in any ballot */
	uint64_t unknown_first, unknown_last;
	uint64_t token, durable; /* last token given; last one known durable */
	uint64_t silent_until;   /* a restarted acceptor grants nothing before: it may have forgotten a lease */
	uint64_t covered;        /* the ballot that its leader's heartbeats cover; 0 = none */
	uint64_t honoured_until; /* a lease that was granted before the group was uncovered holds until then */
	uint32_t leader;         /* who leads in `promised`, as far as known; 0 = unknown */
	uint64_t leader_seen;    /* when it was last heard of */
	uint64_t restart_id;     /* a number that differs after each restart */
	bool greeted;            /* the leader knows `restart_id`, or knew no former one */
	uint64_t released;       /* the last ballot whose leader gave up its lease; it never gets another one */
	uint32_t heir;           /* the target of that release; 0 = none */
	uint32_t told;           /* the leader named by the last FOLLOW */
	uint64_t told_ballot;
	/*
	 * The log is an older copy, which may lack votes.  Our promise then counts only together with those of all
	 * other members.  It ends when we have logged all that a leader had, or lead.  Those records may not be durable
	 * yet, but every later promise waits for them.
	 */
	bool forgetful;
	uint64_t catch_up_to; /* forgetful: where the log of the leader of `promised` ended; 0 = not known yet */

	/* configurations: config[0] governs; config[1], if nconfig is 2, is accepted and not chosen */
	uint32_t nconfig;
	struct px_config config[2];

	/* proposer */
	enum px_state state;
	uint64_t ballot; /* of the attempt or the leadership */
	uint64_t round_seen;
	uint64_t since;         /* when this state began, or last made progress */
	uint64_t asked;         /* when the peers were last asked */
	uint64_t wait;          /* jittered election timeout now in force */
	uint64_t defer_us;      /* set by the caller: a follower waits so much longer, to let the others go first */
	bool held;              /* set by the caller: no campaign begins, although px_is_due */
	uint32_t tries;         /* attempts that led to no leader, since one was heard of */
	uint64_t random;        /* as last given by the caller */
	uint64_t vouched;       /* candidate by hand-over: the ballot whose leader released it */
	uint64_t promise_token; /* makes the candidate's own promise durable */
	uint64_t next_slot;     /* leader: next slot to propose (match + 1, unless a configuration waits) */
	uint64_t ready_slot;    /* leader: the no-op that ends recovery */
	bool ready, draining;
	uint32_t handoff;
	uint64_t quorum_seen; /* when it began to lead, or to change members; it has lease_us to get a lease */
	bool crashed;         /* as in px_start */
	uint64_t resign_us;   /* after a crash: the pause before the RELEASE is repeated; 0 = none was sent */
	uint32_t successor;   /* selects the target of that RELEASE */
	bool more;            /* a step stopped at PX_ACTIONS_MAX: go on in the next */
	uint32_t npeers;      /* members of all configurations that matter, self included */
	struct px_progress peer[2 * PX_MEMBERS_MAX];
	/* slots match + 1 ..: best ballot seen in phase 1; up to match: token of its record */
	uint64_t ring[PX_WINDOW];
};

/*
 * What recovery or creation knows.  A group that is new everywhere starts with its first leader assigned: `promised` is
 * that leader's ballot on every member, and lead is true on the leader alone, once: never after a restart.
 */
struct px_start {
	uint32_t self;
	uint8_t role;
	uint64_t promised, committed, base, top;
	uint64_t unknown_first, unknown_last; /* first > last: none; base <= first, last <= top */
	uint64_t silent_until;
	bool crashed;     /* the former process ended without releasing its leases; if it led, px does that for it */
	uint32_t nconfig; /* the last configuration in log or snapshot; if it is above committed it is config[1], and */
	struct px_config config[2]; /* config[0] the one before it, even if that is above committed too */
	/* an entry above config[1], of its ballot or a higher one, is in the log: so it is chosen */
	bool config_passed;
	bool lead;
	bool held; /* as in struct px */
};

/* May emit CHOSEN and CONFIG: a configuration in the log proves that everything before it is chosen. */
void px_init(struct px *px, const struct px_options *options, const struct px_leases *leases,
             const struct px_start *start, uint64_t now, struct px_actions *out);

/* Every step clears *out first.  random is any 64 bits, used for jitter only. */
void px_message(struct px *px, const struct px_msg *msg, uint64_t now, uint64_t random, struct px_actions *out);
/* every 20-100 ms while px_wants_tick */
void px_tick(struct px *px, uint64_t now, uint64_t random, struct px_actions *out);
bool px_wants_tick(const struct px *px, uint64_t now); /* false: an idle leader, or a follower of a healthy leader */
void px_persisted(struct px *px, uint64_t token, uint64_t now, struct px_actions *out);

/* For a caller that lets many groups take turns (px.held). */
bool px_is_due(const struct px *px, uint64_t now); /* a tick would begin a campaign */
uint32_t px_heir(const struct px *px); /* who should lead next: the last leader, or the one that it has named */
/* The storage replica that `pick` selects among the members other than `but`; 0: there is none. */
uint32_t px_other(const struct px *px, uint32_t but, uint32_t pick);
uint64_t px_slack_us(const struct px *px, uint64_t now); /* how late answers may be, because nodes are slow */

enum px_verdict {
	PX_OK,
	PX_NOT_LEADER,  /* or recovery is not complete, or it is handing off */
	PX_WINDOW_FULL, /* PX_WINDOW slots are in flight */
	PX_BARRIER,     /* a configuration is in flight: nothing may pass it */
};

/*
 * Propose one entry (config: its configuration, with slot still 0, or NULL).  On PX_OK, *slot is its slot, and the
 * actions ask for its record (that of a configuration follows in a later step, when all before it is chosen); messages
 * follow at px_flush.  A configuration is refused (PX_BARRIER) before an entry of the present ballot is chosen; once it
 * is chosen, px proposes a no-op behind it.
 */
enum px_verdict px_propose(struct px *px, const struct px_config *config, uint64_t now, uint64_t *slot,
                           struct px_actions *out);
/* send what members lack: entries, and what is chosen */
void px_flush(struct px *px, uint64_t now, struct px_actions *out);
bool px_wants_flush(const struct px *px);

/* Leader: stop proposing, and once everything is chosen release the lease, asking `target` (0: best member) to lead. */
void px_handoff(struct px *px, uint32_t target, uint64_t now, struct px_actions *out);

/* Stop leading or campaigning at once, without a message. */
void px_abstain(struct px *px, uint64_t now, struct px_actions *out);

/* For a replica that neither leads nor campaigns; see px.forgetful. */
void px_set_forgetful(struct px *px, bool forgetful);

/* Leases: for a leader, and for the replicas that grant them. */
/* leader, ready, and a quorum's grants stand: check AFTER reading */
bool px_may_serve(const struct px *px, uint64_t now);
/*
 * May we grant the leader of ballot a lease for this group?  Ask again once `covered` is no longer that ballot: every
 * change of `promised` clears it.
 */
bool px_consents(const struct px *px, uint64_t ballot);
/*
 * The leader's heartbeats cover this group in that ballot; 0: no longer.  A lease that was already granted still holds,
 * so heartbeats may arrive late or out of order.
 */
void px_covered(struct px *px, uint64_t ballot, uint64_t now);
/* leader: do that member's grants cover this group? */
void px_member_covers(struct px *px, uint32_t replica, bool covers);
bool px_lease_stands(const struct px *px, uint64_t now); /* this acceptor's grant to its leader has not run out */

/* What happens to the log. */
void px_trimmed(struct px *px, uint64_t base);  /* entries below base are gone */
void px_extended(struct px *px, uint64_t base); /* the log has the chosen entries from base on again */

/* The entries that this replica has accepted, up to slot, have proved to be the chosen ones.  It must not lead. */
void px_proved(struct px *px, uint64_t slot, struct px_actions *out);
/*
 * The caller has logged the chosen entry of the slot after `committed`, which it has from another replica.  config:
 * that entry, if it is a configuration; else NULL.  Returns the token of the record.  The replica must not lead.
 */
uint64_t px_learned(struct px *px, const struct px_config *config, struct px_actions *out);

/* A snapshot of everything up to slot is durable; its log entries are gone. */
void px_installed(struct px *px, uint64_t slot, const struct px_config *config, uint64_t now, struct px_actions *out);

/* The snapshot that PX_DO_SNAPSHOT has asked for cannot begin yet: ask again at the next tick. */
void px_snapshot_deferred(struct px *px, uint32_t replica);

/* The slot of the configuration that governs `slot`, and that configuration (valid until the next step). */
uint64_t px_governing(const struct px *px, uint64_t slot, const struct px_config **config);
bool px_is_member(const struct px_config *c, uint32_t replica);
void px_check(const struct px *px); /* asserts the invariants */

#endif
