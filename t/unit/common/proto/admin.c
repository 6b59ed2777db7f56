/* admin: the requests that admin.def makes.  The bytes are those that the released programs pack. */
#include "proto/admin.h"

#include "check.h"
#include "proto/msg_compat.h"

#define RELEASED 9
#define ONE "\1\0\0\0\0\0\0\0"
#define TWO "\2\0\0\0\0\0\0\0"
#define T BYTES_LIT("t")

static bool sends(struct admin_request r, const char *verb, const char *name, struct bytes body)
{
	struct buf b = { 0 }, old = { 0 };
	struct msg_admin m;
	bool same;

	admin_put(&b, &r);
	same = msg_get_admin(msg_compat_down(MSG_admin, buf_view(&b), RELEASED, &old), &m, RELEASED) && bytes_is(m.verb, verb) &&
	       bytes_is(m.name, name) && bytes_eq(m.body, body);
	buf_fini(&b);
	buf_fini(&old);
	return same;
}

TEST(every_verb_is_found_by_its_word)
{
	for (enum admin_verb verb = 0; verb < ADMIN_VERBS; verb++)
		CHECK_INT(admin_find(bytes_str(admin_info(verb)->word)), verb);
	CHECK_INT(admin_find(BYTES_LIT("backup-")), ADMIN_UNKNOWN);
	CHECK_INT(admin_find(BYTES_LIT("list\0")), ADMIN_UNKNOWN);
}

TEST(requests_have_the_released_bytes)
{
	CHECK(sends(admin_status(), "status", "", BYTES_NONE));
	CHECK(sends(admin_deploy_event(T), "event", "", T));
	CHECK(sends(admin_events(&(struct msg_events_ask){ .after = 1, .newest = 2 }), "events", "", BYTES_LIT(ONE TWO)));
	CHECK(sends(admin_streams(T, NULL), "streams", "t", BYTES_NONE));
	CHECK(sends(admin_streams(T, &(struct msg_streams_ask){ .label = 1, .table = T }), "streams", "t", BYTES_LIT(ONE "t")));
	CHECK(sends(admin_stream(T, &(struct msg_stream_ask){ .label = 2 }), "stream", "t", BYTES_LIT(TWO)));
	CHECK(sends(admin_node_ready(T, &(struct msg_node_ready){ .was_ready = 1 }), "node-ready", "t", BYTES_LIT("\1")));
	CHECK(sends(admin_hosts(&(struct msg_hosts_since){ .version = 2 }), "hosts", "", BYTES_LIT(TWO)));
	CHECK(sends(admin_trouble(&(struct msg_trouble){ .kind = BYTES_LIT("disk"), .source = T }), "trouble", "",
	            BYTES_LIT("\4disk\1t\0")));
	CHECK(sends(admin_archive_lease(&(struct msg_archive_lease){ .archive = 1, .host = 2, .term_ms = 3 }), "archive-lease", "",
	            BYTES_LIT(ONE TWO "\3\0\0\0")));
}

TEST(a_run_is_read_up_to_its_last_whole_message)
{
	struct msg_listed_table t = { .next = BYTES_LIT("\1" ONE "\1s" "\0" TWO "\1t" "\0" TWO "\2u") };

	CHECK(msg_get_listed_table(t.next, &t, MSG_VERSION) && t.restoring && t.id == 1 && bytes_is(t.name, "s"));
	CHECK(msg_get_listed_table(t.next, &t, MSG_VERSION) && !t.restoring && t.id == 2 && bytes_is(t.name, "t"));
	CHECK(!msg_get_listed_table(t.next, &t, MSG_VERSION));
}

TEST(a_trace_shows_the_fields_of_the_body)
{
	const struct admin_request r = admin_events(&(struct msg_events_ask){ .after = 7, .newest = 9 });
	struct buf raw = { 0 }, text = { 0 };

	admin_put(&raw, &r);
	msg_print(MSG_admin, buf_view(&raw), MSG_VERSION, &text);
	buf_u8(&text, 0);
	CHECK(strstr((const char *)text.p, "} events_ask{after=7 newest=9}") != NULL);
	buf_fini(&raw);
	buf_fini(&text);
}

CHECK_MAIN(X(every_verb_is_found_by_its_word)
X(requests_have_the_released_bytes)
X(a_run_is_read_up_to_its_last_whole_message)
X(a_trace_shows_the_fields_of_the_body))
