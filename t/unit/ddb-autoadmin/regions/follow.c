/* cmd/ddb-autoadmin/regions/follow.c and global/settings*.c: a change in one region reaches the definitions of all. */
#include "cmd/ddb-autoadmin/global/settings.h"
#include "data/attr.h"
#include "ddb-autoadmin/fake_region.h"
#include "golden.h"
#include "seed.h"

#define REGIONS 3
#define TTL(name) "{'TimeToLive':{'AttributeName':'" name "','Enabled':true}}"

static void exchange(struct region *v, size_t n)
{
	for (size_t round = 0; round < 2; round++)
		for (size_t i = 0; i < n * n; i++)
			if (i / n != i % n)
				CHECK_INT(region_tell(&v[i / n], &v[i % n]), RESULT_OK);
	for (size_t i = 0; i < n; i++)
		region_settle(&v[i]);
}

static void put_json(struct item_build *b, struct bytes json_item)
{
	attrs_copy_all_but(b, json_item, NULL, 0);
	free((void *)json_item.p);
}

/*
 * UpdateTable as a router makes it: add `changes` to the entry of the index `name`, or to all if that is NULL.  new: the
 * entry of a new index, or NULL, whose attribute `type` defines.
 */
static enum result update_indexes(struct region *r, const char *table, const char *name, const char *changes,
                                  const char *new, const char *type)
{
	struct bytes old = region_table(r)->t.definition, change = item_of(changes), key;
	struct item_build b;
	enum result result;
	struct value v, member;

	item_build_init(&b);
	item_build_item(&b);
	put_json(&b, item_of(table));
	attr_put_open(&b, "GlobalSecondaryIndexes", ITEM_L);
	for (struct item_iter it = item_iter(attr_body(old, "GlobalSecondaryIndexes", ITEM_L)); item_next_value(&it, &v);) {
		bool meant = name == NULL || bytes_is(attr_body(v.body, "IndexName", ITEM_S), name);

		item_build_open(&b, ITEM_M);
		for (struct item_iter m = item_iter(v.body); item_next_pair(&m, &key, &member);)
			if (!meant || !item_get(change, key, &(struct value){ 0 }))
				item_build_name(&b, key), item_build_raw(&b, member.raw);
		attrs_copy_all_but(&b, meant ? change : BYTES_NONE, NULL, 0);
		item_build_close(&b);
	}
	if (new != NULL)
		item_build_open(&b, ITEM_M), put_json(&b, item_of(new)), item_build_close(&b);
	item_build_close(&b);
	attr_put_open(&b, "AttributeDefinitions", ITEM_L);
	for (struct item_iter it = item_iter(attr_body(old, "AttributeDefinitions", ITEM_L)); item_next_value(&it, &v);)
		item_build_raw(&b, v.raw);
	if (type != NULL)
		item_build_open(&b, ITEM_M), put_json(&b, item_of(type)), item_build_close(&b);
	item_build_close(&b);
	item_build_close(&b);
	result = region_ask(r, "update", item_build_view(&b));
	item_build_fini(&b);
	free((void *)change.p);
	return result;
}

/* If the table has the attribute already, its type stays. */
static enum result create_index(struct region *r, const char *name, const char *attribute, const char *type)
{
	char *entry = mem_fmt("{'IndexName':'%s'," KEY("%s") ",'Projection':{'ProjectionType':'ALL'}," UNITS(1, 1) "}", name,
	                      attribute);
	char *definition = mem_fmt(TYPE("%s", "%s"), attribute, type);
	enum result result = update_indexes(r, "{}", NULL, "{}", entry, definition);

	free(entry);
	free(definition);
	return result;
}

static enum result change_index(struct region *r, const char *name, const char *changes)
{
	return update_indexes(r, "{}", name, changes, NULL, NULL);
}

/* "by-x:x:S by-y:y:N", by name */
static const char *indexes_of(struct region *r)
{
	const struct index_set *set = &region_table(r)->indexes;
	struct bytes last = BYTES_NONE;

	buf_clear(&r->text);
	for (size_t n = 0; n < set->n; n++) {
		const struct index *next = NULL;

		for (const struct index *x = set->v; x < set->v + set->n; x++)
			if (bytes_cmp(x->name, last) > 0 && (next == NULL || bytes_cmp(x->name, next->name) < 0))
				next = x;
		buf_fmt(&r->text, "%s%.*s:%.*s:%s", n > 0 ? " " : "", BYTES_ARG(next->name),
		        BYTES_ARG(next->key.part[0].name), item_type_name(next->key.part[0].tag));
		last = next->name;
	}
	return region_text(r);
}

TEST(changes_of_different_settings_both_stay_and_of_one_the_later_wins)
{
	struct region r[2];

	regions_start(r, 2, PROVISIONED);
	region_ask_json(&r[0], "update", "{" UNITS(5, 70) "}");
	region_ask_json(&r[0], "update", TTL("early"));
	region_run(&r[1], 1000);
	region_ask_json(&r[1], "update", "{" UNITS(50, 7) "}");
	region_ask_json(&r[1], "update", TTL("late"));
	region_ask_json(&r[1], "update", "{'DeletionProtectionEnabled':true}");
	exchange(r, 2);
	for (size_t i = 0; i < 2; i++) {
		const struct table *t = &region_table(&r[i])->t;

		CHECK(t->read_units == 50 && t->write_units == 70 && bytes_is(t->ttl, "late"));
	}
	CHECK_STR(region_shows(&r[0], "DeletionProtectionEnabled"), "");
	regions_stop(r, 2);
}

TEST(a_change_wins_over_what_its_region_has_seen_whatever_the_clocks_show)
{
	struct region r[2];

	regions_start(r, 2, PROVISIONED);
	region_run(&r[1], 5000);
	region_ask_json(&r[1], "update", TTL("ahead"));
	exchange(r, 2);
	region_ask_json(&r[0], "update", TTL("behind"));
	exchange(r, 2);
	CHECK(bytes_is(region_table(&r[1])->t.ttl, "behind"));
	regions_stop(r, 2);
}

TEST(an_override_holds_until_the_setting_is_changed)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 1, PROVISIONED);
	region_start(b, "b");
	create_index(a, "by-x", "x", "S");
	region_settle(a);
	region_join(a, b,
	            "{'ProvisionedThroughputOverride':{'ReadCapacityUnits':9},'TableClassOverride':"
	            "'STANDARD_INFREQUENT_ACCESS','GlobalSecondaryIndexes':[{'IndexName':'unknown'},"
	            "{'IndexName':'by-x','ProvisionedThroughputOverride':{'ReadCapacityUnits':4}}]}");
	CHECK_INT(region_table(b)->indexes.v[0].read_units, 4);
	CHECK_STR(region_shows(b, "Replicas"),
	          "[{'GlobalSecondaryIndexes':[{'IndexName':'by-x','ProvisionedThroughputOverride':"
	          "{'ReadCapacityUnits':1}}],'ProvisionedThroughputOverride':{'ReadCapacityUnits':5},'RegionName':'a',"
	          "'ReplicaStatus':'ACTIVE','ReplicaTableClassSummary':{'TableClass':'STANDARD'}}]");

	region_ask_json(a, "update", "{" UNITS(5, 8) "}");
	region_edit(a, MSG_GLOBAL_UPDATE, "b", "{'TableClassOverride':'STANDARD'}");
	exchange(r, 2);
	CHECK(region_table(b)->t.read_units == 9 && region_table(b)->t.write_units == 8);
	CHECK_STR(region_shows(b, "TableClass"), "'STANDARD'");

	region_ask_json(a, "update", "{" UNITS(6, 8) "}");
	change_index(b, "by-x", "{" UNITS(3, 1) "}");
	exchange(r, 2);
	CHECK(region_table(b)->t.read_units == 6 && region_table(a)->indexes.v[0].read_units == 3);
	CHECK_STR(region_shows(a, "Replicas"),
	          "[{'GlobalSecondaryIndexes':[{'IndexName':'by-x'}],'RegionName':'b','ReplicaStatus':'ACTIVE'}]");
	regions_stop(r, 2);
}

TEST(each_region_has_its_own_key)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 1, TABLE_WITH("'BillingMode':'PAY_PER_REQUEST','SSEDescription':{'KMSMasterKeyArn':'arn:a'}"));
	region_start(b, "b");
	CHECK(region_edit(a, MSG_GLOBAL_ADD, "b", "{}") == RESULT_INVALID && region_said(a, "for each replica"));
	region_join(a, b, "{'KMSMasterKeyId':'k'}");
	CHECK(strstr(region_shows(a, "Replicas"), "'KMSMasterKeyId':'arn:aws:kms:b:000000000000:key/k'") != NULL);
	CHECK(strstr(region_shows(b, "SSEDescription"), "key/k") != NULL);
	region_ask_json(a, "update", "{'SSEDescription':null}");
	exchange(r, 2);
	CHECK_STR(region_shows(b, "SSEDescription"), "");
	regions_stop(r, 2);
}

TEST(indexes_that_are_created_at_once_are_made_to_fit)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, PROVISIONED);
	create_index(a, "same", "x", "S");
	create_index(a, "typed", "t", "S");
	region_run(b, 1000);
	create_index(b, "same", "y", "S");
	create_index(b, "mistyped", "t", "N");
	exchange(r, 2);
	CHECK_STR(indexes_of(a), "same:y:S typed:t:S");
	CHECK_STR(indexes_of(b), "same:y:S typed:t:S");
	CHECK(region_recorded(b, "the newer ones are deleted: mistyped"));

	change_index(a, "typed", "{'IndexStatus':'DELETING'}");
	region_run(b, 1000);
	change_index(b, "typed", "{" UNITS(9, 9) "}");
	exchange(r, 2);
	CHECK_STR(indexes_of(a), "same:y:S");
	CHECK_STR(indexes_of(b), "same:y:S");
	regions_stop(r, 2);
}

TEST(the_oldest_twenty_indexes_stay)
{
	struct region r[2];
	char name[16];

	regions_start(r, 2, PROVISIONED);
	region_run(&r[1], 1000);
	for (unsigned i = 0; i < 22; i++) {
		snprintf(name, sizeof name, "by-%02u", i);
		CHECK_INT(create_index(&r[i / 11], name, "id", "S"), RESULT_OK);
	}
	exchange(r, 2);
	CHECK_INT(region_table(&r[0])->indexes.n, INDEX_GLOBAL_MAX);
	CHECK_STR(indexes_of(&r[0]), indexes_of(&r[1]));
	CHECK(strstr(indexes_of(&r[0]), "by-20") == NULL);
	regions_stop(r, 2);
}

TEST(a_refused_setting_is_a_trouble_and_holds_up_nothing_else)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, PROVISIONED);
	b->h.a->options.figures.table_write = 10;
	region_ask_json(a, "update", "{" UNITS(5, 70) "}");
	region_ask_json(a, "update", TTL("until"));
	region_edit(a, MSG_GLOBAL_ADD, "c", "{}");
	CHECK_INT(region_tell(a, b), RESULT_OK);
	region_run(b, 2000);
	CHECK_STR(region_members(b), "a:ACTIVE b:ACTIVE c:CREATING");
	CHECK(region_table(b)->t.write_units == 7 && bytes_is(region_table(b)->t.ttl, "until"));
	CHECK(region_reports(b, "cannot give table notes the settings of the other regions: Subscriber limit exceeded"));

	b->h.a->options.figures.table_write = 0;
	region_run(b, 6000);
	CHECK_INT(region_table(b)->t.write_units, 70);
	CHECK(!region_reports(b, "cannot give"));
	regions_stop(r, 2);
}

/* The table's first vector index, on `attribute`, with the key of the table as its HASH. */
static enum result create_vector_index(struct region *r, const char *name, const char *attribute, unsigned dimensions)
{
	char *change = mem_fmt("{'VectorIndexes':[{'IndexName':'%s','VectorAttribute':{'AttributeName':'%s'},'Dimensions':%u,"
	                       "'SearchSchema':[{'AttributeName':'id','SearchSchemaElementType':'HASH'}],"
	                       "'DistanceFunction':'COSINE','Projection':{'ProjectionType':'ALL'}}]}", name, attribute, dimensions);
	enum result result = region_ask_json(r, "update", change);

	free(change);
	return result;
}

TEST(vector_indexes_that_are_created_at_once_are_made_to_fit)
{
	struct region r[3];

	regions_start(r, 3, ON_DEMAND);
	CHECK_INT(create_vector_index(&r[0], "early", "v", 3), RESULT_OK);
	region_run(&r[1], 1000);
	region_run(&r[2], 1000);
	CHECK_INT(create_vector_index(&r[1], "longer", "v", 4), RESULT_OK);
	CHECK_INT(create_index(&r[2], "by-v", "v", "S"), RESULT_OK);
	exchange(r, 3);
	for (size_t i = 0; i < 3; i++) {
		CHECK_STR(indexes_of(&r[i]), "early:id:S");
		CHECK_INT(region_table(&r[i])->indexes.v[0].dimensions, 3);
	}
	CHECK_STR(region_shows(&r[0], "Replicas"), "[{'RegionName':'b','ReplicaStatus':'ACTIVE'},{'RegionName':'c','ReplicaStatus':'ACTIVE'}]");
	regions_stop(r, 3);
}

TEST(a_table_that_another_region_has_provisioned_loses_its_vector_index)
{
	struct region r[2];

	regions_start(r, 2, ON_DEMAND);
	CHECK_INT(create_vector_index(&r[0], "near", "v", 3), RESULT_OK);
	CHECK_INT(region_ask_json(&r[1], "update", "{'BillingMode':'PROVISIONED'," UNITS(5, 7) "}"), RESULT_OK);
	exchange(r, 2);
	for (size_t i = 0; i < 2; i++)
		CHECK(region_table(&r[i])->t.billing == TABLE_PROVISIONED && region_table(&r[i])->indexes.n == 0);
	CHECK(region_recorded(&r[1], "are deleted: near"));
	regions_stop(r, 2);
}

TEST(a_region_gets_a_vector_index_when_it_has_the_format_level)
{
	struct region r[3], *a = &r[0], *b = &r[1], *c = &r[2];
	struct buf text = { 0 };

	regions_start(r, 2, ON_DEMAND);
	region_start(c, "c");
	b->h.a->level->born = c->h.a->level->born = FORMAT_LEVEL_VECTOR_INDEXES - 1;
	CHECK(create_vector_index(b, "near", "v", 3) == RESULT_NOT_SUPPORTED && region_said(b, "ddb upgrade finish"));
	CHECK_INT(create_vector_index(a, "near", "v", 3), RESULT_OK);
	golden_line(&text, "Shared", attr_body(region_table(a)->t.definition, SHARED_ATTRIBUTE, ITEM_M));
	CHECK(golden_same("t/golden/global-v8.txt", &text));
	CHECK(attr_has(attr_body(region_table(a)->t.definition, SHARED_ATTRIBUTE, ITEM_M), "Vector/near"));
	region_ask_json(a, "update", TTL("until"));
	exchange(r, 2);
	region_run(b, 6000);
	CHECK(region_table(b)->indexes.n == 0 && bytes_is(region_table(b)->t.ttl, "until"));
	CHECK(region_reports(b, "Vector indexes need format level 8"));
	CHECK_INT(region_send(c, (struct msg_global_edit){ .action = MSG_GLOBAL_CHECK, .body = region_table(a)->t.definition }),
	          RESULT_NOT_SUPPORTED);
	CHECK(region_said(c, "Vector indexes need format level 8"));

	CHECK_INT(region_ask_json(b, "level", "{'Level':8}"), RESULT_OK);
	region_run(b, 6000);
	CHECK_STR(indexes_of(b), "near:id:S");
	buf_fini(&text);
	regions_stop(r, 3);
}

/* As region_tell, if `from` had also deleted 300 indexes whose long names begin with `letter`. */
static enum result tell_deleted_indexes(const struct region *from, struct region *to, char letter)
{
	static const char *const but[] = { SHARED_ATTRIBUTE };
	struct bytes definition = region_table(from)->t.definition;
	static char names[300][TABLE_NAME_MAX + 1];
	struct shared shared;
	struct item_build b;
	enum result result;

	shared_init(&shared, definition);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		snprintf(names[i], sizeof names[i], "%c%0250zu", letter, i);
		shared_enter(&shared, &(struct shared_setting){ .name = { SHARED_INDEX, bytes_str(names[i]), BYTES_NONE } });
	}
	item_build_init(&b);
	item_build_item(&b);
	attrs_copy_all_but(&b, definition, but, ARRAY_LEN(but));
	shared_put(&b, &shared);
	item_build_close(&b);
	result = region_send(to, (struct msg_global_edit){ .action = MSG_GLOBAL_MERGE, .body = item_build_view(&b) });
	item_build_fini(&b);
	shared_fini(&shared);
	return result;
}

TEST(settings_that_do_not_fit_together_are_a_trouble_and_the_members_still_merge)
{
	struct region r[2], *a = &r[0], *b = &r[1];

	regions_start(r, 2, PROVISIONED);
	CHECK_INT(tell_deleted_indexes(a, b, 'x'), RESULT_OK);
	region_ask_json(a, "update", TTL("until"));
	region_edit(a, MSG_GLOBAL_ADD, "c", "{}");
	CHECK_INT(tell_deleted_indexes(a, b, 'y'), RESULT_OK);
	region_run(b, 2000);
	CHECK_STR(region_members(b), "a:ACTIVE b:ACTIVE c:CREATING");
	CHECK_INT(region_table(b)->t.ttl.n, 0);
	CHECK(region_reports(b, "settings of table notes, because together with its own they would exceed 128 KB; delete"));

	CHECK_INT(region_tell(a, b), RESULT_OK);
	region_run(b, 11000);
	CHECK(bytes_is(region_table(b)->t.ttl, "until"));
	CHECK(!region_reports(b, "would exceed"));
	regions_stop(r, 2);
}

TEST(a_setting_of_a_later_version_is_skipped_and_a_malformed_one_is_not)
{
	static const char *const bad[] = { "'Read':[1,1,'5']", "'Read':[1,1]",       "'Write@b':[1,1,5]",
		                           "'Ttl/by-x':[1,1,'t']", "'OnDemand':[1,1,2]", "'Read/x':[1,1,5]" };
	struct shared shared;

	for (size_t i = 0; i <= ARRAY_LEN(bad); i++) {
		char *json = mem_fmt("{'Shared':{'Later':true,%s}}", i < ARRAY_LEN(bad) ? bad[i] : "'Read':[1,1,5]");
		struct bytes definition = item_of(json);

		CHECK_INT(shared_init(&shared, definition), i == ARRAY_LEN(bad));
		CHECK_INT(shared.n, i == ARRAY_LEN(bad));
		shared_fini(&shared);
		free((void *)definition.p);
		free(json);
	}
}

/* --- at random ---------------------------------------------------------------------------------------------------- */

static unsigned roll(uint64_t *dice, unsigned n)
{
	*dice = *dice * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)(*dice >> 33) % n;
}

static void change_at_random(struct region *r, uint64_t *dice)
{
	const char *name = (const char *[]){ "one", "two", "three" }[roll(dice, 3)];
	const char *attribute = roll(dice, 2) ? "x" : "y", *other = (const char *[]){ "a", "b", "c" }[roll(dice, 3)];
	unsigned read = 1 + roll(dice, 5), write = 1 + roll(dice, 5);
	char text[256], units[128];

	snprintf(units, sizeof units, "'ProvisionedThroughput':{'ReadCapacityUnits':%u,'WriteCapacityUnits':%u}", read, write);
	switch (roll(dice, 9)) {
	case 0:
	case 1:
		create_index(r, name, attribute, roll(dice, 2) ? "S" : "N");
		break;
	case 2:
		change_index(r, name, "{'IndexStatus':'DELETING'}");
		break;
	case 3:
		snprintf(text, sizeof text, "{%s,'WarmThroughput':{'ReadUnitsPerSecond':%u}}", units, 100 * read);
		change_index(r, name, text);
		break;
	case 4:
		snprintf(text, sizeof text, "{'BillingMode':'PROVISIONED','OnDemandThroughput':null,%s}", units);
		update_indexes(r, text, NULL, "{" UNITS(2, 2) "}", NULL, NULL);
		break;
	case 5:
		snprintf(text, sizeof text, "{'BillingMode':'PAY_PER_REQUEST','OnDemandThroughput':{'MaxReadRequestUnits':%u}}", read);
		region_ask_json(r, "update", text);
		break;
	case 6:
		snprintf(text, sizeof text, "{'TimeToLive':{'AttributeName':'%s','Enabled':%s}}", name, read > 1 ? "true" : "false");
		region_ask_json(r, "update", text);
		break;
	case 7:
		snprintf(text, sizeof text, "{'ProvisionedThroughputOverride':{'ReadCapacityUnits':%u},"
		         "'OnDemandThroughputOverride':{'MaxReadRequestUnits':%u}}", read, write);
		region_edit(r, MSG_GLOBAL_UPDATE, other, text);
		break;
	default:
		region_settle(r);
	}
}

static struct bytes shared_of(const struct region *r)
{
	return attr_body(region_table(r)->t.definition, SHARED_ATTRIBUTE, ITEM_M);
}

/* The merge of the regions that `order` lists.  Owned. */
static struct bytes merge_in_order(const struct region *r, const char *order)
{
	struct shared all = { 0 }, next;
	struct item_build b;
	struct bytes out;

	for (; *order != '\0'; order++) {
		CHECK(shared_init(&next, region_table(&r[*order - 'a'])->t.definition));
		shared_merge(&next, &all);
		shared_fini(&all);
		all = next;
	}
	item_build_init(&b);
	item_build_item(&b);
	shared_put(&b, &all);
	item_build_close(&b);
	out = bytes_copy(item_build_view(&b));
	item_build_fini(&b);
	shared_fini(&all);
	return out;
}

static void check_laws(const struct region *r)
{
	static const char *const orders[] = { "acb", "bac", "bca", "cab", "cba", "abcabc" };
	struct bytes first = merge_in_order(r, "abc");

	for (size_t i = 0; i < ARRAY_LEN(orders); i++) {
		struct bytes other = merge_in_order(r, orders[i]);

		CHECK(bytes_eq(first, other));
		free((void *)other.p);
	}
	free((void *)first.p);
}

static void check_converged(struct region *r)
{
	for (size_t i = 0; i < REGIONS; i++) {
		struct bytes definition = region_table(&r[i])->t.definition;
		struct settings have, wanted;
		struct shared shared;

		CHECK(bytes_eq(shared_of(&r[i]), shared_of(&r[0])));
		CHECK(i == 0 || strcmp(indexes_of(&r[i]), indexes_of(&r[0])) == 0);
		shared_init(&shared, definition);
		settings_of_shared(&wanted, &shared, definition, bytes_str(r[i].h.region));
		settings_of_definition(&have, definition);
		CHECK(settings_eq(&have, &wanted));
		shared_fini(&shared);
	}
}

TEST(all_regions_come_to_the_same_settings_in_any_order)
{
	uint64_t seed = seed_get(), dice = seed;
	struct region r[REGIONS];

	for (unsigned round = 0; round < CHECK_ROUNDS(100) && check_failures == 0; round++) {
		regions_start(r, REGIONS, PROVISIONED);
		for (unsigned step = 0; step < 40; step++) {
			unsigned at = roll(&dice, REGIONS);

			change_at_random(&r[at], &dice);
			if (roll(&dice, 4) == 0)
				CHECK_INT(region_tell(&r[at], &r[(at + 1 + roll(&dice, 2)) % REGIONS]), RESULT_OK);
		}
		check_laws(r);
		exchange(r, REGIONS);
		check_converged(r);
		regions_stop(r, REGIONS);
	}
	if (check_failures > 0)
		printf("# SEED=%llu\n", (unsigned long long)seed);
}

/* Regions of different versions read each other's attributes. */
TEST(the_format_of_members_and_settings_stays)
{
	struct region r[2];
	struct buf text = { 0 };

	regions_start(r, 1, PROVISIONED);
	region_start(&r[1], "b");
	create_index(&r[0], "by-x", "x", "S");
	region_settle(&r[0]);
	region_join(&r[0], &r[1], "{'ProvisionedThroughputOverride':{'ReadCapacityUnits':9}}");
	golden_line(&text, "Global", attr_body(region_table(&r[1])->t.definition, "Global", ITEM_M));
	golden_line(&text, "Shared", shared_of(&r[1]));
	CHECK(golden_same("t/golden/global-v1.txt", &text));
	buf_fini(&text);
	regions_stop(r, 2);
}

CHECK_MAIN(X(changes_of_different_settings_both_stay_and_of_one_the_later_wins)
           X(a_change_wins_over_what_its_region_has_seen_whatever_the_clocks_show)
           X(an_override_holds_until_the_setting_is_changed)
           X(each_region_has_its_own_key)
           X(indexes_that_are_created_at_once_are_made_to_fit)
           X(the_oldest_twenty_indexes_stay)
           X(vector_indexes_that_are_created_at_once_are_made_to_fit)
           X(a_table_that_another_region_has_provisioned_loses_its_vector_index)
           X(a_region_gets_a_vector_index_when_it_has_the_format_level)
           X(a_refused_setting_is_a_trouble_and_holds_up_nothing_else)
           X(settings_that_do_not_fit_together_are_a_trouble_and_the_members_still_merge)
           X(a_setting_of_a_later_version_is_skipped_and_a_malformed_one_is_not)
           X(all_regions_come_to_the_same_settings_in_any_order)
           X(the_format_of_members_and_settings_stays))
