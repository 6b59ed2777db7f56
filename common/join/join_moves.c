#include "join/join_moves.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "base/text.h"

static void free_move(struct join_move *x)
{
	free(x->name);
	free(x->from);
	free(x->to);
}

void join_moves_fini(struct join_moves *m)
{
	for (size_t i = 0; i < m->n; i++)
		free_move(&m->v[i]);
	free(m->v);
	*m = (struct join_moves){ 0 };
}

const struct join_move *join_moves_find(const struct join_moves *m, struct bytes name)
{
	for (size_t i = 0; i < m->n; i++)
		if (bytes_is(name, m->v[i].name))
			return &m->v[i];
	return NULL;
}

void join_moves_set(struct join_moves *m, struct bytes name, struct bytes from, struct bytes to)
{
	const struct join_move *old = join_moves_find(m, name);
	struct join_move x = { mem_copy(name.p, name.n), mem_copy(from.p, from.n), mem_copy(to.p, to.n) };

	if (old == NULL) {
		MEM_PUSH(m->v, m->n, x);
		return;
	}
	free_move(&m->v[old - m->v]);
	m->v[old - m->v] = x;
}

static bool parse_line(struct bytes line, struct join_moves *m)
{
	struct bytes name = text_take_until(&line, ' '), from = text_take_until(&line, ' ');
	struct endpoint host;

	if (name.n == 0 || memchr(name.p, '\0', name.n) != NULL || !join_list_host_of(from, &host) ||
	    !join_list_host_of(line, &host) || m->n == CLUSTER_HOSTS_MAX || join_moves_find(m, name) != NULL)
		return false;
	join_moves_set(m, name, from, line);
	return cluster_is_name(m->v[m->n - 1].name);
}

bool join_moves_parse(struct bytes text, struct join_moves *m)
{
	while (text.n > 0) {
		struct bytes line = text_trim(text_line(&text));

		if (line.n > 0 && !parse_line(line, m)) {
			join_moves_fini(m);
			return false;
		}
	}
	return true;
}

void join_moves_print(const struct join_moves *m, struct buf *out)
{
	for (size_t i = 0; i < m->n; i++)
		buf_fmt(out, "%s %s %s\n", m->v[i].name, m->v[i].from, m->v[i].to);
}

void join_moves_apply(struct join_moves *m, struct bytes hosts, const uint8_t own[CLUSTER_KEY_BYTES], struct buf *out)
{
	struct join_moves kept = { 0 };
	struct bytes part;
	struct msg_host h;

	while (msg_list_next(&hosts, &part) && msg_get_host(part, &h, MSG_VERSION)) {
		const struct join_move *x = join_moves_find(m, h.name);

		if (x != NULL && (bytes_eq(h.key, (struct bytes){ own, CLUSTER_KEY_BYTES }) ||
		                  (bytes_is(h.addr, x->from) && !bytes_is(h.addr, x->to)))) {
			join_moves_set(&kept, h.name, bytes_str(x->from), bytes_str(x->to));
			h.addr = bytes_str(x->to);
		}
		MSG_LIST_PUT(out, host, &h, MSG_VERSION);
	}
	join_moves_fini(m);
	*m = kept;
}
