/* Chooses among the tables that a source has read, checks them, and says what is left out. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/core/definitions.h"
#include "data/table.h"

#define LISTED_BYTES_MAX 1000 /* of the names of tables in a message */
#define SEED_LEFT_OUT "seed data is left out"

static const char *label(const struct template_table *t)
{
	return t->id != NULL ? t->id : t->name;
}

void definitions_add_use(const struct definitions *s, struct template_given *all)
{
	for (size_t i = 0; i < all->parameters.n; i++)
		all->used[i] |= s->opts.given.used[i];
	all->stage_used |= s->opts.given.stage_used;
}

/* An unused parameter is probably mistyped, and a default was used instead. */
size_t definitions_log_unused(const struct template_given *g, const char *name, const char *what)
{
	size_t n = 0;

	for (size_t i = 0; i < g->parameters.n; i++) {
		if (!g->used[i])
			log_err("%s: --parameter %s: the %s has no such parameter", name, g->parameters.v[i], what);
		n += !g->used[i];
	}
	if (g->stage != NULL && !g->stage_used)
		log_err("%s: --stage is for a serverless.yml; other templates take --parameter", name);
	return n + (g->stage != NULL && !g->stage_used);
}

static void log_not_found(const struct definitions *s, const char *wanted)
{
	const struct template *t = &s->template;
	struct buf names = { .max = LISTED_BYTES_MAX };

	definitions_log(log_warn, NULL, &t->notes);
	definitions_log(log_err, NULL, &t->gaps);
	definitions_log(log_warn, SEED_LEFT_OUT, &t->seed_gaps);
	for (size_t i = 0; i < t->n; i++) {
		const struct template_table *table = &t->v[i];
		bool both = table->id != NULL && table->name != NULL && strcmp(table->id, table->name) != 0;

		definitions_log(log_err, table->id, &table->name_problems);
		if (label(table) != NULL)
			buf_fmt(&names, "%s%.255s%s%.255s%s", names.n > 0 ? ", " : "", label(table), both ? " (" : "",
			        both ? table->name : "", both ? ")" : "");
	}
	if (wanted == NULL || names.n == 0)
		log_err("%s: no schema found: it defines no table%s", s->name, t->n > 0 ? " with a name" : "");
	else
		log_err("%s defines no table %s, only %.*s%s.  Choose one with --like NAME, or all with --all", s->name,
		        wanted, BYTES_ARG(names), names.over ? ", ..." : "");
	buf_fini(&names);
}

/* Is wanted the table's construct, or its logical ID without those of the stacks around it? */
static bool is_short_name(const struct template_table *table, const char *wanted)
{
	const char *slash = table->nested ? strrchr(table->id, '/') : NULL;

	return (table->construct != NULL && strcmp(table->construct, wanted) == 0) ||
	       (slash != NULL && strcmp(slash + 1, wanted) == 0);
}

/* The only table that is not optional, or else the only one.  t->n if there is none. */
static size_t only_table(const struct template *t)
{
	size_t found = 0, required = 0;

	for (size_t i = 0; i < t->n; i++)
		if (!t->v[i].optional && required++ == 0)
			found = i;
	return (required == 1 || t->n == 1) && t->disabled == 0 && t->gaps.n == 0 ? found : t->n;
}

/*
 * Find a table by its name, logical ID or construct, among those that are optional or those that are not.  Returns how
 * many fit; *found is the first.
 */
static size_t find_among(const struct template *t, const char *wanted, bool optional, size_t *found)
{
	size_t constructs = 0;

	for (*found = 0; *found < t->n; ++*found)
		if (t->v[*found].optional == optional && t->v[*found].name != NULL &&
		    strcmp(t->v[*found].name, wanted) == 0)
			return 1;
	for (*found = 0; *found < t->n; ++*found)
		if (t->v[*found].optional == optional && t->v[*found].id != NULL &&
		    strcmp(t->v[*found].id, wanted) == 0)
			return 1;
	for (size_t i = 0; i < t->n; i++)
		if (t->v[i].optional == optional && is_short_name(&t->v[i], wanted) && constructs++ == 0)
			*found = i;
	return constructs;
}

/* Returns its index; t->n if there is none. */
static size_t find_table(const struct template *t, const char *wanted, bool or_only)
{
	size_t found, n = find_among(t, wanted, false, &found);

	if (n == 0)
		n = find_among(t, wanted, true, &found);
	if (n == 1)
		return found;
	return or_only && n == 0 ? only_table(t) : t->n;
}

/* Turn a table's description into the request that creates it. */
static bool make_request(struct template_table *table)
{
	struct schema schema = { .ttl = NULL };
	bool ok = schema_read(&schema, buf_view(&table->schema));

	buf_clear(&table->schema);
	if (ok)
		schema_line(&schema, true, &table->schema);
	schema_fini(&schema);
	return ok;
}

/* Check the table's own name, which a server may not accept.  Returns the number of problems. */
static size_t check_name(const struct definitions *s, const struct template_table *table,
                         void (*log)(const char *fmt, ...))
{
	if (table->name == NULL)
		return definitions_log(log, table->id, &table->name_problems);
	if (table_name_ok(bytes_str(table->name)))
		return 0;
	log("%s: \"%.255s\" cannot be the name of a table, which has %d to %d letters, digits, _, - and dots; "
	    "rename it there, or %s name a new table and add --like '%.255s'",
	    s->name, table->name, TABLE_NAME_MIN, TABLE_NAME_MAX,
	    s->opts.seeding ? "with `ddb create`" : "in place of --all", table->name);
	return 1;
}

/* Has another table the same name, and comes first?  The optional ones come last. */
static bool is_second(const struct template *t, size_t i)
{
	const struct template_table *table = &t->v[i];

	for (size_t k = 0; table->name != NULL && k < t->n; k++)
		if ((t->v[k].optional == table->optional ? k < i : table->optional) && t->v[k].name != NULL &&
		    strcmp(t->v[k].name, table->name) == 0)
			return true;
	return false;
}

/* all: it is made under its own name, with the others.  Returns the number of its problems. */
static size_t check_table(struct definitions *s, size_t i, bool own_name, bool all, void (*log)(const char *fmt, ...))
{
	struct template_table *table = &s->template.v[i];
	size_t problems = own_name ? check_name(s, table, log) : 0;

	problems += definitions_log(log, label(table), &table->problems);
	if (table->described && !make_request(table)) {
		log("%s: a table's description without a valid KeySchema and AttributeDefinitions", s->name);
		problems++;
	}
	/* Several dumps of a directory may be parts of one table. */
	if (all && s->files_n == 0 && is_second(&s->template, i)) {
		log("%s: two tables are called %s", s->name, table->name);
		problems++;
	}
	return problems;
}

static void find_seeds(const struct definitions *s, const struct template_table *table, struct dir_files *files)
{
	for (size_t i = 0; i < table->seeds.n; i++) {
		char *path = definitions_path(s, table->seeds.v[i]);
		bool readable = access(path, R_OK) == 0;

		if (readable && dir_is_file(path)) {
			dir_files_add(files, path);
			continue;
		}
		log_warn("%s: the seed file %s of %.255s is not loaded: %s; create the file, or correct its path",
		         s->name, path, label(table) != NULL ? label(table) : "a table",
		         readable ? "Not a regular file" : strerror(errno));
		free(path);
	}
}

/* Add table i to those that are chosen; name NULL: under its own. */
static void add_table(struct definitions *s, size_t i, const char *name, bool optional)
{
	const struct template_table *table = &s->template.v[i];

	find_seeds(s, table, &s->seeds[s->n]);
	s->v[s->n] = (struct definitions_table){ .name = name != NULL ? name : table->name,
		                                 .schema = buf_view(&table->schema),
		                                 .items = buf_view(&table->items),
		                                 .files = i < s->files_n ? &s->files[i] : &s->seeds[s->n],
		                                 .path = i < s->schemas.n ? s->schemas.v[i] : s->name,
		                                 .paged = i < s->files_n,
		                                 .optional = optional,
		                                 .seeded = table->seeds.n > 0,
		                                 .replicas = table->replicas,
		                                 .replicas_n = table->replicas_n,
		                                 .of = table };
	s->n++;
}

/* In a directory: is table i another part of the dump, or another migration, of table `first`? */
static bool is_part_of(const struct definitions *s, size_t i, size_t first)
{
	const char *a = s->template.v[i].name, *b = s->template.v[first].name;

	return s->schemas.n > 0 && a != NULL && b != NULL && strcmp(a, b) == 0;
}

static bool has_required(const struct template *t)
{
	for (size_t i = 0; i < t->n; i++)
		if (!t->v[i].optional)
			return true;
	return false;
}

bool definitions_stands_alone(const struct definitions *s)
{
	const struct template *t = &s->template;

	for (size_t i = 0; i < t->n; i++)
		if (!t->v[i].optional &&
		    (t->v[i].name == NULL || !table_name_ok(bytes_str(t->v[i].name)) || t->v[i].problems.n > 0))
			return false;
	return has_required(t) && t->error.n == 0 && t->gaps.n == 0 && !s->opts.given.assumed;
}

/* These two return the number of problems. */
static size_t choose_one(struct definitions *s, size_t first, const char *name)
{
	size_t problems = 0;

	for (size_t i = first; i < s->template.n; i++) {
		if (i == first || is_part_of(s, i, first)) {
			problems += check_table(s, i, name == NULL, false, log_err);
			add_table(s, i, name, false);
		}
	}
	return problems;
}

static size_t choose_all(struct definitions *s)
{
	const struct template *t = &s->template;
	size_t problems = definitions_log(log_err, NULL, &t->gaps);
	bool required = has_required(t);

	if (problems > 0)
		log_err("%s: parts of this file cannot be read, and may define tables; you can create the other tables "
		        "one by one, by name",
		        s->name);
	for (size_t i = 0; i < t->n; i++) {
		const struct template_table *table = &t->v[i];

		if (!table->optional)
			problems += check_table(s, i, true, true, log_err);
		if (!table->optional || check_table(s, i, true, true, log_warn) == 0)
			add_table(s, i, NULL, table->optional && required);
		else
			log_warn("%s: the table %.255s is skipped because of the warning above", s->name,
			         label(table) != NULL ? label(table) : "of a seed");
	}
	if (s->n == 0)
		log_err("%s: none of its tables can be created", s->name);
	return problems + (s->n == 0);
}

int definitions_choose(struct definitions *s, const char *table)
{
	const struct template *t = &s->template;
	const char *wanted = s->opts.like != NULL ? s->opts.like : table;
	size_t first = wanted != NULL ? find_table(t, wanted, s->opts.like == NULL) : 0;
	size_t problems = s->opts.seeding ? 0 : definitions_log_unused(&s->opts.given, s->name, "file");

	if (first == t->n) {
		log_not_found(s, wanted);
		return DDB_EXIT_USAGE;
	}
	s->v = mem_new(t->n * sizeof *s->v);
	s->seeds = mem_new(t->n * sizeof *s->seeds);
	problems += wanted != NULL ? choose_one(s, first, table) : choose_all(s);
	if (problems > 0)
		return DDB_EXIT_USAGE;
	definitions_log(log_warn, NULL, &t->notes);
	definitions_log(log_warn, SEED_LEFT_OUT, &t->seed_gaps);
	for (const struct definitions_table *c = s->v; c < s->v + (wanted != NULL ? 1 : s->n); c++) {
		if (table == NULL)
			definitions_log(log_warn, c->of->id, &c->of->name_notes);
		definitions_log(log_warn, label(c->of), &c->of->notes);
		if (!s->opts.given.items && c->items.n > 0)
			log_warn("%s: the table's items in %s are not loaded; use `ddb load` to load them", c->name,
			         c->path);
	}
	return 0;
}

const char *definitions_name_of(const struct definitions *s, const char *id)
{
	size_t found = find_table(&s->template, id, false);

	for (size_t i = 0; found < s->template.n && i < s->n; i++)
		if (s->v[i].of == &s->template.v[found] && s->v[i].of->id != NULL)
			return s->v[i].name;
	return NULL;
}

bool definitions_skip(const char *table, int code)
{
	if (code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_USAGE)
		return false;
	log_warn("%s: this table is skipped because of the error above; continuing with the others", table);
	return true;
}
