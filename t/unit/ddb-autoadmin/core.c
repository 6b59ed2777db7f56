/* The core of ddb-autoadmin as a whole, among nodes that answer as a test tells them.  t/sim has real nodes. */
#include "cmd/ddb-autoadmin/core.h"

#include "cmd/ddb-autoadmin/balance/splits.h"
#include "cmd/ddb-autoadmin/catalogue/state.h"
#include "cmd/ddb-autoadmin/control/groups.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "cmd/ddb-autoadmin/tables/deleted.h"
#include "cmd/ddb-autoadmin/tables/tables_create.h"
#include "data/catalogue.h"
#include "fake_host.h"
#include "json/pjson.h"

#define EPOCH 7

/* The nodes 1 to 3 have the catalogue, and node 2 leads it.  No other group is reported, but `begun`. */
struct world {
	struct fake_host h;
	uint32_t hung;                        /* the node whose disk hangs; 0: none */
	unsigned created[FAKE_NODES_MAX + 1]; /* how often each node was told to create a replica */
	const struct autoadmin_partition *begun;     /* has entries on all members but its first leader; NULL: none */
};

static void answer_write(struct fake_host *h, const struct fake_call *c)
{
	struct item_build lease;

	item_build_init(&lease);
	item_build_item(&lease);
	item_build_name(&lease, BYTES_LIT("epoch")), item_build_u64(&lease, EPOCH);
	item_build_close(&lease);
	FAKE_ANSWER(h, c, written, .result = RESULT_OK, .attributes = item_build_view(&lease));
	item_build_fini(&lease);
}

static void answer_status(struct world *w, const struct fake_call *c)
{
	struct buf members = { 0 }, groups = { 0 };
	struct msg_group_state s = { .group = CATALOGUE_GROUP, .role = PX_STORAGE, .leader = 2, .applied = 5 };

	for (uint32_t i = 1; i <= CATALOGUE_REPLICAS; i++)
		MSG_LIST_PUT(&members, member, (&(struct msg_member){ i, PX_STORAGE }), MSG_VERSION);
	s.members = buf_view(&members);
	s.leading = c->peer == s.leader ? 2 : 0;
	if (c->peer <= CATALOGUE_REPLICAS)
		MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	if (w->begun != NULL && c->peer != PX_BALLOT_REPLICA(w->begun->ballot)) {
		s = (struct msg_group_state){ .group = w->begun->group, .role = PX_STORAGE, .ballot = w->begun->ballot, .committed = 1,
			                      .members = buf_view(&members) };
		MSG_LIST_PUT(&groups, group_state, &s, MSG_VERSION);
	}
	FAKE_ANSWER(&w->h, c, node_state, .result = c->peer == w->hung ? RESULT_UNAVAILABLE : RESULT_OK,
	            .incarnation = c->peer, .groups = buf_view(&groups));
	buf_fini(&members);
	buf_fini(&groups);
}

/* One turn: the oldest call is answered, or else the time of a tick passes. */
static void step(struct world *w)
{
	struct fake_host *h = &w->h;
	const struct fake_call *c = h->calls;

	if (h->ncalls == 0) {
		h->now = core_tick_at(h->a);
		core_tick(h->a, h->now);
	} else if (c->type == MSG_write) {
		answer_write(h, c);
	} else if (c->type == MSG_scan) {
		FAKE_ANSWER(h, c, page, .result = RESULT_OK);
	} else if (c->type == MSG_node_status) {
		answer_status(w, c);
	} else {
		w->created[c->peer] += c->type == MSG_group_create;
		FAKE_ANSWER(h, c, done, .result = RESULT_OK);
	}
	core_flush(h->a, h->now);
}

static void run_for(struct world *w, uint64_t ms)
{
	for (uint64_t until = w->h.now + ms; w->h.now < until || w->h.ncalls > 0;)
		step(w);
}

static void ask_with(struct world *w, const char *verb, const char *name, struct bytes body)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = bytes_str(verb), .name = bytes_str(name), .body = body }, MSG_VERSION);
	w->h.result = RESULT_COUNT;
	CHECK(core_request(w->h.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), w->h.now) == NULL);
	core_flush(w->h.a, w->h.now);
	buf_fini(&b);
}

static void ask(struct world *w, const char *verb, const char *name)
{
	ask_with(w, verb, name, BYTES_NONE);
}

/* The result, once the request has been carried out. */
static enum result result_of(struct world *w, const char *verb, const char *name)
{
	ask(w, verb, name);
	run_for(w, 0);
	return w->h.result;
}

TEST(a_standby_answers_only_for_its_status)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABC");
	CHECK_INT(result_of(&w, "status", ""), RESULT_OK);
	CHECK_INT(result_of(&w, "list", ""), RESULT_NOT_READY);
	CHECK_INT(result_of(&w, "no-such-verb", ""), RESULT_NOT_READY);
	run_for(&w, 100);
	CHECK_INT(result_of(&w, "list", ""), RESULT_OK);
	CHECK_INT(result_of(&w, "no-such-verb", ""), RESULT_UNKNOWN_VERB);
	fake_stop(&w.h);
}

TEST(the_lease_runs_out_unless_it_is_renewed)
{
	struct world w = { .hung = 0 };
	struct autoadmin *a = fake_start(&w.h, "ABC");

	CHECK_INT(core_epoch(a, w.h.now), 0);
	run_for(&w, 100);
	CHECK_INT(core_epoch(a, FAKE_START_MS + a->options.lease_ms - 1), EPOCH);
	CHECK_INT(core_epoch(a, FAKE_START_MS + a->options.lease_ms), 0);
	run_for(&w, 3 * a->options.lease_ms);
	CHECK_INT(core_epoch(a, w.h.now), EPOCH);
	fake_stop(&w.h);
}

TEST(the_groups_of_a_new_table_are_created_without_waiting_for_a_tick)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABC");
	run_for(&w, 100);
	CHECK_INT(result_of(&w, "ledger", ""), RESULT_IN_USE); /* the format level is raised first */
	CHECK_INT(result_of(&w, "ledger", ""), RESULT_OK);
	CHECK(w.created[1] == 4 && w.created[2] == 4 && w.created[3] == 4);
	CHECK_INT(result_of(&w, "describe", "#ledger"), RESULT_NO_TABLE);
	fake_stop(&w.h);
}

static void create_with_index(struct world *w)
{
	static const char json[] =
		"{\"TableName\":\"tab\",\"BillingMode\":\"PAY_PER_REQUEST\","
		"\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],"
		"\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
		"\"GlobalSecondaryIndexes\":[{\"IndexName\":\"index\",\"Projection\":{\"ProjectionType\":\"ALL\"},"
		"\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}]}]}";
	char message[PJSON_MESSAGE_MAX];
	struct item_build b;
	struct json_read r;

	item_build_init(&b);
	json_read_init(&r, bytes_str(json), JSON_DEPTH_MAX);
	json_read_next(&r);
	CHECK(pjson_item(&r, &b, message));
	ask_with(w, "create", "tab", item_build_view(&b));
	json_read_fini(&r);
	item_build_fini(&b);
}

/* How often autoadmin waits for nodes of this version until it answers CreateTable. */
static unsigned round_trips_of_create(unsigned version)
{
	struct world w = { .hung = 0 };
	unsigned trips = 0;

	fake_start(&w.h, "ABC");
	for (uint32_t i = 1; i <= 3; i++)
		core_peer_up(w.h.a, i, i, version, w.h.now);
	run_for(&w, 100);
	for (create_with_index(&w); w.h.result == RESULT_COUNT && w.h.ncalls > 0; trips++)
		for (size_t n = w.h.ncalls; n > 0; n--)
			step(&w);
	CHECK_INT(w.h.result, RESULT_OK);
	fake_stop(&w.h);
	return trips;
}

/* The catalogue, the followers, the leaders, and the catalogue again. */
TEST(the_indexes_of_a_new_table_cost_a_round_trip_only_with_earlier_nodes)
{
	CHECK_INT(round_trips_of_create(MSG_VERSION), 4);
	CHECK_INT(round_trips_of_create(5), 5);
}

TEST(a_table_takes_no_items_before_the_groups_of_its_index_are_up)
{
	struct world w = { .hung = 0 };
	struct msg_group_create m;
	struct autoadmin_table *t;

	fake_start(&w.h, "ABC");
	run_for(&w, 100);
	create_with_index(&w);
	step(&w);
	t = state_table(w.h.a, BYTES_LIT("tab"));
	while (w.h.ncalls > 0)
		if (w.h.calls->type == MSG_group_create && msg_get_group_create(w.h.calls->body, &m, MSG_VERSION) &&
		    m.table != t->t.id)
			fake_end_call(&w.h, w.h.calls, CORE_LOST, 0, BYTES_NONE);
		else
			step(&w);
	CHECK(groups_are_up(w.h.a, &t->part[0]) && t->part[0].indexes_version == t->indexes.version);
	CHECK(!t->serving && t->t.status == TABLE_CREATING && w.h.result == RESULT_COUNT);
	fake_stop(&w.h);
}

TEST(a_node_that_lacks_a_group_which_it_has_led_is_not_appointed_again)
{
	struct world w = { .hung = 0 };
	struct msg_group_create m;
	unsigned told = 0;

	fake_start(&w.h, "ABC");
	run_for(&w, 100);
	create_with_index(&w);
	run_for(&w, 0);
	w.begun = &state_table(w.h.a, BYTES_LIT("tab"))->part[0];
	run_for(&w, 2000);
	for (uint64_t until = w.h.now + 5000; w.h.now < until; step(&w))
		if (w.h.ncalls > 0 && w.h.calls->type == MSG_group_create && msg_get_group_create(w.h.calls->body, &m, MSG_VERSION) &&
		    m.group == w.begun->group) {
			CHECK(m.incarnation == PX_BALLOT_REPLICA(w.begun->ballot) && m.ballot == 0);
			told++;
		}
	CHECK(told > 0);
	fake_stop(&w.h);
}

TEST(no_replica_moves_to_a_node_whose_disk_hangs)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABCA");
	w.hung = 4;
	run_for(&w, 200);
	CHECK_INT(result_of(&w, "node-drain", "a"), RESULT_UNAVAILABLE);
	w.hung = 0;
	run_for(&w, 200);
	w.hung = 4; /* autoadmin hears of it only after it has accepted the drain */
	CHECK_INT(result_of(&w, "node-drain", "a"), RESULT_OK);
	run_for(&w, 1500);
	w.created[4] = 0;
	run_for(&w, 3000);
	CHECK_INT(w.created[4], 0);
	w.hung = 0;
	run_for(&w, 3000);
	CHECK(w.created[4] > 0);
	fake_stop(&w.h);
}

TEST(the_drain_of_a_dead_node_waits_for_the_first_report_of_a_new_one)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABCA");
	run_for(&w, 200);
	nodes_find(w.h.a, 1)->silent = true;
	nodes_find(w.h.a, 4)->known = false;
	ask(&w, "node-drain", "a");
	CHECK_INT(w.h.result, RESULT_NOT_READY);
	nodes_find(w.h.a, 4)->silent = true;
	ask(&w, "node-drain", "a");
	CHECK_INT(w.h.result, RESULT_UNAVAILABLE);
	fake_stop(&w.h);
}

/* How many replicas of the ledger node 4 gets, whose disk hangs. */
static unsigned placed_on_hung_node(const char *zones)
{
	struct world w = { .hung = 4 };

	fake_start(&w.h, zones);
	run_for(&w, 200);
	result_of(&w, "ledger", "");
	CHECK_INT(result_of(&w, "ledger", ""), RESULT_OK);
	fake_stop(&w.h);
	return w.created[4];
}

TEST(a_new_table_uses_a_node_whose_disk_hangs_only_for_want_of_zones)
{
	CHECK_INT(placed_on_hung_node("ABCA"), 0);
	CHECK_INT(placed_on_hung_node("ABCD"), 0);
	CHECK_INT(placed_on_hung_node("AABC"), 4);
}

/* The only table of a new cluster.  The next status forgets its replicas, so no time must pass. */
static struct autoadmin_table *start_with_table(struct world *w)
{
	fake_start(&w->h, "ABC");
	run_for(w, 100);
	result_of(w, "ledger", "");
	CHECK_INT(result_of(w, "ledger", ""), RESULT_OK);
	return w->h.a->state->tables;
}

/* The leader has split the first partition of t. */
static void answer_split(struct fake_host *h, const struct autoadmin_table *t)
{
	const struct fake_call *c = fake_call_of(h, MSG_group_split);
	struct buf members = { 0 }, child = { 0 };
	struct msg_partition upper = { .low = BYTES_LIT("\x01"), .high = t->part[0].high };
	struct msg_group_split m;

	CHECK(c != NULL && msg_get_group_split(c->body, &m, MSG_VERSION));
	MSG_LIST_PUT(&members, member, (&(struct msg_member){ 1, PX_STORAGE }), MSG_VERSION);
	upper.group = m.child;
	upper.members = buf_view(&members);
	msg_put_partition(&child, &upper, MSG_VERSION);
	FAKE_ANSWER(h, c, group_parted, .result = RESULT_OK, .partition = buf_view(&child));
	buf_fini(&members);
	buf_fini(&child);
}

/* Otherwise a replica that is about to leave could be proposed as a member. */
TEST(a_command_to_leave_is_remembered_though_a_split_is_being_written)
{
	struct world w = { .hung = 0 };
	struct autoadmin_table *t = start_with_table(&w);

	splits_begin(w.h.a, t->t.name, t->part[0].group, BYTES_NONE, SPLIT_SIZE);
	step(&w);
	answer_split(&w.h, t);
	CHECK(t->nparts == 4 && fake_call_of(&w.h, MSG_write) != NULL);
	groups_leave(w.h.a, w.h.a->nodes->v[0], &t->part[0]);
	groups_leave(w.h.a, w.h.a->nodes->v[0], &t->part[3]);
	run_for(&w, 0);
	CHECK_INT(t->nparts, 5);
	CHECK_INT(t->part[0].leave_at, w.h.now);
	CHECK_INT(t->part[4].leave_at, w.h.now);
	fake_stop(&w.h);
}

static uint32_t all_appointed(const struct autoadmin *a)
{
	return state_appointed(a, 1) + state_appointed(a, 2) + state_appointed(a, 3);
}

TEST(partitions_are_counted_as_they_come_and_go)
{
	struct world w = { .hung = 0 };
	struct autoadmin_table *t = start_with_table(&w);

	CHECK(w.h.a->state->partitions == 4 && all_appointed(w.h.a) == 4 && state_appointed(w.h.a, 1) <= 2);
	splits_begin(w.h.a, t->t.name, t->part[0].group, BYTES_NONE, SPLIT_SIZE);
	step(&w);
	answer_split(&w.h, t);
	run_for(&w, 0);
	CHECK(w.h.a->state->partitions == 5 && all_appointed(w.h.a) == 5);
	state_remove_table(w.h.a, t);
	CHECK(w.h.a->state->partitions == 0 && all_appointed(w.h.a) == 0);
	fake_stop(&w.h);
}

TEST(a_command_to_leave_is_remembered_by_what_is_kept_of_a_deleted_table)
{
	struct world w = { .hung = 0 };
	struct autoadmin_table *t = start_with_table(&w);
	struct catalogue_write write = { .n = 0 };
	struct table rest;

	groups_leave(w.h.a, w.h.a->nodes->v[0], &t->part[3]);
	deleted_put(w.h.a, &write, t, &rest);
	CHECK_INT(deleted_add(w.h.a, t, &rest)->part[3].leave_at, w.h.now);
	table_fini(&rest);
	buf_fini(&write.ops);
	fake_stop(&w.h);
}

TEST(a_log_replica_waits_only_for_the_status_of_a_node_that_has_just_connected)
{
	for (uint64_t phase = 0; phase < 1000; phase += 250) {
		struct world w = { .hung = 0 };
		uint64_t down_at;

		fake_start(&w.h, "ABCA");
		run_for(&w, 2000 + phase);
		core_peer_down(w.h.a, 1, down_at = w.h.now);
		run_for(&w, 1000 - CORE_TICK_MS); /* at the next tick node 1 counts as away */
		core_peer_down(w.h.a, 3, w.h.now);
		core_peer_up(w.h.a, 3, 3, MSG_VERSION, w.h.now);
		while (fake_call_of(&w.h, MSG_group_log) == NULL && w.h.now < down_at + 5000)
			step(&w);
		CHECK_INT(w.h.now - down_at, 1000 + CORE_TICK_MS);
		fake_stop(&w.h);
	}
}

static unsigned statuses_in(struct world *w, uint64_t ms)
{
	uint64_t before = w->h.a->nodes->v[0]->statuses;

	run_for(w, ms);
	return (unsigned)(w->h.a->nodes->v[0]->statuses - before);
}

TEST(who_loses_the_lease_during_a_move_stops_asking_the_nodes_so_often)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABCA");
	run_for(&w, 200);
	CHECK_INT(result_of(&w, "node-drain", "a"), RESULT_OK);
	CHECK(statuses_in(&w, 2000) >= 15);
	lease_lost(w.h.a);
	w.h.a->lease->next_at = UINT64_MAX; /* another autoadmin keeps it */
	CHECK_INT(statuses_in(&w, 2000), 2);
	fake_stop(&w.h);
}

/* Under the sanitizers this finds whatever an outstanding call or a waiting change leaks. */
TEST(an_instance_can_be_freed_after_any_turn_and_another_one_goes_on)
{
	struct world other = { .hung = 0 };

	fake_start(&other.h, "ABC");
	for (unsigned steps = 0; steps < 150; steps++) {
		struct world w = { .hung = 0 };

		fake_start(&w.h, "ABCA");
		for (unsigned i = 0; i < steps; i++) {
			step(&w);
			if (i % 10 == 9)
				ask(&w, i % 40 == 39 ? "node-drain" : "ledger", "a");
		}
		fake_stop(&w.h);
		step(&other);
	}
	CHECK_INT(core_epoch(other.h.a, other.h.now), EPOCH);
	fake_stop(&other.h);
}

TEST(no_handler_gets_a_malformed_item_or_message)
{
	struct world w = { .hung = 0 };

	fake_start(&w.h, "ABC");
	run_for(&w, 100);
	for (enum admin_verb verb = 0; verb < ADMIN_VERBS; verb++) {
		const struct admin_info *v = admin_info(verb);
		enum result refusal = verb < ADMIN_window ? RESULT_INVALID : RESULT_UNKNOWN_VERB; /* the agent's come last */

		if (v->body.form != ADMIN_ITEM && v->body.form != ADMIN_MSG)
			continue;
		ask_with(&w, v->word, "notes", BYTES_LIT("\xff\xff"));
		CHECK_INT(w.h.result, refusal);
		CHECK((result_of(&w, v->word, "notes") == RESULT_INVALID && strcmp(w.h.why, "malformed") == 0) ==
		      (refusal == RESULT_INVALID && !v->optional));
	}
	fake_stop(&w.h);
}

TEST(the_refusal_of_one_table_too_many_names_the_limit)
{
	struct autoadmin_table *all = mem_new(65536 * sizeof *all);
	struct world w = { .hung = 0 };
	struct autoadmin *a = fake_start(&w.h, "ABC");
	struct buf why = { 0 };

	for (size_t i = 0; i < 65536; i++) {
		all[i].t.id = i;
		HASH_ADD(hh, a->state->tables, t.id, sizeof all[i].t.id, &all[i]);
	}
	CHECK_INT(tables_create_build(a, NULL, ITEM_EMPTY, NULL, &why), RESULT_LIMIT);
	CHECK(bytes_is(buf_view(&why), "Subscriber limit exceeded: There is a limit of 65536 tables per subscriber"));
	HASH_CLEAR(hh, a->state->tables);
	free(all);
	buf_fini(&why);
	fake_stop(&w.h);
}

CHECK_MAIN(X(the_refusal_of_one_table_too_many_names_the_limit)
           X(a_standby_answers_only_for_its_status) X(the_lease_runs_out_unless_it_is_renewed)
           X(the_groups_of_a_new_table_are_created_without_waiting_for_a_tick)
           X(the_indexes_of_a_new_table_cost_a_round_trip_only_with_earlier_nodes)
           X(a_table_takes_no_items_before_the_groups_of_its_index_are_up)
           X(partitions_are_counted_as_they_come_and_go)
           X(a_node_that_lacks_a_group_which_it_has_led_is_not_appointed_again)
	   X(the_drain_of_a_dead_node_waits_for_the_first_report_of_a_new_one)
	   X(no_replica_moves_to_a_node_whose_disk_hangs)
           X(a_new_table_uses_a_node_whose_disk_hangs_only_for_want_of_zones)
           X(a_command_to_leave_is_remembered_though_a_split_is_being_written)
           X(a_command_to_leave_is_remembered_by_what_is_kept_of_a_deleted_table)
           X(a_log_replica_waits_only_for_the_status_of_a_node_that_has_just_connected)
           X(who_loses_the_lease_during_a_move_stops_asking_the_nodes_so_often)
           X(an_instance_can_be_freed_after_any_turn_and_another_one_goes_on)
X(no_handler_gets_a_malformed_item_or_message))
