#include "prune/purge.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "format/intent.h"
#include "format/retention.h"

struct purge {
	struct archive *a;
	struct erase *erase;
	bool (*is_outdated)(const struct purge *p, const char *name); /* name: without the prefix */
	const struct inventory *i;                                    /* of the table */
	struct retention keep;
	uint64_t newest; /* of CLUSTER/reach */
	size_t skip;     /* length of the prefix */
	int code;
};

static bool is_superseded(const struct inventory_group *g, const struct segment *s)
{
	size_t k = g != NULL ? inventory_segment_at(g, segment_known_last(s)) : 0;

	return g != NULL && k < g->segments && segment_is_within(s, &g->segment[k]);
}

static bool is_pruned(const struct purge *p, const char *name)
{
	const struct {
		const char *dir;
		uint64_t newest;
	} times[] = { { "floor/", p->i->floor }, { "pruned/", p->i->pruned }, { "reach/", p->i->own_restorable_time } };
	struct segment s = { .last = 0 };
	uint64_t group, number;
	int used = 0;

	for (size_t k = 0; k < ARRAY_LEN(times); k++)
		if (bytes_starts(bytes_str(name), bytes_str(times[k].dir)))
			return archive_number(name, &number) && number < times[k].newest;
	if (sscanf(name, "g/%16" SCNx64 "/%n", &group, &used) != 1)
		return false;
	if (segment_parse(name + used, 0, &s)) {
		if (is_superseded(inventory_group(p->i, group), &s))
			return true;
	} else if (sscanf(name + used, "snap/%16" SCNx64, &s.first) != 1) {
		return false;
	}
	return retention_any(&p->keep, group) && retention_of_segment(&p->keep, group, &s) == NULL;
}

static bool is_old_restorable_time(const struct purge *p, const char *name)
{
	uint64_t time;

	return archive_number(name, &time) && time < p->newest;
}

/* An intent has no contents, and every round replaces it. */
static bool is_intent(const struct purge *p, const char *name)
{
	(void)p;
	return intent_parse(name, &(struct intent){ 0 });
}

/* Stop at the first version that the bucket refuses to delete: its policy will keep the others too. */
static bool purge_one(void *arg, const char *name)
{
	struct purge *p = arg;
	uint64_t kept = repo_kept(p->a->repo, NULL);
	enum repo_result r;

	if (!p->is_outdated(p, name + p->skip))
		return true;
	if (erase_allow(p->erase, 1) == 0) {
		log_warn("prune: the bucket has more versions of deleted objects; the next run continues");
		p->code = DDB_EXIT_INCOMPLETE;
		return false;
	}
	r = repo_purge(p->a->repo, name);
	if (r != REPO_OK)
		p->code = archive_failed(p->a, name, r);
	return r == REPO_OK && repo_kept(p->a->repo, NULL) == kept;
}

static int purge_prefix(struct purge *p, const char *prefix)
{
	enum repo_result r;

	p->skip = strlen(prefix);
	r = repo_list_deleted(p->a->repo, prefix, purge_one, p);
	return r == REPO_OK ? p->code : archive_failed(p->a, prefix, r);
}

struct tables {
	uint64_t *v;
	size_t n, skip; /* skip: the length of "CLUSTER/t/" */
};

static bool add_table(void *arg, const char *name)
{
	struct tables *t = arg;
	uint64_t id;

	if (archive_numbers(name + t->skip, (uint64_t *[]){ &id }, 1) != NULL && (t->n == 0 || t->v[t->n - 1] != id))
		MEM_PUSH(t->v, t->n, id);
	return true;
}

int purge_find_tables(struct archive *a, uint64_t **table, size_t *n)
{
	char *prefix = mem_fmt("%s/t/", a->id);
	struct tables t = { .skip = strlen(prefix) };
	enum repo_result r = repo_list_deleted(a->repo, prefix, add_table, &t);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);

	*table = t.v;
	*n = t.n;
	free(prefix);
	return code;
}

int purge_table(struct archive *a, struct erase *e, const struct inventory *i)
{
	char *dir = archive_table(a, i->table), *prefix = mem_fmt("%s/", dir);
	struct purge p = { .a = a, .erase = e, .is_outdated = is_pruned, .i = i };
	int code = i->pruned > 0 ? retention_load(a, i->table, i->pruned, &p.keep) : 0;

	/* If the object pruned/TIME is unreadable, no slot is known to be pruned.  This prune may write a new one. */
	if (code == 0 || code == DDB_EXIT_NEGATIVE)
		code = purge_prefix(&p, prefix);
	retention_fini(&p.keep);
	free(prefix);
	free(dir);
	return code;
}

static bool parse_time(void *arg, const char *name, uint64_t bytes)
{
	(void)bytes;
	archive_number(name, arg);
	return true;
}

int purge_restorable_times(struct archive *a, struct erase *e)
{
	char *prefix = mem_fmt("%s/reach/", a->id);
	struct purge p = { .a = a, .erase = e, .is_outdated = is_old_restorable_time };
	enum repo_result r = repo_list(a->repo, prefix, NULL, parse_time, &p.newest);
	int code = r == REPO_OK ? purge_prefix(&p, prefix) : archive_failed(a, prefix, r);

	free(prefix);
	return code;
}

int purge_intents(struct archive *a, struct erase *e)
{
	char *prefix = mem_fmt("%s/intent/", a->id);
	int code = purge_prefix(&(struct purge){ .a = a, .erase = e, .is_outdated = is_intent }, prefix);

	free(prefix);
	return code;
}
