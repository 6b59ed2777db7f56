#include "service/service.h"

#include <assert.h>
#include <stdlib.h>

#include "base/fault.h"
#include "base/mem.h"
#include "data/catalogue.h"
#include "replica/space/space.h"
#include "service/global/global_ask.h"
#include "service/index/index_stream.h"
#include "service/index/indexes.h"
#include "service/service_impl.h"
#include "store/system_row.h"

void service_options_default(struct service_options *o)
{
	*o = (struct service_options){
		.hold_us = 5000000,
		.lock_us = 2000000,
		.ttl_pass_us = 10000000,
		.ttl_rows = 64,
		.ttl_bytes = 256u << 10,
		.ttl_small_rows = 50000,
		.index_batch_us = 10000,
		.index_batch_rows = 16,
		.index_lag_max_us = 10000000,
		.collection_bytes = 10ull << 30,
		.backfill_rows = 200,
		.backfill_bytes = 256u << 10,
		.ahead_us_max = 10000000,
		.vector_bytes = 256u << 20,
		.vector_kernel = vector_kernel_find(NULL),
	};
}

struct service *service_new(const struct service_options *o)
{
	struct service *s = mem_new(sizeof *s);

	s->opt = *o;
	s->hasher = key_hasher_new();
	STAILQ_INIT(&s->parked);
	scheduler_init(&s->scheduler);
	TAILQ_INIT(&s->held);
	disk_queue_init(&s->disk_queue);
	vector_search_init(&s->searches);
	vector_cache_init(&s->vector_pool);
	heat_init(&s->meter);
	return s;
}

void service_free(struct service *s)
{
	if (s == NULL)
		return;
	split_request_fini(s);
	scheduler_fini(&s->scheduler);
	held_writes_fini(&s->held);
	disk_queue_fini(&s->disk_queue);
	vector_search_fini(&s->searches);
	vector_cache_fini(&s->vector_pool);
	heat_fini(&s->meter);
	key_hasher_free(s->hasher);
	digest_hasher_free(s->sums);
	free(s);
}

struct service_metrics *service_metrics(struct node *n)
{
	return &service_of(n)->metrics;
}

uint64_t service_vector_bytes(const struct node *n)
{
	return service_of(n)->vector_pool.bytes;
}

void service_limit_vectors(struct node *n, uint64_t bytes)
{
	service_of(n)->opt.vector_bytes = bytes;
}

void service_set_busy(struct node *n, bool busy)
{
	service_of(n)->busy = busy;
}

/* --- events of replicas ------------------------------------------------------------------------------------------- */

static void opened(struct node *n, struct group *g)
{
	struct service_group *s = mem_new(sizeof *s);

	(void)n;
	s->stream = index_stream_new();
	group_own(g, s);
}

static void closed(struct node *n, struct group *g)
{
	struct service_group *s = service_group(g);

	heat_forget(n, g);
	vector_cache_drop(n, g);
	index_set_fini(&s->indexes);
	index_stream_free(s->stream);
	attempt_fini(&s->backfilling);
	attempt_fini(&s->checking_locks);
	attempt_fini(&s->sweeping_sessions);
	ttl_fini(&s->ttl);
	sweep_fini(&s->sweep);
	caps_fini(&s->caps);
	free(s);
}

static void row(struct node *n, struct group *g, uint64_t slot, const struct entry_row *row)
{
	uint64_t of;

	switch (system_row_kind(row->key, &of)) {
	case SYSTEM_ROW_INDEXES:
		service_group(g)->indexes_known = false;
		break;
	case SYSTEM_ROW_HORIZON:
		service_group(g)->horizon_known = false;
		break;
	case SYSTEM_ROW_OUTBOX:
		if (!(row->flags & ENTRY_ROW_DELETE))
			index_stream_row(n, g, slot, of);
		break;
	default:
		ttl_row(n, g, row);
	}
}

static void forget_rows(struct node *n, struct group *g)
{
	(void)n;
	service_group(g)->indexes_known = service_group(g)->horizon_known = false;
	ttl_forget(g);
}

static void store_changed(struct node *n, struct group *g)
{
	forget_rows(n, g);
	vector_cache_drop(n, g);
}

const struct replica_events service_events = {
	.opened = opened,
	.row = row,
	.retracted = forget_rows,
	.store_changed = store_changed,
	.split = heat_split,
	.closed = closed,
};

/* --- requests and messages ---------------------------------------------------------------------------------------- */

enum result service_met_damage(struct node *n, struct attempt *a)
{
	attempt_fini(a);
	return repair_met(n, a->store.damaged) ? RESULT_DAMAGED : RESULT_NOT_READY;
}

struct group *service_route(struct node *n, uint64_t conn, uint64_t rid, unsigned type, uint64_t id, uint64_t table,
                            uint32_t schema)
{
	struct group *g = replica_find(n, id);

	if (g == NULL || !group_is_ready(g) || group_table(g) != table) {
		reply_refuse(n, NULL, conn, rid, type, RESULT_NO_GROUP, NULL);
		return NULL;
	}
	if (!group_answers(g)) {
		reply_refuse(n, g, conn, rid, type, repair_is_hopeless(g) ? RESULT_DAMAGED : RESULT_NOT_LEADER, NULL);
		return NULL;
	}
	if (indexes_deleted(n, g)) { /* the router's cache is outdated; the name may be another table's by now */
		reply_refuse(n, NULL, conn, rid, type, RESULT_NO_GROUP, NULL);
		return NULL;
	}
	if (group_schema(g) != schema) {
		reply_refuse(n, g, conn, rid, type, RESULT_STALE_SCHEMA, NULL);
		return NULL;
	}
	return g;
}

void service_admit(struct node *n, struct group *g, enum heat_part part)
{
	heat_claim(n, g, part);
	if (group_id(g) != CATALOGUE_GROUP)
		(void)fault_hit("node.request"); /* for delays: there is no system call that could fail */
}

static bool stores_item(unsigned type, struct bytes change)
{
	struct msg_global_row row;
	struct msg_op op;

	if (type == MSG_global_told)
		return !msg_get_global_row(change, &row, MSG_VERSION) || row.item.n > 0;
	return !msg_get_op(change, &op, MSG_VERSION) || (op.kind != MSG_OP_DELETE && op.kind != MSG_OP_CHECK);
}

static bool disks_take(const struct node *n, const struct group *g, unsigned type, struct bytes changes)
{
	enum msg_room room = space_of_group(n, g);
	struct bytes change;

	while (room == MSG_ROOM_FOR_DELETES && msg_list_next(&changes, &change))
		if (stores_item(type, change))
			return false;
	return room != MSG_ROOM_FOR_NOTHING;
}

/* A prepared transaction may always finish, because other writes wait for its locks. */
bool service_may_write(struct node *n, struct group *g, uint64_t conn, uint64_t rid, unsigned type,
                       struct bytes changes)
{
	enum result r = group_leads(g) ? replica_room_for(n, g) : RESULT_NOT_LEADER;

	if (r == RESULT_OK && type != MSG_tx_finished && type != MSG_global_told && indexes_closed(n, g))
		r = RESULT_NO_TABLE;
	if (r == RESULT_OK && type != MSG_tx_finished && !disks_take(n, g, type, changes))
		r = RESULT_DISK_FULL;
	if (r == RESULT_OK && type != MSG_tx_finished && space_must_wait(n, g))
		r = RESULT_NOT_READY;
	if (r == RESULT_OK && type != MSG_tx_finished && index_stream_behind(n, g))
		r = RESULT_OVERLOADED;
	if (r != RESULT_OK)
		reply_refuse(n, g, conn, rid, type, r, NULL);
	return r == RESULT_OK;
}

bool service_may_read(struct node *n, struct group *g, uint64_t conn, uint64_t rid, unsigned type, uint8_t *consistent)
{
	bool last_resort = *consistent == MSG_READ_LAST_RESORT;

	*consistent = *consistent != MSG_READ_EVENTUAL && !last_resort;
	if (*consistent) {
		if (!group_leads(g))
			reply_refuse(n, g, conn, rid, type, RESULT_NOT_LEADER, NULL);
		return group_leads(g);
	}
	fresh_renew(n, g);
	if (fresh_is(n, g))
		return true;
	if (last_resort && fresh_is_last_resort(n, g)) {
		service_count(n, &replica_metrics(n)->last_resorts, 1);
		return true;
	}
	reply_pass_on(n, g, conn, rid, type);
	return false;
}

unsigned service_answer_type(unsigned request)
{
	switch (request) {
	case MSG_get:
		return MSG_got;
	case MSG_write:
		return MSG_written;
	case MSG_scan:
		return MSG_page;
	case MSG_log_read:
		return MSG_log_part;
	case MSG_changes:
		return MSG_changes_page;
	case MSG_sums_read:
		return MSG_sums_part;
	case MSG_tx_prepare:
	case MSG_tx_commit:
	case MSG_tx_inquire:
		return MSG_tx_prepared;
	case MSG_tx_finish:
		return MSG_tx_finished;
	case MSG_tx_get:
		return MSG_tx_got;
	case MSG_global_ask:
		return MSG_global_told;
	case MSG_group_split:
		return MSG_group_parted;
	default:
		return MSG_done;
	}
}

static void handle_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	switch (type) {
	case MSG_get:
		exec_get(n, conn, rid, body);
		break;
	case MSG_write:
		exec_write(n, conn, rid, body);
		break;
	case MSG_scan:
		scan_run(n, conn, rid, body);
		break;
	case MSG_search:
		vector_search_begin(n, conn, rid, body);
		break;
	case MSG_log_read:
		archive_read(n, conn, rid, body);
		break;
	case MSG_log_advance:
		archive_advance(n, conn, rid, body);
		break;
	case MSG_changes:
		stream_read(n, conn, rid, body);
		break;
	case MSG_barrier:
		scrub_barrier(n, conn, rid, body);
		break;
	case MSG_sums_read:
		scrub_read(n, conn, rid, body);
		break;
	case MSG_index_wait:
		index_stream_wait(n, conn, rid, body);
		break;
	case MSG_hot_ask:
		caps_list_hot(n, conn, rid);
		break;
	case MSG_pressure_ask:
		heat_tell(n, conn, rid);
		break;
	case MSG_tx_prepare:
		tx_prepare(n, conn, rid, body);
		break;
	case MSG_tx_finish:
		tx_finish(n, conn, rid, body);
		break;
	case MSG_tx_commit:
		tx_commit(n, conn, rid, body);
		break;
	case MSG_tx_inquire:
		tx_inquire(n, conn, rid, body);
		break;
	case MSG_tx_get:
		tx_get(n, conn, rid, body);
		break;
	case MSG_global_ask:
		global_ask_run(n, conn, rid, body);
		break;
	default:
		control_request(n, conn, rid, type, body);
	}
}

/* The messages that read rows.  Each may be handled twice, so it may have had effects before a miss. */
static void handle_message(struct node *n, unsigned type, struct bytes body)
{
	if (replica_is_over(n) || standing_is_suspended(n))
		return; /* since the message came */
	if (type == MSG_tx_ask)
		tx_ask(n, body);
	else if (type == MSG_tx_told)
		tx_told(n, body);
	else if (type == MSG_index_batch)
		index_stream_on_batch(n, body);
	else if (type == MSG_repair_ask)
		repair_on_ask(n, body);
	else
		change_log_source_on_want(n, body);
}

void service_count(struct node *n, struct metrics_count *counter, uint64_t by)
{
	struct service *s = service_of(n);
	size_t i = 0;

	metrics_add(counter, by);
	while (i < s->ncounted && s->counted[i].counter != counter)
		i++;
	assert(i < SERVICE_COUNTED_MAX);
	if (i == s->ncounted) {
		s->counted[s->ncounted++].counter = counter;
		s->counted[i].by = 0;
	}
	s->counted[i].by += by;
}

/* Each attempt begins at the very start, so it checks leadership, leases, locks and splits as they are now. */
static void attempt_request(struct node *n, const struct scheduler_request *r)
{
	struct attempt first = { .state = ATTEMPT_IDLE }, *a = r->waited != NULL ? &r->waited->attempt : &first;
	struct service *s = service_of(n);

	if (disk_queue_holds_back(n, r))
		return;
	s->ncounted = 0;
	attempt_begin(n, a, r->background ? ATTEMPT_BACKGROUND : ATTEMPT_CLIENT);
	if (r->is_message)
		handle_message(n, r->type, r->body);
	else
		handle_request(n, r->conn, r->rid, r->type, r->body);
	if (!attempt_end(n, a)) {
		assert(r->is_message || !a->acted);
		for (size_t i = 0; i < s->ncounted; i++)
			metrics_add(s->counted[i].counter, -s->counted[i].by);
		disk_queue_add(n, r, a);
	} else if (r->waited != NULL) {
		disk_queue_remove(n, r->waited);
	}
}

void service_dispatch(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	attempt_request(n, &(struct scheduler_request){ .conn = conn, .rid = rid, .type = type, .body = body });
	heat_charge(n);
}

static void serve_now(struct node *n, const struct scheduler_request *r)
{
	bool parked = split_is_recent(n) && split_request_parks(n, r->conn, r->rid, r->type, r->body);

	if (!parked)
		attempt_request(n, r);
	else if (r->waited != NULL)
		disk_queue_remove(n, r->waited);
	scheduler_charge(&service_of(n)->scheduler, parked ? 0 : heat_charge(n));
}

static void serve(struct node *n, const struct scheduler_request *r)
{
	if (held_writes_take(n, r))
		scheduler_charge(&service_of(n)->scheduler, heat_charge(n));
	else
		serve_now(n, r);
}

static void serve_taken(struct node *n, struct scheduler_request *r)
{
	serve(n, r->waited != NULL ? &r->waited->request : r);
	free(r);
}

/* A node that is about to end tells routers that it has read these requests, so it must answer them. */
static void serve_overdue(struct node *n)
{
	struct scheduler *s = &service_of(n)->scheduler;

	while (scheduler_is_full(s))
		serve_taken(n, scheduler_take(s));
	if (replica_is_stopping(n))
		held_writes_tick(n, serve_now);
	while (replica_is_over(n) && scheduler_waiting(s) + service_of(n)->disk_queue.n > 0) {
		while (scheduler_waiting(s) > 0)
			serve_taken(n, scheduler_take(s));
		disk_queue_expire(n);
	}
}

/* Each of these requests begins with its group and its table. */
static bool takes_turns(unsigned type, struct bytes body)
{
	switch (type) {
	case MSG_get:
	case MSG_write:
	case MSG_scan:
	case MSG_search:
	case MSG_changes:
	case MSG_tx_prepare:
	case MSG_tx_finish:
	case MSG_tx_commit:
	case MSG_tx_inquire:
	case MSG_tx_get:
	case MSG_sums_read:
	case MSG_global_ask:
		return body.n >= 16 && load_u64(body.p) != CATALOGUE_GROUP;
	default:
		return false;
	}
}

/* Requests for unknown groups share one queue, so there are no more queues than this node has tables. */
static void enqueue(struct node *n, bool background, const struct scheduler_request *r)
{
	const struct group *g = replica_find(n, load_u64(r->body.p));
	struct service *s = service_of(n);

	metrics_add(&s->metrics.queued[background], 1);
	scheduler_add(&s->scheduler, g != NULL ? group_table(g) : 0, background, r);
	serve_overdue(n);
}

void service_request(struct node *n, uint64_t conn, uint64_t rid, unsigned type, struct bytes body, bool background)
{
	struct scheduler *s = &service_of(n)->scheduler;
	struct scheduler_request r = { .conn = conn, .rid = rid, .type = type, .body = body };
	bool may_wait = takes_turns(type, body);

	if (type == MSG_global_ask)
		background = global_ask_is_background(body);
	r.background = background;
	if (may_wait)
		scheduler_note(s, load_u64(body.p + 8), turn_now(n));
	if (may_wait && !background)
		backpressure_note_request(n, load_u64(body.p));
	if (!may_wait || (!background && scheduler_admit(s)))
		serve(n, &r);
	else
		enqueue(n, background, &r);
}

void service_serve_queued(struct node *n)
{
	struct service *s = service_of(n);
	struct scheduler_request *r;

	held_writes_release(n, serve_now);
	while ((r = scheduler_next(&s->scheduler)) != NULL)
		serve_taken(n, r);
	serve_overdue(n);
	if (s->searches.nwaiting > 0 && replica_is_over(n))
		vector_search_tick(n);
	if (s->searches.queue.n > 0)
		vector_search_run(n, scheduler_search_us(&s->scheduler));
}

size_t service_queued(const struct node *n)
{
	return scheduler_waiting(&service_of(n)->scheduler) + service_of(n)->searches.queue.n;
}

size_t service_waiting_for_disk(const struct node *n)
{
	return service_of(n)->disk_queue.n + service_of(n)->searches.nwaiting;
}

bool service_message(struct node *n, unsigned type, struct bytes body)
{
	const struct scheduler_request r = {
		.type = type, .body = body, .background = type == MSG_history_want, .is_message = true
	};

	switch (type) {
	case MSG_tx_ask:
	case MSG_tx_told:
	case MSG_index_batch:
	case MSG_history_want:
	case MSG_repair_ask:
		if (!held_writes_take(n, &r))
			attempt_request(n, &r);
		return true;
	case MSG_index_cost:
		index_stream_on_cost(n, body);
		return true;
	case MSG_index_spent:
		index_stream_on_spent(n, body);
		return true;
	case MSG_index_moved:
		index_stream_on_moved(n, body);
		return true;
	case MSG_index_sent:
		index_stream_on_sent(n, body);
		return true;
	case MSG_index_sent_ack:
		index_stream_on_sent_ack(n, body);
		return true;
	case MSG_index_batch_ack:
		index_stream_on_batch_ack(n, body);
		return true;
	}
	return false;
}

/* --- time --------------------------------------------------------------------------------------------------------- */

void service_tick(struct node *n)
{
	struct service *s = service_of(n);
	bool yields = scheduler_round_yields(&s->scheduler, s->busy);

	held_writes_tick(n, serve_now);
	disk_queue_expire(n);
	vector_search_tick(n);
	vector_cache_tick(n);
	ttl_tick(n, yields);
	backfill_tick(n, yields);
	if (!yields)
		sweep_tick(n);
}

void service_tick_group(struct node *n, struct group *g)
{
	if (lock_table_count(group_locks(g)) > 0)
		tx_tick(n, g);
	ttl_tick_group(n, g);
	index_stream_run(n, g);
}

bool service_rests(struct node *n, struct group *g)
{
	return !group_is_leader(g) || (lock_table_count(group_locks(g)) == 0 && ttl_rests(n, g) &&
	                               index_stream_rests(g) && backfill_rests(n, g) && sweep_rests(n, g));
}

bool service_waits(const struct node *n)
{
	return service_of(n)->nparked > 0 || service_waiting_for_disk(n) > 0 || !TAILQ_EMPTY(&service_of(n)->held);
}

void service_flush(struct node *n)
{
	if (service_of(n)->nparked > 0)
		split_request_flush(n);
}

void service_flush_group(struct node *n, struct group *g)
{
	if (service_group(g)->vectors != NULL)
		vector_cache_follow(n, g);
	caps_lead(n, g);
	if (attempt_is_ready(&service_group(g)->backfilling))
		backfill_resume(n, g);
	if (attempt_is_ready(&service_group(g)->sweeping_sessions) && group_leads(g))
		tx_session_sweep(n, g);
	ttl_flush_group(n, g);
	sweep_flush_group(n, g);
	index_stream_run(n, g);
}
