/* client_find: which endpoints, region and key the settings give.  Covers service_config.c, too.  Nothing is sent. */
#include "client/client_find.h"

#include <sys/stat.h>

#include "aws_fixture.h"
#include "base/exit.h"
#include "base/mem.h"
#include "provider/provider_sts.h"
#include "said.h"

#define KEY(id) "aws_access_key_id = " id "\naws_secret_access_key = s\n"
#define AWS(region) "https://dynamodb." region ".amazonaws.com https://streams.dynamodb." region ".amazonaws.com " \
	            "https://search-dynamodb." region ".amazonaws.com " region
#define OPTS(...) ((struct client_opts){ __VA_ARGS__ })
#define NO_OPTS OPTS(.home = NULL)

/* "TABLES STREAMS SEARCH REGION KEY", with "=" for the endpoint of the tables. */
static void check_place(struct client_opts o, const char *wanted)
{
	struct client_place p;
	struct buf is = { 0 };

	CHECK_INT(client_find(&o, &p), 0);
	for (size_t i = 0; i < ARRAY_LEN(p.at); i++)
		buf_fmt(&is, "%s ", p.at[i].url != NULL ? p.at[i].url : "=");
	buf_fmt(&is, "%s %.*s", p.region, BYTES_ARG(p.cred != NULL ? cred_first(p.cred)->id : BYTES_LIT("-")));
	buf_u8(&is, 0);
	CHECK_STR((const char *)is.p, wanted);
	buf_fini(&is);
	client_find_fini(&p);
}

static int find_and_listen(struct client_opts o, struct said *said)
{
	struct client_place p;
	int code;

	said_begin(said);
	code = client_find(&o, &p);
	said_end(said);
	client_find_fini(&p);
	return code;
}

static void check_refused(struct client_opts o, const char *part)
{
	struct said said;

	CHECK_INT(find_and_listen(o, &said), DDB_EXIT_USAGE);
	CHECK(strstr(said.text, part) != NULL);
}

static void put(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	CHECK(f != NULL && fputs(text, f) >= 0 && fclose(f) == 0 && chmod(path, 0600) == 0);
}

static void make_home(const struct aws *a)
{
	CHECK(chdir(a->home) == 0 && mkdir(".ddb", 0700) == 0);
	put(".ddb/cluster", "format 1\ncluster 000102030405060708090a0b0c0d0e0f\nregion ap-south-1\n");
	put(".ddb/credentials", "[default]\n" KEY("ROOT"));
	put(".ddb/port", "8000\n");
}

static void remove_home(void)
{
	CHECK(unlink(".ddb/cluster") == 0 && unlink(".ddb/credentials") == 0 && unlink(".ddb/port") == 0);
	CHECK(rmdir(".ddb") == 0 && chdir("/") == 0);
}

static void ddb_env(void)
{
	setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:8000", 1);
	setenv("AWS_ENDPOINT_URL_DYNAMODB", "http://127.0.0.1:8000", 1);
	setenv("AWS_ACCESS_KEY_ID", "ENV", 1);
	setenv("AWS_SECRET_ACCESS_KEY", "s", 1);
	setenv("AWS_REGION", "ap-south-1", 1);
}

TEST(at_aws_streams_and_search_have_their_own_hosts)
{
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[default]\nregion = eu-west-1\n" KEY("K") "[profile f]\nuse_fips_endpoint = True\nregion = us-east-2\n" KEY("F"));
	check_place(NO_OPTS, AWS("eu-west-1") " K");
	check_place(OPTS(.endpoint = "https://dynamodb.sa-east-1.amazonaws.com"), AWS("sa-east-1") " K");
	setenv("AWS_USE_DUALSTACK_ENDPOINT", "true", 1);
	check_place(OPTS(.profile = "f"), "https://dynamodb-fips.us-east-2.api.aws https://streams-dynamodb-fips.us-east-2.api.aws "
	                                  "https://search-dynamodb-fips.us-east-2.api.aws us-east-2 F");
	check_place(OPTS(.endpoint = "http://own.test"), "http://own.test = = eu-west-1 K");
	aws_end(&a);
}

TEST(endpoints_rank_as_in_awss_tools)
{
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[default]\nendpoint_url = http://all.test\n" KEY("K")
	               "[profile t]\nendpoint_url = http://all.test\nservices = t\n" KEY("K")
	               "[profile s]\nendpoint_url = http://all.test\nservices = s\n" KEY("K")
	               "[profile only]\nservices = s\n" KEY("K")
	               "[services t]\ndynamodb =\n  endpoint_url = http://tables.test\n"
	               "[services s]\ndynamodb_streams =\r\n\tendpoint_url = http://streams.test");
	check_place(NO_OPTS, "http://all.test = = us-east-1 K");
	check_place(OPTS(.profile = "t"), "http://tables.test http://all.test = us-east-1 K");
	setenv("AWS_DEFAULT_PROFILE", "s", 1);
	check_place(NO_OPTS, "http://all.test http://streams.test = us-east-1 K");
	setenv("AWS_ENDPOINT_URL_DYNAMODB", "http://own.test", 1);
	check_place(NO_OPTS, "http://own.test = = us-east-1 K");
	check_place(OPTS(.profile = "only"), "http://own.test http://streams.test = us-east-1 K");
	setenv("AWS_ENDPOINT_URL", "http://shared.test", 1);
	check_place(NO_OPTS, "http://own.test = = us-east-1 K");
	setenv("AWS_ENDPOINT_URL_DYNAMODB_STREAMS", "http://own-streams.test", 1);
	check_place(NO_OPTS, "http://own.test http://own-streams.test = us-east-1 K");
	check_place(OPTS(.endpoint = "http://option.test"), "http://option.test = = us-east-1 K");
	check_place(OPTS(.endpoint = "https://dynamodb.us-east-1.amazonaws.com"), AWS("us-east-1") " K");
	setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true", 1);
	check_place(NO_OPTS, AWS("us-east-1") " K");
	setenv(CLIENT_FIND_OPTIONS, "--endpoint", 1);
	check_place(NO_OPTS, "http://own.test = = us-east-1 K");
	aws_end(&a);
}

TEST(a_damaged_profile_does_not_lead_to_aws)
{
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[default]\nservices = local\n" KEY("K") "[profile u]\nendpoint_url = localhost:8000\n");
	check_refused(NO_OPTS, "has no section [services local]");
	check_refused(OPTS(.profile = "u"), "endpoint_url of the profile u: \"localhost:8000\"");
	setenv("AWS_CONFIG_FILE", a.home, 1);
	check_refused(NO_OPTS, "Is a directory");
	aws_end(&a);
}

TEST(an_endpoint_that_does_not_count_does_not_lead_to_aws)
{
	static const char *const wrong[] = {
		"region = eu-west-1\n  endpoint_url = http://own.test\n",
		"dynamodb =\n  endpoint_url = http://own.test\n",
		"region = eu-west-1\nendpoint-url = http://own.test\n",
		"region = eu-west-1\nendpoint_url http://own.test\n",
		"region = eu-west-1\n services = s\n",
		"services = s\n[services s]\ndynamodb =\nendpoint_url = http://own.test\n",
		"services = s\n[services s]\ndynamodb = http://own.test\n",
		"services = s\n[services s]\ndynamodb =\n  endpoint = http://own.test\n",
	};
	struct aws a;

	aws_begin(&a);
	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		char *text = mem_fmt("[default]\n" KEY("K") "%s", wrong[i]);

		aws_config(&a, text);
		check_refused(NO_OPTS, ": this endpoint is ignored");
		free(text);
	}
	aws_config(&a, "[default]\n" KEY("K") "endpoint_discovery_enabled = true\ns3 =\n  endpoint_url = http://s3.test\nservices = s\n"
	               "[services s]\nsqs =\n  endpoint_url = http://sqs.test\n[profile other]\nendpoint = http://own.test\n");
	check_place(NO_OPTS, AWS("us-east-1") " K");
	aws_end(&a);
}

TEST(a_profile_that_is_not_named_does_not_turn_a_variables_requests_to_aws)
{
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[default]\nignore_configured_endpoint_urls = true\n" KEY("K"));
	setenv("AWS_ENDPOINT_URL", "http://own.test", 1);
	check_place(NO_OPTS, "http://own.test = = us-east-1 K");
	check_place(OPTS(.profile = "default"), AWS("us-east-1") " K");
	aws_end(&a);
}

static void check_no_key(struct client_opts o, const char *part)
{
	struct said said;

	CHECK_INT(find_and_listen(o, &said), DDB_EXIT_REFUSED);
	CHECK(strstr(said.text, part) != NULL && strstr(said.text, "/config or /") != NULL);
}

TEST(a_mistyped_profile_is_named_with_the_files_that_lack_it)
{
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[profile aws]\nregion = eu-west-1\n");
	check_no_key(OPTS(.profile = "awz", .named_only = true), "there is no profile [awz] in ");
	check_no_key(OPTS(.profile = "awz", .endpoint = "http://own.test"), "there is no profile [awz] in ");
	check_no_key(OPTS(.profile = "aws"), "the profile [aws] has no key in ");
	setenv("AWS_ACCESS_KEY_ID", "ENV", 1);
	setenv("AWS_SECRET_ACCESS_KEY", "s", 1);
	setenv("AWS_PROFILE", "awz", 1);
	check_no_key(NO_OPTS, "there is no profile [awz] in ");
	setenv("AWS_PROFILE", "default", 1);
	check_place(NO_OPTS, AWS("us-east-1") " ENV");
	aws_end(&a);
}

TEST(one_more_client_has_the_first_ones_server_whatever_the_files_say_by_now)
{
	struct client_place first, second;
	struct aws a;

	aws_begin(&a);
	aws_config(&a, "[default]\nendpoint_url = http://own.test\n" KEY("K"));
	CHECK_INT(client_find(&NO_OPTS, &first), 0);
	aws_config(&a, "[default]\nregion = eu-west-1\n" KEY("L"));
	CHECK_INT(client_find_beside(&first, NULL, &second), 0);
	CHECK_STR(second.at[SERVICE_DYNAMODB].url, "http://own.test");
	CHECK_STR(second.region, "us-east-1");
	client_find_fini(&first);
	CHECK_INT(client_find_beside(&second, "http://next.test", &first), 0);
	CHECK_STR(first.at[SERVICE_DYNAMODB].url, "http://next.test");
	CHECK(bytes_is(cred_first(first.cred)->id, "K"));
	client_find_fini(&first);
	client_find_fini(&second);
	aws_end(&a);
}

TEST(a_named_profiles_endpoint_comes_before_a_home_that_is_not_named)
{
	struct aws a;

	aws_begin(&a);
	make_home(&a);
	aws_config(&a, "[default]\nendpoint_url = http://default.test\n[profile far]\nendpoint_url = http://far.test\n" KEY("FAR")
	               "[profile keyless]\nendpoint_url = http://localhost:8000\n"
	               "[profile ann]\nendpoint_url = http://localhost:8000\nregion = us-west-2\n" KEY("ANN")
	               "[profile bob]\nregion = eu-west-1\n" KEY("BOB"));
	check_place(NO_OPTS, "http://127.0.0.1:8000 = = ap-south-1 ROOT");
	check_place(OPTS(.profile = "ann"), "http://localhost:8000 = = ap-south-1 ANN");
	check_place(OPTS(.profile = "bob"), "http://127.0.0.1:8000 = = ap-south-1 BOB");
	check_place(OPTS(.profile = "far", .home = ".ddb"), "http://127.0.0.1:8000 = = ap-south-1 FAR");
	setenv("AWS_PROFILE", "keyless", 1);
	check_place(NO_OPTS, "http://127.0.0.1:8000 = = ap-south-1 ROOT");
	setenv("AWS_PROFILE", "far", 1);
	check_place(NO_OPTS, "http://far.test = = us-east-1 FAR");
	setenv("DDB_HOME", ".ddb", 1);
	check_place(NO_OPTS, "http://127.0.0.1:8000 = = ap-south-1 ROOT");
	setenv(CLIENT_FIND_OPTIONS, "--profile", 1);
	check_place(NO_OPTS, "http://far.test = = us-east-1 FAR");
	setenv(CLIENT_FIND_OPTIONS, "--home --profile", 1);
	check_place(NO_OPTS, "http://127.0.0.1:8000 = = ap-south-1 FAR");
	remove_home();
	aws_end(&a);
}

TEST(named_only_takes_nothing_from_the_environment_but_a_key)
{
	struct aws a;

	aws_begin(&a);
	make_home(&a);
	ddb_env();
	setenv("DDB_HOME", ".ddb", 1);
	setenv("DDB_REGION_OPTION", "us-west-2", 1);
	setenv("AWS_PROFILE", "far", 1);
	setenv("AWS_ENDPOINT_URL_DYNAMODB_STREAMS", "http://streams.test", 1);
	setenv(CLIENT_FIND_OPTIONS, "--home --endpoint --profile", 1);
	aws_config(&a, "[default]\n" KEY("DEFAULT") "[profile far]\nendpoint_url = http://far.test\n" KEY("FAR")
	               "[profile prod]\nregion = eu-west-1\n" KEY("PROD"));
	check_refused(OPTS(.named_only = true), "neither endpoint_url nor region");
	check_place(OPTS(.named_only = true, .region = "eu-west-2"), AWS("eu-west-2") " ENV");
	check_place(OPTS(.named_only = true, .profile = "prod"), AWS("eu-west-1") " PROD");
	check_place(OPTS(.named_only = true, .profile = "far"), "http://far.test = = us-east-1 FAR");
	check_place(OPTS(.named_only = true, .home = ".ddb"), "http://127.0.0.1:8000 = = ap-south-1 ROOT");
	unsetenv("AWS_ACCESS_KEY_ID");
	unsetenv("AWS_SECRET_ACCESS_KEY");
	check_place(OPTS(.named_only = true, .endpoint = "http://own.test"), "http://own.test = = us-east-1 DEFAULT");
	check_refused(OPTS(.named_only = true, .region = "eu-west-2"), "ignores the profile far from the environment");
	remove_home();
	aws_end(&a);
}

static void check_sts(struct provider_opts o, const char *wanted)
{
	char *url;

	o.region = "eu-west-1";
	url = provider_sts_url(&o, false);
	CHECK_STR(url, wanted);
	free(url);
}

TEST(the_cluster_of_ddb_env_is_the_sts_of_its_own_clients_only)
{
	const char *aws = "https://dynamodb.eu-west-1.amazonaws.com", *sts = "https://sts.eu-west-1.amazonaws.com";
	struct aws a;

	aws_begin(&a);
	ddb_env();
	check_sts((struct provider_opts){ .router = "http://127.0.0.1:8000", .router_is_sts = true }, "http://127.0.0.1:8000");
	check_sts((struct provider_opts){ .router = aws }, sts);
	unsetenv("AWS_ENDPOINT_URL_DYNAMODB");
	setenv("AWS_ENDPOINT_URL_STS", "http://localhost:8000", 1);
	check_sts((struct provider_opts){ .router = aws, .named_only = true }, sts);
	setenv("AWS_ENDPOINT_URL_STS", "http://sts.test", 1);
	check_sts((struct provider_opts){ .router = aws, .named_only = true }, "http://sts.test");
	aws_config(&a, "[default]\nservices = s\n[services s]\nsts =\n  endpoint_url = http://services.test\n");
	check_sts((struct provider_opts){ .router = aws, .named_only = true }, "http://services.test");
	check_sts((struct provider_opts){ .router = aws }, "http://sts.test");
	aws_end(&a);
}

static void check_rewritten(struct client_opts o, const char *path)
{
	char why[CRED_ERROR_MAX];
	struct client_place p;
	bool changed;

	put(path, "[default]\n" KEY("OLD"));
	CHECK_INT(client_find(&o, &p), 0);
	put(path, "[default]\naws_access_key_id = NEW\n");
	CHECK(provider_update(p.provider, 1, &p.cred, true, &changed, why) == PROVIDER_REFUSED);
	CHECK(bytes_is(cred_first(p.cred)->id, "OLD"));
	put(path, "[default]\n" KEY("NEW"));
	CHECK(provider_update(p.provider, 1, &p.cred, true, &changed, why) == PROVIDER_OK);
	CHECK(changed && bytes_is(cred_first(p.cred)->id, "NEW"));
	client_find_fini(&p);
}

TEST(a_key_in_any_file_is_read_again_and_stays_while_the_file_is_half_written)
{
	struct aws a;

	aws_begin(&a);
	make_home(&a);
	check_rewritten(NO_OPTS, ".ddb/credentials");
	check_rewritten(OPTS(.profile = "default"), a.config);
	aws_config(&a, "");
	setenv("AWS_SHARED_CREDENTIALS_FILE", "keys", 1);
	check_rewritten(OPTS(.endpoint = "http://own.test"), "keys");
	CHECK(unlink("keys") == 0);
	remove_home();
	aws_end(&a);
}

CHECK_MAIN(X(at_aws_streams_and_search_have_their_own_hosts) X(endpoints_rank_as_in_awss_tools) X(a_damaged_profile_does_not_lead_to_aws)
           X(a_named_profiles_endpoint_comes_before_a_home_that_is_not_named) X(named_only_takes_nothing_from_the_environment_but_a_key)
           X(an_endpoint_that_does_not_count_does_not_lead_to_aws) X(a_mistyped_profile_is_named_with_the_files_that_lack_it)
           X(a_profile_that_is_not_named_does_not_turn_a_variables_requests_to_aws)
           X(one_more_client_has_the_first_ones_server_whatever_the_files_say_by_now)
           X(the_cluster_of_ddb_env_is_the_sts_of_its_own_clients_only)
           X(a_key_in_any_file_is_read_again_and_stays_while_the_file_is_half_written))
