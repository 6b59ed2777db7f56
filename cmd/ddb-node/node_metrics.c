#include "node_metrics.h"

#include "base/mem.h"
#include "disk/lsm/lsm.h"
#include "disk/wal/wal_disk.h"
#include "node.h"
#include "replica/space/space.h"

#define RATIO METRICS_CALL_TIME /* millionths are printed as a fraction, like microseconds as seconds */

static int64_t pressure(void *arg)
{
	return pressure_millionths(pressure_of(heat_pressure(((struct node_metrics *)arg)->node)));
}

static int64_t loop_share(void *arg)
{
	return pressure_millionths(heat_pressure(((struct node_metrics *)arg)->node)->loop);
}

static int64_t sync_share(void *arg)
{
	return pressure_millionths(heat_pressure(((struct node_metrics *)arg)->node)->sync);
}

static int64_t log_bytes(void *arg)
{
	return (int64_t)wal_bytes(replica_wal(((struct node_metrics *)arg)->node));
}

static int64_t repairing(void *arg)
{
	return (int64_t)repair_count(((struct node_metrics *)arg)->node);
}

static int64_t torn_tail(void *arg)
{
	return wal_was_torn(replica_wal(((struct node_metrics *)arg)->node));
}

static int64_t disk_free(void *arg)
{
	return (int64_t)room_tightest(((struct node_metrics *)arg)->room)->free;
}

static int64_t disk_low(void *arg)
{
	return ((struct node_metrics *)arg)->room->is.low;
}

static int64_t disk_full(void *arg)
{
	return ((struct node_metrics *)arg)->room->is.takes != MSG_ROOM_FOR_ALL;
}

static int64_t group_count(void *arg)
{
	return (int64_t)replica_count(((struct node_metrics *)arg)->node);
}

static int64_t groups_led(void *arg)
{
	return (int64_t)replica_leads(((struct node_metrics *)arg)->node);
}

static int64_t thin_groups(void *arg)
{
	return (int64_t)replica_thin(((struct node_metrics *)arg)->node);
}

static int64_t queued(void *arg)
{
	return (int64_t)node_queued(((struct node_metrics *)arg)->node);
}

static int64_t waiting_for_disk(void *arg)
{
	return (int64_t)service_waiting_for_disk(((struct node_metrics *)arg)->node);
}

static int64_t held_bytes(void *arg)
{
	return (int64_t)backpressure_window(((struct node_metrics *)arg)->node)->waiting_bytes;
}

static int64_t window_bytes(void *arg)
{
	return (int64_t)backpressure_window(((struct node_metrics *)arg)->node)->bytes;
}

static int64_t backlog(void *arg)
{
	return (int64_t)backpressure_highest_level(((struct node_metrics *)arg)->node) * 1000;
}

static int64_t unapplied(void *arg)
{
	return (int64_t)replica_unapplied(((struct node_metrics *)arg)->node);
}

static int64_t change_log_bytes(void *arg)
{
	return (int64_t)replica_change_log_bytes(((struct node_metrics *)arg)->node);
}

static int64_t vector_bytes(void *arg)
{
	return (int64_t)service_vector_bytes(((struct node_metrics *)arg)->node);
}

static int64_t clock_ahead(void *arg)
{
	return clocks_ahead_us(replica_clocks(((struct node_metrics *)arg)->node));
}

static int64_t clock_spread(void *arg)
{
	return (int64_t)clocks_spread_us(replica_clocks(((struct node_metrics *)arg)->node));
}

static int64_t clock_far(void *arg)
{
	return replica_clocks(((struct node_metrics *)arg)->node)->state != MSG_CLOCK_GOOD;
}

void node_metrics_print(void *arg, struct buf *out, struct process_state *state)
{
	struct node_metrics *m = arg;
	struct replica_metrics *r = replica_metrics(m->node);
	struct service_metrics *s = service_metrics(m->node);
	struct wal_disk_metrics *w = wal_disk_metrics(m->disk);
	struct lsm_read_totals t = lsm_read_totals(m->store);
	struct metrics_gauge cached[] = { { (int64_t)t.index_bytes }, { (int64_t)t.block_bytes } };
	struct metrics_count reads[] = { { t.hits }, { t.misses }, { t.fetches }, { t.fetched_bytes } };
	struct lsm_tombstone_totals d = lsm_tombstones_totals(m->store);
	struct metrics_count tombstones[] = { { d.passed }, { d.seeks }, { d.flushes } };
	const struct metrics_row rows[] = {
		METRICS_COUNT("ddb_node_requests_total", "kind=\"get\"", "requests served", &s->gets),
		METRICS_COUNT("ddb_node_requests_total", "kind=\"write\"", "", &s->writes),
		METRICS_COUNT("ddb_node_requests_total", "kind=\"scan\"", "", &s->scans),
		METRICS_COUNT("ddb_node_requests_total", "kind=\"search\"", "", &s->searches),
		METRICS_COUNT("ddb_node_refused_total", NULL, "requests refused", &r->refused),
		METRICS_COUNT("ddb_node_scan_pauses_total", NULL,
		              "times that a Query or Scan let other requests in, after passing many deleted items",
		              &s->pauses),
		METRICS_COUNT("ddb_node_queued_total", "kind=\"client\"",
		              "requests that were queued to wait for their turn", &s->queued[0]),
		METRICS_COUNT("ddb_node_queued_total", "kind=\"background\"", NULL, &s->queued[1]),
		METRICS_CALL("ddb_node_queued", NULL, "requests that wait for their turn", queued, m),
		METRICS_COUNT("ddb_node_disk_waits_total", NULL, "requests that had to wait for a read from the disk",
		              &s->disk_waited),
		METRICS_CALL("ddb_node_disk_waiting", NULL, "requests that wait for a read from the disk",
		             waiting_for_disk, m),
		METRICS_COUNT("ddb_node_disk_refused_total", NULL,
		              "requests refused because too many waited for the disk, or for too long",
		              &s->disk_refused),
		METRICS_COUNT("ddb_node_held_writes_total", NULL, "writes that backpressure has held", &s->held),
		METRICS_COUNT("ddb_node_held_refused_total", NULL,
		              "writes refused because they were held too long, or too many were", &s->held_refused),
		METRICS_HIST("ddb_node_held_seconds", NULL, "time for which backpressure has held a write", &s->held_us,
		             METRICS_US),
		METRICS_CALL("ddb_node_held_bytes", NULL, "size of the writes that backpressure holds now", held_bytes,
		             m),
		METRICS_CALL("ddb_node_write_window_bytes", NULL, "how much busy tables may have in flight",
		             window_bytes, m),
		RATIO("ddb_node_backlog_ratio", NULL,
		      "how far the store is behind, from 0 to 1; above 0.25 the busiest tables are slowed down",
		      backlog, m),
		METRICS_COUNT("ddb_node_yielded_total", "work=\"backfill\"",
		              "slices of background work that were put off because the node was saturated",
		              &s->backfill_yielded),
		METRICS_COUNT("ddb_node_yielded_total", "work=\"expiry\"", NULL, &s->expiry_yielded),
		METRICS_COUNT("ddb_node_reads_passed_on_total", NULL,
		              "eventually consistent reads passed on to a more up-to-date replica", &r->passed_on),
		METRICS_COUNT("ddb_node_reads_last_resort_total", NULL,
		              "eventually consistent reads answered although no replica was known to be up to date",
		              &r->last_resorts),
		METRICS_COUNT("ddb_node_elections_total", NULL, "leaderships won", &r->elections),
		METRICS_COUNT("ddb_node_stepdowns_total", NULL,
		              "times that a replica of this node stepped down as leader", &r->stepdowns),
		METRICS_COUNT("ddb_node_snapshots_total", "direction=\"sent\"", "snapshots", &r->snapshots_sent),
		METRICS_COUNT("ddb_node_snapshots_total", "direction=\"got\"", "", &r->snapshots_got),
		METRICS_COUNT("ddb_node_damaged_files_total", NULL,
		              "damaged files that the node has mended or replaced", &r->damaged_files),
		METRICS_COUNT("ddb_node_repairs_total", NULL, "replicas that have got back what damage had taken",
		              &r->repairs),
		METRICS_COUNT("ddb_node_repair_bytes_total", NULL, "bytes that repairs have copied from other replicas",
		              &r->repair_bytes),
		METRICS_CALL("ddb_node_repairing", NULL, "replicas that lack rows because of damage", repairing, m),
		METRICS_COUNT("ddb_node_throttled_total", "kind=\"read\"",
		              "requests throttled at the throughput limit of a partition", &s->throttled[0]),
		METRICS_COUNT("ddb_node_throttled_total", "kind=\"write\"", NULL, &s->throttled[1]),
		METRICS_COUNT("ddb_node_throttled_total", "kind=\"index_write\"", NULL, &s->index_throttled),
		METRICS_COUNT("ddb_node_expired_items_total", NULL, "items deleted because their time to live expired",
		              &s->expired),
		METRICS_COUNT("ddb_node_expiry_rows_total", NULL, "rows read in search of expired items",
		              &s->expiry_rows),
		METRICS_COUNT("ddb_node_transactions_total", "what=\"prepared\"",
		              "transactions in which a partition of this node took part, by step", &s->tx_prepared),
		METRICS_COUNT("ddb_node_transactions_total", "what=\"committed\"", "", &s->tx_committed),
		METRICS_COUNT("ddb_node_transactions_total", "what=\"cancelled\"", "", &s->tx_cancelled),
		METRICS_COUNT("ddb_node_transactions_one_phase_total", NULL,
		              "transactions committed without locks, because one partition had all their items",
		              &s->tx_one_phase),
		METRICS_COUNT("ddb_node_transactions_recovered_total", NULL,
		              "transactions resolved without their coordinator", &s->tx_recovered),
		METRICS_COUNT("ddb_node_conflicts_total", NULL, "operations refused because of a transaction",
		              &s->tx_conflicts),
		METRICS_COUNT("ddb_node_index_changes_total", NULL, "writes propagated to all global indexes",
		              &s->index_changes),
		METRICS_COUNT("ddb_node_index_gaps_total", NULL,
		              "changes that an index refused because it lacks earlier ones", &s->index_gaps),
		METRICS_HIST("ddb_node_index_lag_seconds", NULL, "time from a write until all global indexes have it",
		             &s->index_lag_us, METRICS_US),
		METRICS_CALL("ddb_node_vector_cache_bytes", NULL, "size of the cache for vector searches", vector_bytes,
		             m),
		METRICS_COUNT("ddb_node_vector_read_bytes_total", "from=\"store\"",
		              "bytes that vector searches have read", &s->vector_read[0]),
		METRICS_COUNT("ddb_node_vector_read_bytes_total", "from=\"cache\"", NULL, &s->vector_read[1]),
		METRICS_COUNT("ddb_node_vector_uncached_bytes_total", NULL,
		              "bytes that vector searches have read from the store, and for which --vector-memory had "
		              "no room",
		              &s->vector_unkept),
		METRICS_HIST("ddb_node_split_pause_seconds", NULL, "time for which a split delayed requests",
		             &s->split_pause_us, METRICS_US),
		METRICS_CALL("ddb_node_stream_bytes", NULL, "size of the change logs kept for streams",
		             change_log_bytes, m),
		METRICS_COUNT("ddb_node_stream_cut_bytes_total", NULL,
		              "bytes of change log deleted early because of --stream-bytes", &r->change_log_cut),
		METRICS_COUNT("ddb_node_replicated_rows_total", NULL, "writes of other regions that were applied",
		              &s->replicated),
		METRICS_COUNT(
			"ddb_node_obsolete_rows_total", NULL,
			"writes of other regions that were ignored, because the item had that version or a later one",
			&s->obsolete),
		METRICS_COUNT("ddb_node_tombstones_swept_total", NULL, "tombstones of global tables that were removed",
		              &s->swept),
		METRICS_COUNT("ddb_node_bad_messages_total", NULL, "messages that could not be read", &r->bad_messages),
		METRICS_COUNT("ddb_node_log_collected_bytes_total", NULL, "bytes of log trimmed", &r->trimmed_bytes),
		METRICS_HIST("ddb_node_apply_lag_seconds", NULL,
		             "time from the commit of an entry until it is readable in the store", &r->apply_lag_us,
		             METRICS_US),
		METRICS_CALL("ddb_node_unapplied_entries", NULL, "entries committed but not yet applied to the store",
		             unapplied, m),
		METRICS_GAUGE("ddb_store_queued_bytes", NULL, "bytes queued for the store and not yet applied",
		              &m->store_queued),
		METRICS_GAUGE("ddb_store_merging", NULL,
		              "1 while runs of the store are being merged, or searched for the rows of dropped groups",
		              &m->merging),
		METRICS_GAUGE("ddb_store_cache_bytes", "kind=\"index\"",
		              "filters and indexes, and blocks, in the cache of reads", &cached[0]),
		METRICS_GAUGE("ddb_store_cache_bytes", "kind=\"block\"", NULL, &cached[1]),
		METRICS_COUNT("ddb_store_cache_reads_total", "result=\"hit\"", "blocks looked for in that cache",
		              &reads[0]),
		METRICS_COUNT("ddb_store_cache_reads_total", "result=\"miss\"", NULL, &reads[1]),
		METRICS_COUNT("ddb_store_fetches_total", NULL,
		              "reads that went to the disk, because the page cache lacked them, too", &reads[2]),
		METRICS_COUNT("ddb_store_fetched_bytes_total", NULL, "bytes of those reads", &reads[3]),
		METRICS_GAUGE("ddb_store_blob_bytes", NULL, "size of the blob files, which have the large rows",
		              &m->blob_bytes),
		METRICS_GAUGE("ddb_store_blob_garbage_bytes", NULL,
		              "bytes of the blob files that compaction has found unused", &m->blob_garbage),
		METRICS_COUNT("ddb_store_tombstones_passed_total", NULL,
		              "tombstones of deleted rows that reads have passed one by one", &tombstones[0]),
		METRICS_COUNT("ddb_store_tombstone_seeks_total", NULL,
		              "times that a read skipped a range of keys that has only tombstones", &tombstones[1]),
		METRICS_COUNT("ddb_store_tombstone_flushes_total", NULL,
		              "early flushes of the memtable, because reads passed many of its tombstones",
		              &tombstones[2]),
		METRICS_CALL("ddb_node_log_bytes", NULL, "size of the log", log_bytes, m),
		METRICS_CALL("ddb_node_log_torn_tail", NULL, "1: the start has cut a torn tail off the log", torn_tail,
		             m),
		METRICS_CALL("ddb_node_disk_free_bytes", NULL, "free disk space", disk_free, m),
		METRICS_CALL("ddb_node_disk_low", NULL, "1: the disk is low on space", disk_low, m),
		METRICS_CALL("ddb_node_disk_full", NULL, "1: writes are refused because the disk is full", disk_full,
		             m),
		METRICS_GAUGE("ddb_node_busy", NULL,
		              "1: the node is saturated, so its partitions get no burst capacity", &m->busy),
		RATIO("ddb_node_pressure_ratio", NULL, "how near the node is to saturation, from 0 to 1", pressure, m),
		RATIO("ddb_node_loop_ratio", NULL, "share of the time in which the event loop is not idle", loop_share,
		      m),
		RATIO("ddb_node_sync_ratio", NULL, "share of the time in which the log is written and synced",
		      sync_share, m),
		METRICS_CALL("ddb_node_groups", NULL, "replication groups", group_count, m),
		METRICS_CALL("ddb_node_groups_led", NULL, "replication groups that this node leads", groups_led, m),
		METRICS_CALL("ddb_node_thin_groups", NULL,
		             "groups that this node leads and in which a member does not acknowledge writes",
		             thin_groups, m),
		METRICS_CALL_TIME("ddb_node_clock_ahead_seconds", NULL,
		                  "how far this clock is ahead of the majority's; negative: behind it", clock_ahead, m),
		METRICS_CALL_TIME("ddb_node_clock_spread_seconds", NULL,
		                  "difference between the earliest and the latest clock of the nodes", clock_spread, m),
		METRICS_CALL("ddb_node_clock_far", NULL,
		             "1: no majority of the nodes has a clock within 5 s of this one's", clock_far, m),
		METRICS_COUNT("ddb_log_syncs_total", NULL, "syncs of the log", &w->syncs),
		METRICS_COUNT("ddb_log_bytes_total", NULL, "bytes written to the log", &w->bytes),
		METRICS_HIST("ddb_log_sync_seconds", NULL, "time for one write to the log and its sync", &w->sync_us,
		             METRICS_US),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	state->m.leftover_bytes = *m->leftover_bytes;
	state->m.torn_tail = torn_tail(m) != 0;
	state->m.disk_full = (uint8_t)m->room->is.takes;
	state->m.disk_low = m->room->is.low ? bytes_str(room_tightest_dir(m->room)) : BYTES_NONE;
	state->m.disk_free_bytes = (uint64_t)disk_free(m);
	state->m.disk_bytes = room_tightest(m->room)->used + room_tightest(m->room)->free;
	state->m.sync_us = wal_disk_sync_us(m->disk);
	space_report(m->node, &state->m);
	state->m.index_gaps = s->index_gaps.v;
	state->m.clock_far = clock_far(m) != 0;
	state->m.clock_ahead_us = (uint64_t)clock_ahead(m);
	state->m.clock_spread_us = (uint64_t)clock_spread(m);
}
