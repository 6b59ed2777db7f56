/* The columns of a SELECT: the attributes that are read for them, and the item that they make. */
#include <stdlib.h>

#include "base/mem.h"
#include "partiql/partiql.h"

bool partiql_is_flat(const struct partiql *s)
{
	for (size_t i = 0; i < s->what.actions_n; i++)
		if (s->what.nodes[s->what.actions[i].path].steps > 1)
			return false;
	return true;
}

size_t partiql_names(const struct partiql *s, struct bytes *names)
{
	size_t n = 0, distinct = 0;

	for (; n < s->what.actions_n && n < EXPR_PROJECTION_NAMES_MAX; n++)
		names[n] = s->what.steps[s->what.nodes[s->what.actions[n].path].step].name;
	qsort(names, n, sizeof *names, bytes_order);
	for (size_t i = 0; i < n; i++)
		if (i == 0 || !bytes_eq(names[i], names[distinct - 1]))
			names[distinct++] = names[i];
	return distinct;
}

static struct value follow_path(const struct expr_ast *a, const struct expr_node *path, struct bytes item)
{
	struct value v = { .tag = ITEM_M, .body = item };

	for (size_t i = 0; i < path->steps && v.tag != ITEM_NONE; i++) {
		const struct expr_step *s = &a->steps[path->step + i];
		struct value in = v;

		if (in.tag == ITEM_L && s->is_index)
			item_list_get(in.body, s->index, &v);
		else if (in.tag == ITEM_M && !s->is_index)
			item_get(in.body, s->name, &v);
		else
			v.tag = ITEM_NONE;
	}
	return v;
}

/* The path from its last name on. */
static void name_of(const struct expr_ast *a, const struct expr_node *path, struct buf *out)
{
	size_t i = path->steps;

	while (i > 1 && a->steps[path->step + i - 1].is_index)
		i--;
	buf_bytes(out, a->steps[path->step + i - 1].name);
	for (; i < path->steps; i++)
		buf_fmt(out, "[%u]", a->steps[path->step + i].index);
}

bool partiql_is_distinct(const struct partiql *s, struct buf *err)
{
	const struct expr_ast *a = &s->what;
	struct bytes *names = mem_new(a->actions_n * sizeof *names);
	struct buf text = { 0 };
	size_t *end = mem_new((a->actions_n + 1) * sizeof *end), i;
	bool ok;

	for (i = 0; i < a->actions_n; i++) {
		name_of(a, &a->nodes[a->actions[i].path], &text);
		end[i + 1] = text.n;
	}
	for (i = 0; i < a->actions_n; i++)
		names[i] = (struct bytes){ text.p + end[i], end[i + 1] - end[i] };
	qsort(names, a->actions_n, sizeof *names, bytes_order);
	for (i = 1; i < a->actions_n && !bytes_eq(names[i - 1], names[i]); i++)
		;
	ok = i >= a->actions_n;
	if (!ok) {
		buf_str(err, "Duplicate identifiers in select clause: "); /* unconfirmed */
		buf_bytes(err, names[i]);
	}
	free(names);
	free(end);
	buf_fini(&text);
	return ok;
}

void partiql_project(const struct partiql *s, struct bytes item, struct buf *out)
{
	const struct expr_ast *a = &s->what;
	struct buf name = { 0 };
	struct item_build b;

	item_build_init(&b);
	item_build_item(&b);
	for (size_t i = 0; i < a->actions_n; i++) {
		const struct expr_node *path = &a->nodes[a->actions[i].path];
		struct value v = follow_path(a, path, item);

		if (v.tag == ITEM_NONE)
			continue;
		buf_clear(&name);
		name_of(a, path, &name);
		item_build_name(&b, buf_view(&name));
		item_build_raw(&b, v.raw);
	}
	item_build_close(&b);
	buf_bytes(out, item_build_view(&b));
	item_build_fini(&b);
	buf_fini(&name);
}
