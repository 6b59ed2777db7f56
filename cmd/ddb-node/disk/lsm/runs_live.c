/* Which rows some group still has.  Merges leave out the others. */
#include "disk/lsm/runs_job.h"

static struct bytes without_space(struct bytes key)
{
	return (struct bytes){ key.p + RUN_SPACE_BYTES, key.n - RUN_SPACE_BYTES };
}

/* The first share that is behind key. */
static size_t behind(const struct runs_job *job, uint32_t space, struct bytes key)
{
	size_t low = 0, high = job->nshares;

	while (low < high) {
		size_t mid = low + (high - low) / 2;
		const struct share *s = job->share[mid];

		if (s->space < space || (s->space == space && bytes_cmp(s->low, key) <= 0))
			low = mid + 1;
		else
			high = mid;
	}
	return low;
}

static bool is_of(const struct runs_job *job, size_t i, uint32_t space)
{
	return i < job->nshares && job->share[i]->space == space;
}

bool runs_is_live(const struct runs_job *job, struct bytes key)
{
	uint32_t space = run_space(key);
	struct bytes rest = without_space(key);
	size_t at;

	if (runs_live_from(job, space) != space)
		return false;
	at = behind(job, space, rest);
	if (at > 0 && is_of(job, at - 1, space))
		return job->share[at - 1]->high.n == 0 || bytes_cmp(rest, job->share[at - 1]->high) < 0;
	return !is_of(job, at, space);
}

bool runs_next_dead(const struct runs_job *job, struct bytes from, struct bytes last, struct buf *out)
{
	run_key(out, run_space(from), from.n > RUN_SPACE_BYTES ? without_space(from) : BYTES_NONE);
	while (bytes_cmp(buf_view(out), last) <= 0) {
		uint32_t space = run_space(buf_view(out));
		size_t at = behind(job, space, without_space(buf_view(out)));
		struct bytes high = at > 0 && is_of(job, at - 1, space) ? job->share[at - 1]->high : BYTES_NONE;

		if (!runs_is_live(job, buf_view(out)))
			return true;
		run_key(out, space + (high.n == 0), high);
	}
	return false;
}

/* Somebody has all of the space, or a part that begins before the run's last key and ends behind its first. */
static bool touches(const struct runs_job *job, uint32_t space, const struct manifest_run *run)
{
	size_t at = behind(job, space, BYTES_NONE);
	bool shared = (at > 0 && is_of(job, at - 1, space)) || is_of(job, at, space);

	for (at -= at > 0 && is_of(job, at - 1, space); is_of(job, at, space); at++) {
		const struct share *s = job->share[at];

		if ((run_space(run->high) > space || bytes_cmp(without_space(run->high), s->low) >= 0) &&
		    (run_space(run->low) < space || s->high.n == 0 || bytes_cmp(without_space(run->low), s->high) < 0))
			return true;
	}
	return !shared;
}

bool runs_is_needed(const struct runs_job *job, const struct manifest_run *run)
{
	uint32_t last = run_space(run->high), space = runs_live_from(job, run_space(run->low));

	for (; space <= last; space = runs_live_from(job, space + 1))
		if (run->old_format || touches(job, space, run))
			return true;
	return false;
}
