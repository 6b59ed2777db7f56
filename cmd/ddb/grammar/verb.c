#include "grammar/command.h"
#include "grammar/verb.h"

#include <string.h>

static bool is_given(const struct opt *o)
{
	switch (o->type) {
	case OPT_TYPE_FLAG:
		return *o->to.flag;
	case OPT_TYPE_STR:
		return *o->to.str != NULL;
	case OPT_TYPE_LIST:
		return o->to.list->n > 0;
	case OPT_TYPE_MS:
		return *o->to.u64 != VERB_UNSET;
	default:
		return false;
	}
}

static bool has_word(const char *words, const char *word)
{
	for (size_t n; *words != '\0'; words += n + (words[n] == ' ')) {
		n = strcspn(words, " ");
		if (n == strlen(word) && memcmp(words, word, n) == 0)
			return true;
	}
	return false;
}

static const struct verb *find(const struct opt_usage *usage, const struct verb *verbs, const char *name)
{
	struct buf names = { 0 };

	for (const struct verb *v = verbs; v->name != NULL; v++)
		if (strcmp(v->name, name) == 0)
			return v;
	for (const struct verb *v = verbs; v->name != NULL; v++)
		buf_fmt(&names, "%s%s", v == verbs ? "" : v[1].name != NULL ? ", " : " or ", v->name);
	opt_fail(usage, "the command must be %.*s", BYTES_ARG(names));
}

const struct verb *verb_parse(const struct opt_usage *usage, const struct verb *verbs, int argc, char **argv,
                              struct verb_line *out)
{
	int i = command_parse(usage, argc, argv);
	const struct verb *v = i < argc ? find(usage, verbs, argv[i++]) : verbs;

	*out = (struct verb_line){ usage, argv + i, (size_t)(argc - i) };
	if (out->operands < v->operands_min || out->operands > v->operands_max)
		opt_fail(usage, "%s takes %s", v->name, v->operands);
	for (const struct opt *o = usage->opts; o->type != OPT_TYPE_END; o++)
		if (is_given(o) && !has_word("home region", o->name) && !has_word(v->options, o->name))
			opt_fail(usage, "--%s does not apply to %s", o->name, v->name);
	return v;
}
