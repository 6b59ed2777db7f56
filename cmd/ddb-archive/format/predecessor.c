#include "format/predecessor.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "format/backup.h"

/* Returns the text after the id and its hyphen, or NULL. */
static const char *parse_id(const char *text, char id[PREDECESSOR_ID_DIGITS + 1])
{
	if (strspn(text, "0123456789abcdef") != PREDECESSOR_ID_DIGITS || text[PREDECESSOR_ID_DIGITS] != '-')
		return NULL;
	memcpy(id, text, PREDECESSOR_ID_DIGITS);
	id[PREDECESSOR_ID_DIGITS] = '\0';
	return text + PREDECESSOR_ID_DIGITS + 1;
}

static bool parse_last(const char *text, uint64_t *out)
{
	const char *rest = text != NULL ? archive_numbers(text, &out, 1) : NULL;

	return rest != NULL && *rest == '\0';
}

bool predecessor_parse(const char *name, struct predecessor *out)
{
	return parse_last(parse_id(name, out->id), &out->end);
}

bool predecessor_parse_origin(const char *name, struct predecessor_origin *out)
{
	const char *rest = archive_numbers(name, (uint64_t *const[]){ &out->table }, 1);

	return rest != NULL && *rest == '-' && parse_last(parse_id(rest + 1, out->id), &out->from);
}

struct archive predecessor_view(const struct archive *a, const char *id)
{
	struct archive view = *a;

	memcpy(view.id, id, PREDECESSOR_ID_DIGITS);
	return view;
}

bool predecessor_is_view(const struct archive *a)
{
	uint8_t id[sizeof a->cluster.id];

	return a->home != NULL && bytes_hex(bytes_str(a->id), id, sizeof id) &&
	       memcmp(id, a->cluster.id, sizeof id) != 0;
}

/* prefix: taken over. */
static int list(struct archive *a, char *prefix, bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg)
{
	enum repo_result r = repo_list(a->repo, prefix, NULL, each, arg);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);

	free(prefix);
	return code;
}

/* --- clusters ----------------------------------------------------------------------------------------------------- */

struct predecessors {
	struct predecessor *v;
	size_t n;
};

/* Of several links to one cluster the last one counts. */
static bool add_predecessor(void *arg, const char *name, uint64_t bytes)
{
	struct predecessors *l = arg;
	struct predecessor p;

	(void)bytes;
	if (!predecessor_parse(strrchr(name, '/') + 1, &p))
		return true;
	if (l->n > 0 && strcmp(l->v[l->n - 1].id, p.id) == 0)
		l->v[l->n - 1] = p;
	else
		MEM_PUSH(l->v, l->n, p);
	return true;
}

int predecessor_list(struct archive *a, struct predecessor **out, size_t *n)
{
	struct predecessors l = { NULL, 0 };
	int code = list(a, mem_fmt("%s/predecessor/", a->id), add_predecessor, &l);

	*out = l.v;
	*n = code == 0 ? l.n : 0;
	return code;
}

static bool note_restorable_times(void *arg, const char *name, uint64_t bytes)
{
	uint64_t *end = arg, time;

	(void)bytes;
	if (archive_number(name, &time) && time > *end)
		*end = time;
	return true;
}

static bool note_backup(void *arg, const char *id)
{
	uint64_t *end = arg, time = strtoull(id, NULL, 10) * 1000;

	if (time > *end)
		*end = time;
	return true;
}

/* Both times are by the cluster's own clocks, and are compared only with each other. */
int predecessor_last_written(struct archive *a, uint64_t *end)
{
	int code;

	*end = 0;
	code = list(a, mem_fmt("%s/reach/", a->id), note_restorable_times, end);
	return code == 0 ? job_state_list(a, BACKUP_KIND, note_backup, end) : code;
}

static int put_link(struct archive *a, const char *id, uint64_t end)
{
	char *name = mem_fmt("%s/predecessor/%s-%016" PRIx64, a->id, id, end);
	int code = strcmp(id, a->id) != 0 ? archive_put_marker(a, name) : 0;

	free(name);
	return code;
}

int predecessor_link(struct archive *a, struct archive *old)
{
	struct predecessor *v;
	uint64_t end;
	size_t n;
	int code = predecessor_list(old, &v, &n);

	for (size_t i = 0; i < n && code == 0; i++)
		code = put_link(a, v[i].id, v[i].end);
	free(v);
	if (code == 0)
		code = predecessor_last_written(old, &end);
	return code == 0 ? put_link(a, old->id, end) : code;
}

int predecessor_is_alive(struct archive *a, const struct predecessor *p, bool *alive)
{
	struct archive view = predecessor_view(a, p->id);
	uint64_t end;
	int code = predecessor_last_written(&view, &end);

	*alive = end > p->end;
	return code;
}

int predecessor_limit(struct archive *a, const char *id, uint64_t *time)
{
	struct predecessor *v;
	size_t n;
	int code = predecessor_list(a, &v, &n);

	for (size_t i = 0; i < n && code == 0; i++) {
		bool alive = false;

		if (strcmp(v[i].id, id) == 0 && v[i].end < *time)
			code = predecessor_is_alive(a, &v[i], &alive);
		if (code == 0 && alive)
			*time = v[i].end;
	}
	free(v);
	return code;
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

int predecessor_link_table(struct archive *a, const struct predecessor_origin *o)
{
	char *name = mem_fmt("%s/origin/%016" PRIx64 "-%s-%016" PRIx64, a->id, o->table, o->id, o->from);
	int code = archive_put_marker(a, name);

	free(name);
	return code;
}

struct origins {
	struct predecessor_origin *v;
	size_t n;
};

static bool add_origin(void *arg, const char *name, uint64_t bytes)
{
	struct origins *l = arg;
	struct predecessor_origin o;

	(void)bytes;
	if (predecessor_parse_origin(strrchr(name, '/') + 1, &o))
		MEM_PUSH(l->v, l->n, o);
	return true;
}

int predecessor_origins(struct archive *a, struct predecessor_origin **v, size_t *n)
{
	struct origins l = { *v, *n };
	int code = list(a, mem_fmt("%s/origin/", a->id), add_origin, &l);

	*v = l.v;
	*n = l.n;
	return code;
}

int predecessor_step_back(struct archive *a, uint64_t *table, bool *found)
{
	struct origins l = { NULL, 0 };
	int code = list(a, mem_fmt("%s/origin/%016" PRIx64 "-", a->id, *table), add_origin, &l);

	*found = code == 0 && l.n > 0;
	if (*found) {
		*a = predecessor_view(a, l.v[0].id);
		*table = l.v[0].from;
	}
	free(l.v);
	return code;
}
