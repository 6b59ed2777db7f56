#include "status/status.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/layout.h"
#include "grammar/command.h"
#include "home/home_region.h"
#include "home/host_cert.h"

#define OUTPUT_BYTES_MAX (CLUSTER_STATE_BYTES_MAX + BUF_BYTES_MAX)

static void say_away(const struct status *s)
{
	home_say_away(s->home);
	for (const struct status_region *r = s->regions; r < s->regions + s->regions_n; r++)
		if (r->endpoint != NULL)
			log_info("note: region %s runs; `ddb status --region %s` shows it", r->name, r->name);
}

static void log_findings(const struct status *s, enum checks_level level)
{
	for (const struct checks_finding *f = s->findings; f < s->findings + s->findings_n; f++) {
		char *line = status_verdict_line(f);

		if (f->level == level && level == CHECKS_PROBLEM)
			log_warn("%s", line);
		else if (f->level == level)
			log_info("note: %s", line);
		free(line);
	}
}

static void log_problems(const struct status *s)
{
	log_findings(s, CHECKS_PROBLEM);
	home_say_lost(s->home, &s->cluster);
}

static int exit_code(const struct status *s)
{
	if (s->up == 0)
		return DDB_EXIT_UNAVAILABLE;
	return status_verdict_is_healthy(s) ? DDB_EXIT_DONE : DDB_EXIT_NEGATIVE;
}

/* In a pipe the verdict shares the first line with the endpoint, so that all lines stay where scripts expect them. */
static void put_for_pipe(const struct status *s, struct buf *out)
{
	status_verdict(s, out);
	buf_str(out, "; ");
	status_show_endpoint(s, out);
	buf_str(out, "\n");
	status_show_text(s, (double)clock_wall_us() / 1e6, out);
	status_overview_lines(s, out);
}

static int show_on_terminal(const struct status *s, bool verbose)
{
	struct buf out = { .max = OUTPUT_BYTES_MAX };
	struct layout screen = layout_for_output(&out);
	int code;

	status_overview(s, verbose, &screen);
	if (verbose)
		status_show_text(s, (double)clock_wall_us() / 1e6, &out);
	code = out_coloured(buf_view(&out));
	buf_fini(&out);
	if (isatty(STDERR_FILENO))
		home_say_lost(s->home, &s->cluster);
	else /* a script collects the problems */
		log_problems(s);
	return code;
}

/* True at a terminal, or if the JSON goes to /dev/null.  A script that reads it may read standard error with it. */
static bool wants_messages_beside_json(void)
{
	struct stat out;

	return isatty(STDERR_FILENO) || (fstat(STDOUT_FILENO, &out) == 0 && S_ISCHR(out.st_mode));
}

static int show_status(const struct status *s, bool json, bool verbose)
{
	struct buf out = { .max = OUTPUT_BYTES_MAX };
	bool runs = s->up > 0 || s->supervisor != 0;
	int code;

	if (json)
		status_show_json(s, &out);
	else if (runs && isatty(STDOUT_FILENO))
		return show_on_terminal(s, verbose);
	else if (runs)
		put_for_pipe(s, &out);
	code = out_write(buf_view(&out));
	if (!json) {
		log_findings(s, CHECKS_WARNING);
		log_findings(s, CHECKS_NOTE);
	}
	if (!json || (!status_verdict_is_healthy(s) && wants_messages_beside_json())) {
		if (runs)
			log_problems(s);
		else
			say_away(s);
	}
	buf_fini(&out);
	return code;
}

int status_run(int argc, char **argv)
{
	struct home_opts where = { 0 };
	bool json = false, quiet = false, verbose = false;
	const struct opt opts[] = {
		OPT_FLAG('v', "verbose", "also list all processes, nodes and tables (the default in a pipe)", &verbose),
		OPT_FLAG('j', "json", "print one JSON object", &json),
		OPT_FLAG('q', "quiet", "print no tables; the exit status tells whether the cluster is healthy", &quiet),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb status",
		.example = "ddb status --verbose",
		.opts = opts,
	};
	struct status s = { 0 };
	int code;

	command_parse(&usage, argc, argv);
	if (json && quiet)
		opt_fail(&usage, "--json cannot be combined with --quiet");
	if (verbose && quiet)
		opt_fail(&usage, "--verbose cannot be combined with --quiet");
	s.home = home_region_find(&where);
	if (s.home == NULL)
		return DDB_EXIT_USAGE;
	code = cluster_load(s.home, &s.cluster);
	if (code == 0 && home_need_secret(s.home, HOST_CERT_OWN) != 0) {
		code = DDB_EXIT_USAGE;
	} else if (code == 0 && quiet) {
		status_collect(&s, STATUS_HEALTH);
		if (s.up == s.processes_n && !status_verdict_is_healthy(&s))
			log_problems(&s);
		code = exit_code(&s);
	} else if (code == 0) {
		status_collect(&s, STATUS_TABLES);
		code = show_status(&s, json, verbose);
		code = code != 0 ? code : exit_code(&s);
	} else if (code == 1 && quiet) {
		code = DDB_EXIT_USAGE;
	} else {
		code = code == 1 ? home_say_away(s.home) : DDB_EXIT_USAGE;
	}
	status_fini(&s);
	return code;
}
