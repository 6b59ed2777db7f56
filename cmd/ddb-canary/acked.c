#include "acked.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"

#define HEAD "ddb-canary acknowledged 1 table %s zone %s"
#define HEAD_READ "ddb-canary acknowledged 1 table %63s zone %63s"

char *acked_path(const char *home, const char *zone)
{
	return zone != NULL ? mem_fmt("%s/acknowledged/%s", home, zone) : mem_fmt("%s/acknowledged", home);
}

/* text, blanks and a newline: n bytes in all. */
static void pad(struct buf *out, const char *text, size_t n)
{
	buf_fmt(out, "%-*s\n", (int)n - 1, text);
}

static bool create_file(const char *path, const char *table, const char *zone)
{
	char *head = mem_fmt(HEAD, table, zone);
	struct buf text = { 0 };
	bool made;

	pad(&text, head, ACKED_HEAD);
	for (unsigned i = 0; i < ACKED_KEYS; i++)
		pad(&text, "0", ACKED_LINE);
	made = file_replace(path, buf_view(&text), FILE_DURABLE) == 0;
	buf_fini(&text);
	free(head);
	return made;
}

static bool parse(struct bytes text, struct acked *out)
{
	char head[ACKED_HEAD + 1] = "", line[ACKED_LINE + 1] = "";

	*out = (struct acked){ .table = "" };
	if (text.n != ACKED_HEAD + (size_t)ACKED_KEYS * ACKED_LINE)
		return false;
	memcpy(head, text.p, ACKED_HEAD);
	if (sscanf(head, HEAD_READ, out->table, out->zone) != 2)
		return false;
	for (unsigned i = 0; i < ACKED_KEYS; i++) {
		char *end;

		memcpy(line, text.p + ACKED_HEAD + (size_t)i * ACKED_LINE, ACKED_LINE);
		out->number[i] = strtoull(line, &end, 10);
		if (end == line || end[strspn(end, " ")] != '\n')
			return false;
	}
	return true;
}

int acked_read(const char *path, struct acked *out)
{
	struct buf text = { 0 };
	bool good = false;

	if (file_read(path, &text) != 0) {
		log_err("%s: %m", path);
	} else {
		good = parse(buf_view(&text), out);
		if (!good)
			log_err("%s: not written by ddb-canary, or damaged", path);
	}
	buf_fini(&text);
	return good ? 0 : -1;
}

/* Does the file exist, and is it for this table?  Then its numbers still hold, because numbers only grow. */
static bool is_of_table(const char *path, const char *table)
{
	struct acked old;

	return access(path, F_OK) == 0 && acked_read(path, &old) == 0 && strcmp(old.table, table) == 0;
}

int acked_open(const char *home, const char *table, const char *zone)
{
	char *dir = acked_path(home, NULL), *path = acked_path(home, zone);
	int fd = -1;

	if (mkdir(dir, 0700) != 0 && errno != EEXIST)
		log_err("%s: %m", dir);
	else if (is_of_table(path, table) || create_file(path, table, zone)) {
		fd = open(path, O_WRONLY | O_CLOEXEC);
		if (fd < 0)
			log_err("%s: %m", path);
	}
	free(dir);
	free(path);
	return fd;
}

bool acked_write(int fd, unsigned key, uint64_t number)
{
	char line[ACKED_LINE + 1];

	snprintf(line, sizeof line, "%-*" PRIu64 "\n", ACKED_LINE - 1, number);
	if (pwrite(fd, line, ACKED_LINE, ACKED_HEAD + (off_t)key * ACKED_LINE) == ACKED_LINE && fdatasync(fd) == 0)
		return true;
	log_err("cannot record an acknowledged write: %m");
	return false;
}
