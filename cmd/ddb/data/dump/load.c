/* ddb load: finds the files, dumps and exports that its operands stand for, and has each of them loaded. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "data/core/dir.h"
#include "data/dump/load.h"
#include "data/dump/manifest.h"
#include "grammar/command.h"

int load_part(struct loader *given, const struct definitions *s, const struct definitions_table *table, size_t i)
{
	struct loader l = *given;
	int code = 0;

	l.table = table;
	l.source = (struct definitions_opts){ .like = NULL };
	l.in_memory = table->files->n == 0;
	l.continued = table->paged && i + 1 < table->files->n;
	l.several |= table->files->n > 1;
	if (l.in_memory) {
		reader_text(&l.in, table->items);
		l.in.name = table->path;
		l.in.infer_types = l.form.infer_types;
	} else {
		code = reader_open(&l.in, table->files->v[i], &l.form);
	}
	if (code == 0)
		code = data_open(&l.d, table->name);
	if (code == 0)
		code = loader_run(&l);
	/* A seed that cannot be read as items does not keep the next tables from being made. */
	if (table->seeded && l.d.schema.key.n > 0 && l.rejects == NULL &&
	    (code == DDB_EXIT_USAGE || code == DDB_EXIT_IO))
		code = DDB_EXIT_LINES;
	if (code == 0 && l.in_memory && table->items.n == 0)
		log_info("%s: %s; no items to load from %s", table->name,
		         l.made ? "table created" : "the table already exists", s->name);
	given->advised = l.in.needs_option;
	given->mistyped = l.mistyped;
	return loader_close(&l, code);
}

/* Load the tables of l's input, or of a directory.  Refused lines do not stop the next file. */
static int load_source(struct loader *given, struct loader *l, const char *directory)
{
	struct definitions s;
	int code, worst = 0;

	definitions_init(&s, &l->source, &l->form, &l->d);
	code = directory != NULL ? definitions_directory(&s, directory) : definitions_read(&s, &l->in);
	if (code == 0)
		code = definitions_choose(&s, l->d.table);
	if (code == 0 && s.v[0].files->n > 1 && (l->rejects != NULL || l->from > 0)) {
		log_err("%s: --rejects and --from are for a single file, but this template names several data files",
		        s.name);
		code = DDB_EXIT_USAGE;
	}
	for (size_t k = 0; code == 0 && k < s.n; k++) {
		for (size_t i = 0; code == 0 && (i == 0 || i < s.v[k].files->n); i++) {
			code = load_part(given, &s, &s.v[k], i);
			worst = code == DDB_EXIT_LINES ? code : worst;
			code = code == DDB_EXIT_LINES ? 0 : code;
		}
		if (s.v[k].optional && definitions_skip(s.v[k].name, code))
			code = 0;
	}
	definitions_fini(&s);
	return code != 0 ? code : worst;
}

/* Is the input a template or a model, and neither a dump nor items? */
static bool describes_tables(struct loader *l)
{
	struct bytes head;
	bool typed;

	if (l->changes || (l->d.table != NULL && (l->form.format > READER_JSON || l->form.separator != NULL)))
		return false;
	head = reader_head(&l->in);
	if (l->d.table == NULL || definitions_is_wanted(&l->source))
		return l->form.format > READER_JSON || !schema_is_line(head, &typed);
	return template_recognize(head);
}

int load_path(struct loader *given, const char *table, const char *path)
{
	bool directory = strcmp(path, "-") != 0 && dir_is_directory(path);
	struct loader l = *given;
	int code = reader_open(&l.in, path, &l.form);

	if (code == 0)
		code = loader_open_rejects(&l);
	if (code == 0)
		code = data_open(&l.d, table);
	given->rejects_fd = l.rejects_fd;
	given->d.key_checked = l.d.key_checked;
	if (code == 0 && (directory || describes_tables(&l))) {
		code = load_source(given, &l, directory ? path : NULL);
	} else if (code == 0 && definitions_is_wanted(&l.source)) {
		log_err("%s: --like, --parameter and --stage apply only to a template, a model or a directory",
		        l.in.name);
		code = DDB_EXIT_USAGE;
	} else if (code == 0) {
		code = loader_run(&l);
		given->mistyped = l.mistyped;
	}
	given->advised = l.in.needs_option;
	return loader_close(&l, code);
}

/* Append an operand, or the data files of the export that it stands for. */
static int add_operand(struct dir_files *files, const char *table, const char *path, bool *several)
{
	char *export = manifest_find(path);
	int code = 0;

	*several |= export != NULL || dir_is_directory(path);
	if (export == NULL) {
		dir_files_add(files, mem_str(path));
	} else if (table == NULL) {
		log_err("%s: an export does not describe its table; create the table first, then run: ddb load TABLE "
		        "%s",
		        path, path);
		code = DDB_EXIT_USAGE;
	} else if ((code = manifest_files(export, files)) == 0 && files->n == 0) {
		log_info("%s: the export has no items", path);
	}
	free(export);
	return code;
}

/* All names are checked before anything is written.  Refused lines do not stop the next file. */
static int load_paths(struct loader *given, const char *table, const struct dir_files *files)
{
	int code = 0, worst = 0;

	for (size_t i = 0; i < files->n; i++) {
		if (strcmp(files->v[i], "-") != 0 && access(files->v[i], R_OK) != 0) {
			log_err("%s: %m", files->v[i]);
			code = DDB_EXIT_USAGE;
		}
	}
	for (size_t i = 0; code == 0 && i < files->n; i++) {
		code = load_path(given, table, files->v[i]);
		worst = code == DDB_EXIT_LINES ? code : worst;
		code = code == DDB_EXIT_LINES ? 0 : code;
	}
	return code != 0 ? code : worst;
}

int load_run(int argc, char **argv)
{
	struct loader l = LOAD_INIT;
	bool all = false;
	const struct opt opts[] = {
		READER_OPTS(l.form),
		OPT_FLAG('a', "all", "load all tables from a directory of dumps, a model or a template", &all),
		OPT_FLAG(0, "changes", "apply changes in the format of ddb tail, to keep a copy up to date",
		         &l.changes),
		LANES_OPTS(l.pace),
		OPT_LAST(0, "rejects", "FILE", "write rejected lines to this file", &l.rejects),
		OPT_U64(0, "from", "LINE", "resume at this line of the input", &l.from, 1, UINT64_MAX),
		DEFINITIONS_OPTS(l.source),
		DATA_TYPED(l.d),
		DATA_OPTS(l.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb load",
		.operands = "TABLE [FILE... | -] | --all DIRECTORY | --all FILE",
		.example = "ddb load music songs.csv --infer-types",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	int i = command_parse(&usage, argc, argv), code = 0;
	const char *table = all ? NULL : argv[i++];
	struct dir_files files = { NULL, 0 };

	if (all && argc - i > 1)
		opt_fail(&usage, "--all takes a directory or a file, and no table");
	l.several = argc - i > 1;
	if (i == argc)
		dir_files_add(&files, mem_str("-"));
	for (; code == 0 && i < argc; i++)
		code = add_operand(&files, table, argv[i], &l.several);
	if ((all || l.several) && l.changes)
		opt_fail(&usage, "--changes is for one table and one file, not for --all or a directory");
	if ((all || l.several) && (l.rejects != NULL || l.from > 0))
		opt_fail(&usage, "--rejects and --from are for a single file, not for --all or a directory");
	if (code == 0)
		code = load_paths(&l, table, &files);
	dir_files_fini(&files);
	return code;
}
