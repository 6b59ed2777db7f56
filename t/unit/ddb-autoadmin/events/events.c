/* cmd/ddb-autoadmin/events/events.c over a catalogue in this file: what becomes one event, what stays, and what another autoadmin reads. */
#include "cmd/ddb-autoadmin/env/reply.h"
#include "cmd/ddb-autoadmin/events/events.h"
#include "cmd/ddb-autoadmin/events/events_watch.h"
#include "cmd/ddb-autoadmin/events/troubles.h"
#include "cmd/ddb-autoadmin/nodes/nodes.h"
#include "ddb-autoadmin/fake_host.h"

#include <stdlib.h>

#include "check.h"
#include "golden.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "proto/format_level.h"

/* --- the catalogue ------------------------------------------------------------------------------------------------ */

static struct fake_host host;
static unsigned level = FORMAT_LEVEL_FIRST;
static struct bytes rows[EVENTS_MAX]; /* by sort key */

static void store_row(struct bytes item)
{
	uint64_t at = 0;

	CHECK(catalogue_sort_number(item, &at) && at < EVENTS_MAX);
	free((void *)rows[at].p);
	rows[at] = bytes_copy(item);
}

/* The write that is under way is carried out.  Its answer may be lost. */
static void carry_out(bool answered)
{
	const struct fake_call *c = fake_call_of(&host, MSG_write);
	struct msg_write m = { 0 };
	struct bytes part;
	struct msg_op op;

	CHECK(c != NULL && msg_get_write(c->body, &m, MSG_VERSION));
	CHECK(msg_list_next(&m.ops, &part) && msg_get_op(part, &op, MSG_VERSION) && op.kind == MSG_OP_CHECK);
	while (msg_list_next(&m.ops, &part)) {
		CHECK(msg_get_op(part, &op, MSG_VERSION) && op.kind == MSG_OP_PUT && op.condition.n == 0);
		store_row(op.item);
	}
	if (answered)
		FAKE_ANSWER(&host, c, written, .result = RESULT_OK);
	else
		fake_end_call(&host, c, CORE_LOST, 0, BYTES_NONE);
}

static void forget_all(void)
{
	for (size_t i = 0; i < EVENTS_MAX; i++) {
		free((void *)(uintptr_t)rows[i].p);
		rows[i] = BYTES_NONE;
	}
}

/* --- an autoadmin -------------------------------------------------------------------------------------------------------- */

static struct autoadmin *begin(uint64_t epoch)
{
	struct autoadmin *a = fake_start(&host, "A");

	fake_activate(&host, epoch);
	for (size_t i = 0; i < EVENTS_MAX; i++)
		CHECK(rows[i].n == 0 || events_load(a, rows[i]));
	events_loaded(a, events_watch_recall);
	return a;
}

static void write_all(struct autoadmin *a)
{
	fake_pass(&host, 1000);
	for (events_tick(a, level); fake_call_of(&host, MSG_write) != NULL; events_tick(a, level)) {
		carry_out(true);
		fake_pass(&host, 1000);
	}
}

/* The last event; to be freed. */
static char *last(const struct autoadmin *a)
{
	struct buf lines = { 0 };
	char *text;

	events_print(a, 0, 1, &lines);
	text = mem_copy(lines.p, lines.n);
	buf_fini(&lines);
	return text;
}

static void check_last(const struct autoadmin *a, const char *part)
{
	char *text = last(a);

	if (strstr(text, part) == NULL)
		CHECK_STR(text, part);
	free(text);
}

static void leads(struct autoadmin *a, uint64_t partition)
{
	events_add(a, &(struct event){ .kind = "leader", .node = "b", .of = EVENTS_OF_PARTITIONS, .partition = partition, .before = "node b leads ",
	                               .behind = " in place of node a" });
}

TEST(a_row_matches_the_golden_file)
{
	struct buf text = { 0 };
	struct autoadmin *a;

	a = begin(1);
	leads(a, 5);
	leads(a, 6);
	write_all(a);
	golden_line(&text, "leader", rows[2]);
	CHECK(golden_same("t/golden/event-v1.txt", &text));
	buf_fini(&text);
	fake_stop(&host);
	forget_all();
}

TEST(events_of_many_partitions_are_one)
{
	struct autoadmin *a;

	a = begin(1);
	write_all(a);
	check_last(a, "\"number\":1,\"kind\":\"control\",\"text\":\"ddb-autoadmin " DDB_VERSION " is active, in epoch 1\"}");
	leads(a, 5);
	write_all(a);
	check_last(a, "\"number\":2,\"kind\":\"leader\",\"node\":\"b\",\"partitions\":[5],\"text\":\"node b leads partition 5 in place of node a\"}");
	for (uint64_t i = 1; i <= 7; i++)
		leads(a, i);
	write_all(a);
	check_last(a, "\"number\":3,\"kind\":\"leader\",\"node\":\"b\",\"partitions\":[1,2,3,4,5,6,7],"
	               "\"text\":\"node b leads 7 partitions (1, 2, 3, 4, 5, ...) in place of node a\"}");
	fake_stop(&host);
	forget_all();
}

TEST(a_write_without_an_answer_is_repeated_in_place)
{
	struct buf lines = { 0 };
	struct autoadmin *a;

	a = begin(1);
	write_all(a);
	events_say(a, "away", "a", "node a does not answer");
	fake_pass(&host, 1000);
	events_tick(a, level);
	carry_out(false);
	events_say(a, "back", "a", "node a answers again");
	write_all(a);
	CHECK(!events_print(a, 1, 0, &lines));
	buf_u8(&lines, 0);
	CHECK(strstr((char *)lines.p, "\"number\":2,\"kind\":\"away\"") != NULL);
	CHECK(strstr((char *)lines.p, "\"number\":3,\"kind\":\"back\"") != NULL);
	CHECK(rows[2].n > 0 && rows[3].n > 0 && rows[4].n == 0);
	buf_fini(&lines);
	fake_stop(&host);
	forget_all();
}

TEST(the_next_autoadmin_goes_on_where_this_one_ended)
{
	struct autoadmin *a;

	a = begin(1);
	for (int i = 0; i < 3; i++)
		events_say(a, "node", "a", "event %d", i);
	write_all(a);
	a->lease->held = false;
	events_say(a, "node", "a", "not noted: somebody else may be active");
	write_all(a);
	fake_stop(&host);
	a = begin(5);
	check_last(a, "\"number\":4,\"kind\":\"node\",\"node\":\"a\",\"text\":\"event 2\"}");
	write_all(a);
	check_last(a, "\"number\":5,\"kind\":\"control\",\"text\":\"ddb-autoadmin " DDB_VERSION " is active, in epoch 5\"}");
	fake_stop(&host);
	forget_all();
}

TEST(only_the_newest_stay)
{
	struct buf lines = { 0 };
	size_t n = 0, answers = 0;
	struct autoadmin *a;
	bool more = true;

	a = begin(1);
	for (unsigned i = 0; i < EVENTS_MAX + 20; i++) {
		events_say(a, "node", NULL, "event %u", i);
		if (i % 500 == 0)
			write_all(a);
	}
	write_all(a);
	fake_stop(&host);
	a = begin(2);
	for (uint64_t after = 0; more; answers++) {
		buf_clear(&lines);
		more = events_print(a, after, 0, &lines);
		for (size_t i = 0; i < lines.n; i++) {
			n += lines.p[i] == '\n';
			after += lines.p[i] == '\n';
		}
		if (answers == 0) {                      /* the oldest one has number 22 */
			buf_u8(&lines, 0);
			CHECK(strstr((char *)lines.p, "\"event 20\"") != NULL && strstr((char *)lines.p, "\"event 19\"") == NULL);
			after += 21;
		}
	}
	CHECK_INT(n, EVENTS_MAX);
	CHECK(answers > 1);
	check_last(a, "\"number\":10021,\"kind\":\"node\",\"text\":\"event 10019\"}");
	buf_fini(&lines);
	fake_stop(&host);
	forget_all();
}

static void request(struct admin_request r)
{
	struct buf b = { 0 };

	admin_put(&b, &r);
	host.result = RESULT_COUNT;
	CHECK(core_request(host.a, &(struct core_client){ .conn = 1 }, 1, MSG_admin, buf_view(&b), host.now) == NULL);
	core_flush(host.a, host.now);
	buf_fini(&b);
}

static void end_write(void)
{
	carry_out(true);
	core_flush(host.a, host.now);
}

TEST(a_command_gets_its_response_when_its_event_is_written)
{
	write_all(begin(1));
	request(admin_deploy_event(BYTES_LIT("first")));
	CHECK_INT(host.result, RESULT_COUNT);
	request(admin_deploy_event(BYTES_LIT("second"))); /* too late for the write that is under way */
	end_write();
	CHECK_INT(host.result, RESULT_OK);
	host.result = RESULT_COUNT;
	core_flush(host.a, host.now);
	CHECK_INT(host.result, RESULT_COUNT);
	end_write();
	CHECK_INT(host.result, RESULT_OK);
	check_last(host.a, "second");
	fake_stop(&host);
	forget_all();
}

TEST(only_a_reader_waits_for_the_events_of_others)
{
	write_all(begin(1));
	leads(host.a, 5);
	request(admin_deploy_event(BYTES_NONE));
	CHECK_INT(host.result, RESULT_INVALID);
	CHECK(fake_call_of(&host, MSG_write) == NULL);
	request(admin_events(&(struct msg_events_ask){ .newest = 1 }));
	CHECK_INT(host.result, RESULT_COUNT);
	end_write();
	CHECK_INT(host.result, RESULT_OK);
	CHECK(memmem(host.body.p, host.body.n, "partition 5", strlen("partition 5")) != NULL);
	fake_stop(&host);
	forget_all();
}

TEST(a_catalogue_that_hangs_delays_a_response_only_for_a_while)
{
	write_all(begin(1));
	request(admin_deploy_event(BYTES_LIT("first")));
	core_flush(host.a, host.now += REPLY_EVENTS_MS - 1);
	CHECK_INT(host.result, RESULT_COUNT);
	core_flush(host.a, ++host.now);
	CHECK_INT(host.result, RESULT_OK);
	request(admin_events(&(struct msg_events_ask){ .newest = 1 })); /* that event is too old to wait for */
	CHECK_INT(host.result, RESULT_OK);

	request(admin_deploy_event(BYTES_LIT("second")));
	CHECK_INT(host.result, RESULT_COUNT);
	core_stop(host.a, host.now);
	CHECK_INT(host.result, RESULT_OK);
	fake_stop(&host);
	forget_all();
}

static void pass(struct autoadmin *a, uint64_t ms)
{
	fake_pass(&host, ms);
	troubles_tick(a);
	write_all(a);
}

TEST(a_trouble_has_one_beginning_and_one_end_whoever_is_active)
{
	const struct bytes here = BYTES_LIT("a:/ddb"), full = BYTES_LIT("it is full");
	struct autoadmin *a;

	a = begin(1);
	troubles_set(a, TROUBLES_ARCHIVE, here, full);
	troubles_set(a, TROUBLES_ARCHIVE, here, full);
	pass(a, 0);
	check_last(a, "\"number\":2,\"kind\":\"archive\",\"text\":\"it is full\"");
	fake_stop(&host);

	a = begin(2);                            /* it lasts, and is then over */
	troubles_set(a, TROUBLES_ARCHIVE, here, full);
	troubles_set(a, TROUBLES_ARCHIVE, here, BYTES_NONE);
	pass(a, TROUBLE_KEPT_MS);
	check_last(a, "\"number\":4,\"kind\":\"archive\",\"text\":\"the archive works again for a:/ddb\"");
	troubles_set(a, TROUBLES_SCRUB, here, BYTES_LIT("damage"));
	pass(a, 0);
	fake_stop(&host);

	a = begin(3);                            /* this one has ended while none was active */
	pass(a, TROUBLE_KEPT_MS);
	check_last(a, "\"number\":7,\"kind\":\"scrub\",\"text\":\"no longer reported: damage\"");
	troubles_set(a, TROUBLES_ARCHIVE, here, full);  /* and its teller dies */
	pass(a, TROUBLE_KEPT_MS);
	check_last(a, "\"number\":9,\"kind\":\"archive\",\"text\":\"no longer reported: it is full\"");
	CHECK(a->troubles->list == NULL);
	fake_stop(&host);
	forget_all();
}

static struct autoadmin *hand_over(struct autoadmin *a)
{
	uint64_t epoch = a->lease->epoch;

	write_all(a);
	fake_stop(&host);
	return begin(epoch + 1);
}

TEST(every_kind_of_trouble_is_recalled_in_both_formats)
{
	const char *bad = "the disk of node a hangs"; /* as a supervisor reports it */

	for (level = FORMAT_LEVEL_EVENT_FIELDS - 1; level <= FORMAT_LEVEL_EVENT_FIELDS; level++) {
		struct autoadmin *a = begin(1);

		for (enum troubles_kind k = 0; k < TROUBLES_KINDS; k++)
			troubles_set(a, k, BYTES_LIT("a"), bytes_str(bad));
		events_say(a, "settings", NULL, "changed: x");
		events_say(a, "region", NULL, "table t: news");
		events_say(a, "backup", NULL, "table t: news");
		events_say(a, "disk", "gone", "the disk of node gone is full");
		events_add(a, &(struct event){ "version", "a", .before = "node a runs ddb 1.2", .version = "1.2" });
		a = hand_over(a);
		CHECK_STR(a->nodes->v[0]->noted.version, "1.2");
		for (enum troubles_kind k = 0; k < TROUBLES_KINDS; k++) {
			CHECK(a->troubles->recalled[k] != NULL && strcmp(a->troubles->recalled[k], bad) == 0);
			troubles_set(a, k, BYTES_LIT("a"), bytes_str(bad));
			troubles_set(a, k, BYTES_LIT("a"), BYTES_NONE);
		}
		a = hand_over(a);
		for (enum troubles_kind k = 0; k < TROUBLES_KINDS; k++)
			CHECK(a->troubles->recalled[k] == NULL);
		fake_stop(&host);
		forget_all();
	}
	level = FORMAT_LEVEL_FIRST;
}

TEST(the_words_of_an_event_with_fields_decide_nothing)
{
	struct autoadmin *a = begin(1);
	struct buf text = { 0 };

	level = FORMAT_LEVEL_EVENT_FIELDS;
	troubles_set(a, TROUBLES_REGION, BYTES_LIT("a"), BYTES_LIT("table t lags"));
	events_add(a, &(struct event){ "version", "a", .before = "1.2 runs on a", .version = "1.2" });
	events_say(a, "settings", NULL, "x is new");
	a = hand_over(a);
	CHECK(a->troubles->recalled[TROUBLES_REGION] != NULL && a->troubles->recalled[TROUBLES_SETTINGS] == NULL);
	CHECK_STR(a->nodes->v[0]->noted.version, "1.2");
	golden_line(&text, "trouble", rows[2]);
	golden_line(&text, "version", rows[3]);
	CHECK(golden_same("t/golden/event-v2.txt", &text));
	buf_fini(&text);
	fake_stop(&host);
	forget_all();
	level = FORMAT_LEVEL_FIRST;
}

CHECK_MAIN(X(every_kind_of_trouble_is_recalled_in_both_formats) X(the_words_of_an_event_with_fields_decide_nothing)
X(a_trouble_has_one_beginning_and_one_end_whoever_is_active)
X(a_row_matches_the_golden_file) X(events_of_many_partitions_are_one) X(a_write_without_an_answer_is_repeated_in_place)
X(a_command_gets_its_response_when_its_event_is_written) X(only_a_reader_waits_for_the_events_of_others)
X(a_catalogue_that_hangs_delays_a_response_only_for_a_while)
X(the_next_autoadmin_goes_on_where_this_one_ended) X(only_the_newest_stay))
