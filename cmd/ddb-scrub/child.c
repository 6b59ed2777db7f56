#include "child.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"

#define POLL_MS 100 /* how often to check whether the run must stop */
#define IDLE_MS 5000
#define READ_BYTES 65536

/* Passes the complete lines in b to the callback.  False: it wants no more. */
static bool deliver_lines(struct buf *b, const struct child *c)
{
	size_t at = 0;
	bool more = true;

	for (uint8_t *end; more && at < b->n && (end = memchr(b->p + at, '\n', b->n - at)) != NULL;
	     at = (size_t)(end - b->p) + 1) {
		*end = '\0';
		more = c->line(c->arg, (char *)b->p + at);
	}
	buf_drop(b, at);
	return more;
}

/* True: the child's output was read to its end. */
static bool read_all(struct scrub *s, int fd, const struct child *c)
{
	uint64_t heard = clock_ms();
	struct buf b = { 0 };
	bool more = true, ended = false;

	while (more && !scrub_must_stop(s)) {
		uint8_t *room;
		ssize_t n;

		if (poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, POLL_MS) <= 0) {
			if (c->idle != NULL && clock_ms() >= heard + IDLE_MS) {
				c->idle(c->arg);
				heard = clock_ms();
			}
			continue;
		}
		room = buf_room(&b, READ_BYTES);
		if (room == NULL)
			break;
		n = read(fd, room, READ_BYTES);
		b.n += n > 0 ? (size_t)n : 0;
		ended = n == 0;
		more = n > 0 ? deliver_lines(&b, c) : n < 0 && errno == EAGAIN;
	}
	buf_fini(&b);
	return ended;
}

int child_run(struct scrub *s, const char *const *args, const struct child *c)
{
	char *path = mem_fmt("%s/%s", s->bin, args[0]);
	struct spawn p;
	bool all;

	if (spawn_start(&p, &(struct spawn_opts){ .args = args, .program = path, .out = SPAWN_PIPE }) != 0) {
		log_err("%s: %m", path);
		free(path);
		return DDB_EXIT_IO;
	}
	free(path);
	all = read_all(s, p.out, c);
	if (!all)
		spawn_kill(&p, SIGTERM);
	spawn_wait(&p);
	if (!all)
		return DDB_EXIT_INCOMPLETE;
	if (WIFEXITED(p.status))
		return WEXITSTATUS(p.status);
	log_err("%s was killed by signal %d", args[0], WTERMSIG(p.status));
	return DDB_EXIT_IO;
}
