#include "failover.h"

bool failover_is_healthy(const struct failover *f, unsigned region)
{
	return f->region[region].checks_due == 0;
}

void failover_checked(struct failover *f, unsigned region, bool good)
{
	struct failover_region *r = &f->region[region];

	if (!good)
		r->checks_due = FAILOVER_CHECKS;
	else if (r->checks_due > 0)
		r->checks_due--;
}

struct failover_request failover_begin(const struct failover *f, uint64_t now, uint64_t deadline)
{
	struct failover_request q = { .deadline = deadline, .attempt_ms = (deadline - now) / 2 };

	for (unsigned r = 0; r < f->n; r++)
		if (failover_is_healthy(f, r))
			q.order[q.n++] = r;
	for (unsigned r = 0; r < f->n; r++)
		if (!failover_is_healthy(f, r))
			q.order[q.n++] = r;
	q.verdict = TALLY_FAILED;
	return q;
}

static bool is_served(enum tally_verdict v)
{
	return v == TALLY_OK || v == TALLY_WRONG;
}

bool failover_next(struct failover_request *q, uint64_t now, unsigned *region, uint64_t *timeout_ms)
{
	if (is_served(q->verdict) || q->tried == q->n || now >= q->deadline)
		return false;
	*region = q->order[q->tried++];
	*timeout_ms = q->deadline - now;
	if (q->tried < q->n && *timeout_ms > q->attempt_ms)
		*timeout_ms = q->attempt_ms;
	return true;
}

void failover_result(struct failover *f, struct failover_request *q, enum tally_verdict v)
{
	unsigned region = q->order[q->tried - 1];

	if (is_served(v)) {
		f->region[region].served++;
		f->failovers += q->tried > 1;
	} else if (v == TALLY_FAILED) {
		failover_checked(f, region, false);
	}
	/* A region that lacks the table must not turn the failure of another one into a refusal. */
	if (v != TALLY_REFUSED || q->tried == 1)
		q->verdict = v;
}
