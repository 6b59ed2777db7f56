#include "cli/meter.h"

#include "cli/report.h"

#define LEFT_S_MAX (1000 * 3600)

static void put_time_left(struct buf *out, double seconds)
{
	unsigned s = seconds < LEFT_S_MAX ? (unsigned)(seconds + 0.999) : LEFT_S_MAX;

	if (s >= 3600)
		buf_fmt(out, ", %uh %02um left", s / 3600, s / 60 % 60);
	else if (s >= 60)
		buf_fmt(out, ", %um %02us left", s / 60, s % 60);
	else
		buf_fmt(out, ", %us left", s);
}

void meter_put(struct meter *m, uint64_t done, uint64_t total, uint64_t now_ms, struct buf *out)
{
	if (m->first_ms == 0 || done == 0 || done < m->last_done) /* it waits for its turn, or has begun again */
		*m = (struct meter){ .first_ms = now_ms, .first_done = done };
	m->last_done = done;
	report_bytes(out, done);
	if (total == 0 || total < done)
		return;
	buf_str(out, " of ");
	report_bytes(out, total);
	buf_fmt(out, " (%u%%)", (unsigned)(100.0 * (double)done / (double)total));
	if (done > m->first_done && done < total)
		put_time_left(out, (double)(total - done) / (double)(done - m->first_done) *
		                           (double)(now_ms - m->first_ms) / 1000);
}
