/* cmd/ddb-autoadmin/tables/deletion.c: tables that stay DELETING until their backups are stored. */
#include "cmd/ddb-autoadmin/tables/deletion.h"
#include "ddb-autoadmin/fake_region.h"

#define RECOVERY "{'Recovery':{'Enabled':true}}"
#define FINAL "{'Job':'backup/1','Final':true}"
#define MADE "{'Job':'backup/1','Made':true}"
#define ABANDON "`ddb-archive backup --abandon notes`"
#define ALARM "'kind':'backup'"

static void tell(struct region *r, const char *verb, const char *json)
{
	CHECK_INT(region_ask_json(r, verb, json), RESULT_OK);
}

static enum result drop(struct region *r)
{
	return region_ask(r, "delete", BYTES_NONE);
}

static void raise_level(struct region *r)
{
	char json[32];

	snprintf(json, sizeof json, "{'Level':%u}", FORMAT_LEVEL_DELETING);
	tell(r, "level", json);
}

static void begin_dropped(struct region *r)
{
	regions_start(r, 1, ON_DEMAND);
	raise_level(r);
	tell(r, "update", RECOVERY);
	CHECK_INT(drop(r), RESULT_OK);
}

/* As if every leader had reported the present IndexVersion. */
static void close_groups(struct region *r)
{
	region_table(r)->told = true;
}

static bool is_offered(struct region *r)
{
	CHECK_INT(region_ask(r, "job-poll", BYTES_NONE), RESULT_OK);
	return bytes_contains(buf_view(&r->h.body), BYTES_LIT(ADMIN_JOB_FINAL));
}

static bool is_deleting(struct region *r)
{
	region_run(r, 2000);
	return strcmp(region_shows(r, "TableStatus"), "'DELETING'") == 0;
}

static bool is_gone(struct region *r)
{
	region_run(r, 2000);
	return region_table(r) == NULL;
}

static bool groups_are_fenced(struct region *r)
{
	struct item_build b;
	bool fenced;

	item_build_init(&b);
	tables_index_for_groups(r->h.a, region_table(r), &b);
	fenced = attr_has(item_build_view(&b), "Fenced") && attr_number(item_build_view(&b), "IndexVersion") > 0;
	item_build_fini(&b);
	return fenced;
}

TEST(a_table_with_recovery_stays_until_its_final_backup_is_made_whichever_autoadmin_is_active)
{
	struct region r;

	begin_dropped(&r);
	region_restart(&r);
	CHECK(is_deleting(&r) && groups_are_fenced(&r));
	close_groups(&r);
	CHECK(is_offered(&r));
	tell(&r, "job-begin", FINAL);
	region_restart(&r);
	close_groups(&r);
	CHECK(!is_offered(&r) && is_deleting(&r));
	CHECK_INT(region_ask_json(&r, "job-begin", "{'Job':'backup/2','Final':true}"), RESULT_CONFLICT);
	tell(&r, "job-end", MADE);
	CHECK(is_gone(&r));
	region_stop(&r);
}

TEST(no_backup_is_final_that_began_while_a_partition_accepted_writes)
{
	struct region r;

	begin_dropped(&r);
	region_table(&r)->told = false;
	CHECK(!is_offered(&r));
	CHECK_INT(region_ask_json(&r, "job-begin", FINAL), RESULT_CONFLICT);
	tell(&r, "job-begin", "{'Job':'backup/1'}");
	close_groups(&r);
	tell(&r, "job-end", MADE);
	CHECK(is_deleting(&r) && is_offered(&r));
	region_stop(&r);
}

TEST(a_job_keeps_a_dropped_table_and_a_failover_does_not_repeat_the_final_backup)
{
	struct region r;

	begin_dropped(&r);
	tell(&r, "job-begin", "{'Job':'export/1','Holds':true}");
	close_groups(&r);
	tell(&r, "job-begin", FINAL);
	tell(&r, "job-end", MADE);
	region_restart(&r);
	close_groups(&r);
	CHECK(!is_offered(&r) && is_deleting(&r) && region_said(&r, "until export/1 is stored"));
	tell(&r, "job-end", "{'Job':'export/1'}");
	CHECK(is_gone(&r));
	region_stop(&r);
}

TEST(a_table_without_recovery_waits_only_for_its_jobs)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	raise_level(&r);
	tell(&r, "job-begin", "{'Job':'backup/1','Holds':true}");
	CHECK_INT(drop(&r), RESULT_OK);
	close_groups(&r);
	CHECK(is_deleting(&r) && !is_offered(&r));
	tell(&r, "job-end", MADE);
	CHECK(is_gone(&r));
	tell(&r, "create", ON_DEMAND);
	CHECK(drop(&r) == RESULT_OK && region_table(&r) == NULL);
	region_stop(&r);
}

TEST(a_table_that_is_deleting_cannot_be_changed_or_created_and_is_still_archived)
{
	struct region r;

	begin_dropped(&r);
	CHECK(region_ask_json(&r, "update", "{'Recovery':null}") == RESULT_IN_USE && region_said(&r, "being deleted"));
	CHECK_INT(region_ask_json(&r, "create", ON_DEMAND), RESULT_IN_USE);
	CHECK_INT(region_ask_json(&r, "split", "{'Token':1}"), RESULT_IN_USE);
	CHECK_INT(region_edit(&r, MSG_GLOBAL_ADD, "b", "{}"), RESULT_IN_USE);
	CHECK(drop(&r) == RESULT_OK && is_deleting(&r));
	CHECK(region_ask(&r, "archived", BYTES_NONE) == RESULT_OK && bytes_contains(buf_view(&r.h.body), NOTES));
	region_stop(&r);
}

TEST(protection_prevents_the_deletion_and_so_its_backup)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	raise_level(&r);
	tell(&r, "update", "{'Recovery':{'Enabled':true},'DeletionProtectionEnabled':true}");
	CHECK_INT(drop(&r), RESULT_INVALID);
	close_groups(&r);
	CHECK(!is_deleting(&r) && !is_offered(&r) && !groups_are_fenced(&r));
	region_stop(&r);
}

TEST(a_failed_final_backup_is_reported_and_offered_again_until_it_is_abandoned)
{
	struct region r;

	begin_dropped(&r);
	close_groups(&r);
	tell(&r, "job-begin", FINAL);
	CHECK(!region_reports(&r, ALARM));
	tell(&r, "job-end", "{'Job':'backup/1','Failure':'no space'}");
	CHECK(region_reports(&r, "table notes stays DELETING") && region_reports(&r, "no space") && region_reports(&r, ABANDON));
	CHECK(!is_offered(&r) && is_deleting(&r) && is_offered(&r));
	tell(&r, "job-error", "{'Failure':'access denied'}");
	CHECK(is_deleting(&r) && region_reports(&r, "access denied"));
	tell(&r, "job-abandon", "{}");
	CHECK_INT(load_u64(r.h.body.p), 1);
	CHECK(is_gone(&r) && !region_reports(&r, ALARM));
	region_stop(&r);
}

TEST(a_deletion_without_an_agent_or_without_progress_is_reported)
{
	struct region r;

	begin_dropped(&r);
	close_groups(&r);
	region_run(&r, DELETION_NO_AGENT_MS + 3000);
	CHECK(region_reports(&r, "no host runs the agent") && region_reports(&r, ABANDON));
	for (uint64_t ms = 0; ms < 2 * DELETION_STILL_MS; ms += 10000) {
		region_run(&r, 10000);
		is_offered(&r);
		if (ms < DELETION_STILL_MS)
			tell(&r, "job-progress", "{'Moved':true}");
		region_run(&r, 2000);
		CHECK(ms > DELETION_STILL_MS || !region_reports(&r, ALARM));
	}
	CHECK(region_reports(&r, "has made no progress"));
	region_stop(&r);
}

TEST(a_table_of_the_same_name_gets_a_final_backup_of_its_own)
{
	struct region r;

	begin_dropped(&r);
	tell(&r, "job-abandon", "{}");
	CHECK(is_gone(&r));
	tell(&r, "create", TABLE_WITH("'BillingMode':'PAY_PER_REQUEST','Recovery':{'Enabled':true},'" DELETION_SETTLED "':2"));
	CHECK_STR(region_shows(&r, DELETION_SETTLED), "");
	CHECK_INT(drop(&r), RESULT_OK);
	close_groups(&r);
	CHECK(is_deleting(&r) && is_offered(&r));
	region_stop(&r);
}

TEST(a_removed_replica_leaves_after_the_final_backup_that_its_relay_asks_for)
{
	struct region r[2], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	tell(b, "update", RECOVERY);
	CHECK_INT(region_edit(&r[0], MSG_GLOBAL_DELETE, "b", "{}"), RESULT_OK);
	region_tell(&r[0], b);
	CHECK_INT(region_edit(b, MSG_GLOBAL_RETIRE, "", "{}"), RESULT_NOT_SUPPORTED);
	raise_level(b);
	close_groups(b);
	CHECK(!is_offered(b));
	CHECK(region_edit(b, MSG_GLOBAL_RETIRE, "", "{}") == RESULT_IN_USE && region_said(b, "its final backup"));
	CHECK(is_offered(b));
	tell(b, "job-begin", FINAL);
	region_restart(b);
	CHECK_INT(region_edit(b, MSG_GLOBAL_RETIRE, "", "{}"), RESULT_IN_USE);
	tell(b, "job-end", MADE);
	CHECK(region_edit(b, MSG_GLOBAL_RETIRE, "", "{}") == RESULT_OK && region_table(b) == NULL);
	regions_stop(r, 2);
}

TEST(a_dropped_replica_needs_a_final_backup_from_the_format_level_on)
{
	struct region r[2], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	tell(b, "update", RECOVERY);
	CHECK_INT(drop(b), RESULT_OK);
	close_groups(b);
	CHECK(!is_offered(b));
	raise_level(b);
	CHECK(is_offered(b));
	CHECK_INT(region_edit(b, MSG_GLOBAL_LEFT, "", "{}"), RESULT_IN_USE);
	tell(b, "job-abandon", "{}");
	CHECK(region_edit(b, MSG_GLOBAL_LEFT, "", "{}") == RESULT_OK && region_table(b) == NULL);
	regions_stop(r, 2);
}

CHECK_MAIN(X(a_table_with_recovery_stays_until_its_final_backup_is_made_whichever_autoadmin_is_active)
           X(no_backup_is_final_that_began_while_a_partition_accepted_writes)
           X(a_job_keeps_a_dropped_table_and_a_failover_does_not_repeat_the_final_backup)
           X(a_table_without_recovery_waits_only_for_its_jobs)
           X(a_table_that_is_deleting_cannot_be_changed_or_created_and_is_still_archived)
           X(protection_prevents_the_deletion_and_so_its_backup)
           X(a_failed_final_backup_is_reported_and_offered_again_until_it_is_abandoned)
           X(a_deletion_without_an_agent_or_without_progress_is_reported)
           X(a_table_of_the_same_name_gets_a_final_backup_of_its_own)
           X(a_removed_replica_leaves_after_the_final_backup_that_its_relay_asks_for)
           X(a_dropped_replica_needs_a_final_backup_from_the_format_level_on))
