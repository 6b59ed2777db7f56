/* relay: links, fills, the horizon, joining and leaving, against the fake host. */
#include "check.h"
#include "ddb-relay/fake_host.h"

static struct fake_peer *const eu = &fake.peer[0], *const ap = &fake.peer[1];

static struct msg_relay_link saved_link(const char *region)
{
	struct msg_relay_progress m = { 0 };
	struct msg_relay_link link;
	struct bytes raw;

	msg_get_relay_progress(buf_view(&fake.progress), &m, MSG_VERSION);
	while (msg_list_next(&m.links, &raw))
		if (msg_get_relay_link(raw, &link, MSG_VERSION) && bytes_is(link.region, region))
			return link;
	return (struct msg_relay_link){ 0 };
}

static struct msg_relay_report report(void)
{
	struct bytes rest = buf_view(&fake.reports), raw;
	struct msg_relay_report m = { 0 };

	CHECK(msg_list_next(&rest, &raw) && msg_get_relay_report(raw, &m, MSG_VERSION));
	return m;
}

static bool reports_failure(const char *text)
{
	struct msg_relay_report m = report();

	return m.state == MSG_LINK_FAILING && memmem(m.text.p, m.text.n, text, strlen(text)) != NULL;
}

static void begin_following(void)
{
	fake_begin(GLOBAL_ACTIVE);
	fake_run(3000);
	CHECK(eu->scans == 1 && eu->scan.origin == global_region_id(BYTES_LIT("eu")));
	CHECK_INT(saved_link("eu").applied, 10);
}

TEST(writes_arrive_within_a_poll_and_the_next_relay_goes_on_from_the_saved_cursor)
{
	begin_following();
	fake_write(eu, 'a', 20), fake_write(eu, 'b', 21), fake_write(eu, 'a', 22);
	fake_run(300);
	CHECK(fake.has['a'] == 22 && fake.has['b'] == 21);
	CHECK_INT(fake.units, 2); /* a key is sent once */
	fake_run(2000);
	CHECK(report().state == MSG_LINK_FOLLOWING && report().lag_ms <= 300);
	fake_restart();
	fake_write(eu, 'c', 30);
	fake_run(300);
	CHECK(fake.has['c'] == 30 && fake.units == 3 && eu->scans == 1);
	fake_end();
}

TEST(a_new_relay_does_not_take_its_own_age_for_the_lag)
{
	begin_following();
	eu->cut = true;
	fake_run(60000);
	fake_restart();
	fake_run(1500);
	CHECK_INT(fake.reports.n, 0);
	fake_run(2000);
	CHECK(reports_failure("unreachable") && report().lag_ms > 60000);
	eu->cut = false;
	fake_run(2000);
	CHECK(report().state == MSG_LINK_FOLLOWING && report().lag_ms <= 300);
	fake_end();
}

TEST(a_locked_item_holds_back_only_itself_and_the_saved_cursor)
{
	begin_following();
	fake.outcome['a'] = MSG_ROW_LOCKED;
	fake_write(eu, 'a', 20), fake_write(eu, 'b', 21);
	fake_run(1000);
	fake_write(eu, 'c', 22);
	fake_run(2000);
	CHECK(fake.has['a'] == 0 && fake.has['b'] == 21 && fake.has['c'] == 22);
	CHECK(saved_link("eu").applied == 10 && report().lag_ms > 2000);
	fake.outcome['a'] = MSG_ROW_APPLIED;
	fake_run(2000);
	CHECK(fake.has['a'] == 20 && saved_link("eu").applied == 22);
	fake_end();
}

TEST(a_write_that_is_refused_or_far_ahead_is_reported_and_never_dropped)
{
	begin_following();
	fake.refusal = RESULT_DISK_FULL;
	fake_write(eu, 'a', 20);
	fake_run(4000);
	CHECK(reports_failure("cannot apply the writes of region eu: the disks are full"));
	fake.refusal = RESULT_OK;
	fake.outcome['a'] = MSG_ROW_AHEAD;
	fake_run(2000);
	CHECK(reports_failure("far ahead") && saved_link("eu").applied == 10);
	fake.outcome['a'] = MSG_ROW_APPLIED;
	fake_run(3000);
	CHECK(fake.has['a'] == 20 && report().state == MSG_LINK_FOLLOWING);
	fake_end();
}

TEST(a_split_during_a_cut_loses_no_change_of_parent_or_child)
{
	begin_following();
	eu->cut = true;
	fake_write(eu, 'x', 20);
	eu->split_at = 25;
	fake_write(eu, 'y', 30), fake_write(eu, 'a', 31);
	fake_run(60000);
	CHECK(reports_failure("the peer is unreachable") && report().lag_ms > 59000);
	eu->cut = false;
	fake_run(3000);
	CHECK(fake.has['x'] == 20 && fake.has['y'] == 30 && fake.has['a'] == 31);
	CHECK(saved_link("eu").applied == 31 && eu->scans == 1);
	fake_end();
}

TEST(a_peer_that_names_ever_more_partitions_fails_its_link_and_is_not_followed_further)
{
	static const struct {
		size_t key_bytes;
		const char *failure;
	} cases[] = { { 2, "malformed" }, { KEY_BYTES_MAX + 1, "malformed" }, { 1000, "cannot save its progress" } };

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		begin_following();
		eu->splinter = cases[i].key_bytes;
		for (unsigned seconds = 0; seconds < 100 && report().state != MSG_LINK_FAILING; seconds++)
			fake_run(1000);
		CHECK(reports_failure(cases[i].failure));
		CHECK(fake.progress.n < ITEM_BYTES_MAX);
		fake_end();
	}
}

TEST(trimmed_changes_come_by_a_fill_which_survives_a_restart)
{
	begin_following();
	fake.outcome['a'] = MSG_ROW_LOCKED;
	fake_write(eu, 'a', 20);
	eu->oldest = 20;
	fake_run(3000);
	CHECK(report().state == MSG_LINK_FILLING && saved_link("eu").applied == 10 && eu->scan.since == 10);
	fake_restart();
	fake.outcome['a'] = MSG_ROW_APPLIED;
	fake_run(3000);
	CHECK(fake.has['a'] == 20 && saved_link("eu").applied == 20 && !saved_link("eu").filling);
	CHECK_INT(fake.units, 0);
	fake_end();
}

TEST(the_writes_of_a_lost_region_are_sought_at_a_peer_once_that_knows_of_the_loss)
{
	begin_following();
	fake_member("ap", GLOBAL_ACTIVE);
	ap->clock = 15;
	fake_write(eu, 'a', 40);
	fake_run(3000);
	CHECK(saved_link("ap").applied == 15 && eu->scans == 1);
	eu->knows = fake.global;
	fake_member("ap", GLOBAL_GONE);
	fake_run(3000);
	CHECK(saved_link("ap").joined == 0 && saved_link("eu").applied == 15 && eu->scans == 1);
	eu->knows.n = 0;
	fake_write(eu, 'b', 41);
	fake_run(3000);
	CHECK(eu->scans == 2 && eu->scan.origin == global_region_id(BYTES_LIT("ap")) && eu->scan.since == 15);
	CHECK(saved_link("eu").applied == 41 && fake.written_under == fake.version);
	fake_end();
}

TEST(the_horizon_is_the_earliest_watermark_of_regions_that_agree_on_the_members)
{
	begin_following();
	fake_write(eu, 'a', 50);
	fake_run(5000);
	CHECK(fake.clock > 0 && fake.horizon == 0);
	eu->watermark = 30;
	fake_run(5000);
	CHECK_INT(fake.horizon, 0); /* until all cursors have moved on */
	eu->watermark = 90;
	eu->clock = 60;
	fake_run(5000);
	CHECK_INT(fake.horizon, 30);
	eu->clock = 70;
	fake_run(5000);
	CHECK_INT(fake.horizon, 60);
	eu->knows = fake.global;
	ap->watermark = 90;
	fake_member("ap", GLOBAL_CREATING);
	fake_run(5000);
	CHECK_INT(fake.horizon, 0);
	fake_end();
}

TEST(a_new_replica_fills_when_all_peers_know_it_and_is_ready_beyond_their_times)
{
	fake_begin(GLOBAL_CREATING);
	fake_member("ap", GLOBAL_ACTIVE);
	fake_write(eu, 'a', 20), fake_write(ap, 'b', 70);
	ap->cut = true;
	fake_run(5000);
	CHECK_INT(eu->scans, 0);
	ap->cut = false;
	eu->watermark = 1;
	fake_run(5000);
	CHECK(fake.has['a'] == 20 && fake.has['b'] == 70 && eu->scan.origin == 0 && fake.edits[MSG_GLOBAL_READY] == 0);
	ap->watermark = 1;
	fake_run(500);
	CHECK(fake.edits[MSG_GLOBAL_READY] == 1 && fake.clock > 70);
	fake_end();
}

TEST(a_replica_leaves_when_its_peers_have_its_last_write)
{
	begin_following();
	fake.clock = 500;
	eu->watermark = 500;
	fake_member("us", GLOBAL_DELETING);
	fake_run(5000);
	CHECK_INT(fake.edits[MSG_GLOBAL_LEFT], 0);
	eu->watermark = fake.clock;
	fake_run(500);
	CHECK_INT(fake.edits[MSG_GLOBAL_LEFT], 1);
	fake_end();
}

/* The peer will have all our writes at once. */
static void begin_leaving(bool recovery)
{
	begin_following();
	eu->watermark = 1000;
	fake.recovery = recovery;
	fake.retire = RESULT_NOT_SUPPORTED; /* as below format level 11 */
	fake_member("us", GLOBAL_DELETING);
}

static bool leaves_within(uint64_t ms)
{
	fake_run(ms);
	return fake.edits[MSG_GLOBAL_LEFT] > 0;
}

TEST(a_replica_relies_on_a_removed_peer_only_if_that_says_it_is_the_last)
{
	begin_leaving(false);
	fake_member("eu", GLOBAL_DELETING);
	eu->watermark = 0;
	fake_run(2000);
	eu->watermark = 1000;
	CHECK(!leaves_within(5000));
	eu->knows = fake.global;
	eu->knows.last = true;
	CHECK(leaves_within(1000));
	fake_end();
}

static bool is_gone_within(uint64_t ms)
{
	fake_run(ms);
	return global_self(&fake.global)->state == GLOBAL_GONE;
}

TEST(a_replica_leaves_its_final_backup_to_autoadmin_and_waits_without_an_alarm)
{
	begin_leaving(true);
	fake.backup = "AVAILABLE";
	fake.retire = RESULT_IN_USE;
	CHECK(!is_gone_within(10000) && fake.edits[MSG_GLOBAL_RETIRE] > 0 && !reports_failure("the replica"));
	fake.retire = RESULT_OK;
	CHECK(is_gone_within(1000) && fake.edits[MSG_GLOBAL_LEFT] == 0 && fake.created == 0);
	fake_end();
}

TEST(a_replica_waits_for_the_backups_of_users_and_for_a_final_one_that_works)
{
	begin_leaving(true);
	fake.backup = "CREATING";
	fake.pending = true;
	CHECK(!leaves_within(5000) && fake.created == 0);
	fake.pending = false;
	CHECK(!leaves_within(5000) && fake.created == 1);
	fake.backup = "DELETED";
	CHECK(!leaves_within(5000) && fake.discarded == 1 && reports_failure("final backup fails: no space"));
	fake.backup = "AVAILABLE";
	CHECK(leaves_within(10000) && fake.created == 2);
	fake_end();
}

TEST(without_an_archive_a_replica_leaves_when_its_recovery_is_turned_off)
{
	begin_leaving(true);
	CHECK(!leaves_within(5000) && reports_failure("ddb-archive does not answer"));
	fake.recovery = false;
	fake.version++;
	CHECK(leaves_within(1000));
	fake_end();
}

TEST(a_peer_is_given_up_only_if_it_was_leaving_or_cannot_be_created)
{
	begin_following();
	eu->merge = RESULT_NO_TABLE;
	fake_run(5000);
	CHECK(fake.edits[MSG_GLOBAL_LOST] == 0 && reports_failure("no longer has its replica"));
	ap->cut = true;
	fake_member("ap", GLOBAL_CREATING);
	fake_run(5000);
	CHECK_INT(fake.edits[MSG_GLOBAL_LOST], 0);
	ap->cut = false;
	ap->merge = RESULT_TABLE_EXISTS;
	fake_run(2000);
	CHECK_INT(fake.edits[MSG_GLOBAL_LOST], 1);
	fake_member("eu", GLOBAL_DELETING);
	fake_run(2000);
	CHECK(fake.edits[MSG_GLOBAL_LOST] == 2 && !global_is(&fake.global) && fake.reports.n == 0);
	fake_end();
}

TEST(a_relay_that_stops_saves_and_releases_and_a_standby_pulls_nothing)
{
	begin_following();
	fake_write(eu, 'a', 20);
	fake_run(300);
	relay_stop(fake.relay, fake.now);
	CHECK(!relay_stopped(fake.relay));
	fake_run(10);
	CHECK(relay_stopped(fake.relay) && fake.released && saved_link("eu").applied == 20);
	fake_restart();
	fake.epoch = 0;
	fake_write(eu, 'b', 21);
	fake_run(3000);
	CHECK(!relay_is_active(fake.relay) && fake.has['b'] == 0);
	fake_end();
}

/* origin NULL: the table was plain. */
static void have_item(uint8_t key, uint64_t time, const char *origin)
{
	fake.has[key] = time;
	fake.origin[key] = origin != NULL ? global_region_id(bytes_str(origin)) : 0;
}

static bool is_in_doubt(uint8_t key)
{
	fake_run(10000);
	return !fake.purged[key] && reports_failure("--trust REGION") && global_self(&fake.global)->synced == 0;
}

TEST(a_copy_keeps_every_old_item_that_the_peer_lacks)
{
	begin_following();
	fake.listed_horizon = 5;
	have_item('a', 5, "us"), have_item('b', 6, "us"), have_item('c', 9, "eu"), have_item('d', 10, "eu");
	have_item('e', ITEM_VERSION_OLDEST, NULL);
	fake_put_back();
	fake_run(5000);
	CHECK(!fake.purged['a'] && reports_failure("does not tell which tombstones"));
	eu->horizon = 9;
	CHECK(is_in_doubt('a'));
	fake_restart();
	for (const uint8_t *key = (const uint8_t *)"bcea"; *key != 0; key++) {
		CHECK(is_in_doubt(*key));
		fake.has[*key] = 0;
	}
	fake_run(3000);
	CHECK(global_unsynced(&fake.global) == NULL && report().state == MSG_LINK_FOLLOWING);
	fake_end();
}

TEST(a_resync_for_trimmed_changes_doubts_no_item)
{
	begin_following();
	have_item('a', 5, "eu");
	eu->horizon = fake.listed_horizon = 9;
	fake.global.resync++, fake.version++;
	fake_run(5000);
	CHECK(!fake.purged['a'] && global_unsynced(&fake.global) == NULL);
	fake_end();
}

TEST(a_report_says_whether_the_peer_is_silent_or_of_an_earlier_version)
{
	begin_following();
	CHECK_INT(report().hint, MSG_LINK_EARLIER);
	eu->merge = RESULT_INTERNAL;
	fake_run(5000);
	CHECK(report().state == MSG_LINK_FAILING && report().hint != MSG_LINK_SILENT);
	eu->cut = true;
	fake_run(3000);
	CHECK_INT(report().hint, MSG_LINK_SILENT);
	fake_end();
}

CHECK_MAIN(X(a_copy_keeps_every_old_item_that_the_peer_lacks)
           X(a_resync_for_trimmed_changes_doubts_no_item)
           X(a_report_says_whether_the_peer_is_silent_or_of_an_earlier_version)
           X(writes_arrive_within_a_poll_and_the_next_relay_goes_on_from_the_saved_cursor)
           X(a_new_relay_does_not_take_its_own_age_for_the_lag)
           X(a_locked_item_holds_back_only_itself_and_the_saved_cursor)
           X(a_write_that_is_refused_or_far_ahead_is_reported_and_never_dropped)
           X(a_split_during_a_cut_loses_no_change_of_parent_or_child)
           X(a_peer_that_names_ever_more_partitions_fails_its_link_and_is_not_followed_further)
           X(trimmed_changes_come_by_a_fill_which_survives_a_restart)
           X(the_writes_of_a_lost_region_are_sought_at_a_peer_once_that_knows_of_the_loss)
           X(the_horizon_is_the_earliest_watermark_of_regions_that_agree_on_the_members)
           X(a_new_replica_fills_when_all_peers_know_it_and_is_ready_beyond_their_times)
           X(a_replica_leaves_when_its_peers_have_its_last_write)
           X(a_replica_relies_on_a_removed_peer_only_if_that_says_it_is_the_last)
           X(a_replica_leaves_its_final_backup_to_autoadmin_and_waits_without_an_alarm)
           X(a_replica_waits_for_the_backups_of_users_and_for_a_final_one_that_works)
           X(without_an_archive_a_replica_leaves_when_its_recovery_is_turned_off)
           X(a_peer_is_given_up_only_if_it_was_leaving_or_cannot_be_created)
           X(a_relay_that_stops_saves_and_releases_and_a_standby_pulls_nothing))
