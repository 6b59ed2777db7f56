/* op_recovery: continuous backups of a table, between a client, autoadmin and ddb-archive.  Covers cmd/ddb-router/op/backup/op_recovery.c. */
#include "t/unit/ddb-router/op/table/op_table_admin.h"

#define TAB "{\"TableName\":\"tab\"}"
#define SPEC(spec) "{\"TableName\":\"tab\",\"PointInTimeRecoverySpecification\":" spec "}"
#define ON SPEC("{\"PointInTimeRecoveryEnabled\":true}")
#define OFF SPEC("{\"PointInTimeRecoveryEnabled\":false}")
#define IS(text) "{\"ContinuousBackupsDescription\":{\"ContinuousBackupsStatus\":\"ENABLED\",\"PointInTimeRecoveryDescription\":{" \
	"\"PointInTimeRecoveryStatus\":" text "}}}"

#define NOW (clock_wall_us() / 1000000)
#define DAY 86400u

static void begin(struct fixture *f)
{
	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
	        "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}");
}

static void enabled(unsigned days, uint64_t since)
{
	char text[128];

	snprintf(text, sizeof text, "{\"Recovery\":{\"Enabled\":true,\"Days\":%u,\"Since\":%llu000}}", days, (unsigned long long)since);
	alter(text);
}

/* DescribeContinuousBackups says so where ddb-archive has these times, microseconds since 1970. */
static void shows(struct fixture *f, uint64_t earliest, uint64_t latest, const char *want)
{
	static char text[128];                           /* ddb-archive goes on saying it */

	snprintf(text, sizeof text, "{\"Earliest\":%llu,\"Latest\":%llu}", (unsigned long long)earliest, (unsigned long long)latest);
	agent_says("window", RESULT_OK, text);
	told(f, "DescribeContinuousBackups", TAB, 200, want, NULL);
}

static void archived_until_now(void)
{
	static char text[128];

	snprintf(text, sizeof text, "{\"Earliest\":1,\"Latest\":%llu000000}", (unsigned long long)NOW + 3600);
	agent_says("window", RESULT_OK, text);
}

TEST(off_at_first_and_off_again)
{
	struct fixture f;

	begin(&f);
	told(&f, "DescribeContinuousBackups", TAB, 200, IS("\"DISABLED\""), NULL);
	told(&f, "UpdateContinuousBackups", OFF, 200, IS("\"DISABLED\""), NULL);
	archived_until_now();
	told(&f, "UpdateContinuousBackups", ON, 200, "\"PointInTimeRecoveryStatus\":\"ENABLED\"", NULL);
	told(&f, "UpdateContinuousBackups", OFF, 200, IS("\"DISABLED\""), NULL);
	told(&f, "DescribeContinuousBackups", TAB, 200, IS("\"DISABLED\""), NULL);
	end(&f);
}

TEST(the_earliest_time_lies_before_a_gap_but_never_in_one)
{
	unsigned long long t = NOW - 1000;
	char periods[256], want[256];
	struct fixture f;

	begin(&f);
	snprintf(periods, sizeof periods, "{\"Earliest\":%llu000000,\"Latest\":%llu000000,\"Earlier\":[{\"From\":%llu000000,\"To\":%llu000000}]}",
	         t + 20, t + 30, t, t + 10);
	agent_says("window", RESULT_OK, periods);
	enabled(35, t - 5);
	snprintf(want, sizeof want, ":%llu,\"LatestRestorableDateTime\":%llu,\"Gaps\":[{\"FromDateTime\":%llu,\"ToDateTime\":%llu}]}", t, t + 30, t + 10, t + 20);
	told(&f, "DescribeContinuousBackups", TAB, 200, want, NULL);
	enabled(35, t + 15);
	snprintf(want, sizeof want, ":%llu,\"LatestRestorableDateTime\":%llu}", t + 20, t + 30);
	told(&f, "DescribeContinuousBackups", TAB, 200, want, NULL);
	end(&f);
}

TEST(no_time_is_announced_while_nothing_is_archived)
{
	struct fixture f;
	struct value v;
	struct num n;
	uint64_t since = 0;

	begin(&f);
	archived_until_now();
	told(&f, "UpdateContinuousBackups", ON, 200, "\"RecoveryPeriodInDays\":35", NULL);
	CHECK(item_get(buf_view(&admin.definition), BYTES_LIT("Recovery"), &v) && v.tag == ITEM_M);
	CHECK(item_get(v.body, BYTES_LIT("Since"), &v) && item_value_num(v, &n) && num_to_u64(&n, &since));
	CHECK(since / 1000 <= NOW && since / 1000 + 60 > NOW);
	enabled(35, 1700000000);
	CHECK(strstr(agent_verb(BYTES_LIT("window"))->body, "\"First\":\"push\"") != NULL);
	agent_says("window", RESULT_OK, "");
	told(&f, "DescribeContinuousBackups", TAB, 200, IS("\"ENABLED\",\"RecoveryPeriodInDays\":35"), NULL);
	CHECK_STR(agent_verb(BYTES_LIT("window"))->name, "tab");
	end(&f);
}

TEST(the_times_are_those_that_are_archived)
{
	struct fixture f;
	uint64_t now = NOW;
	char want[256];

	begin(&f);
	enabled(35, now - 5 * DAY);
	/* The latest is not too late. */
	snprintf(want, sizeof want, "\"EarliestRestorableDateTime\":%llu,\"LatestRestorableDateTime\":%llu.123}", (unsigned long long)now - DAY,
	         (unsigned long long)now - 60);
	shows(&f, (now - DAY) * 1000000 + 1, (now - 60) * 1000000 + 123999, want);
	snprintf(want, sizeof want, "\"EarliestRestorableDateTime\":%llu.250,\"LatestRestorableDateTime\":%llu.500}", (unsigned long long)now - 9,
	         (unsigned long long)now - 9);
	shows(&f, (now - 9) * 1000000 + 250000, (now - 9) * 1000000 + 500000, want);
	end(&f);
}

TEST(nothing_counts_that_was_archived_before_recovery_was_enabled_or_is_too_old)
{
	struct fixture f;
	uint64_t now = NOW;
	char want[256];

	begin(&f);
	enabled(35, now - 100);
	snprintf(want, sizeof want, "\"EarliestRestorableDateTime\":%llu,\"LatestRestorableDateTime\":%llu}", (unsigned long long)now - 100,
	         (unsigned long long)now - 50);
	shows(&f, (now - DAY) * 1000000, (now - 50) * 1000000, want);
	shows(&f, (now - DAY) * 1000000, (now - 101) * 1000000, IS("\"ENABLED\",\"RecoveryPeriodInDays\":35"));
	enabled(2, now - 9 * DAY);
	told(&f, "DescribeContinuousBackups", TAB, 200, "\"RecoveryPeriodInDays\":2,", NULL);
	end(&f);
}

TEST(days_can_be_chosen_and_the_beginning_stays)
{
	uint64_t since = NOW - 100;
	struct fixture f;
	struct value v;
	char want[64];

	begin(&f);
	snprintf(want, sizeof want, "\"EarliestRestorableDateTime\":%llu,", (unsigned long long)since);
	enabled(35, since);
	archived_until_now();
	told(&f, "UpdateContinuousBackups", SPEC("{\"PointInTimeRecoveryEnabled\":true,\"RecoveryPeriodInDays\":7}"), 200,
	     "\"RecoveryPeriodInDays\":7,", want, NULL);
	/* Nothing else changes. */
	CHECK(item_get(buf_view(&admin.definition), BYTES_LIT("KeySchema"), &v) && admin.updates == 1);
	told(&f, "UpdateContinuousBackups", ON, 200, "\"RecoveryPeriodInDays\":35,", want, NULL);
	end(&f);
}

/* Unconfirmed: the service has no such state. */
TEST(without_ddb_archive_recovery_cannot_be_enabled)
{
	static const char text[] = "Backups, restores, exports and imports are unavailable, because ddb-archive does not answer";
	struct fixture f;
	struct http_req req;
	uint64_t start = clock_ms();

	begin(&f);
	cluster.archive.up = false;
	ask(&f, &req, "UpdateContinuousBackups", ON);
	while (req.status == 0 && clock_ms() < start + 60000) {
		serve();
		uv_run(&f.loop, UV_RUN_ONCE);
	}
	CHECK_INT(req.status, 503);
	CHECK(strstr(body_of(&req), "ServiceUnavailable") != NULL && strstr(body_of(&req), text) != NULL);
	CHECK_INT(admin.updates, 0);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	f.r.no_archive = true;
	told(&f, "UpdateContinuousBackups", ON, 400, "ContinuousBackupsUnavailableException", "ddb config set archive", NULL);
	/* It can be disabled, and described without the times. */
	told(&f, "UpdateContinuousBackups", OFF, 200, IS("\"DISABLED\""), NULL);
	cluster.archive.up = true;
	enabled(35, 1700000000);
	agent_says("window", RESULT_UNAVAILABLE, "");
	told(&f, "DescribeContinuousBackups", TAB, 200, IS("\"ENABLED\",\"RecoveryPeriodInDays\":35"), NULL);
	end(&f);
}

TEST(mistakes_are_refused)
{
	struct fixture f;

	begin(&f);
	refused(&f, "UpdateContinuousBackups", SPEC("{\"PointInTimeRecoveryEnabled\":false,\"RecoveryPeriodInDays\":7}"), "ValidationException",
	        "Invalid Request: Cannot specify RecoveryPeriodInDays when disabling point-in-time recovery.");
	refused(&f, "UpdateContinuousBackups", SPEC("{\"RecoveryPeriodInDays\":36}"), "ValidationException",
	        "2 validation errors detected: Value null at 'pointInTimeRecoverySpecification.pointInTimeRecoveryEnabled' failed to satisfy "
	        "constraint: Member must not be null; Value '36' at 'pointInTimeRecoverySpecification.recoveryPeriodInDays' failed to satisfy "
	        "constraint: Member must have value less than or equal to 35");
	refused(&f, "UpdateContinuousBackups", SPEC("{\"PointInTimeRecoveryEnabled\":true,\"RecoveryPeriodInDays\":0}"), "ValidationException",
	        "1 validation error detected: Value '0' at 'pointInTimeRecoverySpecification.recoveryPeriodInDays' failed to satisfy constraint: "
	        "Member must have value greater than or equal to 1");
	refused(&f, "UpdateContinuousBackups", TAB, "ValidationException", "1 validation error detected: Value null at "
	        "'pointInTimeRecoverySpecification' failed to satisfy constraint: Member must not be null");
	told(&f, "UpdateContinuousBackups", SPEC("{\"RecoveryPeriodInDays\":\"7\"}"), 400, "STRING_VALUE cannot be converted to Integer", NULL);
	refused(&f, "DescribeContinuousBackups", "{\"TableName\":\"none\"}", "TableNotFoundException", "Table not found: none");
	refused(&f, "UpdateContinuousBackups", "{\"TableName\":\"none\",\"PointInTimeRecoverySpecification\":{\"PointInTimeRecoveryEnabled\":true}}",
	        "TableNotFoundException", "Table not found: none");
	CHECK_INT(admin.updates, 0);
	end(&f);
}

TEST(unconfirmed_a_table_that_is_being_created_has_no_backups_yet)
{
	struct fixture f;

	begin(&f);
	alter("{\"TableStatus\":\"CREATING\"}");
	refused(&f, "UpdateContinuousBackups", ON, "ContinuousBackupsUnavailableException",
	        "Backups are being enabled for the table: tab. Please retry later");
	end(&f);
}

static void told_despite_death(struct fixture *f, const char *verb, const char *op, const char *body, const char *want)
{
	struct http_req req;

	agent_verb(bytes_str(verb))->dies = true;
	ask(f, &req, op, body);
	for (serve(); req.answers == 0; serve())
		uv_run(&f->loop, UV_RUN_ONCE);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), want) != NULL);
	done(&req);
	uv_run(&f->loop, UV_RUN_NOWAIT);
}

TEST(a_question_is_repeated_if_the_agent_dies_before_it_answers)
{
	struct fixture f;

	begin(&f);
	enabled(35, NOW - 100);
	archived_until_now();
	told_despite_death(&f, "window", "DescribeContinuousBackups", TAB, "EarliestRestorableDateTime");
	agent_says("backup-list", RESULT_OK, "");
	told_despite_death(&f, "backup-list", "ListBackups", "{}", "BackupSummaries");
	end(&f);
}

CHECK_MAIN(X(off_at_first_and_off_again) X(no_time_is_announced_while_nothing_is_archived)
           X(the_times_are_those_that_are_archived) X(nothing_counts_that_was_archived_before_recovery_was_enabled_or_is_too_old)
           X(days_can_be_chosen_and_the_beginning_stays) X(without_ddb_archive_recovery_cannot_be_enabled) X(mistakes_are_refused)
           X(unconfirmed_a_table_that_is_being_created_has_no_backups_yet)
           X(a_question_is_repeated_if_the_agent_dies_before_it_answers)
	X(the_earliest_time_lies_before_a_gap_but_never_in_one))
