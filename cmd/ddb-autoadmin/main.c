/* ddb-autoadmin: the control plane.  See ddb-autoadmin(8). */
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "core.h"
#include "home/home_region.h"
#include "host.h"

static struct daemon d = DAEMON_INIT;
static struct core_options options;
static const char *listen_addr;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_LAST('l', "listen", "ADDR", "listen on this address (default: the one in the cluster file)", &listen_addr),
	OPT_FLAG(0, "one-partition", "create tables with one partition, regardless of their throughput",
	         &options.one_partition),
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

static void read_settings(void)
{
	options.lease_ms = settings_state_number(&d.settings, SETTING_AUTOADMIN_LEASE);
	options.await_ms = settings_state_number(&d.settings, SETTING_TABLE_WAIT);
	options.replace_ms = settings_state_number(&d.settings, SETTING_REPLACE_AFTER);
	options.split_bytes = settings_state_number(&d.settings, SETTING_SPLIT_BYTES);
	options.split_hot_ms = settings_state_number(&d.settings, SETTING_SPLIT_HOT);
	options.minute_ms = settings_state_number(&d.settings, SETTING_SCALING_MINUTE);
	options.stream_ms = settings_state_number(&d.settings, SETTING_STREAM_RETENTION);
	options.figures = settings_state_limits(&d.settings);
}

static void on_settings(void *host)
{
	read_settings();
	host_set_options(host, &options);
}

/* The option --format-level of `ddb up` applies to all regions of a home. */
static bool keeps_level(void)
{
	char *first = home_region_first(d.home);
	bool keeps = home_has(first, HOME_KEEP_LEVEL);

	free(first);
	return keeps;
}

static struct host *start_host(void)
{
	const char *addr = listen_addr != NULL ? listen_addr : daemon_own(&d, &d.cluster.autoadmin);

	if (addr == NULL)
		opt_fail(&usage, "no address to listen on: give --listen, or add an autoadmin to the cluster file");
	read_settings();
	options.cluster = &d.cluster;
	options.home = d.home;
	options.owner = owner_of(addr);
	options.keeps_level = keeps_level();
	return host_new(&d, addr, &options);
}

int main(int argc, char **argv)
{
	struct host *h = NULL;
	int code;

	log_open("ddb-autoadmin");
	core_options_default(&options);
	daemon_parse(&d, SETTING_BY_AUTOADMIN, &usage, argc, argv);
	code = daemon_open(&d, "ddb-autoadmin", NET_AUTOADMIN, NULL);
	if (code == 0 && (h = start_host()) == NULL)
		code = DDB_EXIT_USAGE;
	if (code == 0) {
		daemon_on_settings(&d, on_settings, h);
		daemon_ready(&d);
		code = daemon_run(&d, host_drain, h);
	}
	host_stop(h);
	daemon_close(&d);
	host_free(h);
	return code;
}
