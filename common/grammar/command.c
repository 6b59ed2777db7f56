#include "grammar/command.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/mem.h"
#include "base/out.h"

#define ANSWER_MAX 16

static const struct {
	const char *program, *summary;
} summaries[] = {
#define GROUP(title)
#define COMMAND(name, run, summary) { "ddb " name, summary },
#include "grammar/commands.def"
};

int command_parse(const struct opt_usage *usage, int argc, char **argv)
{
	struct opt_usage whole = *usage;
	char both[256];

	whole.what = NULL;
	for (size_t i = 0; i < ARRAY_LEN(summaries); i++)
		if (strcmp(summaries[i].program, usage->program) == 0)
			whole.what = summaries[i].summary;
	assert(whole.what != NULL);
	if (usage->what != NULL) {
		snprintf(both, sizeof both, "%s\n%s", whole.what, usage->what);
		whole.what = both;
	}
	return opt_parse(&whole, argc, argv);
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
