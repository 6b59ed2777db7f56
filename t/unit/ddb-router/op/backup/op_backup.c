/* op_backup: backups, between a client, autoadmin and ddb-archive.  Covers cmd/ddb-router/op/backup/op_backup.c. */
#include "t/unit/ddb-router/op/table/op_table_admin.h"

#define ID "arn:aws:dynamodb:us-east-1:000000000000:table/tab/backup/01700000000123-0a0b0c0d"
#define BACKUP_OF(type, status) "{\"BackupArn\":\"" ID "\",\"BackupName\":\"first\",\"Status\":\"" status "\",\"Type\":\"" type "\"," \
	"\"Created\":1700000000123,\"Items\":3,\"Bytes\":45,\"Table\":7,\"TableName\":\"tab\"}"
#define DETAILS(status) "\"BackupArn\":\"" ID "\",\"BackupName\":\"first\",\"BackupSizeBytes\":45,\"BackupStatus\":\"" status "\"," \
	"\"BackupType\":\"USER\",\"BackupCreationDateTime\":1700000000.123"
#define ONE "{\"BackupArn\":\"" ID "\"}"
#define NEW "{\"TableName\":\"tab\",\"BackupName\":\"first\"}"

static void begin(struct fixture *f)
{
	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"},"
	        "{\"AttributeName\":\"sk\",\"AttributeType\":\"S\"}],"
	        "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],"
	        "\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":6},"
	        "\"LocalSecondaryIndexes\":[{\"IndexName\":\"loc\",\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},"
	        "{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],\"Projection\":{\"ProjectionType\":\"ALL\"}}],"
	        "\"GlobalSecondaryIndexes\":[{\"IndexName\":\"glo\",\"KeySchema\":[{\"AttributeName\":\"sk\",\"KeyType\":\"HASH\"}],"
	        "\"Projection\":{\"ProjectionType\":\"KEYS_ONLY\"},\"ProvisionedThroughput\":{\"ReadCapacityUnits\":1,\"WriteCapacityUnits\":2}}],"
	        "\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"KEYS_ONLY\"},\"SSESpecification\":{\"Enabled\":true}}");
	alter("{\"TableId\":\"0-1\",\"CreationDateTime\":1600000000,\"TimeToLive\":{\"AttributeName\":\"t\",\"Enabled\":true,\"Changed\":1}}");
}

/* The backup of that name, with the definition that the table has now; text is plain JSON. */
static void backup_is(const char *verb, const char *text)
{
	agent_says(verb, RESULT_OK, text)->definition = buf_view(&admin.definition);
}

TEST(a_backup_is_made_of_the_present_definition)
{
	struct agent_verb *a;
	struct fixture f;
	char now[sizeof a->defined];

	begin(&f);
	a = agent_says("backup-create", RESULT_OK, BACKUP_OF("USER", "CREATING"));
	told(&f, "CreateBackup", NEW, 200, "{\"BackupDetails\":{" DETAILS("CREATING") "}}", NULL);
	CHECK_STR(a->name, "tab");
	CHECK_STR(a->body, "{\"BackupName\":\"first\"}");
	agent_print(buf_view(&admin.definition), now, sizeof now);
	CHECK_STR(a->defined, now);
	end(&f);
}

TEST(a_backup_is_described_with_its_table)
{
	struct fixture f;

	begin(&f);
	backup_is("backup-get", BACKUP_OF("USER", "AVAILABLE"));
	told(&f, "DescribeBackup", ONE, 200, "{\"BackupDescription\":{\"BackupDetails\":{" DETAILS("AVAILABLE") "},",
	     "\"SourceTableDetails\":{\"TableName\":\"tab\",\"TableId\":\"0-1\",\"TableArn\":\"" ARN "\",\"TableSizeBytes\":45,\"ItemCount\":3,"
	     "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"},{\"AttributeName\":\"sk\",\"KeyType\":\"RANGE\"}],"
	     "\"TableCreationDateTime\":1600000000,\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":6},"
	     "\"BillingMode\":\"PROVISIONED\"}",
	     "\"SourceTableFeatureDetails\":{\"LocalSecondaryIndexes\":[{\"IndexName\":\"loc\",",
	     "\"GlobalSecondaryIndexes\":[{\"IndexName\":\"glo\",\"KeySchema\":[{\"AttributeName\":\"sk\",\"KeyType\":\"HASH\"}],"
	     "\"Projection\":{\"ProjectionType\":\"KEYS_ONLY\"},\"ProvisionedThroughput\":{\"ReadCapacityUnits\":1,\"WriteCapacityUnits\":2}}]",
	     "\"StreamDescription\":{\"StreamEnabled\":true,\"StreamViewType\":\"KEYS_ONLY\"}", "\"SSEDescription\":{\"KMSMasterKeyArn\":",
	     "\"TimeToLiveDescription\":{\"TimeToLiveStatus\":\"ENABLED\",\"AttributeName\":\"t\"}", NULL);
	CHECK_STR(agent_verb(BYTES_LIT("backup-get"))->name, ID);
	end(&f);
}

TEST(a_backup_of_a_deleted_table_expires)
{
	struct fixture f;

	begin(&f);
	backup_is("backup-get", BACKUP_OF("SYSTEM", "AVAILABLE"));
	told(&f, "DescribeBackup", ONE, 200, "\"BackupType\":\"SYSTEM\"", "\"BackupExpiryDateTime\":1703024000.123", NULL);
	end(&f);
}

TEST(a_deleted_backup_is_described_once_more)
{
	struct fixture f;

	begin(&f);
	backup_is("backup-delete", BACKUP_OF("USER", "DELETED"));
	told(&f, "DeleteBackup", ONE, 200, "{\"BackupDescription\":{\"BackupDetails\":{" DETAILS("DELETED") "},", "\"SourceTableDetails\":{", NULL);
	CHECK_STR(agent_verb(BYTES_LIT("backup-delete"))->name, ID);
	end(&f);
}

TEST(a_backup_stays_while_nobody_says_whether_it_is_in_use)
{
	struct fixture f;

	begin(&f);
	backup_is("backup-delete", BACKUP_OF("USER", "DELETED"));
	admin.away = true;
	told(&f, "DeleteBackup", ONE, 503, NULL);
	CHECK_INT(agent_verb(BYTES_LIT("backup-delete"))->asked, 0);
	admin.away = false;
	end(&f);
}

TEST(backups_are_listed_page_by_page)
{
	struct agent_verb *a;
	struct fixture f;

	begin(&f);
	a = agent_says("backup-list", RESULT_OK, "");
	told(&f, "ListBackups", "{}", 200, "{\"BackupSummaries\":[]}", NULL);
	CHECK_STR(a->body, "{\"Type\":\"USER\"}");
	CHECK_STR(a->name, "");
	CHECK_INT(a->limit, 100);
	a = agent_says("backup-list", RESULT_OK, BACKUP_OF("USER", "AVAILABLE") "\n" BACKUP_OF("USER", "AVAILABLE"));
	a->more = true;
	told(&f, "ListBackups", "{\"TableName\":\"" ARN "\",\"Limit\":2,\"BackupType\":\"ALL\",\"TimeRangeLowerBound\":1700000000.0001,"
	     "\"TimeRangeUpperBound\":1.7000000005E9,\"ExclusiveStartBackupArn\":\"" ID "\"}", 200,
	     "{\"BackupSummaries\":[{\"TableName\":\"tab\",\"TableArn\":\"" ARN "\"," DETAILS("AVAILABLE") "},{",
	     "}],\"LastEvaluatedBackupArn\":\"" ID "\"}", NULL);
	CHECK_STR(a->body, "{\"From\":1700000000001,\"TableName\":\"tab\",\"Type\":\"ALL\",\"Until\":1700000000500}");
	CHECK_STR(a->name, ID);
	CHECK_INT(a->limit, 2);
	end(&f);
}

TEST(refusals_of_ddb_archive_are_passed_on)
{
	struct fixture f;

	begin(&f);
	agent_says("backup-get", RESULT_NO_BACKUP, "Backup not found: " ID);
	agent_says("backup-delete", RESULT_BACKUP_IN_USE, "Backup is being used to restore table: " ID);
	refused(&f, "DescribeBackup", ONE, "BackupNotFoundException", "Backup not found: " ID);
	refused(&f, "DeleteBackup", ONE, "BackupInUseException", "Backup is being used to restore table: " ID);
	end(&f);
}

TEST(there_must_be_a_table)
{
	struct fixture f;

	begin(&f);
	refused(&f, "CreateBackup", "{\"TableName\":\"none\",\"BackupName\":\"first\"}", "TableNotFoundException", "Table not found: none");
	alter("{\"TableStatus\":\"CREATING\"}");
	refused(&f, "CreateBackup", NEW, "TableNotFoundException", "Table not found: tab");
	end(&f);
}

TEST(mistakes_are_refused)
{
	struct fixture f;

	begin(&f);
	refused(&f, "CreateBackup", "{\"TableName\":\"tab\"}", "ValidationException", "1 validation error detected: Value null at 'backupName' "
	        "failed to satisfy constraint: Member must not be null");
	refused(&f, "CreateBackup", "{\"BackupName\":\"first\"}", "ValidationException",
	        "The parameter 'TableName' is required but was not present in the request");
	refused(&f, "CreateBackup", "{\"TableName\":\"tab\",\"BackupName\":\"a$\"}", "ValidationException", "2 validation errors detected: "
	        "Value 'a$' at 'backupName' failed to satisfy constraint: Member must have length greater than or equal to 3; "
	        "Value 'a$' at 'backupName' failed to satisfy constraint: Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+");
	refused(&f, "DescribeBackup", "{\"BackupArn\":\"first\"}", "ValidationException", "1 validation error detected: Value 'first' at "
	        "'backupArn' failed to satisfy constraint: Member must have length greater than or equal to 37");
	told(&f, "DescribeBackup", "{\"BackupArn\":\"" ARN "\"}", 400, "ValidationException", "Invalid Backup ARN", NULL);
	refused(&f, "ListBackups", "{\"TimeRangeLowerBound\":2000,\"TimeRangeUpperBound\":1000}", "ValidationException",
	        "TimeRangeLowerBound must not be later than TimeRangeUpperBound");
	refused(&f, "DeleteBackup", "{}", "ValidationException", "1 validation error detected: Value null at 'backupArn' failed to satisfy "
	        "constraint: Member must not be null");
	refused(&f, "ListBackups", "{\"Limit\":0}", "ValidationException", "1 validation error detected: Value '0' at 'limit' failed to satisfy "
	        "constraint: Member must have value greater than or equal to 1");
	refused(&f, "ListBackups", "{\"Limit\":101}", "ValidationException", "1 validation error detected: Value '101' at 'limit' failed to "
	        "satisfy constraint: Member must have value less than or equal to 100");
	refused(&f, "ListBackups", "{\"TableName\":\"a\"}", "ValidationException", "1 validation error detected: Value 'a' at 'tableName' failed "
	        "to satisfy constraint: Member must have length greater than or equal to 3");
	end(&f);
}

/* The order of the words, and what is said of a time that is no number. */
TEST(unconfirmed_mistakes_are_refused)
{
	struct fixture f;

	begin(&f);
	refused(&f, "ListBackups", "{\"BackupType\":\"MINE\"}", "ValidationException", "1 validation error detected: Value 'MINE' at 'backupType' "
	        "failed to satisfy constraint: Member must satisfy enum value set: [USER, SYSTEM, AWS_BACKUP, ALL]");
	told(&f, "ListBackups", "{\"TimeRangeLowerBound\":\"today\"}", 400, "STRING_VALUE cannot be converted to Date", NULL);
	end(&f);
}

CHECK_MAIN(X(a_backup_stays_while_nobody_says_whether_it_is_in_use)
           X(a_backup_is_made_of_the_present_definition) X(a_backup_is_described_with_its_table) X(a_backup_of_a_deleted_table_expires)
           X(a_deleted_backup_is_described_once_more) X(backups_are_listed_page_by_page) X(refusals_of_ddb_archive_are_passed_on)
           X(there_must_be_a_table) X(mistakes_are_refused) X(unconfirmed_mistakes_are_refused))
