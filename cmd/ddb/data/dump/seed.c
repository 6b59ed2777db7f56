#include "data/dump/seed.h"

#include <dirent.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/dump/load.h"
#include "data/dump/manifest.h"
#include "data/table.h"
#include "data/table/scaling.h"
#include "remote/creation.h"

#define LISTED_BYTES_MAX 400 /* of names in a message */

/* A file or a directory that describes tables, or a file of items. */
struct seed_part {
	char *path;
	struct definitions *source; /* NULL: it has only items */
	size_t table;               /* then for this one */
	char *fallback;             /* of items, or a batch for one table: the table named like the file */
	bool named;                 /* by a template */
};

struct seed_file {
	dev_t device;
	ino_t inode;
	bool beside_tables; /* the template that names it has tables of its own */
};

#define NO_TABLE SIZE_MAX

/* Of the definitions of one table the first one of the highest rank counts. */
enum rank { RANK_NONE, RANK_NAMED, RANK_OPTIONAL, RANK_OWN };

/* Returns its index. */
static size_t find_table(struct seed *s, const char *name, const char *path)
{
	for (size_t i = 0; i < s->n; i++)
		if (strcmp(s->table[i].name, name) == 0)
			return i;
	MEM_PUSH(s->table, s->n, (struct seed_table){ .name = mem_str(name), .wanted = true, .path = path });
	return s->n - 1;
}

/* NULL after logging why. */
static struct seed_part *add_part(struct seed *s, const char *path)
{
	if (s->parts == SEED_FILES_MAX) {
		log_err("%s: seed data may have at most %d files", path, SEED_FILES_MAX);
		return NULL;
	}
	MEM_PUSH(s->part, s->parts, (struct seed_part){ .path = mem_str(path) });
	return &s->part[s->parts - 1];
}

/* advised: the file's error has named an option of `ddb load` */
static void blame_file(struct seed *s, const char *path, bool advised)
{
	s->bad_file = mem_str(path);
	if (advised)
		log_err("the option suggested above is not available for seed data: change the file, or run `ddb load` "
		        "with the option once, and save the result with `ddb dump --all DIRECTORY`");
}

static int ask_for(struct seed *s, const char *table, bool *exists)
{
	s->d.table = table;
	data_begin(&s->d);
	*exists = data_try(&s->d, "DescribeTable") == 200;
	return *exists || strcmp(s->d.answer.type, "ResourceNotFoundException") == 0 ? 0 : data_fail(&s->d);
}

/* --- which file goes to which table ------------------------------------------------------------------------------- */

static int is_seed_file(const struct dirent *e)
{
	static const char *const others[] = { ".*",        "*~",          "~$*",      "#*#",
		                              "*.bak",     "*.orig",      "*.md",     "readme.txt",
		                              "Thumbs.db", "desktop.ini", "__MACOSX", "*:Zone.Identifier" };

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (fnmatch(others[i], e->d_name, FNM_CASEFOLD) == 0)
			return 0;
	return fnmatch("README*", e->d_name, 0) != 0;
}

static int list_directory(const char *path, struct dir_files *files)
{
	struct dirent **v;
	int n = scandir(path, &v, is_seed_file, versionsort);

	if (n < 0) {
		log_err("%s: %m", path);
		return DDB_EXIT_USAGE;
	}
	for (int i = 0; i < n; i++) {
		dir_files_add(files, mem_fmt("%s%s%s", path, path[strlen(path) - 1] == '/' ? "" : "/", v[i]->d_name));
		free(v[i]);
	}
	free(v);
	return 0;
}

/* "orders" for DIR/orders.csv.gz; to be freed. */
static char *table_of_file(const char *path)
{
	char *name = mem_str(file_name_of(path)), *dot = strrchr(name, '.');

	if (dot != NULL && (strcasecmp(dot, ".gz") == 0 || strcasecmp(dot, ".zst") == 0)) {
		*dot = '\0';
		dot = strrchr(name, '.');
	}
	if (dot != NULL)
		*dot = '\0';
	return name;
}

/* Where they go is known only when all definitions are read.  named: by a template */
static int add_items(struct seed *s, const char *path, const char *table, bool named)
{
	struct seed_part *p = add_part(s, path);

	if (p == NULL)
		return DDB_EXIT_USAGE;
	if (!named && !table_name_ok(bytes_str(table))) {
		log_err("%s: the file describes no table, so its name selects the table \"%s\", but a table's name "
		        "must have 3 to 255 letters, digits and . - _",
		        path, table);
		return DDB_EXIT_USAGE;
	}
	*p = (struct seed_part){ .path = p->path, .table = NO_TABLE, .fallback = mem_str(table), .named = named };
	return 0;
}

/* Several dumps may be parts of one table, and a template may describe the table of a dump. */
static void add_schema(struct seed_table *t, const struct seed_part *p, const struct definitions_table *described)
{
	enum rank rank = described->schema.n == 0  ? RANK_NONE
	                 : p->named                ? RANK_NAMED
	                 : described->of->optional ? RANK_OPTIONAL
	                                           : RANK_OWN;

	t->required |= !described->optional;
	if (rank <= t->rank)
		return;
	t->rank = rank;
	t->schema = described->schema;
	t->of = described->of;
	t->path = p->path;
}

/* A reset refuses a global table, and the other regions cannot reach a cluster whose seed is being loaded. */
static void warn_of_replicas(const struct seed *s, const struct definitions_table *t)
{
	for (size_t i = 0; i < t->replicas_n; i++)
		if (strcmp(t->replicas[i].region, client_region(s->d.client)) != 0)
			log_warn("%s: seeding does not create the replica in %s; `ddb replica %s add %s` adds it",
			         t->name, t->replicas[i].region, t->name, t->replicas[i].region);
}

/* name: of the source's only table; NULL: all have their own. */
static int add_tables(struct seed *s, const struct seed_part *p, const char *name)
{
	int code = definitions_choose(p->source, name);

	for (size_t i = 0; code == 0 && i < p->source->n; i++) {
		struct definitions_table *t = &p->source->v[i];
		size_t k = find_table(s, t->name, p->path);

		add_schema(&s->table[k], p, t);
		warn_of_replicas(s, t);
		t->name = s->table[k].name; /* outlives name */
	}
	return code;
}

/*
 *   in       the open file; NULL: path is a directory of dynamodump
 *   unnamed  the name for a definition that has none
 *   named    by a template
 */
static int add_source(struct seed *s, const char *path, struct reader *in, const char *unnamed, bool named)
{
	struct seed_part *p = add_part(s, path);
	int code;

	if (p == NULL)
		return DDB_EXIT_USAGE;
	p->named = named;
	p->source = mem_new(sizeof *p->source);
	definitions_init(p->source, &s->options->source, &s->options->form, &s->d);
	code = in != NULL ? definitions_read(p->source, in) : definitions_directory(p->source, p->path);
	p->source->name = p->path;
	if (code != 0)
		return code;
	if (definitions_batch_table(p->source) == NULL)
		return add_tables(s, p, definitions_is_unnamed(p->source) ? unnamed : NULL);
	p->fallback = mem_str(unnamed);
	return 0;
}

/*
 * A definition that people have edited may have comments, or a mistake.  `ddb create` reads the first and locates the
 * second.  Items are never YAML.
 */
static bool is_edited_definition(const char *path, struct bytes head)
{
	static const char key[] = "\"KeySchema\"";
	struct json_read r;
	bool is_json;

	if (fnmatch("*.yaml", path, FNM_CASEFOLD) == 0 || fnmatch("*.yml", path, FNM_CASEFOLD) == 0)
		return true;
	if (fnmatch("*.json", path, FNM_CASEFOLD) != 0 || head.n == 0 ||
	    memmem(head.p, head.n, key, sizeof key - 1) == NULL)
		return false;
	json_read_init(&r, head, DATA_DEPTH_MAX);
	is_json = json_read_next(&r) == JSON_ARRAY || json_read_finish(&r);
	json_read_fini(&r);
	return !is_json;
}

/* 0, or an exit code.  *known: the seed describes the table, or the server has it. */
static int look_for(struct seed *s, const char *name, bool *known)
{
	*known = false;
	for (size_t i = 0; i < s->n; i++)
		*known |= s->table[i].schema.n > 0 && strcmp(s->table[i].name, name) == 0;
	return *known || !table_name_ok(bytes_str(name)) ? 0 : ask_for(s, name, known);
}

/* A batch may name its table as another stage does, or by a placeholder.  Call this when all definitions are read. */
static int place_batch(struct seed *s, const struct seed_part *p)
{
	const char *own = definitions_batch_table(p->source);
	bool known = true, other = false;
	int code = 0;

	if (strcmp(own, p->fallback) != 0)
		code = look_for(s, p->fallback, &other);
	if (code == 0 && other)
		code = look_for(s, own, &known);
	if (code == 0 && !known)
		log_warn("%s: there is no table %s, so the file is loaded into table %s", p->path, own, p->fallback);
	else if (code == 0 && other)
		log_warn("%s: loading into table %s, which is named inside the file, not into %s", p->path, own,
		         p->fallback);
	return code == 0 ? add_tables(s, p, known ? NULL : p->fallback) : code;
}

/* The table whose resource or construct is called id.  NULL: there is none, or more than one. */
static const char *table_of_resource(const struct seed *s, const char *id)
{
	const char *found = NULL;

	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++) {
		const char *name = p->source != NULL && !p->named ? definitions_name_of(p->source, id) : NULL;

		if (name != NULL && found != NULL && strcmp(name, found) != 0)
			return NULL;
		found = name != NULL ? name : found;
	}
	return found;
}

/* A table's name may depend on the stage, or end in a hash of the CDK.  So a file may be named like its resource. */
static int place_items(struct seed *s, struct seed_part *p)
{
	const char *name = table_of_resource(s, p->fallback);
	bool known = true;
	int code = name != NULL ? look_for(s, p->fallback, &known) : 0;

	p->table = find_table(s, known ? p->fallback : name, p->path);
	s->table[p->table].required = true;
	return code;
}

/* --- files that templates name ------------------------------------------------------------------------------------ */

static bool identify(const char *path, struct seed_file *file)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return false;
	*file = (struct seed_file){ .device = st.st_dev, .inode = st.st_ino };
	return true;
}

/* NULL: path is not among them. */
static struct seed_file *find_file(const char *path, struct seed_file *files, size_t n)
{
	struct seed_file file;

	for (size_t i = n > 0 && identify(path, &file) ? 0 : n; i < n; i++)
		if (files[i].device == file.device && files[i].inode == file.inode)
			return &files[i];
	return NULL;
}

/* Add the files that a template names to s->named, and the template to s->alone if it works by itself. */
static int survey(struct seed *s, const char *path, struct bytes text)
{
	struct dir_files files = { 0 };
	struct seed_file file, *known;
	struct definitions source;
	bool alone;
	int code;

	definitions_init(&source, &s->options->source, &s->options->form, &s->d);
	code = definitions_named_files(&source, path, text, &files);
	alone = code == 0 && definitions_stands_alone(&source);
	if (alone && identify(path, &file))
		MEM_PUSH(s->alone, s->alone_n, file);
	for (size_t i = 0; i < files.n; i++) {
		if (!identify(files.v[i], &file) || find_file(path, &file, 1) != NULL)
			continue;
		if ((known = find_file(files.v[i], s->named, s->named_n)) == NULL) {
			MEM_PUSH(s->named, s->named_n, file);
			known = &s->named[s->named_n - 1];
		}
		known->beside_tables |= alone;
	}
	dir_files_fini(&files);
	definitions_fini(&source);
	return code;
}

static bool is_loaded_by_template(const struct seed *s, const char *path, const char *table)
{
	struct seed_file file;

	if (!identify(path, &file))
		return false;
	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++)
		for (size_t i = 0; p->source != NULL && i < p->source->n; i++)
			for (size_t k = 0; strcmp(p->source->v[i].name, table) == 0 && k < p->source->v[i].files->n;
			     k++)
				if (find_file(p->source->v[i].files->v[k], &file, 1) != NULL)
					return true;
	return false;
}

/* A file that is named like a table is for that table, whatever else a template does with it. */
static int place_named_items(struct seed *s, struct seed_part *p)
{
	bool known;
	int code = look_for(s, p->fallback, &known);

	if (code == 0 && known && !is_loaded_by_template(s, p->path, p->fallback)) {
		log_info("%s: its items go to %s, because the file is named like that table", p->path, p->fallback);
		p->table = find_table(s, p->fallback, p->path);
	}
	return code;
}

/* --- files and directories ---------------------------------------------------------------------------------------- */

enum content { CONTENT_ITEMS, CONTENT_BATCH, CONTENT_TEMPLATE, CONTENT_SCHEMA /* which items may follow */ };

static enum content content_of(const char *path, struct bytes head)
{
	bool typed;

	if (schema_is_line(head, &typed))
		return CONTENT_SCHEMA;
	if (template_recognize(head) || is_edited_definition(path, head))
		return CONTENT_TEMPLATE;
	return definitions_is_batch(head) ? CONTENT_BATCH : CONTENT_ITEMS;
}

static int survey_input(struct seed *s, const char *path, struct reader *in)
{
	struct bytes text = reader_head(in);
	enum content content = content_of(path, text);
	int code = content == CONTENT_TEMPLATE ? reader_rest(in, &text) : 0;

	return code == 0 && (content == CONTENT_TEMPLATE || content == CONTENT_SCHEMA) ? survey(s, path, text) : code;
}

/* own: the table that is named like the file */
static int add_input(struct seed *s, const char *path, struct reader *in, const char *own)
{
	const struct seed_file *named = find_file(path, s->named, s->named_n);
	enum content content = content_of(path, reader_head(in));
	int code;

	if (content == CONTENT_ITEMS || (named != NULL && content == CONTENT_BATCH))
		return add_items(s, path, own, named != NULL);
	if (named != NULL && (!named->beside_tables || find_file(path, s->alone, s->alone_n) == NULL)) {
		log_info("%s: this file is read only where another file of the seed data refers to it", path);
		return 0;
	}
	code = add_source(s, path, in, own, named != NULL);
	/* The items of a dump follow its only schema. */
	if (code == 0 && content == CONTENT_SCHEMA && s->part[s->parts - 1].source->n == 1)
		code = add_items(s, path, s->part[s->parts - 1].source->v[0].name, false);
	return code;
}

/* table: that of the directory that has the file; NULL in the seed's own. */
static int add_seed_file(struct seed *s, const char *path, const char *table)
{
	char *own = table != NULL ? mem_str(table) : table_of_file(path);
	struct reader in;
	int code = reader_open(&in, path, &s->options->form);

	if (code == 0)
		code = s->surveying ? survey_input(s, path, &in) : add_input(s, path, &in, own);
	if (code != 0)
		blame_file(s, path, in.needs_option);
	reader_close(&in);
	free(own);
	return code;
}

static int refuse_special(const char *path)
{
	log_err("%s: not a regular file; seed data may contain only files, and one directory per table", path);
	return DDB_EXIT_USAGE;
}

static int add_table_directory(struct seed *s, const char *path)
{
	char *schema = mem_fmt("%s/schema.json", path), *pages = mem_fmt("%s/data", path);
	char *export = manifest_find(path);
	struct dir_files files = { 0 };
	int code;

	if (dir_is_file(schema) && dir_is_directory(pages))
		code = s->surveying ? 0 : add_source(s, path, NULL, file_name_of(path), false);
	else
		code = export != NULL ? manifest_files(export, &files) : list_directory(path, &files);
	for (size_t i = 0; code == 0 && i < files.n; i++)
		code = dir_is_file(files.v[i]) ? add_seed_file(s, files.v[i], file_name_of(path))
		                               : refuse_special(files.v[i]);
	dir_files_fini(&files);
	free(export);
	free(pages);
	free(schema);
	return code;
}

static int add_directory(struct seed *s, const char *path)
{
	struct dir_files files = { 0 };
	int code = list_directory(path, &files);

	for (size_t i = 0; code == 0 && i < files.n; i++) {
		if (dir_is_directory(files.v[i]))
			code = add_table_directory(s, files.v[i]);
		else
			code = dir_is_file(files.v[i]) ? add_seed_file(s, files.v[i], NULL)
			                               : refuse_special(files.v[i]);
	}
	dir_files_fini(&files);
	return code;
}

static int add_all(struct seed *s, const char *path)
{
	int code;

	if (dir_is_file(path)) {
		code = add_seed_file(s, path, NULL);
	} else {
		s->surveying = true;
		code = add_directory(s, path);
		s->surveying = false;
		code = code == 0 ? add_directory(s, path) : code;
	}
	for (size_t i = 0; code == 0 && i < s->parts; i++)
		if (s->part[i].source != NULL && s->part[i].fallback != NULL)
			code = place_batch(s, &s->part[i]);
	for (size_t i = 0; code == 0 && i < s->parts; i++)
		if (s->part[i].source == NULL)
			code = s->part[i].named ? place_named_items(s, &s->part[i]) : place_items(s, &s->part[i]);
	return code;
}

/* Each option must be of use to one file at least. */
static int check_use(const struct seed *s, const char *path)
{
	struct template_given all = s->options->source.given;

	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++)
		if (p->source != NULL)
			definitions_add_use(p->source, &all);
	return definitions_log_unused(&all, path, "seed") > 0 ? DDB_EXIT_USAGE : 0;
}

int seed_open(struct seed *s, const char *path, const struct home_seed_opts *opts, const struct client_opts *where)
{
	int code;

	*s = (struct seed){ .options = mem_new(sizeof *s->options), .d = DATA_INIT };
	*s->options = (struct loader)LOAD_INIT;
	s->options->seeding = true;
	s->options->source = (struct definitions_opts){
		.given = { .parameters = opts->parameters, .stage = opts->stage, .items = true }, .seeding = true
	};
	s->options->d.where = s->d.where = *where;
	s->options->d.key_checked = s->d.key_checked = true;
	code = data_open(&s->d, NULL);
	if (code != 0)
		return code;
	code = add_all(s, path);
	if (code == 0 && s->n == 0) { /* a container's runtime makes an empty directory for a mistyped mount */
		log_err("%s: no files with seed data found; ddb-reset(1) lists the accepted kinds of files", path);
		code = DDB_EXIT_USAGE;
	}
	return code == 0 ? check_use(s, path) : code;
}

void seed_close(struct seed *s)
{
	for (size_t i = 0; i < s->parts; i++) {
		if (s->part[i].source != NULL)
			definitions_fini(s->part[i].source);
		free(s->part[i].source);
		free(s->part[i].path);
		free(s->part[i].fallback);
	}
	for (size_t i = 0; i < s->n; i++)
		free(s->table[i].name);
	free(s->bad_file);
	free(s->part);
	free(s->named);
	free(s->alone);
	free(s->table);
	free(s->options);
	data_close(&s->d, 0);
}

/* --- the server --------------------------------------------------------------------------------------------------- */

static int refuse_undefined(struct seed *s, const struct seed_table *missing)
{
	struct buf others = { .max = LISTED_BYTES_MAX };
	bool by_name = false;

	for (const struct seed_table *t = s->table; t < s->table + s->n; t++)
		if (t->schema.n > 0)
			buf_fmt(&others, "%s%s", others.n > 0 ? ", " : ".  The seed describes ", t->name);
	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++)
		by_name |= p->path == missing->path && p->source == NULL;
	log_err("%s: %s for the table %s, which does not exist; %s, or add a definition%.*s%s", missing->path,
	        by_name ? "the file describes no table, so its items are" : "it has items", missing->name,
	        by_name ? "rename the file" : "correct the name", BYTES_ARG(buf_view(&others)),
	        others.over ? " and more" : "");
	buf_fini(&others);
	blame_file(s, missing->path, false);
	return DDB_EXIT_USAGE;
}

int seed_compare(struct seed *s)
{
	for (struct seed_table *t = s->table; t < s->table + s->n; t++) {
		int code = ask_for(s, t->name, &t->exists);

		if (code != 0)
			return code;
		if (!t->exists && t->wanted && t->required && t->schema.n == 0)
			return refuse_undefined(s, t);
	}
	return 0;
}

static bool is_to_load(const struct seed_table *t)
{
	return t->wanted && !t->skipped;
}

/* The tables can do without the items that a template names. */
static int forgive_lines(const char *path, int code)
{
	if (code == DDB_EXIT_LINES)
		log_warn("%s: seeding continues without the rejected items; correct them, and run `ddb reset --seed`",
		         path);
	return code == DDB_EXIT_LINES ? 0 : code;
}

/* The items that a source has or names, for those of its tables that are `seeded`, or for the others. */
static int load_seed_source(struct seed *s, const struct seed_part *p, bool seeded)
{
	int code = 0;

	for (const struct definitions_table *t = p->source->v; t < p->source->v + p->source->n; t++) {
		size_t files = t->files->n > 0 ? t->files->n : t->items.n > 0, k = find_table(s, t->name, p->path);

		for (size_t i = 0; code == 0 && t->seeded == seeded && is_to_load(&s->table[k]) && i < files; i++) {
			code = load_part(s->options, p->source, t, i);
			if (seeded)
				code = forgive_lines(t->files->v[i], code);
		}
	}
	return code;
}

static int log_stop(struct seed *s, const char *path, int code)
{
	blame_file(s, path, s->options->advised);
	log_err("%s: " SEED_STOPS, path);
	return code;
}

static int make_table(struct seed *s, struct seed_table *t)
{
	int code;

	s->d.table = t->name;
	if (t->exists && (!t->unfinished || t->schema.n == 0))
		return 0;
	if (t->schema.n == 0) {
		log_warn("%s: the items for table %s are not loaded: there is no such table; correct the name, or add "
		         "a table definition",
		         t->path, t->name);
		t->skipped = true;
		return 0;
	}
	code = t->exists ? creation_finish(&s->d, t->schema)
	                 : creation_from(&s->d, t->schema, &(struct creation_opts){ 0 });
	if (code == 0)
		scaling_create(&s->d, t->of);
	t->skipped = !t->exists && !t->required && definitions_skip(t->name, code);
	return t->skipped ? 0 : code;
}

/* The seeds of a serverless.yml come first, so that other files can replace their items. */
int seed_apply(struct seed *s)
{
	int code = 0;

	for (struct seed_table *t = s->table; t < s->table + s->n; t++)
		if (t->wanted && (code = make_table(s, t)) != 0)
			return log_stop(s, t->path, code);
	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++)
		if (p->source != NULL && (code = load_seed_source(s, p, true)) != 0)
			return log_stop(s, p->path, code);
	for (const struct seed_part *p = s->part; p < s->part + s->parts; p++) {
		if (p->source != NULL)
			code = load_seed_source(s, p, false);
		else if (p->table != NO_TABLE && is_to_load(&s->table[p->table]))
			code = load_path(s->options, s->table[p->table].name, p->path);
		if (p->named)
			code = forgive_lines(p->path, code);
		if (code != 0)
			return log_stop(s, p->path, code);
	}
	return 0;
}
