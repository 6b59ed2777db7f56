/* bench_report: prints the results of a run as text or JSON. ddb-bench(1) describes the JSON. */
#ifndef DDB_BENCH_BENCH_REPORT_H
#define DDB_BENCH_BENCH_REPORT_H

#include "bench/bench_go.h"

void bench_report_text(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out);
void bench_report_json(const struct bench_opts *o, const struct bench_target *t, const struct bench_stats *s,
                       struct buf *out);

#endif
