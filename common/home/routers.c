#include "home/routers.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/opt.h"
#include "home/here.h"
#include "home/home.h"
#include "net/port_share.h"

#define NOTE "routers"

int routers_note(const char *home, unsigned n)
{
	char line[16];

	snprintf(line, sizeof line, "%u", n);
	return home_write_line(home, NOTE, n > 1 ? line : NULL);
}

unsigned routers_noted(const char *home)
{
	char line[16];
	uint64_t n;

	if (!home_read_line(home, NOTE, line, sizeof line) || !opt_u64(line, &n))
		return 1;
	return n >= 1 && n <= PORT_SHARE_ROUTERS_MAX ? (unsigned)n : 1;
}

static bool stands_for_all(const struct cluster *c)
{
	return c->router.n == 1 && strncmp(c->router.v[0], "unix:", 5) == 0;
}

static char *further_addr(unsigned number)
{
	return mem_fmt("unix:run/router-%u.sock", number);
}

void routers_list(const char *home, const struct cluster *c, struct cluster_addrs *out)
{
	unsigned n = stands_for_all(c) ? routers_noted(home) : 1;

	*out = (struct cluster_addrs){ 0 };
	for (size_t i = 0; i < c->router.n; i++)
		MEM_PUSH(out->v, out->n, mem_str(c->router.v[i]));
	for (unsigned number = 2; number <= n; number++)
		MEM_PUSH(out->v, out->n, further_addr(number));
}

void routers_fini(struct cluster_addrs *a)
{
	while (a->n > 0)
		free(a->v[--a->n]);
	free(a->v);
	a->v = NULL;
}

char *routers_addr(const char *home, const struct cluster *c, unsigned number)
{
	if (number > 1 && stands_for_all(c))
		return further_addr(number);
	for (size_t i = 0; i < c->router.n; i++)
		if (here_has_addr(home, c->router.v[i]) && --number == 0)
			return mem_str(c->router.v[i]);
	return NULL;
}
