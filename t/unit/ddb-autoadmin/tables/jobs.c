/* cmd/ddb-autoadmin/tables/jobs.c and journal.c: what the catalogue knows of backups and exports. */
#include <inttypes.h>

#include "cmd/ddb-autoadmin/catalogue/attrs.h"
#include "cmd/ddb-autoadmin/tables/jobs.h"
#include "cmd/ddb-autoadmin/tables/journal.h"
#include "ddb-autoadmin/fake_region.h"

#define FIRST "{'Job':'backup/1','Holds':true}"
#define SECOND "{'Job':'backup/2','Holds':true}"
#define ALARM "'kind':'backup'"

static void tell(struct region *r, const char *verb, const char *json)
{
	CHECK_INT(region_ask_json(r, verb, json), RESULT_OK);
}

static enum result drop(struct region *r)
{
	return region_ask(r, "delete", BYTES_NONE);
}

TEST(a_table_stays_until_its_last_job_has_ended_whichever_autoadmin_is_active)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	tell(&r, "job-begin", FIRST);
	tell(&r, "job-begin", "{'Job':'export/1','Holds':true}");
	tell(&r, "job-begin", "{'Job':'backup/final'}");
	region_restart(&r);
	CHECK(drop(&r) == RESULT_IN_USE && region_said(&r, "Table is being"));
	tell(&r, "job-end", FIRST);
	CHECK(drop(&r) == RESULT_IN_USE && region_said(&r, "Table is being exported: notes"));
	tell(&r, "job-end", "{'Job':'export/1'}");
	CHECK_INT(drop(&r), RESULT_OK);
	CHECK_INT(region_ask_json(&r, "job-begin", SECOND), RESULT_NO_TABLE);
	region_stop(&r);
}

TEST(silence_ends_no_job_but_an_operator_does)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	for (unsigned i = 0; i < 2 * CATALOGUE_OPS_MAX; i++) {
		char *job = mem_fmt("{'Job':'backup/%u','Holds':true}", i);

		tell(&r, "job-begin", job);
		free(job);
	}
	region_run(&r, 2 * JOBS_ORPHANED_MS);
	CHECK_INT(drop(&r), RESULT_IN_USE);
	CHECK(region_reports(&r, "no process works on backup/"));
	tell(&r, "job-abandon", "{}");
	CHECK_INT(load_u64(r.h.body.p), 2 * CATALOGUE_OPS_MAX);
	CHECK(!region_reports(&r, ALARM));
	CHECK_INT(drop(&r), RESULT_OK);
	region_stop(&r);
}

static bool is_offered(struct region *r, struct bytes attended)
{
	CHECK_INT(region_ask(r, "job-poll", attended), RESULT_OK);
	return r->h.body.n > 0;
}

TEST(one_agent_gets_a_job_that_nobody_attends)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	tell(&r, "job-begin", FIRST);
	region_run(&r, JOBS_UNATTENDED_MS);
	CHECK(!is_offered(&r, BYTES_LIT("\010backup/1")));
	region_run(&r, JOBS_UNATTENDED_MS);
	tell(&r, "job-progress", FIRST);
	CHECK(!is_offered(&r, BYTES_NONE));
	region_run(&r, JOBS_UNATTENDED_MS);
	CHECK(is_offered(&r, BYTES_NONE));
	CHECK(!is_offered(&r, BYTES_NONE));
	region_stop(&r);
}

static uint64_t activity_after_other_work(struct region *r)
{
	tell(r, "job-progress", "{'Moved':true}");
	tell(r, "job-describe", FIRST);
	return attr_number(buf_view(&r->h.body), "Activity");
}

TEST(other_work_counts_as_progress_only_while_a_job_waits)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	tell(&r, "job-begin", FIRST);
	CHECK_INT(activity_after_other_work(&r), 1);
	tell(&r, "job-progress", FIRST);
	CHECK_INT(activity_after_other_work(&r), 1);
	tell(&r, "job-progress", "{'Job':'backup/1','Waits':true}");
	CHECK_INT(activity_after_other_work(&r), 3);
	region_stop(&r);
}

static enum result claim(struct region *r, const char *host, uint64_t renewed)
{
	char json[80];

	snprintf(json, sizeof json, "{'Host':'%s','Table':%" PRIu64 "}", host, renewed);
	return region_ask_json(r, "job-claim", json);
}

TEST(one_host_fills_a_table_until_it_is_silent)
{
	struct region r;
	uint64_t id;

	regions_start(&r, 1, TABLE_WITH("'BillingMode':'PAY_PER_REQUEST','Restore':{'Table':1}"));
	id = region_table(&r)->t.id;
	CHECK_INT(claim(&r, "a", 0), RESULT_OK);
	region_restart(&r);
	CHECK_INT(claim(&r, "b", 0), RESULT_CONFLICT);
	region_run(&r, JOBS_UNATTENDED_MS);
	CHECK(jobs_offer_fill(r.h.a, region_table(&r), BYTES_LIT("a")));
	CHECK(!jobs_offer_fill(r.h.a, region_table(&r), BYTES_LIT("b")));
	region_run(&r, JOBS_UNATTENDED_MS);
	CHECK(jobs_offer_fill(r.h.a, region_table(&r), BYTES_LIT("b")));
	CHECK_INT(claim(&r, "b", 0), RESULT_OK);
	region_run(&r, 2 * JOBS_ORPHANED_MS);
	CHECK(!region_reports(&r, ALARM) && !is_offered(&r, BYTES_NONE));
	CHECK_INT(claim(&r, "a", id), RESULT_CONFLICT);
	CHECK_INT(claim(&r, "b", id), RESULT_OK);
	CHECK_INT(claim(&r, "b", id + 1), RESULT_NO_TABLE);
	tell(&r, "update", "{'Restore':null}");
	CHECK_INT(claim(&r, "b", id), RESULT_IN_USE);
	region_stop(&r);
}

TEST(a_replica_stays_for_its_backup)
{
	struct region r[2], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	tell(b, "job-begin", FIRST);
	CHECK_INT(drop(b), RESULT_OK);
	CHECK_INT(region_edit(b, MSG_GLOBAL_LOST, "a", "{}"), RESULT_IN_USE);
	tell(b, "job-end", FIRST);
	CHECK_INT(region_edit(b, MSG_GLOBAL_LOST, "a", "{}"), RESULT_OK);
	CHECK(region_table(b) == NULL);
	regions_stop(r, 2);
}

static void fail_first(struct region *r)
{
	CHECK(!region_reports(r, ALARM));
	tell(r, "job-begin", FIRST);
	tell(r, "job-end", "{'Job':'backup/1','Failure':'no space'}");
	CHECK(region_reports(r, ALARM));
}

TEST(a_failure_is_a_trouble_until_a_backup_is_made_or_it_is_deleted_or_acknowledged)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	fail_first(&r);
	CHECK(region_recorded(&r, "table notes: backup/1 has failed: no space"));
	region_restart(&r);
	tell(&r, "job-begin", SECOND);
	tell(&r, "job-end", SECOND);
	CHECK(region_reports(&r, "table notes: no space"));
	tell(&r, "job-begin", SECOND);
	tell(&r, "job-end", "{'Job':'backup/2','Made':true}");
	fail_first(&r);
	tell(&r, "job-end", FIRST);
	fail_first(&r);
	CHECK_INT(drop(&r), RESULT_OK);
	tell(&r, "job-acknowledge", "{}");
	CHECK(!region_reports(&r, ALARM));
	region_stop(&r);
}

TEST(nonsense_is_refused)
{
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	CHECK_INT(region_ask(&r, "job-begin", BYTES_LIT("\377")), RESULT_INVALID);
	CHECK_INT(region_ask_json(&r, "job-begin", "{'Job':7}"), RESULT_INVALID);
	CHECK_INT(region_ask_json(&r, "job-begin", "{'Job':'backup/1','Table':99}"), RESULT_NO_TABLE);
	CHECK_INT(claim(&r, "", 0), RESULT_INVALID);
	CHECK(!is_offered(&r, BYTES_LIT("\377")));
	region_stop(&r);
}

/* The response must name no record, so that the agent reads all. */
static uint64_t journal_serial(struct region *r)
{
	tell(r, "journal", "{}");
	CHECK_INT(r->h.body.n, 16);
	return load_u64(r->h.body.p + 8);
}

TEST(the_journal_has_a_new_serial_number_for_each_change_and_epoch)
{
	uint64_t first, second;
	struct region r;

	regions_start(&r, 1, ON_DEMAND);
	first = journal_serial(&r);
	CHECK_INT(journal_serial(&r), first);
	tell(&r, "journal-add", "{}");
	second = journal_serial(&r);
	CHECK(second > first);
	CHECK_INT(second >> 32, load_u64(r.h.body.p)); /* the epoch */
	region_stop(&r);
}

CHECK_MAIN(X(a_table_stays_until_its_last_job_has_ended_whichever_autoadmin_is_active) X(
	silence_ends_no_job_but_an_operator_does) X(one_agent_gets_a_job_that_nobody_attends)
                   X(other_work_counts_as_progress_only_while_a_job_waits) X(one_host_fills_a_table_until_it_is_silent)
                           X(a_replica_stays_for_its_backup)
                                   X(a_failure_is_a_trouble_until_a_backup_is_made_or_it_is_deleted_or_acknowledged)
                                           X(nonsense_is_refused)
                                                   X(the_journal_has_a_new_serial_number_for_each_change_and_epoch))
