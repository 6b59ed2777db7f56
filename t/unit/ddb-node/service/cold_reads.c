/* Each kind of reader gets through a store in which every read misses, with the same result, and without waiting. */
#include "cmd/ddb-node/service/disk_queue.h"
#include "t/unit/ddb-node/service/cold_world.h"

#define ITEMS 30

static struct peer *start_cold(unsigned nodes, bool global)
{
	start_plain(nodes);
	define(global ? HERE : 0, NULL);
	put_items(ITEMS, "old");
	go_cold();
	return leader(BASE);
}

/* Sends a request while the store has everything in memory, and again when it has nothing.  Frees body. */
static void check_same_answer(unsigned type, struct buf *body)
{
	struct peer *p = leader(BASE);
	struct buf again = { 0 }, warm = { 0 };
	uint64_t waited = counted()->disk_waited.v;

	buf_set(&again, buf_view(body));
	store_mem_miss(p->store, 0, 0);
	send_request(p, type, body);
	CHECK_INT(await_result(), RESULT_OK);
	buf_set(&warm, w.type == MSG_global_told ? relay.told.body : buf_view(&w.answer));
	store_mem_miss(p->store, 1000, 0);
	send_request(p, type, &again);
	CHECK_INT(await_result(), RESULT_OK);
	CHECK(bytes_eq(buf_view(&warm), w.type == MSG_global_told ? relay.told.body : buf_view(&w.answer)));
	CHECK_INT(counted()->disk_waited.v, waited + 1);
	buf_fini(&warm);
}

static void check_same_told(unsigned type, struct buf *inner)
{
	struct buf body = { 0 };

	msg_put_global_ask(&body,
	                   &(struct msg_global_ask){ .group = BASE,
	                                             .table = TABLE,
	                                             .indexes = relay.indexes,
	                                             .type = (uint16_t)type,
	                                             .body = buf_view(inner) },
	                   MSG_VERSION);
	buf_fini(inner);
	check_same_answer(MSG_global_ask, &body);
}

static void add_items(struct buf *ops, unsigned count, const char *value)
{
	for (unsigned i = 0; i < count; i++)
		add_item(ops, name_of(i), value, NULL, 0);
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

TEST(a_scan_has_the_rows_of_store_and_overlay)
{
	struct peer *p = start_cold(1, false);
	struct buf body = { 0 };

	p->n->opt.apply_delay_us = UINT64_MAX / 2;
	put("k7", "new", NULL);
	for (uint8_t reverse = 0; reverse < 2; reverse++) {
		msg_put_scan(&body,
		             &(struct msg_scan){
				     .group = BASE, .table = TABLE, .schema = 1, .consistent = 1, .reverse = reverse },
		             MSG_VERSION);
		check_same_answer(MSG_scan, &body);
	}
	CHECK_INT(counted()->scans.v, 4);
	check_never_blocked();
	stop();
}

TEST(the_keys_of_a_write_are_fetched_together)
{
	struct peer *p = start_cold(1, false);
	uint64_t chosen = group_chosen(led(BASE));
	struct buf ops = { 0 };

	add_items(&ops, 10, NULL);
	send_ops(&ops);
	CHECK(w.type == 0 && missed(p) == 10 && glog_top(&led(BASE)->log) == chosen);
	CHECK_INT(answered(), RESULT_OK);
	check_never_blocked();
	CHECK(group_chosen(led(BASE)) == chosen + 1 && group_stored(led(BASE))->rows == ITEMS - 10);
	stop();
}

TEST(the_keys_of_a_transaction_are_fetched_together)
{
	struct peer *p = start_cold(1, false);
	struct buf ops = { 0 }, body = { 0 };
	uint64_t before;

	for (unsigned i = 0; i < 10; i++)
		MSG_LIST_PUT(&ops, tx_key, (&(struct msg_tx_key){ .key = key_of(name_of(i)) }), MSG_VERSION);
	msg_put_tx_get(&body, &(struct msg_tx_get){ BASE, TABLE, 1, buf_view(&ops), 0 }, MSG_VERSION);
	check_same_answer(MSG_tx_get, &body);

	before = missed(p);
	buf_clear(&ops);
	add_items(&ops, 10, "new");
	msg_put_tx_commit(
		&body,
		&(struct msg_tx_commit){
			.group = BASE, .table = TABLE, .schema = 1, .session = 5, .attempt = 1, .ops = buf_view(&ops) },
		MSG_VERSION);
	send_request(p, MSG_tx_commit, &body);
	CHECK_INT(missed(p) - before, 11); /* with the session's row */
	CHECK_INT(await_result(), RESULT_OK);
	run(20 * STEP_US);
	msg_put_tx_inquire(&body,
	                   &(struct msg_tx_inquire){
				   .group = BASE, .table = TABLE, .session = 5, .attempt = 1, .cancel = 1 },
	                   MSG_VERSION);
	check_same_answer(MSG_tx_inquire, &body);

	prepare("k1", "newer");
	run(20 * STEP_US);
	finish("k1", true);
	check_never_blocked();
	CHECK_STR(seen("k0").value, "new");
	CHECK_STR(seen("k1").value, "newer");
	buf_fini(&ops);
	stop();
}

TEST(the_archive_s_time_does_not_pass_a_lock_on_the_disk)
{
	struct peer *p = start_cold(1, false);
	struct msg_log_part m = { .time = UINT64_MAX };
	struct buf body = { 0 };

	prepare("k1", "new");
	run(20 * STEP_US);
	msg_put_log_read(&body, &(struct msg_log_read){ .group = BASE, .table = TABLE, .from = 1, .consistent = 1 },
	                 MSG_VERSION);
	send_request(p, MSG_log_read, &body);
	CHECK(await_result() == RESULT_OK && msg_get_log_part(buf_view(&w.answer), &m, MSG_VERSION));
	CHECK_INT(m.time, group_clock(led(BASE)) - 1);
	check_never_blocked();
	stop();
}

TEST(digests_are_the_same)
{
	struct peer *p = start_cold(1, false);
	struct msg_barrier_done done = { .slot = 0 };
	struct buf body = { 0 };

	msg_put_barrier(&body, &(struct msg_barrier){ BASE, TABLE }, MSG_VERSION);
	send_request(p, MSG_barrier, &body);
	CHECK(await_result() == RESULT_OK && msg_get_barrier_done(buf_view(&w.answer), &done, MSG_VERSION));
	run(10 * STEP_US);
	msg_put_sums_read(&body, &(struct msg_sums_read){ .group = BASE, .table = TABLE, .slot = done.slot },
	                  MSG_VERSION);
	check_same_answer(MSG_sums_read, &body);
	check_never_blocked();
	barrier_release(p->n, led(BASE));
	stop();
}

TEST(a_split_finds_the_middle)
{
	struct peer *p = start_cold(1, false);
	struct buf body = { 0 };

	msg_put_group_split(&body, &(struct msg_group_split){ 1, BASE, CHILD, BYTES_NONE }, MSG_VERSION);
	send_request(p, MSG_group_split, &body);
	CHECK_INT(await_result(), RESULT_OK);
	CHECK_INT(indexes_of(p->n, led(CHILD))->version, relay.indexes);
	check_never_blocked();
	CHECK(group_stored(led(BASE))->rows == ITEMS / 2 && group_stored(led(CHILD))->rows == ITEMS / 2);
	stop();
}

TEST(peers_get_the_same_changes_rows_and_sums)
{
	struct buf body = { 0 };

	start_cold(1, true);
	msg_put_global_follow(&body,
	                      &(struct msg_global_follow){ .after_time = seen("k3").time, .after_n = UINT16_MAX },
	                      MSG_VERSION);
	go_cold();
	check_same_told(MSG_global_follow, &body);
	msg_put_global_scan(&body, &(struct msg_global_scan){ 0 }, MSG_VERSION);
	check_same_told(MSG_global_scan, &body);
	msg_put_global_sums(&body, &(struct msg_global_sums){ 0 }, MSG_VERSION);
	check_same_told(MSG_global_sums, &body);
	check_never_blocked();
	stop();
}

TEST(a_peer_s_old_write_is_obsolete)
{
	start_cold(1, true);
	add_row("k1", "older", WALL_US, THERE);
	add_row("k2", "newer", wall_us(), THERE);
	CHECK_STR(write_rows(), "oa");
	CHECK(counted()->obsolete.v == 1 && counted()->replicated.v == 1);
	check_never_blocked();
	stop();
}

TEST(a_stale_read_shows_the_item_that_was_on_the_disk)
{
	struct peer *p = start_cold(1, false);

	past_rows_renew(p->n, &(struct msg_past_view){ .view = 0, .id = 1, .age_ms = 10000 });
	run(STEP_US);
	for (unsigned applied = 0; applied < 2; applied++) {
		p->n->opt.apply_delay_us = applied ? 0 : UINT64_MAX / 2;
		put(name_of(applied), "new", NULL);
		run(20 * STEP_US);
		send_get(p, (struct msg_get){ .consistent = MSG_READ_PAST }, name_of(applied));
		CHECK_STR(await_value(), "old");
	}
	check_never_blocked();
	stop();
}

/* --- work in the background --------------------------------------------------------------------------------------- */

TEST(applying_pauses_for_old_images_and_fetches_them_together)
{
	struct peer *p = start_cold(3, false);
	uint64_t applied = group_stored(led(BASE))->applied;
	struct msg_changes q = { 0 };

	CHECK_INT(strspn(read_stream(p, &q), "i"), ITEMS);
	p->fetches_hang = true;
	put_items(10, "new");
	put("another", "new", NULL);
	CHECK_INT(group_stored(led(BASE))->applied, applied);
	p->fetches_hang = false;
	run(8 * STEP_US); /* a key takes up to two fetches, and the first key is alone */
	CHECK_INT(group_stored(led(BASE))->applied, applied + 11);
	run(20 * STEP_US);
	for (unsigned i = 0; i < w.nodes; i++) {
		struct msg_changes from = q;

		CHECK_STR(read_stream(&w.peer[i], &from), "mmmmmmmmmmi");
	}
	check_never_blocked();
	stop();
}

TEST(an_entry_that_misses_in_its_middle_is_recorded_once)
{
	struct peer *p = start_cold(1, false);
	struct msg_changes q = { 0 };
	struct buf ops = { 0 };

	read_stream(p, &q);
	store_mem_miss(p->store, 300, 1);
	add_items(&ops, 20, "new");
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
	check_never_blocked();
	CHECK(missed(p) > 0 && group_stored(led(BASE))->rows == ITEMS);
	CHECK_STR(read_stream(p, &q), "mmmmmmmmmmmmmmmmmmmm");
	stop();
}

TEST(an_old_lock_is_resolved)
{
	struct buf ops = { 0 };

	start_cold(1, false);
	add_items(&ops, 5, "new");
	send_prepare(&ops);
	CHECK_INT(await_result(), RESULT_OK);
	run(w.opt.service.lock_us + SECOND_US);
	CHECK(lock_table_count(group_locks(led(BASE))) == 0 && counted()->tx_recovered.v == 1);
	check_never_blocked();
	CHECK_STR(seen("k1").value, "old");
	stop();
}

TEST(old_sessions_are_swept)
{
	struct peer *p = start_cold(1, false);
	struct buf ops = { 0 }, body = { 0 };

	add_items(&ops, 1, "new");
	for (uint64_t session = 1; session <= 4; session++) {
		if (session == 4) {
			service_group(led(BASE))->sessions.at = w.now;
			service_group(led(BASE))->sessions.slot = group_chosen(led(BASE));
		}
		msg_put_tx_commit(&body,
		                  &(struct msg_tx_commit){ .group = BASE,
		                                           .table = TABLE,
		                                           .schema = 1,
		                                           .session = session,
		                                           .attempt = 1,
		                                           .ops = buf_view(&ops) },
		                  MSG_VERSION);
		send_request(p, MSG_tx_commit, &body);
		CHECK_INT(await_result(), RESULT_OK);
		run(20 * STEP_US);
	}
	check_never_blocked();
	CHECK_INT(own_rows(BASE, SYSTEM_ROW_SESSION, false), 1);
	buf_fini(&ops);
	stop();
}

TEST(an_index_is_backfilled_and_follows)
{
	static const struct index_def by_a = { 1, "a", "ALL", "CREATING", 21 };
	struct buf ids = { 0 };
	size_t rows;

	start_cold(3, false);
	create_index(&by_a, 2, 3);
	define(0, &by_a);
	put_items(10, "new");
	for (unsigned i = 0; i < 1000 && (ids.n == 0 || lag() > 0); i++) {
		run(STEP_US);
		backfill_done(leader(BASE)->n, led(BASE), &ids);
	}
	check_never_blocked();
	CHECK(ids.n > 0 && is_same(&by_a, &rows) && rows == ITEMS);
	buf_fini(&ids);
	stop();
}

TEST(a_new_replica_gets_rows_locks_definition_and_change_log)
{
	struct entry_member members[] = { { 1, PX_STORAGE }, { 2, PX_STORAGE }, { 3, PX_STORAGE } };
	struct peer *to = &w.peer[3];
	struct buf config = { 0 };
	struct group *g;

	start_with(4, 3);
	relay.indexes = 0;
	define(0, NULL);
	put_items(ITEMS, "old");
	prepare("k1", "new");
	go_cold();
	entry_put_config(&config, 0, members, 3);
	CHECK(node_bootstrap(to->n,
	                     &(struct msg_group_create){ .group = BASE,
	                                                 .table = TABLE,
	                                                 .schema = 1,
	                                                 .incarnation = 4,
	                                                 .config = buf_view(&config) },
	                     w.now) == 0);
	g = replica_find(to->n, BASE);
	for (unsigned i = 0; i < 300 && (g->change_log.n < 2 || g->change_log.v[0].is_short); i++)
		run(STEP_US);
	CHECK_INT(store_mem_digest(to->store, BASE), store_mem_digest(leader(BASE)->store, BASE));
	CHECK(lock_table_has(group_locks(g), key_of("k1")) && indexes_of(to->n, g)->version == relay.indexes);
	CHECK_INT(strspn(read_stream(to, &(struct msg_changes){ 0 }), "i"), ITEMS);
	finish("k1", false);
	check_never_blocked();
	buf_fini(&config);
	stop();
}

static enum fate keep_snapshots(const struct packet *p)
{
	return p->type == MSG_snap_rows ? KEEP : DELIVER;
}

TEST(a_snapshot_from_a_slow_disk_sends_what_it_has_and_holds_one_wait)
{
	struct msg_snap_rows m = { .done = 1 };
	const struct packet *first;
	struct peer *p;

	start_with(4, 3);
	put_items(ITEMS, "old");
	go_cold();
	p = leader(BASE);
	w.fate = keep_snapshots;
	snap_send_offer(p->n, led(BASE), 4);
	for (unsigned i = 0; i < 100 && missed(p) < 3; i++)
		run(STEP_US);
	CHECK(STAILQ_EMPTY(&w.kept) && store_mem_reads(p->store)->waits == 1);
	p->fetches_hang = true;
	run(SECOND_US);
	first = STAILQ_FIRST(&w.kept);
	CHECK(first != NULL && msg_get_snap_rows((struct bytes){ first->body, first->n }, &m, MSG_VERSION));
	CHECK(!m.done && m.rows.n > 0);
	stop();
}

TEST(a_slice_that_does_not_come_back_releases_what_it_has_fetched)
{
	struct peer *p = start_cold(1, false);
	struct attempt a = { .state = ATTEMPT_IDLE };

	CHECK(attempt_begin(p->n, &a, ATTEMPT_BACKGROUND));
	image_prefetch(p->n, led(BASE), key_of("k1"), OVERLAY_NEWEST);
	CHECK(!attempt_end_slice(p->n, &a, led(BASE)) && !attempt_begin(p->n, &a, ATTEMPT_BACKGROUND));
	run(SECOND_US);
	CHECK(attempt_is_ready(&a) && store_mem_reads(p->store)->waits == 1);
	run(ATTEMPT_KEEP_US);
	check_never_blocked();
	stop();
}

TEST(the_small_system_rows_are_in_memory_after_a_start)
{
	struct peer *p = start_cold(1, true);
	uint64_t horizon = wall_us() - SECOND_US, before;

	CHECK(advance(0, horizon) > 0);
	split_in_half();
	run(20 * STEP_US);
	restart_all();
	leader(CHILD);
	go_cold();
	before = missed(p);
	for (uint64_t id = BASE; id <= CHILD; id += CHILD - BASE)
		CHECK(indexes_of(p->n, led(id))->region == HERE && horizon_of(p->n, led(id)).time == horizon);
	CHECK(split_has_left(led(BASE), HALF) && split_successor(p->n, BASE, HALF) == led(CHILD));
	CHECK_INT(missed(p), before);
	check_never_blocked();
	stop();
}

CHECK_MAIN(X(a_scan_has_the_rows_of_store_and_overlay) X(the_keys_of_a_write_are_fetched_together) X(
	the_keys_of_a_transaction_are_fetched_together) X(the_archive_s_time_does_not_pass_a_lock_on_the_disk)
                   X(digests_are_the_same) X(a_split_finds_the_middle) X(peers_get_the_same_changes_rows_and_sums)
                           X(a_peer_s_old_write_is_obsolete) X(a_stale_read_shows_the_item_that_was_on_the_disk) X(
				   applying_pauses_for_old_images_and_fetches_them_together)
                                   X(an_entry_that_misses_in_its_middle_is_recorded_once) X(an_old_lock_is_resolved) X(
					   old_sessions_are_swept) X(an_index_is_backfilled_and_follows)
                                           X(a_new_replica_gets_rows_locks_definition_and_change_log) X(
						   a_snapshot_from_a_slow_disk_sends_what_it_has_and_holds_one_wait)
                                                   X(a_slice_that_does_not_come_back_releases_what_it_has_fetched)
                                                           X(the_small_system_rows_are_in_memory_after_a_start))
