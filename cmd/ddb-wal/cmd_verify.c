#include <inttypes.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/meter_line.h"
#include "cmd.h"
#include "json/json.h"
#include "scan.h"

struct verify {
	bool json, failed;
	uint64_t records, findings;
	struct meter_line progress;
};

static bool on_record(void *arg, const char *file, const struct wal_segment_record *r, struct bytes body, bool damaged)
{
	struct verify *v = arg;

	(void)file;
	(void)r;
	(void)body;
	(void)damaged;
	v->records++;
	return true;
}

static void put_finding_json(const struct scan_finding *f, struct buf *out)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "file", f->file);
	json_put_u64(&w, "position", f->position);
	json_put_str(&w, "what", f->what);
	if (f->record != NULL) {
		json_put_u64(&w, "group", f->record->group);
		json_put_u64(&w, "slot", f->record->slot);
	}
	json_write_object_end(&w);
}

static void put_text(const struct scan_finding *f, struct buf *out)
{
	out_text(out, bytes_str(f->file));
	buf_fmt(out, ": position %" PRIu64 ": %s", f->position, f->what);
	if (f->record != NULL)
		buf_fmt(out, " (group %" PRIu64 ", slot %" PRIu64 ")", f->record->group, f->record->slot);
}

static void on_finding(void *arg, const struct scan_finding *f)
{
	struct verify *v = arg;
	struct buf line = { 0 };

	v->findings++;
	if (v->json)
		put_finding_json(f, &line);
	else
		put_text(f, &line);
	buf_str(&line, "\n");
	v->failed |= out_write(buf_view(&line)) != 0;
	buf_fini(&line);
}

static void on_progress(void *arg, uint64_t done, uint64_t all)
{
	struct verify *v = arg;

	meter_line_show(&v->progress, done, all, "ddb-wal verify: ");
}

int cmd_verify(int argc, char **argv)
{
	struct verify v = { .json = false };
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "print one JSON object per problem", &v.json),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-wal verify",
		.operands = "DIR|SEGMENT...",
		.what = "check a write-ahead log for damage; print nothing if it is intact",
		.example = "ddb-wal verify ~/.ddb/node-a/wal",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	const struct scan_events events = { &v, on_record, on_finding, on_progress, .decrypts = false };
	int i = opt_parse(&usage, argc, argv);
	enum scan_verdict verdict;

	v.progress = meter_line_begin(NULL, METER_LINE_QUIET_MS);
	verdict = scan(argv + i, argc - i, &events);
	meter_line_end(&v.progress);
	if (v.failed)
		return DDB_EXIT_IO;
	if (v.findings > 0) {
		log_err("verify: FAIL code=1 %" PRIu64 " findings, %" PRIu64 " records read", v.findings, v.records);
		return DDB_EXIT_NEGATIVE;
	}
	if (verdict == SCAN_REFUSED)
		return DDB_EXIT_USAGE;
	return verdict == SCAN_DONE ? DDB_EXIT_DONE : DDB_EXIT_IO;
}
