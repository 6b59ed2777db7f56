#include "run/sentinel.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "run/cron.h"

#define KIND "mark"
#define NOTICE "vanished"

static char *path_of(const struct archive *a, const char *what)
{
	return mem_fmt("%s/" CRON_DIR "/%s-%016" PRIx64, a->home, what, a->repo_hash);
}

uint64_t sentinel_lost_at(const struct archive *a)
{
	char *path = path_of(a, NOTICE);
	struct stat st;
	bool there = stat(path, &st) == 0;

	free(path);
	return there ? (uint64_t)st.st_mtim.tv_sec * 1000000 + (uint64_t)st.st_mtim.tv_nsec / 1000 : 0;
}

char *sentinel_notice(const struct archive *a, uint64_t lost_at)
{
	char *path = path_of(a, NOTICE), *text;
	struct buf when = { 0 };

	timestamp_print(&when, lost_at);
	text = mem_fmt("the archive has vanished or was replaced, as seen at %.*s: its backups are lost, and no table "
	               "can be restored to an earlier time; a new archive has been started; put the old one back or "
	               "make new backups, and then delete %s",
	               BYTES_ARG(when), path);
	buf_fini(&when);
	free(path);
	return text;
}

/* A rename works on a full disk.  It fails harmlessly if another process was faster. */
static void give_notice(const struct archive *a, const char *path)
{
	char *notice = path_of(a, NOTICE), *text = sentinel_notice(a, clock_wall_us());

	utimensat(AT_FDCWD, path, NULL, 0);
	if (rename(path, notice) == 0)
		log_err("%s", text);
	free(text);
	free(notice);
}

bool sentinel_check(const struct archive *a, char id[JOB_STATE_ID_MAX])
{
	char *path = path_of(a, KIND), kept[JOB_STATE_ID_MAX] = "";
	enum repo_result r = REPO_ABSENT;
	struct buf text = { 0 };

	if (file_read(path, &text) == 0 && text.n > 0)
		snprintf(kept, sizeof kept, "%.*s", BYTES_ARG(text));
	if (job_state_is_id(kept) && (r = job_state_lookup(a, KIND, kept)) == REPO_ABSENT)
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
	path = path_of(a, KIND);
	job_state_id(made);
	item_build_init(&empty);
	item_build_item(&empty);
	item_build_close(&empty);
	if (job_state_create(a, KIND, made, &empty) == 0) {
		if (repo_key(a->repo) != NULL)
			repo_announce_key(a->repo); /* a new archive lacks this object too */
		if (file_replace(path, bytes_str(made), 0) == 0)
			snprintf(id, JOB_STATE_ID_MAX, "%s", made);
		else
			job_state_delete(a, KIND, made);
	}
	item_build_fini(&empty);
	free(path);
}
