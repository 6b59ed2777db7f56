#include "settings/settings_archive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "crypto/key_list.h"
#include "crypto/sealed_file.h"
#include "home/home.h"

#define DIRECTORY "run/archive-directory"

/* --- keys */

bool settings_archive_read_keys(const char *home, struct buf *keys, struct buf *why)
{
	char *path = mem_fmt("%s/" SETTINGS_ARCHIVE_KEY_FILE, home);
	struct buf text = { .max = KEY_LIST_TEXT_BYTES_MAX }, unread = { 0 };
	bool ok = sealed_file_read(path, &text, &unread) >= 0;

	text_decode(&text);
	if (!ok) {
		buf_bytes(why, buf_view(&unread));
	} else if (!key_list_add(keys, buf_view(&text))) {
		buf_fmt(why, "%s must have 64 hexadecimal digits a line, and all hosts together at most %d keys", path,
		        KEY_LIST_KEYS_MAX);
		ok = false;
	}
	buf_fini(&unread);
	text_forget(&text);
	free(path);
	return ok;
}

bool settings_archive_take_keys(const char *home, struct bytes text, struct buf *why)
{
	char *path = mem_fmt("%s/" SETTINGS_ARCHIVE_KEY_FILE, home);
	struct buf own = { 0 }, all = { 0 };
	bool ok = key_list_add(&all, text);

	if (!ok)
		buf_str(why, "they are malformed");
	ok = ok && settings_archive_read_keys(home, &own, why);
	if (ok && !key_list_add(&all, buf_view(&own))) {
		buf_fmt(why, "all hosts together may have at most %d keys", KEY_LIST_KEYS_MAX);
		ok = false;
	}
	if (ok && all.n > own.n && sealed_file_replace(home, path, buf_view(&all), FILE_DURABLE | FILE_SECRET) != 0) {
		buf_fmt(why, "%s cannot be written: %s", path, strerror(errno));
		ok = false;
	}
	text_forget(&all);
	text_forget(&own);
	free(path);
	return ok;
}

uint64_t settings_archive_keys_fingerprint(const char *home)
{
	struct buf keys = { 0 }, why = { 0 };
	bool ok = settings_archive_read_keys(home, &keys, &why);
	uint8_t hash[HASH_SHA256_BYTES];
	uint64_t sum = 0;

	for (size_t at = 0; ok && at < keys.n; at += KEY_LIST_LINE_BYTES) {
		hash_sha256((struct bytes){ keys.p + at, KEY_LIST_LINE_BYTES }, hash);
		sum += load_u64(hash);
	}
	text_forget(&keys);
	buf_fini(&why);
	return sum;
}

/* --- the directory */

bool settings_archive_note_directory(const char *home, uint64_t archive, uint64_t directory)
{
	char *path = mem_fmt("%s/" DIRECTORY, home), *line = mem_fmt("%" PRIx64 "-%" PRIx64 "\n", archive, directory);
	bool ok = (directory != 0 ? file_replace(path, bytes_str(line), 0) : unlink(path)) == 0;

	free(line);
	free(path);
	return ok;
}

uint64_t settings_archive_directory(const char *home, uint64_t archive)
{
	char line[64], *rest;

	if (!home_read_line(home, DIRECTORY, line, sizeof line) || strtoull(line, &rest, 16) != archive || *rest != '-')
		return 0;
	return strtoull(rest + 1, NULL, 16);
}

void settings_archive_note_reach(const char *home, uint64_t time_us)
{
	const struct timespec time = { .tv_sec = (time_t)(time_us / 1000000) };
	char *path = mem_fmt("%s/" SETTINGS_ARCHIVE_REACH_FILE, home);
	int fd;

	if (time_us == 0) {
		unlink(path);
	} else if ((fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644)) >= 0) {
		futimens(fd, (struct timespec[]){ time, time });
		close(fd);
	}
	free(path);
}
