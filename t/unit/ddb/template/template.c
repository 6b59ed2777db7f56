/* template: the tables of templates, models and descriptions; what is said of that which cannot be resolved; the limits. */
#include "cmd/ddb/template/template.h"

#include <stdlib.h>

#include "check.h"
#include "base/file.h"
#include "base/mem.h"

#define SAMPLES "t/fuzz/corpus/template/"
#define KEY "\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"}],\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}]"
#define SIMPLE "Resources:\n  T:\n    Type: AWS::Serverless::SimpleTable\n    Properties:\n"

static struct template got;
static char *shown;

static char *variable(const char *name)
{
	static char team[] = "blue";

	return strcmp(name, "TEAM") == 0 ? team : NULL;
}

static bool include(void *arg, const char *path, struct buf *text)
{
	static const char *const files[][2] = {
		{ "more.yml", "Resources: {More: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: 'more-${sls:stage}'}}}" },
		{ "custom.yml", "stage: qa\ntable: t-${self:custom.stage}\n" },
		{ ".env", "# A=no\r\nA=1\r\nexport A = plain # remark\r\nKEY=\"x\nA=inside\n\"\nB='b #1'\nC=$A\nTEAM=red\nS=qa\nD=any\nE=" },
		{ ".env.qa", "D=of-qa" },
		{ "loop.yml", "Resources: ${file(loop.yml)}\n" },
	};

	(void)arg;
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		if (strcmp(path + (strncmp(path, "./", 2) == 0 ? 2 : 0), files[i][0]) == 0)
			buf_str(text, files[i][1]);
	return text->n > 0;
}

/* parameter may be NULL. */
static bool parse(struct bytes text, const char *parameter)
{
	struct template_given given = { .parameters = { { parameter }, parameter != NULL }, .region = "us-east-1", .account = "012",
		.variable = variable, .include = include };

	template_fini(&got);
	got = (struct template){ .v = NULL };
	return template_read(&got, "f", text, &given);
}

static bool sample(const char *path, const char *parameter, size_t tables)
{
	struct buf text = { 0 };
	bool ok = file_read(path, &text) == 0 && parse(buf_view(&text), parameter) && got.n == tables;

	CHECK(ok);
	buf_fini(&text);
	return ok;
}

/* Valid until the next call. */
static const char *text(const struct buf *b)
{
	free(shown);
	return shown = b->n > 0 ? mem_copy(b->p, b->n) : mem_str("");
}

static bool has(const struct buf *b, const char *part)
{
	bool found = strstr(text(b), part) != NULL;

	if (!found)
		printf("# no %s in %s\n", part, shown);
	return found;
}

static const char *only_name(const char *input, const char *parameter)
{
	return !parse(bytes_str(input), parameter) ? text(&got.error) : got.v[0].name != NULL ? got.v[0].name : text(&got.v[0].name_problems);
}

/* The name of a table whose TableName is value, in a file that begins with head; or else why it has none. */
static const char *name_of(const char *head, const char *value, const char *parameter)
{
	char *all = mem_fmt("%s" SIMPLE "      TableName: %s\n", head, value);
	const char *name = only_name(all, parameter);

	free(all);
	return name;
}

/* The same for a serverless.yml, which begins with head. */
static const char *service_name_of(const char *head, const char *value)
{
	char *all = mem_fmt("%s\nresources: {Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: \"%s\"}}}}", head, value);
	const char *name = only_name(all, NULL);

	free(all);
	return name;
}

static const char *refusal(const char *input)
{
	return parse(bytes_str(input), NULL) ? "accepted" : text(&got.error);
}

TEST(a_stack_gives_its_tables_with_all_their_settings)
{
	if (!sample(SAMPLES "stack.yaml", NULL, 3))
		return;
	CHECK_STR(got.v[0].name, "test-orders-us");
	CHECK_STR(got.v[1].name, "test-orders");
	CHECK_STR(text(&got.v[1].problems), "");
	CHECK_STR(text(&got.v[1].schema),
	          "{\"AttributeDefinitions\":[{\"AttributeName\":\"id\",\"AttributeType\":\"S\"},{\"AttributeName\":\"day\",\"AttributeType\":\"N\"}],"
	          "\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],\"GlobalSecondaryIndexes\":[{\"IndexName\":\"by-day\","
	          "\"KeySchema\":[{\"AttributeName\":\"day\",\"KeyType\":\"HASH\"}],"
	          "\"Projection\":{\"ProjectionType\":\"INCLUDE\",\"NonKeyAttributes\":[\"total\",\"state\"]},"
	          "\"ProvisionedThroughput\":{\"ReadCapacityUnits\":2,\"WriteCapacityUnits\":3}}],"
	          "\"ProvisionedThroughput\":{\"ReadCapacityUnits\":2,\"WriteCapacityUnits\":3},"
	          "\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"NEW_IMAGE\"},\"SSESpecification\":{\"Enabled\":true},"
	          "\"Tags\":[{\"Key\":\"year\",\"Value\":\"2026\"}],\"TimeToLiveSpecification\":{\"AttributeName\":\"expires\",\"Enabled\":true},"
	          "\"PointInTimeRecoverySpecification\":{\"PointInTimeRecoveryEnabled\":true,\"RecoveryPeriodInDays\":7}}");
	CHECK(bytes_eq(buf_view(&got.v[0].schema), buf_view(&got.v[1].schema)));
	CHECK_STR(text(&got.v[1].notes), "f: line 33: KMSMasterKeyId is left out\n");
	CHECK_STR(got.v[2].name, "Sessions");
	CHECK_STR(text(&got.v[2].schema), "{\"AttributeDefinitions\":[{\"AttributeName\":\"token\",\"AttributeType\":\"B\"}],"
	          "\"KeySchema\":[{\"AttributeName\":\"token\",\"KeyType\":\"HASH\"}],\"Tags\":[{\"Key\":\"team\",\"Value\":\"shop\"}]}");
}

TEST(a_parameter_changes_conditions_and_only_one_table_has_a_problem)
{
	if (!sample(SAMPLES "stack.yaml", "Stage=live", 2))
		return;
	CHECK_STR(text(&got.notes), "f: line 37: Copy is left out: its condition Cheap is false\n");
	CHECK_STR(text(&got.v[0].problems), "f: line 29: index is an export of another stack; give it with --parameter index=VALUE\n");
	CHECK_STR(text(&got.v[1].problems), "");
	if (sample(SAMPLES "stack.yaml", "Stage=lve", 3))
		CHECK(has(&got.v[0].problems, "line 3: --parameter Stage=lve: that is not among its AllowedValues"));
}

TEST(a_global_table_is_its_replica_of_this_region)
{
	if (!sample(SAMPLES "global.json", "resolve:ssm:name=users", 1))
		return;
	CHECK_STR(got.v[0].name, "users-aws${b}");
	CHECK(has(&got.v[0].schema, "\"OnDemandThroughput\":{\"MaxReadRequestUnits\":-1}}],\"ProvisionedThroughput\":{\"ReadCapacityUnits\":4,\"WriteCapacityUnits\":2}}"));
	CHECK(has(&got.v[0].notes, "line 8: Replicas are left out, except that of us-east-1; `ddb replica TABLE add REGION` adds one"));
	CHECK(has(&got.v[0].notes, "line 7: WriteCapacityAutoScalingSettings is left out"));
}

TEST(functions_resolve_or_say_what_settles_them)
{
	const char *head = "Parameters: {A: {Type: String}, P: {Type: AWS::SSM::Parameter::Value<String>, Default: /p}}\nMappings: {M: {a: {b: c}}}\n";

	CHECK_STR(name_of(head, "!Sub ${A}-${AWS::Region}", "A=x=y"), "x=y-us-east-1");
	CHECK_STR(name_of(head, "!Sub ${A}-${AWS::StackName}-${A}", NULL),
	          "f: line 7: A is a parameter without a default; give it with --parameter A=VALUE\n"
	          "f: line 7: AWS::StackName is known only to a deployment; give it with --parameter AWS::StackName=VALUE\n");
	CHECK_STR(name_of(head, "!Sub ${AWS::AccountId}-${aws:accountId}", NULL), "012-012");
	CHECK_STR(name_of(head, "!Ref P", NULL), "f: line 7: P is a value in Parameter Store; give it with --parameter P=VALUE\n");
	CHECK_STR(name_of(head, "!GetAtt [Queue, Name]", "Queue.Name=q"), "q");
	CHECK_STR(name_of(head, "!Join ['', [a, !Ref AWS::NoValue, 007]]", NULL), "a007");
	CHECK_STR(name_of(head, "!FindInMap [M, a, z, DefaultValue: d]", NULL), "d");
	CHECK_STR(name_of(head, "!FindInMap [M, a, z]", NULL), "f: line 7: Mappings has no M, a, z; --parameter or --region chooses other keys\n");
	CHECK_STR(name_of(head, "!Select [2, [a, b]]", NULL), "f: line 7: Fn::Select takes [index, list], with an index that the list has\n");
	CHECK_STR(name_of(head, "!If [C, a, b]", NULL), "f: line 7: Conditions has no C\n");
	CHECK_STR(name_of(head, "!Base64 a", NULL), "f: line 7: Fn::Base64 is not supported; write its value in its place\n");
	CHECK_STR(name_of(head, "!Ref AWS::NoValue", NULL), "T");
	CHECK_STR(name_of("Conditions: {C: !Or [!Equals [!Ref Unknown, a], !Equals [True, 'true']]}\n", "!If [C, a, b]", NULL), "a");
}

TEST(variables_of_serverless_resolve_or_say_what_settles_them)
{
	if (sample(SAMPLES "serverless.yml", NULL, 2)) {
		CHECK_STR(got.v[0].name, "shop-carts-us-east-1");
		CHECK_STR(text(&got.v[0].schema), "{" KEY ",\"DeletionProtectionEnabled\":false,\"Tags\":[{\"Key\":\"other\",\"Value\":\"AWS::Serverless::SimpleTable\"},"
		          "{\"Key\":\"stack\",\"Value\":\"shop-dev\"},{\"Key\":\"team\",\"Value\":\"blue\"}]}");
		CHECK_STR(got.v[1].name, "more-dev");
	}
	CHECK_STR(name_of("", "${opt:stage}", NULL), "f: line 5: opt:stage is not set; give it with --stage NAME\n");
	CHECK_STR(name_of("", "a-${env:NONE}", NULL), "f: line 5: env:NONE is not set; give it with --parameter env:NONE=VALUE\n");
	CHECK_STR(name_of("", "a-${env:TEAM}", "env:TEAM=red"), "a-red");
	CHECK_STR(name_of("", "${env:NONE, ${opt:x, \"a,}b\"}}", NULL), "a,}b");
	CHECK_STR(name_of("", "${s3:bucket/key, 12}", NULL), "12");
	CHECK(has(&got.notes, "s3:bucket/key is known only to a deployment, so its fallback is taken"));
	CHECK_STR(name_of("", "${file(a.js):b}", NULL), "f: line 5: file(a.js):b is neither YAML nor JSON; give it with --parameter 'file(a.js):b=VALUE'\n");
	CHECK_STR(name_of("", "!Sub ${AWS::Region}-${sls:stage}", NULL), "us-east-1-dev");
	CHECK_STR(name_of("", "${SHELL:-a,b}", NULL), "${SHELL:-a,b}");
	CHECK_STR(name_of("", "${self:a", NULL), "f: line 5: a variable whose ${ has no }\n");
}

TEST(parts_that_may_hide_tables_are_gaps)
{
	CHECK(parse(BYTES_LIT("service: s\nresources:\n  - ${file(gone.yml)}\n  - ${file(more.yml)}\n"), NULL));
	CHECK_INT(got.n, 1);
	CHECK(has(&got.gaps, "f: line 3: file(gone.yml) cannot be read"));
	CHECK(parse(BYTES_LIT("service: s\nresources:\n  - ${file(more.yml)}\n  - extensions: {More: {}}\n"), NULL) && got.n == 1 &&
	      has(&got.v[0].notes, "line 4: its `extensions` are left out"));
	CHECK(parse(BYTES_LIT("Resources:\n  Fn::ForEach::A: [N, [a], {'T${N}': {Type: AWS::DynamoDB::Table}}]\n  Fn::ForEach::B: [N, [a], {}]\n"), NULL));
	CHECK(has(&got.gaps, "line 2: Fn::ForEach::A is not supported") && strstr(shown, "ForEach::B") == NULL);
}

TEST(a_model_has_its_items_in_their_lines)
{
	if (!sample(SAMPLES "model.json", NULL, 1))
		return;
	CHECK_STR(text(&got.v[0].items), "\n\n{\"kind\":{\"S\":\"owl\"},\"n\":{\"N\":\"1\"}}\n\n{\"kind\":{\"S\":\"cat\"},\"n\":{\"N\":\"2\"},\"tame\":{\"BOOL\":true}}");
	CHECK_STR(text(&got.v[0].schema),
	          "{\"AttributeDefinitions\":[{\"AttributeName\":\"kind\",\"AttributeType\":\"S\"},{\"AttributeName\":\"n\",\"AttributeType\":\"N\"}],"
	          "\"KeySchema\":[{\"AttributeName\":\"kind\",\"KeyType\":\"HASH\"},{\"AttributeName\":\"n\",\"KeyType\":\"RANGE\"}],"
	          "\"GlobalSecondaryIndexes\":[{\"IndexName\":\"by-n\",\"KeySchema\":[{\"AttributeName\":\"n\",\"KeyType\":\"HASH\"}],"
	          "\"Projection\":{\"ProjectionType\":\"ALL\"},\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":6}}],"
	          "\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":6}}");
	CHECK_STR(text(&got.v[0].notes), "f: line 6: auto scaling is left out\n");
}

TEST(descriptions_and_requests_keep_what_they_have)
{
	if (!sample(SAMPLES "described.yaml", NULL, 2))
		return;
	CHECK(got.v[0].described && has(&got.v[0].schema, "{\"AttributeName\":\"7\",\"AttributeType\":\"N\"}"));
	CHECK(!got.v[1].described);
	CHECK_STR(text(&got.v[1].schema), "{\"KeySchema\":[{\"AttributeName\":\"7\",\"KeyType\":\"HASH\"}],\"Later\":[1.5,null,true]}");
}

TEST(wrong_properties_are_named_with_their_lines)
{
	CHECK(parse(BYTES_LIT("Resources:\n T:\n  Type: AWS::DynamoDB::Table\n  Properties:\n   KeySchema: id\n   DeletionProtectionEnabled: maybe\n"
	                      "   ProvisionedThroughput: {ReadCapacityUnits: 1.5}\n   TimeToLiveSpecification: {Enabled: yes}\n"), NULL));
	CHECK_STR(text(&got.v[0].problems),
	          "f: line 5: the table has no AttributeDefinitions\nf: line 5: KeySchema takes a list, not \"id\"\n"
	          "f: line 7: ReadCapacityUnits takes a whole number, not \"1.5\"\nf: line 7: ProvisionedThroughput has no WriteCapacityUnits\n"
	          "f: line 6: DeletionProtectionEnabled takes true or false, not \"maybe\"\nf: line 8: TimeToLiveSpecification has no AttributeName\n");
}

TEST(the_output_of_get_template_has_the_template_as_a_text)
{
	CHECK(parse(BYTES_LIT("{\"TemplateBody\":\"Resources:\\n T: {Type: AWS::Serverless::SimpleTable, Properties: {ProvisionedThroughput: "
	                      "{ReadCapacityUnits: 5.0, WriteCapacityUnits: '6'}}}\"}"), NULL) && got.n == 1 &&
	      has(&got.v[0].schema, "{" KEY ",\"ProvisionedThroughput\":{\"ReadCapacityUnits\":5,\"WriteCapacityUnits\":6}}"));
}

TEST(malformed_files_are_refused_with_their_lines)
{
	CHECK_STR(refusal("a: 1\nb: 2\na: 3\n"), "f: line 3: the key a is there twice; see line 1\n");
	CHECK_STR(refusal("a: &a [*a]"), "f: line 1: *a: no anchor of that name ends before this line\n");
	CHECK_STR(refusal("a: {<<: 1}"), "f: line 1: << merges maps only\n");
	CHECK(strstr(refusal("a:\n\tb: 1\n"), "line 2: malformed YAML") != NULL);
	CHECK(strstr(refusal("/* a\nb */ {\"a\":\n1 2}"), "line 3: malformed JSON") != NULL);
	CHECK(strstr(refusal("a: 1\n# K\xf6ln\n"), "line 2: ") != NULL && strstr(shown, "--encoding") != NULL);
	CHECK(strstr(refusal("{\"id\": 1}"), "no schema") != NULL);
}

TEST(cycles_depth_and_expansion_are_bounded)
{
	struct buf b = { 0 };

	CHECK(strstr(name_of("", "!Ref T", NULL), "refers to itself") != NULL);
	CHECK(strstr(name_of("a: ${self:a}\n", "a", NULL), "refers to itself") != NULL);
	CHECK(strstr(name_of("Conditions: {C: !Not [!Condition C]}\n", "!If [C, a, b]", NULL), "refers to itself") != NULL);
	buf_str(&b, "a: ");
	for (int i = 0; i < 100000; i++)
		buf_u8(&b, '[');
	CHECK(!parse(buf_view(&b), NULL) && has(&got.error, "more than 128 levels"));
	buf_clear(&b);
	buf_fmt(&b, "Resources: {}\na0: &a0 %01000d\n", 0);
	for (int i = 1; i < 60; i++)
		buf_fmt(&b, "a%d: &a%d [*a%d, *a%d]\n", i, i, i - 1, i - 1);
	CHECK(!parse(buf_view(&b), NULL) && has(&got.error, "more than 128 MB"));
	buf_fini(&b);
}

TEST(items_are_not_taken_for_templates)
{
	CHECK(template_recognize(BYTES_LIT("# ours\r\n---\r\nDescription: x\r\nResources: # all\r\n")));
	CHECK(template_recognize(BYTES_LIT("{\"Resources\":{\"T\":{\"Type\":\"AWS::DynamoDB::Table\"}}}")));
	CHECK(template_recognize(BYTES_LIT("{\"Table\":{\"KeySchema\":[],\"TableStatus\":\"ACTIVE\"}}")));
	CHECK(!template_recognize(BYTES_LIT("{\"id\":1,\"Resources\":{\"T\":{\"Type\":\"AWS::DynamoDB::Table\"}}}")));
	CHECK(!template_recognize(BYTES_LIT("{\"id\":1,\"Table\":{\"KeySchema\":[]}}")));
	CHECK(!template_recognize(BYTES_LIT("{\"KeySchema\":[],\"AttributeDefinitions\":[]}")));
	CHECK(!template_recognize(BYTES_LIT("Table: users\nid,name\n1,a\n")));
	CHECK(!template_recognize(BYTES_LIT("id,body\n1,\"\nResources:\n\"\n")));
	CHECK(template_recognize(BYTES_LIT("Description: x\rResources:\r")));
	CHECK(template_recognize(BYTES_LIT("{\"TemplateBody\":\"Resources: {}\",\"StagesAvailable\":[]}")));
	CHECK(template_recognize(BYTES_LIT("{\"ModelName\":\"m\",\"DataModel\":[{\"KeyAttributes\":NaN")));
	CHECK(!template_recognize(BYTES_LIT("[{\"Resources\":{\"T\":{\"Type\":\"AWS::DynamoDB::Table\"}},\"id\":1},{")));
	CHECK(!template_recognize(BYTES_LIT("")));
}

TEST(an_included_file_may_refer_to_its_own_members_but_not_include_itself)
{
	CHECK_STR(service_name_of("custom: ${file(custom.yml)}", "${self:custom.table}"), "t-qa");
	CHECK_STR(service_name_of("service: {name: 's-${sls:stage}'}", "${self:service}"), "s-dev");
	CHECK(strstr(refusal("resources: ${file(loop.yml)}"), "refers to itself") != NULL);
}

TEST(variables_that_the_environment_lacks_come_from_dotenv_files)
{
	CHECK_STR(service_name_of("useDotenv: true", "${env:A, 'no'}/${env:B}/${env:TEAM}/${env:D}/${env:E}/${env:F, 'f'}"), "plain/b #1/blue/any//f");
	CHECK_STR(text(&got.notes), "");
	CHECK_STR(service_name_of("useDotenv: false", "${env:A, 'no'}"), "no");
	CHECK_STR(service_name_of("provider: {stage: '${env:S}'}", "${sls:stage}"), "qa");
	CHECK_STR(service_name_of("provider: {stage: qa}", "${env:D}-${env:A}"), "of-qa-plain");
	CHECK_STR(text(&got.notes), "f: line 2: env:D is taken from .env.qa\nf: line 2: env:A is taken from .env\n");
	CHECK_STR(service_name_of("", "${env:C, 'no'}"), "f: line 2: env:C is not plain text in its .env file; give it with --parameter env:C=VALUE\n");
}

TEST(a_property_that_is_indented_too_little_is_named)
{
	CHECK_STR(name_of("", "a\n    DeletionPolicy: Retain\n    Tags: {a: b}\n  GlobalSecondaryIndexes: []", NULL), "a");
	CHECK_STR(text(&got.v[0].problems), "f: line 7: Tags is not an attribute of a resource; does it belong under Properties?\n");
	CHECK_STR(text(&got.notes), "f: line 8: GlobalSecondaryIndexes is left out: it is among the resources, but has no Type\n");
}

TEST(a_later_part_of_serverless_adds_to_a_resource)
{
	CHECK(parse(BYTES_LIT("resources:\n- ${file(more.yml)}\n- Resources: {More: {Properties: {DeletionProtectionEnabled: true}}}\n"), NULL) &&
	      got.n == 1 && strcmp(got.v[0].name, "more-dev") == 0 && has(&got.v[0].schema, "{" KEY ",\"DeletionProtectionEnabled\":true}"));
}

TEST(a_given_parameter_is_compared_as_it_is_written)
{
	const char *head = "Parameters: {A: {Type: String, AllowedValues: [prod, 'True', False]}}\nConditions: {C: !Equals [!Ref A, 'True']}\n";

	CHECK_STR(name_of(head, "!If [C, a, b]", "A=True"), "a");
	CHECK_STR(name_of(head, "!If [C, a, b]", "A=false"), "b");
	CHECK_STR(name_of(head, "!If [C, a, b]", "A=PROD"), "f: line 1: --parameter A=PROD: that is not among its AllowedValues\n");
}

CHECK_MAIN(X(a_stack_gives_its_tables_with_all_their_settings) X(a_parameter_changes_conditions_and_only_one_table_has_a_problem)
           X(a_global_table_is_its_replica_of_this_region) X(functions_resolve_or_say_what_settles_them)
           X(variables_of_serverless_resolve_or_say_what_settles_them) X(parts_that_may_hide_tables_are_gaps) X(a_model_has_its_items_in_their_lines)
           X(descriptions_and_requests_keep_what_they_have) X(wrong_properties_are_named_with_their_lines) X(malformed_files_are_refused_with_their_lines)
           X(the_output_of_get_template_has_the_template_as_a_text) X(cycles_depth_and_expansion_are_bounded) X(items_are_not_taken_for_templates)
           X(an_included_file_may_refer_to_its_own_members_but_not_include_itself)
           X(variables_that_the_environment_lacks_come_from_dotenv_files)
           X(a_property_that_is_indented_too_little_is_named)
           X(a_later_part_of_serverless_adds_to_a_resource)
           X(a_given_parameter_is_compared_as_it_is_written))
