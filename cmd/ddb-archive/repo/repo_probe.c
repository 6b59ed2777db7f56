/*
 * repo_probe: tests that the storage follows the rules of repo.h.
 *
 * A probe writes an object with a random name, so that probes may run at the same time, and deletes it.  On some
 * storage that would leave something behind each time: the object if the key may not delete, or a version and a delete
 * marker under Object Lock.  The first probe that notices this stores an object with a fixed name.  Later probes find
 * that object, and overwrite it instead of creating another.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/mem.h"
#include "os/entropy.h"
#include "repo/repo_impl.h"

#define KEPT "probe/kept-"
#define KEPT_OBJECTS KEPT "objects"
#define KEPT_VERSIONS KEPT "versions"
#define FIRST BYTES_LIT("first")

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

/* The object has just been written. */
static enum repo_result probe_rules(struct repo *r, const char *name)
{
	const struct write_lock *write_lock = &r->shared->write_lock;
	struct probe p = { name, FIRST.n + (r->keys != NULL ? ENCRYPT_BYTES : 0), 0 };
	enum repo_result result = repo_put(r, name, BYTES_LIT("second"));

	if (result == REPO_OK && write_lock->note != NULL)
		unlink(write_lock->note); /* so that the next writer tests the server again */
	if (result == REPO_OK)
		return repo_fail(r, REPO_FAILED,
		                 write_lock->path != NULL
		                         ? "an object that exists can be overwritten: only writers with the same home, "
		                           "which share a lock, are safe from each other"
		                         : "an object that exists can be overwritten: two writers could destroy each "
		                           "other's archive");
	if (result != REPO_EXISTS)
		return result;
	result = repo_put(r, name, FIRST);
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
	return mem_fmt("probe/%016" PRIx64, entropy_u64(NULL));
}

static bool note_kept(void *arg, const char *name, uint64_t bytes)
{
	char **found = arg;

	(void)bytes;
	if (strcmp(name, KEPT_OBJECTS) == 0 || strcmp(name, KEPT_VERSIONS) == 0)
		*found = mem_str(name);
	return *found == NULL;
}

static enum repo_result overwrite(struct repo *r, const char *name)
{
	struct buf stored = { 0 };
	enum repo_result result = repo_encrypt(r, name, KEYRING_NONE, FIRST, &stored);

	if (result == REPO_OK)
		result = repo_put_stored(r, name, buf_view(&stored), REPO_UNIQUE);
	buf_fini(&stored);
	return result;
}

/* Delete the probe's object, or find out that the storage keeps something of it. */
static enum repo_result delete_probe(struct repo *r, const char *name, const char **note)
{
	uint64_t kept = repo_kept(r, NULL);
	enum repo_result result = strcmp(name, KEPT_VERSIONS) == 0 ? REPO_OK : repo_delete(r, name);

	if (result == REPO_REFUSED) {
		*note = "deleting objects is not permitted; that is enough to archive and restore, but the archive "
			"grows until `ddb-archive prune` runs with permission to delete";
		return strcmp(name, KEPT_OBJECTS) == 0 ? REPO_OK : overwrite(r, KEPT_OBJECTS);
	}
	if (strcmp(name, KEPT_VERSIONS) == 0 || repo_kept(r, NULL) > kept) {
		*note = "the bucket keeps the versions of deleted objects, so a lifecycle rule must expire noncurrent "
			"versions and delete markers; to test this again, delete the object " KEPT_VERSIONS;
		return strcmp(name, KEPT_VERSIONS) == 0 ? REPO_OK : overwrite(r, KEPT_VERSIONS);
	}
	return result;
}

/* Clean up after a probe with this result.  Returns the first failure. */
static enum repo_result end_probe(struct repo *r, const char *name, enum repo_result result, const char **note)
{
	char why[REPO_WHY_BYTES_MAX];
	enum repo_result deleted;

	memcpy(why, r->why, sizeof why);
	deleted = delete_probe(r, name, note);
	if (result == REPO_OK)
		return deleted;
	memcpy(r->why, why, sizeof why);
	return result;
}

static enum repo_result probe_absence(struct repo *r, const char *name)
{
	struct buf data = { 0 };
	enum repo_result result = repo_get(r, name, &data);

	buf_fini(&data);
	if (result == REPO_OK)
		return repo_fail(r, REPO_FAILED, "an object that was deleted is still there");
	return result == REPO_ABSENT ? REPO_OK : result;
}

enum repo_result repo_probe(struct repo *r, enum repo_probe_depth depth, const char **note)
{
	bool uses_write_lock = r->uses_write_lock;
	char *name = NULL;
	enum repo_result result = repo_list(r, KEPT, NULL, note_kept, &name);
	bool is_kept = name != NULL;

	*note = NULL;
	if (result != REPO_OK)
		return result;
	if (is_kept)
		result = overwrite(r, name);
	else
		name = probe_name();
	if (depth == REPO_PROBE_RULES)
		r->uses_write_lock = false; /* test the server itself, without our lock */
	if (result == REPO_OK)
		result = repo_put(r, name, FIRST);
	if (result == REPO_OK)
		result = end_probe(r, name, depth == REPO_PROBE_RULES ? probe_rules(r, name) : REPO_OK, note);
	r->uses_write_lock = uses_write_lock;
	if (result == REPO_OK && depth == REPO_PROBE_RULES && *note == NULL)
		result = probe_absence(r, name);
	if (r->ignores_encryption)
		*note = "the server does not confirm server-side encryption, so it may ignore sse; `ddb-archive key` "
			"encrypts the archive on any server";
	free(name);
	return result;
}

bool repo_probe_versions(struct repo *r)
{
	char *name = probe_name();
	bool has = repo_put(r, name, FIRST) != REPO_OK || repo_delete(r, name) != REPO_OK || r->shared->is_versioned;

	free(name);
	return has;
}
