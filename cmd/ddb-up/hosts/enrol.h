/*
 * enrol: `ddb init` and `ddb join`, which prepare a home and then become `ddb up`.  Its files share this header.
 * A home has joined if and only if it has a cluster file, which is written last.  So both can be killed and run again.
 * Functions that return an int give 0, or an exit code after logging why.
 */
#ifndef UP_HOSTS_ENROL_H
#define UP_HOSTS_ENROL_H

#include "base/signals.h"
#include "base/wait.h"
#include "hosts/token.h"
#include "proto/msg.h"
#include "up/up.h"

#define ENROL_ZONES 3                       /* for as many replicas */
#define ENROL_SHARED_TIMERS "shared-timers" /* a file in the home: the other hosts have the same timers */

struct enrol {
	/* from the options */
	struct up up;
	const char *home_wanted, *region;
	const char *name, *zone; /* name may be NULL */
	struct endpoint addr;    /* this host with its first port; port 0: not given */
	bool is_init, foreground, no_wait;
	struct join_token token; /* its addresses are those to ask */
	bool has_token;
	struct token_limits limits;
	/* state */
	char *home;
	struct signals signals;
	uint8_t key[CLUSTER_KEY_BYTES]; /* the hash of this host's */
	struct buf printed;             /* the token that `ddb init` has made */
};

/* --- enrol_home.c */

int enrol_home_found(struct enrol *e);                               /* make a new cluster of this one host */
int enrol_home_enter(struct enrol *e, const struct msg_admitted *m); /* store what a host of the cluster has sent */
int enrol_home_check(struct enrol *e, const struct cluster *c);      /* is it the host that the options describe? */
bool enrol_home_is_loopback(const struct endpoint *host); /* as a machine's own name often is, in /etc/hosts */
/* Wait until the name of host is known, and belongs to this machine.  all_free: its ports must be free, too. */
int enrol_home_await_addr(struct enrol *e, const struct endpoint *host, bool all_free);
int enrol_home_check_addr(const struct endpoint *host); /* the same with all_free, for ddb address */

/* --- enrol_ask.c */

#define ENROL_ASK_NOBODY (-1)
/*
 * Ask the hosts of e->token for admission, until one gives it or the time is over, and enter the cluster.  For
 * `ddb init` the result is ENROL_ASK_NOBODY if all have said that they wait for a cluster.
 */
int enrol_ask(struct enrol *e);
/* The limit of a wait: --wait, else none in the foreground, else usual_ms.  Signals end it. */
struct wait enrol_ask_wait(struct enrol *e, uint64_t usual_ms);

/* --- enrol_service.c */

void enrol_service_check(const struct enrol *e, const struct opt_usage *usage); /* exits after a mistake */
void enrol_service_suggest(const struct enrol *e); /* to root, who may have forgotten the option */
int enrol_service_prepare(struct enrol *e); /* the directory and the key file; sets e->home, and becomes its owner */
int enrol_service_check_running(struct enrol *e); /* is the host that runs the one that the options describe? */
int enrol_service_enable(const struct enrol *e);  /* while the host runs */

/* --- enrol_wait.c */

/*
 * After the start: wait until the cluster reaches this host, and then until all data has three replicas, unless that
 * cannot be now.  limit_ms: of --wait, or 0.
 */
int enrol_wait(const char *home, uint64_t limit_ms);

#endif
