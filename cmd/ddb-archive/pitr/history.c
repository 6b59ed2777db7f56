#include "pitr/history.h"

#include <stdlib.h>

#include "base/exit.h"
#include "base/mem.h"
#include "format/gap.h"
#include "format/intent.h"
#include "format/predecessor.h"
#include "format/retention.h"
#include "pitr/pitr.h"

struct periods {
	struct history_period *v; /* newest first */
	size_t n;
	uint64_t before; /* no further period ends later */
};

/* A period that reaches into a newer one is cut: the newer cluster's history counts. */
static void add_period(struct periods *l, uint64_t from, uint64_t to)
{
	if (from >= l->before || from > to)
		return;
	MEM_PUSH(l->v, l->n, (struct history_period){ from, to < l->before ? to : l->before });
	l->before = from;
}

/* Until a snapshot has moved the floor, the period before the last gap is the window itself. */
static int add_gaps(struct archive *a, uint64_t table, uint64_t floor, struct periods *l)
{
	struct gap *v;
	size_t n;
	int code = gap_list(a, table, &v, &n);

	for (size_t i = n; i > 0 && code == 0; i--)
		if (v[i - 1].floor != v[i - 1].from && v[i - 1].from < floor)
			add_period(l, v[i - 1].floor, v[i - 1].from);
	free(v);
	return code;
}

/* Of an expired table prune keeps the floor, but only the objects of its backups. */
static int is_expired(struct archive *a, uint64_t table, bool *expired)
{
	char *dir = archive_table(a, table), *prefix = mem_fmt("%s/pruned/", dir), *last = NULL;
	enum repo_result r = repo_last(a->repo, prefix, &last);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);
	struct retention keep = { .n = 0 };
	uint64_t time;

	*expired = last != NULL && archive_number(last, &time) && retention_load(a, table, time, &keep) == 0;
	for (size_t i = 0; i < keep.n; i++)
		*expired &= keep.v[i].next != 0 || keep.v[i].from == UINT64_MAX;
	retention_fini(&keep);
	free(last);
	free(prefix);
	free(dir);
	return code;
}

/* All periods of a table, of which the archive may have nothing. */
static int add_table(struct archive *a, uint64_t table, struct periods *l)
{
	uint64_t floor = 0;
	bool expired = false;
	struct pitr p;
	int code = pitr_table(a, table, &p);

	if (code == 0)
		code = is_expired(a, table, &expired);
	if (code == 0 && !expired)
		code = pitr_earliest(a, &p, &floor);
	if (code == 0 && !expired)
		code = intent_limit(a, table, &p.restorable_time);
	if (code == 0 && !expired) {
		add_period(l, floor, p.restorable_time);
		code = add_gaps(a, table, floor, l);
	}
	pitr_fini(&p);
	return code == DDB_EXIT_NEGATIVE || code == DDB_EXIT_WINDOW ? 0 : code;
}

/* A link without common times says nothing about the folders before it. */
static int add_inherited(struct archive *a, struct archive *of, uint64_t table, struct periods *l)
{
	uint64_t end = l->before;
	int code = predecessor_limit(a, of->id, &end);

	if (code != 0 || end == 0)
		return code;
	l->before = end;
	return add_table(of, table, l);
}

int history_before(struct archive *a, uint64_t table, uint64_t floor, struct history_period **out, size_t *n)
{
	struct periods l = { .before = floor };
	struct archive of = *a;
	bool found = true;
	int code = add_gaps(a, table, floor, &l);

	for (unsigned i = 0; i < PREDECESSOR_DEPTH_MAX && code == 0 && found; i++) {
		code = predecessor_step_back(&of, &table, &found);
		if (found)
			code = add_inherited(a, &of, table, &l);
	}
	*out = mem_new((l.n + 1) * sizeof **out);
	*n = l.n;
	for (size_t i = 0; i < l.n; i++)
		(*out)[i] = l.v[l.n - 1 - i];
	free(l.v);
	return code;
}

int history_find(struct archive *a, uint64_t *table, uint64_t time)
{
	struct archive of = *a;
	uint64_t id = *table;
	bool found = true;
	int code = 0;

	for (unsigned i = 0; i < PREDECESSOR_DEPTH_MAX && code == 0 && found; i++) {
		struct periods l = { .before = UINT64_MAX };

		code = add_table(&of, id, &l);
		free(l.v);
		if (code == 0 && l.n > 0) {
			*a = of;
			*table = id;
		}
		if (code != 0 || (l.n > 0 && time >= l.before))
			break;
		code = predecessor_step_back(&of, &id, &found);
	}
	return code;
}
