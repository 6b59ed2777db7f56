/* tail: ddb tail. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/signals.h"
#include "data/core/losses.h"
#include "data/stream/change_feed.h"
#include "grammar/command.h"
#include "json/json_member.h"
#include "json/pjson.h"
#include "os/notify.h"
#include "os/privilege.h"
#include "remote/creation.h"

#define STATE_MS 5000                      /* how often the state is written */
#define STATE_BYTES_MAX ((size_t)32 << 20) /* enough for CLIENT_STREAM_SHARDS_MAX */
#define FLUSH_BYTES ((size_t)64 << 10)

struct tail {
	struct data d;
	struct change_feed stream;
	struct signals stop;
	const char *arn; /* of the stream, if that is the operand */
	struct client_stream_arn parts;
	const char *from, *state;
	bool plain, once, quiet, enable, skip_lost;
	bool to_file;    /* standard output is a regular file */
	struct buf held; /* the state of some seconds ago; our reader has had time to consume the lines before it */
	uint64_t saved_ms, ready_fd;
	struct losses losses; /* of --plain */
};

/* --- where to begin ----------------------------------------------------------------------------------------------- */

/* Returns the table. */
static const char *read_operand(struct tail *t, const struct opt_usage *usage, const char *word)
{
	if (!shards_is_word(bytes_str(word)) || !client_stream_arn_read(word, &t->parts))
		return word;
	if (t->enable)
		opt_fail(usage, "--enable needs a table, not the ARN of a stream");
	if (t->d.where.region == NULL && t->parts.region[0] != '\0')
		t->d.where.region = t->parts.region;
	t->arn = word;
	return t->parts.table;
}

/* Enable the table's stream if it has none, and wait until the table is ready. */
static int enable_stream(struct tail *t)
{
	struct data *d = &t->d;
	struct bytes table;
	int code;

	data_begin(d);
	code = data_call(d, "DescribeTable");
	if (code != 0 || (json_member(buf_view(&d->answer.body), "Table", &table) && schema_has_stream(table)))
		return code;
	data_begin(d);
	json_put_raw(&d->w, "StreamSpecification",
	             BYTES_LIT("{\"StreamEnabled\":true,\"StreamViewType\":\"NEW_AND_OLD_IMAGES\"}"));
	code = data_call(d, "UpdateTable");
	if (code != 0)
		return code;
	data_begin(d);
	code = data_call(d, "DescribeTable");
	return code == 0 ? creation_ready(d) : code;
}

/* *found: the state file exists, and the stream resumes from it. */
static int resume(struct tail *t, bool *found)
{
	struct buf text = { .max = STATE_BYTES_MAX };
	int code = 0;

	*found = t->state != NULL && file_read(t->state, &text) == 0;
	if (*found) {
		code = change_feed_resume(&t->stream, &t->d, t->arn, buf_view(&text), t->state);
	} else if (t->state != NULL && errno != ENOENT) {
		code = file_failed(t->state);
	}
	buf_fini(&text);
	return code;
}

static int open_stream(struct tail *t)
{
	bool now = t->from == NULL || strcmp(t->from, "now") == 0, oldest = !now && strcmp(t->from, "start") == 0,
	     found = false;
	int code = t->enable ? enable_stream(t) : 0;

	if (code == 0)
		code = resume(t, &found);
	if (code == 0 && !found)
		code = change_feed_open(&t->stream, &t->d, t->arn,
		                        now      ? CHANGE_FEED_NOW
		                        : oldest ? CHANGE_FEED_OLDEST
		                                 : CHANGE_FEED_BEHIND,
		                        t->from);
	/* The exit code reports the loss.  Without --once it would come too late, and a state would forget the loss. */
	t->stream.skips_lost = t->skip_lost || (t->once && t->state == NULL);
	if (code == 0 && !t->quiet && !t->once && isatty(STDERR_FILENO))
		log_info("%s: waiting for changes", t->d.table);
	return code;
}

/* --- lines -------------------------------------------------------------------------------------------------------- */

/* An attribute map with types, as plain JSON. */
static bool put_plain(struct tail *t, struct json_write *w, struct bytes object, const char *name)
{
	struct bytes raw;

	if (!json_member(object, name, &raw))
		return true;
	if (!data_decode(&t->d, raw))
		return false;
	json_write_name(w, name);
	pjson_write_item(w, item_build_view(&t->d.build));
	losses_add_plain(&t->losses, item_build_view(&t->d.build));
	return true;
}

static bool put_line(struct tail *t, const struct client_stream_record *record)
{
	struct json_write w = { .b = &t->d.out };
	struct bytes change, raw;
	bool ok = true;

	if (!t->plain) {
		buf_bytes(&t->d.out, record->text);
		buf_str(&t->d.out, "\n");
		return true;
	}
	if (!json_member(record->text, "dynamodb", &change) || !json_member(record->text, "eventName", &raw))
		return false;
	json_write_object(&w);
	json_put_raw(&w, "eventName", raw);
	ok = put_plain(t, &w, change, "Keys") && put_plain(t, &w, change, "NewImage") &&
	     put_plain(t, &w, change, "OldImage");
	json_put_str(&w, "SequenceNumber", record->sequence);
	json_write_object_end(&w);
	buf_str(&t->d.out, "\n");
	return ok;
}

static int write_lines(struct tail *t)
{
	if (!t->quiet && !isatty(STDOUT_FILENO))
		losses_warn_plain(&t->losses, true);
	return data_flush(&t->d);
}

static int print_records(struct tail *t, bool *some)
{
	struct client_stream_record record = { .time = 0 };
	int code = 0;

	while (code == 0 && change_feed_next(&t->stream, &record)) {
		*some = true;
		if (!put_line(t, &record)) {
			log_err("GetRecords: malformed response from the server");
			code = DDB_EXIT_UNAVAILABLE;
		} else if (t->d.out.n >= FLUSH_BYTES) {
			code = write_lines(t);
		}
	}
	return code == 0 ? write_lines(t) : code;
}

/* --- state -------------------------------------------------------------------------------------------------------- */

/* A full disk or a crash can leave half a line.  It comes again, and must not be appended to that half. */
static void end_torn_line(struct tail *t, off_t size)
{
	int fd = open("/proc/self/fd/1", O_RDONLY | O_CLOEXEC); /* standard output is open only for writing */
	char last;

	if (fd < 0)
		return;
	if (pread(fd, &last, 1, size - 1) == 1 && last != '\n') {
		log_warn("the output ends with an incomplete line; ignore that line, because its change will be "
		         "printed again");
		buf_str(&t->d.out, "\n");
	}
	close(fd);
}

static void look_at_output(struct tail *t)
{
	struct stat st;

	if (t->state == NULL || fstat(STDOUT_FILENO, &st) != 0)
		return;
	t->to_file = S_ISREG(st.st_mode);
	if (t->to_file && st.st_size > 0)
		end_torn_line(t, st.st_size);
	if ((S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)) && !t->quiet)
		log_warn("--state with a pipe: if the reader is interrupted or fails, the lines that it has not "
		         "finished are lost; write to a file, or use ddb sync for a copy and ddb-trigger for "
		         "a command");
}

/*
 * A file is synced first, so the state is never ahead of it.  Nobody can tell what another reader has finished.  For
 * that one the saved state lags until the command ends normally (last), so that a crash repeats the latest lines.
 */
static int save_state(struct tail *t, bool last)
{
	struct buf now = { 0 };
	int code = 0;

	if (t->state == NULL || (!last && clock_ms() < t->saved_ms + STATE_MS))
		return 0;
	change_feed_state(&t->stream, &now);
	if (last || t->to_file || t->held.n == 0)
		buf_set(&t->held, buf_view(&now));
	if (t->to_file && file_sync_fd(STDOUT_FILENO) != 0 && errno != EINVAL) {
		log_err("standard output: fsync: %m");
		code = DDB_EXIT_IO;
	} else if (privilege_replace(t->state, buf_view(&t->held), FILE_DURABLE) != 0) {
		code = DDB_EXIT_IO;
	}
	buf_fini(&t->held);
	t->held = now;
	t->saved_ms = clock_ms();
	return code;
}

/* Wait for the next request, a signal, or the exit of our reader. */
static void wait_for_changes(struct tail *t)
{
	struct pollfd fds[] = { { .fd = t->stop.fd, .events = POLLIN }, { .fd = STDOUT_FILENO } };
	uint64_t due_ms = change_feed_due(&t->stream), now_ms = clock_ms();

	poll(fds, 2, due_ms > now_ms ? (int)(due_ms - now_ms) : 0);
	if ((fds[1].revents & POLLERR) != 0) {
		signal(SIGPIPE, SIG_DFL);
		raise(SIGPIPE);
	}
}

static int follow(struct tail *t)
{
	int code = save_state(t, false); /* from now on the file says where to begin */

	if (code == 0)
		notify_ready((int)t->ready_fd);
	shards_set_goal(&t->stream.shards, t->once ? clock_wall_us() / 1000 : 0);
	while (code == 0 && !signals_asked(&t->stop)) {
		bool some = false;

		code = change_feed_fill(&t->stream);
		if (code == 0)
			code = print_records(t, &some);
		if (code == 0)
			code = save_state(t, false);
		if (code != 0 || some)
			continue;
		if (shards_have_ended(&t->stream.shards)) {
			if (!t->quiet)
				log_info("%s: the stream was disabled, and all its changes are printed", t->d.table);
			break;
		}
		if (shards_reached_goal(&t->stream.shards))
			break;
		wait_for_changes(t);
	}
	if (code == DDB_EXIT_WINDOW)
		save_state(t, true); /* so that --skip-lost repeats no line */
	else if (code == 0)
		code = save_state(t, true);
	return code == 0 && t->stream.skipped ? DDB_EXIT_WINDOW : code;
}

int tail_run(int argc, char **argv)
{
	struct tail t = { .d = DATA_INIT, .stop.fd = -1, .ready_fd = NOTIFY_NO_FD };
	const struct opt opts[] = {
		OPT_STR(0, "from", "WHERE", "where to begin: now, start, or after this SequenceNumber (default: now)",
		        &t.from),
		OPT_LAST(0, "state", "FILE", "save the position in this file, and resume from it", &t.state),
		OPT_FLAG(0, "once", "exit after printing the existing changes", &t.once),
		OPT_FLAG(0, "plain", "write plain JSON; sets and binary values lose their types", &t.plain),
		OPT_FLAG(0, "enable", "enable a stream on the table if it has none", &t.enable),
		OPT_FLAG(0, "skip-lost", "report changes that the cluster has lost, and continue after them",
		         &t.skip_lost),
		OPT_FLAG('q', "quiet", "log only errors", &t.quiet),
		NOTIFY_OPT("once new changes will be seen", &t.ready_fd),
		DATA_OPTS(t.d),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb tail",
		.operands = "TABLE|STREAM-ARN",
		.example = "ddb tail music --enable --from start --once",
		.opts = opts,
		.operands_min = 1,
		.operands_max = 1,
	};
	int i = command_parse(&usage, argc, argv);
	int code = data_open(&t.d, read_operand(&t, &usage, argv[i]));

	if (code == 0)
		code = open_stream(&t);
	if (code == 0)
		look_at_output(&t);
	if (code == 0)
		code = signals_open(&t.stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });
	if (code == 0)
		code = follow(&t);
	change_feed_fini(&t.stream);
	buf_fini(&t.held);
	losses_fini(&t.losses);
	signals_close(&t.stop);
	code = data_close(&t.d, code);
	signals_leave(&t.stop);
	return code;
}
