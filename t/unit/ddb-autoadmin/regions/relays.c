/* cmd/ddb-autoadmin/regions/relays.c, progress.c and links.c: the relays' lease, their saves and their reports. */
#include "cmd/ddb-autoadmin/regions/links.h"
#include "ddb-autoadmin/fake_region.h"

/* The epoch in the answer. */
static uint64_t sync_with(struct region *r, struct msg_relay_sync m)
{
	struct msg_relay_synced answer = { 0 };
	struct buf b = { 0 };

	msg_put_relay_sync(&b, &m, MSG_VERSION);
	CHECK_INT(region_ask(r, "relay", buf_view(&b)), RESULT_OK);
	CHECK(msg_get_relay_synced(buf_view(&r->h.body), &answer, MSG_VERSION));
	CHECK_INT(answer.tables.n > 0, answer.epoch != 0 && r->h.a->state->globals != NULL);
	buf_fini(&b);
	return answer.epoch;
}

static uint64_t renew(struct region *r, uint64_t holder, uint64_t epoch)
{
	return sync_with(r, (struct msg_relay_sync){ .holder = holder, .epoch = epoch });
}

/* The field `members` marks the save. */
static uint64_t save(struct region *r, uint64_t holder, uint64_t epoch, uint64_t mark, bool release)
{
	struct buf saves = { 0 };

	MSG_LIST_PUT(&saves, relay_progress, (&(struct msg_relay_progress){ .table = region_table(r)->t.id, .members = mark }),
	             MSG_VERSION);
	epoch = sync_with(r, (struct msg_relay_sync){ holder, epoch, release, buf_view(&saves), BYTES_NONE, 0 });
	buf_fini(&saves);
	return epoch;
}

static uint64_t saved(struct region *r)
{
	struct msg_relay_progress progress = { 0 };
	struct msg_global_state state;

	CHECK_INT(region_edit(r, MSG_GLOBAL_DESCRIBE, "", "{}"), RESULT_OK);
	CHECK(msg_get_global_state(buf_view(&r->h.body), &state, MSG_VERSION));
	CHECK(state.progress.n == 0 || msg_get_relay_progress(state.progress, &progress, MSG_VERSION));
	return progress.members;
}

static size_t count_progress_rows(const struct region *r)
{
	size_t n = 0;

	for (size_t i = 0; i < r->nrows; i++)
		n += bytes_is(attr_body(r->rows[i].item, "pk", ITEM_S), "progress");
	return n;
}

TEST(one_relay_holds_the_lease_until_it_stops_renewing_it)
{
	struct region r[2], *a = &r[0];
	size_t writes;

	regions_start(r, 2, ON_DEMAND);
	CHECK_INT(renew(a, 11, 0), 1);
	region_run(a, MSG_RELAY_LEASE_MS - 100);
	writes = a->writes;
	CHECK_INT(renew(a, 11, 1), 1);
	region_run(a, MSG_RELAY_LEASE_MS - 100);
	CHECK_INT(renew(a, 22, 0), 0);
	CHECK_INT(a->writes, writes);
	region_run(a, 100);
	CHECK_INT(renew(a, 22, 0), 2);
	CHECK_INT(save(a, 11, 1, 5, false), 0);
	CHECK_INT(saved(a), 0);

	CHECK_INT(save(a, 22, 2, 6, true), 0);
	CHECK_INT(saved(a), 6);
	CHECK_INT(renew(a, 11, 0), 3);
	regions_stop(r, 2);
}

TEST(a_new_autoadmin_has_the_saves_and_gives_the_holder_a_whole_lease)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	save(a, 11, renew(a, 11, 0), 5, false);
	region_restart(a);
	CHECK_INT(saved(a), 5);
	region_run(a, MSG_RELAY_LEASE_MS - 200);
	CHECK_INT(renew(a, 22, 0), 0);
	CHECK_INT(renew(a, 11, 1), 1);
	region_restart(a);
	region_run(a, MSG_RELAY_LEASE_MS);
	CHECK_INT(renew(a, 22, 0), 2);
	regions_stop(r, 2);
}

TEST(a_released_lease_is_free_after_a_restart_and_the_lag_is_unknown)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	sync_with(a, (struct msg_relay_sync){ .holder = 11, .epoch = renew(a, 11, 0), .release = 1 });
	region_restart(a);
	CHECK(region_reports(a, "'state':'failing','lag_ms':null,'error':'no relay is active'"));
	CHECK_INT(renew(a, 22, 0), 2);
	CHECK(region_reports(a, "'from':'b','state':'unknown','lag_ms':null}"));
	regions_stop(r, 2);
}

TEST(saves_go_when_the_table_is_deleted_or_becomes_plain)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	for (size_t i = 0; i < 2; i++) {
		save(&r[i], 11, renew(&r[i], 11, 0), 5, false);
		CHECK_INT(count_progress_rows(&r[i]), 1);
	}
	region_ask(b, "delete", BYTES_NONE);
	region_edit(b, MSG_GLOBAL_LEFT, "", "{}");
	region_edit(a, MSG_GLOBAL_LOST, "b", "{}");
	CHECK_INT(save(a, 11, 1, 6, false), 1);
	CHECK_INT(saved(a), 0);
	CHECK_INT(count_progress_rows(a) + count_progress_rows(b), 0);
	CHECK(!region_reports(a, "'links'"));
	regions_stop(r, 2);
}

/* The relay reports this about the link from b, once a second. */
static void report_for(struct region *r, unsigned seconds, enum msg_link_state state, uint64_t lag_ms)
{
	const struct msg_relay_report m = { region_table(r)->t.id, BYTES_LIT("b"), (uint8_t)state, lag_ms,
		                            state == MSG_LINK_FAILING ? 0 : 40,
		                            bytes_str(state == MSG_LINK_FAILING ? "b is unreachable\xff" : ""),
		                            state == MSG_LINK_FAILING ? MSG_LINK_SILENT : MSG_LINK_NO_HINT };
	struct buf reports = { 0 };

	MSG_LIST_PUT(&reports, relay_report, &m, MSG_VERSION);
	for (; seconds > 0; seconds--) {
		sync_with(r, (struct msg_relay_sync){ .holder = 11, .epoch = 1, .reports = buf_view(&reports) });
		region_run(r, 1000);
	}
	buf_fini(&reports);
}

static bool exports(struct region *r, const char *line)
{
	buf_clear(&r->text);
	core_metrics(r->h.a, &r->text, r->h.now);
	return strstr(region_text(r), line) != NULL;
}

TEST(a_link_is_forgotten_only_if_no_page_of_a_report_has_it)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	renew(a, 11, 0);
	report_for(a, 1, MSG_LINK_FOLLOWING, 5);
	sync_with(a, (struct msg_relay_sync){ .holder = 11, .epoch = 1, .more = 1 });
	CHECK(region_reports(a, "'state':'following'"));
	renew(a, 11, 1);
	CHECK(region_reports(a, "'state':'unknown'"));
	regions_stop(r, 2);
}

TEST(a_link_that_keeps_failing_or_lags_is_a_trouble)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	renew(a, 11, 0);
	report_for(a, 2, MSG_LINK_FILLING, 2 * LINKS_BEHIND_MS);
	CHECK(region_reports(a, "'relay':true,'links':[{'table':'notes','from':'b','state':'filling','lag_ms':120000,'percent':40}]"));
	report_for(a, LINKS_PATIENCE_MS / 1000 - 1, MSG_LINK_FAILING, 1500);
	CHECK(region_reports(a, "'state':'failing','lag_ms':1500,'error':'b is unreachable','silent':true}"));
	CHECK(exports(a, "ddb_replication_lag_seconds{table='notes',from='b'} 1.5"));
	CHECK(exports(a, "ddb_replication_failing{table='notes',from='b'} 1"));
	CHECK(!region_reports(a, "'troubles'"));
	report_for(a, 2, MSG_LINK_FAILING, 1500);
	CHECK(region_reports(a, "`ddb replica notes remove b --lost`"));

	report_for(a, 1, MSG_LINK_FOLLOWING, LINKS_BEHIND_MS + 1);
	CHECK(region_reports(a, "replication from b is more than 60 s behind for table notes"));
	report_for(a, 1, MSG_LINK_FOLLOWING, 100);
	CHECK(!region_reports(a, "'kind':'region'"));
	CHECK(region_recorded(a, "replication has recovered: the links from b"));
	regions_stop(r, 2);
}

TEST(a_global_table_without_a_relay_is_a_trouble)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	region_run(a, LINKS_PATIENCE_MS - 1000);
	CHECK(region_reports(a, "'relay':false") && !region_reports(a, "'kind':'region'"));
	region_run(a, 2000);
	CHECK(region_reports(a, "'kind':'region','source':'the relays'"));
	renew(a, 11, 0);
	report_for(a, 2, MSG_LINK_FOLLOWING, 100);
	CHECK(!region_reports(a, "'kind':'region'"));
	regions_stop(r, 2);
}

TEST(a_new_replica_that_was_given_up_says_why_it_has_failed)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	region_edit(a, MSG_GLOBAL_ADD, "c", "{}");
	region_edit(a, MSG_GLOBAL_LOST, "c", "{}");
	CHECK(region_recorded(a, "the replica in c has failed: it or its source was given up as lost"));
	regions_stop(r, 2);
}

TEST(the_next_autoadmin_takes_no_news_of_members_for_a_trouble)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	region_edit(a, MSG_GLOBAL_LOST, "b", "{}");
	CHECK(region_recorded(a, "the replica in b was removed"));
	region_restart(a);
	region_run(a, 40000);
	CHECK(!region_recorded(a, "no longer reported: table"));
	regions_stop(r, 2);
}

CHECK_MAIN(X(one_relay_holds_the_lease_until_it_stops_renewing_it)
           X(a_new_autoadmin_has_the_saves_and_gives_the_holder_a_whole_lease)
           X(a_released_lease_is_free_after_a_restart_and_the_lag_is_unknown)
           X(saves_go_when_the_table_is_deleted_or_becomes_plain)
           X(a_link_is_forgotten_only_if_no_page_of_a_report_has_it)
           X(a_link_that_keeps_failing_or_lags_is_a_trouble)
           X(a_global_table_without_a_relay_is_a_trouble)
           X(a_new_replica_that_was_given_up_says_why_it_has_failed)
           X(the_next_autoadmin_takes_no_news_of_members_for_a_trouble))
