#include "template/template_capacities.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "template/template_scaling.h"
#include "template/template_stack.h"
#include "template/template_table.h"

#define SCALING_PLUGIN "serverless-dynamodb-autoscaling"

/* Element i of a list; a single value is a list of one.  NULL at the end. */
static const struct template_node *one_or_more(struct template_tree *t, const struct template_node *node, size_t i)
{
	if (node == NULL || !template_node_spend(t, node, sizeof *node))
		return NULL;
	if (node->kind == TEMPLATE_LIST)
		return i < node->n ? node->v[i].value : NULL;
	return i == 0 ? node : NULL;
}

static const struct template_node *given_or(struct template_tree *t, const struct template_node *map, const char *key,
                                            const char *usual)
{
	const struct template_node *value = template_node_get(map, key);

	return value != NULL ? value : template_node_string(t, map, usual);
}

/* What is no number stays, for the policy's note. */
static const struct template_node *as_percent(struct template_tree *t, const struct template_node *share)
{
	char text[32];

	if (!template_node_is_text(share) || !template_table_is_number(template_node_text(share)))
		return share;
	snprintf(text, sizeof text, "%g", strtod(share->text, NULL) * 100);
	return template_node_string(t, share, text);
}

/* The defaults and the cooldowns are the plugin's. */
static void scale_capacity(struct template_tree *t, const struct template_node *entry,
                           const struct template_node *index, bool write, struct template_table *table)
{
	const struct template_node *wish = template_node_get(entry, write ? "write" : "read"), *at, *bounds, *policy;
	struct template_target *target;

	if (wish == NULL || template_node_says(wish, "false"))
		return;
	at = template_node_string(t, wish, write ? "`write` of capacities" : "`read` of capacities");
	bounds = template_node_with(t, NULL, "MinCapacity", given_or(t, wish, "minimum", "5"));
	bounds = template_node_with(t, bounds, "MaxCapacity", given_or(t, wish, "maximum", "200"));
	policy = template_node_with(t, NULL, "TargetValue", as_percent(t, given_or(t, wish, "usage", "0.75")));
	policy = template_node_with(t, policy, "ScaleInCooldown", template_node_string(t, wish, "60"));
	policy = template_node_with(t, policy, "ScaleOutCooldown", template_node_string(t, wish, "60"));
	target = template_scaling_add(t, at, index, write, bounds, table);
	if (target != NULL)
		template_scaling_set_policy(t, template_node_string(t, wish, "`usage` of capacities"), NULL, policy,
		                            target, table);
}

static void note_capacities(struct buf *notes, const struct template_node *at, const char *why)
{
	template_node_remark(notes, at, "auto scaling in `capacities` is left out: %s", why);
	if (at->kind == TEMPLATE_UNKNOWN)
		template_node_report(notes, at->text);
}

static void scale_table(struct template_tree *t, const struct template_node *entry, struct template_table *table)
{
	const struct template_node *only = template_node_get(entry, "indexOnly"), *index;

	if (template_node_is(only, TEMPLATE_UNKNOWN))
		note_capacities(&table->notes, only, "the value of indexOnly cannot be resolved");
	for (int write = 0; write < 2; write++) {
		if (only == NULL || strcasecmp(only->text, "false") == 0)
			scale_capacity(t, entry, NULL, write, table);
		for (size_t i = 0; (index = one_or_more(t, template_node_get(entry, "index"), i)) != NULL; i++)
			if (template_node_is_text(index))
				scale_capacity(t, entry, index, write, table);
			else
				note_capacities(&table->notes, index, "the name of the index cannot be resolved");
	}
}

static void read_capacity(struct template_reader *r, struct template_fn *f, const struct template_node *entry)
{
	const struct template_node *ids = template_node_get(entry, "table"), *id;

	if (ids == NULL)
		note_capacities(&r->out->notes, entry, "the entry has no `table`");
	for (size_t i = 0; (id = one_or_more(&r->tree, ids, i)) != NULL; i++) {
		struct template_table *table = NULL;

		if (template_node_is_text(id))
			table = template_stack_find(r, f, template_node_with(&r->tree, NULL, "Ref", id));
		if (table != NULL)
			scale_table(&r->tree, entry, table);
		else
			note_capacities(&r->out->notes, id, "it does not name the logical ID of a table in the file");
	}
}

/* No table needs the value at path, so an error in it does not count against the file.  NULL: it is missing. */
static const struct template_node *find_aside(struct template_sls *s, const char *path)
{
	const struct template_node *value;

	if (s->tree->error != NULL)
		return NULL;
	value = template_sls_find(s, s->root, path);
	value = value != NULL ? template_sls_resolve(s, value) : NULL;
	return s->tree->error != NULL ? template_node_recover(s->tree, s->root) : value;
}

static void read_capacities(struct template_reader *r, struct template_sls *s, struct template_fn *f,
                            const struct template_node *plugin)
{
	const struct template_node *all = find_aside(s, "custom.capacities"), *entry;

	if (all == NULL)
		all = find_aside(s, "custom.dynamodb-autoscaling.capacities");
	if (all == NULL)
		template_node_remark(&r->out->notes, plugin,
		                     "the plugin %.200s is left out: there is no custom.capacities", plugin->text);
	for (size_t i = 0; (entry = one_or_more(&r->tree, all, i)) != NULL; i++)
		read_capacity(r, f, entry);
}

/* Judged by its name. */
static bool changes_tables(const struct template_node *plugin)
{
	static const char *const subjects[] = { "backup", "global", "pitr", "scal", "ttl" };

	for (size_t i = 0; i < ARRAY_LEN(subjects); i++)
		if (strcasestr(plugin->text, "dynamo") != NULL && strcasestr(plugin->text, subjects[i]) != NULL)
			return true;
	return false;
}

void template_capacities_read(struct template_reader *r, struct template_sls *s, struct template_fn *f)
{
	const struct template_node *plugins = find_aside(s, "plugins"), *plugin, *unread;
	bool read = false;

	if (template_node_get(plugins, "modules") != NULL)
		plugins = template_node_get(plugins, "modules");
	for (size_t i = 0; (plugin = one_or_more(&r->tree, plugins, i)) != NULL; i++) {
		if (!template_node_is_text(plugin) || !template_node_spend(&r->tree, plugin, plugin->length))
			continue;
		if (!read && strstr(plugin->text, SCALING_PLUGIN) != NULL) {
			read_capacities(r, s, f, plugin);
			read = true;
		} else if (changes_tables(plugin)) {
			template_node_remark(&r->out->notes, plugin,
			                     "the plugin %.200s is not run, so what it adds to tables is left out",
			                     plugin->text);
		}
	}
	unread = read ? NULL : template_node_get(template_node_get(s->root, "custom"), "capacities");
	if (template_node_count(unread) > 0 && template_node_get(unread->v[0].value, "table") != NULL)
		note_capacities(&r->out->notes, unread, "`plugins` lacks " SCALING_PLUGIN);
}
