/* ddb-node: storage and log replicas of many partitions.  See ddb-node(8). */
#include <stdlib.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "check.h"
#include "home/home_memory.h"
#include "host.h"
#include "join.h"
#include "notices.h"
#include "os/resources.h"
#include "show.h"

#define SEGMENT_BYTES_MIN (8u << 20)
#define SEGMENT_BYTES (16u << 20)
#define MEMORY_TRIM_BYTES (16u << 20)
/* Each cache gets this part of the host's memory: `ddb up` runs three nodes there, and the page cache needs some. */
#define MEMORY_PART 8u

static struct daemon d = DAEMON_INIT;
static const char *name, *rows, *check, *kernel;
static bool first_life;
static struct node_options node;
static uint64_t lease_ms, heartbeat_ms, election_ms, ttl_pass_ms, lock_ms, ahead_ms; /* as in node, in milliseconds */
static uint64_t trim_bytes, segment_bytes;                                           /* 0: not given */
static uint64_t check_rate, memory_bytes;

static const struct opt opts[] = {
	DAEMON_OPTS(d),
	OPT_STR(0, "node", "NAME", "this node's name in the cluster file", &name),
	OPT_FLAG(0, "first-life", "first start of a cluster: take the incarnation from the cluster file", &first_life),
	OPT_MS(0, "lease", "TIME", "length of a leader's lease", &lease_ms, 50, 60000),
	OPT_MS(0, "heartbeat", "TIME", "how often leases are renewed", &heartbeat_ms, 10, 20000),
	OPT_MS(0, "election", "TIME", "election timeout", &election_ms, 10, 60000),
	OPT_SIZE(0, "collect", "BYTES", "trim the log when it is longer than this", &trim_bytes, 1u << 20, 1ull << 40),
	OPT_SIZE(0, "watermark", "BYTES", "keep log for a lagging replica up to this size; then it gets a snapshot",
	         &node.replica.watermark_bytes, 1u << 20, 1ull << 40),
	OPT_SIZE(0, "keep-unarchived", "BYTES", "keep log for the archive up to this size; then it has a gap",
	         &node.replica.archive_bytes, 1u << 20, 1ull << 40),
	OPT_SIZE(0, "stream-bytes", "BYTES", "space for the change logs of all streams on this node",
	         &node.replica.stream_bytes, 1u << 20, 1ull << 50),
	OPT_MS(0, "lock", "TIME", "ask the ledger about transaction locks older than this", &lock_ms, 10, 600000),
	OPT_SIZE(0, "segment", "BYTES", "size of a WAL segment", &segment_bytes, SEGMENT_BYTES_MIN,
	         WAL_SEGMENT_BYTES_MAX),
	OPT_MS(0, "sweep", "TIME", "search a partition for expired items and tombstones at most this often",
	       &ttl_pass_ms, 10, 86400000),
	OPT_MS(0, "ahead", "TIME", "a write of another region waits while it is further ahead of the clock", &ahead_ms,
	       10, 3600000),
	OPT_SIZE(0, "collection-size", "BYTES", "size limit of an item collection in a table with local indexes",
	         &node.service.collection_bytes, 1024, 1ull << 50),
	OPT_SIZE(0, "memory", "BYTES",
	         "memory for filters, indexes and cached blocks; default: an eighth of the host's", &memory_bytes,
	         64u << 10, 1ull << 50),
	OPT_SIZE(0, "vector-memory", "BYTES",
	         "memory for the vectors of searched indexes; default: an eighth of the host's",
	         &node.service.vector_bytes, 0, 1ull << 50),
	OPT_STR(0, "vector-kernel", "NAME", "search vectors with avx2, neon or plain; default: the fastest", &kernel),
	OPT_STR(0, "rows", "PATH", "print the rows of a stopped node's store or log, or of one run, and exit", &rows),
	OPT_STR(0, "check", "PATH", "verify the checksums of a store or of one run, and exit", &check),
	OPT_SIZE(0, "check-rate", "BYTES", "with --check: read at most this much a second", &check_rate, 4096,
	         1ull << 40),
	OPT_END,
};
static const struct opt_usage usage = {
	.program = "ddb-node",
	.what = "storage node",
	.opts = opts,
};

static uint64_t default_vector_bytes(uint64_t bytes)
{
	const char *wanted = getenv("DDB_VECTOR_MEMORY");

	if (wanted != NULL && *wanted != '\0' && !opt_size(wanted, &bytes))
		opt_fail(&usage, "DDB_VECTOR_MEMORY is \"%s\", which is no size; write it like 512M or 2G", wanted);
	return bytes;
}

static void set_defaults(void)
{
	node_options_default(&node);
	memory_bytes = resources_available("").memory_bytes / MEMORY_PART;
	node.service.vector_bytes = default_vector_bytes(memory_bytes);
	lease_ms = node.replica.lease_us / 1000;
	heartbeat_ms = node.replica.heartbeat_us / 1000;
	election_ms = node.replica.election_us / 1000;
	ttl_pass_ms = node.service.ttl_pass_us / 1000;
	lock_ms = node.service.lock_us / 1000;
	ahead_ms = node.service.ahead_us_max / 1000;
}

/* In memory the log competes with the tables for room. */
static void choose_log_sizes(struct host_options *o)
{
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
	if (why != MSG_STANDING_DIVERGED)
		identity_give_up(id, "the node runs from an older copy");
	else if (notices_note_diverged(id->dir, id->incarnation) == 0)
		identity_give_up(id, "the node has another history than the cluster");
	return DDB_EXIT_IO;
}

static int serve(const struct cluster_node *self, struct identity *id)
{
	struct host_options o = { .node = node, .memory_bytes = memory_bytes };
	enum msg_standing retired;
	struct host *h;
	int code;

	choose_log_sizes(&o);
	o.node.replica.lease_us = lease_ms * 1000;
	o.node.replica.heartbeat_us = heartbeat_ms * 1000;
	o.node.replica.election_us = election_ms * 1000;
	o.node.service.ttl_pass_us = ttl_pass_ms * 1000;
	o.node.service.lock_us = lock_ms * 1000;
	o.node.service.ahead_us_max = ahead_ms * 1000;
	h = host_new(&d, self, id, &o, &code);
	if (h == NULL)
		return code;
	daemon_ready(&d);
	log_info("serves as incarnation %u", id->incarnation);
	code = daemon_run(&d, host_stop, h);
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
	set_defaults();
	opt_parse(&usage, argc, argv);
	if (rows != NULL)
		return show_rows(rows);
	if (check != NULL)
		return check_files(check, check_rate);
	if (name == NULL)
		opt_fail(&usage, "--node is missing");
	if (segment_bytes % WAL_SEGMENT_BLOCK != 0)
		opt_fail(&usage, "--segment must be a multiple of 4K");
	node.service.vector_kernel = vector_kernel_find(kernel);
	if (node.service.vector_kernel == NULL)
		opt_fail(&usage,
		         "--vector-kernel: this processor has no kernel \"%s\"; use %s, or leave the option out",
		         kernel, vector_kernel_find(NULL)->name);
	snprintf(process, sizeof process, "node-%s", name);
	code = daemon_open(&d, "ddb-node", NET_NODE, process);
	self = code == 0 ? cluster_node(&d.cluster, name) : NULL;
	if (code == 0 && self == NULL) {
		log_err("the cluster file has no node %s", name);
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
	if (code == 0 && id.incarnation != 0)
		code = serve(self, &id);
	identity_close(&id);
	daemon_close(&d);
	return code;
}
