#include "template/template_given.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define SHOWN_MAX 160 /* bytes of a name in a message */

const struct template_node *template_given_find(struct template_given *g, struct template_tree *t,
                                                const struct template_node *at, struct bytes name)
{
	const char *value = NULL;

	for (size_t i = 0; i < g->parameters.n; i++) {
		const char *p = g->parameters.v[i];

		if (bytes_starts(bytes_str(p), name) && p[name.n] == '=') {
			value = p + name.n + 1;
			g->used[i] = true;
		}
	}
	return value != NULL ? template_node_scalar(t, at, TEMPLATE_STRING, bytes_str(value)) : NULL;
}

const struct template_node *template_given_need(struct template_given *g, struct template_tree *t,
                                                const struct template_node *at, struct bytes name, const char *why)
{
	const struct template_node *value = template_given_find(g, t, at, name);
	const char *quote;
	char *shown;

	if (value != NULL)
		return value;
	shown = mem_copy(name.p, name.n < SHOWN_MAX ? name.n : SHOWN_MAX);
	quote = strpbrk(shown, " ()$*?[]{}~&|;<>") != NULL ? "'" : "";
	value = template_node_unknown(t, at, "%s %s; give it with --parameter %s%s=VALUE%s", shown, why, quote, shown,
	                              quote);
	free(shown);
	return value;
}
