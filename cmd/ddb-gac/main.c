/* ddb-gac: global admission control.  See ddb-gac(8). */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "daemon/daemon.h"
#include "gac.h"

static struct daemon d = DAEMON_INIT;
static struct gac gac;
static const char *listen_addr;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_LAST('l', "listen", "ADDR", "listen on this address (default: the one in the cluster file)", &listen_addr),
	OPT_END,
};

static const struct opt_usage usage = {
	.program = "ddb-gac",
	.what = "share the provisioned throughput of tables among routers",
	.opts = opts,
};

static void drain(void *arg)
{
	(void)arg;
	daemon_end(&d, DDB_EXIT_DONE);
}

static int serve(void)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.gac);
	struct net_server *s;
	char *absolute;
	int code;

	if (addr == NULL)
		opt_fail(&usage, "no address to listen on: give --listen, or add a gac to the cluster file");
	absolute = daemon_addr(&d, addr);
	s = net_listen(d.net, absolute, gac_handle, &gac);
	free(absolute);
	if (s == NULL)
		return DDB_EXIT_USAGE;
	gac_init(&gac, &d.loop, d.net);
	daemon_ready(&d);
	code = daemon_run(&d, drain, NULL);
	gac_stop(&gac);
	return code;
}

int main(int argc, char **argv)
{
	int code;

	log_open("ddb-gac");
	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	code = daemon_open(&d, "ddb-gac", NET_GAC, NULL);
	if (code == 0)
		code = serve();
	daemon_close(&d);
	gac_fini(&gac);
	return code;
}
