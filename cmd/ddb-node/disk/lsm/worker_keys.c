/*
 * Changes the key of new files, and counts the bytes under each key.  Only the worker makes, renames and deletes the
 * files of its directory.  So it finds each of them exactly once, also those that no manifest names yet or any more.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "crypto/sealed_file.h"
#include "disk/lsm/worker.h"
#include "os/diskfree.h"

#define NUMBER_CHARS 16
#define WIPE_COPIES 3 /* room for so many copies of the manifest */

/* A run or a blob file, also one that is being written or was set aside. */
static bool is_numbered(const char *name)
{
	return strspn(name, "0123456789abcdef") == NUMBER_CHARS &&
	       (strncmp(name + NUMBER_CHARS, ".run", 4) == 0 || strncmp(name + NUMBER_CHARS, ".blob", 5) == 0);
}

/* saved: it is a directory left-N.  The loop may delete that meanwhile.  Returns 0, or -1. */
static int count_directory(const struct worker *w, const char *name, bool saved, struct key_tally *out)
{
	int fd = openat(w->fd, name, O_RDONLY | O_DIRECTORY | O_CLOEXEC), r;
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	uint64_t others = KEYRING_NONE;
	const struct dirent *e;
	struct stat st;

	if (d == NULL) {
		r = saved && errno == ENOENT ? 0 : -1;
		if (fd >= 0)
			close(fd);
		return r;
	}
	/* The manifest and `gaps` of a saved store have one key. */
	r = saved && sealed_file_key_at(fd, LSM_JOB_GAPS_FILE, &others) < 0 ? -1 : 0;
	while (r == 0 && (errno = 0, e = readdir(d)) != NULL) {
		const char *file = e->d_name;

		if (fstatat(fd, file, &st, 0) != 0)
			r = errno == ENOENT ? 0 : -1;
		else if (is_numbered(file))
			key_tally_add(out, file_keys_of(manifest_keys(w->manifest), strtoull(file, NULL, 16)),
			              MAX((uint64_t)st.st_size, 1));
		else if (S_ISDIR(st.st_mode) && !saved &&
		         bytes_starts(bytes_str(file), BYTES_LIT(LSM_JOB_SAVED_PREFIX)))
			r = count_directory(w, file, true, out);
		else if (S_ISREG(st.st_mode) && st.st_size > 0 &&
		         (saved || (strspn(file, "0123456789abcdef") == NUMBER_CHARS &&
		                    strncmp(file, MANIFEST_FILE, strlen(MANIFEST_FILE)) != 0)))
			key_tally_add(out, others, (uint64_t)st.st_size); /* or else a store of an earlier version */
	}
	r = r == 0 && errno == 0 ? 0 : -1;
	closedir(d);
	return r;
}

static int wipe_manifest(struct worker *w)
{
	struct diskfree room;

	if (diskfree_of(w->dir, &room) &&
	    room.free < diskfree_headroom(&room) + WIPE_COPIES * manifest_bytes(w->manifest))
		return 0; /* the next count tries again */
	return manifest_wipe(w->manifest);
}

int worker_keys_change(struct worker *w, struct lsm_job *job)
{
	job->key.first = w->next.run;
	return manifest_set_key(w->manifest, job->key.key, &w->next);
}

/* A count that fails, as for lack of descriptors, stays empty. */
int worker_keys_count(struct worker *w, struct lsm_job *job)
{
	uint64_t began;

	if (wipe_manifest(w) != 0)
		return -1;
	began = clock_us();
	manifest_tally_keys(w->manifest, &job->tally);
	if (count_directory(w, ".", false, &job->tally) != 0)
		key_tally_fini(&job->tally);
	job->took_us = clock_us() - began;
	return 0;
}
