/*
 * chart: line charts as SVG.  A chart is one or more panels, one above the other, with a common x axis.
 *
 *	struct chart_series lines[] = { { "p50", rates, p50, n }, { "p99", rates, p99, n } };
 *	struct chart_panel panel = { "Latency, ms", lines, 2, .limit = { "target", 5 } };
 *
 *	chart_svg(&(struct chart){ .title = "Latency by load", .x_label = "Requests a second",
 *	                           .panels = &panel, .panels_n = 1 }, &out);
 *
 * Both axes begin at 0 and have round ticks.  The picture has its own background, which is dark if the viewer prefers
 * that.  Any text may be NULL, and may hold any bytes.  A line keeps only its lowest and its highest point in each
 * column of pixels, so the file stays small and no peak is lost.
 * Does not: I/O, negative values, logarithmic axes.
 */
#ifndef COMMON_CLI_CHART_H
#define COMMON_CLI_CHART_H

#include "base/bytes.h"

/* A line through n points.  x ascends.  A point with a negative or not finite coordinate, such as NAN, is a gap. */
struct chart_series {
	const char *name; /* for the legend */
	const double *x, *y;
	size_t n;
};

/* A named value on an axis.  Without a name it is not drawn. */
struct chart_mark {
	const char *name;
	double at;
};

struct chart_panel {
	const char *y_label; /* what is measured, and its unit */
	const struct chart_series *series;
	size_t series_n;
	struct chart_mark limit; /* a horizontal line */
};

struct chart {
	const char *title, *subtitle, *x_label;
	const struct chart_panel *panels;
	size_t panels_n;
	const struct chart_mark *phases; /* vertical lines through all panels, where the phases begin; ascending */
	size_t phases_n;
};

void chart_svg(const struct chart *c, struct buf *out); /* appends a whole file */

#endif
