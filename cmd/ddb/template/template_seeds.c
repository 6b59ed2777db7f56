#include "template/template_seeds.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_stack.h"

struct seeds {
	struct template_reader *r;
	struct template_sls *sls;
	struct template_fn *f;
	bool chosen; /* the current category is loaded */
	bool asked;  /* the user has listed the categories */
};

/* --- one category */

/* Is node of that kind?  If not, and its category is loaded, that is a gap.  what: what it should be */
static bool expect(struct seeds *s, const struct template_node *at, const struct template_node *node,
                   enum template_kind kind, const char *what)
{
	bool is = kind == TEMPLATE_STRING ? template_node_is_text(node) : template_node_is(node, kind);

	if (!is && s->chosen && template_node_is(node, TEMPLATE_UNKNOWN))
		template_node_report(&s->r->out->seed_gaps, node->text);
	else if (!is && s->chosen)
		template_node_remark(&s->r->out->seed_gaps, node != NULL ? node : at, "a seed needs %s here", what);
	return is;
}

static bool is_program(const char *path)
{
	const char *end = strrchr(path, '.');

	return end != NULL && (strcmp(end, ".js") == 0 || strcmp(end, ".cjs") == 0 || strcmp(end, ".ts") == 0);
}

/* table NULL: the files are only named. */
static void add_files(struct seeds *s, const struct template_node *list, struct template_table *table)
{
	struct template_reader *r = s->r;

	if (list == NULL || !expect(s, list, list, TEMPLATE_LIST, "a list of files"))
		return;
	for (size_t i = 0; i < list->n && template_node_spend(&r->tree, list, sizeof *list); i++) {
		const struct template_node *path = list->v[i].value;

		if (!expect(s, list, path, TEMPLATE_STRING, "the name of a file"))
			continue;
		/* The plugins append every path to the service's directory. */
		path = template_node_string(&r->tree, path, path->text + strspn(path->text, "/"));
		template_reader_add_path(r, &r->out->named, path);
		if (table != NULL && is_program(path->text))
			template_node_remark(
				&table->notes, path,
				"the seed %.200s is left out: JavaScript is not run; write its items as JSON",
				path->text);
		else if (table != NULL)
			template_reader_add_path(r, &table->seeds, path);
	}
}

/* NULL: the source names none. */
static struct template_table *table_of(struct seeds *s, const struct template_node *source)
{
	const struct template_node *name = template_node_get(source, "table");
	struct template_table *table = name != NULL ? template_stack_find(s->r, s->f, name) : NULL;

	if (table != NULL)
		return table;
	name = name != NULL ? template_fn_resolve(s->f, name) : NULL;
	if (!expect(s, source, name, TEMPLATE_STRING, "the name of a table"))
		return NULL;
	table = template_reader_add_table(s->r, source, NULL, name);
	table->optional = true;
	return table;
}

static void note_others(struct seeds *s, const struct template_node *map, const char *const *known)
{
	for (size_t i = 0;
	     s->chosen && map->kind == TEMPLATE_MAP && i < map->n && template_node_spend(&s->r->tree, map, sizeof *map);
	     i++)
		if (!template_node_is_one_of(map->v[i].key, known))
			template_node_remark(&s->r->out->notes, map->v[i].key,
			                     "%.200s is left out: a seed has no such field", map->v[i].key->text);
}

static void read_category(struct seeds *s, const struct template_node *category)
{
	const struct template_node *sources = template_node_get(category, "sources");

	note_others(s, category, (const char *const[]){ "sources", NULL });
	if (!expect(s, category, sources, TEMPLATE_LIST, "`sources`, a list of tables,"))
		return;
	for (size_t i = 0; i < sources->n && template_node_spend(&s->r->tree, sources, sizeof *sources); i++) {
		const struct template_node *source = sources->v[i].value;
		struct template_table *table = s->chosen ? table_of(s, source) : NULL;

		note_others(s, source, (const char *const[]){ "table", "sources", "rawsources", NULL });
		add_files(s, template_node_get(source, "sources"), table);
		add_files(s, template_node_get(source, "rawsources"), table);
	}
}

/* --- which categories */

/* Take the next name from a list with commas.  False at its end. */
static bool next_name(const char **list, struct bytes *name)
{
	*list += strspn(*list, ", ");
	*name = (struct bytes){ (const uint8_t *)*list, strcspn(*list, ",") };
	*list += name->n;
	while (name->n > 0 && name->p[name->n - 1] == ' ')
		name->n--;
	return name->n > 0;
}

static bool is_listed(const char *list, const struct template_node *key)
{
	struct bytes name;

	while (next_name(&list, &name))
		if (bytes_eq(name, template_node_text(key)))
			return true;
	return false;
}

/* Read the categories that a text lists, in its order, so that later items replace earlier ones; or else all. */
static void read_categories(struct seeds *s, const struct template_node *all, const struct template_node *choice,
                            bool enabled)
{
	bool listed = template_node_is_text(choice) && choice->length > 0 && strcasecmp(choice->text, "true") != 0 &&
	              strcasecmp(choice->text, "false") != 0;
	struct template_reader *r = s->r;
	char *choices = template_node_choices(all);
	struct bytes name;

	s->chosen = true;
	for (const char *list = listed && enabled ? choice->text : "";
	     next_name(&list, &name) && template_node_spend(&r->tree, all, sizeof *all);)
		if (template_node_find(all, name) != NULL)
			read_category(s, template_node_find(all, name));
		else
			template_node_remark(s->asked ? &r->out->error : &r->out->seed_gaps, choice,
			                     "there is no seed called %.*s; the file has %s", BYTES_ARG(name), choices);
	free(choices);
	for (size_t i = 0; i < all->n && template_node_spend(&r->tree, all, sizeof *all + template_node_text(choice).n);
	     i++) {
		const struct template_member *m = &all->v[i];

		if (m->value->kind == TEMPLATE_NULL || (enabled && listed && is_listed(choice->text, m->key)))
			continue;
		s->chosen = enabled && !listed;
		if (enabled && listed)
			template_node_remark(
				&r->out->notes, m->key,
				"the seed %.200s is left out; --parameter opt:seed=NAME,... chooses the seeds",
				m->key->text);
		read_category(s, m->value);
	}
}

/* The list keeps the items for tests out of the tables of other stages. */
static bool is_for_stage(struct seeds *s, const struct template_node *plugin)
{
	const struct template_node *stages = template_sls_find(s->sls, plugin, "stages"), *stage;

	if (stages == NULL)
		return true;
	stages = template_sls_resolve(s->sls, stages);
	stage = template_sls_resolve(s->sls, template_node_string(&s->r->tree, stages, "${sls:stage}"));
	for (size_t i = 0; i < (stages->kind == TEMPLATE_LIST ? stages->n : 1); i++)
		if (template_node_is_text(stage) &&
		    template_node_says(stages->kind == TEMPLATE_LIST ? stages->v[i].value : stages, stage->text))
			return true;
	template_node_remark(&s->r->out->notes, stages,
	                     "the seeds are left out: `stages` does not list %.100s; choose another stage with "
	                     "--stage, or load them anyway with --parameter opt:seed=true",
	                     template_node_is_text(stage) ? stage->text : "this stage");
	return false;
}

static void read_plugin(struct seeds *s, const struct template_node *plugin)
{
	const struct template_node *all = template_sls_find(s->sls, plugin, "seed"), *choice;
	bool enabled;

	if (!s->r->given->items) {
		template_node_remark(&s->r->out->notes, all, "the seeds are not loaded; `ddb load` does that");
		return;
	}
	choice = template_given_find(s->r->given, &s->r->tree, all, BYTES_LIT("opt:seed"));
	s->asked = choice != NULL;
	s->chosen = enabled = s->asked ? strcasecmp(choice->text, "false") != 0 : is_for_stage(s, plugin);
	if (choice == NULL)
		choice = template_sls_find(s->sls, plugin, "start.seed");
	all = template_sls_resolve(s->sls, all);
	if (enabled && template_node_is(choice, TEMPLATE_UNKNOWN))
		template_node_report(&s->r->out->seed_gaps, choice->text);
	if (expect(s, plugin, all, TEMPLATE_MAP, "a map of categories"))
		read_categories(s, all, choice, enabled);
}

/* --- plugins */

static bool has_plugin(struct seeds *s)
{
	const struct template_node *plugins = template_node_get(s->sls->root, "plugins");

	if (template_node_get(plugins, "modules") != NULL)
		plugins = template_node_get(plugins, "modules");
	for (size_t i = 0; i < template_node_count(plugins); i++)
		if (template_node_spend(&s->r->tree, plugins, plugins->v[i].value->length) &&
		    strstr(plugins->v[i].value->text, "serverless-dynamodb") != NULL)
			return true;
	return false;
}

static void note_unread(struct seeds *s, const struct template_node *why)
{
	template_node_remark(&s->r->out->notes, why,
	                     "any seeds are left out: the plugin's settings cannot be resolved");
	template_node_report(&s->r->out->notes, why->text);
}

/* Other plugins have seeds, too, and the first versions of this one had a directory of migrations. */
static void note_other_plugins(struct seeds *s, const struct template_node *custom, const char *read)
{
	for (size_t i = 0;
	     i < custom->n && template_node_spend(&s->r->tree, custom, sizeof *custom + custom->v[i].key->length);
	     i++) {
		const struct template_node *key = custom->v[i].key, *value = custom->v[i].value;
		bool ours = value->kind == TEMPLATE_MAP && strcasestr(key->text, "dyna") != NULL;

		if (ours && template_node_get(value, "migration") != NULL)
			template_node_remark(&s->r->out->notes, template_node_get(value, "migration"),
			                     "`migration` is left out; --seed and `ddb load --all` take its directory");
		if (template_node_says(key, read))
			continue;
		if (ours ? template_node_get(value, "seed") != NULL || template_node_get(value, "seeds") != NULL
		         : read[0] == '\0' && value->n > 0 && strcasestr(key->text, "seed") != NULL)
			template_node_remark(&s->r->out->notes, key, "the seeds in custom.%.200s are left out",
			                     key->text);
	}
}

void template_seeds_read(struct template_reader *r, struct template_sls *sls, struct template_fn *f)
{
	static const char *const names[] = { "serverless-dynamodb", "dynamodb" };
	const struct template_node *custom = template_sls_find(sls, sls->root, "custom");
	struct seeds s = { .r = r, .sls = sls, .f = f, .chosen = true };
	const char *read = "";

	if (template_node_is(custom, TEMPLATE_UNKNOWN) && has_plugin(&s))
		note_unread(&s, custom);
	if (!template_node_is(custom, TEMPLATE_MAP))
		return;
	for (size_t i = 0; read[0] == '\0' && i < ARRAY_LEN(names); i++) {
		const struct template_node *plugin = template_sls_find(sls, custom, names[i]);

		if (template_node_is(plugin, TEMPLATE_UNKNOWN)) {
			note_unread(&s, plugin);
		} else if (template_sls_find(sls, plugin, "seed") != NULL) {
			read_plugin(&s, plugin);
			read = names[i];
		}
	}
	note_other_plugins(&s, custom, read);
}
