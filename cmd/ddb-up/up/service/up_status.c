/* The supervisor's line in `systemctl status`.  A child asks the router whether the cluster serves, as that blocks. */
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/version.h"
#include "client/client_http.h"
#include "os/notify.h"
#include "up/up.h"

#define TICK_MS 1000
#define ASK_EVERY_MS 5000
#define ANSWER_MS 3000
#define REFUSAL_BYTES_MAX 200

struct up_status {
	uv_timer_t timer;
	pid_t asker;                         /* not above 0: none runs */
	int pipe[2];                         /* the asker writes the refusal there */
	uint64_t ask_at;                     /* when the next one starts */
	char refusal[REFUSAL_BYTES_MAX + 1]; /* why the router is not ready; empty: it is */
	struct buf shown;
};

[[noreturn]] static void ask_router(const struct up *u, int fd)
{
	struct client_http *h = client_http_new(endpoint_local(u->at.host), mem_fmt("%d", u->at.port));
	struct httpmsg_header host = { BYTES_LIT("Host"), BYTES_LIT("localhost") };
	struct client_http_request r = { "GET", "/ready", &host, 1, BYTES_NONE, clock_ms() + ANSWER_MS };
	struct bytes refusal = BYTES_LIT("not ready: the router does not answer");
	struct client_http_answer a = { 0 };

	if (client_http_do(h, &r, &a) == CLIENT_HTTP_ANSWERED)
		refusal = a.status == 503 ? buf_view(&a.body) : BYTES_LIT("");
	_exit(write(fd, refusal.p, MIN(refusal.n, REFUSAL_BYTES_MAX)) < 0);
}

static void follow_router(const struct up *u, struct up_status *s)
{
	if (s->asker > 0 && waitpid(s->asker, NULL, WNOHANG) == s->asker) {
		ssize_t n = read(s->pipe[0], s->refusal, REFUSAL_BYTES_MAX);

		s->refusal[MAX(n, 0)] = '\0';
		s->refusal[strcspn(s->refusal, "\n")] = '\0';
		s->asker = 0;
	}
	if (s->asker > 0 || !u->ready || !u->router || clock_ms() < s->ask_at)
		return;
	s->ask_at = clock_ms() + ASK_EVERY_MS;
	s->asker = up_child_fork();
	if (s->asker == 0)
		ask_router(u, s->pipe[1]);
}

static void describe_run(const struct up *u, struct buf *line)
{
	char *at = endpoint_text(u->at.host, u->at.port);
	struct buf missing = { 0 };

	if (u->status->refusal[0] != '\0')
		buf_str(line, u->status->refusal);
	else if (!u->router)
		buf_str(line, "running without a router");
	else if (u->tls.listen != NULL)
		buf_fmt(line, "serving http://%s and https://%s", at, u->tls.listen);
	else
		buf_fmt(line, "serving http://%s", at);
	up_missing_list(u, &missing);
	if (missing.n > 0)
		buf_fmt(line, "; restarting %.*s", BYTES_ARG(missing));
	if (u->cluster.hosts_n > 1)
		buf_fmt(line, "; one of %zu hosts", u->cluster.hosts_n);
	buf_fmt(line, "; version %s", version_text);
	buf_fini(&missing);
	free(at);
}

void up_status_show(struct up *u)
{
	struct buf line = { 0 };

	if (u->status == NULL || u->stopping)
		return;
	follow_router(u, u->status);
	if (u->ready) {
		describe_run(u, &line);
	} else {
		buf_str(&line, "starting: waiting for ");
		up_run_list_awaited(u, &line);
	}
	if (!bytes_eq(buf_view(&line), buf_view(&u->status->shown)))
		notify_status(buf_view(&line));
	buf_fini(&u->status->shown);
	u->status->shown = line;
}

static void on_tick(uv_timer_t *t)
{
	up_status_show(t->data);
}

void up_status_begin(struct up *u)
{
	struct up_status s = { 0 };

	if (!notify_is_on() || pipe2(s.pipe, O_CLOEXEC | O_NONBLOCK) != 0)
		return;
	u->status = mem_copy(&s, sizeof s);
	uv_timer_init(&u->loop, &u->status->timer);
	u->status->timer.data = u;
	uv_timer_start(&u->status->timer, on_tick, 0, TICK_MS);
}

void up_status_interrupt(struct up *u)
{
	if (u->status == NULL || u->status->asker <= 0)
		return;
	kill(u->status->asker, SIGKILL);
	waitpid(u->status->asker, NULL, 0);
	u->status->asker = 0;
}

void up_status_end(struct up *u)
{
	if (u->status == NULL)
		return;
	up_status_interrupt(u);
	close(u->status->pipe[0]);
	close(u->status->pipe[1]);
	buf_fini(&u->status->shown);
	free(u->status);
	u->status = NULL;
}
