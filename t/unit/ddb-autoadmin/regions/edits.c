/* cmd/ddb-autoadmin/regions/edits.c and global/rules.c: replicas come and go.  The test carries the definitions. */
#include "cmd/ddb-autoadmin/global/members.h"
#include "data/attr.h"
#include "ddb-autoadmin/fake_region.h"

static uint64_t groups_region(struct region *r)
{
	struct item_build b;
	uint64_t id;

	item_build_init(&b);
	tables_index_for_groups(r->h.a, region_table(r), &b);
	id = attr_number(item_build_view(&b), "Region");
	item_build_fini(&b);
	return id;
}

TEST(a_replica_is_creating_until_its_own_relay_says_ready)
{
	struct region r[2], *a = &r[0], *b = &r[1];
	uint64_t indexes;

	regions_start(r, 1, ON_DEMAND);
	region_start(b, "b");
	CHECK_INT(groups_region(a), 0);
	indexes = region_table(a)->t.version + 1;
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "b", "{}"), RESULT_OK);
	CHECK_INT(groups_region(a), global_region_id(BYTES_LIT("a")));
	CHECK_STR(region_shows(a, "StreamSpecification"), "{'StreamEnabled':true,'StreamViewType':'NEW_AND_OLD_IMAGES'}");
	CHECK_STR(region_shows(a, "TableStatus"), "'UPDATING'");
	CHECK_STR(region_shows(a, "Replicas"), "[{'RegionName':'b','ReplicaStatus':'CREATING'}]");
	CHECK_INT(region_table(a)->indexes.version, indexes);

	CHECK_INT(region_tell(a, b), RESULT_OK);
	CHECK_STR(region_shows(b, "TableStatus"), "'CREATING'");
	CHECK_STR(region_shows(b, "TableArn"), "'arn:aws:dynamodb:b:000000000000:table/notes'");
	CHECK_INT(groups_region(b), global_region_id(BYTES_LIT("b")));
	CHECK_INT(region_ask(b, "delete", BYTES_NONE), RESULT_IN_USE);

	CHECK_INT(region_edit(b, MSG_GLOBAL_LEFT, "", "{}"), RESULT_STALE_SCHEMA);
	CHECK_INT(region_send(b, (struct msg_global_edit){ .action = MSG_GLOBAL_READY, .joined = 1 }), RESULT_STALE_SCHEMA);
	CHECK_INT(region_edit(b, MSG_GLOBAL_READY, "", "{}"), RESULT_OK);
	region_tell(b, a);
	CHECK_STR(region_shows(a, "TableStatus"), "'ACTIVE'");
	CHECK_INT(region_table(a)->indexes.version, indexes);
	CHECK(region_recorded(a, "table notes: the replica in b is active"));
	regions_stop(r, 2);
}

TEST(a_replica_gets_the_shared_settings_and_no_regional_one)
{
	static const char *const shared[] = { "KeySchema",  "BillingMode",    "ProvisionedThroughput", "TimeToLive",
		                              "TableClass", "WarmThroughput", "StreamSpecification" };
	static const char *const regional[] = { "Tags", "Recovery", "DeletionProtectionEnabled", "Unknown" };
	struct region r[2];

	regions_start(r, 2,
	              "{'TableName':'notes','KeySchema':[{'AttributeName':'id','KeyType':'HASH'},"
	              "{'AttributeName':'at','KeyType':'RANGE'}],'AttributeDefinitions':[" TYPE("id", "S") ","
	              TYPE("at", "N") "," TYPE("x", "B") "," TYPE("y", "S") "],'BillingMode':'PROVISIONED'," UNITS(5, 7) ","
	              "'LocalSecondaryIndexes':[{'IndexName':'by-x','KeySchema':[{'AttributeName':'id','KeyType':'HASH'},"
	              "{'AttributeName':'x','KeyType':'RANGE'}],'Projection':{'ProjectionType':'ALL'}}],"
	              "'GlobalSecondaryIndexes':[{'IndexName':'by-y'," KEY("y") "," UNITS(2, 3) ","
	              "'Projection':{'ProjectionType':'INCLUDE','NonKeyAttributes':['z']}}],"
	              "'WarmThroughput':{'ReadUnitsPerSecond':9000,'WriteUnitsPerSecond':7},"
	              "'TimeToLive':{'AttributeName':'until','Enabled':true},'TableClass':'STANDARD_INFREQUENT_ACCESS',"
	              "'StreamSpecification':{'StreamEnabled':true,'StreamViewType':'KEYS_ONLY'},"
	              "'LatestStreamLabel':'2020-01-01T00:00:00.000','Unknown':1,'Tags':[],'Recovery':{'Enabled':true},"
	              "'SSEDescription':{'KMSMasterKeyArn':'arn:aws:kms:a:000000000000:alias/aws/dynamodb'},"
	              "'DeletionProtectionEnabled':true}");
	for (size_t i = 0; i < ARRAY_LEN(shared); i++)
		CHECK_STR(region_shows(&r[1], shared[i]), region_shows(&r[0], shared[i]));
	for (size_t i = 0; i < ARRAY_LEN(regional); i++)
		CHECK_STR(region_shows(&r[1], regional[i]), "");
	CHECK(strstr(region_shows(&r[1], "SSEDescription"), "arn:aws:kms:b:") != NULL);
	CHECK_STR(region_shows(&r[1], "LatestStreamLabel"), "'2026-12-23T16:00:01.100'");
	CHECK_INT(region_table(&r[1])->nparts, 3);
	CHECK(region_table(&r[1])->indexes.n == 2 && region_table(&r[1])->indexes.locals == 1);
	CHECK_INT(index_set_find(&region_table(&r[1])->indexes, BYTES_LIT("by-y"))->write_units, 3);
	regions_stop(r, 2);
}

TEST(a_merge_or_a_check_that_changes_nothing_writes_nothing)
{
	struct region r[3];
	size_t writes;

	regions_start(r, 2, PROVISIONED);
	region_start(&r[2], "c");
	region_run(&r[1], 1000);
	writes = r[1].writes + r[2].writes;
	CHECK_INT(region_tell(&r[0], &r[1]), RESULT_OK);
	CHECK_INT(region_tell(&r[0], &r[2]), RESULT_NO_TABLE);
	for (size_t i = 1; i < 3; i++)
		CHECK_INT(region_send(&r[i], (struct msg_global_edit){ .action = MSG_GLOBAL_CHECK,
		                                                       .body = region_table(&r[0])->t.definition }),
		          i == 1 ? RESULT_TABLE_EXISTS : RESULT_OK);
	region_run(&r[1], 1000);
	CHECK_INT(r[1].writes + r[2].writes, writes);
	CHECK(region_table(&r[2]) == NULL);
	regions_stop(r, 3);
}

TEST(a_region_that_cannot_have_the_replica_says_why)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 1, PROVISIONED);
	region_start(b, "b");
	a->h.a->level->born = b->h.a->level->born = FORMAT_LEVEL_GLOBAL_TABLES - 1;
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "b", "{}"), RESULT_INVALID);
	CHECK(region_said(a, "ddb upgrade finish"));
	CHECK_INT(region_send(a, (struct msg_global_edit){ .action = MSG_GLOBAL_CHECK }), RESULT_NOT_SUPPORTED);
	CHECK_INT(region_ask_json(a, "level", "{'Level':5}"), RESULT_OK);
	CHECK_INT(region_send(a, (struct msg_global_edit){ .action = MSG_GLOBAL_CHECK }), RESULT_OK);
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "b", "{}"), RESULT_OK);

	CHECK_INT(region_tell(a, b), RESULT_NOT_SUPPORTED);
	CHECK(region_said(b, "ddb upgrade finish"));
	CHECK_INT(region_ask_json(b, "level", "{'Level':5}"), RESULT_OK);
	b->h.a->options.figures.table_write = 6;
	CHECK_INT(region_tell(a, b), RESULT_LIMIT);
	CHECK_INT(region_ask_json(b, "create", ON_DEMAND), RESULT_OK);
	CHECK_INT(region_tell(a, b), RESULT_TABLE_EXISTS);

	CHECK_INT(region_edit(a, MSG_GLOBAL_LOST, "b", "{'Why':'it has no room\\nat all'}"), RESULT_OK);
	CHECK(region_recorded(a, "the replica in b has failed: it has no room','table':'notes','region':'b'"));
	CHECK_STR(region_shows(a, "Replicas"), "");
	CHECK_INT(groups_region(a), 0);
	CHECK_INT(region_table(a)->indexes.version, region_table(a)->t.version);
	regions_stop(r, 2);
}

TEST(requests_are_refused_by_the_state_of_the_table)
{
	struct region r[2], *a = &r[0];

	regions_start(r, 2, ON_DEMAND);
	CHECK(region_edit(a, MSG_GLOBAL_ADD, "a", "{}") == RESULT_INVALID && region_said(a, "another region"));
	CHECK(region_edit(a, MSG_GLOBAL_LOST, "a", "{}") == RESULT_INVALID && region_said(a, "another region"));
	CHECK(region_edit(a, MSG_GLOBAL_ADD, "b", "{}") == RESULT_INVALID && region_said(a, "already existed"));
	CHECK(region_edit(a, MSG_GLOBAL_DELETE, "c", "{}") == RESULT_INVALID && region_said(a, "replicas: [c]."));
	CHECK(region_edit(a, MSG_GLOBAL_ADD, "c", "{'KMSMasterKeyId':'k'}") == RESULT_INVALID &&
	      region_said(a, "All replica keys"));
	CHECK(region_ask_json(a, "update", "{'StreamSpecification':null}") == RESULT_INVALID &&
	      region_said(a, "Disabling Stream"));
	CHECK_INT(region_ask_json(a, "update", "{'Global':null}"), RESULT_INVALID);
	CHECK_INT(region_ask_json(a, "update", "{'Shared':{}}"), RESULT_INVALID);
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "c", "{'TableClassOverride':'FIRST'}"), RESULT_INVALID);

	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "c", "{}"), RESULT_OK);
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "d", "{}"), RESULT_IN_USE);
	CHECK_INT(region_edit(a, MSG_GLOBAL_DELETE, "c", "{}"), RESULT_IN_USE);
	CHECK_INT(region_ask(a, "delete", BYTES_NONE), RESULT_IN_USE);
	CHECK_INT(region_ask_json(a, "update", "{'TableClass':'STANDARD_INFREQUENT_ACCESS'}"), RESULT_IN_USE);
	CHECK_INT(region_ask_json(a, "update", "{'DeletionProtectionEnabled':true}"), RESULT_IN_USE);
	CHECK(region_ask_json(a, "update", "{'TimeToLive':{'AttributeName':'t','Enabled':true}}") == RESULT_INVALID &&
	      region_said(a, "in region: ‘c’"));
	CHECK_INT(region_ask_json(a, "update", "{'Tags':[]}"), RESULT_OK);
	regions_stop(r, 2);
}

TEST(a_table_that_is_created_from_the_definition_of_a_global_one_is_plain)
{
	struct region r[3];

	regions_start(r, 2, ON_DEMAND);
	region_start(&r[2], "a");
	CHECK_INT(region_ask(&r[2], "create", region_table(&r[0])->t.definition), RESULT_OK);
	CHECK_STR(region_members(&r[2]), "");
	CHECK_STR(region_shows(&r[2], "Replicas"), "");
	CHECK_STR(region_shows(&r[2], "Shared"), "");
	regions_stop(r, 3);
}

TEST(two_replicas_are_deleted_at_once_and_one_comes_again)
{
	struct region r[3], *a = &r[0];
	uint64_t id, joined;

	regions_start(r, 3, ON_DEMAND);
	id = region_table(a)->global->id;
	joined = global_member(region_table(a)->global, BYTES_LIT("b"))->joined;
	CHECK_INT(region_edit(a, MSG_GLOBAL_DELETE, "b", "{}"), RESULT_OK);
	CHECK_INT(region_edit(a, MSG_GLOBAL_DELETE, "c", "{}"), RESULT_OK);
	CHECK_INT(region_edit(a, MSG_GLOBAL_ADD, "b", "{}"), RESULT_IN_USE);
	for (size_t i = 1; i < 3; i++) {
		region_tell(a, &r[i]);
		CHECK_STR(region_shows(&r[i], "TableStatus"), "'DELETING'");
		CHECK_INT(region_edit(&r[i], MSG_GLOBAL_LEFT, "", "{}"), RESULT_OK);
		CHECK_INT(region_tell(a, &r[i]), RESULT_NO_TABLE);
		CHECK_INT(region_edit(a, MSG_GLOBAL_LOST, r[i].h.region, "{}"), RESULT_OK);
	}
	CHECK_STR(region_members(a), "a:ACTIVE b:GONE c:GONE");
	CHECK_STR(region_shows(a, "GlobalTableVersion"), "");

	region_join(a, &r[1], "{}"); /* the clock of a has not moved */
	CHECK(region_table(a)->global->id == id);
	CHECK(global_member(region_table(a)->global, BYTES_LIT("b"))->joined > joined);
	regions_stop(r, 3);
}

TEST(a_dropped_or_unfilled_replica_goes_with_its_last_peer)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	CHECK_INT(region_ask(b, "delete", BYTES_NONE), RESULT_OK);
	CHECK_STR(region_members(b), "a:ACTIVE b:DELETING");
	CHECK_INT(region_edit(b, MSG_GLOBAL_LOST, "a", "{}"), RESULT_OK);
	CHECK(region_table(b) == NULL);

	region_edit(a, MSG_GLOBAL_LOST, "b", "{}");
	region_edit(a, MSG_GLOBAL_ADD, "b", "{}");
	region_tell(a, b);
	CHECK_STR(region_members(b), "a:ACTIVE b:CREATING");
	CHECK_INT(region_edit(b, MSG_GLOBAL_LOST, "a", "{}"), RESULT_OK);
	CHECK(region_table(b) == NULL);
	regions_stop(r, 2);
}

TEST(a_table_with_another_id_than_the_request_names_is_not_changed)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	b->meant = region_table(b)->t.id + 1;
	CHECK_INT(region_ask(b, "delete", BYTES_NONE), RESULT_NO_TABLE);
	CHECK_INT(region_edit(b, MSG_GLOBAL_DELETE, "a", "{}"), RESULT_NO_TABLE);
	CHECK_STR(region_members(b), "a:ACTIVE b:ACTIVE");
	b->meant--;
	CHECK_INT(region_ask(b, "delete", BYTES_NONE), RESULT_OK);

	CHECK_INT(region_edit(a, MSG_GLOBAL_LOST, "b", "{}"), RESULT_OK);
	CHECK(region_table(a)->global == NULL);
	a->meant = region_table(a)->t.id + 1;
	CHECK_INT(region_ask(a, "delete", BYTES_NONE), RESULT_NO_TABLE);
	a->meant--;
	CHECK_INT(region_ask(a, "delete", BYTES_NONE), RESULT_OK);
	regions_stop(r, 2);
}

TEST(a_protected_replica_is_not_deleted_but_becomes_plain)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	region_ask_json(b, "update", "{'DeletionProtectionEnabled':true}");
	CHECK_INT(region_ask(b, "delete", BYTES_NONE), RESULT_INVALID);
	region_edit(a, MSG_GLOBAL_DELETE, "b", "{}");
	region_tell(a, b);
	region_edit(b, MSG_GLOBAL_LEFT, "", "{}");
	CHECK_STR(region_members(b), "a:ACTIVE b:GONE");
	CHECK_STR(region_shows(b, "TableStatus"), "'ACTIVE'");
	regions_stop(r, 2);
}

TEST(a_disassociated_replica_is_plain_and_begins_another_global_table)
{
	struct region r[2], *a = &r[0], *b = &r[1];
	uint64_t id;

	regions_start(r, 2, ON_DEMAND);
	id = region_table(b)->global->id;
	CHECK(region_edit(b, MSG_GLOBAL_DETACH, "b", "{}") == RESULT_INVALID && region_said(b, "protection"));
	CHECK_INT(region_ask_json(b, "update", "{'DisassociationProtectionEnabled':false}"), RESULT_OK);
	CHECK_STR(region_shows(b, "DisassociationProtectionEnabled"), "false");
	CHECK_INT(region_edit(b, MSG_GLOBAL_DETACH, "a", "{}"), RESULT_INVALID);
	CHECK_INT(region_edit(b, MSG_GLOBAL_DETACH, "b", "{}"), RESULT_OK);
	CHECK_STR(region_shows(b, "TableStatus"), "'UPDATING'");
	region_edit(b, MSG_GLOBAL_LEFT, "", "{}");
	CHECK_STR(region_shows(b, "DisassociationProtectionEnabled"), "");
	CHECK_INT(region_tell(a, b), RESULT_OK);
	region_tell(b, a);
	CHECK_STR(region_members(a), "a:ACTIVE b:GONE");

	region_edit(a, MSG_GLOBAL_ADD, "b", "{}");
	CHECK_INT(region_tell(a, b), RESULT_TABLE_EXISTS);
	region_edit(b, MSG_GLOBAL_ADD, "c", "{}");
	CHECK_STR(region_members(b), "b:ACTIVE c:CREATING");
	CHECK(region_table(b)->global->id != id);
	regions_stop(r, 2);
}

TEST(a_lost_region_that_returns_changes_nothing_and_becomes_plain)
{
	struct region r[3], *a = &r[0], *b = &r[1], *c = &r[2];

	regions_start(r, 3, ON_DEMAND);
	region_edit(a, MSG_GLOBAL_LOST, "c", "{}");
	region_tell(a, b);
	region_edit(c, MSG_GLOBAL_LOST, "a", "{}");
	region_ask_json(c, "update", "{'TimeToLive':{'AttributeName':'t','Enabled':true}}");
	CHECK_INT(region_tell(c, b), RESULT_OK);
	region_settle(b);
	CHECK_STR(region_members(b), "a:ACTIVE b:ACTIVE c:GONE");
	CHECK_STR(region_shows(b, "TimeToLive"), "");
	region_tell(b, c);
	CHECK_STR(region_members(c), "a:GONE b:ACTIVE c:GONE");
	CHECK(region_recorded(c, "it is a plain table from now on"));
	regions_stop(r, 3);
}

TEST(a_new_replica_is_given_up_if_a_peer_became_plain_without_knowing_it)
{
	struct region r[3], *a = &r[0], *b = &r[1], *c = &r[2];

	regions_start(r, 2, ON_DEMAND);
	region_start(c, "c");
	region_edit(a, MSG_GLOBAL_ADD, "c", "{}");
	region_tell(a, c);
	region_edit(b, MSG_GLOBAL_LOST, "a", "{}");
	CHECK_INT(region_tell(c, b), RESULT_OK);
	CHECK_STR(region_members(b), "a:GONE b:ACTIVE");
	region_tell(b, c);
	CHECK(region_table(c) == NULL);
	regions_stop(r, 3);
}

static struct global two_members(const char *self, enum global_state of_b)
{
	return (struct global){ 1, bytes_str(self), 2, { { BYTES_LIT("a"), 5, GLOBAL_ACTIVE, 0, 0 }, { BYTES_LIT("b"), 6, of_b, 0, 0 } }, false, 0 };
}

TEST(no_peer_makes_our_replica_active)
{
	struct global ours = two_members("b", GLOBAL_CREATING), theirs = two_members("a", GLOBAL_ACTIVE);

	CHECK(members_merge(&ours, &theirs));
	CHECK_INT(global_self(&ours)->state, GLOBAL_CREATING);
}

TEST(a_copy_from_the_time_of_the_fill_is_noticed_once)
{
	struct global ours = two_members("b", GLOBAL_CREATING), filling = two_members("a", GLOBAL_CREATING);
	struct global filled = two_members("a", GLOBAL_ACTIVE), active = two_members("b", GLOBAL_ACTIVE);

	CHECK(!members_forgot_fill(&ours, &filling) && !members_forgot_fill(&active, &filled));
	CHECK(members_forgot_fill(&ours, &filled));
	members_resync(&ours, global_self(&ours), 5);
	CHECK(!members_forgot_fill(&ours, &filled));
}

TEST(a_full_list_forgets_the_oldest_gone_member_for_good)
{
	struct global g = two_members("a", GLOBAL_GONE), old = two_members("b", GLOBAL_ACTIVE);
	char names[GLOBAL_MEMBERS_MAX][8];

	for (size_t i = 0; i < GLOBAL_MEMBERS_MAX; i++) {
		snprintf(names[i], sizeof names[i], "r%zu", i);
		CHECK_INT(members_add(&g, bytes_str(names[i]), 1), i < GLOBAL_MEMBERS_MAX - 1);
	}
	CHECK(global_member(&g, BYTES_LIT("b")) == NULL);
	members_advance(&g, BYTES_LIT("r3"), GLOBAL_GONE);
	CHECK(!members_merge(&g, &old));
	CHECK(global_member(&g, BYTES_LIT("b")) == NULL);
}

TEST(two_regions_with_one_id_are_refused)
{
	struct region a;

	regions_start(&a, 1, ON_DEMAND);
	CHECK_INT(global_region_id(BYTES_LIT("site-40522")), global_region_id(BYTES_LIT("site-116667")));
	region_edit(&a, MSG_GLOBAL_ADD, "site-40522", "{}");
	region_edit(&a, MSG_GLOBAL_LOST, "site-40522", "{}");
	CHECK(region_edit(&a, MSG_GLOBAL_ADD, "site-116667", "{}") == RESULT_INVALID && region_said(&a, "the same hash"));
	region_stop(&a);
}

TEST(of_two_replicas_that_remove_each_other_the_older_one_stays)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	CHECK_INT(region_edit(a, MSG_GLOBAL_DELETE, "b", "{}"), RESULT_OK);
	CHECK_INT(region_edit(b, MSG_GLOBAL_DELETE, "a", "{}"), RESULT_OK);
	region_tell(a, b);
	region_tell(b, a);
	region_restart(a);
	CHECK(global_stays(region_table(a)->global) && !global_stays(region_table(b)->global));
	CHECK_INT(region_edit(a, MSG_GLOBAL_LEFT, "", "{}"), RESULT_STALE_SCHEMA);
	CHECK(region_ask(a, "delete", BYTES_NONE) == RESULT_IN_USE && region_said(a, "last copy"));
	CHECK_INT(region_edit(b, MSG_GLOBAL_LEFT, "", "{}"), RESULT_OK);
	CHECK(region_table(b) == NULL);
	region_edit(a, MSG_GLOBAL_LOST, "b", "{}");
	CHECK_STR(region_shows(a, "TableStatus"), "'ACTIVE'");
	CHECK(region_recorded(a, "it may be the last copy"));
	regions_stop(r, 2);
}

TEST(a_dropped_replica_is_never_the_one_that_stays)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, ON_DEMAND);
	region_edit(a, MSG_GLOBAL_DELETE, "b", "{}");
	CHECK_INT(region_ask(a, "delete", BYTES_NONE), RESULT_OK);
	region_tell(a, b);
	CHECK(!global_stays(region_table(a)->global) && global_stays(region_table(b)->global));
	regions_stop(r, 2);
}

TEST(a_removed_replica_stays_if_it_is_given_up_or_its_relay_has_decided_before_it_closed)
{
	struct region r[2], *a = &r[0], *b = &r[1];
	char before[64];

	regions_start(r, 2, ON_DEMAND);
	snprintf(before, sizeof before, "{'IndexVersion':%llu}", (unsigned long long)region_table(b)->indexes.version);
	region_edit(a, MSG_GLOBAL_DELETE, "b", "{}");
	region_tell(a, b);
	CHECK_INT(region_edit(b, MSG_GLOBAL_LEFT, "", before), RESULT_STALE_SCHEMA);
	region_edit(a, MSG_GLOBAL_LOST, "b", "{}");
	region_tell(a, b);
	CHECK_STR(region_shows(b, "TableStatus"), "'ACTIVE'");
	regions_stop(r, 2);
}

TEST(a_resync_reaches_all_regions_and_no_replica_leaves_before_it_is_over)
{
	struct region r[2], *a = &r[0], *b = &r[1];
	struct msg_global_edit resync = { .action = MSG_GLOBAL_RESYNC, .region = BYTES_LIT("b") };

	regions_start(r, 2, ON_DEMAND);
	CHECK_INT(region_edit(a, MSG_GLOBAL_RESYNC, "", "{'Epoch':7}"), RESULT_FENCED);
	CHECK_INT(region_send(a, resync), RESULT_STALE_SCHEMA);
	resync.joined = global_self(region_table(b)->global)->joined;
	CHECK_INT(region_send(a, resync), RESULT_OK);
	region_tell(a, b);
	CHECK(region_recorded(b, "table notes: region b was put back from an older copy"));
	CHECK(region_reports(b, "the regions may differ in table notes until region b"));
	CHECK_INT(region_edit(b, MSG_GLOBAL_DELETE, "a", "{}"), RESULT_OK);
	region_tell(b, a);
	CHECK_INT(region_edit(a, MSG_GLOBAL_LEFT, "", "{}"), RESULT_STALE_SCHEMA);
	region_run(a, 2000);
	CHECK(region_reports(a, "the regions may differ in table notes until region b"));
	regions_stop(r, 2);
}

CHECK_MAIN(X(a_resync_reaches_all_regions_and_no_replica_leaves_before_it_is_over)
           X(of_two_replicas_that_remove_each_other_the_older_one_stays)
           X(a_copy_from_the_time_of_the_fill_is_noticed_once)
           X(a_dropped_replica_is_never_the_one_that_stays)
           X(a_removed_replica_stays_if_it_is_given_up_or_its_relay_has_decided_before_it_closed)
           X(a_replica_is_creating_until_its_own_relay_says_ready)
           X(a_replica_gets_the_shared_settings_and_no_regional_one)
           X(a_merge_or_a_check_that_changes_nothing_writes_nothing)
           X(a_region_that_cannot_have_the_replica_says_why)
           X(requests_are_refused_by_the_state_of_the_table)
           X(a_table_that_is_created_from_the_definition_of_a_global_one_is_plain)
           X(two_replicas_are_deleted_at_once_and_one_comes_again)
           X(a_dropped_or_unfilled_replica_goes_with_its_last_peer)
           X(a_table_with_another_id_than_the_request_names_is_not_changed)
           X(a_protected_replica_is_not_deleted_but_becomes_plain)
           X(a_disassociated_replica_is_plain_and_begins_another_global_table)
           X(a_lost_region_that_returns_changes_nothing_and_becomes_plain)
           X(a_new_replica_is_given_up_if_a_peer_became_plain_without_knowing_it)
           X(no_peer_makes_our_replica_active)
           X(a_full_list_forgets_the_oldest_gone_member_for_good)
           X(two_regions_with_one_id_are_refused))
