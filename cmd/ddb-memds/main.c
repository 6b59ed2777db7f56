/* ddb-memds: the in-memory store of the routing map.  See ddb-memds(8). */
#include <stdlib.h>

#include "anti_entropy.h"
#include "base/exit.h"
#include "base/log.h"
#include "bootstrap.h"
#include "daemon/daemon.h"
#include "memds.h"

static struct daemon d = DAEMON_INIT;
static struct memds memds;
static struct bootstrap *bootstrap;
static struct anti_entropy *anti_entropy;
static const char *listen_addr;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_STR('l', "listen", "ADDR", "listen at this address instead of the cluster file's", &listen_addr),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-memds",
	.what = "serve the routing map from memory",
	.opts = opts,
};

static void drain(void *arg)
{
	(void)arg;
	bootstrap_stop(bootstrap);
	anti_entropy_stop(anti_entropy);
	daemon_end(&d, DDB_EXIT_DONE);
}

/* Without --listen, use the first memds address of the cluster file that belongs to this host. */
static int serve(void)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.memds);
	char *absolute;
	struct net_server *s;

	if (addr == NULL)
		opt_fail(&usage, "the cluster file names no memds, and there is no --listen");
	absolute = daemon_addr(&d, addr);
	s = net_listen(d.net, absolute, memds_handle, &memds);
	if (s != NULL) {
		bootstrap = bootstrap_start(&d, &memds, absolute);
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
