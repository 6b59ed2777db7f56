/* Tests of chart.  Expat reads each picture, so a test fails on a file that a viewer would refuse. */
#include <expat.h>
#include <math.h>

#include "base/mem.h"
#include "check.h"
#include "cli/chart.h"

/* What a picture holds, each piece followed by "|". */
struct picture {
	struct buf texts, lines;
	size_t bytes;
	bool in_text;
};

static void on_start(void *arg, const char *name, const char **attributes)
{
	struct picture *p = arg;
	bool is_series = false;

	p->in_text = strcmp(name, "text") == 0;
	for (; attributes[0] != NULL; attributes += 2) {
		CHECK(strstr(attributes[1], "nan") == NULL && strstr(attributes[1], "inf") == NULL);
		is_series |= strcmp(attributes[0], "stroke-width") == 0;
		if (is_series && strcmp(attributes[0], "d") == 0)
			buf_fmt(&p->lines, "%s|", attributes[1]);
	}
}

static void on_end(void *arg, const char *name)
{
	struct picture *p = arg;

	if (strcmp(name, "text") == 0)
		buf_str(&p->texts, "|");
	p->in_text = false;
}

static void on_characters(void *arg, const char *s, int n)
{
	struct picture *p = arg;

	if (p->in_text)
		buf_put(&p->texts, s, (size_t)n);
}

static struct picture draw(const struct chart *c)
{
	XML_Parser parser = XML_ParserCreate(NULL);
	struct picture p = { 0 };
	struct buf svg = { 0 };

	chart_svg(c, &svg);
	XML_SetUserData(parser, &p);
	XML_SetElementHandler(parser, on_start, on_end);
	XML_SetCharacterDataHandler(parser, on_characters);
	CHECK(XML_Parse(parser, (const char *)svg.p, (int)svg.n, 1) == XML_STATUS_OK);
	XML_ParserFree(parser);
	buf_u8(&p.texts, 0);
	buf_u8(&p.lines, 0);
	p.bytes = svg.n;
	buf_fini(&svg);
	return p;
}

static struct picture draw_line(const double *x, const double *y, size_t n)
{
	struct chart_series s = { NULL, x, y, n };
	struct chart_panel panel = { .series = &s, .series_n = 1 };

	return draw(&(struct chart){ .panels = &panel, .panels_n = 1 });
}

static void picture_fini(struct picture *p)
{
	buf_fini(&p->texts);
	buf_fini(&p->lines);
}

TEST(ticks_are_round_and_reach_the_highest_value)
{
	static const struct {
		double x, y;
		const char *ticks; /* of y, then of x */
	} cases[] = {
		{ 7, 0.3, "0|0.05|0.1|0.15|0.2|0.25|0.3|0|1|2|3|4|5|6|7|" },
		{ 130, 19500, "0|5000|10000|15000|20000|0|20|40|60|80|100|120|140|" },
		{ 0, 0, "0|0.2|0.4|0.6|0.8|1|0|0.1|0.2|0.3|0.4|0.5|0.6|0.7|0.8|0.9|1|" },
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct picture p = draw_line(&cases[i].x, &cases[i].y, 1);

		CHECK_STR((char *)p.texts.p, cases[i].ticks);
		picture_fini(&p);
	}
}

TEST(points_are_to_scale_and_a_missing_one_is_a_gap)
{
	struct picture p = draw_line((double[]){ 0, 5, 6, 7, 8, 10 }, (double[]){ 0, 50, NAN, -1, 100, 25 }, 6);

	CHECK_STR((char *)p.lines.p, "M72 272L470 172M709 72L868 222|");
	picture_fini(&p);
}

TEST(a_long_series_makes_a_small_file_and_keeps_its_peak)
{
	static double x[100000], y[ARRAY_LEN(x)];
	struct picture p;

	for (size_t i = 0; i < ARRAY_LEN(x); i++) {
		x[i] = (double)i;
		y[i] = (double)(i % 7);
	}
	y[50001] = 100;
	p = draw_line(x, y, ARRAY_LEN(x));
	CHECK(p.bytes < 20000);
	CHECK(strstr((char *)p.lines.p, "L470 72L") != NULL);
	picture_fini(&p);
}

TEST(any_text_is_shown_as_text)
{
	struct picture p = draw(&(struct chart){ .title = "<a href=\"x\">&amp;]]>", .subtitle = "é\x1b\xff\uFFFF" });

	CHECK_STR((char *)p.texts.p, "<a href=\"x\">&amp;]]>|é\\u001b\\xff\uFFFD|");
	picture_fini(&p);
}

TEST(marks_are_named_and_lie_within_the_axes)
{
	struct chart_series s = { "p50", (double[]){ 1 }, (double[]){ 1 }, 1 };
	struct chart_panel panel = { "ms", &s, 1, .limit = { "target", 4 } };
	struct chart_mark phases[] = { { "off", 0 }, { NULL, 50 }, { "on", 7 } };
	struct picture p = draw(&(struct chart){ "title", NULL, "seconds", &panel, 1, phases, ARRAY_LEN(phases) });

	CHECK_STR((char *)p.texts.p, "title|ms|p50|target|off|on|0|1|2|3|4|0|1|2|3|4|5|6|7|seconds|");
	picture_fini(&p);
}

CHECK_MAIN(X(ticks_are_round_and_reach_the_highest_value) X(points_are_to_scale_and_a_missing_one_is_a_gap)
           X(a_long_series_makes_a_small_file_and_keeps_its_peak) X(any_text_is_shown_as_text)
           X(marks_are_named_and_lie_within_the_axes))
