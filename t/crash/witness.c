#include "witness.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"

void witness_hear(struct witness *w, struct bytes marks, size_t moment)
{
	struct msg_marks m;

	assert(msg_get_marks(marks, &m, MSG_VERSION));
	if (m.own.n > 0)
		MEM_PUSH(w->v, w->n, (struct witness_mark){ moment, bytes_copy(m.own) });
}

static struct bytes last_mark(const struct witness *w, size_t moment)
{
	size_t n = w->n;

	while (n > 0 && w->v[n - 1].moment > moment)
		n--;
	return n > 0 ? w->v[n - 1].mark : BYTES_NONE;
}

bool witness_check(struct witness *w, struct rig *h, size_t moment)
{
	struct msg_marks m = { .from = RIG_PEER, .to = replica_self(h->node), .yours = last_mark(w, moment) };
	struct buf b = { 0 };

	msg_put_marks(&b, &m, MSG_VERSION);
	node_message(h->node, MSG_marks, buf_view(&b), h->now);
	buf_fini(&b);
	w->shown += m.yours.n > 0;
	if (standing_of(h->node) != MSG_STANDING_SOUND)
		printf("# the node lacks a mark that it has told, and takes itself for an older copy\n");
	return standing_of(h->node) == MSG_STANDING_SOUND;
}

void witness_adopt(struct witness *w, size_t moment)
{
	struct bytes last = bytes_copy(last_mark(w, moment));

	witness_fini(w);
	MEM_PUSH(w->v, w->n, (struct witness_mark){ 0, last });
}

void witness_fini(struct witness *w)
{
	while (w->n > 0)
		free((void *)w->v[--w->n].mark.p);
	free(w->v);
	w->v = NULL;
}
