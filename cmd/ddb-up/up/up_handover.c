/* The supervisor's side of a hand-over: it gives to the next program, and takes from the last.  See handover/DESIGN. */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "handover/handover_exec.h"
#include "home/supervisor.h"
#include "up/up_regions.h"

#define TICK_MS 1
#define TICKS 2 /* the loop polls between two of them, and so handles the signals that it has caught */

struct up_handover {
	int listener, level;
	uv_poll_t poll;
	uv_timer_t timer;
	unsigned ticks; /* left until the request is carried out; 0: none waits */
	struct handover_request request;
};

/*
 * --format-level is left out.  It exists for rollbacks, and an earlier version would reject an option that it does not
 * know.  `ddb local` also accepts it with one dash.
 */
void up_handover_remember(struct up *u, int argc, char **argv)
{
	u->words = mem_new(((size_t)argc + 1) * sizeof *u->words);
	for (int i = 0, n = 0; i < argc; i++) {
		const char *option = argv[i] + (strncmp(argv[i], "--", 2) == 0);

		if (strcmp(option, "-format-level") == 0)
			i++;
		else if (!bytes_starts(bytes_str(option), BYTES_LIT("-format-level=")))
			u->words[n++] = argv[i];
	}
	u->cwd = getcwd(NULL, 0);
}

void up_handover_forget(struct up *u)
{
	free(u->words);
	free(u->cwd);
}

/* Signals stay blocked and pending through exec, until the next program has its handlers. */
static void mask_signals(int how)
{
	static const int numbers[] = { SIGCHLD, SIGTERM, SIGINT, SIGHUP };
	sigset_t set;

	sigemptyset(&set);
	for (size_t i = 0; i < ARRAY_LEN(numbers); i++)
		sigaddset(&set, numbers[i]);
	sigprocmask(how, &set, NULL);
}

/* --- giving */

void up_handover_describe(const struct up *u, enum handover_role role, struct handover *h)
{
	handover_init(h);
	h->role = role;
	h->home = mem_str(u->home);
	h->cwd = mem_str(u->cwd != NULL ? u->cwd : "/");
	h->host = mem_str(u->at.host);
	h->port = u->at.port;
	h->routers = (int)u->routers;
	h->detach = u->detach;
	h->hosts = u->hosts;
	h->router = u->router;
	h->tls = u->tls.listen != NULL;
	h->fd[HANDOVER_LOCK] = u->lock;
	h->fd[HANDOVER_RESERVED] = u->reserved;
	if (u->in_memory && role != HANDOVER_REGION) {
		h->fd[HANDOVER_MEMORY_LOCK] = u->memory_lock;
		h->janitor = u->janitor;
	}
}

static void describe_all(const struct up *u, struct handover *h)
{
	up_handover_describe(u, u->role == UP_REGION ? HANDOVER_REGION : HANDOVER_ALONE, h);
	h->fd[HANDOVER_RUN_LOCK] = u->run_lock;
	h->fd[HANDOVER_LIFE_READ] = u->life[0];
	h->fd[HANDOVER_LIFE_WRITE] = u->life[1];
	h->fd[HANDOVER_LEVEL] = u->handover->level;
	h->fd[HANDOVER_LISTENER] = u->handover->listener;
	h->fd[HANDOVER_ASKER] = u->handover->request.fd;
	for (const struct up_child *c = u->children; c < u->children + u->children_n; c++) {
		struct handover_child its = { .pid = c->pid, .ready = c->ready, .removed = c->removed };

		if (c->pid <= 0)
			continue;
		its.name = mem_str(c->name);
		its.dir = mem_str(c->dir != NULL ? c->dir : "");
		its.ready_fd = c->ready_fd;
		its.ours = its.theirs = -1;
		if (c->number > 0)
			up_accept_describe_channel(u->accept, c, &its);
		MEM_PUSH(h->children, h->children_n, its);
	}
	if (u->routers > 1)
		up_accept_describe(u->accept, h);
}

static bool is_settled(const struct up *u, struct buf *why)
{
	bool settled = u->ready && !u->stopping && u->probe <= 0 && u->disks.teller <= 0 && up_routers_are_settled(u);

	if (!settled)
		buf_str(why, u->stopping ? "it is stopping"
		             : u->ready  ? "it is busy"
		                         : "it has not finished its start");
	return settled;
}

static void on_request(uv_poll_t *p, int status, int events);

static void on_tick(uv_timer_t *t)
{
	struct up *u = t->data;
	struct up_handover *s = u->handover;
	enum handover_answer a = HANDOVER_AGAIN;
	struct buf why = { 0 };
	struct handover h;

	if (--s->ticks > 0)
		return;
	uv_timer_stop(t);
	if (is_settled(u, &why)) {
		log_info("the supervisor is switching to the program in %s", s->request.dir);
		up_scrub_interrupt(u);
		up_size_interrupt(u);
		up_seeder_interrupt(u);
		up_status_interrupt(u);
		describe_all(u, &h);
		fflush(NULL);
		handover_exec(&h, s->request.dir, u->words, &why);
		handover_fini(&h);
		a = HANDOVER_REFUSED;
	}
	mask_signals(SIG_UNBLOCK);
	handover_socket_answer(s->request.fd, a, buf_view(&why));
	buf_fini(&why);
	uv_poll_start(&s->poll, UV_READABLE, on_request);
}

static void on_request(uv_poll_t *p, int status, int events)
{
	struct up *u = p->data;
	struct up_handover *s = u->handover;
	enum handover_answer a = HANDOVER_AGAIN;
	struct buf why = { 0 };
	struct handover h;

	(void)status, (void)events;
	if (!handover_socket_accept(s->listener, &s->request))
		return;
	if (s->request.trial || is_settled(u, &why)) {
		describe_all(u, &h);
		a = handover_exec_try(&h, s->request.dir, u->words, &why);
		handover_fini(&h);
	}
	if (a == HANDOVER_DONE && !s->request.trial) {
		mask_signals(SIG_BLOCK);
		uv_poll_stop(p);
		s->ticks = TICKS;
		uv_update_time(&u->loop);
		uv_timer_start(&s->timer, on_tick, TICK_MS, TICK_MS);
	} else {
		handover_socket_answer(s->request.fd, a, buf_view(&why));
	}
	buf_fini(&why);
}

/* --- taking */

static bool can_read(const char *home, struct cluster *c)
{
	int rc = cluster_load(home, c);

	if (rc > 0)
		log_err("%s/cluster is missing", home);
	return rc == 0;
}

static bool fits(struct up *u, const struct handover *h)
{
	bool ok = strlen(h->host) < sizeof u->at.host && h->routers >= 1 && h->routers <= PORT_SHARE_ROUTERS_MAX &&
	          h->regions_n <= UP_REGIONS_MAX;

	for (size_t i = 0; i < h->regions_n; i++)
		ok = ok && strlen(h->regions[i].host) < sizeof u->at.host;
	if (!ok)
		log_err("the supervisor has more routers or regions than this version allows");
	for (size_t i = 0; ok && i < h->regions_n; i++) {
		ok = can_read(h->regions[i].home, &u->cluster);
		cluster_fini(&u->cluster);
	}
	return ok && can_read(h->home, &u->cluster);
}

/* What the first start has settled wins over the flags. */
static void take_state(struct up *u, const struct handover *h)
{
	u->home = mem_str(h->home);
	strcpy(u->at.host, h->host);
	u->at.port = h->port;
	u->routers = (uint64_t)h->routers;
	u->detach = h->detach;
	u->hosts = h->hosts;
	u->router = h->router;
	if (!h->tls)
		u->tls.listen = NULL;
	u->ready = true;
	u->lock = h->fd[HANDOVER_LOCK];
	u->run_lock = h->fd[HANDOVER_RUN_LOCK];
	u->reserved = h->fd[HANDOVER_RESERVED];
	u->life[0] = h->fd[HANDOVER_LIFE_READ];
	u->life[1] = h->fd[HANDOVER_LIFE_WRITE];
	u->memory_lock = h->fd[HANDOVER_MEMORY_LOCK];
	u->janitor = h->janitor;
	if (h->role != HANDOVER_ALL_REGIONS && !up_seed_is_for_each_key(u))
		u->seed = NULL;
	if (h->role == HANDOVER_REGION)
		u->role = UP_REGION;
}

int up_handover_take(struct up *u)
{
	struct handover h;
	bool trial, ok;

	if (!handover_exec_is_due())
		return -1;
	log_open("ddb");
	ok = handover_exec_take(&h, &trial) && fits(u, &h);
	if (!ok || trial) {
		handover_fini(&h);
		cluster_fini(&u->cluster);
		return ok ? DDB_EXIT_DONE : DDB_EXIT_USAGE;
	}
	take_state(u, &h);
	if (u->role == UP_REGION && u->cluster.region != NULL)
		log_open(mem_fmt("ddb-%s", u->cluster.region));
	if (u->in_memory)
		file_stop_syncing();
	if (u->detach && chdir("/") != 0)
		log_warn("/: %m");
	u->taken = mem_copy(&h, sizeof h);
	return -1;
}

static struct up_child *find_child(struct up *u, const struct handover_child *its)
{
	for (struct up_child *c = u->children; !its->removed && c < u->children + u->children_n; c++)
		if (c->pid == 0 && strcmp(c->name, its->name) == 0)
			return c;
	return NULL;
}

/* Under another name, so that nothing starts it again without its options. */
static struct up_child *add_leaver(struct up *u, const struct handover_child *its)
{
	char *name = mem_fmt("the former %s", its->name);
	struct up_child *c = u->children_n < UP_CHILDREN_MAX ? up_child_add(u, UP_NODE, name, "ddb") : NULL;

	free(name);
	if (!its->removed)
		kill(its->pid, SIGTERM);
	if (c != NULL)
		c->removed = true;
	return c;
}

static void adopt_children(struct up *u, const struct handover *h)
{
	for (size_t i = 0; i < h->children_n; i++) {
		const struct handover_child *its = &h->children[i];
		struct up_child *c = find_child(u, its);

		if (c == NULL && (c = add_leaver(u, its)) == NULL)
			continue;
		up_child_adopt(c, its);
		if (c->number > 0)
			up_accept_adopt_channel(u->accept, c, its);
	}
}

void up_handover_confirm(struct up *u)
{
	handover_socket_answer(u->taken->fd[HANDOVER_ASKER], HANDOVER_DONE, BYTES_NONE);
	log_info("the supervisor runs from %s now", u->bin);
	handover_fini(u->taken);
	free(u->taken);
	u->taken = NULL;
}

/* --- while the loop runs */

void up_handover_begin(struct up *u)
{
	struct up_handover *s = u->handover = mem_new(sizeof *s);
	const struct handover *h = u->taken;

	s->level = supervisor_tell_level(u->home, h != NULL ? h->fd[HANDOVER_LEVEL] : -1);
	s->listener = h != NULL ? h->fd[HANDOVER_LISTENER] : handover_socket_listen(u->home, false);
	uv_timer_init(&u->loop, &s->timer);
	s->timer.data = u;
	if (s->listener >= 0 && uv_poll_init(&u->loop, &s->poll, s->listener) == 0) {
		s->poll.data = u;
		uv_poll_start(&s->poll, UV_READABLE, on_request);
	}
	if (h == NULL)
		return;
	uv_timer_stop(&u->patience);
	adopt_children(u, h);
	up_handover_confirm(u);
	raise(SIGCHLD); /* a child may have ended meanwhile */
	mask_signals(SIG_UNBLOCK);
}

void up_handover_end(struct up *u)
{
	struct up_handover *s = u->handover;

	if (s->ticks > 0)
		handover_socket_answer(s->request.fd, HANDOVER_REFUSED, BYTES_LIT("it has stopped"));
	handover_socket_close(s->listener, u->home, false);
	if (s->level >= 0)
		close(s->level);
	free(s);
	u->handover = NULL;
}
