#include "cli/chart.h"

#include <math.h>

#include "base/escape.h"
#include "base/mem.h"

/* In pixels. */
#define WIDTH 900
#define LEFT 72
#define RIGHT (WIDTH - 32)
#define HEAD 60   /* title and subtitle */
#define ROW 18    /* a line of text */
#define PLOT 200  /* the height of a panel's y axis */
#define LETTER 7  /* the usual width of a letter; SVG cannot lay text out */
#define SWATCH 22 /* the piece of line before a name in the legend */
#define PHASE_ROWS 2

#define X_TICKS_MAX 12
#define Y_TICKS_MAX 6
#define DOTS_MAX 24    /* a series with more points is drawn without dots */
#define VALUE_MIN 1e-6 /* the shortest axis */

#define LIMIT_PATH "<path stroke=\"#e5484d\" stroke-dasharray=\"7 3\" d=\""

/* These stand out from white and from black.  Further series repeat them, with dashes. */
static const char *const colours[] = { "#2f81d6", "#e8710a", "#21a366", "#d9468f", "#9467d8",
	                               "#17b0c4", "#b8a000", "#a9714b", "#8793a1" };

static const char style[] = "<style>text{fill:#24292f}.page{fill:#fff}.grid{stroke:#e1e4e8}.note{fill:#59636e}"
			    "@media(prefers-color-scheme:dark){text{fill:#e6edf3}.page{fill:#0d1117}.grid{stroke:#"
			    "30363d}.note{fill:#9ba4ae}}"
			    "path{fill:none;stroke-linejoin:round}</style>\n";

/* --- axes --------------------------------------------------------------------------------------------------------- */

struct axis {
	double step; /* between ticks: 1, 2 or 5 times a power of ten */
	unsigned ticks;
	double from_px, to_px;
};

static bool drawable(double v)
{
	return isfinite(v) && v >= 0;
}

static bool has_point(const struct chart_series *s, size_t i)
{
	return i < s->n && drawable(s->x[i]) && drawable(s->y[i]);
}

static bool has_mark(const struct chart_mark *m)
{
	return m->name != NULL && drawable(m->at);
}

static struct axis axis_to(double highest, unsigned ticks_max, double from_px, double to_px)
{
	double end = highest < VALUE_MIN ? 1 : highest;
	double least = end / ticks_max, power = pow(10, floor(log10(least)));
	double step = power * (least <= power ? 1 : least <= 2 * power ? 2 : least <= 5 * power ? 5 : 10);

	/* A rounding error of the division must not add a tick. */
	return (struct axis){ step, (unsigned)ceil(end / step - 1e-9), from_px, to_px };
}

static double pixel(const struct axis *a, double v)
{
	return a->from_px + v / a->step / a->ticks * (a->to_px - a->from_px);
}

static struct axis x_axis(const struct chart *c)
{
	double highest = 0;

	for (size_t p = 0; p < c->panels_n; p++)
		for (size_t k = 0; k < c->panels[p].series_n; k++) {
			const struct chart_series *s = &c->panels[p].series[k];

			for (size_t i = 0; i < s->n; i++)
				if (drawable(s->x[i]))
					highest = fmax(highest, s->x[i]);
		}
	for (size_t i = 0; i < c->phases_n; i++)
		if (has_mark(&c->phases[i]))
			highest = fmax(highest, c->phases[i].at);
	return axis_to(highest, X_TICKS_MAX, LEFT, RIGHT);
}

static struct axis y_axis(const struct chart_panel *p, int top)
{
	double highest = has_mark(&p->limit) ? p->limit.at : 0;

	for (size_t k = 0; k < p->series_n; k++)
		for (size_t i = 0; i < p->series[k].n; i++)
			if (has_point(&p->series[k], i))
				highest = fmax(highest, p->series[k].y[i]);
	return axis_to(highest, Y_TICKS_MAX, top + PLOT, top);
}

/* --- text --------------------------------------------------------------------------------------------------------- */

/* XML forbids control characters and bytes that are not UTF-8, even as references. */
static void put_escaped(struct buf *out, const char *text)
{
	for (struct bytes rest = bytes_str(text); rest.n > 0;) {
		char shown[ESCAPE_CHAR_MAX];
		struct bytes c = { (const uint8_t *)shown, escape_next(&rest, shown) };

		if (bytes_is(c, "<") || bytes_is(c, ">") || bytes_is(c, "&"))
			buf_fmt(out, "&#%d;", shown[0]);
		else if (bytes_is(c, "\uFFFE") || bytes_is(c, "\uFFFF"))
			buf_str(out, "\uFFFD");
		else
			buf_bytes(out, c);
	}
}

static void put_text(struct buf *out, double x, double y, const char *attributes, const char *text)
{
	if (text == NULL)
		return;
	buf_fmt(out, "<text x=\"%.0f\" y=\"%.0f\"%s>", x, y, attributes);
	put_escaped(out, text);
	buf_str(out, "</text>\n");
}

static int width_of(const char *text)
{
	return text == NULL ? 0 : (int)bytes_str(text).n * LETTER;
}

static void put_tick(struct buf *out, double x, double y, const char *anchor, double value)
{
	buf_fmt(out, "<text x=\"%.0f\" y=\"%.0f\" class=\"note\" text-anchor=\"%s\">%.8g</text>\n", x, y, anchor,
	        value);
}

/* --- lines -------------------------------------------------------------------------------------------------------- */

/* Begin the path of the k-th series of a panel.  The caller adds the points, and closes the element. */
static void begin_path(struct buf *out, size_t k)
{
	buf_fmt(out, "<path stroke=\"%s\" stroke-width=\"2\"%s d=\"", colours[k % ARRAY_LEN(colours)],
	        k < ARRAY_LEN(colours) ? "" : " stroke-dasharray=\"6 3\"");
}

static void put_point(struct buf *out, char command, double x, double y)
{
	buf_fmt(out, "%c%.0f %.4g", command, x, round(y * 10) / 10);
}

static void put_line(struct buf *out, const struct chart_series *s, size_t k, const struct axis *x,
                     const struct axis *y)
{
	begin_path(out, k);
	for (size_t i = 0, end; i < s->n; i = end) {
		size_t low = i, high = i;
		double column;

		end = i + 1;
		if (!has_point(s, i))
			continue;
		column = round(pixel(x, s->x[i]));
		for (; has_point(s, end) && round(pixel(x, s->x[end])) == column; end++) {
			low = s->y[end] < s->y[low] ? end : low;
			high = s->y[end] > s->y[high] ? end : high;
		}
		put_point(out, i > 0 && has_point(s, i - 1) ? 'L' : 'M', column,
		          pixel(y, s->y[low < high ? low : high]));
		if (low != high)
			put_point(out, 'L', column, pixel(y, s->y[low < high ? high : low]));
	}
	buf_str(out, "\"/>\n");
}

static void put_dots(struct buf *out, const struct chart_series *s, size_t k, const struct axis *x,
                     const struct axis *y)
{
	for (size_t i = 0; i < s->n; i++)
		if (has_point(s, i))
			buf_fmt(out, "<circle cx=\"%.0f\" cy=\"%.1f\" r=\"3\" fill=\"%s\"/>\n", pixel(x, s->x[i]),
			        pixel(y, s->y[i]), colours[k % ARRAY_LEN(colours)]);
}

/* --- panels ------------------------------------------------------------------------------------------------------- */

struct pen {
	int x, y;
};

/* Finish the path that the caller has begun as a piece of line, and put name behind it. */
static void put_legend_entry(struct buf *out, struct pen *at, const char *name)
{
	if (at->x + SWATCH + width_of(name) > RIGHT)
		*at = (struct pen){ LEFT, at->y + ROW };
	buf_fmt(out, "M%d %dh%d\"/>\n", at->x, at->y - 4, SWATCH - 5);
	put_text(out, at->x + SWATCH, at->y, "", name);
	at->x += SWATCH + width_of(name) + 2 * LETTER;
}

/* The label of the y axis, and the legend beside it, in as many rows as they need.  Returns the y below them. */
static int put_legend(struct buf *out, const struct chart_panel *p, int top)
{
	struct pen at = { LEFT + width_of(p->y_label) * 8 / LETTER + SWATCH, top + ROW };

	put_text(out, LEFT, at.y, " font-weight=\"bold\"", p->y_label);
	for (size_t k = 0; k < p->series_n; k++) {
		if (p->series[k].name == NULL)
			continue;
		begin_path(out, k);
		put_legend_entry(out, &at, p->series[k].name);
	}
	if (has_mark(&p->limit)) {
		buf_str(out, LIMIT_PATH);
		put_legend_entry(out, &at, p->limit.name);
	}
	return at.y + ROW * 2 / 3;
}

/* The names of the phases.  One that would run into its predecessor takes another row.  Returns the y below them. */
static int put_phase_names(struct buf *out, const struct chart *c, const struct axis *x, int top)
{
	double taken[PHASE_ROWS] = { 0 };
	int bottom = top;

	for (size_t i = 0; i < c->phases_n; i++) {
		const struct chart_mark *m = &c->phases[i];
		int row = 0;
		double at;

		if (!has_mark(m))
			continue;
		at = fmin(pixel(x, m->at), WIDTH - width_of(m->name));
		while (row + 1 < PHASE_ROWS && at < taken[row])
			row++;
		taken[row] = at + width_of(m->name);
		put_text(out, at, top + (row + 1) * ROW - 4, " class=\"note\"", m->name);
		if (bottom < top + (row + 1) * ROW)
			bottom = top + (row + 1) * ROW;
	}
	return bottom;
}

static void put_grid(struct buf *out, const struct axis *x, const struct axis *y)
{
	buf_str(out, "<path class=\"grid\" d=\"");
	for (unsigned i = 0; i <= y->ticks; i++)
		buf_fmt(out, "M%d %.0fH%d", LEFT, pixel(y, i * y->step), RIGHT);
	for (unsigned i = 0; i <= x->ticks; i++)
		buf_fmt(out, "M%.0f %.0fv5", pixel(x, i * x->step), y->from_px);
	buf_str(out, "\"/>\n");
	for (unsigned i = 0; i <= y->ticks; i++)
		put_tick(out, LEFT - 8, pixel(y, i * y->step) + 4, "end", i * y->step);
	for (unsigned i = 0; i <= x->ticks; i++)
		put_tick(out, pixel(x, i * x->step), y->from_px + ROW, "middle", i * x->step);
}

/* Returns the y below the panel. */
static int put_panel(struct buf *out, const struct chart *c, const struct chart_panel *p, const struct axis *x, int top)
{
	struct axis y;

	top = put_legend(out, p, top);
	if (p == c->panels)
		top = put_phase_names(out, c, x, top);
	y = y_axis(p, top);
	put_grid(out, x, &y);
	for (size_t i = 0; i < c->phases_n; i++)
		if (has_mark(&c->phases[i]))
			buf_fmt(out, "<path stroke=\"#8793a1\" stroke-dasharray=\"2 3\" d=\"M%.0f %dv%d\"/>\n",
			        pixel(x, c->phases[i].at), top, PLOT);
	for (size_t k = 0; k < p->series_n; k++) {
		put_line(out, &p->series[k], k, x, &y);
		if (p->series[k].n <= DOTS_MAX)
			put_dots(out, &p->series[k], k, x, &y);
	}
	if (has_mark(&p->limit))
		buf_fmt(out, LIMIT_PATH "M%d %.1fH%d\"/>\n", LEFT, pixel(&y, p->limit.at), RIGHT);
	return top + PLOT + ROW * 3 / 2;
}

void chart_svg(const struct chart *c, struct buf *out)
{
	struct axis x = x_axis(c);
	struct buf body = { 0 }; /* the height is known only after it */
	int y = c->subtitle != NULL ? HEAD : HEAD - ROW;

	put_text(&body, LEFT, 30, " font-size=\"18\"", c->title);
	put_text(&body, LEFT, 50, " class=\"note\"", c->subtitle);
	for (size_t i = 0; i < c->panels_n; i++)
		y = put_panel(&body, c, &c->panels[i], &x, y);
	put_text(&body, (LEFT + RIGHT) / 2.0, y + ROW - 4, " text-anchor=\"middle\"", c->x_label);
	y += ROW * 3 / 2;

	buf_fmt(out,
	        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\" "
	        "font-family=\"sans-serif\" font-size=\"13\">\n%s<rect class=\"page\" width=\"%d\" height=\"%d\"/>\n",
	        WIDTH, y, WIDTH, y, style, WIDTH, y);
	buf_bytes(out, buf_view(&body));
	buf_str(out, "</svg>\n");
	buf_fini(&body);
}
