/*
 * metrics_parse: parses Prometheus' text format, and computes the increase of counters and the quantiles of histograms
 * between two scrapes.
 * Does not: do I/O, read a clock.
 */
#ifndef COMMON_PROTO_METRICS_PARSE_H
#define COMMON_PROTO_METRICS_PARSE_H

#include "base/bytes.h"

struct metrics_parse_sample {      /* a line, as ddb_requests_total{op="PutItem",status="2xx"} 5 */
	struct bytes name, labels; /* views; labels without the braces */
	double value;
};

/* Take the next sample off *text, passing over comments.  False: there is none. */
bool metrics_parse_next(struct bytes *text, struct metrics_parse_sample *s);
/* The value of a label; empty if the sample does not have it. */
struct bytes metrics_parse_label(const struct metrics_parse_sample *s, const char *label);
char *metrics_parse_label_text(const struct metrics_parse_sample *s, const char *label); /* unescaped; to be freed */
/* The value of the first sample with this name and no labels; 0 if there is none. */
double metrics_parse_value(struct bytes text, const char *name);

/* --- counters */

struct metrics_parse_counters; /* the values of this scrape and of the previous one */

struct metrics_parse_counters *metrics_parse_new(void);
void metrics_parse_free(struct metrics_parse_counters *h);
/* The increase of a counter.  If it has decreased, its process was restarted, and the whole new value counts. */
double metrics_parse_between(double then, double now);
void metrics_parse_next_scrape(struct metrics_parse_counters *h); /* a new scrape begins */
/*
 * The increase of a process's counter since the previous scrape.  0 if the process did not answer then; the whole value
 * if the process was restarted, or the counter is new.  Call it once for each sample of a scrape.
 */
double metrics_parse_increase(struct metrics_parse_counters *h, const char *process,
                              const struct metrics_parse_sample *s);

/* --- histograms */

#define METRICS_PARSE_STEPS 48

struct metrics_parse_times { /* step[i] counts the times from 2^(i-1) to below 2^i microseconds */
	double step[METRICS_PARSE_STEPS];
	double last;  /* the cumulative count so far, of the histogram that is being read */
	long highest; /* its last step */
};

/* Add s, the next `_bucket` line of a histogram in seconds, in the order of the text.  Several histograms add up. */
void metrics_parse_times_add(struct metrics_parse_times *t, const struct metrics_parse_sample *s);
/* Add to sum what was observed between then and now.  then may be NULL. */
void metrics_parse_times_between(struct metrics_parse_times *sum, const struct metrics_parse_times *then,
                                 const struct metrics_parse_times *now);
/*
 * The quantile q (0..1) of the times observed between before and now, in milliseconds; 0 if there are none.  before may
 * be NULL.
 */
double metrics_parse_times_at(const struct metrics_parse_times *now, const struct metrics_parse_times *before,
                              double q);

#endif
