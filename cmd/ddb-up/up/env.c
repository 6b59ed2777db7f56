#include "up/env.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/text.h"
#include "client/client.h"
#include "grammar/command.h"
#include "home/home_memory.h"
#include "home/home_region.h"

int env_with_settings(const char *home, void (*use)(const struct shell_settings *s, void *arg), void *arg)
{
	struct client_opts o = CLIENT_OPTS_INIT;
	struct client *c;
	char *id, *secret;
	int code;

	o.home = home;
	o.named_only = true;
	code = client_open(&o, &c);
	if (code != 0)
		return code;
	id = mem_copy(client_key(c)->id.p, client_key(c)->id.n);
	secret = mem_copy(client_key(c)->secret.p, client_key(c)->secret.n);
	use(&(struct shell_settings){ client_endpoint(c), client_region(c), home, id, secret }, arg);
	explicit_bzero(secret, strlen(secret));
	free(secret);
	free(id);
	client_close(c);
	return 0;
}

struct script {
	enum shell shell;
	struct buf text;
};

static void put_settings(const struct shell_settings *s, void *arg)
{
	struct script *script = arg;

	shell_set(&script->text, script->shell, s);
}

int env_run(int argc, char **argv)
{
	bool sh = false, fish = false, unset = false;
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_FLAG(0, "sh", "print commands for sh, bash and zsh (the default)", &sh),
		OPT_FLAG(0, "fish", "print commands for fish: ddb env --fish | source", &fish),
		OPT_FLAG('u', "unset", "print commands that remove the settings", &unset),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb env",
		.example = "eval \"$(ddb env)\"",
		.opts = opts,
	};
	struct script script = { 0 };
	char *first, *home;
	int code = 0;

	command_parse(&usage, argc, argv);
	if (sh && fish)
		opt_fail(&usage, "give either --sh or --fish");
	script.shell = fish ? SHELL_FISH : SHELL_SH;
	where.home = first = unset ? NULL : home_memory_or_usual(where.home);
	home = first != NULL ? home_region_find(&where) : NULL;
	if (unset)
		shell_unset(&script.text, script.shell);
	else
		code = home != NULL ? env_with_settings(home, put_settings, &script) : DDB_EXIT_USAGE;
	if (code == 0)
		code = out_write(buf_view(&script.text));
	text_forget(&script.text);
	free(home);
	free(first);
	return code;
}
