#include "cli/term_table.h"

#include <stdlib.h>
#include <unistd.h>

struct libscols_table *term_table_new(void)
{
	struct libscols_table *t = scols_new_table();

	if (t == NULL)
		abort();
	scols_table_enable_colors(t, isatty(STDOUT_FILENO) && getenv("NO_COLOR") == NULL);
	return t;
}

void term_table_put(struct libscols_table *t, struct buf *out)
{
	char *text = NULL;

	if (scols_table_get_nlines(t) > 0 && scols_print_table_to_string(t, &text) == 0) {
		buf_str(out, text);
		if (out->n > 0 && out->p[out->n - 1] != '\n')
			buf_str(out, "\n");
	}
	free(text);
	scols_unref_table(t);
}
