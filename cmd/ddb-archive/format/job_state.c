#include "format/job_state.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/exit.h"
#include "base/fault.h"
#include "base/mem.h"
#include "base/text.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "format/object.h"
#include "os/entropy.h"

#define STEP_KEY "%s/" RECORDS_STEP "%016" PRIx64
#define PAUSE_FACTOR 10 /* between steps that may be left out, times the duration of the last one */
#define WHY_BYTES_MAX 1024

void job_state_id_at(char id[JOB_STATE_ID_MAX], uint64_t ms)
{
	uint32_t prng;

	entropy_fill(&prng, sizeof prng);
	snprintf(id, JOB_STATE_ID_MAX, "%014" PRIu64 "-%08" PRIx32, ms, prng);
}

void job_state_id(char id[JOB_STATE_ID_MAX])
{
	job_state_id_at(id, clock_wall_us() / 1000);
}

bool job_state_is_id(const char *id)
{
	size_t n = strlen(id);

	return n > 0 && n < JOB_STATE_ID_MAX && strspn(id, "0123456789abcdefghijklmnopqrstuvwxyz-") == n;
}

/* --- creating and reading records --------------------------------------------------------------------------------- */

const char *job_state_arn_name(const char *kind)
{
	return strcmp(kind, "export") == 0         ? "ExportArn"
	       : strcmp(kind, "import") == 0       ? "ImportArn"
	       : strcmp(kind, JOB_STATE_BULK) == 0 ? "BulkOperationArn"
	                                           : "BackupArn";
}

void job_state_put_request(struct item_build *b, const struct archive *a, const char *kind, const char *id,
                           struct bytes table)
{
	const struct cluster *c = &a->cluster;
	struct buf arn = { 0 };

	if (strcmp(kind, JOB_STATE_BULK) == 0) {
		buf_fmt(&arn, "arn:aws:dynamodb:%s:%s:bulk-operation/%s", c->region, cluster_account(c), id);
	} else {
		table_arn(&arn, c->region, cluster_account(c), table);
		buf_fmt(&arn, "/%s/%s", kind, id);
	}
	attr_put_s(b, job_state_arn_name(kind), buf_view(&arn));
	attr_put_s(b, "TableName", table);
	attr_put_u64(b, "Started", clock_wall_us() / 1000);
	buf_fini(&arn);
}

/* A head may quote a client or a file, and a manifest takes only valid UTF-8.  The result points into raw. */
static struct bytes sanitize(const struct item_build *b, struct buf *raw)
{
	struct bytes head = item_build_view(b);

	object_make(b, BYTES_NONE, raw);
	object_sanitize_text(raw);
	object_open(buf_view(raw), &head, NULL);
	return head;
}

int job_state_create(struct archive *a, const char *kind, const char *id, const struct item_build *asked)
{
	struct buf raw = { 0 };
	int code = rows_put_head(a, sanitize(asked, &raw), "%s/%s/" RECORDS_ASKED, kind, id);

	buf_fini(&raw);
	return code;
}

int job_state_begin(struct archive *a, const struct job_notice *job, const struct item_build *asked)
{
	int code = job_notice_begin(a, job);

	if (code != 0)
		return code;
	code = job_state_create(a, job->kind, job->id, asked);
	if (code != 0)
		job_notice_end(a, job);
	return code;
}

bool job_state_exists(struct archive *a, const char *kind, const char *id)
{
	return rows_get(a, NULL, "%s/%s/" RECORDS_ASKED, kind, id) == 0;
}

int job_state_get(struct archive *a, const char *kind, const char *id, struct item_build *out)
{
	struct records found = { .n = 0 };
	int code = records_read(a, kind, id, &found);

	if (code == 0)
		code = records_build(a, &found, out);
	records_fini(&found);
	return code;
}

int job_state_purge(struct archive *a, const char *kind, const char *id)
{
	return rows_delete_all(a, "%s/%s/", kind, id);
}

/* --- running a job ------------------------------------------------------------------------------------------------ */

static int lock(struct job_state *r, const char *kind, const char *id)
{
	r->lock_path = mem_fmt("%s/run/%s-%s.lock", r->a->home, kind, id);
	r->lock = open(r->lock_path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (r->lock < 0)
		return archive_error(r->a, DDB_EXIT_IO, "%s: %m", r->lock_path);
	if (flock(r->lock, LOCK_EX | LOCK_NB) == 0)
		return 0;
	close(r->lock);
	r->lock = -1;
	return archive_error(r->a, DDB_EXIT_BUSY, "%s %s: another process is running it", kind, id);
}

/* The job's previous process may have committed just before it released the lock. */
int job_state_open(struct archive *a, const char *kind, const char *id, struct job_state *r)
{
	struct rows last = rows_begin(a, "%s/%s/" RECORDS_STEP, kind, id);
	struct buf done = { 0 };
	int code;

	*r = (struct job_state){ .a = a, .kind = kind, .id = id, .dir = mem_fmt("%s/%s", kind, id), .lock = -1 };
	item_build_init(&r->head);
	item_build_item(&r->head);
	code = lock(r, kind, id);
	if (code == 0)
		code = folder_refresh(a);
	if (code == 0 && (code = rows_get(a, &r->raw, "%s/" RECORDS_ASKED, r->dir)) == DDB_EXIT_NEGATIVE)
		archive_error(a, code, "there is no %s %s", kind, id);
	r->asked = buf_view(&r->raw);
	if (code == 0 && rows_previous(&last) && archive_number(last.row.key, &r->steps))
		r->steps++;
	code = rows_end(&last) != 0 ? last.code : code;
	if (code != 0)
		return code;
	r->table = mem_fmt("%.*s", BYTES_ARG(records_table(r->asked)));
	code = rows_get(a, &done, "%s/" RECORDS_DONE, r->dir);
	r->is_done = code == 0;
	if (r->is_done)
		buf_bytes(&r->why, object_bytes(buf_view(&done), "FailureMessage"));
	buf_fini(&done);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

void job_state_close(struct job_state *r)
{
	if (r->lock >= 0) {
		unlink(r->lock_path); /* a process that opened it earlier will find the job done */
		close(r->lock);
	}
	free(r->lock_path);
	free(r->dir);
	free(r->table);
	buf_fini(&r->raw);
	buf_fini(&r->raw_step);
	item_build_fini(&r->head);
	buf_fini(&r->why);
}

int job_state_result(const struct job_state *r)
{
	if (r->why.n == 0)
		return 0;
	return archive_error(r->a, DDB_EXIT_NEGATIVE, "%s failed: %.*s", r->id, BYTES_ARG(r->why));
}

void job_state_put_progress(struct job_state *r, uint64_t done, uint64_t total)
{
	attr_put_open(&r->head, "Progress", ITEM_M);
	attr_put_u64(&r->head, "Done", done);
	attr_put_u64(&r->head, "Total", total);
	item_build_close(&r->head);
}

struct addition { /* a step or the result */
	const struct job_state *r;
	const char *key;
	struct bytes head;
	bool is_result;
};

/*
 * In format 1 all steps stay.  An earlier version counts them, and would go on beside another host if it found the name
 * of its next step free.
 */
static int delete_steps(struct archive *a, const struct job_state *r)
{
	struct folder_info info;
	int code = folder_info(a, &info);

	return code != 0 || info.is_legacy ? code : rows_delete_all(a, "%s/" RECORDS_STEP, r->dir);
}

/* The lock is only that of one home.  Of two hosts that run a job, the first to add a row goes on. */
static int add_row(struct archive *a, void *arg)
{
	const struct addition *x = arg;
	struct rows r = rows_begin(a, "%s/", x->r->dir);
	bool is_asked = false, is_stored = false, is_late = false;

	while (rows_next(&r)) {
		is_asked |= strcmp(rows_rest(&r), RECORDS_ASKED) == 0;
		is_stored |= strcmp(r.row.key, x->key) == 0 && bytes_eq(r.row.head, x->head);
		is_late |= strcmp(rows_rest(&r), RECORDS_DONE) == 0 ||
		           (!x->is_result && strcmp(r.row.key, x->key) >= 0);
	}
	if (rows_end(&r) != 0 || is_stored)
		return r.code;
	if (!is_asked)
		return archive_error(a, DDB_EXIT_NEGATIVE, "%s has been deleted", x->r->dir);
	if (is_late)
		return archive_error(a, DDB_EXIT_BUSY, "%s: another process has written it", x->key);
	if (x->is_result || strcmp(x->r->kind, "export") != 0) /* only an export reads more than its last step */
		r.code = delete_steps(a, x->r);
	return r.code == 0 ? rows_put_head(a, x->head, "%s", x->key) : r.code;
}

static int commit_head(struct archive *a, struct job_state *r, bool is_result)
{
	char *key = is_result ? mem_fmt("%s/" RECORDS_DONE, r->dir) : mem_fmt(STEP_KEY, r->dir, r->steps);
	struct buf raw = { 0 };
	int code;

	item_build_close(&r->head);
	code = folder_commit(a, add_row, &(struct addition){ r, key, sanitize(&r->head, &raw), is_result });
	item_build_reset(&r->head);
	item_build_item(&r->head);
	buf_fini(&raw);
	free(key);
	return code;
}

int job_state_enter_step(struct archive *a, struct job_state *r)
{
	return commit_head(a, r, false);
}

int job_state_step(struct job_state *r)
{
	uint64_t began_ms = clock_ms();
	int code = commit_head(r->a, r, false);

	r->steps += code == 0;
	r->pause_until_ms = clock_ms() + PAUSE_FACTOR * (clock_ms() - began_ms);
	return code;
}

int job_state_load_step(struct job_state *r, uint64_t n)
{
	int code = n > 0 ? rows_get(r->a, &r->raw_step, STEP_KEY, r->dir, n - 1) : 0;

	r->step = n > 0 && code == 0 ? buf_view(&r->raw_step) : ITEM_EMPTY;
	return code == DDB_EXIT_NEGATIVE ? archive_error(r->a, code, "%s: some of its steps are missing", r->dir)
	                                 : code;
}

int job_state_fail(struct job_state *r, int exit, const char *code, const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	if (strlen(text) >= WHY_BYTES_MAX)
		strcpy(text + text_cut(bytes_str(text), WHY_BYTES_MAX - sizeof "...").n, "...");
	snprintf(r->code, sizeof r->code, "%s", code);
	buf_clear(&r->why);
	escape_put(&r->why, bytes_str(text), "");
	archive_error(r->a, exit, "%s", text);
	free(text);
	return exit;
}

bool job_state_is_transient(int exit)
{
	return exit == DDB_EXIT_UNAVAILABLE || exit == DDB_EXIT_BUSY || exit == DDB_EXIT_INCOMPLETE;
}

int job_state_enter_result(struct archive *a, struct job_state *r, int exit)
{
	bool worked = exit == 0;

	attr_put_u64(&r->head, "Ended", clock_wall_us() / 1000);
	attr_put_str(&r->head, "Status", worked ? "COMPLETED" : "FAILED");
	if (!worked) {
		attr_put_str(&r->head, "FailureCode", r->code[0] != '\0' ? r->code : "InternalError");
		attr_put_s(&r->head, "FailureMessage",
		           r->why.n > 0 ? buf_view(&r->why) : bytes_str(archive_why(r->a, exit)));
	}
	fault_hit("job.done");
	return commit_head(a, r, true);
}

int job_state_done(struct job_state *r, int exit)
{
	int code;

	if (job_state_is_transient(exit))
		return exit;
	code = job_state_enter_result(r->a, r, exit);
	r->is_done = code == 0;
	return code != 0 ? code : exit;
}

int job_state_give_up(struct job_state *r, const char *why)
{
	if (job_state_load_step(r, r->steps) == 0)
		records_put_progress(&r->head, r->step);
	return job_state_done(r, job_state_fail(r, DDB_EXIT_NEGATIVE, "InternalError", "%s", why));
}
