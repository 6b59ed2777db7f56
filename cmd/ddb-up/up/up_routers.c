/* The routers of this host: one that listens by itself, or several to which up_accept passes connections. */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/routers.h"
#include "up/up.h"

/* Tools must reach every router, so on several hosts each needs its own address in the cluster file. */
static bool have_addresses(const struct up *u)
{
	char *last = routers_addr(u->home, &u->cluster, (unsigned)u->routers);
	bool have = last != NULL;

	if (!have)
		log_err("--routers %u: %s/cluster has too few routers on this host; give each a line "
		        "\"router tls:HOST:PORT\" in the cluster file of every host",
		        (unsigned)u->routers, u->home);
	free(last);
	return have;
}

int up_routers_begin(struct up *u)
{
	int code;

	if (u->taken != NULL)
		return u->routers == 1 ? 0 : up_accept_open(u);
	code = u->routers == 1 ? 0 : have_addresses(u) ? up_accept_open(u) : DDB_EXIT_USAGE;
	return code == 0 && routers_note(u->home, (unsigned)u->routers) != 0 ? DDB_EXIT_IO : code;
}

void up_routers_end(struct up *u)
{
	up_accept_free(u->accept);
	u->accept = NULL;
	routers_note(u->home, 1);
}

struct up_child *up_routers_add(struct up *u, unsigned number)
{
	char *name = u->routers > 1 ? mem_fmt("router-%u", number) : mem_str("router");
	struct up_child *c = up_child_add(u, UP_ROUTER, name, "ddb-router");

	/* A single router gets no new option, because `ddb deploy` may replace it with one of an earlier version. */
	if (u->routers > 1)
		up_child_share(c, number);
	free(name);
	return c;
}
