#include "host.h"

#include <stdlib.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "daemon/host_watch.h"
#include "data/catalogue.h"
#include "disk/held.h"
#include "host_facts.h"
#include "host_impl.h"
#include "item/item.h"
#include "os/resources.h"
#include "paxos/px.h"
#include "permit.h"
#include "replica/space/space.h"

#define FULL_FLUSH_EVERY_US 250000u
#define FULL_FLUSH_BYTES_MIN (256u << 10)
#define QUOTA_EVERY_US 5000000u
#define TIDY_EVERY_US 1000000u
#define REST_EVERY_US 1000000u
#define STALL_EVERY_US 100000u
#define STALLED_LEASES 3 /* a helper thread counts as stalled after so long, and no sooner than after STALLED_US_MIN */
#define STALLED_US_MIN 3000000u
#define PROBE_US 5000000u /* after so long without a sync, the disk is probed */
#define TICK_MS_MAX 1000u /* the supervisor takes a loop that sleeps much longer for one that is blocked */
#define REST_MIN 5        /* per cent of the time; a loop that is idle for less is busy */

/* --- the loop ----------------------------------------------------------------------------------------------------- */

static void on_tick(uv_timer_t *t);

static void set_tick(struct host *h, uint64_t now)
{
	uint64_t at = node_tick_at(h->node);

	if (at == h->tick_at && uv_is_active((uv_handle_t *)&h->tick))
		return;
	h->tick_at = at;
	uv_timer_start(&h->tick, on_tick, at > now ? MIN((at - now) / 1000 + 1, TICK_MS_MAX) : 0, 0);
}

static void on_awake(uv_idle_t *i)
{
	(void)i;
}

/* The messages leave first, so that the followers sync meanwhile. */
static void write_log(struct host *h)
{
	net_flush(h->d->net);
	h->synced_us += wal_disk_write(h->disk, replica_wal(h->node));
	node_written(h->node, clock_us());
	node_flush_early(h->node, clock_us());
}

/* A full disk gets the memtables while it still has room for them. */
static void check_disk_space(struct host *h, uint64_t now)
{
	const struct wal *w = replica_wal(h->node);
	uint64_t unflushed = lsm_unflushed_bytes(h->stores);

	diskfree_set_nodes(h->d->budgets.disk.nodes);
	room_check(&h->room,
	           &(struct room_needs){ .unflushed_bytes = space_unapplied_bytes(h->node) + unflushed,
	                                 .lacks_segment = wal_disk_lacks_segment(h->disk),
	                                 .segment_used = wal_end(w) - wal_segment_begins(w) },
	           now);
	space_set_spare(h->node, h->room.is.spare_bytes);
	space_set_disk_nodes(h->node, diskfree_nodes(&h->room.store));
	space_set_only_full(h->node, h->room.is.only_store, h->room.is.only_wal);
	if (h->room.is.takes == MSG_ROOM_FOR_ALL || now < h->flush_at)
		return;
	h->flush_at = now + FULL_FLUSH_EVERY_US;
	if (unflushed >= FULL_FLUSH_BYTES_MIN)
		lsm_flush(h->stores);
	wal_disk_shed(h->disk);
}

static void on_turn(uv_prepare_t *p)
{
	struct host *h = p->data;
	uint64_t now;

	wal_disk_offer(h->disk, leisure_turn_ends(&h->leisure, node_queued(h->node), clock_us()));
	/* What this turn's events have caused, acknowledgements above all, does not wait for the queued requests. */
	if (node_queued(h->node) > 0) {
		node_flush_early(h->node, clock_us());
		net_flush(h->d->net);
	}
	node_flush(h->node, clock_us());
	if (wal_disk_is_left(h->disk))
		write_log(h);
	if (node_queued(h->node) > 0 || wal_disk_is_left(h->disk))
		uv_idle_start(&h->awake, on_awake);
	else
		uv_idle_stop(&h->awake);
	now = clock_us();
	if (now >= h->room.check_at)
		check_disk_space(h, now);
	set_tick(h, now);
	batching_turn_ends(&h->batching, now);
	map_push_flush(&h->map_push);
}

static void check_stalls(struct host *h, uint64_t now)
{
	uint64_t syncs = wal_disk_metrics(h->disk)->syncs.v, log_us, store_us;

	if (now < h->stalls.look_at)
		return;
	h->stalls.look_at = now + STALL_EVERY_US;
	log_us = wal_disk_stalled_us(h->disk, now);
	store_us = lsm_stalled_us(h->stores, now);
	hung_disk_set_stalled(h->node, MAX(log_us, store_us) >= h->stalled_us);
	if (syncs == h->stalls.syncs && now < h->stalls.probe_at)
		return;
	if (syncs == h->stalls.syncs)
		wal_disk_probe(h->disk);
	h->stalls.syncs = syncs;
	h->stalls.probe_at = now + PROBE_US;
}

/* After a start the runs are yet to be searched for the rows of dropped groups. */
static void update_merging_gauge(struct host *h)
{
	metrics_set(&h->metrics.merging, h->tidy_at == 0 || lsm_is_compacting(h->stores));
}

static void count_damage(struct host *h)
{
	replica_metrics(h->node)->damaged_files.v = lsm_damaged_files(h->stores) +
	                                            wal_damaged_files(replica_wal(h->node));
}

static void update_blob_gauges(struct host *h)
{
	struct lsm_blob_totals t = lsm_blob_totals(h->stores);

	metrics_set(&h->metrics.blob_bytes, (int64_t)t.bytes);
	metrics_set(&h->metrics.blob_garbage, (int64_t)t.garbage);
}

/* Gives back the space of dropped groups and deleted rows, and follows the memory budgets. */
static void reclaim_space(struct host *h, uint64_t now)
{
	if (now < h->tidy_at)
		return;
	h->tidy_at = now + TIDY_EVERY_US;
	lsm_resize(h->stores, h->d->budgets.bytes[SIZING_BLOCKS]);
	service_limit_vectors(h->node, h->d->budgets.bytes[SIZING_VECTORS]);
	lsm_reclaim(h->stores, h->room.is.takes != MSG_ROOM_FOR_ALL);
	update_blob_gauges(h);
	repair_set_unexamined(h->node, lsm_salvage_lacks_room(h->stores));
	update_merging_gauge(h);
	if (h->shrinks != log_trim_shrinks(h->node))
		wal_disk_shed(h->disk);
	h->shrinks = log_trim_shrinks(h->node);
}

/* The loop syncs only while it has nothing else to do, so that time counts as idle. */
static uint64_t idle_time_us(struct host *h)
{
	return uv_metrics_idle_time(&h->d->loop) / 1000 + h->synced_us;
}

static void check_idle_time(struct host *h, uint64_t now)
{
	uint64_t passed = now - h->rest.from, idle_us;
	bool busy;

	if (passed < REST_EVERY_US)
		return;
	idle_us = idle_time_us(h);
	busy = h->rest.from != 0 && (idle_us - h->rest.idle_us) * 100 < passed * REST_MIN;
	h->rest.idle_us = idle_us;
	h->rest.from = now;
	metrics_set(&h->metrics.busy, busy);
	service_set_busy(h->node, busy);
}

static void follow_quota(struct host *h, uint64_t now)
{
	double quota;

	if (now < h->quota_at)
		return;
	h->quota_at = now + QUOTA_EVERY_US;
	quota = resources_of_cgroups("").quota;
	h->quota = quota <= 1 ? quota : 0;
}

static uint64_t process_cpu_us(void)
{
	struct timespec t = { 0 };

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (uint64_t)t.tv_sec * 1000000 + (uint64_t)t.tv_nsec / 1000;
}

static void measure_pressure(struct host *h, uint64_t now)
{
	const struct wal_disk_metrics *w = wal_disk_metrics(h->disk);

	follow_quota(h, now);
	node_measure(h->node,
	             &(struct pressure_totals){ .idle_us = idle_time_us(h),
	                                        .sync_us = w->sync_us.sum,
	                                        .syncs = w->syncs.v,
	                                        .sync_bytes = w->bytes.v,
	                                        .cpu_us = h->quota > 0 ? process_cpu_us() : 0,
	                                        .quota = h->quota,
	                                        .disk_bytes = room_tightest(&h->room)->size,
	                                        .free_bytes = room_tightest(&h->room)->free,
	                                        .disk_low = h->room.is.low },
	             now);
}

static void on_tick(uv_timer_t *t)
{
	struct host *h = t->data;

	check_stalls(h, clock_us());
	wal_disk_tick(h->disk, clock_us());
	count_damage(h);
	if (held_patrol(clock_us()))
		wal_distrust(replica_wal(h->node));
	reclaim_space(h, clock_us());
	if (h->level >= FORMAT_LEVEL_ENCRYPTION)
		encryption_tick(h->encryption, clock_us());
	check_idle_time(h, clock_us());
	measure_pressure(h, clock_us());
	node_tick(h->node, clock_us());
	notices_tick(&h->notices, h->node, clock_us());
	if (standing_is_retired(h->node))
		host_stop(h);
	if (!h->stopping || !node_stopped(h->node))
		return;
	net_leave(h->d->net); /* closing the store takes a while */
	daemon_end(h->d, DDB_EXIT_DONE);
}

static void on_wal(void *arg)
{
	struct host *h = arg;

	wal_disk_poll(h->disk, replica_wal(h->node));
	node_written(h->node, clock_us());
}

static void on_store(void *arg)
{
	struct host *h = arg;

	lsm_poll(h->stores);
	metrics_set(&h->metrics.store_queued, (int64_t)lsm_queued_bytes(h->stores));
	count_damage(h);
	update_merging_gauge(h);
}

/* --- messages ----------------------------------------------------------------------------------------------------- */

static void answer_done(struct host *h, uint64_t conn, uint64_t rid, enum result r)
{
	struct buf *b = net_answer(h->d->net, conn, rid, MSG_done);

	if (b == NULL)
		return;
	msg_put_done(b, &(struct msg_done){ .result = (uint16_t)r }, MSG_VERSION);
	net_answered(h->d->net, conn);
}

/* autoadmin sends the current list of nodes, which may differ from the cluster file that we read at the start. */
static void on_map_nodes(struct host *h, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_map_nodes m;
	bool good = msg_get_map_nodes(body, &m, MSG_VERSION) && !replica_fenced(h->node, m.epoch) &&
	            others_replace(&h->others, m.nodes);

	answer_done(h, conn, rid, good ? RESULT_OK : RESULT_FENCED);
}

/*
 * Write the format level to the cluster file, which keeps earlier versions of ddb from starting on this host.  Do not
 * wait for the file's lock: its holder may hang, and autoadmin will send the level again.
 */
static enum result save_level(struct host *h, uint32_t level)
{
	struct cluster c = { 0 };
	int lock = cluster_try_lock(h->d->home, &c), rc = 0;

	if (lock == CLUSTER_BUSY) {
		bool noted = cluster_load(h->d->home, &c) == 0 && c.level >= level;

		cluster_fini(&c);
		return noted ? RESULT_OK : RESULT_NOT_READY;
	}
	if (lock < 0)
		return RESULT_INTERNAL;
	if (c.level < level) {
		c.level = level;
		rc = cluster_save(h->d->home, &c);
	}
	close(lock);
	cluster_fini(&c);
	return rc == 0 ? RESULT_OK : RESULT_INTERNAL;
}

static void on_suspect(struct host *h, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_file_suspect m;
	bool good = msg_get_file_suspect(body, &m, MSG_VERSION);

	if (good && m.file != 0)
		lsm_suspect(h->stores, m.file);
	else if (good && h->room.is.takes == MSG_ROOM_FOR_ALL)
		lsm_examine_manifest(h->stores);
	answer_done(h, conn, rid, good ? RESULT_OK : RESULT_INVALID);
}

static void on_level(struct host *h, uint64_t conn, uint64_t rid, struct bytes body)
{
	struct msg_level m;
	enum result r = RESULT_INVALID;

	if (msg_get_level(body, &m, MSG_VERSION) && m.level <= FORMAT_LEVEL_LAST)
		r = replica_fenced(h->node, m.epoch) ? RESULT_FENCED : save_level(h, m.level);
	if (r == RESULT_OK)
		host_core_allow_formats(h, m.level);
	if (r == RESULT_OK || r == RESULT_NOT_READY)
		replica_raise_level(h->node, m.level);
	answer_done(h, conn, rid, r);
}

/* The writes of restores and imports, and the digests for ddb-scrub. */
static bool is_background(const struct net_conn *c, unsigned type)
{
	return (type == MSG_write || type == MSG_sums_read) && net_conn_role(c) == NET_TOOL;
}

static void on_message(void *arg, struct net_conn *c, uint64_t rid, unsigned type, struct bytes body)
{
	const char *forbidden = permit_forbids(net_conn_role(c), type, body);
	struct host *h = arg;

	if (net_conn_role(c) == NET_ROUTER) {
		batching_request(&h->batching);
		leisure_request(&h->leisure, type);
	}
	if (forbidden != NULL)
		net_conn_drop(c, forbidden);
	else if (type == MSG_map_nodes)
		on_map_nodes(h, net_conn_id(c), rid, body);
	else if (type == MSG_file_suspect)
		on_suspect(h, net_conn_id(c), rid, body);
	else if (type == MSG_usage_ask)
		usage_ask(&h->usage, c, rid, body);
	else if (type == MSG_level)
		on_level(h, net_conn_id(c), rid, body);
	else if (type >= 0x0200 && type < 0x0300)
		node_message(h->node, type, body, clock_us());
	else if (is_background(c, type))
		node_background_request(h->node, net_conn_id(c), rid, type, body, clock_us());
	else
		node_request(h->node, net_conn_id(c), rid, type, body, clock_us());
}

/* --- lifecycle ---------------------------------------------------------------------------------------------------- */

/* A file that lists hosts has the present incarnations, and only the node of `ddb init` has the first. */
static bool is_founder(const struct cluster *c, const struct cluster_node *self, const struct identity *id)
{
	return id->incarnation == self->incarnation && (c->hosts_n == 0 || id->incarnation == 1);
}

/* The catalogue's group exists from the cluster's first start: its members and first leader are in the cluster file. */
static int first_group(struct host *h, const struct cluster_node *self)
{
	const struct cluster *c = &h->d->cluster;
	struct entry_member m[PX_MEMBERS_MAX];
	struct buf config = { 0 };
	uint32_t n = 0;
	bool member = false;
	int rc = 0;

	for (size_t i = 0; i < c->nodes_n && n < CATALOGUE_REPLICAS; i++) {
		m[n++] = (struct entry_member){ c->nodes[i].incarnation, PX_STORAGE };
		member |= &c->nodes[i] == self;
	}
	entry_put_config(&config, 0, m, n);
	if (member)
		rc = node_bootstrap(h->node,
		                    &(struct msg_group_create){
					    .group = CATALOGUE_GROUP,
					    .table = CATALOGUE_TABLE,
					    .schema = CATALOGUE_SCHEMA,
					    .incarnation = self->incarnation,
					    .config = buf_view(&config),
					    .ballot = PX_BALLOT(1, m[0].replica),
				    },
		                    clock_us());
	buf_fini(&config);
	return rc;
}

/*
 * Wait until the log is on the disk.  The identity may say "used yes" only when the first group is durable.  After a
 * power cut between the two, the node would be a member that has forgotten its group, and nobody would create the group
 * again.
 * A node without a group waits, too, and writes a record for that purpose.  Its first segment is still being created by
 * the log's thread, and the next start would take a used identity without a segment for a wiped disk.
 */
static void create_log(struct host *h)
{
	if (wal_idle(replica_wal(h->node)))
		node_record_start(h->node, clock_us());
	for (node_flush(h->node, clock_us()); !wal_idle(replica_wal(h->node)); node_flush(h->node, clock_us()))
		if (wal_disk_is_left(h->disk))
			write_log(h);
		else
			uv_run(&h->d->loop, UV_RUN_ONCE);
}

static void init_handles(struct host *h)
{
	uv_loop_t *loop = &h->d->loop;

	uv_loop_configure(loop, UV_METRICS_IDLE_TIME);
	uv_prepare_init(loop, &h->turn);
	uv_idle_init(loop, &h->awake);
	uv_timer_init(loop, &h->tick);
	h->turn.data = h->tick.data = h;
}

static void print_metrics(void *arg, struct buf *out, struct process_state *state)
{
	struct host *h = arg;

	node_metrics_print(&h->metrics, out, state);
	encryption_print(h->encryption, out, state);
	host_watch_print(h->d->host_watch, out, state);
	if (state->wants_host)
		host_facts_add(h->d, state);
}

/* Only autoadmin's list takes nodes away (on_map_nodes).  The file adds them even while no autoadmin is active. */
static void dial_peers(void *arg)
{
	struct host *h = arg;
	const struct cluster *c = daemon_cluster(h->d);

	for (size_t i = 0; i < c->nodes_n; i++)
		others_add(&h->others, daemon_addr(h->d, c->nodes[i].addr));
	map_push_dial(&h->map_push, h->d);
}

static int start(struct host *h, const struct cluster_node *self, struct identity *id, const struct host_options *o)
{
	bool first = !id->used;

	if (!wakeup_open(&h->wal_done, &h->d->loop, on_wal, h) ||
	    !wakeup_open(&h->store_done, &h->d->loop, on_store, h))
		return DDB_EXIT_IO;
	room_open(&h->room, h->d->home, id->dir);
	h->overdue_us = o->node.replica.lease_us / 2;
	h->stalled_us = MAX(STALLED_LEASES * o->node.replica.lease_us, STALLED_US_MIN);
	if (!host_core_open(h, id, o))
		return DDB_EXIT_IO;
	h->stalls.probe_at = clock_us() + PROBE_US;
	update_merging_gauge(h);
	if (first && is_founder(&h->d->cluster, self, id) && first_group(h, self) < 0)
		return DDB_EXIT_USAGE;
	if (first)
		create_log(h);
	(void)fault_hit("node.opened"); /* this and the next are for kills */
	if (identity_use(id) != 0)
		return DDB_EXIT_IO;
	(void)fault_hit("node.used");
	h->encryption = encryption_new(
		&(struct encryption_options){ h->d->home, id, replica_wal(h->node), h->disk, h->stores, o->key });
	net_set_incarnation(h->d->net, id->incarnation);
	h->metrics.node = h->node;
	h->metrics.leftover_bytes = o->leftover_bytes;
	h->metrics.disk = h->disk;
	h->metrics.store = h->stores;
	h->metrics.room = &h->room;
	net_on_metrics(h->d->net, print_metrics, h);
	notices_open(&h->notices, id->dir, self->name, h->node);
	usage_open(&h->usage, h->d, h->node, h->stores);
	others_init(&h->others, h->d->net, h->node, daemon_addr(h->d, self->addr));
	h->server = net_listen(h->d->net, h->others.self, on_message, h);
	if (h->server == NULL)
		return DDB_EXIT_USAGE;
	map_push_start(&h->map_push, h->node, h->incarnation);
	dial_peers(h);
	daemon_follow(h->d, dial_peers, h);
	/* libuv runs prepare handles in reverse order of their start: the core is flushed before the sockets are. */
	uv_prepare_start(&h->turn, on_turn);
	return 0;
}

struct host *host_new(struct daemon *d, const struct cluster_node *self, struct identity *id,
                      const struct host_options *o, int *code)
{
	struct host *h = mem_new(sizeof *h);

	h->d = d;
	h->incarnation = id->incarnation;
	init_handles(h);
	*code = start(h, self, id, o);
	if (*code == 0)
		return h;
	host_free(h);
	return NULL;
}

void host_stop(void *host)
{
	struct host *h = host;

	h->stopping = true;
	node_stop(h->node, clock_us());
}

enum msg_standing host_retired_as(const struct host *h)
{
	return standing_is_retired(h->node) ? standing_of(h->node) : MSG_STANDING_SOUND;
}

static void freed(uv_handle_t *handle)
{
	free(handle->data);
}

/* The handles that were closed with this one may still be in libuv's list, so h is freed one turn later. */
static void on_tick_closed(uv_handle_t *tick)
{
	uv_close((uv_handle_t *)&((struct host *)tick->data)->turn, freed);
}

void host_free(struct host *h)
{
	if (h == NULL)
		return;
	if (h->server != NULL)
		net_unlisten(h->server);
	host_core_close(h);
	usage_close(&h->usage);
	map_push_fini(&h->map_push);
	others_fini(&h->others);
	room_close(&h->room);
	encryption_free(h->encryption);
	wakeup_close(&h->wal_done);
	wakeup_close(&h->store_done);
	uv_prepare_stop(&h->turn);
	uv_close((uv_handle_t *)&h->awake, NULL);
	uv_close((uv_handle_t *)&h->tick, on_tick_closed);
}
