#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/meter_line.h"
#include "cmd.h"
#include "proto/entry.h"
#include "scan.h"
#include "stream.h"

#define FLUSH_BYTES (256u << 10)
#define ANY_GROUP UINT64_MAX

struct cat {
	bool json, failed;
	uint64_t group, from_slot, records, findings;
	struct buf out;
	struct meter_line progress;
};

static bool flush(struct cat *c)
{
	c->failed = out_write(buf_view(&c->out)) != 0;
	buf_clear(&c->out);
	return !c->failed;
}

static const char *kind_name(uint8_t kind)
{
	static const char *const names[] = { "end",   "pad",       "entry",   "promise", "group",
		                             "state", "installed", "dropped", "chosen",  "node" };

	return kind < ARRAY_LEN(names) ? names[kind] : "unknown";
}

static void put_json(struct buf *out, const struct wal_segment_record *r, struct bytes body, bool damaged)
{
	buf_fmt(out,
	        "{\"position\":%" PRIu64 ",\"kind\":\"%s\",\"group\":%" PRIu64 ",\"ballot\":\"%" PRIu64 ".%" PRIu64
	        "\",\"slot\":%" PRIu64,
	        r->position, r->kind == WAL_SEGMENT_MARK && r->group == 0 ? "mark" : kind_name(r->kind), r->group,
	        r->ballot >> 24, r->ballot & 0xffffff, r->slot);
	if (damaged)
		buf_str(out, ",\"damaged\":true");
	else if (r->kind == WAL_SEGMENT_ENTRY) {
		buf_str(out, ",\"entry\":");
		entry_json(body, out);
	} else {
		buf_str(out, ",\"body\":\"");
		buf_hex(out, body);
		buf_str(out, "\"");
	}
	buf_str(out, "}\n");
}

static bool record(void *arg, const char *file, const struct wal_segment_record *r, struct bytes body, bool damaged)
{
	struct cat *c = arg;

	(void)file;
	if ((c->group != ANY_GROUP && r->group != c->group) || r->slot < c->from_slot)
		return true;
	if (c->json)
		put_json(&c->out, r, body, damaged);
	else if (!damaged)
		stream_put_record(&c->out, r, body);
	c->records += c->json || !damaged;
	return c->out.n < FLUSH_BYTES || flush(c);
}

static void finding(void *arg, const struct scan_finding *f)
{
	struct cat *c = arg;

	c->findings++;
	log_err("%s: position %" PRIu64 ": %s", f->file, f->position, f->what);
}

static void progress(void *arg, uint64_t done, uint64_t all)
{
	struct cat *c = arg;

	meter_line_show(&c->progress, done, all, "ddb-wal cat: ");
}

int cmd_cat(int argc, char **argv)
{
	struct cat c = { .group = ANY_GROUP };
	const struct opt opts[] = {
		OPT_FLAG('j', "json", "print one JSON object per line", &c.json),
		OPT_ID('g', "group", "N", "print only the records of this replication group", &c.group, 0, UINT64_MAX),
		OPT_ID(0, "from-slot", "N", "print only the records from this slot on", &c.from_slot, 0, UINT64_MAX),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-wal cat",
		.operands = "DIR|SEGMENT...",
		.what = "print the records of a write-ahead log",
		.example = "ddb-wal cat --json ~/.ddb/node-a/wal",
		.opts = opts,
		.operands_min = 1,
		.operands_max = -1,
	};
	const struct scan_events events = { &c, record, finding, progress, .decrypts = true };
	int i = opt_parse(&usage, argc, argv);
	enum scan_verdict v;

	if (!c.json && isatty(STDOUT_FILENO))
		opt_fail(&usage, "standard output is a terminal, and the output is binary: use a pipe, or --json");
	c.progress = meter_line_begin(NULL, METER_LINE_QUIET_MS);
	if (!c.json)
		stream_put_head(&c.out);
	v = scan(argv + i, argc - i, &events);
	/* Without the last frame a reader knows that something is missing. */
	if (v == SCAN_DONE && c.findings == 0 && !c.json)
		stream_put_end(&c.out, c.records);
	if (!c.failed)
		flush(&c);
	meter_line_end(&c.progress);
	buf_fini(&c.out);
	if (v == SCAN_FAILED || c.failed)
		return DDB_EXIT_IO;
	if (v == SCAN_REFUSED)
		return DDB_EXIT_USAGE;
	return c.findings > 0 ? DDB_EXIT_NEGATIVE : DDB_EXIT_DONE;
}
