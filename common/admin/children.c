#include "admin/children.h"

#include <dirent.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/mem.h"
#include "os/compat.h"
#include "os/endpoint.h"
#include "os/proc.h"

#define FILE_BYTES_MAX 65536

/*
 * The order of a deployment: metadata first, the router last.  Any order works, but this one fails the fewest requests.
 */
static const char *const order[] = { "exporter", "hostd", "memds", "autoadmin", "gac",
	                             "archive",  "node-", "relay", "router" };

static size_t rank_of(const char *name)
{
	size_t i = 0;

	while (i < ARRAY_LEN(order) && strncmp(name, order[i], strlen(order[i])) != 0)
		i++;
	return i;
}

static int compare(const void *a, const void *b)
{
	const struct children_entry *x = a, *y = b;
	size_t i = rank_of(x->name), k = rank_of(y->name);

	return i != k ? (i > k) - (i < k) : strverscmp(x->name, y->name);
}

static bool read_file(pid_t pid, const char *file, struct buf *out)
{
	char *path = mem_fmt("/proc/%d/%s", (int)pid, file);
	bool good = file_read(path, out) == 0;

	buf_u8(out, 0);
	free(path);
	return good;
}

/* The argument after this option, or NULL.  args ends with an extra NUL. */
static const char *option_of(const struct buf *args, const char *option)
{
	const char *p = (const char *)args->p, *end = p + args->n - 1;

	for (; p < end; p += strlen(p) + 1)
		if (strcmp(p, option) == 0 && p + strlen(p) < end)
			return p + strlen(p) + 1;
	return NULL;
}

/* The name of the process, from its arguments; NULL if it is not one of the cluster's daemons. */
static char *name_of(pid_t pid)
{
	struct buf text;
	char *name = NULL;

	buf_init(&text, FILE_BYTES_MAX);
	if (read_file(pid, "cmdline", &text) && strncmp((char *)text.p, "ddb-", 4) == 0) {
		const char *program = (char *)text.p + 4;
		const char *which = option_of(&text, strcmp(program, "node") == 0 ? "--node" : "--number");

		name = which != NULL ? mem_fmt("%s-%s", program, which) : mem_str(program);
	}
	buf_fini(&text);
	if (name != NULL && rank_of(name) == ARRAY_LEN(order)) {
		free(name);
		name = NULL;
	}
	return name;
}

char *children_name(const char *kind, const char *addr)
{
	struct endpoint at;
	unsigned number = endpoint_parse_tls(addr, &at);

	return number > 1 ? mem_fmt("%s-%u", kind, number) : mem_str(kind);
}

char *children_dir(pid_t pid)
{
	char *link = mem_fmt("/proc/%d/exe", (int)pid), path[PATH_MAX];
	ssize_t n = readlink(link, path, sizeof path - 1);

	free(link);
	path[n > 0 ? n : 0] = '\0';
	return file_dir_of(path);
}

bool children_are_visible(pid_t supervisor)
{
	int fd = proc_open(supervisor, "fd");

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

void children_list(pid_t supervisor, struct children *out)
{
	DIR *d = opendir("/proc");
	struct dirent *e;

	*out = (struct children){ NULL, 0 };
	while (d != NULL && (e = readdir(d)) != NULL) {
		pid_t pid = (pid_t)strtol(e->d_name, NULL, 10);
		char *name = pid > 0 && proc_parent(pid) == supervisor ? name_of(pid) : NULL;

		if (name == NULL)
			continue;
		MEM_PUSH(out->v, out->n, (struct children_entry){ pid, name, children_dir(pid) });
	}
	if (d != NULL)
		closedir(d);
	if (out->n > 0)
		qsort(out->v, out->n, sizeof *out->v, compare);
}

void children_fini(struct children *c)
{
	for (size_t i = 0; i < c->n; i++) {
		free(c->v[i].name);
		free(c->v[i].dir);
	}
	free(c->v);
	*c = (struct children){ NULL, 0 };
}

const struct children_entry *children_find(const struct children *c, const char *name)
{
	for (size_t i = 0; i < c->n; i++)
		if (strcmp(c->v[i].name, name) == 0)
			return &c->v[i];
	return NULL;
}

void children_end(pid_t supervisor, const struct children_entry *c)
{
	struct compat_process p;

	/* The pid may have been reused, so the parent is checked once the process is pinned. */
	if (compat_process_open(&p, c->pid) == 0 && proc_parent(c->pid) == supervisor)
		compat_process_signal(&p, SIGTERM);
	compat_process_close(&p);
}
