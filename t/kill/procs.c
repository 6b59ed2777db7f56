#include "procs.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define CMDLINE_MAX 4096
#define GONE_MS 10000

/* The name of a process, from its arguments; false: it does not belong to the cluster, or has not called exec yet. */
static bool name_of(pid_t pid, const char *home, char out[PROCS_NAME_MAX])
{
	char path[64], text[CMDLINE_MAX + 1] = "", *arg, *base, *node = NULL;
	bool ours = false;
	size_t n;
	FILE *f;

	snprintf(path, sizeof path, "/proc/%d/cmdline", (int)pid);
	f = fopen(path, "r");
	if (f == NULL)
		return false;
	n = fread(text, 1, CMDLINE_MAX, f);
	fclose(f);
	base = strrchr(text, '/');
	base = base != NULL ? base + 1 : text;
	for (arg = text; arg < text + n; arg += strlen(arg) + 1) {
		char *value = arg + strlen(arg) + 1;

		if (value < text + n && strcmp(arg, "--home") == 0)
			ours = strcmp(value, home) == 0;
		if (value < text + n && strcmp(arg, "--node") == 0)
			node = value;
	}
	if (!ours || strncmp(base, "ddb-", 4) != 0)
		return false;
	if (node != NULL)
		snprintf(out, PROCS_NAME_MAX, "node-%.20s", node);
	else
		snprintf(out, PROCS_NAME_MAX, "%.20s", base + 4);
	return true;
}

struct procs procs_of(const char *home)
{
	struct procs p = { .n = 0 };
	char path[4096], line[4096] = "", *at = line, *end;
	long pid = 0;
	FILE *f;

	snprintf(path, sizeof path, "%s/ddb.pid", home);
	f = fopen(path, "r");
	if (f == NULL || fscanf(f, "%ld", &pid) != 1)
		pid = 0;
	if (f != NULL)
		fclose(f);
	snprintf(path, sizeof path, "/proc/%ld/task/%ld/children", pid, pid);
	f = pid > 0 ? fopen(path, "r") : NULL;
	if (f == NULL)
		return p;
	p.v[p.n++] = (struct proc){ (pid_t)pid, "supervisor" };
	if (fgets(line, sizeof line, f) == NULL)
		line[0] = '\0';
	fclose(f);
	while (p.n < PROCS_MAX && (pid = strtol(at, &end, 10)) > 0) {
		struct proc *c = &p.v[p.n];

		c->pid = (pid_t)pid;
		p.n += name_of(c->pid, home, c->name);
		at = end;
	}
	return p;
}

const struct proc *procs_find(const struct procs *p, const char *name)
{
	for (size_t i = 0; i < p->n; i++)
		if (strcmp(p->v[i].name, name) == 0)
			return &p->v[i];
	return NULL;
}

struct compat_process procs_watch(const struct proc *p)
{
	struct compat_process process;

	compat_process_open(&process, p->pid);
	return process;
}

/* Read the arguments again when there is a process descriptor.  From then on the process id cannot belong to another process. */
static bool is_same(const char *home, const struct proc *p)
{
	char name[PROCS_NAME_MAX];
	struct procs all;

	if (strcmp(p->name, "supervisor") != 0)
		return name_of(p->pid, home, name) && strcmp(name, p->name) == 0;
	all = procs_of(home);
	return all.n > 0 && all.v[0].pid == p->pid;
}

/* Tell t/deaths that this death is planned. */
static void declare_kill(pid_t pid)
{
	const char *dir = getenv("TEST_DEATHS");
	char path[4096];
	FILE *journal;

	if (dir == NULL)
		return;
	snprintf(path, sizeof path, "%s/journal", dir);
	journal = fopen(path, "ae");
	if (journal == NULL)
		return;
	fprintf(journal, "sent %d KILL\n", (int)pid);
	fclose(journal);
}

struct compat_process procs_kill(const char *home, const struct proc *p)
{
	struct compat_process process = procs_watch(p);

	declare_kill(p->pid);
	if (!is_same(home, p) || compat_process_signal(&process, SIGKILL) != 0)
		compat_process_close(&process);
	return process;
}

bool procs_pause(const char *home, const struct proc *p, unsigned ms)
{
	struct compat_process process = procs_watch(p);
	bool ok = is_same(home, p) && compat_process_signal(&process, SIGSTOP) == 0;

	if (ok) {
		nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * 1000000L }, NULL);
		compat_process_signal(&process, SIGCONT);
	}
	compat_process_close(&process);
	return ok;
}

bool procs_gone(struct compat_process process)
{
	bool gone = compat_process_wait(&process, GONE_MS);

	compat_process_close(&process);
	return gone;
}
