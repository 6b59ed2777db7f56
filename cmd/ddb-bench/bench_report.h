/* bench_report: prints the results of a run as text or JSON. ddb-bench(1) describes the JSON. */
#ifndef BENCH_BENCH_REPORT_H
#define BENCH_BENCH_REPORT_H

#include "bench_go.h"
#include "bench_sweep.h"

void bench_report_workload(const struct bench_opts *o, struct buf *out); /* "workload b, uniform keys, ..." */

void bench_report_text(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out);
void bench_report_json(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out);

void bench_report_sweep_text(const struct bench_opts *o, const struct bench_target *t, const struct bench_sweep *w,
                             struct buf *out);
void bench_report_sweep_json(const struct bench_opts *o, const struct bench_target *t, const struct bench_sweep *sweep,
                             struct buf *out);

#endif
