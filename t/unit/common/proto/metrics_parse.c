/* common/proto/metrics_parse.c: reads what common/base/metrics.c prints. */
#include "proto/metrics_parse.h"

#include <stdlib.h>

#include "check.h"
#include "base/metrics.h"

static const char text[] = "# HELP ddb_requests_total requests\n# TYPE ddb_requests_total counter\n"
			   "ddb_requests_total{op=\"GetItem\",status=\"2xx\"} 5\nnonsense\nbroken{op=\"x\" 1\n\nprocess_open_fds 12\n";

TEST(a_label_may_have_quotes_backslashes_and_braces)
{
	struct bytes rest = BYTES_LIT("x{value=\"/a}\\\",source=\\\"b\\n\\\\\",source=\"flag\"} 1\nx{a=\"b\\} 1\n");
	struct metrics_parse_sample s;
	char *value;

	CHECK(metrics_parse_next(&rest, &s) && s.value == 1);
	value = metrics_parse_label_text(&s, "value");
	CHECK(bytes_is(bytes_str(value), "/a}\",source=\"b\n\\"));
	CHECK(bytes_is(metrics_parse_label(&s, "source"), "flag"));
	free(value);
	CHECK(metrics_parse_next(&rest, &s) && metrics_parse_label(&s, "a").n == 0);
}

TEST(samples_have_names_labels_and_values)
{
	struct bytes rest = bytes_str(text);
	struct metrics_parse_sample s;

	CHECK(metrics_parse_next(&rest, &s));
	CHECK(bytes_is(s.name, "ddb_requests_total") && s.value == 5);
	CHECK(bytes_is(metrics_parse_label(&s, "op"), "GetItem") && bytes_is(metrics_parse_label(&s, "status"), "2xx"));
	CHECK_INT(metrics_parse_label(&s, "stat").n, 0);
	CHECK(metrics_parse_next(&rest, &s));
	CHECK(bytes_is(s.name, "process_open_fds") && s.value == 12 && s.labels.n == 0);
	CHECK(!metrics_parse_next(&rest, &s));
	CHECK(metrics_parse_value(bytes_str(text), "process_open_fds") == 12);
	CHECK(metrics_parse_value(bytes_str(text), "ddb_requests_total") == 0);
}

static double gain(struct metrics_parse_counters *h, const char *process, const char *line)
{
	struct bytes rest = bytes_str(line);
	struct metrics_parse_sample s;

	CHECK(metrics_parse_next(&rest, &s));
	return metrics_parse_increase(h, process, &s);
}

TEST(counters_gain_from_look_to_look)
{
	struct metrics_parse_counters *h = metrics_parse_new();

	metrics_parse_next_scrape(h);
	CHECK(gain(h, "router", "a{x=\"1\"} 100") == 0);         /* who knows since when */
	metrics_parse_next_scrape(h);
	CHECK(gain(h, "router", "a{x=\"1\"} 130") == 30);
	CHECK(gain(h, "router", "a{x=\"2\"} 7") == 7);           /* it was not there before */
	CHECK(gain(h, "node-a", "a{x=\"1\"} 500") == 0);
	metrics_parse_next_scrape(h);
	CHECK(gain(h, "router", "a{x=\"1\"} 4") == 4);           /* started anew */
	metrics_parse_next_scrape(h);                                           /* the router did not answer */
	metrics_parse_next_scrape(h);
	CHECK(gain(h, "router", "a{x=\"1\"} 1000") == 0);
	metrics_parse_free(h);
}

static void read_times(struct metrics_parse_times *t, const struct metrics_hist *h)
{
	const struct metrics_row row = METRICS_HIST("t_seconds", "op=\"x\"", "time", h, METRICS_US);
	struct buf b = { 0 };
	struct bytes rest;
	struct metrics_parse_sample s;

	*t = (struct metrics_parse_times){ 0 };
	metrics_print(&row, 1, &b);
	for (rest = buf_view(&b); metrics_parse_next(&rest, &s);)
		if (bytes_is(s.name, "t_seconds_bucket"))
			metrics_parse_times_add(t, &s);
	buf_fini(&b);
}

TEST(times_are_those_since_the_last_look)
{
	static struct metrics_hist h;
	struct metrics_parse_times before, now;

	for (int i = 0; i < 1000; i++)
		metrics_observe(&h, 900000);
	read_times(&before, &h);
	CHECK(metrics_parse_times_at(&before, &before, 0.99) == 0);
	for (int i = 0; i < 100; i++)
		metrics_observe(&h, 3000);
	read_times(&now, &h);
	CHECK(metrics_parse_times_at(&now, &before, 0.99) > 2 && metrics_parse_times_at(&now, &before, 0.99) <= 4.1);
	for (int i = 0; i < 100; i++)
		metrics_observe(&h, 100000);
	read_times(&now, &h);
	CHECK(metrics_parse_times_at(&now, &before, 0.5) <= 4.1);
	CHECK(metrics_parse_times_at(&now, &before, 0.99) > 65 && metrics_parse_times_at(&now, &before, 0.99) <= 131.1);
}

CHECK_MAIN(X(a_label_may_have_quotes_backslashes_and_braces)
           X(samples_have_names_labels_and_values) X(counters_gain_from_look_to_look) X(times_are_those_since_the_last_look))
