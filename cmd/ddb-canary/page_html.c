/*
 * The status page for people.  A chart is two nested SVGs.  The outer one has no viewBox, so that its labels keep their
 * size on any screen.  The inner one is stretched: its x counts five-minute slots, and its y runs from 0 at the top to
 * 100.
 */
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <time.h>

#include "page.h"

#define BAR_WIDTH 8
#define BAR_STEP 10
#define BAR_HEIGHT 40
#define FAIR_PERCENT 99
#define FAILED_HEIGHT_MIN 4 /* so that a single failure can be seen */
#define TICK_SECONDS (4 * 3600)
#define LATENCY_US_MIN 100.0 /* the axis is logarithmic; a request that takes a second has failed */
#define LATENCY_DECADES 4

static const char style[] =
	":root{color-scheme:light "
	"dark;--good:#2a8c4a;--fair:#c98a00;--bad:#c8352b;--none:#9994;--p50:#2f7fd1;--p99:#b36ad6}"
	"body{font:16px/1.5 system-ui,sans-serif;max-width:60rem;margin:2rem auto;padding:0 1rem}"
	".good{--c:var(--good)}.fair{--c:var(--fair)}.bad{--c:var(--bad)}.none{--c:var(--none)}.p50{--c:var(--p50)}."
	"p99{--c:var(--p99)}"
	"h1{border-left:.6rem solid var(--c);background:color-mix(in srgb,var(--c) 15%,transparent);padding:.4rem "
	".8rem;margin:.5rem 0}"
	"h2{font-size:1.05rem;margin:1.6rem 0 .7rem}p{margin:.4rem 0;overflow-wrap:anywhere}"
	"small{font-weight:400;font-size:.85rem;white-space:nowrap;margin-left:.5rem}small::before{content:'\\25a0  "
	"';color:var(--c)}"
	"svg{width:100%;display:block}rect{fill:var(--c)}line{stroke:var(--none)}text{fill:currentColor;opacity:.7;"
	"font-size:.8rem}"
	"path{fill:none;stroke:var(--c);stroke-width:2;stroke-linecap:round;stroke-linejoin:round;vector-effect:non-"
	"scaling-stroke}"
	".chart{height:7rem;width:calc(100% - 5rem);margin:0 1rem 2.2rem 4rem}.chart,.chart svg{overflow:visible}"
	".chart .good{opacity:.35}.chart .bad{stroke:var(--c);stroke-width:2;vector-effect:non-scaling-stroke}"
	".days{display:flex;justify-content:space-between;opacity:.7;font-size:.8rem}table{margin:1.2rem 0}"
	"td,th{text-align:right;padding:.2rem 1.2rem .2rem "
	"0;font-variant-numeric:tabular-nums}td:first-child,th:first-child{text-align:left}";

static void put_text(struct buf *out, struct bytes text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] == '<' || text.p[i] == '>' || text.p[i] == '&')
			buf_fmt(out, "&#%d;", text.p[i]);
		else
			buf_u8(out, text.p[i]);
}

static void put_time(struct buf *out, uint64_t seconds, bool whole)
{
	time_t t = (time_t)seconds;
	char text[32];
	struct tm tm;

	strftime(text, sizeof text, whole ? "%Y-%m-%d %H:%M:%S UTC" : "%H:%M", gmtime_r(&t, &tm));
	buf_str(out, text);
}

static const char *class_of(const struct page_view *v, const struct summary_sum *s)
{
	if (s->sent == 0)
		return "none";
	if (s->wrong == 0 && summary_percent(s) >= v->objective)
		return "good";
	return s->wrong == 0 && summary_percent(s) >= FAIR_PERCENT ? "fair" : "bad";
}

/* A failure is never rounded away. */
static void put_share(struct buf *out, const struct summary_sum *s)
{
	if (s->sent == 0)
		buf_str(out, "nothing is known");
	else
		buf_fmt(out, "%.3f %% of %" PRIu64 " requests",
		        s->failed + s->wrong > 0 ? fmin(summary_percent(s), 99.999) : 100, s->sent);
}

/* --- now ---------------------------------------------------------------------------------------------------------- */

struct headline {
	const char *class, *text;
	bool alarming;
};

/*
 * The alarm state changes slowly on purpose, and ignores refused and unsent requests.  So the headline also uses the
 * last seconds.
 */
static struct headline headline_of(const struct page_view *v)
{
	if (v->state == TALLY_ERRONEOUS)
		return (struct headline){ "bad", "Answers are wrong", true };
	if (v->seconds.failed > (v->state == TALLY_UNAVAILABLE ? 0 : 1))
		return (struct headline){ "bad", "Requests fail", true };
	if (v->seconds.sent == 0)
		return (struct headline){ "none", "No data: this canary sends no requests", false };
	if (v->succeeded_at + PAGE_NOW_SECONDS <= v->now)
		return (struct headline){ "bad", "No request succeeds", true };
	if (v->state == TALLY_UNAVAILABLE)
		return (struct headline){ "fair", "Requests failed in the last five minutes", true };
	return (struct headline){ "good", "All is well", false };
}

static void put_now(const struct page_view *v, struct headline h, struct buf *out)
{
	buf_fmt(out, "<p>ddb cluster <b>%s</b> in ", v->cluster);
	put_text(out, bytes_str(v->region));
	buf_fmt(out, "</p><h1 class=\"%s\">%s</h1><p>Seen from %s at ", h.class, h.text, v->zone);
	put_time(out, v->now, true);
	buf_str(out, ".</p>");
	if (h.alarming && v->why.n > 0) {
		buf_str(out, "<p>The last failure: <code>");
		put_text(out, buf_view(&v->why));
		buf_str(out, "</code></p>");
	}
}

/* --- the last day ------------------------------------------------------------------------------------------------- */

/* labels: of the y axis, evenly spread from the bottom to the top */
static void begin_chart(const struct summary *p, const char *what, const char *const *labels, int n, struct buf *out)
{
	buf_fmt(out, "<svg class=\"chart\" role=\"img\" aria-label=\"%s of the last 24 hours\">", what);
	for (int i = 0; i < n; i++) {
		int y = 100 - 100 * i / (n - 1);

		buf_fmt(out,
		        "<line x2=\"100%%\" y1=\"%d%%\" y2=\"%d%%\"/><text x=\"-8\" y=\"%d%%\" dy=\"4\" "
		        "text-anchor=\"end\">%s</text>",
		        y, y, y, labels[i]);
	}
	for (size_t i = 0; i < SUMMARY_SLOTS; i++) {
		double x = 100.0 * (double)i / SUMMARY_SLOTS;

		if (summary_slot_begin(p, i) % TICK_SECONDS != 0)
			continue;
		buf_fmt(out,
		        "<line x1=\"%.2f%%\" x2=\"%.2f%%\" y2=\"104%%\"/><text x=\"%.2f%%\" y=\"100%%\" dy=\"20\" "
		        "text-anchor=\"middle\">",
		        x, x, x);
		put_time(out, summary_slot_begin(p, i), false);
		buf_str(out, "</text>");
	}
	buf_fmt(out, "<svg viewBox=\"0 0 %d 100\" preserveAspectRatio=\"none\" shape-rendering=\"crispEdges\">",
	        SUMMARY_SLOTS);
}

static void put_availability(const struct page_view *v, struct buf *out)
{
	static const char *const labels[] = { "0 %", "50 %", "100 %" };
	struct summary_sum all = { 0 };

	for (const struct summary_slot *s = v->summary.slot; s < v->summary.slot + SUMMARY_SLOTS; s++)
		all = (struct summary_sum){ all.sent + s->sum.sent, all.failed + s->sum.failed,
			                    all.wrong + s->sum.wrong };
	buf_str(out, "<h2>Availability in the last 24 hours: ");
	put_share(out, &all);
	buf_str(out, " <small class=\"good\">answered</small> <small class=\"bad\">failed or wrong</small> <small "
	             "class=\"none\">not measured</small></h2>");
	begin_chart(&v->summary, "availability", labels, 3, out);
	for (size_t i = 0; i < SUMMARY_SLOTS; i++) {
		const struct summary_sum *s = &v->summary.slot[i].sum;

		buf_str(out, "<g><title>");
		put_time(out, summary_slot_begin(&v->summary, i), false);
		buf_str(out, ": ");
		put_share(out, s);
		buf_fmt(out, "</title><rect class=\"%s\" x=\"%zu\" width=\"1\" height=\"100\"/>",
		        s->sent > 0 ? "good" : "none", i);
		if (s->failed + s->wrong > 0)
			buf_fmt(out, "<rect class=\"bad\" x=\"%zu\" width=\"1\" height=\"%.1f\"/>", i,
			        fmax(100 - summary_percent(s), FAILED_HEIGHT_MIN));
		buf_str(out, "</g>");
	}
	buf_str(out, "</svg></svg>");
}

/* The line has a gap where there was no answer. */
static void put_line(const struct summary *p, enum summary_op op, bool p99, struct buf *out)
{
	bool drawing = false;

	buf_fmt(out, "<path class=\"%s\" shape-rendering=\"auto\" d=\"", p99 ? "p99" : "p50");
	for (size_t i = 0; i < SUMMARY_SLOTS; i++) {
		uint64_t us = p99 ? p->slot[i].p99_us[op] : p->slot[i].p50_us[op];
		double up = fmin(log10(fmax((double)us / LATENCY_US_MIN, 1)) / LATENCY_DECADES, 1);

		if (us > 0)
			buf_fmt(out, "%c%zu.5 %.1f%s", drawing ? 'L' : 'M', i, 100 - 100 * up, drawing ? "" : "h0");
		drawing = us > 0;
	}
	buf_str(out, "\"/>");
}

static void put_latency(const struct summary *p, enum summary_op op, const char *what, struct buf *out)
{
	static const char *const labels[LATENCY_DECADES + 1] = { "0.1 ms", "1 ms", "10 ms", "100 ms", "1 s" };

	buf_fmt(out, "<h2>%s <small class=\"p50\">median</small> <small class=\"p99\">99th percentile</small></h2>",
	        what);
	begin_chart(p, what, labels, LATENCY_DECADES + 1, out);
	put_line(p, op, true, out);
	put_line(p, op, false, out);
	buf_str(out, "</svg></svg>");
}

/* --- days --------------------------------------------------------------------------------------------------------- */

/* Today has the colour of the headline while something is wrong, however well the hours before went. */
static void put_day_bars(const struct page_view *v, struct headline h, struct buf *out)
{
	char date[AVAILABILITY_DATE_BYTES];

	buf_fmt(out,
	        "<h2>The last %d days <small class=\"good\">%g %% or more</small> <small class=\"fair\">less</small> "
	        "<small class=\"bad\">below %d %%, or wrong answers</small></h2>",
	        SUMMARY_DAYS, v->objective, FAIR_PERCENT);
	buf_fmt(out, "<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"the last %d days\">",
	        SUMMARY_DAYS * BAR_STEP, BAR_HEIGHT, SUMMARY_DAYS);
	for (size_t i = 0; i < SUMMARY_DAYS; i++) {
		const struct summary_sum *d = &v->summary.day[i];
		const char *class = class_of(v, d);

		if (i == SUMMARY_DAYS - 1 && h.alarming && strcmp(class, "bad") != 0)
			class = h.class;
		availability_date(summary_day_begin(&v->summary, i), date);
		buf_fmt(out, "<rect class=\"%s\" x=\"%zu\" width=\"%d\" height=\"%d\" rx=\"2\"><title>%s: ", class,
		        i * BAR_STEP, BAR_WIDTH, BAR_HEIGHT, date);
		put_share(out, d);
		buf_str(out, "</title></rect>");
	}
	buf_fmt(out, "</svg><p class=\"days\"><span>%d days ago</span><span>today</span></p>", SUMMARY_DAYS - 1);
}

static void put_row(struct buf *out, const char *name, struct tally_sum s)
{
	buf_fmt(out, "<tr><td>%s</td><td>%" PRIu64 "</td><td>%" PRIu64 "</td><td>%" PRIu64 "</td></tr>", name, s.sent,
	        s.failed, s.wrong);
}

void page_html(const struct page_view *v, struct buf *out)
{
	struct headline h = headline_of(v);

	buf_fmt(out,
	        "<!doctype html><html lang=\"en\"><head><meta charset=\"utf-8\"><meta name=\"viewport\" "
	        "content=\"width=device-width\">"
	        "<meta http-equiv=\"refresh\" content=\"30\"><title>%s - ddb "
	        "%.8s</title><style>%s</style></head><body>",
	        h.text, v->cluster, style);
	put_now(v, h, out);
	put_availability(v, out);
	put_latency(&v->summary, SUMMARY_PUT, "Latency of writes", out);
	put_latency(&v->summary, SUMMARY_GET, "Latency of consistent reads", out);
	put_day_bars(v, h, out);
	buf_fmt(out, "<table><tr><th>seen from %s</th><th>requests</th><th>failed</th><th>wrong</th></tr>", v->zone);
	put_row(out, "5 minutes", v->minutes);
	put_row(out, "an hour", v->hour);
	buf_fmt(out,
	        "</table><p>Times are in UTC. The objective is %g %% of requests. One failure in five minutes is %.2f "
	        "%%, so only a whole day shows whether the objective is met.</p></body></html>\n",
	        v->objective, 100.0 / (AVAILABILITY_SECONDS * TALLY_OPS));
}
