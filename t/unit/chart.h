/*
 * chart.h: panels over a common time, as SVG.
 *
 *	struct chart c = chart_open("build/x.svg", "What one sees", seconds, panels);
 *	chart_panel(&c, "Units a second", most, step);           -- the next panel, from above; a line every so many
 *	chart_area(&c, values, "#9ecae1", "let in");             -- a value a second; names stand in the legend
 *	chart_span(&c, from, to, "every ddb-gac is dead");       -- a band behind all panels; to = from: a line
 *	chart_close(&c);
 */
#ifndef T_CHART_H
#define T_CHART_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHART_W 1000
#define CHART_LEFT 80
#define CHART_RIGHT 20
#define CHART_TOP 110                            /* title, names of spans, and of the first panel */
#define CHART_PANEL_H 220
#define CHART_GAP 50
#define CHART_EACH 5                             /* seconds that become one point */

struct chart {
	FILE *f;                                 /* NULL: it could not be made */
	size_t seconds, panels, panel;
	double most;                             /* at the upper end of the panel */
	int legend;                              /* where its next name goes */
};

static inline double chart_x(const struct chart *c, double second)
{
	return CHART_LEFT + second * (CHART_W - CHART_LEFT - CHART_RIGHT) / (double)c->seconds;
}

static inline int chart_low(size_t panel)                /* the lower edge of a panel, counted from 1 */
{
	return CHART_TOP + (int)panel * CHART_PANEL_H + (int)(panel - 1) * CHART_GAP;
}

static inline double chart_y(const struct chart *c, double v)
{
	return chart_low(c->panel) - v * CHART_PANEL_H / c->most;
}

static inline struct chart chart_open(const char *path, const char *title, size_t seconds, size_t panels)
{
	struct chart c = { .f = fopen(path, "w"), .seconds = seconds, .panels = panels };
	int h = chart_low(panels) + 45;

	if (c.f == NULL)
		return c;
	fprintf(c.f, "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 %d %d\" width=\"%d\" height=\"%d\" font-family=\"sans-serif\" "
	        "font-size=\"13\">\n<rect width=\"%d\" height=\"%d\" fill=\"white\"/>\n<text x=\"%d\" y=\"30\" font-size=\"19\">%s</text>\n",
	        CHART_W, h, CHART_W, h, CHART_W, h, CHART_LEFT, title);
	return c;
}

/* Before the panels, so that it lies behind them. */
static inline void chart_span(struct chart *c, double from, double to, const char *name)
{
	double x = chart_x(c, from), w = to > from ? chart_x(c, to) - x : 1.5;

	if (c->f != NULL)
		fprintf(c->f, "<rect x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\" fill=\"%s\"/>\n<text x=\"%.1f\" y=\"%d\" fill=\"#555\">%s</text>\n",
		        x, CHART_TOP - 45, w, chart_low(c->panels) - CHART_TOP + 45, to > from ? "#fdeecb" : "#999", x + 5, CHART_TOP - 32, name);
}

static inline void chart_panel(struct chart *c, const char *title, double most, double step)
{
	int low = chart_low(++c->panel);

	c->most = most;
	c->legend = CHART_W - CHART_RIGHT;
	if (c->f == NULL)
		return;
	fprintf(c->f, "<text x=\"%d\" y=\"%d\" font-weight=\"bold\">%s</text>\n", CHART_LEFT, low - CHART_PANEL_H - 8, title);
	for (double v = 0; v <= most; v += step)
		fprintf(c->f, "<path d=\"M%d %.1fH%d\" stroke=\"#ddd\"/>\n<text x=\"%d\" y=\"%.1f\" text-anchor=\"end\">%.0f</text>\n", CHART_LEFT,
		        chart_y(c, v), CHART_W - CHART_RIGHT, CHART_LEFT - 8, chart_y(c, v) + 4, v);
	for (size_t s = 0; s <= c->seconds; s += 120)
		fprintf(c->f, "<text x=\"%.1f\" y=\"%d\" text-anchor=\"middle\">%zu%s</text>\n", chart_x(c, (double)s), low + 18, s / 60,
		        s == 0 ? " min" : "");
}

static inline void chart_points(const struct chart *c, const double *v)
{
	for (size_t s = 0; s + CHART_EACH <= c->seconds; s += CHART_EACH) {
		double sum = 0;

		for (size_t i = 0; i < CHART_EACH; i++)
			sum += v[s + i];
		fprintf(c->f, "%s%.1f %.1f", s == 0 ? "" : "L", chart_x(c, (double)s + CHART_EACH / 2.0), chart_y(c, sum / CHART_EACH));
	}
}

static inline void chart_name(struct chart *c, const char *colour, const char *name)
{
	int y = chart_low(c->panel) - CHART_PANEL_H - 8;

	fprintf(c->f, "<text x=\"%d\" y=\"%d\" text-anchor=\"end\">%s</text>\n<rect x=\"%d\" y=\"%d\" width=\"12\" height=\"12\" fill=\"%s\"/>\n",
	        c->legend, y, name, c->legend - 18 - (int)strlen(name) * 7, y - 10, colour);
	c->legend -= 40 + (int)strlen(name) * 7;
}

static inline void chart_area(struct chart *c, const double *v, const char *colour, const char *name)
{
	if (c->f == NULL)
		return;
	fprintf(c->f, "<path fill=\"%s\" d=\"M%.1f %dL", colour, chart_x(c, CHART_EACH / 2.0), chart_low(c->panel));
	chart_points(c, v);
	fprintf(c->f, "V%dZ\"/>\n", chart_low(c->panel));
	chart_name(c, colour, name);
}

static inline void chart_line(struct chart *c, const double *v, const char *colour, const char *name)
{
	if (c->f == NULL)
		return;
	fprintf(c->f, "<path fill=\"none\" stroke-width=\"2.5\" stroke=\"%s\" d=\"M", colour);
	chart_points(c, v);
	fprintf(c->f, "\"/>\n");
	chart_name(c, colour, name);
}

static inline bool chart_close(struct chart *c)
{
	if (c->f == NULL)
		return false;
	fprintf(c->f, "</svg>\n");
	return fclose(c->f) == 0;
}

#endif
