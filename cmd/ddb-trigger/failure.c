#include "failure.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/escape.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/timestamp.h"
#include "json/json.h"
#include "os/privilege.h"

#define ID_BYTES 16

static void write_time(struct json_write *w, const char *name, uint64_t us)
{
	struct buf text = { 0 };

	timestamp_print_seconds(&text, us);
	json_put_string(w, name, buf_view(&text));
	buf_fini(&text);
}

/* For text that need not be UTF-8. */
static void write_escaped(struct json_write *w, const char *name, const char *s)
{
	struct buf text = { 0 };

	escape_put(&text, bytes_str(s), "");
	json_put_string(w, name, buf_view(&text));
	buf_fini(&text);
}

/* The id comes from the payload, so a line that is repeated after a crash can be recognized. */
static void write_request(struct json_write *w, const struct failure *f, struct bytes payload)
{
	uint8_t hash[HASH_SHA256_BYTES];
	struct buf id = { 0 };

	hash_sha256(payload, hash);
	buf_hex(&id, (struct bytes){ hash, ID_BYTES });
	json_put_object(w, "requestContext");
	json_put_string(w, "requestId", buf_view(&id));
	write_escaped(w, "functionArn", f->function);
	json_put_str(w, "condition", f->why != NULL ? "RetryAttemptsExhausted" : "RecordAgeExceeded");
	json_put_u64(w, "approximateInvokeCount", f->calls);
	json_write_object_end(w);
	buf_fini(&id);
}

static void write_response(struct json_write *w, const char *why)
{
	json_put_object(w, "responseContext");
	json_put_u64(w, "statusCode", 200);
	json_put_str(w, "executedVersion", "$LATEST");
	json_put_str(w, "functionError", "Unhandled");
	write_escaped(w, "errorMessage", why);
	json_write_object_end(w);
}

static void write_batch(struct json_write *w, const struct failure *f)
{
	const struct event_record *first = f->batch.v[0], *last = f->batch.v[f->batch.n - 1];

	json_put_object(w, "DDBStreamBatchInfo");
	json_put_str(w, "shardId", f->shard_id);
	json_put_str(w, "startSequenceNumber", first->sequence);
	json_put_str(w, "endSequenceNumber", last->sequence);
	write_time(w, "approximateArrivalOfFirstRecord", first->time_ms * 1000);
	write_time(w, "approximateArrivalOfLastRecord", last->time_ms * 1000);
	json_put_u64(w, "batchSize", f->batch.n);
	json_put_str(w, "streamArn", f->stream_arn);
	json_write_object_end(w);
}

static void write_line(struct buf *out, const struct failure *f)
{
	struct json_write w = { .b = out };
	struct buf payload = { 0 };

	event_write(&payload, f->batch);
	payload.n--; /* the newline */
	json_write_object(&w);
	write_request(&w, f, buf_view(&payload));
	if (f->why != NULL)
		write_response(&w, f->why);
	json_put_str(&w, "version", "1.0");
	write_time(&w, "timestamp", clock_wall_us());
	write_batch(&w, f);
	json_put_string(&w, "payload", buf_view(&payload));
	json_write_object_end(&w);
	buf_str(out, "\n");
	buf_fini(&payload);
}

/* A crash may have cut the last line short.  Its batch comes again, and must get a line of its own. */
static int append_line(int fd, const char *path, struct bytes line)
{
	struct stat st;
	char last = '\n';

	if (fstat(fd, &st) != 0)
		return -1;
	if (!S_ISREG(st.st_mode))
		return file_write_all(fd, line);
	if ((st.st_size > 0 && pread(fd, &last, 1, st.st_size - 1) < 0) ||
	    (last != '\n' && file_write_all(fd, BYTES_LIT("\n")) != 0) || file_write_all(fd, line) != 0)
		return -1;
	/* EINVAL: the name is one such as /dev/fd/3. */
	return file_sync_fd(fd) == 0 && (file_sync_parent(path) == 0 || errno == EINVAL) ? 0 : -1;
}

/* The file is opened each time, so it can be rotated. */
static int append(const char *path, struct bytes line)
{
	int fd = privilege_create(path, O_RDWR | O_APPEND, 0600);
	bool ok = fd >= 0 && append_line(fd, path, line) == 0;

	if (!ok)
		log_err("--on-failure %s: %m", path);
	if (fd >= 0)
		close(fd);
	return ok ? 0 : DDB_EXIT_IO;
}

int failure_check(const char *path, const char *checkpoint)
{
	bool is_new = access(checkpoint, F_OK) != 0;
	int code = append(path, BYTES_NONE);

	if (code != 0 || !file_is_same(path, checkpoint))
		return code;
	if (is_new)
		unlink(checkpoint);
	log_err("--on-failure %s: that is the checkpoint file; give another file", path);
	return DDB_EXIT_USAGE;
}

int failure_append(const char *path, const struct failure *f)
{
	struct buf line = { 0 };
	int code;

	write_line(&line, f);
	code = append(path, buf_view(&line));
	buf_fini(&line);
	return code;
}
