/* Very many processes, and very many tables. */
#include "cmd/ddb-autoadmin/access/readers.h"
#include "cmd/ddb-autoadmin/env/reply.h"
#include "cmd/ddb-autoadmin/settings/settings_drift.h"
#include "ddb-autoadmin/fake_fleet.h"
#include "settings/settings_msg.h"

#define PROCESSES 5000

static void request(uint64_t conn, const char *verb, struct bytes body)
{
	struct buf b = { 0 };

	msg_put_admin(&b, &(struct msg_admin){ .verb = bytes_str(verb), .body = body }, MSG_VERSION);
	core_request(fleet.h.a, &(struct core_client){ .conn = conn }, 1, MSG_admin, buf_view(&b), fleet.h.now);
	buf_fini(&b);
}

static bool response_has(const char *text)
{
	return memmem(fleet.h.body.p, fleet.h.body.n, text, strlen(text)) != NULL;
}

TEST(the_settings_of_every_process_are_compared)
{
	struct buf body = { 0 };

	fleet_start(3);
	for (unsigned i = 1; i <= PROCESSES; i++) {
		char *host = mem_fmt("host%u", i);

		buf_clear(&body);
		msg_put_settings_report(&body, &(struct msg_settings_report){ .source = bytes_str(host), .host = bytes_str(host),
		                                                              .process = BYTES_LIT("router") }, MSG_VERSION);
		request(i, "settings", buf_view(&body));
		free(host);
	}
	request(1, "settings-hosts", BYTES_NONE);
	CHECK(response_has("host5000"));
	buf_fini(&body);
	fake_stop(&fleet.h);
}

TEST(every_router_may_follow_the_access_records)
{
	struct buf body = { 0 };

	fleet_start(3);
	msg_put_access_read(&body, &(struct msg_access_read){ .wait = true }, MSG_VERSION);
	for (unsigned i = 1; i <= PROCESSES; i++)
		request(i, "access-read", buf_view(&body));
	CHECK_INT(fleet.h.result, RESULT_OK);
	CHECK_INT(fleet.h.a->readers->n, PROCESSES);
	buf_fini(&body);
	fake_stop(&fleet.h);
}

/* The list takes only the name from a table, so one table stands for all. */
TEST(a_list_of_archived_tables_that_exceeds_a_frame_is_an_error_and_a_trouble)
{
	struct autoadmin_table *t;
	struct bytes name;

	fleet_start(3);
	fleet_add_table(0, 1);
	fleet_run(2000);
	t = state_table(fleet.h.a, BYTES_LIT("table0"));
	name = t->t.name;
	t->t.name = (struct bytes){ mem_new(REPLY_BYTES_MAX), REPLY_BYTES_MAX };
	request(1, "archived", BYTES_LIT("all"));
	CHECK_INT(fleet.h.result, RESULT_LIMIT);
	free((void *)t->t.name.p);
	t->t.name = name;
	request(1, "status", BYTES_NONE);
	CHECK(response_has("the names of the tables exceed 18 MiB"));
	request(1, "archived", BYTES_LIT("all"));
	CHECK(fleet.h.result == RESULT_OK && response_has("table0"));
	fake_stop(&fleet.h);
}

CHECK_MAIN(X(the_settings_of_every_process_are_compared) X(every_router_may_follow_the_access_records)
           X(a_list_of_archived_tables_that_exceeds_a_frame_is_an_error_and_a_trouble))
