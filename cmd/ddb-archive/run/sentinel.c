#include "run/sentinel.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "run/cron.h"

#define KIND "mark"
#define SERIAL "serial"
#define NOTICE "vanished"
#define LISTINGS_MAX 3

uint64_t sentinel_lost_at(const struct archive *a)
{
	char *path = cron_repo_path(a, NOTICE);
	struct stat st;
	bool there = stat(path, &st) == 0;

	free(path);
	return there ? (uint64_t)st.st_mtim.tv_sec * 1000000 + (uint64_t)st.st_mtim.tv_nsec / 1000 : 0;
}

char *sentinel_notice(const struct archive *a, uint64_t lost_at)
{
	char *path = cron_repo_path(a, NOTICE), *text;
	struct buf when = { 0 };

	timestamp_print(&when, lost_at);
	text = mem_fmt("the archive has vanished or was replaced, as seen at %.*s: its backups are lost, and so are "
	               "its restorable times, except those that the replacement has; put the old archive back or make "
	               "new backups, and then delete %s",
	               BYTES_ARG(when), path);
	buf_fini(&when);
	free(path);
	return text;
}

/* A rename works on a full disk.  It fails harmlessly if another process was faster. */
static void give_notice(const struct archive *a, const char *path)
{
	char *notice = cron_repo_path(a, NOTICE), *text = sentinel_notice(a, clock_wall_us());

	utimensat(AT_FDCWD, path, NULL, 0);
	if (rename(path, notice) == 0)
		log_err("%s", text);
	free(text);
	free(notice);
}

/* *serial = 0: the archive has none for this sentinel. */
static enum repo_result archived_serial(const struct archive *a, const char *id, uint64_t *serial)
{
	char *prefix = mem_fmt("%s/" SERIAL "/%s/", a->id, id), *last = NULL;
	enum repo_result r = repo_last(a->repo, prefix, &last);

	*serial = 0;
	if (last != NULL)
		archive_number(last, serial);
	free(last);
	free(prefix);
	return r;
}

/* The home's file has the name of the last object that was stored. */
static uint64_t kept_serial(const struct archive *a, const char *id)
{
	char *path = cron_repo_path(a, SERIAL);
	struct buf name = { 0 };
	uint64_t serial = 0;

	file_read(path, &name);
	buf_u8(&name, 0);
	if (strstr((char *)name.p, id) != NULL)
		archive_number((char *)name.p, &serial);
	buf_fini(&name);
	free(path);
	return serial;
}

/*
 * REPO_ABSENT also for an older copy.  One listing may miss an object that is just being replaced.  In a bucket the
 * serial number stands for the sentinel, which saves a request.
 */
static enum repo_result look_up(const struct archive *a, const char *id)
{
	uint64_t kept = kept_serial(a, id), serial = 0;
	enum repo_result r = kept > 0 && a->dir == NULL ? REPO_OK : job_state_lookup(a, KIND, id);

	for (unsigned i = 0; i < LISTINGS_MAX && r == REPO_OK && serial < kept; i++)
		r = archived_serial(a, id, &serial);
	return r == REPO_OK && serial < kept ? REPO_ABSENT : r;
}

bool sentinel_check(const struct archive *a, char id[JOB_STATE_ID_MAX])
{
	char *path = cron_repo_path(a, KIND), kept[JOB_STATE_ID_MAX] = "";
	enum repo_result r = REPO_ABSENT;
	struct buf text = { 0 };

	if (file_read(path, &text) == 0 && text.n > 0)
		snprintf(kept, sizeof kept, "%.*s", BYTES_ARG(text));
	if (job_state_is_id(kept) && (r = look_up(a, kept)) == REPO_ABSENT)
		give_notice(a, path);
	if (r == REPO_OK || r == REPO_ABSENT)
		snprintf(id, JOB_STATE_ID_MAX, "%s", r == REPO_OK ? kept : "");
	buf_fini(&text);
	free(path);
	return r == REPO_OK || r == REPO_ABSENT;
}

void sentinel_ensure(struct archive *a, char id[JOB_STATE_ID_MAX])
{
	char made[JOB_STATE_ID_MAX], *path;
	struct item_build empty;

	if (!sentinel_check(a, id) || id[0] != '\0')
		return;
	free(cron_file(a, KIND)); /* creates the directory */
	path = cron_repo_path(a, KIND);
	job_state_id(made);
	item_build_init(&empty);
	item_build_item(&empty);
	item_build_close(&empty);
	if (job_state_create(a, KIND, made, &empty) == 0) {
		if (repo_key(a->repo) != KEYRING_NONE)
			repo_announce_key(a->repo); /* a new archive lacks this object too */
		if (file_replace(path, bytes_str(made), 0) == 0)
			snprintf(id, JOB_STATE_ID_MAX, "%s", made);
		else
			job_state_delete(a, KIND, made);
	}
	item_build_fini(&empty);
	free(path);
}

static bool add_name(void *arg, const char *name, uint64_t bytes)
{
	uint64_t *hash = arg;

	(void)bytes;
	*hash = bytes_fnv(*hash, bytes_str(name));
	return true;
}

uint64_t sentinel_fingerprint(const struct archive *a)
{
	char *prefix = mem_fmt("%s/" KIND "/", a->id);
	uint64_t hash = BYTES_FNV;
	enum repo_result r = repo_list(a->repo, prefix, NULL, add_name, &hash);

	free(prefix);
	return r == REPO_OK ? hash : 0;
}

static char *serial_name(const struct archive *a, const char *id, uint64_t serial)
{
	return mem_fmt("%s/" SERIAL "/%s/%016" PRIx64, a->id, id, serial);
}

/* An object is deleted only when a higher one exists, so those who check need no lock. */
static void raise_serial(struct archive *a)
{
	char id[JOB_STATE_ID_MAX], *path, *old, *name;
	uint64_t serial;

	if (!sentinel_check(a, id) || id[0] == '\0' || archived_serial(a, id, &serial) != REPO_OK)
		return;
	path = cron_repo_path(a, SERIAL);
	old = serial_name(a, id, serial);
	name = serial_name(a, id, serial + 1);
	if (archive_put_marker(a, name) == 0) {
		file_replace(path, bytes_str(name), 0);
		if (serial > 0)
			archive_delete(a, old);
	}
	free(name);
	free(old);
	free(path);
}

/* If another process is raising the number, that serves both. */
void sentinel_advance(struct archive *a)
{
	int lock = archive_lock_file(a, KIND, SERIAL);

	if (lock < 0)
		return;
	if (flock(lock, LOCK_EX | LOCK_NB) == 0)
		raise_serial(a);
	close(lock);
}
