/* ddb-memds: the in-memory store of the routing map.  See ddb-memds(8). */
#include <stdlib.h>

#include "anti_entropy.h"
#include "base/exit.h"
#include "base/log.h"
#include "bootstrap.h"
#include "daemon/daemon.h"
#include "home/siblings.h"
#include "memds.h"
#include "settings/sizing.h"

static struct daemon d = DAEMON_INIT;
static struct memds memds;
static struct bootstrap *bootstrap;
static struct anti_entropy *anti_entropy;
static const char *listen_addr;
static uint64_t number = 1;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_LAST('l', "listen", "ADDR", "listen on this address (default: the one in the cluster file)", &listen_addr),
	OPT_U64(0, "number", "N", "number of this ddb-memds process on its host (default: 1)", &number, 1,
	        SIZING_MEMDS_MAX),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-memds",
	.what = "serve the routing map, which locates each partition, from memory",
	.opts = opts,
};

static void drain(void *arg)
{
	(void)arg;
	bootstrap_stop(bootstrap);
	anti_entropy_stop(anti_entropy);
	daemon_end(&d, DDB_EXIT_DONE);
}

static struct net_server *listen_further(void)
{
	char *addr = siblings_addr(d.home, &d.cluster, SIBLINGS_MEMDS, (unsigned)number), *absolute;
	struct net_server *s;

	if (addr == NULL)
		opt_fail(&usage, "--number %u: the cluster file has too few memds on this host", (unsigned)number);
	absolute = daemon_addr(&d, addr);
	s = net_listen(d.net, absolute, memds_handle, &memds);
	free(absolute);
	free(addr);
	return s;
}

/* Without --listen, use the first memds address of the cluster file that belongs to this host. */
static int serve(void)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.memds);
	char *absolute;
	struct net_server *s;

	if (addr == NULL)
		opt_fail(&usage, "no address to listen on: give --listen, or add a memds to the cluster file");
	absolute = daemon_addr(&d, addr);
	s = number == 1 ? net_listen(d.net, absolute, memds_handle, &memds) : listen_further();
	if (s != NULL) {
		bootstrap = number == 1 ? bootstrap_start(&d, &memds, absolute) : NULL;
		anti_entropy = anti_entropy_start(&d, &memds, absolute);
	}
	free(absolute);
	if (s == NULL)
		return DDB_EXIT_USAGE;
	daemon_ready(&d);
	return daemon_run(&d, drain, NULL);
}

int main(int argc, char **argv)
{
	int code;

	log_open("ddb-memds");
	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	if (number > 1 && listen_addr != NULL)
		opt_fail(&usage, "--number and --listen cannot be used together");
	code = daemon_open(&d, "ddb-memds", NET_MEMDS, NULL);
	if (code == 0) {
		memds_init(&memds, d.net);
		code = serve();
	}
	daemon_close(&d);
	bootstrap_free(bootstrap);
	anti_entropy_free(anti_entropy);
	memds_fini(&memds);
	return code;
}
