#include "admin/programs.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/file.h"
#include "base/mem.h"

#define FILE_BYTES_MAX (8u << 20)

static char *path_of(const char *home)
{
	return mem_fmt("%s/programs", home);
}

/* Split the next line.  Lines without a blank are skipped. */
static bool next_line(struct bytes *rest, struct bytes *process, struct bytes *dir)
{
	while (rest->n > 0) {
		const uint8_t *end = memchr(rest->p, '\n', rest->n);
		size_t n = end != NULL ? (size_t)(end - rest->p) : rest->n;
		const uint8_t *blank = memchr(rest->p, ' ', n);

		*process = (struct bytes){ rest->p, blank != NULL ? (size_t)(blank - rest->p) : 0 };
		*dir = (struct bytes){ rest->p + process->n + 1, blank != NULL ? n - process->n - 1 : 0 };
		rest->p += n + (end != NULL);
		rest->n -= n + (end != NULL);
		if (dir->n > 0)
			return true;
	}
	return false;
}

static void read_all(const char *home, struct buf *out)
{
	char *path = path_of(home);

	buf_init(out, FILE_BYTES_MAX);
	file_read(path, out);
	free(path);
}

int programs_begin(const char *home)
{
	char *path = path_of(home);
	int rc = file_replace(path, BYTES_NONE, 0);

	free(path);
	return rc;
}

bool programs_followed(const char *home)
{
	char *path = path_of(home);
	bool is = access(path, F_OK) == 0;

	free(path);
	return is;
}

char *programs_dir(const char *home, const char *process)
{
	struct bytes rest, name, dir;
	char *found = NULL;
	struct buf text;

	read_all(home, &text);
	rest = buf_view(&text);
	while (found == NULL && next_line(&rest, &name, &dir))
		if (bytes_is(name, process))
			found = mem_copy(dir.p, dir.n);
	buf_fini(&text);
	return found;
}

char *programs_latest(const char *home)
{
	struct bytes rest, name, dir, last = BYTES_NONE;
	struct buf text;
	char *found;

	read_all(home, &text);
	rest = buf_view(&text);
	while (next_line(&rest, &name, &dir))
		last = dir;
	found = last.n > 0 ? mem_copy(last.p, last.n) : NULL;
	buf_fini(&text);
	return found;
}

bool programs_other(const char *home, const char *dir, const struct children *c, struct children_entry *out)
{
	struct bytes rest, name, its;
	struct buf text;
	bool found = false;

	read_all(home, &text);
	rest = buf_view(&text);
	while (!found && next_line(&rest, &name, &its)) {
		*out = (struct children_entry){ 0, mem_copy(name.p, name.n), mem_copy(its.p, its.n) };
		found = strcmp(out->dir, dir) != 0 && children_find(c, out->name) == NULL;
		if (!found) {
			free(out->name);
			free(out->dir);
		}
	}
	buf_fini(&text);
	return found;
}

int programs_set(const char *home, const char *process, const char *dir)
{
	struct bytes rest, name, old;
	struct buf text, new = { 0 };
	char *path = path_of(home);
	int rc;

	read_all(home, &text);
	rest = buf_view(&text);
	while (next_line(&rest, &name, &old))
		if (!bytes_is(name, process))
			buf_fmt(&new, "%.*s %.*s\n", BYTES_ARG(name), BYTES_ARG(old));
	if (dir != NULL)
		buf_fmt(&new, "%s %s\n", process, dir);
	rc = file_replace(path, buf_view(&new), FILE_DURABLE);
	buf_fini(&text);
	buf_fini(&new);
	free(path);
	return rc;
}
