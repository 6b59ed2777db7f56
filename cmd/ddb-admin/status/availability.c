/* ddb availability: the canaries' results, summed by zone and operation. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/timestamp.h"
#include "cli/report.h"
#include "grammar/command.h"
#include "home/availability.h"
#include "home/home_installed.h"
#include "home/home_region.h"

struct sums {
	struct availability *v; /* by zone and operation, in the order of the files; p99: the worst */
	size_t n, cap;
};

static void add_interval(void *arg, const struct availability *a)
{
	struct sums *s = arg;
	struct availability *x = s->v;

	while (x < s->v + s->n && (strcmp(x->zone, a->zone) != 0 || strcmp(x->op, a->op) != 0))
		x++;
	if (x == s->v + s->n) {
		MEM_GROW(s->v, s->n, s->cap, 16);
		x = &s->v[s->n++];
		*x = *a;
		return;
	}
	x->sent += a->sent;
	x->failed += a->failed;
	x->wrong += a->wrong;
	x->refused += a->refused;
	if (a->p99_us > x->p99_us)
		x->p99_us = a->p99_us;
}

/* Refused requests are the client's fault, so they do not count. */
static double percent(const struct availability *a)
{
	uint64_t judged = a->sent > a->refused ? a->sent - a->refused : 0;

	return judged > 0 ? 100.0 * (double)(judged - a->failed - a->wrong) / (double)judged : 100;
}

static void add_row(struct report *r, const struct availability *a, double known)
{
	double p99_ms = (double)a->p99_us / 1000;

	REPORT_ROW(r, { "zone", .text = a->zone }, { "operation", .text = a->op },
	           { "requests", REPORT_NUMBER, .number = a->sent }, { "failed", REPORT_NUMBER, .number = a->failed },
	           { "wrong", REPORT_NUMBER, .number = a->wrong },
	           { "refused", REPORT_NUMBER, .number = a->refused, .hidden = true },
	           { "percent", REPORT_REAL, .real = percent(a), .decimals = 4, .title = "AVAILABLE",
	             .shown = report_fmt(r, "%.3f %%", percent(a)) },
	           { "known", REPORT_REAL, .real = known, .decimals = 2, .shown = report_fmt(r, "%.1f %%", known) },
	           { "p99_ms", REPORT_REAL, .real = p99_ms, .decimals = 3, .title = "P99",
	             .shown = report_fmt(r, "%.1f ms", p99_ms) });
}

/*
 * A canary sends one request of each kind a second, so requests / seconds is the share of the time that was measured.
 */
static int show(const struct sums *s, uint64_t seconds, double below, bool json)
{
	struct report r;
	bool bad = false;
	int code;

	report_begin(&r, json);
	for (const struct availability *a = s->v; a < s->v + s->n; a++) {
		double known = seconds > 0 ? 100.0 * (double)a->sent / (double)seconds : 100;

		if (percent(a) >= below)
			continue;
		bad = true;
		add_row(&r, a, known < 100 ? known : 100);
	}
	code = report_end(&r);
	return code != 0 ? code : below <= 100 && bad ? DDB_EXIT_NEGATIVE : 0;
}

/* "today", "yesterday" or "2026-12-23"; in UTC, as the files are named. */
static bool read_day(const char *text, uint64_t now, uint64_t *day)
{
	char utc[AVAILABILITY_DATE_BYTES + sizeof "T00:00Z"];
	uint64_t us = now * 1000000;

	if (strcmp(text, "yesterday") == 0)
		us -= (uint64_t)AVAILABILITY_DAY_SECONDS * 1000000;
	else if (strcmp(text, "today") != 0 &&
	         (strlen(text) + 1 != AVAILABILITY_DATE_BYTES || snprintf(utc, sizeof utc, "%sT00:00Z", text) < 0 ||
	          !timestamp_parse(utc, us, &us)))
		return false;
	*day = us / 1000000 - us / 1000000 % AVAILABILITY_DAY_SECONDS;
	return true;
}

int availability_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	const char *last = "today", *below = NULL;
	uint64_t days = 1, now = clock_wall_us() / 1000000, day, end;
	bool json = false;
	const struct opt opts[] = {
		OPT_STR('d', "day", "DAY", "last day to report, such as 2026-12-23 or yesterday (default: today)",
		        &last),
		OPT_U64('n', "days", "N", "report the total of N days (default: 1)", &days, 1, 400),
		OPT_LAST('b', "below", "PERCENT",
		         "show only rows below this availability, and exit with 1 if there are any", &below),
		OPT_FLAG('j', "json", "print one JSON object per line", &json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb availability",
		.example = "ddb availability --days 7",
		.opts = opts,
	};
	struct sums sums = { NULL, 0, 0 };
	double limit = 101;
	char *home, *stop = NULL;
	int code = 0;

	command_parse(&usage, argc, argv);
	if (!read_day(last, now, &day))
		opt_fail(&usage, "--day: \"%s\" is not a day; write it as 2026-12-23, yesterday or today", last);
	if (below != NULL)
		limit = strtod(below, &stop);
	if (below != NULL && (stop == below || *stop != '\0' || !(limit > 0 && limit <= 100)))
		opt_fail(&usage, "--below: \"%s\" is not between 0 and 100", below);
	home = home_region_find(&where);
	if (home == NULL)
		return DDB_EXIT_USAGE;
	for (uint64_t i = 0; code == 0 && i < days; i++)
		code = availability_read(home, day - (days - 1 - i) * AVAILABILITY_DAY_SECONDS, add_interval, &sums) ==
		                       0
		               ? 0
		               : DDB_EXIT_IO;
	end = day + AVAILABILITY_DAY_SECONDS < now ? day + AVAILABILITY_DAY_SECONDS : now - now % AVAILABILITY_SECONDS;
	if (code == 0 && sums.n == 0) {
		log_info("%s: no canary has recorded anything in that time; see ddb-canary(8)", home);
		home_installed_mention(home);
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0) {
		code = show(&sums, end - (day - (days - 1) * AVAILABILITY_DAY_SECONDS), limit, json);
	}
	free(sums.v);
	free(home);
	return code;
}
