/* ddb-hostd: admits hosts, and keeps this host's cluster file up to date.  See ddb-hostd(8). */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "crypto/host_keys.h"
#include "daemon/daemon.h"
#include "daemon/late_address.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "join/join_file.h"
#include "os/notify.h"
#include "serve.h"

static struct daemon d = DAEMON_INIT; /* only its options: this program forks */
static const struct opt opts[] = { DAEMON_OPTS(d), OPT_END };
static const struct opt_usage usage = {
	.program = "ddb-hostd",
	.what = "admit hosts to the cluster, and keep this host's cluster file up to date",
	.opts = opts,
};

static int descriptor(uint64_t option)
{
	return option == DAEMON_FD_NONE ? -1 : (int)option;
}

static int run(struct hostd *h, const struct cluster *c)
{
	const struct cluster_host *self = host_cert_self(h->home, c);
	const struct cluster_node *node = self != NULL ? cluster_node(c, self->name) : NULL;
	struct endpoint at;
	char *addr;
	int code;

	if (join_file_say_removed(h->home))
		return DDB_EXIT_FENCED;
	if (node == NULL || !join_list_host_of(bytes_str(node->addr), &at)) {
		log_err("%s/cluster does not list this host; only hosts set up with `ddb init` or `ddb join` need this "
		        "program",
		        h->home);
		return DDB_EXIT_USAGE;
	}
	if (late_address_of_host(h->home, c) != 0)
		return DDB_EXIT_UNAVAILABLE;
	memcpy(h->key, self->key, sizeof h->key);
	h->tls = join_link_ctx(h->home);
	if (h->tls == NULL)
		return DDB_EXIT_USAGE;
	addr = join_list_addr(&at, JOIN_LIST_HOSTD);
	h->stats = stats_new();
	code = h->stats != NULL ? serve_run(h, c, addr, descriptor(d.ready_fd), descriptor(d.life_fd)) : DDB_EXIT_IO;
	stats_free(h->stats);
	free(addr);
	tls_ctx_free(h->tls);
	return code;
}

int main(int argc, char **argv)
{
	struct cluster c = { 0 };
	struct hostd h = { .daemon = &d };
	int code;

	log_open("ddb-hostd");
	daemon_parse(&d, SETTING_BY_OTHER, &usage, argc, argv);
	notify_open();
	log_queue_open();
	umask(077);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	code = home_open(d.home_wanted, &h.home, &c);
	if (c.hosts_n > 0)
		code = notify_retry(code); /* only the host key can be missing */
	if (code == 0)
		host_keys_guard_core(h.home);
	if (code == 0 && !settings_state_open(&d.settings, h.home))
		code = DDB_EXIT_USAGE;
	daemon_limit_log(&d);
	if (code == 0)
		code = run(&h, &c);
	settings_state_fini(&d.settings);
	cluster_fini(&c);
	free(h.home);
	return code;
}
