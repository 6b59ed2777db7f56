/*
 * op_replica: ReplicaUpdates.  This file is autoadmin and the relay.  The peers are eu-west-1 and ap-south-1.
 * Covers op_replica*.c and op_global.c.
 */
#include "op_table_admin.h"

#include "data/global.h"

#define OPV "One or more parameter values were invalid: "
#define UPDATES(list) "{\"TableName\":\"tab\",\"ReplicaUpdates\":[" list "]}"
#define ACTION(name, region) "{\"" name "\":{\"RegionName\":\"" region "\"}}"
#define CREATE_EU UPDATES(ACTION("Create", "eu-west-1"))
#define DELETE_EU UPDATES(ACTION("Delete", "eu-west-1"))
#define CANNOT_CREATE "Cannot create a replica of table tab in region eu-west-1: "

static struct {
	enum result level, change; /* autoadmin's answers to CHECK, and to changes */
	enum result call, told;    /* of the region `failing`: the whole call, and its request */
	const char *failing;
	bool protected, silent; /* the replicas of the peers; the relay */
	struct buf asked;       /* all global_edits: "here:DESCRIBE eu-west-1:CHECK(eu-west-1) " */
	char overrides[1024];   /* the body of the last change, as JSON */
} world;

static void note_edit(struct bytes where, const struct msg_global_edit *m)
{
	static const char *const names[] = { "DESCRIBE", "CHECK", "MERGE", "ADD", "UPDATE", "DELETE", "DETACH" };

	buf_fmt(&world.asked, "%.*s:%s", BYTES_ARG(where), names[m->action]);
	if (m->region.n > 0)
		buf_fmt(&world.asked, "(%.*s)", BYTES_ARG(m->region));
	buf_str(&world.asked, " ");
}

static void autoadmin_answers(struct sent *s, struct bytes body)
{
	struct buf state = { 0 }, out = { 0 };
	struct msg_admin_done done = { .result = RESULT_OK };
	struct msg_global_edit m;

	CHECK(msg_get_global_edit(body, &m, MSG_VERSION));
	note_edit(BYTES_LIT("here"), &m);
	if (m.action == MSG_GLOBAL_CHECK) {
		done.result = (uint16_t)world.level;
	} else if (m.action != MSG_GLOBAL_DESCRIBE) {
		done.result = (uint16_t)world.change;
		done.text = BYTES_LIT("autoadmin says no");
		agent_print(m.body, world.overrides, sizeof world.overrides);
	}
	msg_put_global_state(&state, &(struct msg_global_state){ .definition = buf_view(&admin.definition) }, MSG_VERSION);
	done.body = buf_view(&state);
	msg_put_admin_done(&out, &done, MSG_VERSION);
	buf_fini(&state);
	sent_end(s, NET_ANSWERED, MSG_admin_done, &out);
}

static void relay_answers(struct sent *s)
{
	struct buf definition = { 0 }, state = { 0 }, list = { 0 }, out = { 0 };
	struct msg_global_told told = { .text = BYTES_LIT("its text") };
	struct msg_region_answer answer = { .text = BYTES_LIT("the relay's text") };
	struct msg_region_request request;
	struct msg_region_pass pass;
	struct msg_global_edit m;
	struct bytes part;

	CHECK(s->peer == &cluster.relay);
	if (!msg_get_region_pass(buf_view(&s->body), &pass, MSG_VERSION) || !msg_list_next(&pass.requests, &part) ||
	    !msg_get_region_request(part, &request, MSG_VERSION) || !msg_get_global_edit(request.body, &m, MSG_VERSION))
		abort();
	CHECK(bytes_is(request.name, "tab") && request.type == MSG_global_edit);
	CHECK(m.action != MSG_GLOBAL_CHECK || bytes_eq(m.body, buf_view(&admin.definition)));
	note_edit(pass.to, &m);
	if (bytes_is(pass.to, world.failing)) {
		answer.result = (uint16_t)world.call;
		told.result = (uint16_t)world.told;
	}
	if (m.action == MSG_GLOBAL_DESCRIBE)
		agent_item(bytes_str(world.protected ? "{\"DeletionProtectionEnabled\":true}" : "{}"), BYTES_NONE, &definition);
	msg_put_global_state(&state, &(struct msg_global_state){ .definition = buf_view(&definition) }, MSG_VERSION);
	told.body = buf_view(&state);
	MSG_LIST_PUT(&list, global_told, &told, MSG_VERSION);
	answer.answers = buf_view(&list);
	msg_put_region_answer(&out, &answer, MSG_VERSION);
	buf_fini(&definition);
	buf_fini(&state);
	buf_fini(&list);
	sent_end(s, world.silent ? NET_LOST : NET_ANSWERED, world.silent ? 0 : MSG_region_answer, &out);
}

static bool world_answers(void)
{
	struct sent *s = sent_find(MSG_region_pass);
	struct msg_admin m;

	if (s != NULL) {
		relay_answers(s);
		return true;
	}
	s = sent_find(MSG_admin);
	if (s == NULL || !msg_get_admin(buf_view(&s->body), &m, MSG_VERSION) || !bytes_is(m.verb, "global"))
		return false;
	autoadmin_answers(s, m.body);
	return true;
}

static void begin(struct fixture *f)
{
	static char eu[] = "eu-west-1", ap[] = "ap-south-1";
	static struct cluster_peer peers[] = { { .region = eu }, { .region = ap } };

	make(f, "{\"TableName\":\"tab\",\"AttributeDefinitions\":[{\"AttributeName\":\"pk\",\"AttributeType\":\"S\"}],"
	        "\"KeySchema\":[{\"AttributeName\":\"pk\",\"KeyType\":\"HASH\"}],\"BillingMode\":\"PAY_PER_REQUEST\"}");
	memset(&world, 0, sizeof world);
	world.failing = "eu-west-1";
	admin.others = world_answers;
	cluster.file.peers = peers;
	cluster.file.peers_n = ARRAY_LEN(peers);
}

static void finish(struct fixture *f)
{
	buf_fini(&world.asked);
	end(f);
}

/* The table gets an ACTIVE replica in that region, and what autoadmin shows of it. */
static void replicate_to(const char *region)
{
	char *text = mem_fmt("{\"Global\":{\"Id\":1,\"Region\":\"us-east-1\",\"Members\":{"
	                     "\"us-east-1\":{\"Joined\":1,\"State\":\"ACTIVE\"},\"%s\":{\"Joined\":2,\"State\":\"ACTIVE\"}}},"
	                     "\"GlobalTableVersion\":\"2019.11.21\",\"DisassociationProtectionEnabled\":true,"
	                     "\"Replicas\":[{\"RegionName\":\"%s\",\"ReplicaStatus\":\"ACTIVE\"}]}",
	                     region, region);

	alter(text);
	free(text);
}

static void check_asked(const char *wanted)
{
	buf_u8(&world.asked, 0);
	CHECK_STR((const char *)world.asked.p, wanted);
	buf_clear(&world.asked);
}

static void invalid(struct fixture *f, const char *body, const char *message)
{
	refused(f, "UpdateTable", body, "ValidationException", message);
}

TEST(create_asks_the_new_region_and_all_members_before_it_changes_anything)
{
	struct fixture f;

	begin(&f);
	told(&f, "UpdateTable", CREATE_EU, 200, "\"TableStatus\":\"UPDATING\"", NULL);
	check_asked("here:DESCRIBE eu-west-1:CHECK(eu-west-1) here:ADD(eu-west-1) ");
	CHECK_STR(world.overrides, "{}");
	replicate_to("ap-south-1");
	told(&f, "UpdateTable", UPDATES(ACTION("Create", "eu-west-1") "," ACTION("Create", "eu-west-1")), 200, NULL);
	check_asked("here:DESCRIBE eu-west-1:CHECK(eu-west-1) ap-south-1:DESCRIBE(eu-west-1) here:ADD(eu-west-1) ");
	finish(&f);
}

TEST(the_level_is_checked_before_the_region)
{
	struct fixture f;

	begin(&f);
	world.level = RESULT_NOT_SUPPORTED;
	told(&f, "UpdateTable", UPDATES(ACTION("Create", "mars-1")), 400, "#ValidationException",
	     "Run `ddb upgrade finish` in region us-east-1", NULL);
	world.level = RESULT_OK;
	told(&f, "UpdateTable", UPDATES(ACTION("Create", "mars-1")), 400, "#ValidationException",
	     "Region mars-1 is not supported. The latest version of global tables are only supported in the following regions: "
	     "[us-east-1, eu-west-1, ap-south-1]. `ddb region add", NULL);
	check_asked("here:DESCRIBE here:CHECK here:DESCRIBE here:CHECK ");
	finish(&f);
}

TEST(a_peer_that_fails_is_named_and_nothing_is_added)
{
	static const struct {
		enum result call, told;
		const char *message;
	} cases[] = {
		{ RESULT_UNAVAILABLE, RESULT_OK, CANNOT_CREATE "region eu-west-1 is unreachable (the relay's text)" },
		{ RESULT_ACCESS_DENIED, RESULT_OK, CANNOT_CREATE "region eu-west-1 refuses access (the relay's text)" },
		{ RESULT_INVALID, RESULT_OK, "region eu-west-1 is not at the URL that `ddb region list` shows" },
		{ RESULT_NOT_SUPPORTED, RESULT_OK, "`ddb upgrade finish` has been run there" },
		{ RESULT_OK, RESULT_NOT_SUPPORTED, "`ddb upgrade finish` has been run there" },
		{ RESULT_OK, RESULT_LIMIT, CANNOT_CREATE "region eu-west-1 refuses the table (its text)" },
		{ RESULT_OK, RESULT_COUNT, CANNOT_CREATE "region eu-west-1 is unreachable (its text)" },
		{ RESULT_OK, RESULT_TABLE_EXISTS, "with name: ‘tab’ because one or more replicas already existed as tables." },
	};
	struct fixture f;

	begin(&f);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		world.call = cases[i].call;
		world.told = cases[i].told;
		told(&f, "UpdateTable", CREATE_EU, 400, "#ValidationException", cases[i].message, NULL);
		check_asked("here:DESCRIBE eu-west-1:CHECK(eu-west-1) ");
	}
	world.silent = true;
	invalid(&f, CREATE_EU, CANNOT_CREATE "region eu-west-1 is unreachable (no answer came in time)");
	finish(&f);
}

TEST(a_member_that_is_away_prevents_a_new_replica)
{
	struct fixture f;

	begin(&f);
	replicate_to("ap-south-1");
	world.failing = "ap-south-1";
	world.call = RESULT_UNAVAILABLE;
	invalid(&f, CREATE_EU, CANNOT_CREATE "region ap-south-1 is unreachable (the relay's text). If that region is lost for good, "
	                       "run `ddb replica tab remove ap-south-1 --lost`");
	check_asked("here:DESCRIBE eu-west-1:CHECK(eu-west-1) ap-south-1:DESCRIBE(eu-west-1) ");
	finish(&f);
}

static bool relay_is_asked(void)
{
	return sent_find(MSG_region_pass) != NULL;
}

TEST(a_relay_that_is_starting_is_waited_for)
{
	struct http_req req;
	struct fixture f;

	begin(&f);
	cluster.relay.up = false;
	ask(&f, &req, "UpdateTable", CREATE_EU);
	serve();
	CHECK_INT(req.answers, 0);
	cluster.relay.up = true;
	CHECK(run_until(&f, relay_is_asked));
	serve();
	CHECK_INT(req.status, 200);
	done(&req);
	finish(&f);
}

TEST(overrides_reach_autoadmin_as_the_api_names_them)
{
	struct fixture f;

	begin(&f);
	told(&f, "UpdateTable",
	     UPDATES("{\"Update\":{\"RegionName\":\"eu-west-1\",\"TableClassOverride\":\"STANDARD\",\"OnDemandThroughputOverride\":"
	             "{\"MaxReadRequestUnits\":-1},\"GlobalSecondaryIndexes\":[{\"IndexName\":\"by-x\",\"ProvisionedThroughputOverride\":"
	             "{\"ReadCapacityUnits\":7,\"WriteCapacityUnits\":8}}]}}"),
	     200, NULL);
	check_asked("here:DESCRIBE here:UPDATE(eu-west-1) ");
	CHECK_STR(world.overrides, "{\"GlobalSecondaryIndexes\":[{\"IndexName\":\"by-x\",\"ProvisionedThroughputOverride\":"
	                           "{\"ReadCapacityUnits\":7}}],\"OnDemandThroughputOverride\":{\"MaxReadRequestUnits\":-1},"
	                           "\"TableClassOverride\":\"STANDARD\"}");
	finish(&f);
}

TEST(delete_asks_the_replica_whether_it_is_protected)
{
	struct fixture f;

	begin(&f);
	replicate_to("eu-west-1");
	world.protected = true;
	invalid(&f, DELETE_EU, "Cannot delete table tab in region eu-west-1 because it has deletion protection enabled. "
	                       "Disable deletion protection first.");
	world.protected = false;
	world.call = RESULT_UNAVAILABLE;
	told(&f, "UpdateTable", DELETE_EU, 400, "#ValidationException", "`ddb replica tab remove eu-west-1 --lost`", NULL);
	check_asked("here:DESCRIBE eu-west-1:DESCRIBE here:DESCRIBE eu-west-1:DESCRIBE ");
	world.call = RESULT_OK;
	world.told = RESULT_NO_TABLE;
	told(&f, "UpdateTable", DELETE_EU, 200, NULL);
	check_asked("here:DESCRIBE eu-west-1:DESCRIBE here:DELETE(eu-west-1) ");
	finish(&f);
}

TEST(what_the_members_rule_out_is_left_to_autoadmin)
{
	struct fixture f;

	begin(&f);
	replicate_to("eu-west-1");
	world.change = RESULT_IN_USE;
	refused(&f, "UpdateTable", CREATE_EU, "ResourceInUseException", "autoadmin says no");
	check_asked("here:DESCRIBE here:ADD(eu-west-1) ");
	world.change = RESULT_INVALID;
	invalid(&f, UPDATES(ACTION("Delete", "ap-south-1")), "autoadmin says no");
	check_asked("here:DESCRIBE here:DELETE(ap-south-1) ");
	invalid(&f, UPDATES(ACTION("Update", "eu-west-1")),
	        "There are no actions specified in the Replica Update Action of the request.");
	invalid(&f, UPDATES("{\"Update\":{\"RegionName\":\"eu-west-1\",\"KMSMasterKeyId\":\"k\"}}"),
	        OPV "KMSMasterKeyId of a replica cannot be changed through ReplicaUpdates. Use SSESpecification in the "
	            "replica's region");
	finish(&f);
}

TEST(a_replica_is_disassociated_in_its_own_region)
{
	static const char unprotect[] = "{\"TableName\":\"tab\",\"DisassociationProtectionEnabled\":false}";
	struct fixture f;

	begin(&f);
	invalid(&f, unprotect, OPV "DisassociationProtectionEnabled can only be set for a global table");
	replicate_to("eu-west-1");
	told(&f, "UpdateTable", unprotect, 200, "\"DisassociationProtectionEnabled\":false", NULL);
	invalid(&f, UPDATES(ACTION("Disassociate", "eu-west-1")),
	        OPV "A replica can only be disassociated in its own region, and this is us-east-1");
	told(&f, "UpdateTable", UPDATES(ACTION("Disassociate", "us-east-1")), 200, NULL);
	check_asked("here:DESCRIBE here:DETACH(us-east-1) ");
	finish(&f);
}

TEST(only_the_first_replica_may_name_the_consistency)
{
	static const char body[] = "{\"TableName\":\"tab\",\"MultiRegionConsistency\":\"EVENTUAL\","
	                           "\"ReplicaUpdates\":[" ACTION("Create", "eu-west-1") "]}";
	struct fixture f;

	begin(&f);
	told(&f, "UpdateTable", body, 200, NULL);
	replicate_to("ap-south-1");
	invalid(&f, body, "MultiRegionConsistency parameter is unsupported on existing global table");
	finish(&f);
}

TEST(a_global_table_is_described_with_its_replicas)
{
	static const char tab[] = "{\"TableName\":\"tab\"}";
	struct fixture f;

	begin(&f);
	replicate_to("eu-west-1");
	told(&f, "DescribeTable", tab, 200, "\"GlobalTableVersion\":\"2019.11.21\"",
	     "\"Replicas\":[{\"RegionName\":\"eu-west-1\",\"ReplicaStatus\":\"ACTIVE\","
	     "\"ReplicaArn\":\"arn:aws:dynamodb:eu-west-1:000000000000:table/tab\"}]", NULL);
	told(&f, "DescribeTableReplicaAutoScaling", tab, 200, "{\"RegionName\":\"us-east-1\",\"ReplicaStatus\":\"ACTIVE\"",
	     "{\"RegionName\":\"eu-west-1\",\"ReplicaStatus\":\"ACTIVE\"", "\"AutoScalingDisabled\":true", NULL);
	told(&f, "UpdateTableReplicaAutoScaling", "{\"TableName\":\"tab\",\"ProvisionedWriteCapacityAutoScalingUpdate\":{}}", 400,
	     "#ValidationException", "'ScalingPolicyUpdate' are required", NULL);
	alter("{\"GlobalSecondaryIndexes\":[{\"IndexName\":\"glo\",\"IndexStatus\":\"ACTIVE\"}]}");
	told(&f, "DescribeTableReplicaAutoScaling", tab, 200, "\"eu-west-1\",\"ReplicaStatus\":\"ACTIVE\",\"GlobalSecondaryIndexes\":[{\"IndexName\":\"glo\","
	     "\"IndexStatus\":\"ACTIVE\",\"ProvisionedReadCapacityAutoScalingSettings\":{\"AutoScalingDisabled\":true", NULL);
	finish(&f);
}

TEST(a_replica_serves_no_items_while_it_is_filled_or_deleted)
{
	struct fixture f;

	begin(&f);
	for (enum global_state state = GLOBAL_CREATING; state <= GLOBAL_GONE; state++) {
		bool serves = state != GLOBAL_CREATING && state != GLOBAL_DELETING && state != GLOBAL_DROPPED;
		char *text = mem_fmt("{\"Global\":{\"M\":{\"Id\":{\"N\":\"1\"},\"Region\":{\"S\":\"us-east-1\"},\"Members\":{\"M\":{"
		                     "\"us-east-1\":{\"M\":{\"Joined\":{\"N\":\"1\"},\"State\":{\"S\":\"%s\"}}}}}}}}",
		                     global_state_name(state));
		struct http_req req;

		cluster.indexes = text;
		cluster.table_version++;
		told(&f, "DescribeTable", "{\"TableName\":\"tab\"}", 200, serves ? "\"TableStatus\":\"ACTIVE\"" : "CREATING", NULL);
		ask(&f, &req, "GetItem", "{\"TableName\":\"tab\",\"Key\":{\"pk\":{\"S\":\"a\"}}}");
		all_answer();
		CHECK_INT(req.status, serves ? 200 : 400);
		CHECK(serves || strstr(body_of(&req), "#ResourceNotFoundException") != NULL);
		done(&req);
		free(text);
	}
	finish(&f);
}

CHECK_MAIN(X(create_asks_the_new_region_and_all_members_before_it_changes_anything) X(the_level_is_checked_before_the_region)
           X(a_peer_that_fails_is_named_and_nothing_is_added) X(a_member_that_is_away_prevents_a_new_replica)
           X(a_relay_that_is_starting_is_waited_for) X(overrides_reach_autoadmin_as_the_api_names_them)
           X(delete_asks_the_replica_whether_it_is_protected) X(what_the_members_rule_out_is_left_to_autoadmin)
           X(a_replica_is_disassociated_in_its_own_region) X(only_the_first_replica_may_name_the_consistency)
           X(a_global_table_is_described_with_its_replicas) X(a_replica_serves_no_items_while_it_is_filled_or_deleted))
