#include "home/files/home_identity.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "proto/wal_segment.h"

#define SUM_LINE "sum %016" PRIx64 "\n"
#define SUM_LINE_BYTES 21

void home_identity_put(struct buf *text, const struct home_identity *id)
{
	const struct key_tally *keys = id->keys;

	buf_fmt(text, "format %d\ncluster ", keys->n > 0 ? HOME_IDENTITY_FORMAT : HOME_IDENTITY_FORMAT_PLAIN);
	buf_hex(text, (struct bytes){ id->cluster, 16 });
	buf_fmt(text, "\nnode %u\nincarnation %u\nused %s\n", id->number, id->incarnation, id->used ? "yes" : "no");
	for (size_t i = 0; i < keys->n; i++)
		buf_fmt(text, "%s" KEYRING_ID "%s", i == 0 ? "keys " : "", keys->v[i].key,
		        i + 1 < keys->n ? " " : "\n");
}

static char *backup_of(const char *path)
{
	const char *name = file_name_of(path);

	return mem_fmt("%.*swal/%s-backup", (int)(name - path), path, name);
}

static bool read_identity_backup(const char *path, struct buf *text)
{
	char *backup = backup_of(path), *line;
	bool ok = file_read(backup, text) == 0 && text->n > SUM_LINE_BYTES;

	free(backup);
	if (!ok)
		return false;
	text->n -= SUM_LINE_BYTES;
	line = mem_fmt(SUM_LINE, bytes_fnv(BYTES_FNV, buf_view(text)));
	ok = memcmp(text->p + text->n, line, SUM_LINE_BYTES) == 0;
	free(line);
	return ok;
}

static bool read_segment_header(int dir, const char *name, struct wal_segment_header *h)
{
	uint8_t raw[WAL_SEGMENT_HEADER_BYTES];
	int fd = openat(dir, name, O_RDONLY | O_CLOEXEC);
	bool ok = fd >= 0 && read(fd, raw, sizeof raw) == sizeof raw &&
	          wal_segment_header_get((struct bytes){ raw, sizeof raw }, h) == WAL_SEGMENT_OK;

	if (fd >= 0)
		close(fd);
	return ok;
}

/*
 * Makes the text from the header of a segment.  The store may need more keys than that has, so the text counts only if
 * it has the size of the file.
 */
static bool derive_from_log(const char *path, struct buf *text)
{
	const char *name = strrchr(path, '/');
	char *wal = mem_fmt("%.*s/wal", name != NULL ? (int)(name - path) : 0, path);
	DIR *d = file_has_ending(path, "/identity") ? opendir(wal) : NULL;
	struct key_tally keys = { 0 };
	struct wal_segment_header h;
	bool found = false;
	struct stat st;

	free(wal);
	if (d == NULL)
		return false;
	for (const struct dirent *e; !found && (e = readdir(d)) != NULL;)
		found = file_has_ending(e->d_name, ".seg") && read_segment_header(dirfd(d), e->d_name, &h);
	closedir(d);
	if (!found)
		return false;
	if (h.stamp.key != KEYRING_NONE)
		key_tally_add(&keys, h.stamp.key, 0);
	buf_clear(text);
	home_identity_put(text, &(struct home_identity){ h.cluster, h.node, h.incarnation, true, &keys });
	key_tally_fini(&keys);
	return stat(path, &st) == 0 && (size_t)st.st_size == text->n;
}

/* After a crash the backup may still have the former keys.  So not every difference is damage. */
static bool is_garbled(struct bytes text, struct bytes backup)
{
	size_t changed = 0;

	for (size_t i = 0; i < text.n; i++) {
		uint8_t c = text.p[i];

		if ((c < 'a' || c > 'z') && (c < '0' || c > '9') && c != ' ' && c != '\n')
			return !bytes_eq(text, backup);
		changed += i < backup.n && c != backup.p[i];
	}
	return text.n == backup.n ? changed == 1 : text.n < backup.n && changed == 0;
}

/* The number in the line that begins with `name`.  0: there is none. */
static uint64_t number_in_line(struct bytes text, const char *name)
{
	char *lines = mem_fmt("\n%.*s", BYTES_ARG(text)), *start = mem_fmt("\n%s ", name), *end = NULL;
	const char *at = strstr(lines, start);
	uint64_t number = at != NULL ? strtoull(at + strlen(start), &end, 10) : 0;

	if (end != NULL && *end != '\n')
		number = 0;
	free(lines);
	free(start);
	return number;
}

/* A newer version may have written the file.  Or an old log was put back, and its incarnation must not vote again. */
static bool may_be_sound(struct bytes text, struct bytes backup)
{
	uint64_t incarnation = number_in_line(text, "incarnation");

	return number_in_line(text, "format") > HOME_IDENTITY_FORMAT ||
	       (incarnation != 0 && incarnation != number_in_line(backup, "incarnation"));
}

int home_identity_read(const char *path, struct buf *text, bool *mended)
{
	struct buf backup = { .max = text->max };
	int error = file_read(path, text) == 0 ? 0 : errno;

	*mended = error != ENOENT && error != EACCES &&
	          (read_identity_backup(path, &backup) || derive_from_log(path, &backup)) &&
	          (error != 0 || is_garbled(buf_view(text), buf_view(&backup))) &&
	          !may_be_sound(buf_view(text), buf_view(&backup));
	if (*mended)
		buf_set(text, buf_view(&backup));
	buf_fini(&backup);
	errno = error;
	return error == 0 || *mended ? 0 : -1;
}

void home_identity_back_up(const char *path, struct bytes text)
{
	char *backup = backup_of(path);
	struct buf b = { 0 };

	if (!read_identity_backup(path, &b) || !bytes_eq(buf_view(&b), text)) {
		buf_set(&b, text);
		buf_fmt(&b, SUM_LINE, bytes_fnv(BYTES_FNV, text));
		file_replace(backup, buf_view(&b), 0);
	}
	buf_fini(&b);
	free(backup);
}
