/* tx: a node alone in its group: what it prepares, refuses, finishes, shows, and does with what nobody finishes. */
#include "tx_fixture.h"

TEST(what_is_prepared_stays_as_it_was_and_belongs_to_its_transaction)
{
	struct bench b;

	start(&b);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "old", NULL), RESULT_OK);
	CHECK_INT(prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "k", "new"), RESULT_OK);
	CHECK(results == 1 && result[0].old_bytes > 0 && result[0].new_bytes > 0);
	CHECK_STR(get(&b, "k"), "old");
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "other", NULL), RESULT_CONFLICT);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "other", "attribute_exists(pk)"), RESULT_CONFLICT);
	CHECK_INT(write_one(&b, MSG_OP_DELETE, "k", NULL, NULL), RESULT_CONFLICT);
	CHECK_INT(prepare_one(&b, TX2, later(&b), MSG_OP_PUT, "k", "other"), RESULT_CONFLICT);
	CHECK(results == 1 && result[0].time > 0);       /* of two requests with one token, one gives way in a moment */
	token = "another-row";
	CHECK_INT(prepare_one(&b, TX2, later(&b), MSG_OP_PUT, "k", "other"), RESULT_CONFLICT);
	CHECK(results == 1 && result[0].result == RESULT_CONFLICT && result[0].time == 0);
	token = "ledger-row";
	CHECK_INT(FINISH(&b, TX2, true, "k"), RESULT_OK);
	CHECK_STR(get(&b, "k"), "old");
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_STR(get(&b, "k"), "new");
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "other", NULL), RESULT_OK);
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_STR(get(&b, "k"), "other");
	stop(&b);
}

TEST(what_is_let_go_is_as_before)
{
	struct bench b;
	struct buf ops = { 0 };

	start(&b);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "old", NULL), RESULT_OK);
	add_op(&ops, MSG_OP_DELETE, "k", NULL, NULL);
	add_op(&ops, MSG_OP_PUT, "new", "x", "attribute_not_exists(pk)");
	CHECK_INT(prepare(&b, TX1, later(&b), &ops), RESULT_OK);
	CHECK_STR(get(&b, "new"), "-");
	CHECK_INT(scanned(&b), 1);
	run(&b, 200000);                                 /* the same from the store */
	CHECK_STR(get(&b, "new"), "-");
	CHECK_INT(scanned(&b), 1);
	CHECK_INT(replica_find(b.n, 1)->meta.rows, 1);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "new", "y", NULL), RESULT_CONFLICT);
	CHECK_INT(FINISH(&b, TX1, false, "k", "new"), RESULT_OK);
	CHECK_STR(get(&b, "k"), "old");
	CHECK_STR(get(&b, "new"), "-");
	CHECK_INT(write_one(&b, MSG_OP_PUT, "new", "y", "attribute_not_exists(pk)"), RESULT_OK);
	stop(&b);
}

TEST(each_kind_does_what_it_says)
{
	struct bench b;
	struct buf ops = { 0 };

	start(&b);
	write_one(&b, MSG_OP_PUT, "gone", "1", NULL);
	write_one(&b, MSG_OP_PUT, "seen", "2", NULL);
	add_op(&ops, MSG_OP_PUT, "put", "3", NULL);
	add_op(&ops, MSG_OP_DELETE, "gone", NULL, "attribute_exists(pk)");
	add_op(&ops, MSG_OP_CHECK, "seen", NULL, "attribute_exists(pk)");
	add_op(&ops, MSG_OP_CHECK, "unseen", NULL, "attribute_not_exists(pk)");
	CHECK_INT(prepare(&b, TX1, later(&b), &ops), RESULT_OK);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "unseen", "4", NULL), RESULT_CONFLICT);
	CHECK_INT(FINISH(&b, TX1, true, "put", "gone", "seen", "unseen"), RESULT_OK);
	CHECK_STR(get(&b, "put"), "3");
	CHECK_STR(get(&b, "gone"), "-");
	CHECK_STR(get(&b, "seen"), "2");
	CHECK_STR(get(&b, "unseen"), "-");
	CHECK_INT(write_one(&b, MSG_OP_PUT, "seen", "5", NULL), RESULT_OK);
	CHECK_INT(scanned(&b), 2);
	stop(&b);
}

TEST(every_operation_gets_its_reason_and_nothing_is_locked)
{
	struct bench b;
	struct buf ops = { 0 };
	uint64_t slot, early;

	start(&b);
	early = WALL + b.now;
	run(&b, 50000);
	write_one(&b, MSG_OP_PUT, "there", "1", NULL);
	CHECK_INT(prepare_one(&b, TX2, later(&b), MSG_OP_PUT, "held", "x"), RESULT_OK);
	slot = chosen(&b);
	add_op(&ops, MSG_OP_PUT, "free", "x", NULL);
	add_op(&ops, MSG_OP_PUT, "there", "x", "attribute_not_exists(pk)");
	add_op(&ops, MSG_OP_DELETE, "held", NULL, NULL);
	add_op(&ops, MSG_OP_CHECK, "absent", NULL, "attribute_exists(pk)");
	CHECK_INT(prepare(&b, TX1, later(&b), &ops), RESULT_CONDITION_FAILED);
	CHECK_INT(results, 4);
	CHECK_INT(result[0].result, RESULT_OK);
	CHECK_INT(result[1].result, RESULT_CONDITION_FAILED);
	CHECK(item_check(result[1].attributes));
	CHECK_INT(result[2].result, RESULT_CONFLICT);
	CHECK_INT(result[3].result, RESULT_CONDITION_FAILED);
	CHECK_INT(result[3].attributes.n, 0);
	CHECK_INT(chosen(&b), slot);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "free", "y", NULL), RESULT_OK);
	/* What was written since comes before a condition. */
	add_op(&ops, MSG_OP_PUT, "there", "x", "attribute_not_exists(pk)");
	CHECK_INT(prepare(&b, TX1, early, &ops), RESULT_CONFLICT);
	CHECK(result[0].time > early);
	CHECK_INT(prepare_one(&b, TX1, result[0].time + 1, MSG_OP_PUT, "there", "x"), RESULT_OK);
	stop(&b);
}

TEST(a_prepare_may_be_repeated_until_all_is_over)
{
	struct bench b;
	uint64_t slot, first, second;

	start(&b);
	first = later(&b);
	CHECK_INT(prepare_one(&b, TX1, first, MSG_OP_PUT, "k", "new"), RESULT_OK);
	slot = chosen(&b);
	CHECK_INT(prepare_one(&b, TX1, first, MSG_OP_PUT, "k", "new"), RESULT_OK);
	CHECK(result[0].new_bytes > 0);
	CHECK_INT(chosen(&b), slot);
	/* With a later timestamp, which what it commits must come after. */
	second = first + 50000000;
	CHECK_INT(prepare_one(&b, TX1, second, MSG_OP_PUT, "k", "new"), RESULT_OK);
	CHECK_INT(chosen(&b), slot + 1);
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_INT(prepare_one(&b, TX1, first, MSG_OP_PUT, "k", "new"), RESULT_CONFLICT);
	CHECK_INT(prepare_one(&b, TX1, second, MSG_OP_PUT, "k", "new"), RESULT_CONFLICT);
	CHECK(result[0].time > second);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "other", NULL), RESULT_OK);
	/* What a delete has left tells as well, also once it is nowhere but in the store. */
	CHECK_INT(prepare_one(&b, TX2, second + 1, MSG_OP_DELETE, "k", NULL), RESULT_CONFLICT);
	second = result[0].time + 1;
	CHECK_INT(prepare_one(&b, TX2, second, MSG_OP_DELETE, "k", NULL), RESULT_OK);
	CHECK_INT(FINISH(&b, TX2, true, "k"), RESULT_OK);
	CHECK_INT(prepare_one(&b, TX2, second, MSG_OP_DELETE, "k", NULL), RESULT_CONFLICT);
	run(&b, 200000);
	CHECK_INT(prepare_one(&b, TX2, second, MSG_OP_DELETE, "k", NULL), RESULT_CONFLICT);
	stop(&b);
}

static unsigned raw(struct bench *b, struct bytes txid, uint64_t timestamp, struct bytes ledger, struct bytes ops)
{
	struct buf out = { 0 };
	struct msg_tx_prepared a;

	msg_put_tx_prepare(&out, &(struct msg_tx_prepare){ .group = 1, .table = 1, .schema = 1, .txid = txid, .timestamp = timestamp,
		.ledger_group = 1, .ledger_key = ledger, .ops = ops }, MSG_VERSION);
	ask(b, MSG_tx_prepare, &out);
	assert(msg_get_tx_prepared(buf_view(&b->body), &a, MSG_VERSION) && a.results.n == 0);
	return a.result;
}

/* Clocks were a year ahead when an item was written.  Whoever changes it together with others takes its time for all of them. */
TEST(an_item_from_the_future_takes_others_along)
{
	uint64_t year = 365ull * 86400 * 1000000;
	struct bench b;

	start(&b);
	CHECK_INT(prepare_one(&b, TX1, later(&b) + year, MSG_OP_PUT, "k", "v"), RESULT_OK);
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_OK);
	CHECK_INT(prepare_one(&b, TX2, later(&b), MSG_OP_PUT, "k", "w"), RESULT_CONFLICT);
	CHECK(result[0].time > later(&b) + year / 2);
	CHECK_INT(prepare_one(&b, TX2, result[0].time, MSG_OP_PUT, "k", "w"), RESULT_OK);
	stop(&b);
}

TEST(what_is_no_request_is_refused)
{
	struct buf ops = { 0 };
	struct bench b;

	start(&b);
	add_op(&ops, MSG_OP_PUT, "k", "v", NULL);
	CHECK_INT(raw(&b, BYTES_LIT("short"), later(&b), LEDGER, buf_view(&ops)), RESULT_INTERNAL);
	CHECK_INT(raw(&b, TX1, later(&b), BYTES_NONE, buf_view(&ops)), RESULT_INTERNAL);
	CHECK_INT(raw(&b, TX1, later(&b), LEDGER, BYTES_NONE), RESULT_INTERNAL);
	CHECK_INT(raw(&b, TX1, later(&b), LEDGER, BYTES_LIT("\5nope")), RESULT_INTERNAL);
	CHECK_INT(raw(&b, TX1, UINT64_MAX, LEDGER, buf_view(&ops)), RESULT_INTERNAL);
	add_op(&ops, MSG_OP_DELETE, "k", NULL, NULL);
	CHECK_INT(raw(&b, TX1, later(&b), LEDGER, buf_view(&ops)), RESULT_INVALID);
	buf_clear(&ops);
	add_op(&ops, MSG_OP_PUT, "zzz", "v", NULL);      /* beyond the group */
	CHECK_INT(raw(&b, TX1, later(&b), LEDGER, buf_view(&ops)), RESULT_NO_GROUP);
	CHECK_INT(FINISH(&b, TX1, true, "zzz"), RESULT_NO_GROUP);
	CHECK_INT(FINISH(&b, TX1, true, ""), RESULT_INTERNAL);
	CHECK_INT(FINISH(&b, BYTES_LIT("short"), true, "k"), RESULT_INTERNAL);
	CHECK_INT(finish(&b, TX1, true, (const char *const[]){ NULL }), RESULT_INTERNAL);
	CHECK_INT(scanned(&b), 0);
	buf_fini(&ops);
	stop(&b);
}

TEST(a_reader_sees_what_is_locked_and_what_has_changed)
{
	struct msg_tx_item a, again;
	struct bench b;

	start(&b);
	write_one(&b, MSG_OP_PUT, "k", "old", NULL);
	a = look(&b, "k");
	CHECK(a.found && !a.locked && a.item_bytes > 0);
	run(&b, 200000);
	again = look(&b, "k");                           /* from the store now */
	CHECK(again.found && again.slot == a.slot);
	prepare_one(&b, TX1, later(&b), MSG_OP_DELETE, "k", NULL);
	again = look(&b, "k");
	CHECK(again.found && again.locked);
	FINISH(&b, TX1, true, "k");
	again = look(&b, "k");
	CHECK(!again.found && !again.locked);
	run(&b, 200000);
	a = look(&b, "k");
	CHECK(!a.found && a.slot == again.slot);
	/* There and gone again is a change. */
	write_one(&b, MSG_OP_PUT, "k", "x", NULL);
	write_one(&b, MSG_OP_DELETE, "k", NULL, NULL);
	again = look(&b, "k");
	CHECK(!again.found && again.slot != a.slot);
	prepare_one(&b, TX2, later(&b), MSG_OP_PUT, "k", "x");
	again = look(&b, "k");
	CHECK(!again.found && again.locked);
	stop(&b);
}

/* --- what nobody finishes ----------------------------------------------------------------------------------------- */

static const char *ledger_state(struct bench *b)
{
	static char text[8];
	struct msg_tx_item a = look(b, "ledger-row");
	struct value v;

	assert(a.found && item_get(a.item, BYTES_LIT(LEDGER_STATE), &v));
	snprintf(text, sizeof text, "%.*s", (int)v.body.n, (const char *)v.body.p);
	return text;
}

static void left_alone(struct bench *b, struct bytes ledger_id, const char *state, const char *want)
{
	start(b);
	if (state != NULL)
		put_ledger(b, ledger_id, state);
	write_one(b, MSG_OP_PUT, "k", "old", NULL);
	CHECK_INT(prepare_one(b, TX1, later(b), MSG_OP_PUT, "k", "new"), RESULT_OK);
	run(b, 1500000);
	CHECK_INT(b->asked, 0);
	CHECK_INT(write_one(b, MSG_OP_PUT, "k", "x", NULL), RESULT_CONFLICT);
	run(b, 1500000);
	CHECK(b->asked > 0);
	CHECK_STR(get(b, "k"), want);
	CHECK_INT(service_metrics(b->n)->tx_recovered.v, 1);
	CHECK_INT(lock_table_count(&replica_find(b->n, 1)->locks), 0);
	CHECK_INT(write_one(b, MSG_OP_PUT, "k", "x", NULL), RESULT_OK);
}

TEST(the_ledger_is_asked_what_became_of_it)
{
	struct bench b;

	left_alone(&b, TX1, "C", "new");
	stop(&b);
	left_alone(&b, TX1, "X", "old");
	stop(&b);
	left_alone(&b, TX1, NULL, "old");                /* no row: it can never be committed */
	stop(&b);
	left_alone(&b, TX2, "C", "old");                 /* another transaction's */
	stop(&b);
}

TEST(what_is_undecided_is_cancelled)
{
	struct bench b;

	left_alone(&b, TX1, "P", "old");
	CHECK_STR(ledger_state(&b), "X");
	stop(&b);
}

/* A router that dies under load leaves many, and 5 s are for all of them. */
TEST(many_left_alone_are_free_as_soon)
{
	enum { TXS = 150, KEYS = 100 };
	struct bench b;

	start(&b);
	for (unsigned t = 0; t < TXS; t++) {
		struct buf ops = { 0 }, out = { 0 };
		uint8_t txid[TX_LOCK_TXID_N] = { (uint8_t)t, 1 };
		char key[16];

		for (unsigned k = 0; k < KEYS; k++) {
			snprintf(key, sizeof key, "k%03u.%02u", t, k);
			add_op(&ops, MSG_OP_PUT, key, "new", NULL);
		}
		msg_put_tx_prepare(&out, &(struct msg_tx_prepare){ .group = 1, .table = 1, .schema = 1,
			.txid = { txid, sizeof txid }, .timestamp = later(&b), .ledger_group = 1, .ledger_key = LEDGER,
			.ops = buf_view(&ops) }, MSG_VERSION);
		node_request(b.n, 1, 0, MSG_tx_prepare, buf_view(&out), b.now);
		buf_fini(&ops);
		buf_fini(&out);
	}
	run(&b, 1900000);
	CHECK_INT(lock_table_count(&replica_find(b.n, 1)->locks), TXS * KEYS);
	run(&b, 600000);
	CHECK_INT(lock_table_count(&replica_find(b.n, 1)->locks), 0);
	stop(&b);
}

/* Another node asks, and is told at once or not at all. */
static unsigned asked_for(struct bench *b, struct bytes txid)
{
	struct buf body = { 0 };

	b->told = 0;
	msg_put_tx_ask(&body, &(struct msg_tx_ask){ 1, SELF + 1, LEDGER, txid }, MSG_VERSION);
	node_message(b->n, MSG_tx_ask, buf_view(&body), b->now);
	buf_fini(&body);
	return b->told;
}

TEST(only_what_is_chosen_is_told)
{
	struct bench b;

	start(&b);
	put_ledger(&b, TX1, "P");
	CHECK_INT(asked_for(&b, TX1), 0);                /* now it proposes X */
	CHECK_INT(asked_for(&b, TX1), 0);                /* which is not chosen yet */
	run(&b, 50000);
	CHECK_INT(asked_for(&b, TX1), MSG_TX_CANCELLED);
	CHECK_STR(ledger_state(&b), "X");
	put_ledger(&b, TX2, "C");
	CHECK_INT(asked_for(&b, TX2), MSG_TX_COMMITTED);
	CHECK_INT(asked_for(&b, BYTES_LIT("short")), 0);
	node_stop(b.n, b.now);                           /* it hands over: somebody else may tell something new */
	run(&b, 50000);
	CHECK_INT(asked_for(&b, TX2), 0);
	stop(&b);
}

static unsigned check_fence(struct bench *b, struct bytes txid)
{
	struct buf ops = { 0 }, key = { 0 }, check = { 0 };
	struct bytes rest, part;
	struct msg_op op;

	ledger_fence_key(&key, LEDGER, txid);
	add_op(&check, MSG_OP_CHECK, "fence", NULL, "attribute_not_exists(#state)");
	rest = buf_view(&check);
	assert(msg_list_next(&rest, &part) && msg_get_op(part, &op, MSG_VERSION));
	op.key = buf_view(&key);
	MSG_LIST_PUT(&ops, op, &op, MSG_VERSION);
	buf_fini(&key);
	buf_fini(&check);
	return write_ops(b, &ops);
}

TEST(an_attempt_is_cancelled_only_behind_a_fence)
{
	static const char *const states[] = { NULL, "P", "X" };
	struct bench b;

	for (int own = 0; own < 2; own++)
		for (size_t i = 0; i < 3; i++) {
			start(&b);
			if (states[i] != NULL)
				put_ledger(&b, own ? TX1 : TX2, states[i]);
			CHECK_INT(check_fence(&b, TX1), RESULT_OK);
			CHECK_INT(asked_for(&b, TX1), 0);
			CHECK_INT(asked_for(&b, TX1), 0);
			run(&b, 50000);
			CHECK_INT(asked_for(&b, TX1), MSG_TX_CANCELLED);
			if (!own && states[i] != NULL)
				CHECK_STR(ledger_state(&b), states[i]);
			CHECK_INT(write_one(&b, MSG_OP_DELETE, "ledger-row", NULL, NULL), RESULT_OK);
			CHECK_INT(check_fence(&b, TX1), RESULT_CONDITION_FAILED);
			CHECK_INT(check_fence(&b, TX2), RESULT_OK);
			stop(&b);
		}
}

TEST(a_fence_outlives_a_restart_and_never_expires)
{
	struct buf key = { 0 }, out = { 0 };
	struct msg_got a;
	struct value until;
	struct bench b;

	start(&b);
	CHECK_INT(asked_for(&b, TX1), 0);
	run(&b, 50000);
	CHECK_INT(asked_for(&b, TX1), MSG_TX_CANCELLED);
	restart(&b);
	CHECK_INT(check_fence(&b, TX1), RESULT_CONDITION_FAILED);
	ledger_fence_key(&key, LEDGER, TX1);
	msg_put_get(&out, &(struct msg_get){ 1, 1, 1, 1, buf_view(&key), BYTES_NONE, 0 }, MSG_VERSION);
	ask(&b, MSG_get, &out);
	CHECK(msg_get_got(buf_view(&b.body), &a, MSG_VERSION) && a.found);
	CHECK(!item_get(a.item, BYTES_LIT(LEDGER_UNTIL), &until));
	buf_fini(&key);
	stop(&b);
}

TEST(nobody_is_believed_about_what_was_not_asked)
{
	struct bench b;
	struct buf body = { 0 };
	uint64_t bad;

	start(&b);
	CHECK_INT(prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "k", "new"), RESULT_OK);
	msg_put_tx_told(&body, &(struct msg_tx_told){ TX1, LEDGER, MSG_TX_CANCELLED, 0 }, MSG_VERSION);
	node_message(b.n, MSG_tx_told, buf_view(&body), b.now);
	run(&b, 20000);
	CHECK(look(&b, "k").locked);
	bad = replica_metrics(b.n)->bad_messages.v;
	body.p[body.n - 9] = 3;                          /* no state */
	node_message(b.n, MSG_tx_told, buf_view(&body), b.now);
	node_message(b.n, MSG_tx_told, BYTES_LIT("x"), b.now);
	node_message(b.n, MSG_tx_ask, BYTES_LIT("x"), b.now);
	CHECK_INT(replica_metrics(b.n)->bad_messages.v, bad + 3);
	buf_fini(&body);
	stop(&b);
}

/* The node leads again after its first tick and sync, so the next request comes before that. */
static void depose(struct bench *b)
{
	node_free(b->n);
	fake_crash(&b->disk, 0);
	store_mem_crash(b->m, NULL, NULL);
	boot(b);
}

TEST(only_a_leader_answers)
{
	struct bench b;
	struct buf ops = { 0 };

	start(&b);
	depose(&b);
	CHECK_INT(prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "k", "new"), RESULT_NOT_LEADER);
	depose(&b);
	CHECK_INT(FINISH(&b, TX1, true, "k"), RESULT_NOT_LEADER);
	depose(&b);
	add_op(&ops, MSG_OP_PUT, "k", "v", NULL);
	CHECK_INT(raw(&b, TX1, later(&b), LEDGER, buf_view(&ops)), RESULT_NOT_LEADER);
	buf_fini(&ops);
	run(&b, 4000000);
	CHECK_INT(prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "k", "new"), RESULT_OK);
	stop(&b);
}

TEST(locks_outlive_the_process)
{
	struct bench b;

	start(&b);
	put_ledger(&b, TX1, "C");
	write_one(&b, MSG_OP_PUT, "k", "old", NULL);
	prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "k", "new");
	prepare_one(&b, TX1, later(&b), MSG_OP_PUT, "l", "new");
	run(&b, 200000);                                 /* applied: the log need not tell */
	CHECK_INT(replica_find(b.n, 1)->meta.applied, chosen(&b));
	node_free(b.n);
	fake_crash(&b.disk, 0);
	store_mem_crash(b.m, NULL, NULL);
	boot(&b);
	CHECK_INT(lock_table_count(&replica_find(b.n, 1)->locks), 2);
	while (!replica_find(b.n, 1)->px.ready)
		run(&b, 5000);
	CHECK_INT(write_one(&b, MSG_OP_PUT, "k", "x", NULL), RESULT_CONFLICT);
	run(&b, 4000000);
	CHECK_STR(get(&b, "k"), "new");
	CHECK_STR(get(&b, "l"), "new");
	restart(&b);
	CHECK_INT(lock_table_count(&replica_find(b.n, 1)->locks), 0);
	CHECK_STR(get(&b, "k"), "new");
	stop(&b);
}

TEST(large_items_fill_several_entries)
{
	enum { N = 28, WRITTEN = 13, BYTES = 300000 };   /* all but the last are 8 MB at most */
	static char text[BYTES + 1], key[N][8];
	const char *keys[N] = { NULL };
	struct bench b;
	struct buf ops = { 0 };
	uint64_t slot;

	start(&b);
	memset(text, 'o', BYTES);
	for (int i = 0; i < N; i++) {
		snprintf(key[i], sizeof key[i], "k%02d", i);
		CHECK_INT(write_one(&b, MSG_OP_PUT, key[i], text, NULL), RESULT_OK);
	}
	memset(text, 'n', BYTES);
	for (int i = 0; i < WRITTEN; i++) {
		keys[i] = key[i];
		add_op(&ops, MSG_OP_PUT, key[i], text, NULL);
	}
	slot = chosen(&b);
	CHECK_INT(prepare(&b, TX1, later(&b), &ops), RESULT_OK);
	CHECK_INT(results, WRITTEN);
	CHECK(chosen(&b) >= slot + 2);
	CHECK(*get(&b, "k12") == 'o' && look(&b, "k00").locked && look(&b, "k12").locked);
	CHECK_INT(finish(&b, TX1, true, keys), RESULT_OK);
	CHECK(*get(&b, "k00") == 'n' && *get(&b, "k12") == 'n' && !look(&b, "k12").locked);
	/* A few bytes may ask for much: what was there counts. */
	for (int i = 0; i < N; i++)
		add_op(&ops, MSG_OP_CHECK, key[i], NULL, NULL);
	slot = chosen(&b);
	CHECK_INT(prepare(&b, TX2, later(&b), &ops), RESULT_INVALID);
	CHECK(results == N && result[N - 2].result == RESULT_OK && result[N - 1].result == RESULT_INVALID);
	CHECK_INT(chosen(&b), slot);
	stop(&b);
}

CHECK_MAIN(X(what_is_prepared_stays_as_it_was_and_belongs_to_its_transaction) X(what_is_let_go_is_as_before)
	   X(each_kind_does_what_it_says) X(every_operation_gets_its_reason_and_nothing_is_locked)
	   X(a_prepare_may_be_repeated_until_all_is_over) X(an_item_from_the_future_takes_others_along)
	   X(what_is_no_request_is_refused) X(a_reader_sees_what_is_locked_and_what_has_changed)
	   X(the_ledger_is_asked_what_became_of_it) X(what_is_undecided_is_cancelled) X(many_left_alone_are_free_as_soon)
	   X(an_attempt_is_cancelled_only_behind_a_fence)
	   X(a_fence_outlives_a_restart_and_never_expires)
	   X(only_what_is_chosen_is_told) X(nobody_is_believed_about_what_was_not_asked) X(only_a_leader_answers)
	   X(locks_outlive_the_process) X(large_items_fill_several_entries))
