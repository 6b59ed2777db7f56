#include "home/home_identity.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/file.h"
#include "base/mem.h"

#define SUM_LINE "sum %016" PRIx64 "\n"
#define SUM_LINE_BYTES 21

static char *backup_of(const char *path)
{
	const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;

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

int home_identity_read(const char *path, struct buf *text, bool *mended)
{
	struct buf backup = { .max = text->max };
	int error = file_read(path, text) == 0 ? 0 : errno;

	*mended = error != ENOENT && error != EACCES && read_identity_backup(path, &backup) &&
	          (error != 0 || is_garbled(buf_view(text), buf_view(&backup)));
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
