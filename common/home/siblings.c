#include "home/siblings.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "base/opt.h"
#include "home/here.h"
#include "home/home.h"
#include "os/endpoint.h"

static const char *const note_names[] = { [SIBLINGS_ROUTERS] = "routers", [SIBLINGS_MEMDS] = "memds" };

const struct cluster_addrs *siblings_lines(const struct cluster *c, enum siblings_kind kind)
{
	return kind == SIBLINGS_ROUTERS ? &c->router : &c->memds;
}

bool siblings_are_noted(const struct cluster *c, enum siblings_kind kind)
{
	const struct cluster_addrs *lines = siblings_lines(c, kind);

	return lines->n == 1 && strncmp(lines->v[0], "unix:", 5) == 0;
}

int siblings_note(const char *home, enum siblings_kind kind, unsigned n)
{
	char line[16];

	snprintf(line, sizeof line, "%u", n);
	return home_write_line(home, note_names[kind], n > 1 ? line : NULL);
}

unsigned siblings_noted(const char *home, enum siblings_kind kind)
{
	char line[16];
	uint64_t n;

	if (!home_read_line(home, note_names[kind], line, sizeof line) || !opt_u64(line, &n))
		return 1;
	return n >= 1 && n <= CLUSTER_ADDRS_MAX ? (unsigned)n : 1;
}

unsigned siblings_count(const char *home, const struct cluster *c, enum siblings_kind kind, const char *line)
{
	const struct cluster_host *host = cluster_host_at(c, line);

	if (host != NULL)
		return kind == SIBLINGS_ROUTERS ? host->routers : host->memds;
	return siblings_are_noted(c, kind) ? siblings_noted(home, kind) : 1;
}

/* Further Unix sockets are in HOME/run, wherever the line has the first. */
static char *addr_beside(const char *line, enum siblings_kind kind, unsigned number)
{
	if (number > 1 && strncmp(line, "unix:", 5) == 0)
		line = kind == SIBLINGS_ROUTERS ? "unix:run/router.sock" : "unix:run/memds.sock";
	return endpoint_sibling(line, number);
}

struct cluster_addrs siblings_list(const char *home, const struct cluster *c, enum siblings_kind kind)
{
	const struct cluster_addrs *lines = siblings_lines(c, kind);
	struct cluster_addrs all = { 0 };

	for (size_t i = 0; i < lines->n; i++)
		for (unsigned k = 1, n = siblings_count(home, c, kind, lines->v[i]); k <= n; k++)
			MEM_PUSH(all.v, all.n, addr_beside(lines->v[i], kind, k));
	return all;
}

char *siblings_addr(const char *home, const struct cluster *c, enum siblings_kind kind, unsigned number)
{
	const struct cluster_addrs *lines = siblings_lines(c, kind);

	for (size_t i = 0; i < lines->n; i++) {
		if (!here_has_addr(home, lines->v[i]))
			continue;
		if (number == 1 || c->hosts_n > 0 || siblings_are_noted(c, kind))
			return addr_beside(lines->v[i], kind, number);
		number--;
	}
	return NULL;
}
