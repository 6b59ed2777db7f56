#include "runner.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/text.h"

#define READ_BYTES ((size_t)64 << 10) /* in one turn of the loop, so that a flood does not delay requests */

/* --- output */

static void add_messages(struct runner *r, struct bytes piece)
{
	struct bytes rest;

	buf_bytes(&r->messages, piece);
	for (rest = buf_view(&r->messages); rest.n > RUNNER_MESSAGES_BYTES_MAX;)
		text_take_until(&rest, '\n');
	buf_drop(&r->messages, r->messages.n - rest.n);
}

/* False: the pipe has nothing now. */
static bool read_pipe(struct runner *r, enum runner_pipe which)
{
	uint8_t room[READ_BYTES];
	ssize_t n = read(r->fds[which], room, sizeof room);

	if (n == 0)
		uv_poll_stop(&r->polls[which]);
	if (n <= 0)
		return false;
	if (which == RUNNER_OUT)
		backlog_add(&r->output, (struct bytes){ room, (size_t)n });
	else if (which == RUNNER_ERR)
		add_messages(r, (struct bytes){ room, (size_t)n });
	else
		r->is_ready = true;
	return true;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct runner *r = poll->data;

	(void)status;
	(void)events;
	read_pipe(r, (enum runner_pipe)(poll - r->polls));
}

/* --- the start */

/* Append the words to an array of n, and end that with NULL. */
static const char **add_words(const char **array, size_t n, struct bytes words)
{
	while (words.n > 0)
		MEM_PUSH(array, n, (const char *)text_take_until(&words, 0).p);
	MEM_PUSH(array, n, NULL);
	return array;
}

/* The descriptors are the child's ends of the pipes.  Returns 0 or an errno. */
static int start_child(struct spawn *child, const struct runner_opts *o, int err, int ready, int life)
{
	struct spawn_opts how = {
		.in = SPAWN_NULL, .out = SPAWN_PIPE, .own_group = true, .err_fd = err, .keep = { life, ready }
	};
	char *program = spawn_sibling("ddb"), *ready_option = mem_fmt("--ready-fd=%d", ready);
	const char **args = NULL, **env = add_words(NULL, 0, o->env);
	struct bytes words = o->words;
	size_t n = 0;
	int error;

	MEM_PUSH(args, n, "ddb");
	MEM_PUSH(args, n, (const char *)text_take_until(&words, 0).p);
	if (o->tells_ready)
		MEM_PUSH(args, n, ready_option);
	how.args = args = add_words(args, n, words);
	how.program = program;
	how.env = env;
	error = spawn_start(child, &how) == 0 && spawn_tie(child, life) == 0 ? 0 : errno;
	if (error != 0) {
		spawn_kill(child, SIGKILL);
		spawn_wait(child);
	}
	free(env);
	free(args);
	free(ready_option);
	free(program);
	return error;
}

static void close_ends(int err, int ready, int life)
{
	const int fds[] = { err, ready, life };

	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		if (fds[i] >= 0)
			close(fds[i]);
}

struct runner *runner_new(uv_loop_t *loop, const struct runner_opts *o)
{
	int err[2] = { -1, -1 }, ready[2] = { -1, -1 }, life[2] = { -1, -1 };
	bool has_pipes = pipe2(err, O_CLOEXEC) == 0 && pipe2(ready, O_CLOEXEC) == 0 && pipe2(life, O_CLOEXEC) == 0;
	struct spawn child = { 0 };
	int error = has_pipes ? start_child(&child, o, err[1], ready[1], life[0]) : errno;
	struct runner *r;

	close_ends(err[1], ready[1], life[0]);
	if (error != 0) {
		close_ends(err[0], ready[0], life[1]);
		errno = error;
		return NULL;
	}
	r = mem_new(sizeof *r);
	*r = (struct runner){
		.is_ready = !o->tells_ready, .child = child, .life = life[1], .fds = { child.out, err[0], ready[0] }
	};
	backlog_init(&r->output, o->output_bytes_max);
	for (size_t i = 0; i < RUNNER_PIPES; i++) {
		uv_poll_init(loop, &r->polls[i], r->fds[i]); /* from now on it does not block */
		r->polls[i].data = r;
		uv_poll_start(&r->polls[i], UV_READABLE, on_readable);
	}
	return r;
}

/* --- the end */

void runner_check(struct runner *r)
{
	int status;

	if (r->has_ended || !spawn_has_ended(&r->child))
		return;
	for (enum runner_pipe which = 0; which < RUNNER_PIPES; which++)
		while (read_pipe(r, which))
			continue;
	status = r->child.status;
	r->code = (unsigned)(WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status));
	r->has_ended = true;
}

void runner_kill(const struct runner *r)
{
	spawn_kill(&r->child, SIGKILL);
}

static void on_poll_closed(uv_handle_t *poll)
{
	struct runner *r = poll->data;

	if (++r->closed < RUNNER_PIPES)
		return;
	spawn_wait(&r->child);
	close_ends(r->fds[RUNNER_ERR], r->fds[RUNNER_READY], r->life);
	backlog_fini(&r->output);
	buf_fini(&r->messages);
	free(r);
}

void runner_free(struct runner *r)
{
	assert(r->has_ended);
	for (size_t i = 0; i < RUNNER_PIPES; i++)
		uv_close((uv_handle_t *)&r->polls[i], on_poll_closed);
}
