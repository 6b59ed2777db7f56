#include "recipe.h"

#include "base/mem.h"
#include "base/text.h"
#include "data/namespace.h"

/* clang-format off */
static const struct recipe recipes[] = {
	{ "report/status", { "status", "--json" }, .is_report = true },
	{ "report/hot",    { "hot", "--json", "--keys=25" }, { { "table", RECIPE_OPERAND } }, .is_report = true },
	{ "feed/events",   .words = { "events", "--json", "--follow", "--last=200" } },
	{ "feed/top",      .words = { "top", "--json", "--interval=2s" } },
	{ "feed/trace",    { "trace", "--json" },
	                   { { "table", RECIPE_OPTION }, { "op", RECIPE_OPTION }, { "access-key", RECIPE_OPTION },
	                     { "slow", RECIPE_OPTION }, { "errors", RECIPE_FLAG } },
	                   .tells_ready = true },
	{ "feed/tail",     { "tail" }, { { "from", RECIPE_OPTION }, { "table", RECIPE_OPERAND } },
	                   .is_signed = true, .tells_ready = true },
};
/* clang-format on */

const struct recipe *recipe_find(struct bytes path)
{
	for (size_t i = 0; i < ARRAY_LEN(recipes); i++)
		if (bytes_is(path, recipes[i].path))
			return &recipes[i];
	return NULL;
}

static bool put_parameter(struct buf *words, const struct recipe_parameter *p, struct bytes value)
{
	if (p->kind == RECIPE_FLAG ? !bytes_is(value, "1") : !text_is_token(value, RECIPE_VALUE_BYTES_MAX))
		return false;
	if (p->kind == RECIPE_FLAG)
		buf_fmt(words, "--%s%c", p->name, 0);
	else if (p->kind == RECIPE_OPTION)
		buf_fmt(words, "--%s=%.*s%c", p->name, BYTES_ARG(value), 0);
	else
		buf_fmt(words, "--%c%.*s%c", 0, BYTES_ARG(value), 0);
	return true;
}

const char *recipe_words(const struct recipe *r, struct form *query, const char *home, struct bytes ns,
                         struct buf *words)
{
	for (size_t i = 0; i < RECIPE_WORDS_MAX && r->words[i] != NULL; i++)
		buf_fmt(words, "%s%c", r->words[i], 0);
	if (!r->is_signed)
		buf_fmt(words, "--home=%s%c", home, 0);
	for (size_t i = 0; i < RECIPE_PARAMETERS_MAX && r->parameters[i].name != NULL; i++) {
		const struct recipe_parameter *p = &r->parameters[i];
		struct bytes value = form_take(query, p->name);
		struct namespace_name room;

		if (value.n > 0 && p->kind == RECIPE_OPERAND && !r->is_signed && namespace_of(value).n == 0)
			value = namespace_qualify(&room, ns, value);
		if (value.n > 0 && !put_parameter(words, p, value))
			return p->name;
	}
	return NULL;
}
