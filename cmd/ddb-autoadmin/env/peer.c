#include "env/peer.h"

#include <stdlib.h>
#include <uthash.h>

#include "base/mem.h"

struct peer {
	UT_hash_handle hh;
	uint32_t id;
	struct autoadmin *a;
	bool up;
	uint32_t incarnation;
	unsigned version;
	void (*changed)(void *arg, bool up);
	void *arg;
};

struct pending_call {
	UT_hash_handle hh;
	uint64_t id;
	void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body);
	void *arg;
};

struct peers {
	struct peer *by_id;         /* uthash */
	struct pending_call *calls; /* uthash by id, oldest first */
	uint32_t last_peer;
	uint64_t last_call;
	struct buf scratch;
};

void peer_open(struct autoadmin *a)
{
	a->peers = mem_new(sizeof *a->peers);
}

void peer_end_calls(struct autoadmin *a)
{
	for (struct peer *p = a->peers->by_id; p != NULL; p = p->hh.next)
		p->up = false;
	while (a->peers->calls != NULL)
		peer_answered(a, a->peers->calls->id, CORE_LOST, 0, BYTES_NONE);
}

static void free_peer(struct peer *p)
{
	HASH_DEL(p->a->peers->by_id, p);
	free(p);
}

void peer_close(struct autoadmin *a)
{
	struct peer *p, *next;

	HASH_ITER(hh, a->peers->by_id, p, next)
		free_peer(p);
	buf_fini(&a->peers->scratch);
	free(a->peers);
}

struct peer *peer_dial(struct autoadmin *a, enum core_peer_kind kind, char *const *addrs, size_t n,
                       void (*changed)(void *arg, bool up), void *arg)
{
	char **absolute = mem_new(n * sizeof *absolute);
	uint32_t id = ++a->peers->last_peer;
	struct peer *p = NULL;

	for (size_t i = 0; i < n; i++)
		absolute[i] = cluster_addr(a->options.home, addrs[i]);
	if (a->env.dial(a->env.ctx, id, kind, absolute, n)) {
		p = mem_new(sizeof *p);
		*p = (struct peer){ .id = id, .a = a, .changed = changed, .arg = arg };
		HASH_ADD(hh, a->peers->by_id, id, sizeof p->id, p);
	}
	MEM_FREE_ALL(absolute, n);
	return p;
}

void peer_hangup(struct peer *p)
{
	if (p == NULL)
		return;
	p->a->env.hangup(p->a->env.ctx, p->id);
	free_peer(p);
}

bool peer_is_up(const struct peer *p)
{
	return p != NULL && p->up;
}

uint32_t peer_incarnation(const struct peer *p)
{
	return peer_is_up(p) ? p->incarnation : 0;
}

unsigned peer_version(const struct peer *p)
{
	return peer_is_up(p) ? p->version : MSG_VERSION_MIN;
}

void peer_changed(struct autoadmin *a, uint32_t id, bool up, uint32_t incarnation, unsigned version)
{
	struct peer *p;

	HASH_FIND(hh, a->peers->by_id, &id, sizeof id, p);
	if (p == NULL || (!up && !p->up))
		return;
	p->up = up;
	p->incarnation = incarnation;
	p->version = version;
	if (p->changed != NULL)
		p->changed(p->arg, up);
}

bool peer_call(struct peer *p, unsigned type, struct bytes body, uint64_t timeout_ms,
               void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	struct pending_call *c;
	struct autoadmin *a = p->a;
	uint64_t id = ++a->peers->last_call;

	if (!p->up || a->stopping || !a->env.call(a->env.ctx, p->id, id, type, body, a->now + timeout_ms))
		return false;
	c = mem_new(sizeof *c);
	*c = (struct pending_call){ .id = id, .done = done, .arg = arg };
	HASH_ADD(hh, a->peers->calls, id, sizeof c->id, c);
	return true;
}

struct buf *peer_scratch(struct peer *p)
{
	buf_clear(&p->a->peers->scratch);
	return &p->a->peers->scratch;
}

bool peer_call_scratch(struct peer *p, unsigned type, uint64_t timeout_ms,
                       void (*done)(void *arg, enum core_outcome outcome, unsigned type, struct bytes body), void *arg)
{
	return peer_call(p, type, buf_view(&p->a->peers->scratch), timeout_ms, done, arg);
}

void peer_answered(struct autoadmin *a, uint64_t id, enum core_outcome outcome, unsigned type, struct bytes body)
{
	struct pending_call *c;

	HASH_FIND(hh, a->peers->calls, &id, sizeof id, c);
	if (c == NULL)
		return;
	HASH_DEL(a->peers->calls, c);
	c->done(c->arg, outcome, type, body);
	free(c);
}
