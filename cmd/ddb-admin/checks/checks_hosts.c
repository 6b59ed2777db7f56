/* Are the hosts fit for production?  Each check ends with a finding that counts only if it has added no worse one. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "admin/restart.h"
#include "base/mem.h"
#include "checks/checks_impl.h"
#include "cli/figure.h"
#include "encrypt/census/encrypt_archive.h"

#define ZONES_MIN 3
#define SPREAD_US_MAX 500000          /* NTP does far better, and a node gives up its leads at ten times that */
#define FILES_MIN 16384               /* two ports with the default of 4096 clients each, and the stores */
#define MEMORY_BYTES_MIN (900u << 20) /* what the kernel leaves of 1 GB */
#define AUTO_RATIO_MAX 2              /* of the processes that a host could run to those that it does */
#define USER_KEY "~/ddb-host.key"
#define SERVICE_KEY "/etc/ddb/host.key"

/* If not, the point is unknown. */
static bool has_told(struct status *s, enum checks_point point, const struct status_host *h)
{
	if (!h->known)
		checks_add(s, (struct checks_about){ point, CHECKS_UNKNOWN, .host = h }, "%s",
		           h->nodes_up < h->nodes ? "a node does not answer"
		           : h->nodes > 0         ? "a node is of an earlier version, which does not report this"
		                                  : "only nodes report this, and there is none");
	return h->known;
}

/* Takes ownership of first.  NULL: the cluster is in memory, so a restart would lose it. */
static char *then_restart(const struct status *s, const struct status_host *h, char *first)
{
	char *option = checks_command(s, h, ""), *restart = restart_command(&h->told, option);
	char *all = s->in_memory ? NULL : restart == NULL ? mem_str(first) : mem_fmt("%s && %s", first, restart);

	free(first);
	free(option);
	free(restart);
	return all;
}

static bool is_service(const struct status_host *h)
{
	return h->told.manager == PROCESS_BY_SYSTEMD || h->told.manager == PROCESS_BY_UNITS;
}

static bool is_pod(const struct status_host *h)
{
	return h->told.manager == PROCESS_BY_KUBERNETES;
}

/* A host counts for one zone, whatever its nodes call theirs. */
void checks_zones(struct status *s)
{
	size_t zones = 0;

	for (size_t i = 0; i < s->hosts_n; i++) {
		size_t k = 0;

		if (s->hosts[i].zone == NULL)
			continue;
		while (s->hosts[k].zone == NULL || strcmp(s->hosts[k].zone, s->hosts[i].zone) != 0)
			k++;
		zones += k == i;
	}
	if (zones >= ZONES_MIN)
		checks_add(s, ABOUT(ZONES, CHECKS_OK), "%zu hosts in %zu zones", s->hosts_n, zones);
	else if (s->cluster.hosts_n > 0)
		checks_add(s,
		           ABOUT(ZONES, CHECKS_UNFIT,
		                 .command = is_pod(s->hosts) ? mem_str(HELM "hosts=3")
		                                             : checks_command(s, NULL, "ddb token create")),
		           "the hosts are in %s, and it takes three to survive the loss of one; add hosts in other "
		           "zones%s",
		           zones > 1 ? "two zones" : "one zone",
		           is_pod(s->hosts) ? "" : ", with `ddb join TOKEN --zone ZONE`");
	else if (s->hosts_n > 1)
		checks_add(s,
		           ABOUT(ZONES, CHECKS_UNFIT,
		                 .command = checks_command(s, NULL,
		                                           "ddb node add NAME --zone ZONE --addr tls:HOST:PORT")),
		           "the hosts are in fewer than three zones; add a node on a host in another zone");
	else
		checks_add(s,
		           ABOUT(ZONES, CHECKS_UNFIT,
		                 .command = mem_str("ddb init --service --addr ADDRESS --zone ZONE")),
		           "all data is on one machine; make a cluster of three hosts as in ddb-production(7), and "
		           "move the tables with `ddb sync`");
}

void checks_boot(struct status *s)
{
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (!has_told(s, CHECKS_BOOT, h) || h->told.boot == PROCESS_BOOT_STARTS)
			continue;
		if (h->told.boot == PROCESS_BOOT_BY_HAND)
			checks_add(s, ABOUT(BOOT, CHECKS_UNFIT, h),
			           "ddb was started by hand, and stays down after a reboot; see MOVING A HOST INTO THE "
			           "SERVICE in ddb-service(7)");
		else if (h->told.boot != PROCESS_BOOT_DISABLED)
			checks_add(s, ABOUT(BOOT, CHECKS_UNKNOWN, h),
			           "ddb runs in the foreground; if a manager starts it at boot, use --skip boot");
		else if (h->told.manager == PROCESS_BY_UNITS)
			checks_add(s, ABOUT(BOOT, CHECKS_UNFIT, h),
			           "the units stay down after a reboot; enable those of UNITS BY PROCESS in "
			           "ddb-service(7)");
		else
			checks_add(s, ABOUT(BOOT, CHECKS_UNFIT, h, mem_str("systemctl enable ddb")),
			           "ddb.service is not enabled, and stays down after a reboot");
	}
	checks_add(s, ABOUT(BOOT, CHECKS_OK), "every host starts at boot");
}

static const char *version_of(const struct status_process *p)
{
	return p->version != NULL ? p->version : "an earlier version";
}

void checks_version(struct status *s)
{
	const struct status_process *first = NULL;
	bool all = true;

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		all &= p->up;
		if (p->up && first == NULL)
			first = p;
		if (p->up && strcmp(version_of(p), version_of(first)) != 0) {
			checks_add(s, ABOUT(VERSION, CHECKS_UNFIT),
			           "%s runs %s, but %s runs %s; upgrade the remaining hosts, as in %s", first->name,
			           version_of(first), p->name, version_of(p),
			           s->manager == PROCESS_BY_KUBERNETES ? "ddb-containers(7)" : "ddb-production(7)");
			return;
		}
	}
	if (all && first != NULL)
		checks_add(s, ABOUT(VERSION, CHECKS_OK), "all processes run %s", version_of(first));
	else
		checks_add(s, ABOUT(VERSION, CHECKS_UNKNOWN), "a process does not answer");
}

/* The kernel knows whether NTP works, but a hardened service may not ask it. */
void checks_clocks(struct status *s)
{
	uint64_t spread_us = 0;

	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (!has_told(s, CHECKS_CLOCKS, h))
			continue;
		spread_us = MAX(spread_us, h->clock_spread_us);
		if (fabs(h->clock_ahead_s) * 1e6 > SPREAD_US_MAX)
			checks_add(s, ABOUT(CLOCKS, CHECKS_UNFIT, h, mem_str("apt install chrony && chronyc makestep")),
			           "the machine's clock is %.1f s %s the others; have NTP set it",
			           fabs(h->clock_ahead_s), h->clock_ahead_s > 0 ? "ahead of" : "behind");
	}
	if (s->hosts_n < 2)
		checks_add(s, ABOUT(CLOCKS, CHECKS_UNKNOWN), "there is no other host to compare with");
	checks_add(s, ABOUT(CLOCKS, CHECKS_OK), "they agree within %s", figure_us(MAX(spread_us, 1000)).text);
}

static char *raise_files(const struct status *s, const struct status_host *h)
{
	const char *dir = h->told.manager == PROCESS_BY_UNITS ? "/etc/systemd/system/ddb-.service.d"
	                                                      : "/etc/systemd/system/ddb.service.d";

	if (is_pod(h))
		return NULL;
	if (!is_service(h))
		return then_restart(s, h, mem_fmt("ulimit -n %d", FILES_MIN));
	return then_restart(s, h,
	                    mem_fmt("mkdir -p %s && printf '[Service]\\nLimitNOFILE=65536\\n' "
	                            ">%s/zz-files.conf && systemctl daemon-reload",
	                            dir, dir));
}

void checks_files(struct status *s)
{
	uint64_t least = UINT64_MAX;

	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (has_told(s, CHECKS_FILES, h) && h->told.files_max < FILES_MIN)
			checks_add(s, ABOUT(FILES, CHECKS_UNFIT, h, raise_files(s, h)),
			           "a process may open %" PRIu64 " files, and needs %d under load%s", h->told.files_max,
			           FILES_MIN, is_pod(h) ? "; raise LimitNOFILE of the container runtime" : "");
		least = MIN(least, h->told.files_max);
	}
	checks_add(s, ABOUT(FILES, CHECKS_OK), "each process may open %" PRIu64 " files", least);
}

static char *use_all_cores(const struct status *s, const struct status_host *h)
{
	char *set = is_pod(h) ? mem_str(HELM "settings.routers=auto,settings.nodes=auto")
	                      : checks_command(s, h, "ddb config set routers auto nodes auto");
	char *finish, *both;

	if (MAX(s->cluster.level, s->state.creator_level) >= FORMAT_LEVEL_SIBLINGS)
		return set;
	finish = checks_command(s, h, "ddb upgrade finish");
	both = mem_fmt("%s && %s", finish, set);
	free(finish);
	free(set);
	return both;
}

/* A cluster file that was written by hand has the lines that its author wants. */
void checks_cores(struct status *s)
{
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		bool by_units = h->told.manager == PROCESS_BY_UNITS;

		if (!has_told(s, CHECKS_CORES, h) || (h->addr != NULL && s->cluster.hosts_n == 0))
			continue;
		if (h->told.auto_nodes > AUTO_RATIO_MAX * h->nodes ||
		    (h->routers > 0 && h->told.auto_routers > AUTO_RATIO_MAX * h->routers))
			checks_add(s, ABOUT(CORES, CHECKS_UNFIT, h, by_units ? NULL : use_all_cores(s, h)),
			           "%zu router%s and %zu node%s cannot use %" PRIu32
			           " cores, which are enough for %" PRIu32 " and %" PRIu32
			           "; %s, or lower the setting cores",
			           h->routers, h->routers == 1 ? "" : "s", h->nodes, h->nodes == 1 ? "" : "s",
			           h->told.cores, h->told.auto_routers, h->told.auto_nodes,
			           by_units ? "use ddb.service in place of the units by process" : "run more");
	}
	checks_add(s, ABOUT(CORES, CHECKS_OK), "no host lacks routers or nodes for its cores");
}

static char *raise_memory(const struct status_host *h)
{
	if (is_pod(h))
		return mem_str(HELM "resources.limits.memory=2Gi");
	return h->told.manager == PROCESS_BY_SYSTEMD
	               ? mem_str("systemctl set-property ddb MemoryMax=infinity MemoryHigh=infinity")
	               : NULL;
}

void checks_memory(struct status *s)
{
	uint64_t least = UINT64_MAX;

	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		least = MIN(least, h->told.memory_bytes);
		if (!has_told(s, CHECKS_MEMORY, h))
			continue;
		if (h->told.memory_bytes < MEMORY_BYTES_MIN)
			checks_add(s, ABOUT(MEMORY, CHECKS_UNFIT, h, raise_memory(h)),
			           "ddb may use %s of memory, and needs 1G; add memory, or raise the limit or the "
			           "setting host-memory",
			           figure_bytes(h->told.memory_bytes).text);
		else if (h->resident_bytes > h->told.memory_bytes / 10 * 9)
			checks_add(s, ABOUT(MEMORY, CHECKS_UNFIT, h, raise_memory(h)),
			           "ddb uses %s of its %s of memory; add memory, raise the limit, or lower the setting "
			           "memory",
			           figure_bytes(h->resident_bytes).text, figure_bytes(h->told.memory_bytes).text);
		else if (h->told.budget_bytes > h->told.memory_bytes)
			checks_add(s, ABOUT(MEMORY, CHECKS_UNFIT, h, checks_command(s, h, "ddb config")),
			           "the caches and buffers of all processes may grow to %s, but ddb has %s of memory; "
			           "unset or lower the settings that end in memory, or run fewer routers",
			           figure_bytes(h->told.budget_bytes).text, figure_bytes(h->told.memory_bytes).text);
	}
	checks_add(s, ABOUT(MEMORY, CHECKS_OK), "each host has at least %s", figure_bytes(least).text);
}

void checks_sync(struct status *s)
{
	uint64_t most = 0;

	if (s->in_memory) {
		checks_add(s, ABOUT(SYNC, CHECKS_UNFIT),
		           "nothing is synced or kept; start a cluster without --in-memory");
		return;
	}
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (h->sync_us > CHECKS_SYNC_US_MAX)
			checks_add(s, ABOUT(SYNC, CHECKS_WARNING, .command = checks_command(s, NULL, "ddb top")),
			           "the disk of %s is slow: a sync takes %s, which can delay writes; take other load "
			           "off that disk, or replace it",
			           h->slowest, figure_us(h->sync_us).text);
		else if (has_told(s, CHECKS_SYNC, h) && h->sync_us == 0)
			checks_add(s, ABOUT(SYNC, CHECKS_UNKNOWN, h), "too little was written since the start");
		most = MAX(most, h->sync_us);
	}
	checks_add(s, ABOUT(SYNC, CHECKS_OK), "the slowest disk syncs in %s", figure_us(most).text);
}

void checks_space(struct status *s)
{
	unsigned most = 0;

	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++)
		if (p->told.disk_low.n > 0 && p->told.disk_full == MSG_ROOM_FOR_ALL)
			checks_add(s,
			           ABOUT(SPACE, CHECKS_WARNING, .command = checks_command(s, NULL, "ddb du"),
			                 .process = p),
			           "%s is low on disk space: %" PRIu64
			           " MB are left for %.*s; add space or delete data, before writes stop",
			           p->name, p->told.disk_free_bytes >> 20, BYTES_ARG(p->told.disk_low));
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (has_told(s, CHECKS_SPACE, h) && !h->disk_low && h->used_percent > CHECKS_USED_PERCENT_MAX)
			checks_add(s, ABOUT(SPACE, CHECKS_UNFIT, h, checks_command(s, h, "ddb du")),
			           "the disk is %u%% full, with %s free; add space or delete data", h->used_percent,
			           figure_bytes(h->free_bytes).text);
		most = MAX(most, h->used_percent);
	}
	checks_add(s, ABOUT(SPACE, CHECKS_OK), "the fullest disk is %u%% full", most);
}

static char *listen_at(const struct status *s, const struct status_host *h, const char *setting, int port)
{
	bool is_v6 = h->addr != NULL && strchr(h->addr, '[') != NULL;
	char *set = mem_fmt("ddb config set %s %s:%d", setting, is_v6 ? "'[::]'" : "0.0.0.0", port);
	char *all = then_restart(s, h, checks_command(s, h, set));

	free(set);
	return all;
}

void checks_tls(struct status *s)
{
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++) {
		if (h->any_key)
			checks_add(s, ABOUT(TLS, CHECKS_UNFIT, h), "any key is accepted; restart without --any-key");
		if (h->routers_up < h->routers)
			checks_add(s, ABOUT(TLS, CHECKS_UNKNOWN, h), "a router does not answer");
		else if (h->routers == 0 && s->routers_are_local)
			checks_add(s, ABOUT(TLS, CHECKS_UNKNOWN, h),
			           "the cluster file has no address of a router there");
		else if (h->routers_tls < h->routers && has_told(s, CHECKS_TLS, h))
			checks_add(s,
			           ABOUT(TLS, CHECKS_UNFIT, h,
			                 is_pod(h) ? mem_str(HELM "tls.secretName=SECRET")
			                           : listen_at(s, h, "tls-listen", 8443)),
			           "clients have no port with TLS");
	}
	checks_add(s, ABOUT(TLS, CHECKS_OK), "every router serves HTTPS");
}

static void find_encryption_troubles(struct status *s)
{
	if (s->local.key_fault.n > 0)
		checks_add_trouble(s, "encryption", "this host would not start again: %.*s",
		                   BYTES_ARG(s->local.key_fault));
	for (size_t i = 0; s->local.demands_encryption && i < s->census.hosts_n; i++)
		if (s->census.hosts[i].home == NULL && s->census.hosts[i].plain)
			checks_add_trouble(s, "encryption",
			                   "the cluster demands encryption, but host %s does not encrypt; run `ddb "
			                   "encrypt on` there",
			                   s->census.hosts[i].name);
	if (s->local.lacks_archive_key)
		checks_add_trouble(s, "encryption", ENCRYPT_ARCHIVE_NO_KEY, s->home);
}

static char *turn_encryption_on(const struct status *s, const struct status_host *h)
{
	char *make, *use, *both;

	if (is_pod(h))
		return mem_str(HELM "keys.encryption=SECRET");
	make = checks_command(s, h,
	                      is_service(h) ? "mkdir -p /etc/ddb && ddb encrypt new-key " SERVICE_KEY
	                                    : "ddb encrypt new-key " USER_KEY);
	use = mem_fmt("%s && ddb encrypt on --key-file %s", make, is_service(h) ? SERVICE_KEY : USER_KEY);
	both = checks_command(s, h, use);
	free(make);
	free(use);
	return both;
}

void checks_encryption(struct status *s)
{
	find_encryption_troubles(s);
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++)
		if (has_told(s, CHECKS_ENCRYPTION, h) && h->nodes_keyed < h->nodes)
			checks_add(s, ABOUT(ENCRYPTION, CHECKS_UNFIT, h, turn_encryption_on(s, h)),
			           "the files are not encrypted");
	checks_add(s, ABOUT(ENCRYPTION, CHECKS_OK), "every host encrypts what it writes");
}

static char *serve_metrics(const struct status *s, const struct status_host *h)
{
	char *set = listen_at(s, h, "metrics-listen", 9470), *all;

	if (set == NULL || h->told.manager != PROCESS_BY_UNITS)
		return set;
	all = mem_fmt("%s && systemctl enable --now ddb-exporter", set);
	free(set);
	return all;
}

void checks_metrics(struct status *s)
{
	for (const struct status_host *h = s->hosts; h < s->hosts + s->hosts_n; h++)
		if (h->told.starting && !h->told.serves_metrics)
			checks_add(s, ABOUT(METRICS, CHECKS_UNKNOWN, h), CHECKS_STARTING);
		else if (has_told(s, CHECKS_METRICS, h) && !h->told.serves_metrics)
			checks_add(s, ABOUT(METRICS, CHECKS_UNFIT, h, serve_metrics(s, h)),
			           "Prometheus has no address to scrape, so no alert fires");
	checks_add(s, ABOUT(METRICS, CHECKS_OK), "every host has an address for Prometheus");
}
