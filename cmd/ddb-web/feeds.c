#include "feeds.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/text.h"
#include "os/entropy.h"
#include "respond.h"
#include "runner.h"

#define FEED_BYTES_MAX ((size_t)4 << 20)
#define REPORT_BYTES_MAX ((size_t)16 << 20)
#define CHILDREN_MAX (3 * FEEDS_MAX) /* with those that are killed, and have not ended yet */
#define WAITING_MAX 32               /* for one report */
#define GIVES_WAY_MS 3000            /* a feed that nobody has polled for so long makes room for a new one */
#define SWEEP_MS 1000

struct feed {
	LIST_ENTRY(feed) link;
	const struct allowed_command *command;
	struct buf words, env;
	struct runner *runner;
	uint64_t id;      /* random, so that the cursors of an earlier process do not fit */
	uint64_t used_ms; /* of the last poll; of a report, its start */
	bool is_dropped;  /* it is freed when its command has ended */
	struct http_req *waiting[WAITING_MAX];
	size_t waiting_n;
};

struct feeds {
	uv_loop_t *loop;
	uv_timer_t timer;
	uv_signal_t child_ended;
	LIST_HEAD(, feed) list;
	bool is_stopping;
};

/* --- answers */

/* A cursor is ID-LINE.  False, and *line is 0, if it is not one of this feed. */
static bool read_cursor(const struct feed *f, struct bytes cursor, uint64_t *line)
{
	uint64_t id;

	*line = 0;
	return bytes_u64(text_take_until(&cursor, '-'), UINT64_MAX, &id) && id == f->id &&
	       bytes_u64(cursor, f->runner->output.next, line);
}

static void answer_with_lines(const struct feed *f, struct http_req *req, struct bytes after)
{
	const struct runner *r = f->runner;
	char *cursor = mem_fmt("%" PRIu64 "-%" PRIu64, f->id, r->output.next);
	struct buf json = { 0 };
	struct json_write w = { .b = &json };
	uint64_t from, missed;
	bool goes_on = read_cursor(f, after, &from);

	json_write_object(&w);
	json_put_array(&w, "lines");
	missed = backlog_write(&r->output, from, &w);
	json_write_array_end(&w);
	respond_put_message(&w, "messages", buf_view(&r->messages));
	if (r->has_ended)
		json_put_u64(&w, "code", r->code);
	else
		json_put_null(&w, "code");
	json_put_u64(&w, "missed", missed);
	if (!f->command->is_report) {
		json_put_str(&w, "cursor", cursor);
		json_put_bool(&w, "restarted", after.n > 0 && !goes_on);
		json_put_bool(&w, "ready", r->is_ready);
	}
	json_write_object_end(&w);
	respond_json(req, 200, &json);
	free(cursor);
}

/* --- the end of a feed */

/* May free f. */
static void drop_feed(struct feed *f)
{
	while (f->waiting_n > 0) {
		struct http_req *req = f->waiting[--f->waiting_n];

		if (f->runner->has_ended)
			answer_with_lines(f, req, BYTES_NONE);
		else
			respond_error(req, 502, "Unreachable", "`ddb %s` timed out.", f->command->words[0]);
	}
	f->is_dropped = true;
	runner_kill(f->runner);
	if (!f->runner->has_ended)
		return;
	LIST_REMOVE(f, link);
	runner_free(f->runner);
	buf_fini(&f->words);
	text_forget(&f->env);
	free(f);
}

static bool is_needed(const struct feed *f, uint64_t now_ms)
{
	if (f->command->is_report)
		return !f->runner->has_ended && now_ms - f->used_ms < FEEDS_REPORT_MS;
	return now_ms - f->used_ms < FEEDS_IDLE_MS;
}

static void sweep_feeds(struct feeds *all)
{
	for (struct feed *f = LIST_FIRST(&all->list), *next; f != NULL; f = next) {
		next = LIST_NEXT(f, link);
		runner_check(f->runner);
		if (all->is_stopping || f->is_dropped || !is_needed(f, uv_now(all->loop)))
			drop_feed(f);
	}
	if (!LIST_EMPTY(&all->list))
		return;
	uv_timer_stop(&all->timer);
	if (all->is_stopping) {
		uv_close((uv_handle_t *)&all->timer, NULL);
		uv_close((uv_handle_t *)&all->child_ended, NULL);
	}
}

static void on_sweep_due(uv_timer_t *timer)
{
	sweep_feeds(timer->data);
}

static void on_child_ended(uv_signal_t *handle, int number)
{
	(void)number;
	sweep_feeds(handle->data);
}

/* --- requests */

static struct feed *find_feed(const struct feeds *all, const struct feeds_request *q)
{
	struct feed *f;

	LIST_FOREACH(f, &all->list, link)
		if (!f->is_dropped && bytes_eq(buf_view(&f->words), q->words) && bytes_eq(buf_view(&f->env), q->env))
			return f;
	return NULL;
}

/* A user who changes a filter often leaves many feeds behind. */
static bool make_room(struct feeds *all, bool for_report)
{
	struct feed *f, *idlest = NULL;
	size_t children = 0, alike = 0;

	LIST_FOREACH(f, &all->list, link) {
		children++;
		if (f->is_dropped || f->command->is_report != for_report)
			continue;
		alike++;
		if (idlest == NULL || f->used_ms < idlest->used_ms)
			idlest = f;
	}
	if (alike == FEEDS_MAX && !for_report && uv_now(all->loop) - idlest->used_ms >= GIVES_WAY_MS) {
		drop_feed(idlest);
		alike--;
	}
	return alike < FEEDS_MAX && children < CHILDREN_MAX;
}

/* NULL after answering req. */
static struct feed *start_feed(struct feeds *all, struct http_req *req, const struct feeds_request *q)
{
	const struct runner_opts how = {
		.words = q->words,
		.env = q->env,
		.output_bytes_max = q->command->is_report ? REPORT_BYTES_MAX : FEED_BYTES_MAX,
		.tells_ready = q->command->tells_ready,
	};
	struct runner *runner;
	struct feed *f;

	if (all->is_stopping || !make_room(all, q->command->is_report)) {
		respond_error(req, 503, "Busy",
		              all->is_stopping ? "ddb web is shutting down."
		                               : "Too many live views are open; close some.");
		return NULL;
	}
	runner = runner_new(all->loop, &how);
	if (runner == NULL) {
		respond_error(req, 500, "CannotRun", "The program ddb beside ddb-web cannot be run: %m.");
		return NULL;
	}
	f = mem_new(sizeof *f);
	*f = (struct feed){
		.command = q->command, .runner = runner, .id = entropy_u64(NULL), .used_ms = uv_now(all->loop)
	};
	buf_bytes(&f->words, q->words);
	buf_bytes(&f->env, q->env);
	if (LIST_EMPTY(&all->list))
		uv_timer_start(&all->timer, on_sweep_due, SWEEP_MS, SWEEP_MS);
	LIST_INSERT_HEAD(&all->list, f, link);
	return f;
}

void feeds_answer(struct feeds *all, struct http_req *req, const struct feeds_request *q)
{
	struct feed *f = find_feed(all, q);

	if (f != NULL && f->runner->has_ended && q->after.n == 0) {
		drop_feed(f);
		f = NULL;
	}
	if (f == NULL && (f = start_feed(all, req, q)) == NULL)
		return;
	if (!q->command->is_report) {
		f->used_ms = uv_now(all->loop);
		answer_with_lines(f, req, q->after);
	} else if (f->waiting_n < WAITING_MAX) {
		f->waiting[f->waiting_n++] = req;
	} else {
		respond_error(req, 503, "Busy", "Too many requests wait for `ddb %s`; try again.",
		              q->command->words[0]);
	}
}

struct feeds *feeds_new(uv_loop_t *loop)
{
	struct feeds *all = mem_new(sizeof *all);

	all->loop = loop;
	uv_timer_init(loop, &all->timer);
	uv_signal_init(loop, &all->child_ended);
	all->timer.data = all->child_ended.data = all;
	uv_signal_start(&all->child_ended, on_child_ended, SIGCHLD);
	return all;
}

void feeds_stop(struct feeds *all)
{
	all->is_stopping = true;
	sweep_feeds(all);
}

void feeds_free(struct feeds *all)
{
	free(all);
}
