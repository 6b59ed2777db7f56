#include "grammar/pipeline.h"

#include <string.h>

#include "base/mem.h"
#include "cli/quote.h"

/* In a line, @ stands for ddb, and 1 and 2 for the tables. */
static const struct pipeline {
	const char *words[5], *purpose, *line;
} pipelines[] = {
	{ { "copy", "cp", "clone", "duplicate" },
	  "To copy a table with its schema and all its items, run:",
	  "@ dump 1 | @ load 2" },
	/* The line does not drop the old table, because a shell would not notice that the dump has failed. */
	{ { "rename", "move", "mv" },
	  "A table cannot be renamed, but you can copy it, check the copy, and then\n"
	  "delete the old table with `ddb drop`.  To copy it, stop its writers and run:",
	  "@ dump 1 | @ load 2" },
	{ { "count" }, "To count the items of a table, run:", "@ scan 1 --count" },
	{ { "truncate", "clear", "empty", "purge", "wipe" },
	  "To delete all items of a table but keep the table, run:",
	  "@ scan 1 --typed | @ del 1 --stdin --typed" },
};

static const struct pipeline *pipeline_of(const char *word)
{
	for (const struct pipeline *p = pipelines; p < pipelines + ARRAY_LEN(pipelines); p++)
		for (size_t i = 0; i < ARRAY_LEN(p->words) && p->words[i] != NULL; i++)
			if (strcmp(p->words[i], word) == 0)
				return p;
	return NULL;
}

bool pipeline_suggest(struct buf *out, const char *word, const char *ddb, char *const *tables, size_t n)
{
	static const char *const placeholders[] = { "TABLE", "NEW-TABLE" };
	const struct pipeline *p = pipeline_of(word);
	bool named;

	if (p == NULL)
		return false;
	named = n == (strchr(p->line, '2') != NULL ? 2 : 1);
	for (size_t i = 0; named && i < n; i++)
		named = tables[i][0] != '-'; /* it would be read as an option */
	buf_fmt(out, "%s\n  ", p->purpose);
	for (const char *c = p->line; *c != '\0'; c++)
		if (*c == '@')
			buf_str(out, ddb);
		else if (*c == '1' || *c == '2')
			quote_sh(out, named ? tables[*c - '1'] : placeholders[*c - '1']);
		else
			buf_u8(out, (uint8_t)*c);
	buf_str(out, "\n");
	return true;
}
