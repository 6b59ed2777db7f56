/* msg_compat: what peers of earlier versions send and get.  The texts are those of the released programs. */
#include "proto/msg_compat.h"

#include "check.h"
#include "base/mem.h"
#include "msg_fill.h"
#include "proto/process_state.h"
#include "proto/result.h"

static struct buf pool[256];
static size_t pooled;

static struct buf *fresh(void)
{
	struct buf *b = &pool[pooled++ % ARRAY_LEN(pool)];

	buf_clear(b);
	return b;
}

static struct bytes newest(void)
{
	return buf_view(&pool[(pooled - 1) % ARRAY_LEN(pool)]);
}

#define ENCODE(name, version, ...) (msg_put_##name(fresh(), &(struct msg_##name){ __VA_ARGS__ }, version), newest())

static struct bytes list_of(struct bytes part)
{
	buf_lenbytes(fresh(), part);
	return newest();
}

static bool are_twins(unsigned type, struct bytes now, struct bytes old)
{
	return bytes_eq(msg_compat_down(type, now, 9, fresh()), old) && bytes_eq(msg_compat_up(type, old, 9, fresh()), now);
}

static struct bytes now, old; /* the last pair of TWINS */

#define FIELDS(...) __VA_ARGS__
#define TWINS(name, in_10, in_9)                               \
	do {                                                   \
		now = ENCODE(name, MSG_VERSION, FIELDS in_10); \
		old = ENCODE(name, 9, FIELDS in_9);            \
		CHECK(are_twins(MSG_##name, now, old));        \
	} while (0)

/* A field that is added without a row in msg_compat.c fails here, also if it is in a part of a list. */
TEST(every_message_has_the_fields_of_every_version)
{
	for (const struct fill *f = fill_all; f < fill_all + FILL_COUNT; f++)
		for (unsigned version = MSG_VERSION_MIN; version < MSG_VERSION; version++) {
			struct buf *sent = fresh(), *current = fresh();
			unsigned n = 0, again = 0;
			struct bytes up;

			if (f->type == MSG_group_desc || f->type == MSG_node_desc) /* only the WAL has them */
				continue;
			f->fill(sent, &n, version);
			f->fill(current, &again, MSG_VERSION);
			up = msg_compat_up(f->type, buf_view(sent), version, fresh());
			CHECK(fill_again(f->type, up, MSG_VERSION, fresh()));
			CHECK((up.n > sent->n) == !bytes_eq(buf_view(sent), buf_view(current)));
			CHECK(bytes_eq(msg_compat_down(f->type, up, version, fresh()), buf_view(sent)));
		}
}

TEST(a_replica_that_is_behind_tells_its_slot)
{
	const struct bytes text = BYTES_LIT("may be behind, at slot 77");

	TWINS(got, (.result = RESULT_BEHIND, .slot = 77), (.result = RESULT_NOT_LEADER, .text = text));
	CHECK_INT(msg_behind_slot(MSG_get, now), 77);
	TWINS(page, (.result = RESULT_BEHIND, .slot = 77), (.result = RESULT_NOT_LEADER, .text = text));
	CHECK_INT(msg_behind_slot(MSG_scan, now), 77);
	TWINS(search_found, (.result = RESULT_BEHIND, .slot = 77), (.result = RESULT_NOT_LEADER, .text = text));
	CHECK_INT(msg_behind_slot(MSG_search, now), 77);
	TWINS(changes_page, (.result = RESULT_BEHIND, .slot = 77), (.result = RESULT_NOT_READY, .text = text));
	CHECK_INT(msg_behind_slot(MSG_changes, now), 77);
	old = ENCODE(changes_page, 10, .result = RESULT_BEHIND, .slot = 77);
	CHECK(bytes_eq(msg_compat_down(MSG_changes_page, now, 10, fresh()), old));
	TWINS(global_told, (.result = RESULT_BEHIND, .slot = 77), (.result = RESULT_NOT_LEADER, .text = text));
	TWINS(got, (.result = RESULT_NOT_LEADER), (.result = RESULT_NOT_LEADER));
}

/* Earlier routers look for the messages that nodes still write, so those must not change. */
TEST(a_write_tells_that_it_is_indexed_or_why_it_is_invalid)
{
	const struct bytes operand = BYTES_LIT("An operand in the update expression has an incorrect data type");
	const struct bytes key = BYTES_LIT("One or more parameter values were invalid: Type mismatch for Index Key x");

	TWINS(written, (.indexed = 1), (.text = BYTES_LIT("indexed")));
	CHECK(msg_is_indexed(MSG_write, now));
	TWINS(tx_prepared, (.indexed = 1), (.text = BYTES_LIT("indexed")));
	CHECK(msg_is_indexed(MSG_tx_commit, now));
	TWINS(tx_finished, (.indexed = 1), (.text = BYTES_LIT("indexed")));
	CHECK(msg_is_indexed(MSG_tx_finish, now));
	TWINS(written, (.text = operand, .reason = MSG_REASON_OPERAND_TYPE), (.text = operand));
	CHECK(!msg_is_indexed(MSG_write, now));
	TWINS(tx_result, (.text = key, .reason = MSG_REASON_INDEX_KEY_TYPE), (.text = key));
	now = list_of(now), old = list_of(old);
	TWINS(tx_prepared, (.results = now), (.results = old));
}

TEST(clock_witness_and_horizon_are_in_the_text)
{
	static const uint8_t note[32] = { [0] = 1, [8] = 2, [16] = 3, [24] = 4 };

	TWINS(log_part, (.wall_us = 1), (.text = { note, 8 }));
	TWINS(global_told, (.wall_us = 1, .witness_time = 2, .witness_hash = 3), (.text = { note, 24 }));
	TWINS(global_told, (.wall_us = 1, .witness_time = 2, .witness_hash = 3, .has_horizon = 1, .horizon = 4),
	      (.text = { note, 32 }));
	now = list_of(now), old = list_of(old);
	TWINS(region_answer, (.answers = now), (.answers = old));
}

TEST(a_region_that_is_no_peer_differs_from_a_refused_key)
{
	const struct bytes advice = BYTES_LIT("run `ddb region add b URL`"), other = BYTES_LIT("no");

	TWINS(region_answer, (.result = RESULT_NOT_PEER, .text = advice), (.result = RESULT_ACCESS_DENIED, .text = advice));
	TWINS(region_answer, (.result = RESULT_ACCESS_DENIED, .text = other), (.result = RESULT_ACCESS_DENIED, .text = other));
	now = ENCODE(region_answer, MSG_VERSION, .result = RESULT_NOT_PEER, .text = other);
	old = msg_compat_down(MSG_region_answer, now, MSG_COMPAT_REGIONS, fresh());
	CHECK_INT(load_u16(msg_compat_up(MSG_region_answer, old, MSG_COMPAT_REGIONS, fresh()).p), RESULT_NOT_PEER);
}

TEST(the_hint_of_a_link_is_a_percentage_inside_the_verb)
{
	TWINS(relay_report, (.percent = 100), (.percent = 100));
	TWINS(relay_report, (.hint = MSG_LINK_EARLIER), (.percent = 129));
	TWINS(relay_report, (.hint = MSG_LINK_SILENT), (.percent = 128));
	now = list_of(now), old = list_of(old);
	TWINS(relay_sync, (.reports = now), (.reports = old));
	TWINS(admin, (.verb = BYTES_LIT("relay"), .body = now), (.verb = BYTES_LIT("relay"), .body = old));
}

TEST(an_earlier_peer_may_encode_in_version_1)
{
	for (unsigned version = MSG_VERSION_MIN; version <= 9; version++) {
		struct msg_node_status status;
		struct msg_admin admin;
		struct msg_scan scan;

		old = ENCODE(scan, version, .group = 7);
		CHECK(msg_get_scan(msg_compat_up(MSG_scan, old, 9, fresh()), &scan, MSG_VERSION));
		CHECK(scan.group == 7 && scan.no_pause == (version == 1));
		old = ENCODE(node_status, version, .epoch = 7);
		CHECK(msg_get_node_status(msg_compat_up(MSG_node_status, old, 9, fresh()), &status, MSG_VERSION));
		CHECK_INT(status.needs_untold, version < 9);
		old = ENCODE(admin, version, .verb = BYTES_LIT("delete"), .by = BYTES_LIT("AKID"));
		CHECK(msg_get_admin(msg_compat_up(MSG_admin, old, 9, fresh()), &admin, MSG_VERSION));
		CHECK(bytes_is(admin.verb, "delete") && bytes_is(admin.by, version >= 7 ? "AKID" : ""));
		old.n--;
		CHECK(!msg_get_admin(msg_compat_up(MSG_admin, old, 9, fresh()), &admin, MSG_VERSION));
	}
}

TEST(the_state_of_an_earlier_process_comes_from_its_metrics)
{
	struct process_state p = { .m = { .version = BYTES_LIT("1.2"), .clock_ahead_us = (uint64_t)-1500000, .disk_full = 1,
		                          .has_settings = 1 } };
	struct buf *text = fresh(), *state = fresh();

	buf_str(text, "ddb_build_info{version=\"1.2\"} 1\nddb_node_clock_ahead_seconds -1.500000\nddb_node_disk_full 1\n"
	              "ddb_setting_info{name=\"a\",value=\"b\\\"c\",source=\"flag\"} 1\nddb_settings_version 0\n");
	buf_lenbytes(&p.settings, ENCODE(process_setting, MSG_VERSION, BYTES_LIT("a"), BYTES_LIT("b\"c"), 1));
	for (enum process_key_use use = 0; use < PROCESS_KEY_USES; use++)
		process_state_add_key(&p, use, use == PROCESS_KEY_LOG ? KEYRING_NONE : 0xabc0 + use, 1 + use);
	process_state_print_keys(&p, text);
	process_state_end(&p, state);
	TWINS(metrics_text, (buf_view(text), buf_view(state)), (.text = buf_view(text)));
}

TEST(an_unknown_verb_differs_from_a_format_level_that_is_too_low)
{
	struct msg_admin_done m;

	old = ENCODE(admin_done, 9, .result = RESULT_NOT_SUPPORTED, .text = BYTES_LIT("unknown verb"));
	CHECK(msg_get_admin_done(msg_compat_up(MSG_admin_done, old, 9, fresh()), &m, MSG_VERSION));
	CHECK_INT(m.result, RESULT_UNKNOWN_VERB);
	old = ENCODE(admin_done, 9, .result = RESULT_NOT_SUPPORTED, .text = BYTES_LIT("run `ddb upgrade finish`"));
	CHECK(are_twins(MSG_admin_done, old, old));
	now = list_of(ENCODE(global_told, MSG_VERSION, .result = RESULT_UNKNOWN_VERB));
	now = ENCODE(region_answer, MSG_VERSION, .answers = now);
	old = list_of(ENCODE(global_told, 9, .result = RESULT_NOT_SUPPORTED));
	old = ENCODE(region_answer, 9, .answers = old);
	CHECK(bytes_eq(msg_compat_down(MSG_region_answer, now, MSG_COMPAT_REGIONS, fresh()), old));
}

TEST(the_event_of_a_replica_is_found_by_whole_names)
{
	struct bytes event = BYTES_LIT("{\"kind\":\"region\",\"text\":\"table notes2: the replica in eu-west-10 is gone\"}");

	CHECK(msg_compat_is_replica_event(event, "notes2", "eu-west-10"));
	CHECK(!msg_compat_is_replica_event(event, "notes", "eu-west-10"));
	CHECK(!msg_compat_is_replica_event(event, "notes2", "eu-west-1"));
}

CHECK_MAIN(X(every_message_has_the_fields_of_every_version)
X(a_replica_that_is_behind_tells_its_slot)
X(a_write_tells_that_it_is_indexed_or_why_it_is_invalid)
X(clock_witness_and_horizon_are_in_the_text)
X(a_region_that_is_no_peer_differs_from_a_refused_key)
X(the_hint_of_a_link_is_a_percentage_inside_the_verb)
X(an_earlier_peer_may_encode_in_version_1)
X(the_state_of_an_earlier_process_comes_from_its_metrics)
X(an_unknown_verb_differs_from_a_format_level_that_is_too_low)
X(the_event_of_a_replica_is_found_by_whole_names))
