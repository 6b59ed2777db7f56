/*
 * trouble: something that is wrong and that only one host can see, as a finding of the scrub in its home.  A process of
 * that host tells the active autoadmin again and again while it lasts, and once when it is over.  Autoadmin makes
 * events of that, and has it in its report and its metrics.  It keeps troubles only in memory: the next active one is
 * told anew.
 *
 * The message is `admin` with the verb "trouble".  Its body has kind, source and text, each behind its length; without
 * a text it is over.
 */
#ifndef COMMON_CLUSTER_TROUBLE_H
#define COMMON_CLUSTER_TROUBLE_H

#include "base/bytes.h"

struct net_peer;

#define TROUBLE_TELL_MS 1000  /* how often trouble_tell is to be called */
#define TROUBLE_KEPT_MS 30000 /* autoadmin forgets a trouble that is not told for so long */
#define TROUBLE_TEXT_MAX 1024

struct trouble {
	const char *kind; /* "archive" or "scrub" */
	const char *home;
	/* private; zero at first */
	bool known;          /* autoadmin may know of it */
	bool asking, ending; /* a message is under way, and it says that the trouble is over */
};

/* text: what is wrong and what to do; NULL: nothing is.  t must live until net_free. */
void trouble_tell(struct trouble *t, struct net_peer *autoadmin, const char *text);

char *trouble_source(const char *home); /* "HOST:HOME"; to be freed */
/* The text about open findings of ddb-scrub in a home, to be freed; NULL: there is none. */
char *trouble_of_scrub(const char *home);

#endif
