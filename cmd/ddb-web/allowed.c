#include "allowed.h"

#include "base/mem.h"
#include "base/text.h"
#include "data/namespace.h"

/* clang-format off */
static const struct allowed_command allowed_commands[] = {
	{ "report/status", { "status", "--json" }, .is_report = true },
	{ "report/hot",    { "hot", "--json", "--keys=25" }, { { "table", ALLOWED_OPERAND } }, .is_report = true },
	{ "feed/events",   .words = { "events", "--json", "--follow", "--last=200" } },
	{ "feed/top",      .words = { "top", "--json", "--interval=2s" } },
	{ "feed/trace",    { "trace", "--json" },
	                   { { "table", ALLOWED_OPTION }, { "op", ALLOWED_OPTION }, { "access-key", ALLOWED_OPTION },
	                     { "slow", ALLOWED_OPTION }, { "errors", ALLOWED_FLAG } },
	                   .tells_ready = true },
	{ "feed/tail",     { "tail" }, { { "from", ALLOWED_OPTION }, { "table", ALLOWED_OPERAND } },
	                   .is_signed = true, .tells_ready = true },
};
/* clang-format on */

const struct allowed_command *allowed_find(struct bytes path)
{
	for (size_t i = 0; i < ARRAY_LEN(allowed_commands); i++)
		if (bytes_is(path, allowed_commands[i].path))
			return &allowed_commands[i];
	return NULL;
}

static bool put_parameter(struct buf *words, const struct allowed_parameter *p, struct bytes value)
{
	if (p->kind == ALLOWED_FLAG ? !bytes_is(value, "1") : !text_is_token(value, ALLOWED_VALUE_BYTES_MAX))
		return false;
	if (p->kind == ALLOWED_FLAG)
		buf_fmt(words, "--%s%c", p->name, 0);
	else if (p->kind == ALLOWED_OPTION)
		buf_fmt(words, "--%s=%.*s%c", p->name, BYTES_ARG(value), 0);
	else
		buf_fmt(words, "--%c%.*s%c", 0, BYTES_ARG(value), 0);
	return true;
}

const char *allowed_words(const struct allowed_command *c, struct form *query, const char *home, struct bytes ns,
                          struct buf *words)
{
	for (size_t i = 0; i < ALLOWED_WORDS_MAX && c->words[i] != NULL; i++)
		buf_fmt(words, "%s%c", c->words[i], 0);
	if (!c->is_signed)
		buf_fmt(words, "--home=%s%c", home, 0);
	for (size_t i = 0; i < ALLOWED_PARAMETERS_MAX && c->parameters[i].name != NULL; i++) {
		const struct allowed_parameter *p = &c->parameters[i];
		struct bytes value = form_take(query, p->name);
		struct namespace_name room;

		if (value.n > 0 && p->kind == ALLOWED_OPERAND && !c->is_signed && namespace_of(value).n == 0)
			value = namespace_qualify(&room, ns, value);
		if (value.n > 0 && !put_parameter(words, p, value))
			return p->name;
	}
	return NULL;
}
