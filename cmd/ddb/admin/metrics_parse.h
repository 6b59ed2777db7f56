/*
 * metrics_parse: what a process counts, read from its metrics, and what its counters have gained since one looked last.
 * Does not: ask anybody, read a clock.
 */
#ifndef DDB_ADMIN_METRICS_PARSE_H
#define DDB_ADMIN_METRICS_PARSE_H

#include "base/bytes.h"

struct sample {                    /* a line, as ddb_requests_total{op="PutItem",status="2xx"} 5 */
	struct bytes name, labels; /* views; labels without the braces */
	double value;
};

/* Take the next sample off *text, passing over comments.  False: there is none. */
bool metrics_parse_next(struct bytes *text, struct sample *s);
/* its value; empty: it has no such label */
struct bytes metrics_parse_label(const struct sample *s, const char *label);
/* of the first sample of this name without labels, or 0 */
double metrics_parse_value(struct bytes text, const char *name);

/* --- counters */

struct metrics_parsed; /* the values of this look and of the one before */

struct metrics_parsed *metrics_parse_new(void);
void metrics_parse_free(struct metrics_parsed *h);
/*
 * What a counter has gained from one value to a later one.  If that is lower, its process was started anew, and has
 * counted all of it since.
 */
double metrics_parse_between(double then, double now);
void metrics_parse_turn(struct metrics_parsed *h); /* a new look begins */
/*
 * What a counter of a process has gained since the last look.  0 if the process did not answer then; all of it if the
 * process has been started anew, or has not had this counter.  Call it once a look for each sample.
 */
double metrics_parse_gain(struct metrics_parsed *h, const char *process, const struct sample *s);

/* --- times */

#define METRICS_PARSE_STEPS 48

struct metrics_parse_times { /* step[i]: less than 2^i microseconds, and not less than half of that */
	double step[METRICS_PARSE_STEPS];
	double last;  /* value of the histogram that is being read */
	long highest; /* its last step */
};

/*
 * s: the next `_bucket` of a histogram in seconds, in the order in which metrics has them.  Several histograms add up.
 */
void metrics_parse_times_add(struct metrics_parse_times *t, const struct sample *s);
/* Add to sum what was observed between the two.  NULL: then there was nothing. */
void metrics_parse_times_between(struct metrics_parse_times *sum, const struct metrics_parse_times *then,
                                 const struct metrics_parse_times *now);
/*
 * The time that share q (0..1) of those in now, and not yet in before, did not exceed, in milliseconds; 0: there are
 * none.  before: or NULL
 */
double metrics_parse_times_at(const struct metrics_parse_times *now, const struct metrics_parse_times *before,
                              double q);

#endif
