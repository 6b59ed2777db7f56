/* ddb-archive export: writes a table to a bucket, in DynamoDB's export format. */

#include "base/clock.h"
#include "base/exit.h"
#include "base/out.h"
#include "cmd.h"
#include "data/attr.h"
#include "export/export.h"
#include "format/object.h"
#include "pitr/history.h"
#include "run/control_plane.h"
#include "run/job.h"
#include "run/reporter.h"
#include "timeline/timeline.h"

static const char *const formats[] = { "DYNAMODB_JSON", "ION", NULL };
static const char *const views[] = { "NEW_AND_OLD_IMAGES", "NEW_IMAGE", NULL };

struct asked {
	bool inexact;
	const char *table, *to_text, *from_text, *bucket, *prefix;
	uint64_t to, from;
	int format, view;
};

/* Create the same record that the agent creates for a client of the API. */
static int create_record(struct archive *a, const struct asked *q, const char *id)
{
	const struct job_notice job = { .kind = EXPORT_KIND, .id = id, .table = bytes_str(q->table), .holds = true };
	struct item_build b;
	int code;

	item_build_init(&b);
	item_build_item(&b);
	job_state_put_request(&b, a, EXPORT_KIND, id, job.table);
	object_put_str(&b, "Type", q->from_text != NULL ? "INCREMENTAL_EXPORT" : "FULL_EXPORT");
	object_put_str(&b, "Format", formats[q->format]);
	object_put_str(&b, "Bucket", q->bucket);
	object_put_str(&b, "Prefix", q->prefix);
	if (q->from_text != NULL) {
		object_put_str(&b, "View", views[q->view]);
		attr_put_u64(&b, "From", q->from);
	}
	if (q->to_text != NULL)
		attr_put_u64(&b, q->from_text != NULL ? "To" : "Time", q->to);
	if (q->inexact)
		attr_put_u64(&b, "Inexact", 1);
	item_build_close(&b);
	code = control_plane_table(a, q->table, 0) == CONTROL_PLANE_PRESENT ? job_state_begin(a, &job, &b)
	                                                                    : job_state_create(a, EXPORT_KIND, id, &b);
	item_build_fini(&b);
	return code;
}

/* Print the name of the summary manifest, where a reader starts. */
static int print_manifest(struct archive *a, const char *id)
{
	struct item_build b;
	struct buf line = { 0 };
	int code;

	item_build_init(&b);
	code = job_state_get(a, EXPORT_KIND, id, &b);
	if (code == 0) {
		out_text(&line, object_bytes(item_build_view(&b), "Manifest"));
		buf_u8(&line, '\n');
		code = out_write(buf_view(&line));
	}
	buf_fini(&line);
	item_build_fini(&b);
	return code;
}

/* The first step archives the table's last writes.  From then on the export needs only the archive. */
static int take_first_step(struct job_state *r, const struct archive_options *o)
{
	struct reporter *reporter = reporter_open(r->a, (struct reporter_subject){ .kind = EXPORT_KIND, .id = r->id });
	int code = export_run(r, o, true);

	reporter_close(reporter);
	return code;
}

static int continue_export(struct archive *a, const struct archive_options *o, const char *id, const char *give_up,
                           bool time_only)
{
	struct job_state r;
	int code = job_state_open(a, EXPORT_KIND, id, &r);
	bool is_lost = code == DDB_EXIT_NEGATIVE && job_is_child();

	if (code == 0 && !r.is_done && give_up == NULL && r.steps == 0)
		code = take_first_step(&r, o);
	if ((code == 0 || r.is_done || is_lost || give_up != NULL) && control_plane_is_up(a))
		job_notice_end(a, &(struct job_notice){ .kind = EXPORT_KIND, .id = id });
	if (code == 0 && r.is_done)
		code = job_state_result(&r);
	else if (code == 0 && give_up != NULL)
		code = job_state_give_up(&r, give_up);
	else if (code == 0 && !time_only)
		code = export_run(&r, o, false);
	job_state_close(&r);
	return code;
}

int cmd_export(int argc, char **argv)
{
	struct archive_options o = { .home = NULL };
	struct asked q = { .table = NULL };
	const char *wanted = NULL, *give_up = NULL;
	bool time_only = false;
	const struct opt opts[] = {
		OPT_STR(0, "bucket", "NAME", "destination: a bucket at the archive's endpoint, or HOME/buckets/NAME",
		        &q.bucket),
		OPT_STR(0, "prefix", "PREFIX", "prefix for the names of the exported files", &q.prefix),
		OPT_STR(0, "to-time", "TIME", "export the table as of TIME, such as \"10 minutes ago\" (default: now)",
		        &q.to_text),
		OPT_STR(0, "incremental-from", "TIME", "export only the changes since TIME", &q.from_text),
		HISTORY_INEXACT_OPT(&q.inexact),
		OPT_CHOICE(0, "view", "VIEW", "for an incremental export: NEW_AND_OLD_IMAGES or NEW_IMAGE", &q.view,
		           views),
		OPT_CHOICE(0, "format", "FORMAT", "DYNAMODB_JSON or ION", &q.format, formats),
		OPT_STR(0, "record", "ID", "resume this export, or give a new one this id", &wanted),
		OPT_LAST(0, "give-up", "WHY", NULL, &give_up),
		OPT_FLAG(0, "fix-time", NULL, &time_only),
		ARCHIVE_OPTS(o),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb-archive export",
		.operands = "[TABLE]",
		.what = "export a table to a bucket, in DynamoDB's format",
		.example = "ddb-archive export music --bucket exports --prefix today",
		.opts = opts,
		.operands_max = 1,
	};
	int i = opt_parse(&usage, argc, argv), code;
	char id[JOB_STATE_ID_MAX];
	struct archive a;

	cmd_record_id(&usage, wanted, id);
	if (wanted == NULL && (i == argc || q.bucket == NULL))
		opt_fail(&usage, "a table and --bucket are required");
	if (q.prefix != NULL && !bytes_utf8(bytes_str(q.prefix)))
		opt_fail(&usage, "--prefix must be UTF-8");
	q.table = argv[i];
	q.from = q.from_text != NULL ? cmd_time(&usage, "--incremental-from", q.from_text, clock_wall_us()) : 0;
	q.to = q.to_text != NULL ? cmd_time(&usage, "--to-time", q.to_text, clock_wall_us()) : 0;
	code = timeline_enter(&a, &o);
	if (code == 0 && i < argc && q.bucket != NULL && !job_state_exists(&a, EXPORT_KIND, id))
		code = create_record(&a, &q, id);
	if (code == 0)
		code = continue_export(&a, &o, id, give_up, time_only);
	if (code == 0 && i < argc) /* the agent has no use for it */
		code = print_manifest(&a, id);
	timeline_close(&a);
	return code;
}
