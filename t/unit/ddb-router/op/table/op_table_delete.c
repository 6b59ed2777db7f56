/* op_table_delete: DeleteTable, and the backup that a table with recovery leaves.  Covers cmd/ddb-router/op/table/op_table_delete.c. */
#include <limits.h>

#include "op_table_admin.h"
#include "proto/format_level.h"

#define TAB "{\"TableName\":\"tab\"}"
#define ID ARN "/backup/01700000000123-0a0b0c0d"
#define BACKUP(status) "{\"BackupArn\":\"" ID "\",\"BackupName\":\"tab$DeletedTableBackup\",\"Status\":\"" status "\",\"Type\":\"SYSTEM\"}"

static void begin(struct fixture *f, bool recovery)
{
	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
	        "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}");
	cluster.file.level = FORMAT_LEVEL_DELETING - 1;
	if (recovery)
		alter("{\"Recovery\":{\"Enabled\":true,\"Days\":35,\"Since\":1}}");
	agent_says("backup-pending", RESULT_OK, "");
	agent_says("backup-create", RESULT_OK, BACKUP("CREATING"));
	agent_says("backup-get", RESULT_OK, BACKUP("CREATING"));
	agent_says("backup-delete", RESULT_OK, BACKUP("DELETED"));
}

static struct agent_verb *asked(const char *verb)
{
	return agent_verb(bytes_str(verb));
}

/* Until the request is answered, or ddb-archive was asked so often whether the backup is complete. */
static void wait_for(struct fixture *f, struct http_req *req, unsigned looks)
{
	while (req->status == 0 && asked("backup-get")->asked < looks) {
		serve();
		uv_run(&f->loop, UV_RUN_ONCE);
	}
	serve();
}

TEST(a_table_without_recovery_just_goes)
{
	struct fixture f;

	begin(&f, false);
	told(&f, "DeleteTable", TAB, 200, "{\"TableDescription\":{\"TableName\":\"tab\",\"TableStatus\":\"DELETING\"", NULL);
	refused(&f, "DeleteTable", "{\"TableName\":\"none\"}", "ResourceNotFoundException", "Requested resource not found: Table: x not found");
	CHECK_INT(asked("backup-create")->asked, 0);
	end(&f);
}

TEST(a_table_is_in_the_cache_from_its_creation_to_its_deletion)
{
	struct fixture f;

	begin(&f, false);
	CHECK(route_cached(&f.r, BYTES_LIT("tab")) != NULL);
	told(&f, "DeleteTable", TAB, 200, NULL);
	CHECK(route_cached(&f.r, BYTES_LIT("tab")) == NULL);
	end(&f);
}

TEST(the_final_backup_waits_for_the_jobs_that_the_catalogue_has)
{
	struct fixture f;
	struct http_req req;

	begin(&f, true);
	agent_says("backup-get", RESULT_OK, BACKUP("AVAILABLE"));
	admin.held = true;
	ask(&f, &req, "DeleteTable", TAB);
	while (admin.describes < 3) {
		serve();
		uv_run(&f.loop, UV_RUN_ONCE);
	}
	CHECK(req.status == 0 && asked("backup-create")->asked == 0);
	admin.held = false;
	wait_for(&f, &req, UINT_MAX);
	CHECK(req.status == 200 && asked("backup-pending")->asked == 0);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	end(&f);
}

TEST(beside_an_earlier_version_the_agent_must_say_that_no_backup_is_pending)
{
	struct fixture f;
	struct http_req req;

	begin(&f, false);
	cluster.archive.version = 9;
	agent_says("backup-pending", RESULT_UNAVAILABLE, "");
	told(&f, "DeleteTable", TAB, 503, NULL);
	agent_says("backup-pending", RESULT_BACKUP_IN_USE, "");
	ask(&f, &req, "DeleteTable", TAB);
	while (asked("backup-pending")->asked < 3) {
		serve();
		uv_run(&f.loop, UV_RUN_ONCE);
	}
	CHECK_INT(req.status, 0);
	CHECK_STR(asked("backup-pending")->name, "tab");
	agent_says("backup-pending", RESULT_NO_BACKUP, "");      /* as an earlier version answers */
	wait_for(&f, &req, UINT_MAX);
	CHECK_INT(req.status, 200);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	end(&f);
}

TEST(a_table_with_recovery_goes_when_its_backup_is_complete)
{
	struct fixture f;
	struct http_req req;

	begin(&f, true);
	ask(&f, &req, "DeleteTable", TAB);
	wait_for(&f, &req, 2);
	CHECK_INT(req.status, 0);
	CHECK_STR(asked("backup-create")->body, "{\"BackupName\":\"tab$DeletedTableBackup\",\"Type\":\"SYSTEM\"}");
	CHECK(strstr(asked("backup-create")->defined, "\"TableName\":\"tab\"") != NULL);
	CHECK_STR(asked("backup-get")->name, ID);
	agent_says("backup-get", RESULT_OK, BACKUP("AVAILABLE"));
	wait_for(&f, &req, UINT_MAX);
	CHECK_INT(req.status, 200);
	CHECK(strstr(body_of(&req), "\"TableStatus\":\"DELETING\"") != NULL);
	CHECK_INT(asked("backup-delete")->asked, 0);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	end(&f);
}

TEST(a_table_that_cannot_be_deleted_leaves_no_backup)
{
	struct fixture f;

	begin(&f, true);
	alter("{\"DeletionProtectionEnabled\":true}");
	told(&f, "DeleteTable", TAB, 200, NULL);         /* autoadmin would refuse; this one does not */
	alter("{\"DeletionProtectionEnabled\":false,\"TableStatus\":\"UPDATING\"}");
	told(&f, "DeleteTable", TAB, 200, NULL);
	CHECK_INT(asked("backup-create")->asked, 0);
	end(&f);
}

/* Unconfirmed: the service has no such state. */
TEST(a_backup_that_takes_too_long_is_given_up_and_the_table_stays)
{
	struct fixture f;
	struct http_req req;

	begin(&f, true);
	ask(&f, &req, "DeleteTable", TAB);
	wait_for(&f, &req, UINT_MAX);
	CHECK_INT(req.status, 503);
	CHECK(strstr(body_of(&req), "The table has point-in-time recovery, and its last changes are not archived yet. Please retry") != NULL);
	CHECK_STR(asked("backup-delete")->name, ID);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	end(&f);
}

/* This autoadmin never removes the table. */
TEST(from_the_format_level_on_the_response_does_not_depend_on_the_archive)
{
	struct fixture f;
	struct http_req req;

	begin(&f, true);
	cluster.file.level = FORMAT_LEVEL_DELETING;
	agent_says("backup-wake", RESULT_UNAVAILABLE, "");
	agent_says("table-deleted", RESULT_UNAVAILABLE, "");
	ask(&f, &req, "DeleteTable", TAB);
	wait_for(&f, &req, UINT_MAX);
	CHECK(req.status == 200 && strstr(body_of(&req), "\"TableStatus\":\"DELETING\"") != NULL);
	CHECK(asked("backup-wake")->asked == 1 && asked("backup-create")->asked == 0);
	CHECK_STR(asked("table-deleted")->name, "tab");
	CHECK(route_cached(&f.r, BYTES_LIT("tab")) == NULL);
	done(&req);
	uv_run(&f.loop, UV_RUN_NOWAIT);
	end(&f);
}

CHECK_MAIN(X(from_the_format_level_on_the_response_does_not_depend_on_the_archive)
           X(a_table_is_in_the_cache_from_its_creation_to_its_deletion)
           X(the_final_backup_waits_for_the_jobs_that_the_catalogue_has)
           X(beside_an_earlier_version_the_agent_must_say_that_no_backup_is_pending)
           X(a_table_without_recovery_just_goes) X(a_table_with_recovery_goes_when_its_backup_is_complete)
           X(a_table_that_cannot_be_deleted_leaves_no_backup) X(a_backup_that_takes_too_long_is_given_up_and_the_table_stays))
