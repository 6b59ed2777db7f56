/* The command line of `ddb up`, `ddb init` and `ddb join`.  Most options are settings (settings/settings.def). */
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "grammar/command.h"
#include "handover/handover_exec.h"
#include "home/home_installed.h"
#include "home/home_region.h"
#include "settings/settings_opts.h"
#include "up/up.h"
#include "up/up_regions.h"

static void choose_regions(const struct opt_usage *usage, struct up *u, const char *region, const char *list)
{
	struct buf why = { 0 };

	if (region != NULL && list != NULL)
		opt_fail(usage, "--regions names all regions; it cannot be combined with --region");
	if (list != NULL && u->isolate)
		opt_fail(usage, "--regions is for global tables; it cannot be combined with --isolate");
	if (list != NULL && !up_regions_parse(u, list, &why))
		opt_fail(usage, "%.*s", BYTES_ARG(why));
	u->region_given = region != NULL;
	if (region != NULL || list != NULL)
		u->region = region != NULL ? region : u->regions.v[0];
}

static void check_options(const struct opt_usage *usage, const struct up *u, const char *home)
{
	if ((u->ephemeral || u->in_memory) && home != NULL)
		opt_fail(usage, "%s makes a home of its own; it cannot be combined with --home",
		         u->in_memory ? "--in-memory" : "--ephemeral");
	if (u->in_memory && u->replicas > 1)
		opt_fail(usage, "--in-memory has one replica; for three in a temporary home, use --ephemeral");
	if (u->in_memory && u->new_cluster)
		opt_fail(usage, "--in-memory runs on one host; it cannot be combined with --new-cluster");
	if (u->isolate && u->new_cluster)
		opt_fail(usage, "--isolate runs on one host; it cannot be combined with --new-cluster");
	if (u->seed != NULL && !u->guard.any_key)
		opt_fail(usage, "--seed is for tests, and needs --any-key; otherwise use `ddb create` and `ddb load`");
	home_seed_check_opts(usage, u->seed, &u->seed_opts);
	if (u->throttle && (settings_state_number(&u->settings, SETTING_NO_THROTTLE) != 0 || u->guard.any_key))
		opt_fail(usage, "--throttle cannot be combined with --no-throttle or --any-key");
}

/* The defaults are not those of `ddb up`.  NULL hides the option. */
static const char *help_for_host(const char *option)
{
	const struct setting_info *s = settings_find(bytes_str(option));

	if (s == NULL || s->group != SETTING_IN_SIZING || s->programs != SETTING_BY_UP)
		return NULL;
	if (s->id == SETTING_ROUTERS)
		return "number of routers; auto fits them to the cores and memory (default: auto)";
	return s->id == SETTING_NODES ? "number of storage nodes (default: auto)" : s->help;
}

/* Append the rows of `all` that suit one host of several.  --help shows only those that size the host. */
static void keep_for_host(const struct opt *all, struct opt **kept, size_t *n)
{
	static const char *const others[] = { "ephemeral",    "in-memory",   "replicas", "regions",
		                              "region-delay", "new-cluster", "throttle", "isolate",
		                              "seed",         "parameter",   "stage",    "format-level" };

	for (; all->type != OPT_TYPE_END; all++) {
		bool suits = all->name != NULL;

		if (all->type == OPT_TYPE_TABLE)
			keep_for_host(all->to.table, kept, n);
		for (size_t i = 0; suits && i < ARRAY_LEN(others); i++)
			suits = strcmp(all->name, others[i]) != 0;
		if (suits) {
			MEM_PUSH(*kept, *n, *all);
			(*kept)[*n - 1].help = help_for_host(all->name);
		}
	}
}

/* `ddb up` itself has no options in its usage. */
static int parse(const struct opt_usage *own, const struct opt *of_up, int argc, char **argv)
{
	struct opt_usage usage = *own;
	struct opt *both = NULL;
	size_t n = 0;
	int first;

	if (own->opts != NULL) {
		MEM_PUSH(both, n, (struct opt)OPT_TABLE(own->opts));
		keep_for_host(of_up, &both, &n);
		MEM_PUSH(both, n, (struct opt)OPT_END);
	}
	usage.opts = both != NULL ? both : of_up;
	first = command_parse(&usage, argc, argv);
	free(both);
	return first;
}

struct given {
	const char *home, *region, *regions;
	int replicas;
};

#define SETTINGS(group) OPT_TABLE(settings_opts_group(settings, SETTING_IN_##group))

static int read_options(struct up *u, struct given *g, const struct opt_usage *own, int argc, char **argv)
{
	static const char *const replica_choices[] = { "1", "3", NULL };
	struct settings_opts *settings = settings_opts_new(SETTING_BY_UP);
	const struct opt any_key[] = { ORIGIN_CHECK_OPTS(u->guard), OPT_END };
	const struct opt opts[] = {
		OPT_FLAG('d', "detach", "run in the background once the cluster is ready", &u->detach),
		OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &g->home),
		SETTINGS(COMMON),
		OPT_CHOICE(0, "replicas", "1|3", "replicas of each item, one per zone; first start only (default: 3)",
		           &g->replicas, replica_choices),
		OPT_LAST(0, "region", "NAME",
		         "region of a new cluster (default: $AWS_REGION or us-east-1), or the one to start",
		         &g->region),
		OPT_STR(0, "credentials", "FILE",
		        "access keys that clients sign with, in the format of ~/.aws/credentials", &u->credentials),
		OPT_FLAG(0, "in-memory", "for tests: use a temporary home with one replica and no syncing to disk",
		         &u->in_memory),
		any_key[0],
		OPT_HEADING("Tests"),
		OPT_FLAG(0, "ephemeral", "use a temporary home on disk, and remove it on exit", &u->ephemeral),
		OPT_FLAG(0, "isolate", "like --any-key, with separate tables per key and region; first start only",
		         &u->isolate),
		OPT_STR(0, "seed", "DIR", "with --any-key: create the tables and items in these files at startup",
		        &u->seed),
		HOME_SEED_OPTS(0, u->seed_opts),
		OPT_TABLE(any_key + 1),
		OPT_HEADING("First start"),
		OPT_LAST(0, "account", "ID", "account ID in ARNs, 12 digits (default: " CLUSTER_ACCOUNT ")",
		         &u->account),
		UP_LEVEL_OPT(*u),
		OPT_FLAG(0, "new-cluster", "with a hand-written cluster file: declare that no host has run before",
		         &u->new_cluster),
		OPT_HEADING("Clients"),
		SETTINGS(CLIENTS),
		OPT_HEADING("Throughput"),
		SETTINGS(THROUGHPUT),
		OPT_FLAG(0, "throttle", "enforce provisioned capacity in a home created by an earlier version",
		         &u->throttle),
		OPT_HEADING("Tables"),
		SETTINGS(TABLES),
		OPT_HEADING("Cores and memory"),
		SETTINGS(SIZING),
		OPT_HEADING("Disk"),
		SETTINGS(SPACE),
		OPT_HEADING("Encryption at rest"),
		OPT_STR(0, "encryption-key", "FILE", "encrypt the home from now on, with the host keys in this file",
		        &u->encryption.given.file),
		OPT_STR(0, "encryption-key-command", "COMMAND",
		        "the same, but read the keys from this shell command's output", &u->encryption.given.command),
		OPT_HEADING("Archive and verification"),
		SETTINGS(ARCHIVE),
		OPT_HEADING("Failover"),
		SETTINGS(FAILOVER),
		OPT_HEADING("Several regions"),
		OPT_STR(0, "regions", "A,B,...", "run several regions behind one port, for global tables", &g->regions),
		OPT_MS(0, "region-delay", "TIME", "delay replication between the regions by this time, from now on",
		       &u->region_delay_ms, 0, CLUSTER_DELAY_MS_MAX),
		SETTINGS(REGIONS),
		OPT_HEADING("Startup"),
		OPT_MS(0, "wait", "TIME",
		       "fail if the cluster is not ready in this time (default: 60s with -d, else no limit)",
		       &u->wait_ms, 100, 86400000),
		OPT_END,
	};
	int first = parse(own, opts, argc, argv);

	settings_opts_take(settings, own, &u->settings);
	settings_opts_free(settings);
	return first;
}

int up_parse(struct up *u, const struct opt_usage *own, int argc, char **argv, const char **home, const char **region)
{
	struct given g = { .replicas = -1 };
	int first;

	up_init(u);
	first = read_options(u, &g, own, argc, argv);
	if (g.replicas >= 0)
		u->replicas = g.replicas == 0 ? 1 : 3;
	u->guard.any_key |= u->isolate;
	check_options(own, u, g.home);
	choose_regions(own, u, g.region, g.regions);
	if (u->for_service && g.home == NULL)
		g.home = HOME_INSTALLED;
	up_settings_load(u, own, g.home);
	if (own->opts == NULL)
		log_open("ddb"); /* from here on this is a daemon */
	u->suggests = settings_state_source(&u->settings, SETTING_ROUTERS) == SETTING_FROM_DEFAULT && !u->in_memory &&
	              !u->ephemeral;
	*home = g.home;
	*region = g.regions == NULL ? home_region_wanted(g.region) : NULL;
	up_handover_remember(u, first, argv);
	if (handover_exec_is_due())
		exit(up_start(u, *home, *region)); /* the command has done the rest of its work already */
	return first;
}
