/* The sub-commands status, pause and resume. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "base/timestamp.h"
#include "cmd.h"
#include "home/home.h"
#include "json/json.h"
#include "progress.h"

static void put_time(struct buf *out, uint64_t ms)
{
	if (ms > 0)
		timestamp_print(out, ms * 1000);
	else
		buf_str(out, "-");
}

static void put_json(const struct progress *r, const struct scrub *s, uint64_t finish, struct buf *out)
{
	const struct {
		const char *name;
		uint64_t v;
	} numbers[] = {
		{ "parts", r->parts },
		{ "verified_parts", r->done },
		{ "bytes", r->pace.total },
		{ "verified_bytes", r->pace.done },
		{ "began_ms", s->state.began },
		{ "ended_ms", s->state.ended },
		{ "oldest_ms", r->oldest },
		{ "finish_ms", finish },
		{ "findings", (uint64_t)r->findings },
	};
	struct json_write w = { .b = out };

	json_write_object(&w);
	for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
		json_put_u64(&w, numbers[i].name, numbers[i].v);
	json_put_bool(&w, "paused", r->paused);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

static void put_text(const struct progress *r, const struct scrub *s, uint64_t finish, struct buf *out)
{
	buf_fmt(out, "verified      %zu of %zu parts, %.0f %% of the data\n", r->done, r->parts,
	        r->pace.total > 0 ? 100.0 * (double)r->pace.done / (double)r->pace.total : 0);
	buf_str(out, "pass began    "), put_time(out, s->state.began);
	buf_str(out, "\npass ends     "), put_time(out, finish);
	buf_str(out, "\nlast ended    "), put_time(out, s->state.ended);
	buf_str(out, "\noldest        "), put_time(out, r->oldest);
	buf_fmt(out, "\nfindings      %d\n", r->findings);
	if (r->paused) {
		buf_str(out, "paused until  "), put_time(out, r->paused_until);
		buf_str(out, "\n");
	}
}

static void log_never_run(const struct scrub *s)
{
	bool own = s->level > SCRUB_DISK; /* the level has passes of its own */
	char *option = home_option(s->home);

	log_warn("the scrub has never run%s; `ddb-scrub run%s%s%s` starts it", own ? " at this level" : "",
	         own ? " --level " : "", own ? scrub_levels[s->level] : "", option);
	free(option);
}

int cmd_status(int argc, char **argv)
{
	uint64_t interval_ms = 0, now = clock_wall_us() / 1000, finish;
	struct scrub_options o = { .level = SCRUB_DISK };
	struct buf out = { 0 };
	struct progress r;
	struct scrub s;
	bool json = false;
	const struct opt opts[] = {
		OPT_PICK(0, "level", "LEVEL",
		         "show the runs with this --level; reference and regions have separate passes", &o.level,
		         scrub_levels),
		OPT_MS(0, "target-interval", "TIME",
		       "the --target-interval of the runs, to predict the end of the pass", &interval_ms, 1000,
		       UINT64_MAX / 4),
		OPT_FLAG('j', "json", "print the status as JSON", &json),
		SCRUB_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-scrub status",
		.what = "show the progress of the current pass",
		.example = "ddb-scrub status",
		.opts = opts,
	};
	int code;

	opt_parse(&usage, argc, argv);
	code = scrub_open(&s, &o);
	if (code == 0) {
		progress_make(&s, interval_ms, now, &r);
		finish = pace_finish(&r.pace, now);
		if (json)
			put_json(&r, &s, finish, &out);
		else
			put_text(&r, &s, finish, &out);
		code = out_write(buf_view(&out));
		if (!json && s.state.began == 0)
			log_never_run(&s);
	}
	buf_fini(&out);
	scrub_close(&s);
	return code;
}

int cmd_pause(int argc, char **argv)
{
	struct scrub_options o = { .quiet = false };
	uint64_t ms = 0;
	const struct opt opts[] = {
		OPT_MS(0, "time", "TIME", "how long to pause (default: until ddb-scrub resume)", &ms, 1000,
		       UINT64_MAX / 4),
		SCRUB_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-scrub pause",
		.what = "pause verification",
		.example = "ddb-scrub pause --time 2h",
		.opts = opts,
	};
	struct buf text = { 0 };
	struct scrub s;
	char *path;
	int code;

	opt_parse(&usage, argc, argv);
	code = scrub_open(&s, &o);
	if (code == 0) {
		path = mem_fmt("%s/paused", s.dir);
		buf_fmt(&text, "%" PRIu64 "\n", ms > 0 ? clock_wall_us() / 1000 + ms : 0);
		code = file_replace(path, buf_view(&text), FILE_DURABLE) == 0 ? 0 : DDB_EXIT_IO;
		free(path);
	}
	buf_fini(&text);
	scrub_close(&s);
	return code;
}

int cmd_resume(int argc, char **argv)
{
	struct scrub_options o = { .quiet = false };
	const struct opt opts[] = { SCRUB_OPTS(o), OPT_END };
	const struct opt_usage usage = {
		.program = "ddb-scrub resume",
		.what = "resume verification after a pause",
		.example = "ddb-scrub resume",
		.opts = opts,
	};
	struct scrub s;
	char *path;
	int code;

	opt_parse(&usage, argc, argv);
	code = scrub_open(&s, &o);
	if (code == 0) {
		path = mem_fmt("%s/paused", s.dir);
		if (unlink(path) != 0 && errno != ENOENT)
			code = file_failed(path);
		free(path);
	}
	scrub_close(&s);
	return code;
}
