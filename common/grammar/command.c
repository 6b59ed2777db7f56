#include "grammar/command.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/spawn.h"
#include "grammar/effect.h"
#include "grammar/target.h"

#define ANSWER_MAX 16

#define PROGRAM_DDB "ddb"
#define PROGRAM_UP "ddb-up"
#define PROGRAM_ADMIN "ddb-admin"
#define PROGRAM_SYNC "ddb-sync"
#define PROGRAM_BENCH "ddb-bench"
#define PROGRAM_WEB "ddb-web"

const struct command command_table[] = {
#define GROUP(title) { .name = title },
#define COMMAND(name, program, target, run, summary) { name, PROGRAM_##program, summary, COMMAND_##target },
#include "grammar/commands.def"
	{ .name = NULL },
};

const struct command *command_find(const char *word)
{
	const char *name = strcmp(word, "describe") == 0 ? "desc" : strcmp(word, "delete") == 0 ? "del" : word;

	for (const struct command *c = command_table; c->name != NULL; c++)
		if (c->program != NULL && strcmp(c->name, name) == 0)
			return c;
	return NULL;
}

void command_exec(const char *program, const char *const *argv)
{
	char own[PATH_MAX], its[PATH_MAX], *path;
	bool loops;

	/* The second way serves without /proc, and when an upgrade has replaced this program's file. */
	if (realpath(SPAWN_SELF, own) == NULL && realpath((const char *)getauxval(AT_EXECFN), own) == NULL) {
		log_err("%s cannot be found, because this program's executable was moved or deleted: %m", program);
		log_queue_exit(DDB_EXIT_USAGE);
	}
	path = mem_fmt("%.*s/%s", (int)(strrchr(own, '/') - own), own, program);
	loops = realpath(path, its) != NULL && strcmp(its, own) == 0;
	if (!loops)
		execv(path, (char *const *)argv);
	log_err("%s: %s; this command needs that program, so install all programs of ddb in one directory", path,
	        loops ? "it is a link to another program, or a copy of one" : strerror(errno));
	log_queue_exit(DDB_EXIT_USAGE);
}

static const char *option_text(const struct opt_usage *usage, const char *name)
{
	const struct opt *o = opt_find(usage->opts, name);

	return o != NULL && o->type == OPT_TYPE_STR ? *o->to.str : NULL;
}

/* A number that changes when the option is given with another value than its default. */
static uint64_t value_of(const struct opt *o)
{
	switch (o->type) {
	case OPT_TYPE_FLAG:
		return *o->to.flag;
	case OPT_TYPE_STR:
		return (uintptr_t)*o->to.str;
	case OPT_TYPE_LIST:
		return o->to.list->n;
	case OPT_TYPE_CHOICE:
		return (uint64_t)*o->to.choice;
	case OPT_TYPE_U64:
	case OPT_TYPE_MS:
	case OPT_TYPE_SIZE:
		return *o->to.u64;
	default:
		return 0;
	}
}

static int parse_options(const struct opt_usage *usage, int argc, char **argv, char **given)
{
	uint64_t *defaults = NULL;
	struct buf names = { 0 };
	size_t n = 0;
	int first;

	for (const struct opt *o = usage->opts; o != NULL && o->type != OPT_TYPE_END; o++)
		MEM_PUSH(defaults, n, value_of(o));
	first = opt_parse(usage, argc, argv);
	for (size_t i = 0; i < n; i++)
		if (value_of(&usage->opts[i]) != defaults[i])
			buf_fmt(&names, "%s ", usage->opts[i].name);
	buf_u8(&names, 0);
	*given = (char *)names.p;
	free(defaults);
	return first;
}

int command_parse_given(const struct opt_usage *usage, int argc, char **argv, char **given)
{
	const struct command *c = command_find(usage->program + strlen("ddb "));
	struct opt_usage whole = *usage;
	char both[256];
	int first;

	assert(c != NULL);
	whole.what = c->summary;
	if (usage->what != NULL) {
		snprintf(both, sizeof both, "%s\n%s", whole.what, usage->what);
		whole.what = both;
	}
	first = parse_options(&whole, argc, argv, given);
	effect_declare(c->name, argv + first, *given);
	if (c->target == COMMAND_ON_HOME && opt_find(usage->opts, "port") == NULL)
		target_check(usage, &(struct target){ .home = option_text(usage, "home"),
		                                      .region = option_text(usage, "region") });
	return first;
}

int command_parse(const struct opt_usage *usage, int argc, char **argv)
{
	char *given;
	int first = command_parse_given(usage, argc, argv, &given);

	free(given);
	return first;
}

bool command_confirm(const char *fmt, ...)
{
	char answer[ANSWER_MAX] = "", *text;
	struct buf question = { 0 };
	va_list ap;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	escape_put(&question, bytes_str(text), "");
	buf_str(&question, " [y/N] ");
	out_to(STDERR_FILENO, "standard error", buf_view(&question));
	buf_fini(&question);
	free(text);
	return fgets(answer, sizeof answer, stdin) != NULL && (answer[0] == 'y' || answer[0] == 'Y');
}
