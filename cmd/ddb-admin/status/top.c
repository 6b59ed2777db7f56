/* ddb top: the command, and its use of the terminal. */
#include "status/top.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/opt.h"
#include "base/out.h"
#include "base/signals.h"
#include "grammar/command.h"
#include "home/home_region.h"

#define WAIT_MS 1000 /* for processes that hang */
#define FIRST_MS 500 /* the first screen appears after at most this long */
#define LINES_DEFAULT 24
#define CTRL_C 3

/* Escape sequences: switch to the alternate screen, hide the cursor, cut long lines; and the reverse. */
#define SCREEN_OPEN "\033[?1049h\033[?25l\033[?7l"
#define SCREEN_CLOSE "\033[?7h\033[?25h\033[?1049l"
#define HOME "\033[H"
#define LINE_END "\033[K\n"
#define REST_CLEAR "\033[J"

struct screen {
	bool on;     /* standard output is a terminal, and each screen replaces the one before */
	bool keys;   /* standard input is a terminal too */
	int resized; /* a signalfd for SIGWINCH; -1: none */
	struct termios before;
};

struct top_job {
	struct top_scraper *scraper;
	struct top top;
	struct screen screen;
	struct signals stop;
	uint64_t interval_ms, reports; /* reports 0: no end */
	bool json, left;               /* left: the user has pressed q */
};

/* --- the terminal */

/* Ctrl-C is read as a key, like q, so that the terminal is restored before the program ends. */
static int screen_open(struct screen *s)
{
	struct termios t;
	sigset_t resize;

	s->on = true;
	sigemptyset(&resize);
	sigaddset(&resize, SIGWINCH);
	sigprocmask(SIG_BLOCK, &resize, NULL); /* never unblocked: the process ends with the screen */
	s->resized = signalfd(-1, &resize, SFD_NONBLOCK | SFD_CLOEXEC);
	s->keys = tcgetattr(STDIN_FILENO, &s->before) == 0;
	if (s->keys) {
		t = s->before;
		t.c_lflag &= ~(tcflag_t)(ICANON | ECHO | ISIG);
		t.c_cc[VMIN] = 0;
		t.c_cc[VTIME] = 0;
		tcsetattr(STDIN_FILENO, TCSANOW, &t);
	}
	return out_coloured(BYTES_LIT(SCREEN_OPEN));
}

static void screen_close(const struct screen *s)
{
	if (!s->on)
		return;
	if (s->resized >= 0)
		close(s->resized);
	out_coloured(BYTES_LIT(SCREEN_CLOSE));
	if (s->keys)
		tcsetattr(STDIN_FILENO, TCSANOW, &s->before);
}

static size_t screen_lines(void)
{
	struct winsize w;

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &w) == 0 && w.ws_row > 0 ? w.ws_row : LINES_DEFAULT;
}

/* Overwrite the screen in one write, so that nothing flickers.  The last line has no newline, which would scroll. */
static int screen_show(struct bytes text, size_t lines)
{
	struct buf out = { 0 };
	int code;

	buf_str(&out, HOME);
	for (size_t n = 0; text.n > 0 && n < lines; n++) {
		const uint8_t *end = memchr(text.p, '\n', text.n);
		size_t len = end != NULL ? (size_t)(end - text.p) : text.n, used = len + (end != NULL);

		buf_str(&out, n > 0 ? LINE_END : "");
		buf_put(&out, text.p, len);
		text.p += used;
		text.n -= used;
	}
	buf_str(&out, REST_CLEAR);
	code = out_coloured(buf_view(&out));
	buf_fini(&out);
	return code;
}

/* --- reports */

static int show_top(const struct top_job *j)
{
	size_t lines = j->screen.on ? screen_lines() : 0;
	struct buf out = { 0 };
	int code;

	if (j->json)
		top_show_json(&j->top, &out);
	else
		top_show_text(&j->top, lines, &out);
	if (!j->json && !j->screen.on && j->reports != 1)
		buf_str(&out, "\n"); /* between one and the next */
	code = j->json        ? out_write(buf_view(&out))
	       : j->screen.on ? screen_show(buf_view(&out), lines)
	                      : out_coloured(buf_view(&out));
	buf_fini(&out);
	return code;
}

/* Handle keys and resizes until that time, or until the program is to end. */
static int wait_until(struct top_job *j, uint64_t until_ms)
{
	int code = 0;

	while (code == 0 && !j->left && !signals_asked(&j->stop)) {
		struct pollfd fds[] = { { .fd = j->stop.fd, .events = POLLIN },
			                { .fd = STDOUT_FILENO },
			                { .fd = j->screen.keys ? STDIN_FILENO : -1, .events = POLLIN },
			                { .fd = j->screen.resized, .events = POLLIN } };
		uint64_t now_ms = clock_ms();
		struct signalfd_siginfo info;
		char key;

		if (now_ms >= until_ms)
			break;
		if (poll(fds, 4, (int)(until_ms - now_ms)) < 0 && errno != EINTR)
			break;
		if ((fds[1].revents & (POLLERR | POLLHUP)) != 0) { /* the reader of our output has gone */
			signal(SIGPIPE, SIG_DFL);
			raise(SIGPIPE);
			break;
		}
		if (fds[2].revents != 0)
			j->left = read(STDIN_FILENO, &key, 1) != 1 || key == 'q' || key == 'Q' || key == CTRL_C;
		if (fds[3].revents != 0 && read(j->screen.resized, &info, sizeof info) > 0 && j->top.answers > 0)
			code = show_top(j);
	}
	return code;
}

static int run_top(struct top_job *j, const char *home)
{
	uint64_t next_ms = clock_ms(), shown = 0;
	int code = 0;

	top_scrape(j->scraper, WAIT_MS, &j->top); /* rates need two scrapes */
	if (j->top.answers == 0)
		return home_say_away(home);
	if (!j->json && isatty(STDOUT_FILENO) && j->reports == 0)
		code = screen_open(&j->screen);
	while (code == 0 && !j->left && !signals_asked(&j->stop)) {
		next_ms += j->screen.on && shown == 0 && j->interval_ms > FIRST_MS ? FIRST_MS : j->interval_ms;
		if (next_ms < clock_ms())
			next_ms = clock_ms();
		code = wait_until(j, next_ms);
		if (code != 0 || j->left || signals_asked(&j->stop))
			break;
		top_fini(&j->top);
		top_scrape(j->scraper, WAIT_MS, &j->top);
		code = show_top(j);
		if (++shown == j->reports)
			break;
	}
	screen_close(&j->screen);
	return code == 0 && j->top.answers == 0 ? DDB_EXIT_UNAVAILABLE : code;
}

int top_run(int argc, char **argv)
{
	struct top_job j = { .interval_ms = 2000, .stop.fd = -1, .screen.resized = -1 };
	struct home_opts where = { 0 };
	const struct opt opts[] = {
		OPT_MS(0, "interval", "TIME", "time between updates (default: 2s)", &j.interval_ms, 100, 3600000),
		OPT_U64('n', "reports", "N", "exit after N updates, and leave them on the screen", &j.reports, 1,
		        1000000000),
		OPT_FLAG('j', "json", "print one JSON object per line", &j.json),
		HOME_OPTS(where),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb top",
		.example = "ddb top --interval 1s --reports 1",
		.opts = opts,
	};
	struct cluster cluster;
	char *home;
	int code;

	command_parse(&usage, argc, argv);
	code = home_region_open(&where, &home, &cluster);
	if (code == 0)
		code = signals_open(&j.stop, (const int[]){ SIGINT, SIGTERM, SIGHUP, 0 });
	if (code == 0) {
		j.scraper = top_scraper_open(home, &cluster);
		code = run_top(&j, home);
		top_fini(&j.top);
		top_scraper_close(j.scraper);
	}
	signals_close(&j.stop);
	cluster_fini(&cluster);
	free(home);
	signals_leave(&j.stop);
	return code;
}
