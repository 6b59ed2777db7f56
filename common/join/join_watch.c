#include "join/join_watch.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "base/wait.h"
#include "home/home.h"
#include "home/home_rescue.h"
#include "join/join_file.h"
#include "os/compat.h"

#define ANSWER_MS 2000
#define QUESTION_S 10       /* a child ends after this time, also if the lookup of a name hangs */
#define UNKNOWN_MS 500      /* between questions to a host that does not answer: it may be the survivor of a rescue */
#define UNKNOWN_MS_MAX 2000 /* that time doubles up to this, which bounds how long a shut-out host serves */
#define LISTED_MS 2500      /* between questions to those that list this host, all taken together */

enum join_watch_answer { JOIN_WATCH_LISTED, JOIN_WATCH_UNKNOWN, JOIN_WATCH_REMOVED, JOIN_WATCH_RESCUED };

struct join_watch_host {
	uint8_t key[CLUSTER_KEY_BYTES];
	pid_t pid; /* of the question; 0: there is none */
	uint64_t next_ms;
	uint64_t unanswered; /* questions since it last listed this host */
};

/* --- one question */

/* A list that lacks this host counts only if it is later than ours: else it is from before we joined. */
static enum join_watch_answer judge(const char *home, const struct msg_hosts_told *m, struct buf *list)
{
	struct msg_host_list ours;
	struct buf raw;
	uint64_t ahead;

	join_file_read(home, &raw, &ours);
	buf_fini(&raw);
	ahead = m->version > ours.version ? m->version - ours.version : 0;
	if (m->list.n > 0 && ahead > 0)
		buf_bytes(list, m->list);
	if (m->list.n > 0)
		return JOIN_WATCH_LISTED;
	if (ahead == 0 || ours.version == 0)
		return JOIN_WATCH_UNKNOWN;
	/* The survivor may have lagged before its leap. */
	return ahead > HOME_RESCUE_VERSION_LEAP / 2 ? JOIN_WATCH_RESCUED : JOIN_WATCH_REMOVED;
}

/* Its list of hosts is appended to *list if it has this host, and is later than ours. */
static enum join_watch_answer ask_host(const char *home, struct tls_ctx *tls, const struct cluster *c,
                                       const struct cluster_host *other, struct buf *list)
{
	const struct cluster_node *node = cluster_node(c, other->name);
	enum join_watch_answer answer = JOIN_WATCH_UNKNOWN;
	struct msg_hosts_told m;
	struct endpoint at;
	struct join_link l;
	struct bytes body;
	unsigned type;

	if (node == NULL || !join_list_host_of(bytes_str(node->addr), &at))
		return answer;
	if (join_link_dial_within(&l, tls, &at, ANSWER_MS) && cluster_host_with(c, l.peer) == other &&
	    join_link_send(&l, MSG_hosts_ask, BYTES_NONE, ANSWER_MS) &&
	    join_link_receive(&l, JOIN_LINK_ANSWER_BYTES_MAX, ANSWER_MS, &type, &body) && type == MSG_hosts_told &&
	    msg_get_hosts_told(body, &m, MSG_VERSION))
		answer = judge(home, &m, list);
	join_link_close(&l);
	return answer;
}

/* --- all hosts */

/* The answer is the exit code, above those with which a process may fail. */
#define EXIT_BASE 64

static pid_t begin_question(const struct join_watch *w, const char *home, const struct cluster *c,
                            const struct cluster_host *other)
{
	pid_t pid = fork();
	struct buf list = { 0 };
	enum join_watch_answer answer;
	struct tls_ctx *tls;

	if (pid != 0)
		return pid > 0 ? pid : 0;
	log_mute(true);
	compat_close_from(STDERR_FILENO + 1); /* the child may outlive its parent, and must not keep its locks */
	alarm(QUESTION_S);
	tls = join_link_ctx(home);
	answer = tls != NULL ? ask_host(home, tls, c, other, &list) : JOIN_WATCH_UNKNOWN;
	if (list.n > 0 && w->own != NULL)
		join_file_update(home, w->own, buf_view(&list));
	log_queue_exit(EXIT_BASE + (int)answer);
}

/* Returns the number of questions that are still open. */
static size_t take_answers(struct join_watch *w, const char *home)
{
	size_t open = 0;

	for (struct join_watch_host *h = w->v; h < w->v + w->n; h++) {
		int status = 0, answer;

		if (h->pid == 0)
			continue;
		if (waitpid(h->pid, &status, WNOHANG) == 0) {
			open++;
			continue;
		}
		h->pid = 0;
		answer = WIFEXITED(status) ? WEXITSTATUS(status) - EXIT_BASE : -1;
		if (answer == JOIN_WATCH_LISTED) {
			h->next_ms = w->last_turn_ms = MAX(w->last_turn_ms, clock_ms()) + LISTED_MS;
			h->unanswered = 0;
		} else if (answer == JOIN_WATCH_REMOVED) {
			join_file_mark_removed(home);
		} else if (answer == JOIN_WATCH_RESCUED) {
			join_file_mark_shut_out(home);
		}
	}
	return open;
}

static struct join_watch_host *find_host(struct join_watch *w, const uint8_t key[CLUSTER_KEY_BYTES])
{
	for (size_t i = 0; i < w->n; i++)
		if (memcmp(w->v[i].key, key, CLUSTER_KEY_BYTES) == 0)
			return &w->v[i];
	MEM_PUSH(w->v, w->n, (struct join_watch_host){ .pid = 0 });
	memcpy(w->v[w->n - 1].key, key, CLUSTER_KEY_BYTES);
	return &w->v[w->n - 1];
}

void join_watch_put_off(struct join_watch *w, const uint8_t key[CLUSTER_KEY_BYTES])
{
	struct join_watch_host *h = find_host(w, key);

	h->next_ms = MAX(h->next_ms, clock_ms() + UNKNOWN_MS_MAX);
}

void join_watch_step(struct join_watch *w, const char *home, const struct cluster *c, const struct cluster_host *self)
{
	take_answers(w, home);
	for (const struct cluster_host *other = c->hosts; other < c->hosts + c->hosts_n; other++) {
		struct join_watch_host *h = find_host(w, other->key);

		if (other == self || h->pid != 0 || clock_ms() < h->next_ms)
			continue;
		h->pid = begin_question(w, home, c, other);
		h->next_ms = clock_ms() + wait_backoff(UNKNOWN_MS, UNKNOWN_MS_MAX, h->unanswered++);
	}
}

void join_watch_fini(struct join_watch *w)
{
	for (size_t i = 0; i < w->n; i++)
		if (w->v[i].pid != 0 && kill(w->v[i].pid, SIGKILL) == 0)
			waitpid(w->v[i].pid, NULL, 0);
	free(w->v);
	*w = (struct join_watch){ 0 };
}

void join_watch_once(const char *home, const struct cluster *c, const struct cluster_host *self, uint64_t limit_ms)
{
	struct join_watch w = { 0 };
	struct wait wait;

	join_watch_step(&w, home, c, self);
	wait = wait_begin(limit_ms, WAIT_PACE(2, 10));
	while (take_answers(&w, home) > 0 && !home_has(home, JOIN_FILE_REMOVED) && wait_more(&wait))
		;
	join_watch_fini(&w);
}
