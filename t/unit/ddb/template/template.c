/* template: the tables of templates, models and descriptions; what is said of that which cannot be resolved; the limits. */
#include "cmd/ddb/template/template.h"

#include <stdlib.h>

#include "check.h"
#include "base/file.h"
#include "base/mem.h"
#include "cmd/ddb/template/template_batch.h"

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
		{ "broken.yaml", "Resources: {T: [" },
		{ "self.yaml", "Resources: {S: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: ./self.yaml}}}" },
		{ "db/child.yaml", "Parameters: {Name: {Type: String}, Stage: {Type: String, Default: own}}\nResources:\n"
		                   " T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Sub '${Name}-${Stage}'}}\n"
		                   " Deep: {Type: AWS::Serverless::Application, Properties: {Location: ./deep.template}}" },
		{ "db/deep.template", "{\"Resources\": {\"Log\": {\"Type\": \"AWS::Serverless::SimpleTable\"}}}" },
	};

	(void)arg;
	if (strcmp(path, "nested.yaml") == 0)
		return file_read(SAMPLES "nested.yaml", text) == 0;
	for (size_t i = 0; i < sizeof files / sizeof *files; i++)
		if (strcmp(path + (strncmp(path, "./", 2) == 0 ? 2 : 0), files[i][0]) == 0)
			buf_str(text, files[i][1]);
	return text->n > 0;
}

/* parameter may be NULL. */
static bool parse(struct bytes text, const char *parameter)
{
	struct template_given given = { .parameters = { { parameter }, parameter != NULL }, .region = "us-east-1", .account = "012",
		.items = true, .variable = variable, .include = include };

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
	CHECK(got.v[0].replicas_n == 2 && strcmp(got.v[0].replicas[0].region, "eu-west-1") == 0 && got.v[0].replicas[0].settings == NULL);
	CHECK_STR(got.v[0].replicas[1].settings, "GlobalSecondaryIndexes, ReadProvisionedThroughputSettings");
	CHECK(got.v[0].targets_n == 1 && got.v[0].targets[0].write && got.v[0].targets[0].policy == NULL);
}

TEST(functions_resolve_or_say_what_settles_them)
{
	const char *head = "Parameters: {A: {Type: String}, P: {Type: AWS::SSM::Parameter::Value<String>, Default: /p}}\nMappings: {M: {a: {b: c}}}\n";

	CHECK_STR(name_of(head, "!Sub ${A}-${AWS::Region}", "A=x=y"), "x=y-us-east-1");
	CHECK_STR(name_of(head, "!Sub ${A}-${AWS::StackId}-${A}", NULL),
	          "f: line 7: A is a parameter without a default; give it with --parameter A=VALUE\n"
	          "f: line 7: AWS::StackId has no value until the stack is deployed; give it with --parameter AWS::StackId=VALUE\n");
	CHECK_STR(name_of(head, "!Sub ${AWS::AccountId}-${aws:accountId}", NULL), "012-012");
	CHECK_STR(name_of(head, "!Ref P", NULL), "f: line 7: P is a value in Parameter Store; give it with --parameter P=VALUE\n");
	CHECK_STR(name_of(head, "!GetAtt [Queue, Name]", "Queue.Name=q"), "q");
	CHECK_STR(name_of(head, "!Join ['', [a, !Ref AWS::NoValue, 007]]", NULL), "a007");
	CHECK_STR(name_of(head, "!FindInMap [M, a, z, DefaultValue: d]", NULL), "d");
	CHECK_STR(name_of(head, "!FindInMap [M, a, z]", NULL), "f: line 7: Mappings has no M, a, z; --parameter or --region chooses other keys\n");
	CHECK_STR(name_of(head, "!Select [2, [a, b]]", NULL), "f: line 7: Fn::Select takes [index, list], with an index that is in range\n");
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
	CHECK(has(&got.notes, "s3:bucket/key has no value until the stack is deployed, so its fallback is used"));
	CHECK_STR(name_of("", "${file(a.js):b}", NULL), "f: line 5: file(a.js):b is neither YAML nor JSON; give it with --parameter 'file(a.js):b=VALUE'\n");
	CHECK_STR(name_of("", "!Sub ${AWS::Region}-${sls:stage}", NULL), "us-east-1-dev");
	CHECK_STR(name_of("", "${SHELL:-a,b}", NULL), "${SHELL:-a,b}");
	CHECK_STR(name_of("", "${self:a", NULL), "f: line 5: a variable begins with ${, but has no closing }\n");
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
	CHECK_STR(text(&got.v[0].notes), "f: line 6: AutoScalingRead is left out\nf: line 6: the target has no MinCapacity\nf: line 6: the target has no MaxCapacity\n");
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
	CHECK_STR(refusal("a: 1\nb: 2\na: 3\n"), "f: line 3: the key a occurs twice; see line 1\n");
	CHECK_STR(refusal("a: &a [*a]"), "f: line 1: *a: no anchor of that name ends before this line\n");
	CHECK_STR(refusal("a: {<<: 1}"), "f: line 1: the YAML merge key << accepts only maps\n");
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
	CHECK_STR(name_of(head, "!If [C, a, b]", "A=PROD"), "f: line 1: --parameter A=PROD: that is not among its AllowedValues: prod, True, False\n");
}

/* The tables as ID=NAME, and the seeds of each.  Valid until the next call. */
static const char *summary(void)
{
	struct buf b = { 0 };

	for (const struct template_table *t = got.v; t != NULL && t < got.v + got.n; t++) {
		buf_fmt(&b, "%s%s=%s", b.n > 0 ? " " : "", t->id != NULL ? t->id : "", t->name != NULL ? t->name : "?");
		for (size_t i = 0; i < t->seeds.n; i++)
			buf_fmt(&b, ",%s", t->seeds.v[i]);
	}
	text(&b);
	buf_fini(&b);
	return shown;
}

static const char *tables_of(const char *input, const char *parameter)
{
	return parse(bytes_str(input), parameter) ? summary() : text(&got.error);
}

TEST(a_repeated_key_is_an_error_only_where_a_table_needs_it)
{
	CHECK_STR(name_of("Outputs: {A: 1}\nOutputs: {B: 2}\n", "a\n  Q: {Type: AWS::SQS::Queue, Type: AWS::SNS::Topic}\n  R: {Type: x}\n  R: {Type: y}", NULL), "a");
	CHECK_STR(text(&got.notes), "f: line 8: the key Type occurs twice; see line 8\nf: line 10: the key R occurs twice; see line 9\n"
	                            "f: line 2: the key Outputs occurs twice; see line 1\n");
	CHECK_STR(text(&got.gaps), "");
	CHECK_STR(tables_of("{\"Resources\": {\"T\": {\"Type\": \"AWS::Serverless::SimpleTable\"}, \"Q\": {\"Type\": \"q\", \"a\": 1,\n\"a\": 2}}}", NULL), "T=T");
	CHECK_STR(text(&got.notes), "f: line 2: the key a occurs twice; see line 1\n");
	CHECK_STR(name_of("", "a\n      TableName: a", NULL), "a");
	CHECK_STR(name_of("", "a\n      TableName: a\n      TableName: b", NULL), "f: line 6: the key TableName occurs twice; see line 5\n");
	CHECK_STR(name_of("Parameters: {P: {Default: a, Default: b}}\n", "!Ref P", NULL), "f: line 1: the key Default occurs twice; see line 1\n");
	CHECK_STR(name_of("Globals: {SimpleTable: {a: 1}, SimpleTable: {}}\n", "a", NULL), "f: line 1: the key SimpleTable occurs twice; see line 1\n");
	CHECK_STR(tables_of(SIMPLE "  T: {Type: AWS::SQS::Queue}\n", NULL), "");
	CHECK(has(&got.gaps, "line 5: the key T occurs twice"));
	CHECK_STR(tables_of(SIMPLE "Resources: {}\n", NULL), "");
	CHECK(has(&got.gaps, "line 5: the key Resources occurs twice"));
	CHECK_STR(refusal("{\"DataModel\": [{\"TableData\": [{\"a\": 1, \"a\": 2}]}]}"), "f: line 1: the key a occurs twice; see line 1\n");
}

TEST(malformed_json_is_refused_with_what_is_missing)
{
	CHECK_STR(refusal("{\"a\" 1}"), "f: line 1: malformed JSON: expected a colon\n");
	CHECK_STR(refusal("{\na: 1}"), "f: line 2: malformed JSON: expected a quoted name\n");
	CHECK_STR(refusal("[1\n\n}"), "f: line 3: malformed JSON: expected a comma or ]\n");
	CHECK_STR(refusal("{\"a\": [1,"), "f: line 1: malformed JSON: unexpected end\n");
	CHECK(strstr(refusal("[\"a\\"), "malformed JSON") != NULL);
	CHECK_STR(only_name("{\"KeySchema\": [], \"TableName\": \"a\\\"\\\\\\u00e9\"}", NULL), "a\"\\\xc3\xa9");
}

TEST(the_stack_has_a_name_by_default)
{
	CHECK_STR(name_of("", "!Sub ${AWS::StackName}-a", NULL), "local-a");
	CHECK_STR(text(&got.notes), "f: line 1: AWS::StackName is assumed to be local; set it with --parameter AWS::StackName=NAME\n");
	CHECK_STR(name_of("", "!Ref AWS::StackName", "AWS::StackName=shop"), "shop");
	CHECK_STR(text(&got.notes), "");
	CHECK_STR(name_of("", "a", NULL), "a");
	CHECK_STR(text(&got.notes), "");
}

#define PARENT "Parameters: {Name: {Default: top}, Stage: {Default: dev}}\nResources:\n A: {Type: AWS::CloudFormation::Stack, "

TEST(nested_stacks_get_the_parameters_of_their_parents)
{
	const char *two = PARENT "Properties: {TemplateURL: db/child.yaml, Parameters: {Name: !Sub '${Name}-a', Stage: !Ref AWS::NoValue}}}\n"
	                  " B: {Type: AWS::CloudFormation::Stack, Metadata: {'aws:asset:path': db/child.yaml},\n"
	                  "     Properties: {TemplateURL: 'https://s3/x', Parameters: {Name: b, Stage: !Ref Stage}}}";

	CHECK_STR(tables_of(two, "Name=x"), "A/Deep/Log=A-Deep-Log A/T=x-a-own B/Deep/Log=B-Deep-Log B/T=b-dev");
	CHECK_STR(tables_of(two, "Stage=qa"), "A/Deep/Log=A-Deep-Log A/T=top-a-own B/Deep/Log=B-Deep-Log B/T=b-qa");
	CHECK_STR(tables_of(PARENT "Properties: {TemplateURL: db/child.yaml, Parameters: {Name: !GetAtt Api.Id}}}", NULL), "A/Deep/Log=Log A/T=?");
	CHECK(has(&got.v[1].name_problems, "f: line 3: Api.Id has no value until the stack is deployed"));
	CHECK_STR(tables_of(PARENT "Condition: C, Properties: {TemplateURL: db/deep.template}}", NULL), "A/Log=Log");
	CHECK(has(&got.v[0].problems, "Conditions has no C"));
	if (!sample(SAMPLES "nested.yaml", "AWS::StackName=s", 4))
		return;
	CHECK_STR(summary(), "Inner/More/More=more-${sls:stage} Inner/Things=s-Inner-things More/More=more-${sls:stage} Things=s-things");
	CHECK(has(&got.v[3].schema, "{\"Key\":\"of\",\"Value\":\"s-Inner-things\"}"));
	CHECK(got.v[1].replicas_n == 1 && got.v[3].replicas_n == 1 && got.v[0].replicas_n == 0);
	CHECK(has(&got.notes, "nested.yaml: line 5: Inner is left out: its condition Outer is false"));
}

TEST(a_nested_stack_that_cannot_be_read_is_named_and_a_cycle_is_refused)
{
	CHECK_STR(tables_of(PARENT "Properties: {TemplateURL: gone.yaml}}\n B: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: 's3://b/k'}}\n"
	                    " C: {Type: AWS::Serverless::Application, Properties: {Location: {ApplicationId: a}}}\n"
	                    " D: {Type: AWS::Serverless::Application, Properties: {Location: custom.yml}}", NULL), "");
	CHECK_STR(text(&got.notes), "f: line 3: A is left out: the template of this nested stack, gone.yaml, cannot be read\n"
	                            "f: line 4: B is left out: the template of this nested stack is not a local file\n"
	                            "f: line 5: C is left out: the template of this nested stack is not a local file\n"
	                            "f: line 6: D is left out: the template of this nested stack, custom.yml, has no Resources\n");
	CHECK_STR(refusal(PARENT "Properties: {TemplateURL: self.yaml}}"), "self.yaml: line 1: the stack S contains itself, or is nested more than 16 levels deep\n");
	CHECK(strstr(refusal(PARENT "Properties: {TemplateURL: !GetAtt A.Outputs.X}}"), "refers to itself") != NULL);
}

TEST(a_malformed_file_is_an_error_only_where_a_table_needs_it)
{
	CHECK_STR(name_of("", "a\n      SSESpecification: {KMSMasterKeyId: !GetAtt A.Outputs.Key}\n"
	                  "  A: {Type: AWS::CloudFormation::Stack, Properties: {TemplateURL: broken.yaml}}", NULL), "a");
	CHECK(got.gaps.n == 0 && has(&got.notes, "tables of the stack A may be left out\nbroken.yaml: line "));
	CHECK(strncmp(name_of("", "${file(broken.yaml):a, 'b'}", NULL), "broken.yaml: line ", 18) == 0);
}

#define AMPLIFY(name) "Resources: {T: {Type: Custom::AmplifyDynamoDBTable, Properties: {tableName: " name ", billingMode: !Ref Mode}}}"

TEST(only_the_name_of_a_table_of_amplify_has_values_by_default)
{
	CHECK_STR(tables_of(AMPLIFY("!Sub 'Todo-${Api.ApiId}-NONE'"), NULL), "T=Todo-local-NONE");
	CHECK_STR(text(&got.notes), "f: line 1: Api.ApiId is assumed to be local; set it with --parameter Api.ApiId=NAME\n");
	CHECK(got.v[0].optional && has(&got.v[0].problems, "--parameter Mode=VALUE"));
	CHECK_STR(tables_of(AMPLIFY("!Sub 'Todo-${Api.ApiId}-NONE'"), "Api.ApiId=abc"), "T=Todo-abc-NONE");
	CHECK_STR(text(&got.notes), "");
}

TEST(a_table_of_amplify_has_its_settings)
{
	if (!sample(SAMPLES "amplify.json", NULL, 1))
		return;
	CHECK_STR(summary(), "TodoTable=Todo-abc-NONE");
	CHECK_STR(text(&got.v[0].schema), "{" KEY ",\"GlobalSecondaryIndexes\":[{\"IndexName\":\"all\",\"KeySchema\":[{\"AttributeName\":\"id\",\"KeyType\":\"HASH\"}],"
	          "\"Projection\":{\"ProjectionType\":\"ALL\"}}],\"BillingMode\":\"PAY_PER_REQUEST\","
	          "\"StreamSpecification\":{\"StreamEnabled\":true,\"StreamViewType\":\"NEW_AND_OLD_IMAGES\"},\"SSESpecification\":{\"Enabled\":true},"
	          "\"TimeToLiveSpecification\":{\"AttributeName\":\"_ttl\",\"Enabled\":true}}");
	CHECK_STR(text(&got.v[0].notes), "f: line 8: KMSMasterKeyId is left out\n");
}

TEST(other_resources_that_concern_tables_are_named)
{
	CHECK_STR(name_of("", "a\n  A: {Type: Custom::AWS, Properties: {Create: '{\"service\":\"DynamoDB\"}'}}\n"
	                  "  B: {Type: AWS::CloudFormation::CustomResource, Properties: {Into: !GetAtt T.Arn}}\n"
	                  "  C: {Type: AWS::ApplicationAutoScaling::ScalableTarget, Properties: {ServiceNamespace: dynamodb}}\n"
	                  "  D: {Type: AWS::DynamoDb::Table}\n  E: {Properties: {KeySchema: []}}\n"
	                  "  F: {Type: Custom::DynamoDBReplica, Properties: {TableName: other, Region: eu-west-1}}\n"
	                  "  G: {Type: Custom::DynamoDBReplica, Properties: {TableName: a, Region: !Ref Far}}\n"
	                  "  H: {Type: Custom::S3AutoDeleteObjects, Properties: {Bucket: b}}\n  I: {Type: AWS::IAM::Role, Properties: {On: !Ref T}}", NULL), "a");
	CHECK_STR(text(&got.notes), "f: line 6: A is left out: it is a custom resource, which may change tables or write items\n"
	                            "f: line 7: B is left out: it is a custom resource, which may change tables or write items\n"
	                            "f: line 9: D is left out: ddb does not know its Type\n"
	                            "f: line 10: E is left out: it is among the resources, but has no Type\n"
	                            "f: line 8: C is left out: its ResourceId and ScalableDimension name no capacity of a table or an index\n"
	                            "f: line 11: F is left out: it is a replica of a table that the file does not create\n");
	CHECK(has(&got.v[0].notes, "line 12: a replica is left out") && has(&got.v[0].notes, "--parameter Far=VALUE"));
}

#define TARGET "{Type: AWS::ApplicationAutoScaling::ScalableTarget, Properties: {ServiceNamespace: dynamodb, MinCapacity: '2', "
#define POLICY "{Type: AWS::ApplicationAutoScaling::ScalingPolicy, Properties: {TargetTrackingScalingPolicyConfiguration: {TargetValue: 62.5}, "
#define READS "ScalableDimension: 'dynamodb:table:ReadCapacityUnits'"
#define INDEX "ScalableDimension: 'dynamodb:index:WriteCapacityUnits', ResourceId: !Join ['', [table/, !Ref T, /index/by-n]]"

TEST(targets_and_policies_find_their_table_or_are_named)
{
	const struct template_target *x;

	CHECK(parse(BYTES_LIT("Resources:\n T: {Type: AWS::Serverless::SimpleTable}\n"
	                      " A: " POLICY "PolicyName: a, ScalingTargetId: !Ref B}}\n"
	                      " B: " TARGET "MaxCapacity: 9, " READS ", ResourceId: !Sub 'table/${T}', RoleARN: !GetAtt R.Arn, ScheduledActions: [a]}}\n"
	                      " C: " TARGET "MaxCapacity: 8, " INDEX "}}\n D: " POLICY INDEX "}}\n"
	                      " E: " TARGET "MaxCapacity: 8, " READS ", ResourceId: table/other}}\n"
	                      " F: " TARGET "MaxCapacity: 8, " READS ", ResourceId: !Ref Loop}}\n"
	                      " G: " POLICY "ScalingTargetId: !Ref B}}\n"
	                      " H: {Type: AWS::ApplicationAutoScaling::ScalableTarget, Properties: {ServiceNamespace: ecs}}\n"
	                      " I: " POLICY "ScalingTargetId: !Ref H}}\nParameters: {Loop: {Default: !Ref Loop}}\n"), NULL));
	CHECK_INT(got.n == 1 ? got.v[0].targets_n : 0, 2);
	if (got.n != 1 || got.v[0].targets_n != 2)
		return;
	x = got.v[0].targets;
	CHECK(x[0].index == NULL && !x[0].write && x[1].write && x[1].policy != NULL && x[1].policy_name == NULL);
	CHECK_STR(x[0].settings, "{\"MinCapacity\":2,\"MaxCapacity\":9}");
	CHECK_STR(x[0].policy, "{\"TargetValue\":62.5,\"PredefinedMetricSpecification\":{\"PredefinedMetricType\":\"DynamoDBReadCapacityUtilization\"}}");
	CHECK_STR(x[0].policy_name, "a");
	CHECK_STR(x[1].index, "by-n");
	CHECK_STR(text(&got.v[0].notes), "f: line 4: ScheduledActions is left out\nf: line 9: G is left out: its target has another policy\n");
	CHECK(has(&got.notes, "line 7: E is left out: it scales a table that the file does not create"));
	CHECK(has(&got.notes, "line 8: F is left out: the resource that it scales cannot be resolved"));
	CHECK(strstr(shown, "H is") == NULL && strstr(shown, "I is") == NULL);
}

TEST(seeds_of_serverless_follow_its_categories_and_stages)
{
	if (!sample(SAMPLES "seeds.yml", NULL, 4))
		return;
	CHECK_STR(summary(), "Parts=Parts Things=things-dev,test.json,./a.json,b.json,raw.json data/Kept=shop-dev-data =elsewhere");
	CHECK_STR(text(&got.notes), "f: line 9: source is left out: a seed has no such field\n"
	                            "f: line 8: the seed large is left out; --parameter opt:seed=NAME,... chooses the seeds\n");
	CHECK_STR(text(&got.v[1].notes), "f: line 9: the seed made.js is left out: JavaScript is not run; write its items as JSON\n");
	CHECK(got.named.n == 6 && strcmp(got.named.v[5], "large.json") == 0);
	if (sample(SAMPLES "seeds.yml", "opt:seed=large", 3))
		CHECK_STR(summary(), "Parts=Parts,large.json Things=things-dev data/Kept=shop-dev-data");
	CHECK_STR(tables_of("service: s\ncustom: {dynamodb: {seed: {}}}", "opt:seed=lrage"), "f: line 2: there is no seed called lrage; the file has none\n");
	CHECK_STR(tables_of("service: s\ncustom: {dynamodb: {seed: {}, start: {seed: lrage}}}", NULL), "");
	CHECK(has(&got.seed_gaps, "there is no seed called lrage"));
	if (sample(SAMPLES "seeds.yml", "opt:stage=live", 3))
		CHECK_STR(summary(), "Parts=Parts Things=things-live data/Kept=shop-live-data");
	CHECK(has(&got.notes, "line 4: the seeds are left out: `stages` does not list live"));
}

TEST(what_else_a_serverless_says_about_tables_and_items_is_named)
{
	CHECK_STR(tables_of("service: s\ncustom:\n serverless-dynamodb: {seed: {a: {sources: [{table: '${env:NONE}'}, {table: t, sources: a.json}]}, b: [1]}}\n"
	                    " dynamodb: {seed: {}, migration: {dir: m}}\nconstructs: {c: {type: database/dynamodb-single-table}}", NULL), "=t");
	CHECK_STR(text(&got.seed_gaps), "f: line 3: env:NONE is not set; give it with --parameter env:NONE=VALUE\n"
	                                "f: line 3: a seed needs a list of files here\nf: line 3: a seed needs `sources`, a list of tables, here\n");
	CHECK(has(&got.notes, "line 4: the seeds in custom.dynamodb are left out") && has(&got.notes, "line 4: `migration` is left out") &&
	      has(&got.notes, "line 5: the construct c is left out"));
	CHECK_STR(tables_of("service: s\nplugins: [serverless-dynamodb-local]\ncustom: ${file(c.js)}", NULL), "");
	CHECK(has(&got.notes, "line 3: any seeds are left out"));
	CHECK_STR(tables_of("provider: {stackParameters: [{ParameterKey: P, ParameterValue: '${sls:stage}'}]}\nresources: {Parameters: {P: {Type: String}},\n"
	                    " Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref P}}}}", NULL), "T=dev");
	CHECK_STR(tables_of("provider: {stackParameters: [{ParameterKey: P, ParameterValue: '${ssm:p}'}]}\nresources: {Parameters: {P: {Default: d}},\n"
	                    " Resources: {T: {Type: AWS::Serverless::SimpleTable, Properties: {TableName: !Ref P}}}}", NULL), "T=d");
	CHECK(has(&got.notes, "line 2: P uses its default, not the value in stackParameters"));
}

TEST(a_migration_has_its_seeds_in_their_lines)
{
	if (sample(SAMPLES "migration.json", NULL, 1))
		CHECK_STR(text(&got.v[0].items), "\n{\"id\":\"1\",\"n\":1.50}\n{\"id\":\"2\",\"tags\":[\"a\",null]}");
	CHECK(template_recognize(BYTES_LIT("{\"Table\":{\"KeySchema\":[]},\"Seeds\":[]}")));
	CHECK_STR(tables_of("Table: {TableName: t, KeySchema: [], data: [{id: 1}]}\nitems: []\nseeds: [{id: 2}]", NULL), "=t");
	CHECK_STR(text(&got.v[0].notes), "f: line 1: ddb does not know data; if that is a list of items, they are not loaded\nf: line 2: items is left out\n");
	CHECK_STR(text(&got.v[0].items), "\n\n{\"id\":2}");
}

/* The item of a model as the loader gets it. */
static const char *model_item(const char *item)
{
	char *all = mem_fmt("{\"DataModel\": [{\"TableData\": [%s]}]}", item);
	bool ok = parse(bytes_str(all), NULL);

	free(all);
	return text(ok ? &got.v[0].items : &got.error);
}

TEST(values_within_the_maps_of_a_model_get_their_types)
{
	static const char *const kept[] = { "{\"a\":{\"M\":{\"M\":{\"S\":\"x\"}}}}", "{\"a\":{\"M\":{\"M\":{\"M\":{}}}},\"b\":{\"L\":[{\"SS\":[\"x\"]}]}}",
		                            "{\"a\":{\"M\":{\"b\":1}},\"id\":1}", "{\"a\":{\"M\":{\"b\":{\"N\":\"x\"}}}}" };

	if (sample(SAMPLES "plain-maps.json", NULL, 1))
		CHECK_STR(text(&got.v[0].items), "\n{\"box\":{\"M\":{\"open\":{\"BOOL\":true},\"size\":{\"M\":{\"L\":{\"L\":[{\"N\":\"1.50\"},{\"S\":\"2\"},"
		          "{\"NULL\":true},{\"N\":\"3\"}]},\"M\":{\"N\":\"4\"}}}}},\"id\":{\"S\":\"1\"},\"twice\":{\"M\":{\"a\":{\"N\":\"4\"}}}}");
	CHECK_STR(model_item("{\"a\":{\"L\":{\"L\":[{}]}}}"), "{\"a\":{\"L\":[{\"M\":{}}]}}");
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		CHECK_STR(model_item(kept[i]), kept[i]);
}

static bool next_batch(void *arg, struct bytes *object, unsigned *line)
{
	const char *const **next = arg;

	*line += 10;
	*object = bytes_str(**next != NULL ? **next : "");
	return *(*next)++ != NULL;
}

static const char *batches(const char *const *objects)
{
	template_fini(&got);
	got = (struct template){ .v = NULL };
	return template_batch_read(&got, "f", next_batch, &objects) ? summary() : text(&got.error);
}

TEST(batches_are_sorted_by_their_tables)
{
	CHECK(template_batch_recognize(BYTES_LIT("{\"a\":[],\"b\":[{\"PutRequest\":{\"Item\":{}}}]}")));
	CHECK(template_batch_recognize(BYTES_LIT("[{\"ReturnConsumedCapacity\":\"NONE\",\"RequestItems\":{\"a\":[{\"DeleteRequest\":{\"K")));
	CHECK(!template_batch_recognize(BYTES_LIT("{\"log\":[{\"PutRequest\":{}}],\"id\":1}")));
	CHECK(!template_batch_recognize(BYTES_LIT("{\"a\":[{\"id\":1}]}")));
	CHECK(!template_batch_recognize(BYTES_LIT("[{\"PutRequest\":{\"Item\":{}}}]")));
	CHECK_STR(batches((const char *const[]){ "{\"a\":[1,\n2],\"b\":[]}", "{\"RequestItems\":{\"a\":[3]},\"ConsumedCapacity\":[]}", NULL }), "=a =b");
	CHECK_STR(text(&got.v[0].items), "\n\n\n\n\n\n\n\n\n[1,\n2]\n\n\n\n\n\n\n\n\n\n[3]");
	CHECK_STR(batches((const char *const[]){ "{\"a\":[],\"arn:aws:dynamodb:us-east-1:000000000000:table/a\":[]}", NULL }), "=a");
	CHECK_STR(batches((const char *const[]){ "{\"a\":[],\n\"id\":1}", NULL }), "f: line 11: id is not a list of requests\n");
	CHECK_STR(batches((const char *const[]){ "{\"a\":[\n", NULL }), "f: line 11: malformed JSON: unexpected end\n");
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
           X(a_given_parameter_is_compared_as_it_is_written)
           X(a_repeated_key_is_an_error_only_where_a_table_needs_it)
           X(malformed_json_is_refused_with_what_is_missing)
           X(the_stack_has_a_name_by_default)
           X(nested_stacks_get_the_parameters_of_their_parents)
           X(a_nested_stack_that_cannot_be_read_is_named_and_a_cycle_is_refused)
           X(a_malformed_file_is_an_error_only_where_a_table_needs_it)
           X(only_the_name_of_a_table_of_amplify_has_values_by_default)
           X(a_table_of_amplify_has_its_settings)
           X(other_resources_that_concern_tables_are_named)
           X(targets_and_policies_find_their_table_or_are_named)
           X(seeds_of_serverless_follow_its_categories_and_stages)
           X(what_else_a_serverless_says_about_tables_and_items_is_named)
           X(a_migration_has_its_seeds_in_their_lines)
           X(values_within_the_maps_of_a_model_get_their_types)
           X(batches_are_sorted_by_their_tables))
