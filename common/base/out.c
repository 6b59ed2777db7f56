#include "base/out.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include "base/escape.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/log_queue.h"

#define STANDARD "standard output"
#define PIECE_BYTES ((size_t)65536)

static int put(int fd, const char *name, struct bytes text)
{
	if (log_queue_takes(fd)) {
		log_queue_write(text);
		return DDB_EXIT_DONE;
	}
	while (text.n > 0) {
		ssize_t n = write(fd, text.p, text.n);

		if (n < 0 && errno == EPIPE) {
			signal(SIGPIPE, SIG_DFL);
			raise(SIGPIPE);
		}
		/* Another process that shares the descriptor may have made it non-blocking. */
		if (n < 0 && errno == EAGAIN)
			poll(&(struct pollfd){ .fd = fd, .events = POLLOUT }, 1, -1);
		else if (n < 0 && errno != EINTR)
			return file_failed(name);
		if (n > 0)
			text = (struct bytes){ text.p + n, text.n - (size_t)n };
	}
	return DDB_EXIT_DONE;
}

/* About the first PIECE_BYTES of text, cut between two characters. */
static struct bytes first_piece(struct bytes text)
{
	size_t n = PIECE_BYTES;

	if (text.n <= n)
		return text;
	while (n > PIECE_BYTES - 4 && (text.p[n] & 0xc0) == 0x80)
		n--;
	return (struct bytes){ text.p, n };
}

int out_to(int fd, const char *name, struct bytes text)
{
	struct buf shown = { 0 };
	int code = DDB_EXIT_DONE;

	if (text.n == 0 || !isatty(fd))
		return put(fd, name, text);
	while (code == DDB_EXIT_DONE && text.n > 0) {
		struct bytes piece = first_piece(text);

		buf_clear(&shown);
		escape_put(&shown, piece, "\n\t");
		code = put(fd, name, buf_view(&shown));
		text = (struct bytes){ text.p + piece.n, text.n - piece.n };
	}
	buf_fini(&shown);
	return code;
}

int out_write(struct bytes text)
{
	return out_to(STDOUT_FILENO, STANDARD, text);
}

int out_finish(struct buf *text)
{
	int code = out_write(buf_view(text));

	buf_fini(text);
	return code;
}

int out_coloured(struct bytes text)
{
	return put(STDOUT_FILENO, STANDARD, text);
}

void out_text(struct buf *line, struct bytes text)
{
	if (isatty(STDOUT_FILENO))
		escape_put(line, text, "");
	else
		buf_bytes(line, text);
}
