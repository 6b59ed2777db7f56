#include "config/config_archive.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/text.h"
#include "home/home.h"

#define KEY_BYTES 32
#define LINE_BYTES ((size_t)2 * KEY_BYTES + 1)
#define FILE_BYTES_MAX ((size_t)1 << 20)
#define DIRECTORY "run/archive-directory"

/* --- keys */

bool config_archive_add_keys(struct buf *keys, struct bytes text)
{
	uint8_t key[KEY_BYTES];
	bool ok = true;

	while (ok && text.n > 0) {
		struct bytes line = text_trim(text_line(&text));
		size_t had = keys->n;

		ok = line.n == 0 || bytes_hex(line, key, sizeof key);
		if (!ok || line.n == 0)
			continue;
		buf_hex(keys, (struct bytes){ key, sizeof key });
		buf_u8(keys, '\n');
		if (memmem(keys->p, had, keys->p + had, LINE_BYTES) != NULL)
			keys->n = had;
		ok = keys->n <= CONFIG_ARCHIVE_KEYS_MAX * LINE_BYTES;
	}
	explicit_bzero(key, sizeof key);
	return ok;
}

bool config_archive_read_keys(const char *home, struct buf *keys, struct buf *why)
{
	char *path = mem_fmt("%s/" CONFIG_ARCHIVE_KEY_FILE, home);
	struct buf text = { .max = FILE_BYTES_MAX };
	bool ok = false;

	if (file_read_text(path, &text) != 0 && errno != ENOENT)
		buf_fmt(why, "%s: %s", path, strerror(errno));
	else if (!config_archive_add_keys(keys, buf_view(&text)))
		buf_fmt(why, "%s must have 64 hexadecimal digits a line, and all hosts together at most %d keys", path,
		        CONFIG_ARCHIVE_KEYS_MAX);
	else
		ok = true;
	text_forget(&text);
	free(path);
	return ok;
}

bool config_archive_take_keys(const char *home, struct bytes text, struct buf *why)
{
	char *path = mem_fmt("%s/" CONFIG_ARCHIVE_KEY_FILE, home);
	struct buf own = { 0 }, all = { 0 };
	bool ok = config_archive_add_keys(&all, text);

	if (!ok)
		buf_str(why, "they are malformed");
	ok = ok && config_archive_read_keys(home, &own, why);
	if (ok && !config_archive_add_keys(&all, buf_view(&own))) {
		buf_fmt(why, "all hosts together may have at most %d keys", CONFIG_ARCHIVE_KEYS_MAX);
		ok = false;
	}
	if (ok && all.n > own.n && file_replace(path, buf_view(&all), FILE_DURABLE | FILE_SECRET) != 0) {
		buf_fmt(why, "%s cannot be written: %s", path, strerror(errno));
		ok = false;
	}
	text_forget(&all);
	text_forget(&own);
	free(path);
	return ok;
}

uint64_t config_archive_keys_fingerprint(const char *home)
{
	struct buf keys = { 0 }, why = { 0 };
	bool ok = config_archive_read_keys(home, &keys, &why);
	uint8_t hash[HASH_SHA256_BYTES];
	uint64_t sum = 0;

	for (size_t at = 0; ok && at < keys.n; at += LINE_BYTES) {
		hash_sha256((struct bytes){ keys.p + at, LINE_BYTES }, hash);
		sum += load_u64(hash);
	}
	text_forget(&keys);
	buf_fini(&why);
	return sum;
}

/* --- the directory */

bool config_archive_note_directory(const char *home, uint64_t archive, uint64_t directory)
{
	char *path = mem_fmt("%s/" DIRECTORY, home), *line = mem_fmt("%" PRIx64 "-%" PRIx64 "\n", archive, directory);
	bool ok = (directory != 0 ? file_replace(path, bytes_str(line), 0) : unlink(path)) == 0;

	free(line);
	free(path);
	return ok;
}

uint64_t config_archive_directory(const char *home, uint64_t archive)
{
	char line[64], *rest;

	if (!home_read_line(home, DIRECTORY, line, sizeof line) || strtoull(line, &rest, 16) != archive || *rest != '-')
		return 0;
	return strtoull(rest + 1, NULL, 16);
}
