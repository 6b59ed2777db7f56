#include "bulk/bulk_put.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/mem.h"
#include "bulk/bulk_report.h"
#include "bulk/bulk_round.h"
#include "bulk/bulk_usage.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "folder/rows.h"
#include "format/object.h"
#include "import/import.h"
#include "import/import_file.h"
#include "import/import_manifest.h"
#include "run/job.h"
#include "timeline/timeline.h"

#define ROUND_BYTES_MAX ((size_t)256 << 10) /* a quarter of a second at the least MaxWriteRequestUnits */
#define LOOK_MS 500                         /* between looks at the table, and for a cancellation */
#define STEP_MS_MAX 10000 /* between steps.  A young job takes them more often, to show its progress */
#define STEP_RECORDS_MAX 100000
#define ABANDONED_MS 60000 /* after its last step, another host may take a job over */

struct bulk_put {
	struct job_state *r;
	uint64_t worker; /* identifies this host and home */
	struct import_sources from;
	struct import_format format;
	struct import_condition condition;
	struct bulk_report report;
	struct bulk_round round;
	struct key_hasher *hasher;
	struct item_build item;
	struct buf key, why;
	size_t round_bytes;
	uint64_t units_max, due_us; /* MaxWriteRequestUnits, or 0; when the next round may begin */
	uint64_t begun_ms, looked_ms, stepped_ms, stepped_read;
	uint64_t repeated_until; /* an earlier process may have written the records up to this value of `read` */
	uint64_t offset;         /* in the current file */
	bool stopping;           /* the next step is the last of this process */

	/* The progress, as stored in a step. */
	size_t file;            /* files that are finished */
	uint64_t records, line; /* of the current file: records that are processed, and the line of the last */
	uint64_t read, errors, conditions_failed;
	uint64_t listing;  /* a hash of the files' names and sizes */
	struct buf broken; /* for each file that could not be read to its end: its number and that line, as varints */
	struct bulk_usage usage;
};

/* Only the event of a loss waits for an autoadmin that is away. */
static void tell_event(const struct bulk_put *m, bool loss, const char *what, struct bytes detail)
{
	char *text = mem_fmt("table %s: bulk put %s %s%.*s", m->r->table, m->r->id, what, BYTES_ARG(detail));

	rpc_admin_tell(m->r->a->link, &m->r->a->cluster,
	               &(struct rpc_admin){
			       .request = admin_bulk_event(bytes_str(loss ? ADMIN_LOSS : ""), bytes_str(text)),
			       .patience_ms = loss ? RPC_ADMIN_PATIENCE_MS : 0 });
	free(text);
}

/* --- steps -------------------------------------------------------------------------------------------------------- */

static void put_counters(const struct bulk_put *m, struct item_build *b)
{
	attr_put_u64(b, "Read", m->read);
	attr_put_u64(b, "Items", m->read - m->errors - m->conditions_failed);
	attr_put_u64(b, "Errors", m->errors);
	attr_put_u64(b, "Bytes", import_source_bytes(&m->from, m->file) + m->offset);
	if (m->from.n > 0)
		attr_put_u64(b, "Total", import_source_bytes(&m->from, m->from.n));
	item_build_name(b, BYTES_LIT("Usage")), bulk_usage_put(&m->usage, b);
}

static int put_step(struct bulk_put *m)
{
	struct item_build *b = &m->r->head;
	int code;

	put_counters(m, b);
	attr_put_u64(b, "Files", m->file);
	attr_put_u64(b, "Records", m->records);
	attr_put_u64(b, "Line", m->line);
	attr_put_u64(b, "Listing", m->listing);
	attr_put_u64(b, "ErrorFiles", m->report.of[BULK_REPORT_ERRORS].files);
	attr_put_u64(b, "ConditionFiles", m->report.of[BULK_REPORT_CONDITIONS].files);
	item_build_name(b, BYTES_LIT("Broken")), item_build_b(b, buf_view(&m->broken));
	if (m->stopping && m->read >= m->repeated_until)
		attr_put_u64(b, "Stopped", 1);
	attr_put_u64(b, "Worker", m->worker);
	attr_put_u64(b, "Time", clock_wall_us() / 1000);
	code = job_state_step(m->r);
	m->stepped_ms = clock_ms();
	m->stepped_read = m->read;
	return code;
}

static int resume_from(struct bulk_put *m, struct bytes step)
{
	uint64_t now_ms = clock_wall_us() / 1000, then_ms = attr_number(step, "Time");

	if (attr_number(step, "Worker") != m->worker && then_ms + ABANDONED_MS > now_ms &&
	    then_ms < now_ms + ABANDONED_MS)
		return archive_error(m->r->a, DDB_EXIT_BUSY, "bulk put %s: another host is running it", m->r->id);
	m->file = attr_number(step, "Files");
	m->records = attr_number(step, "Records");
	m->line = attr_number(step, "Line");
	m->read = attr_number(step, "Read");
	m->errors = attr_number(step, "Errors");
	m->conditions_failed = m->read - m->errors - attr_number(step, "Items");
	m->listing = attr_number(step, "Listing");
	m->report.of[BULK_REPORT_ERRORS].files = attr_number(step, "ErrorFiles");
	m->report.of[BULK_REPORT_CONDITIONS].files = attr_number(step, "ConditionFiles");
	if (attr_number(step, "Stopped") == 0)
		m->repeated_until = m->read + STEP_RECORDS_MAX + BULK_ROUND_PUTS_MAX;
	buf_bytes(&m->broken, object_bytes(step, "Broken"));
	bulk_usage_load(&m->usage, attr_map(step, "Usage"));
	return 0;
}

static bool is_step_due(const struct bulk_put *m, uint64_t now_ms)
{
	uint64_t since_ms = now_ms - m->stepped_ms;

	return m->read - m->stepped_read >= STEP_RECORDS_MAX || since_ms >= STEP_MS_MAX ||
	       (since_ms >= LOOK_MS + (now_ms - m->begun_ms) / 10 && now_ms >= m->r->pause_until_ms);
}

/* The report's files come first, so that no step passes a record that is missing from them. */
static int take_step(struct bulk_put *m)
{
	int code = bulk_report_flush(&m->report);

	fault_hit("bulk.step");
	return code == 0 ? put_step(m) : code;
}

/* --- rounds ------------------------------------------------------------------------------------------------------- */

static int check_cancelled(struct bulk_put *m)
{
	if (timeline_refresh(m->r->a) != 0 || rows_get(m->r->a, NULL, "%s/" RECORDS_CANCEL, m->r->dir) != 0)
		return 0;
	return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "RequestCancelled",
	                      "the bulk put was cancelled; the items that it has written stay");
}

/* Returns the write request units that the put has used. */
static uint64_t count_put(struct bulk_put *m, const struct bulk_round_put *p)
{
	struct bulk_report_record x = { m->from.v[m->file].name, p->line, .item = buf_view(&p->item) };
	const char *message = result_info(p->result)->message;

	m->read++;
	m->records++;
	m->line = p->line;
	if (p->result == RESULT_CONDITION_FAILED) {
		m->conditions_failed++;
		x.existing = p->written.attributes;
		bulk_report_add(&m->report, BULK_REPORT_CONDITIONS, &x);
	} else if (p->result != RESULT_OK) {
		m->errors++;
		x.why = message != NULL ? bytes_str(message) : p->written.text;
		bulk_report_add(&m->report, BULK_REPORT_ERRORS, &x);
		return 0;
	}
	return bulk_usage_add(&m->usage, &m->round.indexes, &p->written);
}

/* Between two rounds. */
static int look_around(struct bulk_put *m)
{
	uint64_t now_ms = clock_ms();
	int code;

	m->stopping = job_must_stop();
	code = m->stopping || is_step_due(m, now_ms) ? take_step(m) : 0;
	if (code == 0 && m->stopping)
		return DDB_EXIT_BUSY; /* the next process goes on */
	if (code != 0 || now_ms - m->looked_ms < LOOK_MS)
		return code;
	m->looked_ms = now_ms;
	code = check_cancelled(m);
	return code != 0 ? code : bulk_round_locate(&m->round);
}

/* Only the leaders know what a round costs, so the pause that pays for it comes before the next one. */
static int await_turn(struct bulk_put *m)
{
	uint64_t now_us = clock_us();
	int code;

	if (m->due_us < now_us)
		m->due_us = now_us;
	while ((code = look_around(m)) == 0 && (now_us = clock_us()) < m->due_us) {
		uint64_t left_ms = (m->due_us - now_us + 999) / 1000;

		rpc_rest(m->r->a->link, left_ms < LOOK_MS ? left_ms : LOOK_MS);
	}
	return code;
}

static int write_round(struct bulk_put *m)
{
	uint64_t units = 0;
	int code = await_turn(m);

	if (code == 0)
		code = bulk_round_write(&m->round);
	for (size_t i = 0; i < m->round.n && code == 0; i++) {
		units += count_put(m, &m->round.put[i]);
		if (bulk_report_is_full(&m->report))
			code = bulk_report_flush(&m->report);
	}
	if (m->units_max > 0)
		m->due_us += units * 1000000 / m->units_max;
	bulk_round_clear(&m->round);
	m->round_bytes = 0;
	return code;
}

/* Refused records join the round, too, so that counters and reports follow the order of the file. */
static int add_record(struct bulk_put *m, const struct import_file *f, enum import_file_result r)
{
	struct bytes item = r == IMPORT_FILE_ITEM ? item_build_view(&m->item) : BYTES_NONE;
	struct bulk_round *w = &m->round;
	struct bulk_round_put *p;
	int code = 0;
	bool valid;

	buf_clear(&m->key);
	buf_clear(&m->why);
	valid = item.n > 0 && import_key(&m->key, m->hasher, &w->to.table.key, item, &m->why);
	if (item.n == 0)
		buf_fmt(&m->why, "%s%s", f->message,
		        r == IMPORT_FILE_FAILED ? "; the rest of the file is left out" : "");
	if (w->n == BULK_ROUND_PUTS_MAX || m->round_bytes >= ROUND_BYTES_MAX ||
	    (valid && bulk_round_has(w, buf_view(&m->key))))
		code = write_round(m);
	if (code != 0)
		return code;
	p = &w->put[w->n++];
	p->line = f->line;
	p->repeated = m->read < m->repeated_until;
	p->result = valid ? RESULT_NOT_READY : RESULT_INVALID;
	buf_bytes(&p->item, item);
	if (valid) {
		buf_bytes(&p->key, buf_view(&m->key));
		buf_bytes(&p->condition, buf_view(&m->condition.program));
	} else {
		buf_bytes(&p->answer, buf_view(&m->why));
		p->written.text = buf_view(&p->answer);
	}
	m->round_bytes += p->item.n + p->condition.n;
	return 0;
}

/* --- files -------------------------------------------------------------------------------------------------------- */

static int fail_modified(struct bulk_put *m)
{
	return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "ObjectModifiedInS3DuringImport",
	                      "the files whose names begin with \"%s\" have changed during the bulk put; start another",
	                      m->from.prefix);
}

/* Skips the records that an earlier process has counted. */
static int read_file(struct bulk_put *m)
{
	struct import_download d = { .bucket = m->from.bucket.repo, .source = &m->from.v[m->file] };
	enum import_file_result r = IMPORT_FILE_ITEM;
	uint64_t seen = 0, skip = m->records;
	struct import_file f;
	int code = 0;

	import_file_open(&f, &m->format, import_source_read, &d);
	while (code == 0 && r != IMPORT_FILE_FAILED && (r = import_file_next(&f, &m->item)) != IMPORT_FILE_END) {
		m->offset = import_source_offset(&d);
		if (d.result != REPO_OK)
			code = d.result == REPO_ABSENT ? fail_modified(m)
			                               : export_target_check(m->r, d.bucket, d.result);
		else if (seen++ >= skip)
			code = add_record(m, &f, r);
	}
	if (code == 0)
		code = write_round(m);
	if (code == 0 && r == IMPORT_FILE_FAILED)
		buf_varint(&m->broken, m->file), buf_varint(&m->broken, f.line);
	if (code == 0) {
		m->file++;
		m->records = m->line = m->offset = 0;
	}
	import_file_close(&f);
	buf_fini(&d.part);
	return code;
}

static uint64_t hash_listing(const struct import_sources *s)
{
	uint64_t hash = BYTES_FNV;

	for (size_t i = 0; i < s->n; i++) {
		char *line = mem_fmt("%" PRIu64 " %s\n", s->v[i].bytes, s->v[i].name);

		hash = bytes_fnv(hash, bytes_str(line));
		free(line);
	}
	return hash;
}

/* Before the first step. */
static int check_sources(struct bulk_put *m)
{
	bool accelerated = bytes_is(object_bytes(m->r->asked, "Tier"), "ACCELERATED");
	uint64_t gb_max = accelerated ? BULK_PUT_ACCELERATED_GB_MAX : BULK_PUT_GB_MAX;
	const struct import_sources *s = &m->from;

	if (s->n == 0)
		return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "ValidationException",
		                      "the bucket has no files whose names begin with \"%s\"; %s", s->prefix,
		                      strpbrk(s->prefix, "*?") != NULL ? "a prefix has no wildcards"
		                                                       : "empty files do not count");
	if (s->n > BULK_PUT_FILES_MAX)
		return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "S3ObjectsCountLimitExceeded",
		                      "%zu files, and a bulk put reads at most %d; name a longer prefix", s->n,
		                      BULK_PUT_FILES_MAX);
	for (size_t i = 0; i < s->n; i++)
		if (s->v[i].bytes > (uint64_t)BULK_PUT_FILE_GB_MAX << 30)
			return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "InputObjectTooLarge",
			                      "%s has more than %d GB; split it", s->v[i].name, BULK_PUT_FILE_GB_MAX);
	if (import_source_bytes(s, s->n) > gb_max << 30)
		return job_state_fail(m->r, DDB_EXIT_NEGATIVE, "SizeLimitExceeded",
		                      "the files have more than %" PRIu64 " GB together; name a longer prefix", gb_max);
	return import_manifest_check(m->r, &s->bucket, s->prefix);
}

/* --- the whole job ------------------------------------------------------------------------------------------------ */

/* The step that this takes claims the job: of two hosts, only one can write it. */
static int begin_job(struct bulk_put *m, const struct archive_options *o)
{
	struct bytes input = attr_map(m->r->asked, "Input"), by = object_bytes(m->r->asked, "By");
	bool resumed = m->r->steps > 0;
	int code = import_source_open(m->r, o, input, &m->from);

	if (code == 0 && resumed && m->listing != hash_listing(&m->from))
		return fail_modified(m);
	if (code == 0 && !resumed)
		code = check_sources(m);
	m->listing = hash_listing(&m->from);
	m->format.form = bytes_is(object_bytes(input, "Format"), "ION") ? IMPORT_ION : IMPORT_JSON;
	m->format.condition = &m->condition;
	m->units_max = attr_number(m->r->asked, "MaxUnits");
	m->begun_ms = m->looked_ms = clock_ms();
	if (code == 0)
		code = put_step(m);
	if (code == 0 && !resumed)
		tell_event(m, false, by.n > 0 ? "has begun, by " : "has begun", by);
	if (code == 0 && m->repeated_until > 0)
		tell_event(m, true, "was interrupted, and may repeat the puts of its last seconds", BYTES_NONE);
	return code == 0 ? bulk_report_open(&m->report, m->r, o, resumed) : code;
}

static enum repo_result end_report(struct bulk_put *m)
{
	uint64_t *lines = mem_new(m->from.n * sizeof *lines);
	enum repo_result r;

	for (size_t i = 0; i < m->from.n && i <= m->file; i++)
		lines[i] = i < m->file ? BULK_REPORT_ALL : m->line;
	for (struct cur c = cur_of(buf_view(&m->broken)); cur_rest(&c).n > 0;) {
		uint64_t file = cur_varint(&c), line = cur_varint(&c);

		if (file < m->from.n)
			lines[file] = line > 0 ? line - 1 : 0;
	}
	r = bulk_report_end(&m->report, &m->from, lines);
	free(lines);
	return r;
}

/* A job that has failed or was cancelled also gets a manifest, which says where it has stopped. */
static int put_files(struct bulk_put *m)
{
	enum repo_result r;
	int code = check_cancelled(m);

	if (code == 0)
		code = bulk_round_locate(&m->round);
	while (code == 0 && m->file < m->from.n)
		code = read_file(m);
	if (code == DDB_EXIT_BUSY || (code == DDB_EXIT_UNAVAILABLE && check_cancelled(m) == 0))
		return code;
	r = end_report(m);
	if (r != REPO_OK && code != 0)
		log_err("the bulk put's report is incomplete: %s", repo_why(m->report.bucket.repo));
	return code != 0 ? code : export_target_check(m->r, m->report.bucket.repo, r);
}

/* A cancellation outranks every other outcome, because its client has been told CANCELLING. */
static int end_job(struct bulk_put *m, int code)
{
	int cancelled = check_cancelled(m);
	char *counts;

	code = cancelled != 0 ? cancelled : code;
	counts = mem_fmt("%s%s%" PRIu64 " records, %" PRIu64 " refused, %" PRIu64 " failed conditions", m->r->code,
	                 m->r->code[0] != '\0' ? ", " : "", m->read, m->errors, m->conditions_failed);
	/* The event comes first, because a client that waits for the job returns as soon as its state is written. */
	if (code != DDB_EXIT_UNAVAILABLE)
		tell_event(m, false, code == 0 ? "has completed: " : "has stopped: ", bytes_str(counts));
	free(counts);
	put_counters(m, &m->r->head);
	return job_state_done(m->r, code);
}

static uint64_t worker_of(const struct archive *a)
{
	char host[HOST_NAME_MAX + 1] = "";

	gethostname(host, sizeof host - 1);
	return bytes_fnv(bytes_fnv(BYTES_FNV, bytes_str(host)), bytes_str(a->home));
}

static void free_job(struct bulk_put *m)
{
	import_source_close(&m->from);
	import_condition_fini(&m->condition);
	bulk_report_close(&m->report);
	bulk_round_fini(&m->round);
	bulk_usage_fini(&m->usage);
	key_hasher_free(m->hasher);
	item_build_fini(&m->item);
	buf_fini(&m->key);
	buf_fini(&m->why);
	buf_fini(&m->broken);
	free(m);
}

int bulk_put_run(struct job_state *r, const struct archive_options *o)
{
	struct bulk_put *m = mem_new(sizeof *m);
	int code;

	m->r = m->round.r = r;
	m->worker = worker_of(r->a);
	m->hasher = key_hasher_new();
	item_build_init(&m->item);
	import_condition_init(&m->condition);
	job_defer_stop();
	code = job_state_load_step(r, r->steps);
	if (code == 0 && r->steps > 0)
		code = resume_from(m, r->step);
	if (code == 0) {
		code = begin_job(m, o);
		if (code == 0)
			code = put_files(m);
		if (code != DDB_EXIT_BUSY)
			code = end_job(m, code);
	}
	free_job(m);
	return code;
}
