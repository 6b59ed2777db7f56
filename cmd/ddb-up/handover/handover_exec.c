#include "handover/handover_exec.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/spawn.h"
#include "base/text.h"
#include "os/notify.h"

#define VARIABLE "DDB_HANDOVER"
#define TRIAL_VARIABLE "DDB_HANDOVER_TRIAL"
#define TRIAL_MS 10000
#define OUTPUT_BYTES_MAX 4096

/* What a trial and the real thing share. */
struct launch {
	const char *variable;
	char **args;
	size_t args_n;
	int record, cwd; /* cwd: the directory to return to */
};

static void keep_at_exec(int fd)
{
	if (fd >= 0)
		fcntl(fd, F_SETFD, 0);
}

static void close_at_exec(int fd)
{
	if (fd >= 0)
		fcntl(fd, F_SETFD, FD_CLOEXEC);
}

/* False with errno; call launch_end in either case. */
static bool launch_begin(struct launch *l, const struct handover *h, const char *dir, char *const *words)
{
	struct buf record = { 0 };
	char *number;
	bool ok;

	MEM_PUSH(l->args, l->args_n, mem_fmt("%s/ddb", dir));
	do
		MEM_PUSH(l->args, l->args_n, *words);
	while (*words++ != NULL);
	l->cwd = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
	/* The directory may be gone.  If the flags need it, the trial fails. */
	if (l->cwd >= 0 && chdir(h->cwd) != 0)
		log_debug("%s: %m", h->cwd);
	l->record = memfd_create("handover", 0);
	number = mem_fmt("%d", l->record);
	handover_put(h, &record);
	ok = l->record >= 0 && file_write_all(l->record, buf_view(&record)) == 0 &&
	     lseek(l->record, 0, SEEK_SET) == 0 && setenv(l->variable, number, 1) == 0;
	buf_fini(&record);
	free(number);
	return ok;
}

static void launch_end(struct launch *l)
{
	unsetenv(l->variable);
	if (l->cwd >= 0 && fchdir(l->cwd) != 0)
		log_warn("cannot return to the supervisor's working directory: %m");
	if (l->cwd >= 0)
		close(l->cwd);
	if (l->record >= 0)
		close(l->record);
	free(l->args[0]);
	free(l->args);
}

/* A program that knows no hand-over would take the trial for a start, so it is asked this first. */
static enum handover_answer ask_formats(const char *dir, struct buf *why)
{
	char *program = mem_fmt("%s/ddb", dir), *ours = mem_fmt("%d", HANDOVER_FORMAT);
	const struct spawn_opts o = { .args = (const char *const[]){ program, "deploy", "--" HANDOVER_OPTION, NULL },
		                      .in = SPAWN_NULL,
		                      .out = SPAWN_PIPE,
		                      .err = SPAWN_NULL };
	enum handover_answer a = HANDOVER_UNABLE;
	struct buf output;
	int status;

	buf_init(&output, 2 * OUTPUT_BYTES_MAX);
	if (spawn_run(&o, TRIAL_MS, &output, &status) != 0) {
		buf_fmt(why, "%s: %m", program);
		a = HANDOVER_REFUSED;
	}
	for (struct bytes rest = buf_view(&output); status == 0 && rest.n > 0;)
		if (bytes_is(text_line(&rest), ours))
			a = HANDOVER_DONE;
	buf_fini(&output);
	free(program);
	free(ours);
	return a;
}

static void put_first_line(int fd, struct buf *why)
{
	char text[OUTPUT_BYTES_MAX];
	ssize_t n = pread(fd, text, sizeof text, 0);
	struct bytes rest = { (const uint8_t *)text, n > 0 ? (size_t)n : 0 };

	buf_bytes(why, rest.n > 0 ? text_line(&rest) : BYTES_LIT("the trial has failed without a message"));
}

enum handover_answer handover_exec_try(const struct handover *h, const char *dir, char *const *words, struct buf *why)
{
	struct spawn_opts o = { .in = SPAWN_NULL, .out = SPAWN_NULL };
	enum handover_answer a = ask_formats(dir, why);
	struct launch l = { .variable = TRIAL_VARIABLE };
	int status = -1;
	bool began;

	if (a != HANDOVER_DONE)
		return a;
	began = launch_begin(&l, h, dir, words);
	o.args = (const char *const *)l.args;
	o.err_fd = began ? memfd_create("trial", MFD_CLOEXEC) : -1;
	if (o.err_fd < 0 || spawn_run(&o, TRIAL_MS, NULL, &status) != 0)
		buf_fmt(why, "%s: %m", l.args[0]);
	else if (status != 0)
		put_first_line(o.err_fd, why);
	if (o.err_fd >= 0)
		close(o.err_fd);
	launch_end(&l);
	return status == 0 ? HANDOVER_DONE : HANDOVER_REFUSED;
}

void handover_exec(const struct handover *h, const char *dir, char *const *words, struct buf *why)
{
	struct launch l = { .variable = VARIABLE };

	if (launch_begin(&l, h, dir, words)) {
		handover_each_fd(h, keep_at_exec);
		log_queue_flush();
		notify_close();
		execv(l.args[0], l.args);
	}
	buf_fmt(why, "%s: %m", l.args[0]);
	notify_open();
	handover_each_fd(h, close_at_exec);
	launch_end(&l);
}

bool handover_exec_is_due(void)
{
	return getenv(VARIABLE) != NULL || getenv(TRIAL_VARIABLE) != NULL;
}

bool handover_exec_take(struct handover *h, bool *trial)
{
	struct buf record = { 0 };
	const char *variable;
	uint64_t fd;
	bool ok;

	*trial = getenv(TRIAL_VARIABLE) != NULL;
	variable = *trial ? TRIAL_VARIABLE : VARIABLE;
	handover_init(h);
	ok = opt_u64(getenv(variable), &fd) && fd > STDERR_FILENO && fd <= INT_MAX &&
	     file_read_fd((int)fd, &record) == 0 && close((int)fd) == 0 && handover_get(buf_view(&record), h);
	if (!ok)
		log_err("%s is set, but this is not a handover between supervisors; unset that variable", variable);
	else if (!*trial)
		handover_each_fd(h, close_at_exec);
	unsetenv(variable);
	buf_fini(&record);
	return ok;
}
