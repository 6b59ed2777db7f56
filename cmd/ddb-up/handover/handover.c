#include "handover/handover.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define MAGIC BYTES_LIT("ddbH")

/* One walk through the record both writes and reads it, so the two cannot differ. */
struct walk {
	struct buf *out; /* NULL: it reads */
	struct cur in;
};

static void number(struct walk *w, int *v)
{
	uint64_t read;

	if (w->out != NULL) {
		buf_varint(w->out, (uint64_t)((int64_t)*v + 1));
		return;
	}
	read = cur_varint(&w->in);
	w->in.bad |= read > INT_MAX;
	*v = w->in.bad ? -1 : (int)read - 1;
}

static void text(struct walk *w, char **v)
{
	struct bytes read;

	if (w->out != NULL) {
		buf_lenbytes(w->out, bytes_str(*v));
		return;
	}
	read = cur_lenbytes(&w->in);
	w->in.bad |= read.n > 0 && memchr(read.p, '\0', read.n) != NULL;
	*v = read.n > 0 ? mem_copy(read.p, read.n) : mem_str("");
}

/* Returns the list, which is new if the walk reads. */
static void *list(struct walk *w, void *v, size_t *n, size_t size)
{
	int count = (int)*n;

	number(w, &count);
	if (w->out != NULL)
		return v;
	w->in.bad |= count < 0 || count > HANDOVER_LIST_MAX || (size_t)count > cur_rest(&w->in).n;
	*n = w->in.bad ? 0 : (size_t)count;
	return mem_new((*n + 1) * size);
}

static void numbers(struct walk *w, int *const *v)
{
	for (; *v != NULL; v++)
		number(w, *v);
}

#define NUMBERS(w, ...) numbers(w, (int *const[]){ __VA_ARGS__, NULL })

static void walk(struct walk *w, struct handover *h)
{
	text(w, &h->home), text(w, &h->cwd), text(w, &h->host);
	NUMBERS(w, &h->role, &h->port, &h->routers, &h->janitor, &h->detach, &h->hosts, &h->router, &h->tls);
	for (size_t i = 0; i < HANDOVER_FDS; i++)
		number(w, &h->fd[i]);
	h->children = list(w, h->children, &h->children_n, sizeof *h->children);
	for (size_t i = 0; i < h->children_n; i++) {
		struct handover_child *c = &h->children[i];

		text(w, &c->name), text(w, &c->dir);
		NUMBERS(w, &c->pid, &c->ready, &c->removed, &c->ready_fd, &c->ours, &c->theirs, &c->sent_low,
		        &c->sent_high);
	}
	h->sockets = list(w, h->sockets, &h->sockets_n, sizeof *h->sockets);
	for (size_t i = 0; i < h->sockets_n; i++)
		NUMBERS(w, &h->sockets[i].fd, &h->sockets[i].port, &h->sockets[i].listens);
	h->regions = list(w, h->regions, &h->regions_n, sizeof *h->regions);
	for (size_t i = 0; i < h->regions_n; i++) {
		struct handover_region *r = &h->regions[i];

		text(w, &r->name), text(w, &r->home), text(w, &r->host);
		NUMBERS(w, &r->port, &r->reserved, &r->pid);
	}
}

void handover_init(struct handover *h)
{
	*h = (struct handover){ 0 };
	for (size_t i = 0; i < HANDOVER_FDS; i++)
		h->fd[i] = -1;
}

void handover_fini(struct handover *h)
{
	for (size_t i = 0; i < h->children_n; i++) {
		free(h->children[i].name);
		free(h->children[i].dir);
	}
	for (size_t i = 0; i < h->regions_n; i++) {
		free(h->regions[i].name);
		free(h->regions[i].home);
		free(h->regions[i].host);
	}
	free(h->children);
	free(h->sockets);
	free(h->regions);
	free(h->home);
	free(h->cwd);
	free(h->host);
	handover_init(h);
}

void handover_put(const struct handover *h, struct buf *out)
{
	struct walk w = { .out = out };
	struct handover shallow = *h;

	buf_bytes(out, MAGIC);
	number(&w, &(int){ HANDOVER_FORMAT });
	walk(&w, &shallow);
}

bool handover_get(struct bytes in, struct handover *h)
{
	struct walk w = { .in = cur_of(in) };
	int format = 0;

	handover_init(h);
	if (bytes_eq(cur_bytes(&w.in, MAGIC.n), MAGIC))
		number(&w, &format);
	if (format != HANDOVER_FORMAT)
		return false;
	walk(&w, h);
	return cur_done(&w.in) && h->role >= 0 && h->role < HANDOVER_ROLES && h->home[0] == '/';
}

void handover_each_fd(const struct handover *h, void (*visit)(int fd))
{
	for (size_t i = 0; i < HANDOVER_FDS; i++)
		visit(h->fd[i]);
	for (size_t i = 0; i < h->children_n; i++)
		visit(h->children[i].ready_fd), visit(h->children[i].ours), visit(h->children[i].theirs);
	for (size_t i = 0; i < h->sockets_n; i++)
		visit(h->sockets[i].fd);
	for (size_t i = 0; i < h->regions_n; i++)
		visit(h->regions[i].reserved);
}
