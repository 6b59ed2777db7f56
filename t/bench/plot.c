/*
 * plot: lets scripts draw with common/cli/chart.h.  It reads these lines, and writes SVG to standard output.
 *
 *	title TEXT, subtitle TEXT, x LABEL
 *	phase X NAME
 *	panel LABEL       begins a panel
 *	limit Y NAME      of the last panel
 *	series NAME       begins a line in the last panel
 *	point X Y         of the last line; a Y of nan is a gap
 */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/chart.h"

#define PARTS_MAX 64 /* of each kind */
#define POINTS_MAX (1 << 20)

struct plot {
	struct chart chart;
	struct chart_mark phases[PARTS_MAX];
	struct chart_panel panels[PARTS_MAX];
	struct chart_series series[PARTS_MAX];
	double x[POINTS_MAX], y[POINTS_MAX];
	size_t series_n, points_n;
};

/* Takes the first word from *rest. */
static bool read_number(char **rest, double *v)
{
	char *word = strsep(rest, " "), *end;

	if (word == NULL)
		return false;
	*v = strtod(word, &end);
	return end != word && *end == '\0';
}

static bool read_mark(char *rest, struct chart_mark *m)
{
	bool ok = read_number(&rest, &m->at);

	m->name = rest;
	return ok;
}

static bool read_panel_line(struct plot *p, struct chart_panel *panel, const char *word, char *rest)
{
	size_t at = p->points_n;

	if (strcmp(word, "limit") == 0)
		return read_mark(rest, &panel->limit);
	if (strcmp(word, "series") == 0 && p->series_n < PARTS_MAX) {
		p->series[p->series_n++] = (struct chart_series){ rest, &p->x[at], &p->y[at], 0 };
		panel->series_n++;
		return true;
	}
	if (strcmp(word, "point") != 0 || panel->series_n == 0 || at == POINTS_MAX)
		return false;
	p->points_n++;
	p->series[p->series_n - 1].n++;
	return read_number(&rest, &p->x[at]) && read_number(&rest, &p->y[at]) && rest == NULL;
}

static bool read_line(struct plot *p, char *rest)
{
	struct chart *c = &p->chart;
	const char *word = strsep(&rest, " ");

	if (strcmp(word, "title") == 0)
		c->title = rest;
	else if (strcmp(word, "subtitle") == 0)
		c->subtitle = rest;
	else if (strcmp(word, "x") == 0)
		c->x_label = rest;
	else if (strcmp(word, "phase") == 0 && c->phases_n < PARTS_MAX)
		return read_mark(rest, &p->phases[c->phases_n++]);
	else if (strcmp(word, "panel") == 0 && c->panels_n < PARTS_MAX)
		p->panels[c->panels_n++] = (struct chart_panel){ .y_label = rest, .series = &p->series[p->series_n] };
	else
		return c->panels_n > 0 && read_panel_line(p, &p->panels[c->panels_n - 1], word, rest);
	return true;
}

static int draw(struct plot *p, char *text)
{
	struct buf svg = { 0 };
	int code;

	p->chart = (struct chart){ .panels = p->panels, .phases = p->phases };
	for (size_t number = 1; text != NULL; number++) {
		char *line = strsep(&text, "\n");

		if (*line != '\0' && !read_line(p, line)) {
			log_err("line %zu is malformed, out of place, or one too many; see t/bench/plot.c", number);
			return DDB_EXIT_USAGE;
		}
	}
	chart_svg(&p->chart, &svg);
	code = out_write(buf_view(&svg));
	buf_fini(&svg);
	return code;
}

int main(void)
{
	struct plot *p = mem_new(sizeof *p);
	struct buf text = { 0 };
	int code = DDB_EXIT_IO;

	log_open("plot");
	if (file_read("/dev/stdin", &text) == 0)
		buf_u8(&text, 0);
	if (text.n > 0 && text.p[text.n - 1] == 0)
		code = draw(p, (char *)text.p);
	else
		log_err("cannot read all of standard input");
	buf_fini(&text);
	free(p);
	return code;
}
