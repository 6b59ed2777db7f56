/* Statements by grammar, with parameters and near every limit.  The input is only their seed; FUZZ_SHOW=1 prints them. */
#include <stdio.h>
#include <stdlib.h>

#include "partiql_grammar.h"
#include "partiql_judge.h"

#define STATEMENTS 4                             /* of one input */

static void build_item(struct grammar *g, struct item_build *b)
{
	item_build_item(b);
	for (size_t i = 0; i < WHOLE_ATTRIBUTES; i++) {
		item_build_name(b, bytes_str(attributes[i].path));
		build_value(g, b, attributes[i].tag);
	}
	item_build_close(b);
}

static void judge(const struct grammar *g, struct bytes item)
{
	static struct bytes values[PARTIQL_TEXT_MAX];
	struct cur c = cur_of(buf_view(&g->values));
	size_t n = 0, characters = 0;

	for (size_t i = 0; i < g->text.n; i++)
		characters += (g->text.p[i] & 0xc0) != 0x80;
	if (characters > PARTIQL_TEXT_MAX)               /* the router does not parse it */
		return;
	while (c.p < c.end)
		values[n++] = cur_lenbytes(&c);
	if (getenv("FUZZ_SHOW") != NULL)
		fprintf(stderr, "%.*s\n", (int)g->text.n, (const char *)g->text.p);
	judge_statement(buf_view(&g->text), values, n, item);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct grammar g = { .dice = prng_seed(bytes_fnv(BYTES_FNV, (struct bytes){ data, n })), .table = "t" };
	struct item_build item;

	item_build_init(&item);
	build_item(&g, &item);
	for (size_t i = 0; i < STATEMENTS; i++) {
		grammar_statement(&g, chance(&g, 40) ? PARTIQL_SELECT : grammar_write(&g), GRAMMAR_ALONE);
		judge(&g, item_build_view(&item));
	}
	item_build_fini(&item);
	grammar_fini(&g);
	return 0;
}
