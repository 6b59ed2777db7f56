/* repo_probe: tests that the storage follows the rules of repo.h. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "os/entropy.h"
#include "repo/repo_impl.h"

struct probe {
	const char *name;
	uint64_t bytes;
	unsigned seen;
};

static bool probe_each(void *arg, const char *name, uint64_t bytes)
{
	struct probe *p = arg;

	p->seen += strcmp(name, p->name) == 0 && bytes == p->bytes;
	return true;
}

static enum repo_result probe_rules(struct repo *r, const char *name, const struct write_lock *write_lock)
{
	struct bytes first = BYTES_LIT("first"), second = BYTES_LIT("second");
	struct probe p = { name, repo_stored_bytes(r, first.n), 0 };
	enum repo_result result = repo_put(r, name, first);

	if (result != REPO_OK)
		return result;
	result = repo_put(r, name, second);
	if (result == REPO_OK)
		return repo_fail(r, REPO_FAILED,
		                 write_lock != NULL && write_lock_is_shared(write_lock)
		                         ? "an object that exists can be overwritten: only writers with the same home, "
		                           "which share a lock, are safe from each other"
		                         : "an object that exists can be overwritten: two writers could destroy each "
		                           "other's archive");
	if (result != REPO_EXISTS)
		return result;
	result = repo_put(r, name, first);
	if (result == REPO_EXISTS)
		return repo_fail(r, REPO_FAILED, "an object does not have the contents that were written first");
	if (result == REPO_OK)
		result = repo_list(r, name, NULL, probe_each, &p);
	if (result == REPO_OK && p.seen != 1)
		return repo_fail(r, REPO_FAILED, "an object that was just written is listed %u times", p.seen);
	return result;
}

static char *probe_name(void)
{
	uint64_t random;

	entropy_fill(&random, sizeof random);
	return mem_fmt("probe/%016" PRIx64, random);
}

/* Delete the probe's object.  Returns the first failure. */
static enum repo_result end_probe(struct repo *r, const char *name, enum repo_result result)
{
	char why[REPO_WHY_BYTES_MAX];
	enum repo_result deleted;

	memcpy(why, r->why, sizeof why);
	deleted = repo_delete(r, name);
	if (result == REPO_OK)
		return deleted;
	memcpy(r->why, why, sizeof why);
	return result;
}

static enum repo_result get_tag(struct repo *r, const char *name, struct repo_tag *tag)
{
	struct buf data = { 0 };
	enum repo_result result = repo_get(r, name, &data);

	*tag = r->tag;
	buf_fini(&data);
	return result;
}

enum repo_result repo_probe(struct repo *r)
{
	struct write_lock *write_lock = r->write_lock;
	char *name = probe_name();
	enum repo_result result;
	struct repo_tag tag;

	r->write_lock = NULL; /* test the server itself, without our lock */
	result = probe_rules(r, name, write_lock);
	r->write_lock = write_lock;
	result = end_probe(r, name, result);
	if (result == REPO_OK) {
		result = get_tag(r, name, &tag);
		if (result == REPO_OK)
			repo_fail(r, result = REPO_FAILED, "an object that was deleted is still there");
		else if (result == REPO_ABSENT)
			result = REPO_OK;
	}
	free(name);
	return result;
}

static enum repo_result probe_refusal(struct repo *r, const char *name, const struct repo_tag *tag, const char *since)
{
	enum repo_result result = repo_replace(r, name, tag, BYTES_LIT("third"));

	if (result == REPO_OK)
		return repo_fail(r, REPO_FAILED, "the server ignores If-Match for an object that was %s", since);
	return result == REPO_EXISTS || result == REPO_ABSENT ? REPO_OK : result;
}

enum repo_result repo_probe_replace(struct repo *r, bool *versioned)
{
	char *name = probe_name();
	enum repo_result result = repo_put(r, name, BYTES_LIT("first"));
	struct repo_tag tag;

	if (result == REPO_OK)
		result = get_tag(r, name, &tag);
	if (result == REPO_OK)
		result = repo_replace(r, name, &tag, BYTES_LIT("second"));
	if (result == REPO_OK)
		result = probe_refusal(r, name, &tag, "replaced");
	if (result == REPO_OK)
		result = get_tag(r, name, &tag);
	if (result == REPO_OK)
		result = repo_discard(r, name);
	*versioned = r->marked;
	if (result == REPO_OK)
		result = probe_refusal(r, name, &tag, "deleted");
	result = end_probe(r, name, result);
	free(name);
	return result;
}
