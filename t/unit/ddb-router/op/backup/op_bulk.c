/* op_bulk: states of a table and of ddb-archive that a real cluster leaves too soon for t/7303-bulk-puts.bats. */
#include "t/unit/ddb-router/op/table/op_table_admin.h"

#define KEY "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}]"
#define BULK "arn:aws:dynamodb:us-east-1:000000000000:bulk-operation/01700000000123-0a0b0c0d"
#define START "{\"TableName\":\"tab\",\"OutputS3Configuration\":{\"S3Bucket\":\"out\",\"OutputType\":[\"ERROR\"]}," \
	"\"InputS3Configuration\":{\"S3Bucket\":\"files\",\"S3KeyPrefix\":\"a/\",\"InputFormat\":\"ION\"}}"
#define INDEX(status) "{\"TableStatus\":\"UPDATING\",\"GlobalSecondaryIndexes\":[{\"IndexName\":\"idx\",\"Id\":1,\"Table\":\"#idx\"," KEY \
	",\"Projection\":{\"ProjectionType\":\"ALL\"},\"IndexStatus\":\"" status "\"}]}"

static void begin(struct fixture *f, const char *change)
{
	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}]," KEY
	     ",\"BillingMode\":\"PAY_PER_REQUEST\"}");
	alter(change);
	agent_says("bulk-create", RESULT_OK, "{\"BulkOperationArn\":\"" BULK "\",\"Status\":\"IN_PROGRESS\",\"TableName\":\"tab\"}");
}

TEST(a_table_that_is_busy_is_refused)
{
	static const char *const cases[][2] = {
		{ "{\"TableStatus\":\"CREATING\"}", "is being created" },
		{ "{\"TableStatus\":\"DELETING\"}", "is being deleted" },
		{ "{\"Restore\":{\"Import\":\"1\"}}", "is being restored or imported" },
		{ INDEX("CREATING"), "is creating an index" },
	};
	struct fixture f;

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		begin(&f, cases[i][0]);
		told(&f, "StartBulkPutItems", START, 400, "ResourceInUseException", cases[i][1], NULL);
		end(&f);
	}
}

TEST(another_change_of_the_table_is_no_obstacle_and_the_two_buckets_stay_apart)
{
	struct fixture f;

	begin(&f, INDEX("DELETING"));
	told(&f, "StartBulkPutItems", START, 200, "\"BulkOperationStatus\":\"IN_PROGRESS\"", NULL);
	CHECK(strstr(agent_verb(BYTES_LIT("bulk-create"))->body, "{\"Input\":{\"Bucket\":\"files\",\"Compression\":\"NONE\",\"Format\":\"ION\","
	             "\"Prefix\":\"a/\"},\"MaxUnits\":0,\"Output\":{\"Bucket\":\"out\",\"Types\":[\"ERROR\"]},") != NULL);
	end(&f);
}

TEST(a_cancellation_under_way_and_an_earlier_agent_are_told)
{
	struct fixture f;

	begin(&f, "{\"TableStatus\":\"ACTIVE\"}");
	agent_says("bulk-get", RESULT_OK, "{\"BulkOperationArn\":\"" BULK "\",\"Status\":\"CANCELLING\",\"TableName\":\"tab\"}");
	told(&f, "DescribeBulkOperation", "{\"BulkOperationArn\":\"" BULK "\"}", 200, "\"BulkOperationStatus\":\"CANCELLING\"", NULL);
	agent_says("bulk-create", RESULT_UNKNOWN_VERB, "unknown verb");
	told(&f, "StartBulkPutItems", START, 400, "UnknownOperationException", "an earlier ddb-archive", NULL);
	end(&f);
}

CHECK_MAIN(X(a_table_that_is_busy_is_refused) X(another_change_of_the_table_is_no_obstacle_and_the_two_buckets_stay_apart)
           X(a_cancellation_under_way_and_an_earlier_agent_are_told))
