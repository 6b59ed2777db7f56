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

int job_state_cancel(struct archive *a, const char *kind, const char *id)
{
	return rows_put_head(a, ITEM_EMPTY, "%s/%s/" RECORDS_CANCEL, kind, id);
}

bool job_state_is_cancelled(struct archive *a, const char *kind, const char *id)
{
	return rows_get(a, NULL, "%s/%s/" RECORDS_CANCEL, kind, id) == 0;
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

	*r = (struct job_state){ .a = a, .kind = kind, .dir = mem_fmt("%s/%s", kind, id), .lock = -1 };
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
	buf_fini(&r->raw);
	buf_fini(&r->why);
}

int job_state_result(const struct job_state *r)
{
	if (r->why.n == 0)
		return 0;
	return archive_error(r->a, DDB_EXIT_NEGATIVE, "%s failed: %.*s", strrchr(r->dir, '/') + 1, BYTES_ARG(r->why));
}

void job_state_put_progress(struct item_build *step, uint64_t done, uint64_t total)
{
	attr_put_open(step, "Progress", ITEM_M);
	attr_put_u64(step, "Done", done);
	attr_put_u64(step, "Total", total);
	item_build_close(step);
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

static int commit_row(const struct job_state *r, const struct item_build *head, bool is_result)
{
	char *key = is_result ? mem_fmt("%s/" RECORDS_DONE, r->dir) : mem_fmt(STEP_KEY, r->dir, r->steps);
	struct buf raw = { 0 };
	int code = folder_commit(r->a, add_row, &(struct addition){ r, key, sanitize(head, &raw), is_result });

	buf_fini(&raw);
	free(key);
	return code;
}

int job_state_step(struct job_state *r, const struct item_build *head)
{
	uint64_t began_ms = clock_ms();
	int code = commit_row(r, head, false);

	r->steps += code == 0;
	r->pause_until_ms = clock_ms() + PAUSE_FACTOR * (clock_ms() - began_ms);
	return code;
}

int job_state_last(struct job_state *r, struct buf *raw, struct bytes *head)
{
	int code = r->steps > 0 ? rows_get(r->a, raw, STEP_KEY, r->dir, r->steps - 1) : DDB_EXIT_NEGATIVE;

	*head = buf_view(raw);
	return code;
}

int job_state_steps(struct job_state *r, int (*each)(void *arg, struct bytes head), void *arg)
{
	struct rows steps = rows_begin(r->a, "%s/" RECORDS_STEP, r->dir);
	uint64_t n = 0;

	for (; n < r->steps && rows_next(&steps); n++) {
		enum repo_result result = rows_load_head(&steps);

		steps.code = result == REPO_OK ? each(arg, steps.row.head)
		                               : archive_failed(r->a, steps.row.key, result);
	}
	if (rows_end(&steps) == 0 && n < r->steps)
		return archive_error(r->a, DDB_EXIT_NEGATIVE, "%s: some of its steps are missing", r->dir);
	return steps.code;
}

/* End a truncated text with "...", at a character boundary. */
static void end_in_dots(char *text, size_t room)
{
	size_t n = room - sizeof "...";

	while (n > 0 && (text[n] & 0xc0) == 0x80)
		n--;
	strcpy(text + n, "...");
}

int job_state_fail(struct job_state *r, int exit, const char *code, const char *fmt, ...)
{
	char text[WHY_BYTES_MAX];
	va_list ap;
	int n;

	va_start(ap, fmt);
	n = vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (n >= WHY_BYTES_MAX)
		end_in_dots(text, sizeof text);
	snprintf(r->code, sizeof r->code, "%s", code);
	buf_clear(&r->why);
	escape_put(&r->why, bytes_str(text), "");
	return archive_error(r->a, exit, "%s", text);
}

bool job_state_is_transient(int exit)
{
	return exit == DDB_EXIT_UNAVAILABLE || exit == DDB_EXIT_BUSY || exit == DDB_EXIT_INCOMPLETE;
}

int job_state_done(struct job_state *r, int exit, struct item_build *more)
{
	bool worked = exit == 0;
	int code = 0;

	if (job_state_is_transient(exit))
		return exit;
	attr_put_u64(more, "Ended", clock_wall_us() / 1000);
	attr_put_str(more, "Status", worked ? "COMPLETED" : "FAILED");
	if (!worked) {
		attr_put_str(more, "FailureCode", r->code[0] != '\0' ? r->code : "InternalError");
		attr_put_s(more, "FailureMessage",
		           r->why.n > 0 ? buf_view(&r->why) : bytes_str(archive_why(r->a, exit)));
	}
	item_build_close(more);
	fault_hit("job.done");
	code = commit_row(r, more, true);
	r->is_done = code == 0;
	return code != 0 ? code : exit;
}

int job_state_give_up(struct job_state *r, const char *why)
{
	struct buf raw = { 0 };
	struct item_build end;
	struct bytes step;
	int code;

	item_build_init(&end);
	item_build_item(&end);
	if (job_state_last(r, &raw, &step) == 0)
		records_put_progress(&end, step);
	code = job_state_done(r, job_state_fail(r, DDB_EXIT_NEGATIVE, "InternalError", "%s", why), &end);
	item_build_fini(&end);
	buf_fini(&raw);
	return code;
}
