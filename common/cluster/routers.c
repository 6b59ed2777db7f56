#include "cluster/routers.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/daemon.h"
#include "cluster/port_share.h"

#define NOTE "%s/routers"

int routers_note(const char *home, unsigned n)
{
	char *path = mem_fmt(NOTE, home), *text = mem_fmt("%u\n", n);
	int rc = 0;

	if (n > 1) {
		rc = file_replace(path, bytes_str(text), 0);
	} else if (unlink(path) != 0 && errno != ENOENT) {
		log_err("%s: %m", path);
		rc = -1;
	}
	free(text);
	free(path);
	return rc;
}

unsigned routers_noted(const char *home)
{
	char *path = mem_fmt(NOTE, home);
	unsigned long n = 1;
	struct buf text = { 0 };

	if (file_read(path, &text) == 0) {
		buf_u8(&text, 0);
		n = strtoul((const char *)text.p, NULL, 10);
	}
	buf_fini(&text);
	free(path);
	return n <= PORT_SHARE_ROUTERS_MAX ? (unsigned)n : 1;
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
		if (daemon_is_here(home, c->router.v[i]) && --number == 0)
			return mem_str(c->router.v[i]);
	return NULL;
}
