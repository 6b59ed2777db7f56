#include "os/notify.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "check.h"

static const char *next_message(int fd)
{
	static char text[256];
	ssize_t n = recv(fd, text, sizeof text - 1, MSG_DONTWAIT);

	text[n > 0 ? n : 0] = '\0';
	return text;
}

TEST(only_the_main_process_tells_systemd)
{
	struct sockaddr_un a = { .sun_family = AF_UNIX };
	int s = socket(AF_UNIX, SOCK_DGRAM, 0), n = sprintf(a.sun_path, "@ddb-test-%d", (int)getpid()), status;

	setenv("NOTIFY_SOCKET", a.sun_path, 1);
	a.sun_path[0] = '\0';
	CHECK(bind(s, (struct sockaddr *)&a, (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)n)) == 0);
	notify_open();
	CHECK(getenv("NOTIFY_SOCKET") == NULL);
	if (fork() == 0) {
		notify_ready(-1);
		_exit(notify_retry(DDB_EXIT_USAGE));
	}
	CHECK(wait(&status) > 0 && WEXITSTATUS(status) == DDB_EXIT_USAGE);
	CHECK_STR(next_message(s), "");
	CHECK_INT(notify_retry(DDB_EXIT_USAGE), DDB_EXIT_UNAVAILABLE);

	notify_status(BYTES_LIT("no key\nREADY=1"));
	CHECK_STR(next_message(s), "STATUS=no key");
	notify_ready(-1);
	CHECK_STR(next_message(s), "READY=1");
	CHECK(bytes_starts(bytes_str(next_message(s)), BYTES_LIT("STATUS=running")));
	log_err("an error that passes");
	CHECK_STR(next_message(s), "");

	notify_close();
	CHECK(!notify_is_on() && getenv("NOTIFY_SOCKET") != NULL);
	close(s);
}

TEST(ready_writes_a_newline_and_closes)
{
	int p[2];
	char c[2];

	CHECK(pipe(p) == 0);
	notify_ready(p[1]);
	CHECK_INT(read(p[0], c, 2), 1);
	CHECK_INT(c[0], '\n');
	CHECK_INT(read(p[0], c, 2), 0);
	close(p[0]);
}

CHECK_MAIN(X(only_the_main_process_tells_systemd) X(ready_writes_a_newline_and_closes))
