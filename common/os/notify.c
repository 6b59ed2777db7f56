#include "os/notify.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/version.h"

#define VARIABLE "NOTIFY_SOCKET"
#define MESSAGE_BYTES_MAX 4096 /* systemd drops a longer one */
#define SPARE_MS 5000          /* for a step that ends at its limit */

/* This state is global, as the environment is from which it comes. */
static struct sockaddr_un manager = { .sun_family = AF_UNIX };
static pid_t main_pid;
static _Atomic bool has_started;

static void show_error(const char *text, size_t n)
{
	if (!has_started)
		notify_status((struct bytes){ (const uint8_t *)text, n });
}

void notify_open(void)
{
	const char *path = getenv(VARIABLE);

	if (path == NULL || (path[0] != '/' && path[0] != '@') || strlen(path) >= sizeof manager.sun_path)
		return;
	strcpy(manager.sun_path, path);
	main_pid = getpid();
	log_on_error(show_error);
	unsetenv(VARIABLE);
}

void notify_close(void)
{
	if (notify_is_on())
		setenv(VARIABLE, manager.sun_path, 1);
	main_pid = 0;
}

bool notify_is_on(void)
{
	return main_pid != 0 && main_pid == getpid();
}

/* False with errno. */
__attribute__((format(printf, 2, 3))) static bool tell_manager(int flags, const char *fmt, ...)
{
	struct sockaddr_un to = manager;
	socklen_t n = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(to.sun_path));
	char text[MESSAGE_BYTES_MAX];
	va_list ap;
	bool ok;
	int fd;

	if (!notify_is_on())
		return true;
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	if (to.sun_path[0] == '@')
		to.sun_path[0] = '\0'; /* a socket in the abstract namespace */
	ok = sendto(fd, text, strlen(text), MSG_NOSIGNAL | flags, (struct sockaddr *)&to, n) >= 0;
	close(fd);
	return ok;
}

void notify_ready(int ready_fd)
{
	if (ready_fd >= 0) {
		if (write(ready_fd, "\n", 1) < 0 && errno != EPIPE)
			log_warn("--ready-fd %d: %m", ready_fd);
		close(ready_fd);
	}
	has_started = true;
	if (!tell_manager(0, "READY=1"))
		log_warn(VARIABLE ": %s: %m", manager.sun_path);
	tell_manager(MSG_DONTWAIT, "STATUS=running; version %s", version_text);
}

/* A second line would be another assignment. */
void notify_status(struct bytes line)
{
	const uint8_t *end = line.n > 0 ? memchr(line.p, '\n', line.n) : NULL;

	if (end != NULL)
		line.n = (size_t)(end - line.p);
	tell_manager(MSG_DONTWAIT, "STATUS=%.*s", BYTES_ARG(line));
}

void notify_stopping(uint64_t limit_ms)
{
	tell_manager(MSG_DONTWAIT, "STOPPING=1\nEXTEND_TIMEOUT_USEC=%" PRIu64 "%s", (limit_ms + SPARE_MS) * 1000,
	             has_started ? "\nSTATUS=" : "");
}

int notify_retry(int code)
{
	return code == DDB_EXIT_USAGE && notify_is_on() ? DDB_EXIT_UNAVAILABLE : code;
}
