/*
 * Each host has a home in a real directory, for the few small files that the programs read and write.
 * t/tests.mk links a copy of each main.c for each host, with its variables in a section of their own.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/mem.h"
#include "home/cluster.h"
#include "cmd/ddb-autoadmin/core.h"
#include "cmd/ddb-node/node.h"
#include "cmd/ddb-node/replica/replica_impl.h"
#include "cmd/ddb-router/audit/audit_writer.h"
#include "item/item_build.h"
#include "net/net_core.h"
#include "routers.h"
#include "t/lib/heap.h"
#include "t/lib/seeds.h"

#define PORT_FIRST 7000 /* and the number of the program */
#define SEGMENT_BYTES (64 * WAL_SEGMENT_BLOCK)

#define COPIES(X)                                                                                                   \
	X(ROUTER, router, 0) X(ROUTER, router, 1) X(ROUTER, router, 2) X(ROUTER, router, 3)                         \
	X(NODE, node, 0) X(NODE, node, 1) X(NODE, node, 2) X(NODE, node, 3)                                     \
	X(MEMDS, memds, 0) X(MEMDS, memds, 1) X(MEMDS, memds, 2)                                                    \
	X(AUTOADMIN, autoadmin, 0) X(AUTOADMIN, autoadmin, 1) X(AUTOADMIN, autoadmin, 2)

#define X(program, name, host)                          \
	int name##_##host##_main(int argc, char **argv); \
	extern uint8_t __start_##name##_##host[], __stop_##name##_##host[];
COPIES(X)
#undef X

static const struct copy {
	enum program program;
	const char *name;
	unsigned host;
	int (*main)(int argc, char **argv);
	const uint8_t *statics, *statics_end;
} copies[] = {
#define X(program, name, host) \
	{ program, #name, host, name##_##host##_main, __start_##name##_##host, __stop_##name##_##host },
	COPIES(X)
#undef X
};

static char *addrs[PROGRAMS][ROUTERS];

/* --- the homes and the command lines */

static bool takes_part(const struct copy *k)
{
	return k->program != NODE || k->host < world.nodes;
}

static void describe_cluster(struct cluster *c)
{
	struct cluster_addrs *lines[] = { [ROUTER] = &c->router, [MEMDS] = &c->memds, [AUTOADMIN] = &c->autoadmin };

	/* Below level 6 every transaction takes two phases. */
	*c = (struct cluster){ .level = world_chance(200) ? FORMAT_LEVEL_FIRST : FORMAT_LEVEL_LAST, .id = "simulated" };
	cluster_set_region(c, REGION);
	for (const struct copy *k = copies; k < copies + ARRAY_LEN(copies); k++) {
		char *addr = mem_fmt("tcp:127.0.0.%u:%u", k->host + 1, PORT_FIRST + k->program);
		char name[] = { (char)('a' + k->host), '\0' };

		if (!takes_part(k))
			continue;
		addrs[k->program][k->host] = addr;
		if (k->program == NODE)
			cluster_add_node(c, k->host + 1, name, name, addr, k->host + 1);
		else
			cluster_add_addr(lines[k->program], addr);
	}
}

static void make_home(struct host *h, const struct cluster *c)
{
	static const char keys[] = "[default]\naws_access_key_id = " KEY_ID "\naws_secret_access_key = " SECRET "\n";

	h->home = mem_fmt("%s/%c", world.dir, 'a' + h->index);
	if (mkdir(h->home, 0700) != 0 || cluster_save(h->home, c) != 0 ||
	    file_replace(mem_fmt("%s/credentials", h->home), bytes_str(keys), FILE_SECRET) != 0)
		world_fail("%s cannot be made", h->home);
}

static char **command_line(const struct copy *k)
{
	char **argv = mem_new(8 * sizeof *argv), **next = argv;

	*next++ = mem_fmt("ddb-%s", k->name);
	*next++ = mem_fmt("--home=%s", world.host[k->host].home);
	if (k->program == ROUTER)
		*next++ = mem_fmt("--listen=127.0.0.%u:%d", k->host + 1, HTTP_PORT);
	if (k->program == NODE) {
		*next++ = mem_fmt("--node=%c", 'a' + k->host);
		*next++ = mem_str("--first-life");
		*next++ = mem_str("--vector-memory=1M");
	}
	return argv;
}

static void on_first_start(void *p)
{
	process_start(p);
}

void programs_init(void)
{
	struct cluster c;

	world.nodes = NODES + (world.seed % 3 == 2);
	describe_cluster(&c);
	for (unsigned i = 0; i < ROUTERS; i++)
		make_home(&world.host[i], &c);
	for (unsigned i = 0; i < world.nodes; i++)
		storage_init(&world.host[i]);
	for (const struct copy *k = copies; k < copies + ARRAY_LEN(copies); k++) {
		struct process *p;

		if (!takes_part(k))
			continue;
		p = process_new(&world.host[k->host], k->program, mem_fmt("%s-%c", k->name, 'a' + k->host));
		p->main = k->main;
		p->argv = command_line(k);
		p->statics = (struct bytes){ k->statics, (size_t)(k->statics_end - k->statics) };
		world_at(world_below(30 * MS), on_first_start, p);
	}
	cluster_fini(&c);
}

/* --- what differs from real hosts */

WRAP(int, fsync, int fd)
{
	(void)fd;
	return 0;
}

/* A process that is killed keeps its real descriptors. */
WRAP(int, flock, int fd, int how)
{
	(void)fd, (void)how;
	return 0;
}

/* The first line would start a thread. */
WRAP(void, audit_writer_put, struct audit_writer *w, enum audit_kind kind, struct bytes line)
{
	(void)w, (void)kind, (void)line;
}

WRAP(int, pthread_create, void)
{
	world_fail("%s starts a thread, which is not simulated", world.running->name);
}

/* The programs allow detours only to tls: addresses.  This is the list of a host that has joined. */
void __real_net_set_detours(struct net *n, char *const *v, size_t v_n, size_t nodes_n);
WRAP(void, net_set_detours, struct net *n, char *const *v, size_t v_n, size_t nodes_n)
{
	static const enum program order[] = { NODE, MEMDS, AUTOADMIN, ROUTER };
	char *remote[PROGRAMS * ROUTERS];

	(void)v;
	v_n = nodes_n = 0;
	for (size_t k = 0; k < ARRAY_LEN(order); k++)
		for (unsigned i = 0; i < ROUTERS; i++)
			if (i != world.running->host->index && addrs[order[k]][i] != NULL) {
				remote[v_n++] = addrs[order[k]][i];
				nodes_n += order[k] == NODE;
			}
	__real_net_set_detours(n, remote, v_n, nodes_n);
}

/* Segments of megabytes would take most of a seed's time. */
typeof(node_new) __real_node_new;
WRAP(struct node *, node_new, const struct node_env *env, const struct node_options *options, const struct wal_io *io,
     const struct wal_options *wal, const struct store *store, uint64_t now, bool *lost)
{
	struct node_options o = *options;
	struct wal_options small = *wal;

	small.first_bytes = small.segment_bytes = SEGMENT_BYTES;
	o.replica.trim_bytes = 4 * SEGMENT_BYTES;
	return world.running->core = __real_node_new(env, &o, io, &small, store, now, lost);
}

/* --- what operators do.  Nobody waits for the answers. */

typeof(core_new) __real_core_new;
WRAP(struct autoadmin *, core_new, const struct core_env *env, const struct core_options *options, uint64_t now)
{
	return world.running->core = __real_core_new(env, options, now);
}

static void transfer(struct process *p)
{
	struct node *n = p->core;
	struct msg_group_lead m = { .epoch = n->epoch,
		                    .target = (p->host->index + 1 + world_below(world.nodes - 1)) % world.nodes + 1 };
	struct buf body = { 0 };
	unsigned led = 0;

	for (const struct group *g = NULL; (g = replica_next(n, g)) != NULL;)
		if (group_leads(g) && world_below(++led) == 0)
			m.group = group_id(g);
	if (led == 0)
		return;
	world_say("%s is to hand group %u over to %u", p->name, (unsigned)m.group, m.target);
	world.count.transfers++;
	liveness_transfer(p->host, &world.host[m.target - 1]);
	msg_put_group_lead(&body, &m, MSG_VERSION);
	node_request(n, 0, 1, MSG_group_lead, buf_view(&body), clock_us());
	buf_fini(&body);
}

void programs_transfer(struct process *node)
{
	node->errand = transfer;
	process_wake(node);
}

static void split(struct process *p)
{
	uint8_t key = (uint8_t)world_between(1, 255);
	struct buf body = { 0 };
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("Token"));
	item_build_u64(&b, world.now);
	item_build_name(&b, BYTES_LIT("Key"));
	item_build_b(&b, (struct bytes){ &key, 1 });
	item_build_close(&b);
	msg_put_admin(&body, &(struct msg_admin){ BYTES_LIT("split"), BYTES_LIT(TABLE), .body = item_build_view(&b) },
	              MSG_VERSION);
	core_request(p->core, &(struct core_client){ 0 }, 1, MSG_admin, buf_view(&body), clock_ms());
	buf_fini(&body);
	item_build_fini(&b);
}

/* The standbys refuse. */
static void ask_autoadmins(void (*errand)(struct process *p))
{
	for (struct host *h = world.host; h < world.host + NODES; h++) {
		h->process[AUTOADMIN]->errand = errand;
		process_wake(h->process[AUTOADMIN]);
	}
}

void programs_split(void)
{
	world_say("the table is to be split");
	ask_autoadmins(split);
}

static const char *node_verb;
static char node_name[2];

static void change_node(struct process *p)
{
	struct buf body = { 0 };

	msg_put_admin(&body, &(struct msg_admin){ .verb = bytes_str(node_verb), .name = bytes_str(node_name) },
	              MSG_VERSION);
	core_request(p->core, &(struct core_client){ 0 }, 1, MSG_admin, buf_view(&body), clock_ms());
	buf_fini(&body);
}

void programs_drain(const struct host *h, bool drains)
{
	node_verb = drains ? "node-drain" : "node-activate";
	node_name[0] = (char)('a' + h->index);
	world_say("%s %s", node_verb, node_name);
	world.count.drains += drains;
	ask_autoadmins(change_node);
}

/* --- watching the net */

static void show(const struct net_frame *f)
{
	const struct process *from = world.running->heard->owner;
	int64_t *counted = heap_count(NULL);
	char who[64];

	snprintf(who, sizeof who, "%s -> %s", from == world.running ? "a detour" : from != NULL ? from->name : "?",
	         world.running->name);
	seeds_show(who, f->type, f->body);
	heap_count(counted);
}

typeof(net_frame_take) __real_net_frame_take;
WRAP(enum net_frame_result, net_frame_take, struct bytes in, size_t max, struct net_frame *f, size_t *bytes)
{
	enum net_frame_result result = __real_net_frame_take(in, max, f, bytes);

	if (result != NET_FRAME_WHOLE)
		return result;
	if (world.trace)
		show(f);
	world.count.prepares += f->type == MSG_tx_prepare;
	world.count.one_phase += f->type == MSG_tx_commit;
	world.count.inquiries += f->type == MSG_tx_inquire;
	world.count.ledger_asked += f->type == MSG_tx_ask;
	world.count.splits += f->type == MSG_group_split;
	world.count.moves += f->type == MSG_group_leave;
	world.count.log_replicas += f->type == MSG_group_log;
	world.count.detour_frames += f->type == MSG_detour_bytes;
	chaos_frame(f->type);
	return result;
}

typeof(net_way_silent) __real_net_way_silent;
WRAP(void, net_way_silent, struct net_conn *c)
{
	world.count.silences++;
	if (!world.harmed)
		world_fail("flap: %s takes %s for silent, and nothing is wrong but load", world.running->name,
		           c->instance->addr.text);
	__real_net_way_silent(c);
}
