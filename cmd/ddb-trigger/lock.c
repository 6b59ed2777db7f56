#include "lock.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/wait.h"
#include "os/privilege.h"

/*
 * A lock belongs to an open file, and lasts until the last process that has inherited it has ended.  So the file is
 * opened twice, and commands inherit only the one with the lock of COMMANDS_BYTE.
 */
enum { TRIGGER_BYTE, COMMANDS_BYTE };

static int set_lock(int fd, off_t byte, short type)
{
	struct flock range = { .l_type = type, .l_start = byte, .l_len = 1 };

	return fcntl(fd, F_OFD_SETLK, &range);
}

static int open_twice(struct lock *l, const char *path, const char *checkpoint)
{
	l->own_fd = privilege_create(path, O_RDWR, 0600);
	l->fd = l->own_fd >= 0 ? open(path, O_RDWR | O_CLOEXEC) : -1;
	if (l->fd >= 0 && set_lock(l->own_fd, TRIGGER_BYTE, F_WRLCK) == 0)
		return 0;
	if (errno != EAGAIN)
		return file_failed(path);
	log_err("%s: another ddb-trigger uses this checkpoint; stop it, or give --checkpoint FILE", checkpoint);
	return DDB_EXIT_BUSY;
}

static int await_commands(int fd, const char *path, uint64_t wait_ms)
{
	struct wait w = wait_begin(wait_ms, WAIT_LOCAL);

	if (set_lock(fd, COMMANDS_BYTE, F_WRLCK) == 0)
		return 0;
	log_warn("waiting for commands that a killed ddb-trigger has left running");
	while (wait_more(&w))
		if (set_lock(fd, COMMANDS_BYTE, F_WRLCK) == 0)
			return 0;
	log_err("commands of a killed ddb-trigger are still running; stop them (`fuser %s` lists them), or delete that "
	        "file",
	        path);
	return DDB_EXIT_BUSY;
}

/* The file holds the wall time at which the last request in progress times out, or 0. */
static void note_deadline(int fd, uint64_t wall_ms)
{
	uint8_t bytes[sizeof wall_ms];

	store_u64(bytes, wall_ms);
	if (pwrite(fd, bytes, sizeof bytes, 0) < 0)
		log_warn("cannot write to the lock file: %m");
}

static void await_requests(int fd, uint64_t wait_ms)
{
	uint64_t now_ms = clock_wall_us() / 1000;
	uint8_t bytes[sizeof now_ms];

	if (pread(fd, bytes, sizeof bytes, 0) != sizeof bytes || load_u64(bytes) <= now_ms)
		return;
	if (wait_ms > load_u64(bytes) - now_ms)
		wait_ms = load_u64(bytes) - now_ms;
	log_warn("waiting %.1f s, until the requests of a killed ddb-trigger have timed out", (double)wait_ms / 1000);
	wait_sleep_ms(wait_ms);
	note_deadline(fd, 0);
}

int lock_open(struct lock *l, const char *checkpoint, uint64_t wait_ms)
{
	char *path = mem_fmt("%s.lock", checkpoint);
	int code = open_twice(l, path, checkpoint);

	if (code == 0)
		code = await_commands(l->fd, path, wait_ms);
	if (code == 0)
		await_requests(l->fd, wait_ms);
	free(path);
	return code;
}

void lock_close(struct lock *l)
{
	if (l->fd >= 0) {
		set_lock(l->fd, COMMANDS_BYTE, F_UNLCK); /* a command may have started a daemon */
		close(l->fd);
	}
	if (l->own_fd >= 0)
		close(l->own_fd);
	*l = LOCK_INIT;
}

void lock_begin_request(struct lock *l, uint64_t timeout_ms)
{
	l->requests++;
	note_deadline(l->fd, clock_wall_us() / 1000 + timeout_ms);
}

void lock_end_request(struct lock *l)
{
	if (--l->requests == 0)
		note_deadline(l->fd, 0);
}
