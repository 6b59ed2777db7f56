/*
 * net_core: what the parts of net share.  Private to them.
 *   net.c          the process's net: lists, timers, flushing, serving, metrics; everything that net.h exports
 *   net_link.c     one connection, accepted or dialled: greeting, dispatch of frames
 *   net_way.c      one peer that is dialled: which of its instances is used, and by which way
 *   net_call.c     its outstanding requests
 *   net_silence.c  pings, and which connections are silent
 *   net_host.c     one host that is dialled: measures the link to it
 *   net_inquiry.c  finds out whether a process runs, also for others
 *   net_carrier.c  finds the node for a detour
 *   net_detour.c   carries one connection on another
 *   net_report.c   the state of each link, and its metrics
 */
#ifndef COMMON_NET_NET_CORE_H
#define COMMON_NET_NET_CORE_H

#include "net/net.h"
#include "net/net_addr.h"
#include "net/net_ids.h"
#include "net/net_knock.h"
#include "net/net_name.h"
#include "net/net_path.h"
#include "net/net_port.h"
#include "net/net_report.h"
#include "net/net_stream.h"
#include "net/net_timer.h"

#define NET_GREETING_MS 5000      /* for the first frame of a connection */
#define NET_GREETING_GRACE_MS 100 /* before a connection without one gives way to a newer one */
#define NET_GREETING_BYTES_MAX 4096
#define NET_RETRY_MS_MIN 10
#define NET_RETRY_MS_MAX 1000
#define NET_EAGER_MS 1            /* between attempts to reach a process that starts beside this one */
#define NET_EAGER_RETRY_MS_MAX 80 /* until its retry_ms has passed this */
#define NET_ELSEWHERE_MS 100      /* before an instance that was a standby is asked again */
#define NET_TRIAL_MS 300          /* after so long without a welcome, the next way is tried as well */
#define NET_DETOUR_STEP_MS 2000   /* a detour that makes no progress for so long may be dialled again */
#define NET_TICK_MS 180           /* of net_silence */
#define NET_LATE_MS 100           /* a timer that is so late shows that this process was not scheduled */
#define NET_REFUSED_KNOCKS 15     /* between two handshakes with a process whose siblings refuse for it */
#define NET_WITNESSES_MAX 3

#define NET_SAID_MAX 64     /* refusals that are remembered, so that each is logged once */
#define NET_SAID_MS 3600000 /* and again after this time */
#define NET_FROM_MAX 64     /* "[IPv6]:PORT" */

#define NET_OF(p, type, member) ((type *)((char *)(p) - offsetof(type, member)))

enum net_state { NET_GREETING, NET_OPEN, NET_REFUSED, NET_LEFT };

enum net_way { NET_DIRECT, NET_DETOURED };

/* It lives as long as it has instances. */
struct net_host {
	char *name; /* their addresses without the port */
	bool is_own;
	struct net_path path;
	LIST_HEAD(, net_instance) instances;
	size_t instances_n;
	struct net_survey {
		const struct net_instance *at; /* NULL: none is under way */
		struct net_knock *large, *small;
		bool overtaken;
		unsigned seconds; /* since it began, or since the last one ended */
	} survey;
	LIST_ENTRY(net_host) link;
};

/* One process of a peer. */
struct net_instance {
	struct net_addr addr;
	struct net_peer *peer;
	size_t rank; /* its index in the peer */
	struct net_host *host;
	LIST_ENTRY(net_instance) host_link;
	bool has_shaken;    /* false: its next handshake is free */
	unsigned redials;   /* connections that were dialled beside a stalled one, since the last welcome */
	uint64_t failed_ms; /* since when its last direct connection does not work */
	uint64_t ask_at_ms; /* when a carrier may be sought; 0: the direct way has not failed */
	unsigned asks;      /* for a carrier, since the last welcome */
	size_t turns;       /* counts through the nodes, from the carrier of its path on */
	bool lacks_witness; /* nobody could be asked */
	bool hangs;         /* it has been silent, or late with a welcome, and has not spoken or refused since */
	uint64_t left_ms;   /* of the last net_elsewhere */
	uint64_t doubted_until_ms;
	unsigned knocks_left;    /* of NET_REFUSED_KNOCKS */
	struct net_knock *knock; /* the last of those, or NULL */
	/* of net_report: */
	bool refuses;                /* that is how the direct way has last failed */
	enum net_report_state state; /* at the last sample */
	unsigned state_s;
};

/*
 * A dialled connection is a trial until it is welcomed.  Then it is the peer's current one, or a spare: one that is
 * kept for its outstanding requests, and for a while in case it is wanted again.
 */
struct net_conn {
	struct net_stream stream; /* must be the first field */
	struct net *net;
	uint64_t id;           /* 0: not in the table any more */
	struct net_peer *peer; /* dialled; NULL: accepted */
	void (*handler)(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);
	void *arg;
	enum net_state state;
	enum net_role role;
	uint32_t incarnation;
	uint16_t version;
	uint32_t number;             /* of a node, from its certificate */
	char name[NET_NAME_MAX + 1]; /* of the other side, for logs */
	char from[NET_FROM_MAX];     /* accepted over tls: its address, for logs */
	struct net_timer greeting;
	uint64_t greeting_ms;     /* when that is due */
	unsigned greeting_rounds; /* how often it was */
	uint64_t accepted_ms;     /* while it is in net.strangers; else 0 */
	TAILQ_ENTRY(net_conn) stranger_link;
	struct net_port *unsorted; /* accepted there, and it may be for a sibling; else NULL */
	struct net_timer sorting;  /* set while that sibling takes no more */
	uint64_t read;             /* accepted: the highest request id that was read */
	uint64_t frame_rid;        /* of the frame under construction */
	unsigned frame_type;
	bool frame_lazy;            /* the frame may be batched with later ones */
	unsigned gathered;          /* lazy frames since the last flush */
	struct net_timer gathering; /* set while there are some */
	bool dirty;                 /* in net.dirty */
	TAILQ_ENTRY(net_conn) dirty_link;
	struct net_detour *detour; /* owned.  Dialled: the one that it takes; accepted: the one that it carries */
	/* dialled: */
	struct net_instance *instance;
	LIST_ENTRY(net_conn) peer_link;
	size_t calls;         /* outstanding */
	bool said;            /* it was logged; a spare is taken again in each round of standbys */
	unsigned spare_ticks; /* since it was last current, or had requests */
	uint64_t waits_ms;    /* a trial: when it last made progress; else when it was last pinged */
	/* of net_silence: */
	uint64_t ended_seen;  /* stream.ended when bytes last came */
	uint64_t mute_ms;     /* accepted: since when it receives, and has sent nothing */
	uint64_t received_ms; /* accepted over tls: when bytes last came */
	unsigned quiet_ticks; /* since bytes last came */
	unsigned ping_ticks;  /* since the ping; 0: none is unanswered */
	bool silent;
	bool has_only_pings; /* nothing else can be on its way */
	/* of net_host: */
	uint32_t packets_sent, packets_lost; /* at the last sample */
	bool packets_known;                  /* there has been one since it was opened, or last silent */
};

struct net_call {
	struct net_timer timer;
	struct net_conn *conn; /* NULL once it ended */
	uint64_t rid;
	bool repeatable;
	uint64_t end; /* stream offset behind its frame */
	void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body);
	void *arg;
	enum net_outcome outcome;
	TAILQ_ENTRY(net_call) link; /* in net.ended */
};

struct net_peer {
	struct net *net;
	struct net_instance **instances; /* owned */
	size_t instances_n;
	size_t tried;           /* the instance of the current connection, or of the last attempt */
	enum net_role expected; /* 0: any */
	enum net_choice choice;
	bool follows;   /* see net_readdress */
	bool watched;   /* for silence */
	bool auxiliary; /* net has dialled it for its own use: it gets no detour, report or line in the log */
	struct net_detour *carries; /* it was dialled to carry this detour; else NULL */
	const char *reported_as;    /* these two as in net_report_as */
	bool may_end;
	void (*up)(void *arg, bool up);
	void *arg;
	LIST_HEAD(, net_conn) conns; /* all of them */
	struct net_conn *conn;       /* the current one; NULL: the peer is down */
	struct net_conn *awaited;    /* the trial whose failure leads to the next attempt */
	bool spare_answers;          /* the answer that is being delivered came on a spare connection */
	bool said;                   /* it was logged as unreachable */
	bool said_refusal;           /* and a refusal was logged since it was last connected */
	bool foreign;                /* see net_is_foreign */
	bool dead;                   /* in net.dead */
	uint64_t up_ms;              /* when the current connection became that */
	uint64_t returned_ms;        /* when a better instance last replaced one that worked */
	unsigned relapses;           /* how often in a row such an instance was soon left again */
	uint64_t stays_until_ms;     /* it does not return to a better instance before */
	size_t probes;               /* counts through the better instances */
	uint64_t doubted_ms;         /* when net_doubt last had the other instances dialled */
	unsigned retry_ms;
	struct net_timer retry;    /* for the next attempt; while it is up, for the next probe of a better way */
	struct net_ids calls;      /* struct net_call, by request id */
	uint64_t gathers_until_ms; /* lazy requests before then are batched */
	uint64_t deadline_ms;      /* of the request under construction */
	struct net_call *building;
	LIST_ENTRY(net_peer) link;
};

struct net_server {
	struct net *net;
	struct net_addr addr;
	struct net_port *port;
	struct net_timer seeking; /* set until it has the listening socket */
	unsigned seeks;
	uv_poll_t poll;
	bool polling;
	struct net_timer pause; /* after running out of descriptors */
	void (*handler)(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body);
	void *arg;
	LIST_ENTRY(net_server) link;
};

struct net {
	uv_loop_t *loop;
	struct net_identity id;
	char name[NET_NAME_MAX + 1];
	struct tls_ctx *tls; /* NULL until an address needs it */
	const char *(*judge)(void *arg, const struct net_claim *claim, uint32_t *number);
	void *judge_arg;
	struct net_name *names;
	struct net_said {
		uint64_t hash, until_ms;
	} said[NET_SAID_MAX];
	bool trace, freeing;
	uint64_t random;
	uv_prepare_t prepare;
	uv_timer_t timer;
	bool ticking;
	uv_timer_t eager;    /* see on_eager */
	uv_timer_t watch;    /* of net_silence */
	uint64_t watch_ms;   /* when that is due */
	unsigned late_ticks; /* of it, in a row */
	uv_timer_t sample;   /* of net_host */
	size_t handles;      /* not closed yet */
	struct net_detours {
		char **addrs; /* owned; as in net_set_detours */
		size_t addrs_n, nodes_n;
		size_t first; /* the node that is asked first, modulo nodes_n */
	} detours;
	struct net_witness {
		struct net_peer *peer;
		uint64_t dialled_ms;
	} witnesses[NET_WITNESSES_MAX];
	uint64_t sought_ms; /* when a carrier last was */
	LIST_HEAD(, net_host) hosts;
	LIST_HEAD(, net_inquiry) inquiries;
	struct wait_budget handshake_time;
	struct net_timer handshakes_due; /* set while some strangers are put off */
	struct net_wheel wheel;
	struct net_ids conns; /* struct net_conn, by connection id */
	TAILQ_HEAD(, net_conn) dirty;
	TAILQ_HEAD(, net_conn) strangers; /* accepted, and not welcomed; the oldest first */
	size_t strangers_n, strangers_max;
	TAILQ_HEAD(, net_call) ended;
	LIST_HEAD(, net_peer) peers, dead; /* dead: freed at the end of the turn */
	LIST_HEAD(, net_server) servers;
	void (*metrics)(void *arg, struct buf *out, struct process_state *state);
	void *metrics_arg;
	void (*common_metrics)(void *arg, struct buf *out, struct process_state *state);
	void *common_metrics_arg;
	struct net_stream_totals totals;
	size_t calls; /* outstanding */
	uint64_t accepted, bad, lost, unsent, late, oversized, overflows, refused, silences;
	uint64_t handshakes_dialled, handshakes_accepted, handshakes_put_off, knocks;
};

/* net.c */
uint64_t net_random(struct net *n); /* for jitter alone */
void net_handle_closed(struct net *n);

/* Is this refusal to be logged?  A peer that is refused tries again every second. */
bool net_is_news(struct net *n, struct bytes who, const char *why);
bool net_can_use(struct net *n, const struct net_addr *a); /* false after logging which certificate is missing */

/*
 * Make the closing of this socket a reset.  The kernel then drops what it has not delivered.  Otherwise a request that
 * was given up could arrive when the link is mended, long after its repetition by another way.
 */
void net_reset_at_close(int fd);

/* net_link.c */
struct net_conn *net_link_accepted(struct net *n, int fd, const struct net_addr *at);
/* Close connections without a greeting, if there are too many.  False: none may be closed yet. */
bool net_link_make_room(struct net *n);
bool net_link_has_budget(struct net *n); /* for one more handshake, and none waits for it */
/* detour: NULL, or the one that fd leads to; takes ownership */
struct net_conn *net_link_dialled(struct net_peer *p, int fd, struct net_instance *to, struct net_detour *detour);
struct net_conn *net_link_find(struct net *n, uint64_t id);
void net_link_break(struct net_conn *c, int error, const char *why);
struct buf *net_link_begin(struct net_conn *c, uint64_t rid, unsigned type);
bool net_link_end(struct net_conn *c);
void net_link_flush(struct net_conn *c);
void net_link_judge(struct net_conn *c); /* break an open connection if it is no longer admitted */
void net_link_leave(struct net_conn *c); /* tell the client which requests were read, and read no more */

/* net_way.c */
struct net_peer *net_way_new(struct net *n, const struct net_service *s);
/* As net_dial, for a node that is to be a carrier or a witness. */
struct net_peer *net_way_auxiliary(struct net *n, const char *node, void (*up)(void *arg, bool up), void *arg);
void net_way_free(struct net_peer *p); /* frees it at the end of the turn */
void net_way_bury(struct net_peer *p); /* frees it now */
void net_way_readdress(struct net_peer *p, char *const *addrs, size_t n);
void net_way_elsewhere(struct net_peer *p);
void net_way_doubt(struct net_peer *p);
void net_way_offer(struct net_conn *c); /* it was welcomed, or is no longer silent */
void net_way_silent(struct net_conn *c);
void net_way_broken(struct net_conn *c, const char *why);
struct net_conn *net_way_working(const struct net_instance *to, enum net_way way); /* open, and not silent; or NULL */
void net_way_review(struct net_peer *p);                                           /* look for a better way soon */
/* The next four follow a question of asked_ms, whose answer is that the process runs.  They run no callback. */
void net_way_blame(struct net_instance *to, uint64_t asked_ms);   /* a silence is thus the link's fault */
void net_way_reached(struct net_instance *to, uint64_t asked_ms); /* dial it again, if that would help */
bool net_way_detour(struct net_instance *to, const char *node, uint64_t asked_ms); /* the same through this node */
bool net_way_bypass(struct net_instance *to, const char *node, uint64_t asked_ms); /* even if the direct way works */

/* net_host.c */
void net_host_add(struct net *n, struct net_instance *to); /* sets to->host */
void net_host_remove(struct net_instance *to);
struct net_host *net_host_find(const struct net *n, const char *addr); /* NULL if nothing is dialled there */
void net_host_start(struct net *n);                                    /* there is something to do each second */

/* net_inquiry.c */
void net_inquiry_begin(const struct net_instance *to); /* net_way_reached follows if it runs */
void net_inquiry_asked(struct net_conn *c, struct bytes body);
void net_inquiry_expire(struct net *n, uint64_t now_ms);

/* net_carrier.c */
bool net_carrier_seek(struct net_instance *to); /* false if no answer is to be expected */
void net_carrier_answered(struct net_conn *c, struct bytes body);
void net_carrier_expire(struct net *n, uint64_t now_ms);

/* net_silence.c */
void net_silence_start(struct net *n);         /* a watched connection has opened, or has got a request */
void net_silence_received(struct net_conn *c); /* bytes have come */
void net_silence_pong(struct net_conn *c);
bool net_silence_is_lively(const struct net_conn *c); /* bytes have come within the time that a ping may take */

/* net_detour.c */
void net_detour_set(struct net *n, char *const *addrs, size_t addrs_n, size_t nodes_n);
const char *net_detour_listed(const struct net *n, struct bytes addr); /* the same address in that list, or NULL */
/* A detour through the node, and in *fd the socket that leads into it.  NULL if the system has no socket. */
struct net_detour *net_detour_dial(struct net *n, const char *to, const char *node, int *fd);
const char *net_detour_carrier(const struct net_detour *d); /* that node */
uint64_t net_detour_carried_ms(const struct net_detour *d); /* when it took the detour on; 0: not yet */
/* The detoured connection to addr whose way this process would offer to the asker; NULL if it would dial directly. */
const struct net_conn *net_detour_onward(const struct net_conn *asker, const char *addr);
/* A frame for the detour that c carries, or is to carry. */
void net_detour_frame(struct net_conn *c, const struct net_frame *f);
void net_detour_free(struct net_detour *d); /* NULL is harmless */

/* net_report.c */
void net_report_sample(struct net_instance *to);               /* once a second */
void net_report_failed(struct net_instance *to, int error);    /* the direct way has; 0: the other side has closed it */
void net_report_faults(const struct net *n, struct buf *list); /* appends a list of process_link */
void net_report_metrics(const struct net *n, struct buf *out);

/* net_call.c */
void net_call_left(struct net_conn *c, uint64_t read); /* its process is ending, and has read the requests up to this */
void net_call_broken(struct net_conn *c);
void net_call_silent(struct net_conn *c); /* end the repeatable requests */
void net_call_answered(struct net_conn *c, const struct net_frame *f);
struct buf *net_call_begin(struct net_peer *p, unsigned type, uint64_t deadline_ms,
                           void (*done)(void *arg, enum net_outcome outcome, unsigned type, struct bytes body),
                           void *arg);
void net_call_end(struct net_peer *p);
void net_call_deliver(struct net *n); /* call done for the requests that have ended */

#endif
