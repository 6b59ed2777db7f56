/*
 * The key of a store's files, as the loop sees it.  Source: common/crypto/DESIGN.
 * The worker changes the key, because it numbers the files.  Purges then rewrite all that has another one.
 */
#include <stdlib.h>

#include "base/clock.h"
#include "base/mem.h"
#include "crypto/host_keys.h"
#include "disk/lsm/lsm_impl.h"

bool lsm_keys_are_at_hand(const char *dir, const struct file_keys *keys, struct lsm_run *const *run, size_t n)
{
	struct key_tally needed = { 0 };
	bool ok;

	for (size_t i = 0; i < n && keys->n > 0; i++) {
		key_tally_add(&needed, file_keys_of(keys, run[i]->info.number), 0);
		for (size_t k = 0; k < run[i]->info.blobs.n; k++)
			key_tally_add(&needed, file_keys_of(keys, run[i]->info.blobs.v[k].file), 0);
	}
	key_tally_add(&needed, file_keys_newest(keys), 0);
	ok = host_keys_need_all(dir, &needed);
	key_tally_fini(&needed);
	return ok;
}

int lsm_keys_open(struct lsm *s, struct manifest *m, const struct manifest_next *next)
{
	const struct file_keys *keys = manifest_keys(m);

	if (s->o.key != KEYRING_NONE && !s->o.look && manifest_set_key(m, s->o.key, next) != 0)
		return -1;
	s->keys.of_files = (struct file_keys){ mem_copy(keys->v, keys->n * sizeof *keys->v), keys->n };
	s->keys.wanted = file_keys_newest(keys);
	s->ssts_allowed |= s->keys.wanted != KEYRING_NONE;
	return 0;
}

void lsm_keys_close(struct lsm *s)
{
	free(s->keys.of_files.v);
	key_tally_fini(&s->keys.tally);
}

bool lsm_keys_is_old(const struct lsm *s, uint64_t file)
{
	return file_keys_of(&s->keys.of_files, file) != file_keys_newest(&s->keys.of_files);
}

/* Every count has the key of new files. */
bool lsm_keys_may_have_old(const struct lsm *s)
{
	return s->keys.of_files.n > 0 && s->keys.tally.n != 1;
}

void lsm_set_key(struct lsm *s, uint64_t key)
{
	struct lsm_job *job;

	if (key == s->keys.wanted || key == KEYRING_NONE)
		return;
	s->ssts_allowed = true;
	s->keys.wanted = key;
	s->keys.changes++;
	s->keys.count_at = 0;
	key_tally_fini(&s->keys.tally);
	job = lsm_job_new(LSM_JOB_KEY);
	job->key.key = key;
	lsm_submit(s, job);
}

void lsm_keys_changed(struct lsm *s, const struct lsm_job *job)
{
	MEM_PUSH(s->keys.of_files.v, s->keys.of_files.n, job->key);
	s->keys.changes--;
}

bool lsm_tally_keys(struct lsm *s, struct key_tally *out)
{
	if (!s->keys.counting && clock_us() >= s->keys.count_at) {
		s->keys.counting = true;
		lsm_submit(s, lsm_job_new(LSM_JOB_TALLY));
	}
	key_tally_merge(out, &s->keys.tally);
	return s->keys.tally.n > 0;
}

/* Jobs come back in order.  So a count that precedes a change of the key finds that change still under way. */
void lsm_keys_counted(struct lsm *s, struct lsm_job *job)
{
	s->keys.counting = false;
	if (s->keys.changes > 0)
		return;
	key_tally_fini(&s->keys.tally);
	key_tally_merge(&s->keys.tally, &job->tally);
	s->keys.count_at = clock_us() + key_tally_pause_us(job->took_us);
}
