/*
 * trouble: reports a problem that only one host can see, such as a finding of ddb-scrub in its home.
 * A process of that host sends it to the active autoadmin repeatedly while it lasts, and once when it is over.
 * Autoadmin turns it into events, and shows it in its status and metrics.  Autoadmin keeps troubles only in memory;
 * after a failover the next one learns them from the repeated messages.
 */
#ifndef COMMON_CALLS_TROUBLE_H
#define COMMON_CALLS_TROUBLE_H

#include "base/bytes.h"

struct net_peer;

#define TROUBLE_TELL_MS 1000  /* how often trouble_tell is to be called */
#define TROUBLE_KEPT_MS 30000 /* autoadmin forgets a trouble that is not repeated for so long */
#define TROUBLE_TEXT_MAX 1024
/* A cause whose trouble may end because an operator accepts the loss.  No event then says that anything works again. */
#define TROUBLE_LOSS 31
#define TROUBLE_REPAIRED ".repaired" /* a file with this suffix beside a finding of ddb-scrub ends its trouble */

struct trouble {
	const char *kind; /* "archive", "scrub", "keys", "link" or "router" */
	const char *home;
	const char *process; /* NULL, or its name, if several of the home report this kind */
	const char *source;  /* instead of these two, if all hosts report the same trouble; else NULL */
	uint8_t cause;       /* of the next text, as in msg_trouble */
	/* private; zero at first */
	bool known;          /* autoadmin may know of it */
	bool asking, ending; /* asking: a message is outstanding; ending: it says that the trouble is over */
};

/* text: what is wrong and what to do; NULL: nothing is.  t must live until net_free. */
void trouble_tell(struct trouble *t, struct net_peer *autoadmin, const char *text);

char *trouble_source(const char *home); /* "HOST:HOME"; to be freed */
uint64_t trouble_source_hash(const char *home);
/* The text about open findings of ddb-scrub in a home, or else its failure, to be freed; NULL: there is none. */
char *trouble_of_scrub(const char *home);

#endif
