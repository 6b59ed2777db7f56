/*
 * samples: what a process counts, read from its metrics, and what its counters have gained since one looked last.
 * Does not: ask anybody, read a clock.
 */
#ifndef DDB_SAMPLES_H
#define DDB_SAMPLES_H

#include "base/bytes.h"

struct sample {                                          /* a line, as ddb_requests_total{op="PutItem",status="2xx"} 5 */
	struct bytes name, labels;                       /* views; labels without the braces */
	double value;
};

/* Take the next sample off *text, passing over comments.  False: there is none. */
bool samples_next(struct bytes *text, struct sample *s);
struct bytes samples_label(const struct sample *s, const char *label);       /* its value; empty: it has no such label */
double samples_value(struct bytes text, const char *name);                   /* of the first sample of this name without labels, or 0 */

/* --- counters */

struct samples;                                          /* the values of this look and of the one before */

struct samples *samples_new(void);
void samples_free(struct samples *h);
/* What a counter has gained from one value to a later one.  If that is lower, its process was started anew, and has counted all of it since. */
double samples_between(double then, double now);
void samples_turn(struct samples *h);                    /* a new look begins */
/*
 * What a counter of a process has gained since the last look.  0 if the process did not answer then; all of it if the process has been started
 * anew, or has not had this counter.  Call it once a look for each sample.
 */
double samples_gain(struct samples *h, const char *process, const struct sample *s);

/* --- times */

#define SAMPLES_STEPS 48

struct samples_times {                                   /* step[i]: less than 2^i microseconds, and not less than half of that */
	double step[SAMPLES_STEPS];
	double last;                                     /* value of the histogram that is being read */
	long highest;                                    /* its last step */
};

/* s: the next `_bucket` of a histogram in seconds, in the order in which metrics has them.  Several histograms add up. */
void samples_times_add(struct samples_times *t, const struct sample *s);
/* Add to sum what was observed between the two.  NULL: then there was nothing. */
void samples_times_between(struct samples_times *sum, const struct samples_times *then, const struct samples_times *now);
/* The time that share q (0..1) of those in now, and not yet in before, did not exceed, in milliseconds; 0: there are none.  before: or NULL */
double samples_times_at(const struct samples_times *now, const struct samples_times *before, double q);

#endif
