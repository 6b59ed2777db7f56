#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/quote.h"
#include "client/client.h"
#include "cluster/home_memory.h"
#include "cluster/home_region.h"
#include "up/commands.h"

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
	"\tdynamodb | dynamodbstreams)\n"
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
	"\tif test -n \"$endpoint\"; and contains -- \"$service\" dynamodb dynamodbstreams\n"
	"\t\tset -p argv --endpoint-url $endpoint\n"
	"\tend\n"
	"\tcommand aws $argv\n"
	"end\n";

enum shell { SHELL_SH, SHELL_FISH };

static void put_variable(struct buf *b, enum shell shell, const char *name, const char *value)
{
	buf_fmt(b, shell == SHELL_FISH ? "set -gx %s " : "export %s=", name);
	if (shell == SHELL_FISH)
		quote_fish_always(b, value);
	else
		quote_sh_always(b, value);
	buf_str(b, shell == SHELL_FISH ? ";\n" : "\n");
}

static void put_unset(struct buf *b, enum shell shell)
{
	static const char *const names[] = { "AWS_ENDPOINT_URL",         "AWS_ENDPOINT_URL_DYNAMODB",
		                             "AWS_ACCESS_KEY_ID",        "AWS_SECRET_ACCESS_KEY",
		                             "AWS_SESSION_TOKEN",        "AWS_REGION",
		                             "AWS_DEFAULT_REGION",       "DDB_HOME",
		                             "AWS_EC2_METADATA_DISABLED" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		buf_fmt(b, shell == SHELL_FISH ? "set -e %s;\n" : "unset %s\n", names[i]);
	buf_str(b,
	        shell == SHELL_FISH ? "functions -q aws; and functions -e aws;\n" : "unset -f aws 2>/dev/null || :\n");
}

static int put_settings(struct buf *b, enum shell shell, const char *home)
{
	struct client_opts o = CLIENT_OPTS_INIT;
	struct client *c;
	char *id, *secret;
	int code;

	o.home = home;
	code = client_open(&o, &c);
	if (code != 0)
		return code;
	id = mem_copy(client_key(c)->id.p, client_key(c)->id.n);
	secret = mem_copy(client_key(c)->secret.p, client_key(c)->secret.n);
	put_variable(b, shell, "AWS_ENDPOINT_URL", client_endpoint(c));
	put_variable(b, shell, "AWS_ENDPOINT_URL_DYNAMODB", client_endpoint(c));
	put_variable(b, shell, "AWS_ACCESS_KEY_ID", id);
	put_variable(b, shell, "AWS_SECRET_ACCESS_KEY", secret);
	/* An old session token would be sent with the new key, and some SDKs prefer a profile to the keys above. */
	buf_str(b, shell == SHELL_FISH ? "set -e AWS_SESSION_TOKEN;\nset -e AWS_PROFILE;\nset -e AWS_DEFAULT_PROFILE;\n"
	                               : "unset AWS_SESSION_TOKEN AWS_PROFILE AWS_DEFAULT_PROFILE\n");
	put_variable(b, shell, "AWS_REGION", client_region(c));
	put_variable(b, shell, "AWS_DEFAULT_REGION", client_region(c));
	put_variable(b, shell, "AWS_EC2_METADATA_DISABLED", "true");
	put_variable(b, shell, "DDB_HOME", home);
	buf_str(b, shell == SHELL_FISH ? fish_function : sh_function);
	explicit_bzero(secret, strlen(secret));
	free(secret);
	free(id);
	client_close(c);
	return 0;
}

/*
 * A script does not know the home of its `ddb up --in-memory`.  That home stands in for the usual one if the user has
 * no cluster there, and has named no other, except by the settings for an earlier cluster in memory.
 */
static char *find_home(struct home_opts where)
{
	const char *set = getenv("DDB_HOME");
	char *usual = where.home == NULL ? home_find(NULL) : NULL, *in_memory = NULL, *home;

	if (where.home == NULL && usual == NULL)
		return NULL;
	if (usual != NULL && !home_exists(usual) && (set == NULL || set[0] == '\0' || home_memory_is(usual)))
		where.home = in_memory = home_memory_only();
	home = home_region_find(&where);
	free(in_memory);
	free(usual);
	return home;
}

int env_run(int argc, char **argv)
{
	bool sh = false, fish = false, unset = false;
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		HOME_OPTS(where),
		OPT_FLAG(0, "sh", "for sh, bash, zsh and similar shells (the default)", &sh),
		OPT_FLAG(0, "fish", "for fish: ddb env --fish | source", &fish),
		OPT_FLAG('u', "unset", "print commands that remove the settings", &unset),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb env",
		.what = "print settings for clients: eval \"$(ddb env)\"",
		.opts = opts,
	};
	enum shell shell;
	struct buf b = { 0 };
	char *home;
	int code = 0;

	opt_parse(&usage, argc, argv);
	if (sh && fish)
		opt_fail(&usage, "give either --sh or --fish");
	shell = fish ? SHELL_FISH : SHELL_SH;
	home = find_home(where);
	if (unset)
		put_unset(&b, shell);
	else
		code = home != NULL ? put_settings(&b, shell, home) : DDB_EXIT_USAGE;
	if (code == 0)
		code = out_write(buf_view(&b));
	if (b.p != NULL)
		explicit_bzero(b.p, b.cap);
	buf_fini(&b);
	free(home);
	return code;
}
