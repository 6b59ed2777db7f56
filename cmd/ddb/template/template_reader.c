#include "template/template_reader.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct template_table *template_reader_add_table(struct template_reader *r, const struct template_node *at,
                                                 const struct template_node *id, const struct template_node *name)
{
	struct template *t = r->out;
	struct template_table *table;

	if (++r->tables > TEMPLATE_TABLES_MAX)
		template_node_fail(&r->tree, at, "more than %d tables", TEMPLATE_TABLES_MAX);
	template_node_spend(&r->tree, at, template_node_text(id).n + template_node_text(name).n);
	if ((t->n & (t->n - 1)) == 0)
		t->v = mem_resize(t->v, (t->n > 0 ? 2 * t->n : 1) * sizeof *t->v);
	table = &t->v[t->n++];
	*table = (struct template_table){ .id = id != NULL ? mem_str(id->text) : NULL };
	buf_init(&table->schema, BUF_BYTES_MAX / 4);
	buf_init(&table->items, BUF_BYTES_MAX / 2);
	if (name == NULL && id != NULL) {
		template_node_remark(&table->name_notes, id,
		                     "it has no TableName, so the table is named after its resource");
		name = id;
	}
	if (template_node_is_text(name) && name->length > 0 && strlen(name->text) == name->length)
		table->name = mem_str(name->text);
	else if (template_node_is(name, TEMPLATE_UNKNOWN))
		template_node_report(&table->name_problems, name->text);
	else
		template_node_remark(&table->name_problems, name != NULL ? name : at,
		                     "TableName is missing, or is not a string");
	return table;
}

struct template_table *template_reader_find(struct template_reader *r, const struct template_node *name)
{
	for (size_t i = r->first; i < r->out->n && template_node_spend(&r->tree, name, 1 + name->length / 32); i++)
		if (r->out->v[i].name != NULL && template_node_says(name, r->out->v[i].name))
			return &r->out->v[i];
	return NULL;
}

void template_reader_add_path(struct template_reader *r, struct template_paths *paths, const struct template_node *path)
{
	template_node_spend(&r->tree, path, path->length + paths->n); /* the array may be copied */
	MEM_PUSH(paths->v, paths->n, mem_str(path->text));
}

bool template_reader_finish(struct template_reader *r)
{
	char *repeats = r->tree.repeats.n > 0 ? mem_copy(r->tree.repeats.p, r->tree.repeats.n) : mem_str("");

	for (size_t i = 0; i < r->files.n; i++)
		template_reader_add_path(r, &r->out->named, r->files.v[i].key);
	template_node_report(&r->out->notes, repeats);
	r->out->notes.over |= r->tree.repeats.over;
	if (r->tree.error != NULL)
		template_node_report(&r->out->error, r->tree.error);
	template_node_fini(&r->tree);
	free(repeats);
	return r->out->error.n == 0;
}
