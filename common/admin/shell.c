#include "admin/shell.h"

#include <stdlib.h>

#include "base/mem.h"
#include "cli/quote.h"

/*
 * The first word that is neither an option nor an option's value is the service.  The body is in parentheses, so its
 * variables stay inside; exec runs the program, not this function.
 */
static const char sh_function[] =
	"# CLIs before 2.13 know no AWS_ENDPOINT_URL.\n"
	"aws() (\n"
	"\tddb_skip= ddb_service= ddb_endpoint=${AWS_ENDPOINT_URL_DYNAMODB:-${AWS_ENDPOINT_URL:-}}\n"
	"\tfor ddb_word in \"$@\"; do\n"
	"\t\tcase $ddb_skip:$ddb_word in\n"
	"\t\tskip:*) ddb_skip= ;;\n"
	"\t\t:--endpoint-url | :--endpoint-url=*) ddb_endpoint= ; break ;;\n"
	"\t\t:--region | :--profile | :--output | :--query | :--ca-bundle | :--color | :--cli-read-timeout | \\\n"
	"\t\t:--cli-connect-timeout | :--cli-binary-format) ddb_skip=skip ;;\n"
	"\t\t:-*) ;;\n"
	"\t\t*) [ -n \"$ddb_service\" ] || ddb_service=$ddb_word ;;\n"
	"\t\tesac\n"
	"\tdone\n"
	"\tcase $ddb_service in\n"
	"\tdynamodb | dynamodbstreams | sts)\n"
	"\t\t[ -z \"$ddb_endpoint\" ] || set -- --endpoint-url \"$ddb_endpoint\" \"$@\" ;;\n"
	"\tesac\n"
	"\texec aws \"$@\"\n"
	")\n";

static const char fish_function[] =
	"# CLIs before 2.13 know no AWS_ENDPOINT_URL.\n"
	"function aws\n"
	"\tset -l skip 0\n"
	"\tset -l service ''\n"
	"\tset -l endpoint $AWS_ENDPOINT_URL_DYNAMODB\n"
	"\tfor word in $argv\n"
	"\t\tif test $skip = 1\n"
	"\t\t\tset skip 0\n"
	"\t\t\tcontinue\n"
	"\t\tend\n"
	"\t\tswitch $word\n"
	"\t\t\tcase --endpoint-url '--endpoint-url=*'\n"
	"\t\t\t\tset endpoint ''\n"
	"\t\t\t\tbreak\n"
	"\t\t\tcase --region --profile --output --query --ca-bundle --color --cli-read-timeout --cli-connect-timeout "
	"--cli-binary-format\n"
	"\t\t\t\tset skip 1\n"
	"\t\t\tcase '-*'\n"
	"\t\t\tcase '*'\n"
	"\t\t\t\ttest -n \"$service\"; or set service $word\n"
	"\t\tend\n"
	"\tend\n"
	"\tif test -n \"$endpoint\"; and contains -- \"$service\" dynamodb dynamodbstreams sts\n"
	"\t\tset -p argv --endpoint-url $endpoint\n"
	"\tend\n"
	"\tcommand aws $argv\n"
	"end\n";

struct variables {
	struct {
		const char *name, *value; /* NULL: it must not be set */
	} v[22];
};

/*
 * An old session token would be sent with the new key, and some SDKs prefer a profile, a web identity or the older
 * names of a key.  "false" also overrides ~/.aws/config, where true would send the requests to AWS.
 */
static struct variables variables_of(const struct shell_settings *s)
{
	return (struct variables){ {
		{ "AWS_ENDPOINT_URL", s->endpoint },
		{ "AWS_ENDPOINT_URL_DYNAMODB", s->endpoint },
		{ "AWS_ENDPOINT_URL_DYNAMODB_STREAMS", NULL },
		{ "AWS_ENDPOINT_URL_STS", NULL },
		{ "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "false" },
		{ "AWS_USE_FIPS_ENDPOINT", NULL },
		{ "AWS_USE_DUALSTACK_ENDPOINT", NULL },
		{ "AWS_ACCESS_KEY_ID", s->key_id },
		{ "AWS_SECRET_ACCESS_KEY", s->secret },
		{ "AWS_ACCESS_KEY", NULL },
		{ "AWS_SECRET_KEY", NULL },
		{ "AWS_SESSION_TOKEN", NULL },
		{ "AWS_SECURITY_TOKEN", NULL },
		{ "AWS_CREDENTIAL_EXPIRATION", NULL },
		{ "AWS_ROLE_ARN", NULL },
		{ "AWS_WEB_IDENTITY_TOKEN_FILE", NULL },
		{ "AWS_PROFILE", NULL },
		{ "AWS_DEFAULT_PROFILE", NULL },
		{ "AWS_REGION", s->region },
		{ "AWS_DEFAULT_REGION", s->region },
		{ "AWS_EC2_METADATA_DISABLED", "true" },
		{ "DDB_HOME", s->home },
	} };
}

static void put_unset(struct buf *b, enum shell shell, const char *name)
{
	buf_fmt(b, shell == SHELL_FISH ? "set -e %s;\n" : "unset %s\n", name);
}

static void put_variable(struct buf *b, enum shell shell, const char *name, const char *value)
{
	buf_fmt(b, shell == SHELL_FISH ? "set -gx %s " : "export %s=", name);
	if (shell == SHELL_FISH)
		quote_fish_always(b, value);
	else
		quote_sh_always(b, value);
	buf_str(b, shell == SHELL_FISH ? ";\n" : "\n");
}

void shell_unset(struct buf *b, enum shell shell)
{
	struct variables all = variables_of(&(struct shell_settings){ "", "", "", "", "" });

	for (size_t i = 0; i < ARRAY_LEN(all.v); i++)
		if (all.v[i].value != NULL)
			put_unset(b, shell, all.v[i].name);
	put_unset(b, shell, "AWS_SESSION_TOKEN"); /* it would be useless without its key */
	buf_str(b,
	        shell == SHELL_FISH ? "functions -q aws; and functions -e aws;\n" : "unset -f aws 2>/dev/null || :\n");
}

void shell_set(struct buf *b, enum shell shell, const struct shell_settings *s)
{
	struct variables all = variables_of(s);

	for (size_t i = 0; i < ARRAY_LEN(all.v); i++)
		if (all.v[i].value != NULL)
			put_variable(b, shell, all.v[i].name, all.v[i].value);
		else
			put_unset(b, shell, all.v[i].name);
	buf_str(b, shell == SHELL_FISH ? fish_function : sh_function);
}

void shell_export(const struct shell_settings *s)
{
	struct variables all = variables_of(s);

	for (size_t i = 0; i < ARRAY_LEN(all.v); i++)
		if (all.v[i].value != NULL)
			setenv(all.v[i].name, all.v[i].value, 1);
		else
			unsetenv(all.v[i].name);
}
