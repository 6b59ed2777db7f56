#include "disk/lsm/lsm_job.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct lsm_job *lsm_job_new(enum lsm_job_kind kind)
{
	struct lsm_job *job = mem_new(sizeof *job);

	job->kind = kind;
	return job;
}

void lsm_job_free(struct lsm_job *job)
{
	if (job == NULL)
		return;
	if (job->batch != NULL) {
		free(job->batch->rows);
		buf_fini(&job->batch->memory);
		free(job->batch);
	}
	for (size_t i = 0; i < job->nmade; i++)
		manifest_run_fini(&job->made[i]);
	free(job->made);
	free(job->input);
	compaction_cuts_fini(&job->cuts);
	manifest_run_fini(&job->run);
	lsm_view_drop(job->view, NULL, NULL);
	blob_uses_fini(&job->victims);
	holes_drop(job->holes);
	share_drop(job->retained.share);
	key_tally_fini(&job->tally);
	free(job->live);
	for (size_t i = 0; i < job->nshares; i++)
		share_drop(job->share[i]);
	free(job->share);
	free((void *)job->from.p);
	free((void *)job->until.p);
	free(job);
}

void lsm_job_add_layers(struct lsm_job *job, struct lsm_layers in, struct bytes low, struct bytes high)
{
	for (size_t i = 0; i < in.n; i++) {
		struct lsm_layer part = lsm_layer_slice(&in.layer[i], low, high);

		job->input = mem_resize(job->input, (job->ninput + part.n + 1) * sizeof *job->input);
		for (size_t k = 0; k < part.n; k++)
			job->input[job->ninput++] = part.run[k];
	}
}

/* The index of the first share that begins after key. */
static size_t share_after(const struct lsm_job *job, uint32_t space, struct bytes key)
{
	size_t i;

	ARRAY_BISECT(i, job->nshares,
	             job->share[i]->space != space ? job->share[i]->space < space
	                                           : bytes_cmp(job->share[i]->low, key) <= 0);
	return i;
}

static bool is_share_of(const struct lsm_job *job, size_t i, uint32_t space)
{
	return i < job->nshares && job->share[i]->space == space;
}

bool lsm_job_is_live(const struct lsm_job *job, struct bytes key)
{
	uint32_t space = run_space(key);
	struct bytes rest = run_short_key(key);
	size_t at;

	if (lsm_job_live_from(job, space) != space)
		return false;
	at = share_after(job, space, rest);
	if (at > 0 && is_share_of(job, at - 1, space))
		return job->share[at - 1]->high.n == 0 || bytes_cmp(rest, job->share[at - 1]->high) < 0;
	return !is_share_of(job, at, space);
}

bool lsm_job_next_dead(const struct lsm_job *job, struct bytes from, struct bytes last, struct buf *out)
{
	run_key(out, run_space(from), from.n > RUN_SPACE_BYTES ? run_short_key(from) : BYTES_NONE);
	while (bytes_cmp(buf_view(out), last) <= 0) {
		uint32_t space = run_space(buf_view(out));
		size_t at = share_after(job, space, run_short_key(buf_view(out)));
		struct bytes high = at > 0 && is_share_of(job, at - 1, space) ? job->share[at - 1]->high : BYTES_NONE;

		if (!lsm_job_is_live(job, buf_view(out)))
			return true;
		run_key(out, space + (high.n == 0), high);
	}
	return false;
}

/* Does a group own all of the space, or a range of it that overlaps the run? */
static bool has_live_keys(const struct lsm_job *job, uint32_t space, const struct manifest_run *run)
{
	size_t at = share_after(job, space, BYTES_NONE);
	bool shared = (at > 0 && is_share_of(job, at - 1, space)) || is_share_of(job, at, space);

	for (at -= at > 0 && is_share_of(job, at - 1, space); is_share_of(job, at, space); at++) {
		const struct share *s = job->share[at];

		if ((run_space(run->high) > space || bytes_cmp(run_short_key(run->high), s->low) >= 0) &&
		    (run_space(run->low) < space || s->high.n == 0 || bytes_cmp(run_short_key(run->low), s->high) < 0))
			return true;
	}
	return !shared;
}

bool lsm_job_needs_run(const struct lsm_job *job, const struct manifest_run *run)
{
	uint32_t last = run_space(run->high), space = lsm_job_live_from(job, run_space(run->low));

	for (; space <= last; space = lsm_job_live_from(job, space + 1))
		if (run->old_format || has_live_keys(job, space, run))
			return true;
	return false;
}

bool lsm_job_is_remains(const char *name)
{
	const char *suffix = strchr(name, '.');

	return bytes_starts(bytes_str(name), BYTES_LIT(LSM_JOB_SAVED_PREFIX)) ||
	       (suffix != NULL && (strcmp(suffix, ".run" RUN_DAMAGED_SUFFIX) == 0 ||
	                           strcmp(suffix, BLOB_SUFFIX RUN_DAMAGED_SUFFIX) == 0));
}
