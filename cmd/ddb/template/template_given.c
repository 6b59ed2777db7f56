#include "template/template_given.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define SHOWN_MAX 255 /* bytes of a name in a message; the most that CloudFormation allows */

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

void template_given_note_assumed(struct template_given *g, struct buf *notes, const struct template_node *at,
                                 struct bytes name)
{
	name.n = name.n < SHOWN_MAX ? name.n : SHOWN_MAX;
	g->assumed = true;
	template_node_remark(notes, at,
	                     "%.*s is assumed to be " TEMPLATE_GIVEN_ASSUMED "; set it with --parameter %.*s=NAME",
	                     BYTES_ARG(name), BYTES_ARG(name));
}

const struct template_node *template_given_need(struct template_given *g, struct template_tree *t,
                                                const struct template_node *at, struct bytes name, const char *why)
{
	const struct template_node *value = template_given_find(g, t, at, name);
	const char *quote;
	char *shown;

	if (value != NULL)
		return value;
	if (g->assuming != NULL) {
		template_given_note_assumed(g, g->assuming, at, name);
		return template_node_string(t, at, TEMPLATE_GIVEN_ASSUMED);
	}
	shown = mem_copy(name.p, name.n < SHOWN_MAX ? name.n : SHOWN_MAX);
	quote = strpbrk(shown, " ()$*?[]{}~&|;<>") != NULL ? "'" : "";
	value = template_node_unknown(t, at, "%s %s; give it with --parameter %s%s=VALUE%s", shown, why, quote, shown,
	                              quote);
	free(shown);
	return value;
}
