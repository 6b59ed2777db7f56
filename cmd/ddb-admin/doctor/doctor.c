/* ddb doctor: shows the findings of the checks by the points of ddb-production(7). */
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/text.h"
#include "cli/layout.h"
#include "grammar/command.h"
#include "home/home_region.h"
#include "json/json.h"
#include "status/status.h"

#define STATE_COLUMNS 9
#define POINT_COLUMNS 12

enum state { STATE_SKIPPED, STATE_OK, STATE_PENDING, STATE_UNKNOWN, STATE_FAIL, STATES };

static const struct {
	const char *name;
	enum layout_colour colour;
} states[STATES] = {
	[STATE_SKIPPED] = { "skipped", LAYOUT_FAINT }, [STATE_OK] = { "ok", LAYOUT_GREEN },
	[STATE_PENDING] = { "pending", LAYOUT_PLAIN }, [STATE_UNKNOWN] = { "unknown", LAYOUT_YELLOW },
	[STATE_FAIL] = { "fail", LAYOUT_RED },
};

struct doctor {
	struct status s;
	bool json, quiet, skip[CHECKS_POINTS];
	enum state state[CHECKS_POINTS];
	size_t points[STATES];
};

static enum state state_of(enum checks_level level)
{
	static const enum state of[] = { [CHECKS_NOTE] = STATE_SKIPPED,
		                         [CHECKS_OK] = STATE_OK,
		                         [CHECKS_PENDING] = STATE_PENDING,
		                         [CHECKS_UNKNOWN] = STATE_UNKNOWN };

	return level >= CHECKS_UNFIT ? STATE_FAIL : of[level];
}

/* A point that fails on one host still names those on which it is unknown. */
static bool is_shown(const struct doctor *d, enum checks_point point, const struct checks_finding *f)
{
	return f->point == point && !d->skip[point] &&
	       (state_of(f->level) == d->state[point] || f->level == CHECKS_UNKNOWN);
}

static void write_point(const struct doctor *d, enum checks_point point, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "point", checks_point_name(point));
	json_put_str(&w, "state", states[d->state[point]].name);
	json_put_array(&w, "findings");
	for (const struct checks_finding *f = d->s.findings; f < d->s.findings + d->s.findings_n; f++) {
		if (!is_shown(d, point, f))
			continue;
		json_write_object(&w);
		json_put_str(&w, "state", states[state_of(f->level)].name);
		json_put_array(&w, "hosts");
		for (size_t i = 0; i < f->hosts_n; i++)
			json_write_str(&w, f->hosts[i]);
		json_write_array_end(&w);
		json_put_str(&w, "text", f->text);
		json_put_optional(&w, "command", f->command);
		json_write_object_end(&w);
	}
	json_write_array_end(&w);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static void put_row(struct layout *p, enum state state, enum checks_point point, const char *text)
{
	layout_label(p, states[state].colour, states[state].name, STATE_COLUMNS);
	layout_label(p, LAYOUT_PLAIN, checks_point_name(point), POINT_COLUMNS);
	layout_text(p, text);
}

static void put_point(const struct doctor *d, enum checks_point point, struct layout *p)
{
	if (d->skip[point])
		put_row(p, STATE_SKIPPED, point, "by --skip");
	for (const struct checks_finding *f = d->s.findings; f < d->s.findings + d->s.findings_n; f++) {
		char *text;

		if (!is_shown(d, point, f))
			continue;
		text = checks_text(f);
		put_row(p, state_of(f->level), point, text);
		if (f->command != NULL)
			layout_command(p, STATE_COLUMNS + POINT_COLUMNS + 2, f->command);
		free(text);
	}
}

static void put_summary(const struct doctor *d, struct layout *p)
{
	enum state worst = d->points[STATE_FAIL] > 0      ? STATE_FAIL
	                   : d->points[STATE_UNKNOWN] > 0 ? STATE_UNKNOWN
	                                                  : STATE_OK;
	const char *verdict = worst == STATE_FAIL      ? "not ready for production:"
	                      : worst == STATE_UNKNOWN ? "not fully checked:"
	                                               : "ready for production:";
	struct buf counts = { 0 };
	char *text;

	for (int i = STATES - 1; i >= 0; i--)
		if (d->points[i] > 0)
			buf_fmt(&counts, "%s%zu %s", counts.n > 0 ? ", " : "", d->points[i], states[i].name);
	text = buf_take_str(&counts);
	layout_label(p, states[worst].colour, verdict, strlen(verdict) + 1);
	layout_text(p, text);
	layout_text(p, "");
	free(text);
}

static int show(struct doctor *d)
{
	struct buf out = { 0 };
	struct layout p = layout_for_output(&out);
	int code;

	for (enum checks_point i = 0; i < CHECKS_POINTS; i++) {
		d->state[i] = d->skip[i] ? STATE_SKIPPED : state_of(checks_level_of(&d->s, i));
		d->points[d->state[i]]++;
	}
	if (!d->json && !d->quiet)
		put_summary(d, &p);
	for (enum checks_point i = 0; i < CHECKS_POINTS; i++)
		if (d->json)
			write_point(d, i, &out);
		else if (!d->quiet || d->state[i] >= STATE_UNKNOWN)
			put_point(d, i, &p);
	if (!d->json && !d->quiet && d->points[STATE_FAIL] > 0 && d->s.hosts_n > 1) {
		layout_text(&p, "");
		layout_text(&p, "Where a line names hosts, run its command on each of them in turn.");
	}
	code = d->json ? out_write(buf_view(&out)) : out_coloured(buf_view(&out));
	buf_fini(&out);
	if (code != 0)
		return code;
	return d->points[STATE_FAIL] > 0      ? DDB_EXIT_NEGATIVE
	       : d->points[STATE_UNKNOWN] > 0 ? DDB_EXIT_INCOMPLETE
	                                      : DDB_EXIT_DONE;
}

static void skip_point(struct doctor *d, const struct opt_usage *usage, struct bytes name)
{
	struct buf all = { 0 };

	for (enum checks_point i = 0; i < CHECKS_POINTS; i++)
		if (bytes_is(name, checks_point_name(i))) {
			d->skip[i] = true;
			return;
		}
	for (enum checks_point i = 0; i < CHECKS_POINTS; i++)
		buf_fmt(&all, "%s%s", i > 0 ? ", " : "", checks_point_name(i));
	opt_fail(usage, "--skip: \"%.*s\" is no point; there are %.*s", BYTES_ARG(name), BYTES_ARG(all));
}

int doctor_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	struct doctor d = { 0 };
	const char *skip = NULL;
	const struct opt opts[] = {
		OPT_STR(0, "skip", "POINT,...", "skip these checks, such as tls,metrics", &skip),
		OPT_FLAG('j', "json", "print one JSON object per check", &d.json),
		OPT_FLAG('q', "quiet", "print only the checks that fail or have no result; useful for cron", &d.quiet),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb doctor",
		.example = "ddb doctor --skip tls,metrics",
		.opts = opts,
	};
	int code;

	command_parse(&usage, argc, argv);
	if (d.json && d.quiet)
		opt_fail(&usage, "--json cannot be combined with --quiet");
	for (struct bytes rest = skip != NULL ? bytes_str(skip) : BYTES_NONE; rest.n > 0;)
		skip_point(&d, &usage, text_take_until(&rest, ','));
	code = home_region_open(&where, &d.s.home, &d.s.cluster);
	if (code == 0) {
		status_collect(&d.s, STATUS_ALL);
		code = d.s.up > 0 ? show(&d) : home_say_away(d.s.home);
	}
	status_fini(&d.s);
	return code;
}
