/* global_write: the versions that a global group gives its clients' writes, and what it makes of the writes of peers. */
#define LOG_SEGMENT_BYTES (8u << 20) /* for entries of the largest size */

#include "cmd/ddb-node/service/global/global_impl.h"

#include "expr/expr.h"
#include "t/unit/ddb-node/service/global/global_world.h"

/* --- clients ------------------------------------------------------------------------------------------------------ */

TEST(a_plain_table_has_neither_versions_nor_tombstones)
{
	start_plain(1);
	define(0, NULL);
	put("x", "one", NULL);
	put("y", "two", NULL);
	put("y", NULL, NULL);
	CHECK(is_version(seen("x").version, ITEM_VERSION_OLDEST, 0, false));
	CHECK_INT(seen("y").version.time, 0);
	CHECK(!horizon_of(leader(BASE)->n, led(BASE)).exists);
	stop();
}

TEST(every_replica_keeps_the_version_of_a_write_through_a_restart)
{
	struct seen x, y;

	start_global(3);
	put("x", "one", NULL);
	put("y", NULL, NULL);
	x = seen("x"), y = seen("y");
	CHECK(is_ours("x", "one") && is_ours("y", "-"));
	restart_all();
	run(SECOND_US);
	for (uint32_t id = 1; id <= 3; id++) {
		CHECK(is_version(seen_at(up(id), BASE, "x").version, x.time, HERE, false));
		CHECK(is_version(seen_at(up(id), BASE, "y").version, y.time, HERE, true));
		CHECK_INT(group_stored(replica_find(up(id)->n, BASE))->rows, 1);
	}
	stop();
}

/* If the second put had no version of its own, the peer's write would win here, and lose in a region that saw it later. */
TEST(a_put_of_an_equal_item_beats_an_earlier_write_of_a_peer)
{
	uint64_t first;

	start_global(1);
	put("x", "one", NULL);
	first = seen("x").version.time;
	run(STEP_US);
	put("x", "one", NULL);
	CHECK_STR(replicate("x", "theirs", first + 1, THERE), "o");
	CHECK(is_ours("x", "one"));
	CHECK_STR(stream(), "i");
	stop();
}

static void update_nothing(void)
{
	struct buf program = { 0 }, ops = { 0 }, err = { 0 };
	struct expr_subst subst = { 0 };

	assert(expr_subst_seal(&subst, &err) && expr_compile_update(BYTES_LIT("REMOVE absent"), &subst, NULL, &program, &err));
	MSG_LIST_PUT(&ops, op, (&(struct msg_op){ .kind = MSG_OP_UPDATE, .key = key_of("x"), .item = BYTES_LIT("\1\2pk\1\1x"),
	                                          .update = buf_view(&program) }), MSG_VERSION);
	send_ops(&ops);
	CHECK_INT(answered(), RESULT_OK);
	expr_subst_fini(&subst);
	buf_fini(&program);
	buf_fini(&err);
}

TEST(a_delete_and_an_update_without_effect_get_a_version)
{
	uint64_t before;

	start_global(1);
	replicate("x", "theirs", 100, THERE);
	update_nothing();
	CHECK(is_ours("x", "theirs"));
	put("y", NULL, NULL);
	before = seen("y").version.time;
	put("y", NULL, NULL);
	CHECK(is_ours("y", "-") && seen("y").version.time > before);
	CHECK_STR(stream(), "i");
	stop();
}

TEST(a_client_overwrites_a_version_from_a_clock_that_is_ahead)
{
	uint64_t theirs;

	start_global(3);
	theirs = wall_us() + 8 * SECOND_US;
	CHECK_STR(replicate("x", "theirs", theirs, THERE), "a");
	node_down(leader(BASE)->id);
	put("x", "ours", NULL);
	CHECK(wall_us() < theirs && is_ours("x", "ours") && seen("x").version.time > theirs);
	stop();
}

/* --- peers -------------------------------------------------------------------------------------------------------- */

TEST(the_highest_version_wins)
{
	start_global(1);
	CHECK_STR(replicate("x", "one", 100, THERE), "a");
	CHECK_STR(replicate("x", "one", 100, THERE), "o");
	CHECK_STR(replicate("x", "earlier", 99, THERE + 1), "o");
	CHECK_STR(replicate("x", "lower region", 100, THERE - 1), "o");
	CHECK_STR(replicate("x", "two", 100, THERE + 1), "a");
	CHECK_STR(replicate("x", NULL, 100, THERE + 1), "a");
	CHECK_STR(replicate("x", "two", 100, THERE + 1), "o");
	CHECK_STR(replicate("x", "three", 101, THERE), "a");
	CHECK(is_version(seen("x").version, 101, THERE, false));
	CHECK_STR(stream(), "imri");
	CHECK(counted()->replicated.v == 4 && counted()->obsolete.v == 4);
	stop();
}

TEST(an_item_from_before_the_table_was_global_has_the_oldest_version)
{
	start_plain(1);
	put("x", "old", NULL);
	define(HERE, NULL);
	CHECK_STR(replicate("x", "old", ITEM_VERSION_OLDEST, 0), "o");
	CHECK_STR(replicate("x", "new", ITEM_VERSION_OLDEST + 1, THERE), "a");
	stop();
}

TEST(a_key_may_come_twice_in_one_request)
{
	start_global(1);
	add_row("x", "low", 100, THERE);
	add_row("x", "high", 300, THERE);
	add_row("y", "other", 1, THERE);
	add_row("x", "high", 300, THERE);
	add_row("x", "future", wall_us() + 60 * SECOND_US, THERE);
	add_row("x", NULL, 200, THERE);
	CHECK_STR(write_rows(), "oaaofo");
	CHECK_STR(seen("x").value, "high");
	CHECK_STR(stream(), "ii");
	stop();
}

TEST(a_row_far_ahead_waits_and_leaves_the_clock_alone)
{
	uint64_t far;

	start_global(1);
	far = wall_us() + 11 * SECOND_US;
	add_row("x", "far", far, THERE);
	add_row("y", "near", 100, THERE);
	add_row("z", "never", UINT64_MAX, THERE);
	CHECK_STR(write_rows(), "faf");
	CHECK(group_clock(led(BASE)) <= wall_us());
	run(2 * SECOND_US);
	CHECK_STR(replicate("x", "far", far, THERE), "a");
	stop();
}

TEST(the_entry_is_later_than_the_one_that_the_sender_has)
{
	uint64_t written;

	start_global(1);
	written = wall_us() + 5 * SECOND_US;
	MSG_LIST_PUT(&relay.rows, global_row, (&(struct msg_global_row){ key_of("x"), BYTES_NONE, 100, THERE, written }), MSG_VERSION);
	CHECK_STR(write_rows(), "a");
	CHECK(seen("x").time > written && is_version(seen("x").version, 100, THERE, true));
	stop();
}

static enum fate keep_px(const struct packet *p)
{
	return p->type == MSG_px ? KEEP : DELIVER;
}

static void let_px_go(void)
{
	w.fate = NULL;
	STAILQ_CONCAT(&w.way, &w.kept);
}

/* The put may still be lost.  Then the peer's row would be missing for good. */
TEST(obsolete_is_not_answered_before_the_newer_write_is_chosen)
{
	start_global(3);
	w.fate = keep_px;
	send_put("x", "ours", NULL, 0);
	add_row("x", "theirs", 100, THERE);
	send_rows(NULL, PLAIN_ASK, false);
	run(10 * STEP_US);
	CHECK_INT(w.type, 0);
	let_px_go();
	run(10 * STEP_US);
	CHECK_STR(outcomes(), "o");
	stop();
}

static void check_invalid(struct bytes key, struct bytes item, uint64_t time)
{
	MSG_LIST_PUT(&relay.rows, global_row, (&(struct msg_global_row){ key, item, time, THERE, time }), MSG_VERSION);
	add_row("good", "one", 100, THERE);
	send_rows(NULL, PLAIN_ASK, false);
	CHECK_INT(await_result(), RESULT_INVALID);
}

TEST(a_malformed_row_refuses_the_request)
{
	struct system_key definition = system_row_indexes();
	struct buf key = { 0 };
	char name[16];

	start_global(1);
	check_invalid(key_of("x"), BYTES_NONE, 0);
	check_invalid(key_of("x"), BYTES_LIT("no item"), 100);
	check_invalid(key_of("x"), ITEM_EMPTY, 100);
	check_invalid(key_of("x"), BYTES_LIT("\1\2pk\1\1y"), 100);
	check_invalid(BYTES_NONE, BYTES_NONE, 100);
	check_invalid(system_row_view(&definition), BYTES_NONE, 100);
	buf_bytes(&key, key_of("x"));
	key.p[3] ^= 1; /* not its hash */
	check_invalid(buf_view(&key), BYTES_NONE, 100);
	key.p[3] ^= 1;
	key_add(&key, (struct value){ .tag = ITEM_S, .body = BYTES_LIT("a sort key") });
	check_invalid(buf_view(&key), BYTES_NONE, 100);
	add_large_row("x", "large", 100, THERE, ITEM_BYTES_MAX);
	send_rows(NULL, PLAIN_ASK, false);
	CHECK_INT(await_result(), RESULT_INVALID);
	send_rows(NULL, PLAIN_ASK, false); /* none */
	CHECK_INT(await_result(), RESULT_INVALID);
	for (unsigned i = 0; i <= ENTRY_OPS_MAX; i++) {
		snprintf(name, sizeof name, "k%u", i);
		add_row(name, "one", 100, THERE);
	}
	send_rows(NULL, PLAIN_ASK, false);
	CHECK_INT(await_result(), RESULT_INVALID);
	CHECK_INT(scan_all()->n, 0);
	buf_fini(&key);
	stop();
}

TEST(rows_that_do_not_fit_one_entry_go_into_several)
{
	uint64_t before;
	char name[16];

	start_global(1);
	before = group_chosen(led(BASE));
	for (unsigned i = 0; i < 15; i++) {
		snprintf(name, sizeof name, "k%u", i);
		add_large_row(name, "large", 100, THERE, 390u << 10);
	}
	CHECK_STR(write_rows(), "aaaaaaaaaaaaaaa");
	CHECK_INT(group_chosen(led(BASE)), before + 2);
	run(10 * STEP_US);
	CHECK_INT(group_stored(led(BASE))->rows, 15);
	stop();
}

/* --- transactions ------------------------------------------------------------------------------------------------- */

TEST(a_locked_item_waits_alone_and_its_commit_is_later)
{
	uint64_t theirs;

	start_global(1);
	prepare("x", "committed");
	theirs = wall_us() + 5 * SECOND_US;
	add_row("x", "theirs", theirs, THERE);
	add_row("y", "theirs", theirs, THERE);
	CHECK_STR(write_rows(), "la");
	finish("x", true);
	CHECK(is_ours("x", "committed"));
	CHECK_STR(replicate("x", "theirs", theirs, THERE), "o");
	stop();
}

TEST(a_lock_a_cancel_and_a_check_keep_the_version)
{
	const char *const values[] = { "theirs", NULL };
	struct msg_global_changes from;

	start_global(1);
	from = newest();
	for (uint64_t i = 0; i < 2; i++) {
		replicate("x", values[i], 100 + i, THERE);
		for (int commit = 0; commit < 2; commit++) {
			prepare("x", commit ? "?" : "cancelled");
			CHECK(is_version(seen("x").version, 100 + i, THERE, values[i] == NULL));
			run(4 * STEP_US); /* now the store has the lock */
			CHECK(is_version(seen("x").version, 100 + i, THERE, values[i] == NULL));
			finish("x", commit);
			CHECK(is_version(seen("x").version, 100 + i, THERE, values[i] == NULL));
		}
	}
	prepare("missing", "cancelled");
	finish("missing", false);
	CHECK_INT(seen("missing").version.time, 0);
	CHECK_INT(changes(from)->n, 0);
	CHECK_STR(stream(), "ir");
	stop();
}

TEST(a_commit_gets_a_version_although_its_lock_is_older_than_the_global_table)
{
	struct msg_global_changes from;

	start_plain(1);
	prepare("x", "committed");
	prepare("y", NULL);
	define(HERE, NULL);
	from = newest();
	finish("x", true);
	finish("y", true);
	CHECK(is_ours("x", "committed") && is_ours("y", "-"));
	CHECK_INT(changes(from)->n, 2);
	stop();
}

/* --- time to live ------------------------------------------------------------------------------------------------- */

TEST(expiry_hands_out_a_tombstone_that_loses_against_any_newer_write)
{
	struct msg_global_changes from;
	const struct page *p;
	uint64_t time;

	start_global(1);
	put_expired("x");
	time = seen("x").version.time;
	from = newest();
	expire();
	p = changes(from);
	CHECK(p->n == 1 && p->row[0].item.n == 0 && p->row[0].time == time && p->row[0].region == HERE && p->row[0].written > time);
	CHECK_STR(replicate("x", NULL, time, HERE), "o"); /* the peer has expired it, too */
	CHECK_STR(replicate("x", "renewed", time + 1, THERE), "a");
	CHECK_STR(stream(), "iri");
	stop();
}

TEST(an_item_without_a_version_expires_with_the_oldest)
{
	start_plain(1);
	put_expired("x");
	define(HERE, NULL);
	expire();
	CHECK(is_version(seen("x").version, ITEM_VERSION_OLDEST, 0, true));
	expire();
	CHECK_INT(counted()->expired.v, 1);
	stop();
}

/* --- indexes and caps --------------------------------------------------------------------------------------------- */

static const struct index_def by_a = { 1, "a", "ALL", "ACTIVE", 20 };

TEST(indexes_follow_and_refuse_no_row)
{
	struct msg_global_written m;
	struct msg_index_units units;
	struct bytes raw;
	size_t rows;

	start_plain(1);
	create_index(&by_a, 1, 1);
	define(HERE, &by_a);
	add_large_row("x", "red", 100, THERE, 1500);
	add_row("y", "blue", 100, THERE);
	MSG_LIST_PUT(&relay.rows, global_row, /* its a is a Boolean */
	             (&(struct msg_global_row){ key_of("z"), BYTES_LIT("\2\1a\6\2pk\1\1z"), 100, THERE, 100 }), MSG_VERSION);
	send_rows(NULL, PLAIN_ASK, false);
	m = await_written();
	CHECK(bytes_eq(m.outcomes, BYTES_LIT("\0\0\0")) && m.units == 4);
	CHECK(msg_list_next(&m.indexes, &raw) && msg_get_index_units(raw, &units, MSG_VERSION) && m.indexes.n == 0 &&
	      units.index == by_a.id && units.units == 3);
	replicate("y", NULL, 101, THERE);
	settle();
	CHECK(is_same(&by_a, &rows) && rows == 1);
	stop();
}

TEST(a_backfill_passes_over_tombstones)
{
	struct index_def creating = by_a;
	size_t rows;

	creating.status = "CREATING";
	start_global(1);
	put("x", "red", NULL);
	delete_many(500);
	create_index(&creating, 1, 1);
	define(HERE, &creating);
	run(SECOND_US);
	settle();
	CHECK(is_same(&creating, &rows) && rows == 1);
	stop();
}

TEST(a_lagging_index_refuses_the_whole_request)
{
	start_plain(1);
	define(HERE, &by_a); /* its groups do not exist */
	put("x", "red", NULL);
	run(w.opt.service.index_lag_max_us + SECOND_US);
	add_row("y", "blue", 100, THERE);
	send_rows(NULL, PLAIN_ASK, false);
	CHECK_INT(await_result(), RESULT_OVERLOADED);
	stop();
}

static enum result put_with_cap(uint32_t cap)
{
	struct buf ops = { 0 }, body = { 0 };

	add_item(&ops, "ours", "one", NULL, 0);
	msg_put_write(&body, &(struct msg_write){ BASE, TABLE, 1, buf_view(&ops), cap, 0 }, MSG_VERSION);
	send_request(leader(BASE), MSG_write, &body);
	buf_fini(&ops);
	return await_result();
}

/* A cap of 1 has a burst of 300 units. */
TEST(rows_use_up_the_cap_of_clients_but_are_never_throttled)
{
	start_global(1);
	CHECK_INT(put_with_cap(1), RESULT_OK);
	add_large_row("x", "filled", 100, THERE, 350u << 10);
	send_rows(NULL, (struct msg_global_ask){ .background = 1 }, false);
	CHECK_STR(outcomes(), "a");
	CHECK_INT(put_with_cap(1), RESULT_OK);
	CHECK_STR(replicate("x", "followed", 101, THERE), "a");
	CHECK_INT(put_with_cap(1), RESULT_THROTTLED);
	CHECK_STR(replicate("x", "all the same", 102, THERE), "a");
	stop();
}

/* --- splits ------------------------------------------------------------------------------------------------------- */

TEST(rows_wait_during_a_split_and_some_are_elsewhere_then)
{
	start_global(3);
	replicate(name_in(true, 0), NULL, 200, THERE);
	run(4 * STEP_US);
	w.fate = keep_px;
	send_split();
	add_row(name_in(false, 0), "lower", 100, THERE);
	add_row(name_in(true, 0), "upper", 100, THERE);
	send_rows(NULL, PLAIN_ASK, false);
	run(4 * STEP_US);
	CHECK_INT(w.type, 0);
	let_px_go();
	for (unsigned i = 0; i < 200 && w.type != MSG_global_told; i++)
		run(STEP_US);
	CHECK_STR(outcomes(), "ae");
	CHECK(told_of_split());
	add_row(name_in(true, 0), "upper", 100, THERE);
	send_rows(NULL, ASK_CHILD, false);
	CHECK_STR(outcomes(), "o"); /* the child has the tombstone */
	stop();
}

/* --- time and horizon --------------------------------------------------------------------------------------------- */

static const char *replicate_ahead(uint64_t time, uint64_t sender_wall)
{
	struct buf body = { 0 };

	add_row("x", "far", time, THERE);
	msg_put_global_write_ahead(&body, &(struct msg_global_write_ahead){ buf_view(&relay.rows), sender_wall }, MSG_VERSION);
	buf_fini(&relay.rows);
	send_ask(NULL, PLAIN_ASK, MSG_global_write_ahead, &body);
	return outcomes();
}

TEST(a_row_far_ahead_is_taken_once_the_clock_of_its_sender_is_right)
{
	uint64_t far;

	start_global(1);
	far = wall_us() + 600 * SECOND_US;
	CHECK_STR(replicate_ahead(far, far), "f");
	CHECK_STR(replicate_ahead(UINT64_MAX, wall_us()), "f");
	CHECK_STR(replicate_ahead(far, wall_us()), "a");
	CHECK(group_clock(led(BASE)) > far);
	stop();
}

TEST(elections_horizons_sweeps_and_promises_under_a_clock_that_is_ahead_drag_no_version)
{
	uint64_t deleted;

	start_global(1);
	delete_many(1);
	deleted = group_clock(led(BASE));
	w.wall_off = 600 * SECOND_US;
	restart_all();
	CHECK(advance(deleted, deleted) > deleted);
	for (unsigned i = 0; i < 200 && seen("d0").version.deleted; i++)
		run(SECOND_US);
	CHECK(!seen("d0").version.deleted);
	CHECK(group_reached(leader(BASE)->n, led(BASE)) >= deleted + 600 * SECOND_US);
	w.wall_off = 0;
	delete_many(1);
	CHECK(seen("d0").version.deleted && seen("d0").version.time <= wall_us());
	stop();
}

TEST(a_promise_outlasts_a_small_step_back)
{
	uint64_t promised;

	start_global(1);
	w.wall_off = 3 * SECOND_US;
	promised = group_reached(leader(BASE)->n, led(BASE));
	w.wall_off = 0;
	delete_many(1);
	CHECK(seen("d0").version.time > promised);
	stop();
}

TEST(advance_moves_the_time)
{
	uint64_t now;

	start_global(1);
	now = wall_us();
	CHECK(advance(0, 0) >= now);
	CHECK(advance(now + SECOND_US, 0) > now + SECOND_US);
	CHECK(advance(0, now + 2 * SECOND_US) > now + 2 * SECOND_US);
	CHECK(advance(now + 20 * SECOND_US, 0) > now + 20 * SECOND_US);
	CHECK(advance(0, UINT64_MAX) == 0 && relay.told.result == RESULT_INVALID);
	stop();
}

TEST(a_missing_item_below_the_horizon_is_written_only_by_a_repair)
{
	start_global(1);
	replicate("there", "one", 100, THERE);
	advance(0, 1000);
	advance(0, 10); /* changes nothing */
	add_row("x", "late", 1000, THERE);
	add_row("y", "above", 1001, THERE);
	add_row("there", NULL, 100, THERE);
	CHECK_STR(write_rows(), "oaa");
	add_row("x", "repaired", 1000, THERE);
	send_rows(NULL, PLAIN_ASK, true);
	CHECK_STR(outcomes(), "a");
	stop();
}

TEST(the_child_of_a_split_has_the_horizon)
{
	start_global(1);
	advance(0, 1000);
	split_in_half();
	add_row(name_in(true, 0), "late", 1000, THERE);
	add_row(name_in(true, 1), "above", 1001, THERE);
	send_rows(NULL, ASK_CHILD, false);
	CHECK_STR(outcomes(), "oa");
	stop();
}

CHECK_MAIN(X(a_plain_table_has_neither_versions_nor_tombstones)
           X(every_replica_keeps_the_version_of_a_write_through_a_restart)
           X(a_put_of_an_equal_item_beats_an_earlier_write_of_a_peer)
           X(a_delete_and_an_update_without_effect_get_a_version)
           X(a_client_overwrites_a_version_from_a_clock_that_is_ahead) X(the_highest_version_wins)
           X(an_item_from_before_the_table_was_global_has_the_oldest_version) X(a_key_may_come_twice_in_one_request)
           X(a_row_far_ahead_waits_and_leaves_the_clock_alone) X(the_entry_is_later_than_the_one_that_the_sender_has)
           X(obsolete_is_not_answered_before_the_newer_write_is_chosen) X(a_malformed_row_refuses_the_request)
           X(rows_that_do_not_fit_one_entry_go_into_several) X(a_locked_item_waits_alone_and_its_commit_is_later)
           X(a_lock_a_cancel_and_a_check_keep_the_version)
           X(a_commit_gets_a_version_although_its_lock_is_older_than_the_global_table)
           X(expiry_hands_out_a_tombstone_that_loses_against_any_newer_write)
           X(an_item_without_a_version_expires_with_the_oldest) X(indexes_follow_and_refuse_no_row)
           X(a_backfill_passes_over_tombstones) X(a_lagging_index_refuses_the_whole_request)
           X(rows_use_up_the_cap_of_clients_but_are_never_throttled)
           X(rows_wait_during_a_split_and_some_are_elsewhere_then) X(advance_moves_the_time)
           X(a_row_far_ahead_is_taken_once_the_clock_of_its_sender_is_right) X(a_promise_outlasts_a_small_step_back)
           X(elections_horizons_sweeps_and_promises_under_a_clock_that_is_ahead_drag_no_version)
           X(a_missing_item_below_the_horizon_is_written_only_by_a_repair) X(the_child_of_a_split_has_the_horizon))
