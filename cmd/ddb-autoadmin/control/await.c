#include "control/await.h"

#include <stdlib.h>
#include <sys/queue.h>

#include "control/push.h"
#include "data/attr.h"
#include "env/reply.h"

struct await {
	TAILQ_ENTRY(await) all;
	uint64_t conn, rid, until_ms;
	struct bytes answer; /* owned, as is name */
	uint64_t table;      /* id */
	struct bytes name;   /* n = 0: the table is deleted */
	bool dropped;        /* its groups are, too */
	uint64_t pushed;     /* number of the push that told memds of the deletion */
};

void await_init(struct autoadmin *a)
{
	TAILQ_INIT(&a->awaits->waiting);
}

static void add_waiter(struct autoadmin *a, const struct await *like)
{
	struct await *w;

	if (like->conn == 0)
		return; /* autoadmin's own change: there is no client */
	w = mem_copy(like, sizeof *like);
	w->answer = bytes_copy(like->answer);
	w->name = bytes_copy(like->name);
	w->until_ms = a->now + a->options.await_ms;
	TAILQ_INSERT_TAIL(&a->awaits->waiting, w, all);
}

void await_table(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes answer, const struct autoadmin_table *t)
{
	add_waiter(a,
	           &(struct await){ .conn = conn, .rid = rid, .answer = answer, .table = t->t.id, .name = t->t.name });
}

void await_drop(struct autoadmin *a, uint64_t conn, uint64_t rid, struct bytes answer, const struct autoadmin_drop *d)
{
	add_waiter(a,
	           &(struct await){
			   .conn = conn, .rid = rid, .answer = answer, .table = d->table, .pushed = a->push->count });
}

static void answer_waiter(struct autoadmin *a, struct await *w)
{
	TAILQ_REMOVE(&a->awaits->waiting, w, all);
	reply_ok(a, w->conn, w->rid, w->answer);
	free((void *)w->answer.p);
	free((void *)w->name.p);
	free(w);
}

static bool may_answer(struct autoadmin *a, const struct await *w)
{
	const struct autoadmin_table *t;

	if (w->name.n == 0)
		return w->dropped && push_heard(a, w->pushed);
	t = state_table(a, w->name);
	return t == NULL || t->t.id != w->table ||
	       (t->serving && !state_indexes_changing(t) && (t->told || t->indexes.version == 0) &&
	        !attr_has(t->t.definition, TABLE_STREAM_ENABLING) && push_heard(a, t->pushed));
}

void await_flush(struct autoadmin *a)
{
	uint64_t now = a->now;
	struct await *w, *next;

	for (w = TAILQ_FIRST(&a->awaits->waiting); w != NULL; w = next) {
		next = TAILQ_NEXT(w, all);
		if (now >= w->until_ms || may_answer(a, w))
			answer_waiter(a, w);
	}
}

void await_dropped(struct autoadmin *a, uint64_t table)
{
	struct await *w;

	TAILQ_FOREACH(w, &a->awaits->waiting, all)
		w->dropped |= w->name.n == 0 && w->table == table;
}

void await_end(struct autoadmin *a)
{
	while (!TAILQ_EMPTY(&a->awaits->waiting))
		answer_waiter(a, TAILQ_FIRST(&a->awaits->waiting));
}
