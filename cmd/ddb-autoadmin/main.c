/* ddb-autoadmin: the control plane.  See ddb-autoadmin(8). */
#include "base/exit.h"
#include "base/log.h"
#include "core.h"
#include "host.h"

static struct daemon d = DAEMON_INIT;
static struct core_options options;
static const char *listen_addr;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_STR('l', "listen", "ADDR", "listen here instead of at the address in the cluster file", &listen_addr),
	OPT_MS(0, "lease", "TIME", "length of the lease, which is how long a failover takes (6s)", &options.lease_ms,
	       300, 60000),
	OPT_MS(0, "table-wait", "TIME", "hold the answer to a table change this long, until the table is ready (1s)",
	       &options.await_ms, 0, 8000),
	OPT_MS(0, "replace-after", "TIME", "rebuild the replicas of a node elsewhere when it is down for this long",
	       &options.replace_ms, 1000, 30 * 86400000ull),
	OPT_SIZE(0, "split-bytes", "BYTES", "split partitions with more bytes of items than this; 0: never (10G)",
	         &options.split_bytes, 0, 1ull << 50),
	OPT_MS(0, "split-hot", "TIME", "split partitions that are hot for this long; 0: never (1m)",
	       &options.split_hot_ms, 0, 86400000),
	OPT_FLAG(0, "one-partition", "new tables have one partition, whatever their throughput",
	         &options.one_partition),
	OPT_MS(0, "stream", "TIME", "retention of the streams of a deleted table (24h)", &options.stream_ms, 0,
	       CORE_STREAM_MS_MAX),
	THROUGHPUT_LIMITS_OPTS(options.figures),
	OPT_END,
};
static const struct opt_usage usage = {
	.program = "ddb-autoadmin",
	.what = "control plane: create tables, place their replicas, and replace lost ones",
	.opts = opts,
};

/* The owner number of a lease: a hash of the address, so that a restarted process has the same number. */
static uint64_t owner_of(const char *addr)
{
	return bytes_fnv(BYTES_FNV, bytes_str(addr)) >> 1;
}

static void drain(void *arg)
{
	(void)arg;
	daemon_end(&d, DDB_EXIT_DONE);
}

static struct host *start_host(void)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.autoadmin);

	if (addr == NULL)
		opt_fail(&usage, "the cluster file names no autoadmin, and there is no --listen");
	options.cluster = &d.cluster;
	options.home = d.home;
	options.owner = owner_of(addr);
	return host_new(&d, addr, &options);
}

int main(int argc, char **argv)
{
	struct host *h = NULL;
	int code;

	log_open("ddb-autoadmin");
	core_options_default(&options);
	opt_parse(&usage, argc, argv);
	code = daemon_open(&d, "ddb-autoadmin", NET_AUTOADMIN, NULL);
	if (code == 0 && (h = start_host()) == NULL)
		code = DDB_EXIT_USAGE;
	if (code == 0) {
		daemon_ready(&d);
		code = daemon_run(&d, drain, NULL);
	}
	host_stop(h);
	daemon_close(&d);
	host_free(h);
	return code;
}
