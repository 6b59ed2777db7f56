/* ddb-node: storage and log replicas of many partitions.  See ddb-node(8). */
#include <stdlib.h>
#include <string.h>

#include "base/quantity.h"
#include "disk/held.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "check.h"
#include "encryption.h"
#include "home/home_memory.h"
#include "host.h"
#include "join.h"
#include "leftovers.h"
#include "notices.h"
#include "os/diskfree.h"
#include "os/privilege.h"
#include "rescue/rescue.h"
#include "settings/copy/settings_follow.h"
#include "settings/settings_file.h"
#include "show.h"
#include "undelete.h"

#define SEGMENT_BYTES_MIN (8u << 20)
#define SEGMENT_BYTES (16u << 20)
#define MEMORY_TRIM_BYTES (16u << 20)

static struct daemon d = DAEMON_INIT;
static const char *name, *rows, *check, *kernel;
static bool first_life, rescue;
static struct node_options node;
static uint64_t check_rate;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_STR(0, "node", "NAME", "this node's name in the cluster file", &name),
	OPT_FLAG(0, "first-life", "at a cluster's first start: take the node's incarnation from the cluster file",
	         &first_life),
	OPT_LAST(0, "vector-kernel", "NAME", "search vectors with avx2, neon or plain; default: the fastest", &kernel),
	OPT_STR(0, "rows", "PATH", "print the rows of a stopped node, its log or one data file, and exit", &rows),
	OPT_STR(0, "check", "PATH", "verify the checksums of a store or one data file, and exit", &check),
	OPT_SIZE(0, "check-rate", "BYTES", "with --check: read at most BYTES per second", &check_rate, 4096,
	         1ull << 40),
	OPT_FLAG(0, "rescue", NULL, &rescue),
	OPT_END,
};
static const struct opt_usage usage = {
	.program = "ddb-node",
	.what = "storage node: store and replicate the partitions of tables",
	.opts = opts,
};

static void check_environment(void)
{
	const char *wanted = getenv(SIZING_HOME_ENV_VECTORS);
	uint64_t bytes;

	if (wanted != NULL && *wanted != '\0' && !quantity_size(wanted, &bytes))
		opt_fail(&usage,
		         SIZING_HOME_ENV_VECTORS
		         " is \"%s\", which is not a valid size; use a value such as 512M or 2G",
		         wanted);
}

static uint64_t setting(enum setting id)
{
	return settings_state_number(&d.settings, id);
}

static void read_settings(struct host_options *o)
{
	diskfree_set_nodes(d.budgets.disk.nodes);
	o->node.service.vector_bytes = d.budgets.bytes[SIZING_VECTORS];
	o->node.replica.lease_us = setting(SETTING_LEASE) * 1000;
	o->node.replica.heartbeat_us = setting(SETTING_HEARTBEAT) * 1000;
	o->node.replica.election_us = setting(SETTING_ELECTION) * 1000;
	o->node.replica.watermark_bytes = setting(SETTING_WATERMARK);
	o->node.replica.archive_bytes = sizing_home_disk_limit(&d.budgets, &d.settings, SETTING_KEEP_UNARCHIVED);
	o->node.replica.stream_bytes = sizing_home_disk_limit(&d.budgets, &d.settings, SETTING_STREAM_BYTES);
	o->node.service.ttl_pass_us = setting(SETTING_SWEEP) * 1000;
	o->node.service.lock_us = setting(SETTING_LOCK) * 1000;
	o->node.service.ahead_us_max = setting(SETTING_AHEAD) * 1000;
	o->node.service.collection_bytes = setting(SETTING_COLLECTION_SIZE);
}

/* In memory the log competes with the tables for room. */
static void choose_log_sizes(struct host_options *o)
{
	uint64_t segment_bytes = setting(SETTING_SEGMENT), trim_bytes = setting(SETTING_COLLECT); /* 0: not given */
	bool in_memory = !file_is_syncing();

	o->first_segment_bytes = SEGMENT_BYTES_MIN;
	o->segment_bytes = segment_bytes != 0 ? segment_bytes : in_memory ? SEGMENT_BYTES_MIN : SEGMENT_BYTES;
	if (trim_bytes != 0)
		o->node.replica.trim_bytes = trim_bytes;
	else if (in_memory)
		o->node.replica.trim_bytes = MEMORY_TRIM_BYTES;
}

/* The next start joins anew.  Only a failure makes a supervisor start the node again. */
static int retire(struct identity *id, enum msg_standing why)
{
	id->replaceable = why != MSG_STANDING_DIVERGED;
	if (why != MSG_STANDING_DIVERGED)
		identity_give_up(id, "the node runs from an older copy");
	else if (notices_note_diverged(id->dir, id->incarnation) == 0)
		identity_give_up(id, "the node's history has diverged from the cluster's");
	return DDB_EXIT_IO;
}

static struct settings_follow *config;
static struct leftovers leftovers;

static int serve(const struct cluster_node *self, struct identity *id)
{
	struct host_options o = { .node = node, .leftover_bytes = &leftovers.bytes };
	enum msg_standing retired;
	struct host *h;
	int code = encryption_prepare(d.home, d.cluster.level, id, &o.key);

	if (code == 0)
		code = identity_add_key(id, o.key);
	if (code != 0)
		return code;
	choose_log_sizes(&o);
	read_settings(&o);
	leftovers_open(&leftovers, &d, id);
	undelete_arm(d.home, name, id);
	h = host_new(&d, self, id, &o, &code);
	if (h == NULL) {
		leftovers_close(&leftovers);
		return code;
	}
	leftovers_look(&leftovers);
	daemon_ready(&d);
	log_info("serves as incarnation %u", id->incarnation);
	config = settings_follow_open_node(&d, self->name);
	code = daemon_run(&d, host_stop, h);
	settings_follow_close(config);
	held_check_all();
	leftovers_close(&leftovers);
	retired = host_retired_as(h);
	host_free(h);
	return retired != MSG_STANDING_SOUND ? retire(id, retired) : code;
}

int main(int argc, char **argv)
{
	const struct cluster_node *self;
	struct identity id = { .lock = -1 };
	char process[CLUSTER_NAME_MAX + 8];
	int code;

	mem_keep((size_t)128 << 20); /* batches of entries */
	log_open("ddb-node");
	if (argc > 1 && strcmp(argv[1], UNDELETE_OPTION) == 0)
		return undelete_run(argv + 2);
	node_options_default(&node);
	check_environment();
	daemon_parse(&d, SETTING_BY_NODE, &usage, argc, argv);
	if (rows != NULL)
		return show_rows(rows);
	if (check != NULL)
		return check_files(check, check_rate);
	if (rescue && d.home_wanted != NULL)
		return privilege_become_owner(d.home_wanted) ? rescue_run(d.home_wanted) : DDB_EXIT_USAGE;
	if (name == NULL)
		opt_fail(&usage, "--node is missing");
	node.service.vector_kernel = vector_kernel_find(kernel);
	if (node.service.vector_kernel == NULL)
		opt_fail(&usage,
		         "--vector-kernel: this processor does not support the kernel \"%s\"; use %s, or leave the "
		         "option out",
		         kernel, vector_kernel_find(NULL)->name);
	snprintf(process, sizeof process, "node-%s", name);
	code = daemon_open(&d, "ddb-node", NET_NODE, process);
	self = code == 0 ? cluster_node(&d.cluster, name) : NULL;
	if (code == 0 && self == NULL) {
		log_err("node %s is not listed in the cluster file", name);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && settings_file_lacks_host_key(d.home)) {
		log_err("%s: " SETTINGS_FILE_NO_HOST_KEY, d.home);
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = home_memory_enter(d.home);
	if (code == 0)
		code = identity_open(&id, d.home, name, d.cluster.id);
	if (code == 0)
		code = identity_expect(&id, self->number);
	if (code == 0 && id.incarnation == 0) {
		id.number = self->number;
		code = first_life ? join_first(&id, self) : join_run(&d, self, &id);
	}
	if (code == 0 && id.incarnation != 0) {
		identity_not_new(&id);
		code = serve(self, &id);
	}
	identity_close(&id);
	daemon_close(&d);
	settings_follow_free(config);
	return code;
}
