#include "folder/last_commit.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "crypto/sealed_file.h"

#define COPY_FILE "commit"
#define LOST_FILE "commit-lost"
#define PAGES_FILE "pages"
#define NOTICE_FILE "vanished"

static bool has_copy(const struct archive *a)
{
	return a->home != NULL && strcmp(a->id, a->timeline) == 0;
}

/* The file is not synced, so a power cut may leave anything in it.  Hence the checksum. */
static uint64_t read_copy(const struct archive *a, const char *file, struct buf *stored)
{
	char *path = has_copy(a) ? archive_state_path(a, file) : NULL;
	struct buf raw = { 0 }, why = { 0 };
	uint64_t progress = 0;

	if (path != NULL && sealed_file_read(path, &raw, &why) == 1 && raw.n >= 16 &&
	    load_u64(raw.p) == bytes_fnv(BYTES_FNV, bytes_from(buf_view(&raw), 8))) {
		progress = load_u64(raw.p + 8);
		if (stored != NULL)
			buf_bytes(stored, bytes_from(buf_view(&raw), 16));
	}
	buf_fini(&raw);
	buf_fini(&why);
	free(path);
	return progress;
}

uint64_t last_commit_load(const struct archive *a, struct buf *stored)
{
	return read_copy(a, COPY_FILE, stored);
}

uint64_t last_commit_lost_progress(const struct archive *a)
{
	return read_copy(a, LOST_FILE, NULL);
}

/* FILE_OUTPUT makes a second writer give up instead of waiting for one that hangs. */
static void write_copy(const struct archive *a, const char *file, uint64_t progress, struct bytes stored)
{
	struct buf raw = { 0 };
	bool muted = log_is_muted();
	char *path;

	if (!has_copy(a))
		return;
	buf_u64(&raw, 0);
	buf_u64(&raw, progress);
	buf_bytes(&raw, stored);
	store_u64(raw.p, bytes_fnv(BYTES_FNV, bytes_from(buf_view(&raw), 8)));
	free(archive_state_file(a, file)); /* creates the directory */
	path = archive_state_path(a, file);
	log_mute(true);
	sealed_file_replace(a->home, path, buf_view(&raw), FILE_OUTPUT | FILE_SECRET);
	log_mute(muted);
	buf_fini(&raw);
	free(path);
}

void last_commit_save(const struct archive *a, uint64_t progress, struct bytes stored)
{
	write_copy(a, COPY_FILE, progress, stored);
}

void last_commit_load_pages(const struct archive *a, struct buf *pages)
{
	read_copy(a, PAGES_FILE, pages);
}

void last_commit_save_pages(const struct archive *a, struct bytes pages)
{
	write_copy(a, PAGES_FILE, 0, pages);
}

/* Neither an empty file nor a rename needs space.  The rename fails harmlessly if another process was faster. */
void last_commit_give_notice(const struct archive *a)
{
	char *path, *lost, *notice, *text;
	int fd;

	if (!has_copy(a))
		return;
	path = archive_state_path(a, COPY_FILE);
	lost = archive_state_path(a, LOST_FILE);
	notice = archive_state_path(a, NOTICE_FILE);
	text = last_commit_notice(a, clock_wall_us());
	if (access(path, F_OK) == 0 && (fd = open(notice, O_WRONLY | O_CREAT | O_CLOEXEC, 0644)) >= 0) {
		futimens(fd, NULL);
		close(fd);
		if (rename(path, lost) == 0)
			log_err("%s", text);
	}
	free(text);
	free(notice);
	free(lost);
	free(path);
}

uint64_t last_commit_lost_at(const struct archive *a)
{
	char *path = a->home != NULL ? archive_state_path(a, NOTICE_FILE) : NULL;
	struct stat st;
	bool there = path != NULL && stat(path, &st) == 0;

	free(path);
	return there ? (uint64_t)st.st_mtim.tv_sec * 1000000 + (uint64_t)st.st_mtim.tv_nsec / 1000 : 0;
}

char *last_commit_notice(const struct archive *a, uint64_t lost_at)
{
	char *path = archive_state_path(a, NOTICE_FILE), *text;
	struct buf when = { 0 };

	timestamp_print(&when, lost_at);
	text = mem_fmt("the archive has vanished or was replaced, as seen at %.*s: its backups are lost, and so are "
	               "its restorable times, except those that the replacement has; put the old archive back and run "
	               "`ddb-archive mend`, or make new backups, and then delete %s",
	               BYTES_ARG(when), path);
	buf_fini(&when);
	free(path);
	return text;
}
