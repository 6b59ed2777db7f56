#include "daemon/late_address.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "home/here.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "os/endpoint.h"
#include "os/notify.h"

#define LATE_MS 20000

static bool is_absent(struct endpoint at)
{
	struct sockaddr_storage addr;
	bool absent;
	socklen_t n;
	int fd;

	at.port = 0;
	n = endpoint_is_address(at.host) ? endpoint_addr(&at, &addr) : 0;
	fd = n > 0 ? socket(addr.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
	if (fd < 0)
		return false;
	absent = bind(fd, (struct sockaddr *)&addr, n) != 0 && errno == EADDRNOTAVAIL;
	close(fd);
	return absent;
}

/* Takes ownership of advice. */
static int await_address(struct endpoint at, char *advice)
{
	struct wait w = wait_begin(LATE_MS, WAIT_CLUSTER);
	bool absent = is_absent(at);

	if (absent)
		log_err("waiting for the address %s, which this machine does not have; %s", at.host, advice);
	while (absent && wait_more(&w))
		absent = is_absent(at);
	free(advice);
	return absent ? DDB_EXIT_UNAVAILABLE : 0;
}

static bool has_process_here(const char *home, const struct cluster *c)
{
	const struct cluster_addrs *kinds[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };

	for (size_t i = 0; i < c->nodes_n; i++)
		if (here_has_addr(home, c->nodes[i].addr))
			return true;
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		for (size_t k = 0; k < kinds[i]->n; k++)
			if (here_has_addr(home, kinds[i]->v[k]))
				return true;
	return false;
}

int late_address_of_host(const char *home, const struct cluster *c)
{
	char *own = notify_is_on() ? host_cert_addr(home) : NULL, *option = home_option(home);
	struct endpoint at = { 0 };
	int code = 0;

	if (own != NULL && snprintf(at.host, sizeof at.host, "%s", own) < (int)sizeof at.host)
		code = await_address(
			at,
			mem_fmt("if its address has changed, stop the service, and run `ddb address%s NEW`", option));
	/* A cluster file that was written by hand does not say which address is this host's. */
	if (notify_is_on() && own == NULL && !has_process_here(home, c)) {
		log_err("waiting for an address: none of those in %s/cluster belongs to this machine", home);
		code = DDB_EXIT_UNAVAILABLE;
	}
	free(option);
	free(own);
	return code;
}

int late_address_of_settings(const struct settings_state *s)
{
	int code = 0;

	for (enum setting id = 0; notify_is_on() && code == 0 && id < SETTINGS_N; id++) {
		const struct setting_info *info = settings_info(id);
		const char *text = settings_state_text(s, id);
		struct endpoint at;

		if (info->type == SETTING_IS_ADDRESS && text != NULL && endpoint_parse(text, &at))
			code = await_address(at, mem_fmt("the address comes from the setting %s", info->name));
	}
	return code;
}
