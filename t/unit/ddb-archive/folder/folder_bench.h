/* folder_bench: several processes, each with a manifest of its own in memory, that share the repository of archive_bench.h. */
#ifndef T_FOLDER_BENCH_H
#define T_FOLDER_BENCH_H

#include <stdarg.h>

#include "t/unit/ddb-archive/archive_bench.h"

#include "base/exit.h"
#include "cmd/ddb-archive/folder/folder.h"
#include "cmd/ddb-archive/folder/rows.h"

static inline struct archive process_begin(unsigned level)
{
	struct archive a = bench;

	a.folders = folder_set_new();
	a.cluster.level = level;
	a.dir = bench_dir;
	return a;
}

static inline void process_end(struct archive *a)
{
	folder_set_free(a->folders);
}

/* Run a shell command in the bench's folder.  Returns its exit status. */
__attribute__((format(printf, 1, 2))) static inline int in_folder(const char *fmt, ...)
{
	char *command, *line;
	va_list ap;
	int status;

	va_start(ap, fmt);
	command = mem_vfmt(fmt, ap);
	va_end(ap);
	line = mem_fmt("cd %s/a/%s && %s", bench_dir, bench.id, command);
	status = system(line);
	free(line);
	free(command);
	return status;
}

/* The keys with this prefix as a new process sees them, separated by blanks; or the exit code.  Valid until the next call. */
static inline const char *keys_of(unsigned level, const char *prefix)
{
	static char text[4096];
	struct archive a = process_begin(level);
	struct rows r = rows_begin(&a, "%s", prefix);
	size_t n = 0;

	text[0] = '\0';
	while (rows_next(&r) && n < sizeof text)
		n += (size_t)snprintf(text + n, sizeof text - n, "%s%s", n > 0 ? " " : "", rows_rest(&r));
	if (rows_end(&r) != 0)
		snprintf(text, sizeof text, "exit %d", r.code);
	process_end(&a);
	return text;
}

#endif
