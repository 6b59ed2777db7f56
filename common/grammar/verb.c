#include "grammar/verb.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"

#define REMOVALS "remove drop delete"
#define UNLIKELY_NAMES                                                                                      \
	"on off enable enabled disable disabled true false none list show describe status help add create " \
	"set " REMOVALS

/* clang-format off */
static const struct { const char *verb, *also; } synonyms[] = {
	{ "add", "create" },    { "create", "add" },  { "host", "add create" }, { "show", "desc describe" },
	{ "remove", REMOVALS }, { "drop", REMOVALS }, { "revoke", REMOVALS },   { "clear", REMOVALS },
};
/* clang-format on */

static bool has_word(const char *words, const char *word, int (*compare)(const char *, const char *, size_t))
{
	for (size_t n; *words != '\0'; words += n + (words[n] == ' ')) {
		n = strcspn(words, " ");
		if (n == strlen(word) && compare(words, word, n) == 0)
			return true;
	}
	return false;
}

bool verb_means(const char *word, const char *verb)
{
	for (size_t i = 0; i < ARRAY_LEN(synonyms); i++)
		if (strcmp(synonyms[i].verb, verb) == 0 && has_word(synonyms[i].also, word, strncmp))
			return true;
	return strcmp(word, verb) == 0;
}

bool verb_confirm_name(const char *name, const char *taken_for)
{
	if (!has_word(UNLIKELY_NAMES, name, strncasecmp))
		return true;
	if (isatty(STDIN_FILENO) && isatty(STDERR_FILENO))
		return command_confirm("\"%s\" is interpreted as %s.  Continue?", name, taken_for);
	log_warn("\"%s\" is interpreted as %s", name, taken_for);
	return true;
}

/* Append "a, b or c": the verbs that name this option, or all verbs if it is NULL. */
static void put_verbs(struct buf *out, const struct verb *v, const char *option)
{
	const char *held = NULL;

	for (; v->name != NULL; v++) {
		if (option != NULL && !has_word(v->options, option, strncmp))
			continue;
		if (held != NULL)
			buf_fmt(out, "%s%s", out->n > 0 ? ", " : "", held);
		held = v->name;
	}
	if (held != NULL)
		buf_fmt(out, "%s%s", out->n > 0 ? " or " : "", held);
}

static const struct verb *find(const struct verb_line *line, const struct verb *verbs, const char *word)
{
	struct buf names = { 0 };

	for (const struct verb *v = verbs; v->name != NULL; v++)
		if (verb_means(word, v->name))
			return v;
	put_verbs(&names, verbs, NULL);
	opt_fail(line->usage, "%s must be %.*s, not \"%s\"",
	         line->table != NULL ? "the word after the table" : "the command", BYTES_ARG(names), word);
}

static const struct verb *parse(const struct opt_usage *usage, const struct verb *verbs, bool after_table, int argc,
                                char **argv, struct verb_line *out)
{
	struct buf takers = { 0 };
	const struct verb *v;
	char *given;
	int i = command_parse_given(usage, argc, argv, &given);

	*out = (struct verb_line){ .usage = usage, .table = after_table ? argv[i++] : NULL };
	v = i < argc ? find(out, verbs, argv[i++]) : verbs;
	out->operand = argv + i;
	out->operands = (size_t)(argc - i);
	if (out->operands < v->operands_min || out->operands > v->operands_max)
		opt_fail(usage, "%s takes %s", v->name, v->operands);
	for (const struct opt *o = usage->opts; o->type != OPT_TYPE_END; o++) {
		const char *name = o->name;

		if (has_word(given, name, strncmp) && !has_word(v->options, name, strncmp))
			put_verbs(&takers, verbs, name);
		if (takers.n > 0)
			opt_fail(usage, "--%s does not apply to %s; --%s is for %.*s", name, v->name, name,
			         BYTES_ARG(takers));
	}
	free(given);
	return v;
}

const struct verb *verb_parse(const struct opt_usage *usage, const struct verb *verbs, int argc, char **argv,
                              struct verb_line *out)
{
	return parse(usage, verbs, false, argc, argv, out);
}

const struct verb *verb_parse_after_table(const struct opt_usage *usage, const struct verb *verbs, int argc,
                                          char **argv, struct verb_line *out)
{
	return parse(usage, verbs, true, argc, argv, out);
}
