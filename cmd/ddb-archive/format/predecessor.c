#include "format/predecessor.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/mem.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/tables.h"
#include "format/backup.h"

#define LINKS "predecessor/"
#define ORIGINS "origin/"
#define FORK "-fork"
#define PART "-part"

const char *predecessor_parse_id(const char *text, char id[PREDECESSOR_ID_DIGITS + 1])
{
	if (strspn(text, "0123456789abcdef") != PREDECESSOR_ID_DIGITS || text[PREDECESSOR_ID_DIGITS] != '-')
		return NULL;
	memcpy(id, text, PREDECESSOR_ID_DIGITS);
	id[PREDECESSOR_ID_DIGITS] = '\0';
	return text + PREDECESSOR_ID_DIGITS + 1;
}

bool predecessor_parse(const char *name, struct predecessor *out)
{
	const char *rest = predecessor_parse_id(name, out->id);
	uint64_t n[ARCHIVE_MATCH_MAX] = { 0 };
	bool is_link = rest != NULL && (archive_match(rest, "#", n) || archive_match(rest, "#-#", n));

	out->is_fork = rest != NULL && archive_match(rest, "#" FORK, n);
	out->is_partial = rest != NULL && archive_match(rest, "#-#" PART, n);
	out->end = n[0];
	out->serial = out->is_fork ? 0 : n[1];
	return is_link || out->is_fork || out->is_partial;
}

bool predecessor_parse_origin(const char *name, struct predecessor_origin *out)
{
	const char *rest = archive_match(name, "#-*", &out->table) ? strchr(name, '-') + 1 : NULL;
	uint64_t n[ARCHIVE_MATCH_MAX] = { 0 };

	if (rest == NULL || (rest = predecessor_parse_id(rest, out->id)) == NULL ||
	    !(archive_match(rest, "#", n) || archive_match(rest, "#-#", n)))
		return false;
	out->from = n[0];
	out->dropped = n[1];
	return true;
}

struct archive predecessor_view(const struct archive *a, const char *id)
{
	struct archive view = *a;

	memcpy(view.id, id, PREDECESSOR_ID_DIGITS);
	return view;
}

bool predecessor_is_view(const struct archive *a)
{
	return a->timeline[0] != '\0' && strcmp(a->id, a->timeline) != 0;
}

/* --- clusters ----------------------------------------------------------------------------------------------------- */

/* Of several links to one cluster that of a fork applies, or else the last. */
static int read_links(struct archive *a, const char *id, struct predecessor **v, size_t *n)
{
	struct rows r = rows_begin(a, LINKS "%s", id);
	struct predecessor p;

	*v = NULL;
	*n = 0;
	while (rows_next(&r)) {
		if (!predecessor_parse(r.row.key + strlen(LINKS), &p))
			continue;
		if (*n == 0 || strcmp((*v)[*n - 1].id, p.id) != 0)
			MEM_PUSH(*v, *n, p);
		else if (!(*v)[*n - 1].is_fork)
			(*v)[*n - 1] = p;
	}
	return rows_end(&r);
}

int predecessor_list(struct archive *a, struct predecessor **out, size_t *n)
{
	return read_links(a, "", out, n);
}

struct predecessor_walk predecessor_walk_begin(struct archive *a)
{
	struct predecessor_walk w = { .view = *a };

	w.code = predecessor_list(a, &w.all, &w.n);
	return w;
}

bool predecessor_walk_next(struct predecessor_walk *w)
{
	if (w->code != 0 || w->done == w->n)
		return false;
	w->link = &w->all[w->done++];
	w->view = predecessor_view(&w->view, w->link->id);
	return true;
}

int predecessor_walk_end(struct predecessor_walk *w)
{
	free(w->all);
	return w->code;
}

static uint64_t time_of_id(const char *id)
{
	return strtoull(id, NULL, 10) * 1000;
}

/* Both times are by the cluster's own clocks, and are compared only with each other. */
int predecessor_last_written(struct archive *a, uint64_t *end)
{
	struct rows backups = rows_begin(a, BACKUP_KIND "/");
	struct coverage *table;
	size_t n;

	backups.code = tables_list(a, &table, &n);
	*end = rows_previous(&backups) ? time_of_id(rows_rest(&backups)) : 0;
	for (size_t i = 0; i < n; i++)
		*end = MAX(*end, table[i].time);
	tables_free(table, n);
	return rows_end(&backups);
}

/* The serial number needs no key. */
static int read_serial(struct archive *a, uint64_t *serial)
{
	struct heartbeat newest;
	enum repo_result r = folder_heartbeat(a, &newest);

	*serial = newest.serial;
	return r == REPO_OK || r == REPO_NO_KEY ? 0 : archive_failed(a, a->id, r);
}

/* Earlier versions know only the name without a serial number. */
static int put_link(struct archive *a, const struct predecessor *p)
{
	int code = rows_put_head(a, ITEM_EMPTY, LINKS "%s-%016" PRIx64 "%s", p->id, p->end, p->is_fork ? FORK : "");

	if (code == 0 && (p->serial > 0 || p->is_partial))
		code = rows_put_head(a, ITEM_EMPTY, LINKS "%s-%016" PRIx64 "-%016" PRIx64 "%s", p->id, p->end,
		                     p->serial, p->is_partial ? PART : "");
	if (code == 0 && !p->is_partial && !p->is_fork) /* a partial link with the same end would sort last */
		code = rows_delete_all(a, LINKS "%s-%016" PRIx64 "-%016" PRIx64 PART, p->id, p->end, p->serial);
	return code;
}

struct new_links {
	struct predecessor *v;
	size_t n;
};

static int put_new_links(struct archive *a, void *arg)
{
	const struct new_links *l = arg;
	int code = 0;

	for (size_t i = 0; i < l->n && code == 0; i++)
		if (strcmp(l->v[i].id, a->id) != 0)
			code = put_link(a, &l->v[i]);
	return code;
}

static int put_links(struct archive *a, struct archive *old, struct predecessor link)
{
	struct new_links l;
	int code = predecessor_list(old, &l.v, &l.n);

	memcpy(link.id, old->id, sizeof link.id);
	MEM_PUSH(l.v, l.n, link);
	if (code == 0)
		code = folder_commit(a, put_new_links, &l);
	free(l.v);
	return code;
}

int predecessor_link(struct archive *a, struct archive *old, uint64_t complete)
{
	struct predecessor link = { .is_fork = false };
	int code = predecessor_last_written(old, &link.end);

	link.is_partial = complete != PREDECESSOR_COMPLETE;
	link.end = MIN(link.end, complete);
	if (code == 0)
		code = read_serial(old, &link.serial);
	return code == 0 ? put_links(a, old, link) : code;
}

int predecessor_link_fork(struct archive *a, struct archive *old, uint64_t end)
{
	return put_links(a, old, (struct predecessor){ .end = end, .is_fork = true });
}

/* *out is zeroed if there is none. */
int predecessor_find(struct archive *a, const char *id, struct predecessor *out)
{
	struct predecessor *v;
	size_t n;
	int code = read_links(a, id, &v, &n);

	*out = n > 0 ? v[0] : (struct predecessor){ .end = 0 };
	free(v);
	return code;
}

int predecessor_link_relative(struct archive *a, const char *id)
{
	struct predecessor link;
	int code = predecessor_find(a, id, &link);

	if (code != 0 || link.id[0] != '\0')
		return code;
	memcpy(link.id, id, PREDECESSOR_ID_DIGITS);
	link.is_fork = true;
	return put_link(a, &link);
}

static int has_later_history(struct archive *a, const struct predecessor *p, bool *has)
{
	struct archive view = predecessor_view(a, p->id);
	uint64_t end = 0;
	int code = p->is_fork ? 0 : predecessor_last_written(&view, &end);

	*has = p->is_fork || end > p->end;
	return code;
}

bool predecessor_has_later_id(const struct predecessor *p, const char *id)
{
	return p->id[0] != '\0' && time_of_id(id) > p->end;
}

int predecessor_is_foreign_backup(const struct archive *view, const char *id, uint64_t time, bool *is)
{
	struct archive own = predecessor_view(view, view->timeline);
	struct predecessor link;
	int code = predecessor_find(&own, view->id, &link);

	*is = link.is_fork ? time > link.end : predecessor_has_later_id(&link, id);
	return code;
}

bool predecessor_has_foreign_key(const struct archive *view, enum repo_result r)
{
	struct archive own = predecessor_view(view, view->timeline);
	struct predecessor link;
	bool went_on;

	return r == REPO_NO_KEY && predecessor_is_view(view) && predecessor_find(&own, view->id, &link) == 0 &&
	       link.id[0] != '\0' && has_later_history(&own, &link, &went_on) == 0 && went_on;
}

/* The times after a partial link are no sign of life: they were there when it was made. */
int predecessor_read_fate(struct archive *a, const struct predecessor *p, enum predecessor_fate *out)
{
	struct archive view = predecessor_view(a, p->id);
	bool is_later = false;
	uint64_t serial;
	int code = read_serial(&view, &serial);

	if (code == 0 && !p->is_partial && (p->is_fork || folder_try_refresh(&view) != REPO_NO_KEY))
		code = has_later_history(a, p, &is_later);
	if (serial >= HEARTBEAT_TAKE_OVER)
		*out = PREDECESSOR_TAKEN_OVER;
	else
		*out = is_later || serial > p->serial ? PREDECESSOR_WENT_ON : PREDECESSOR_SILENT;
	return code;
}

int predecessor_limit_by(struct archive *a, const struct predecessor *link, uint64_t *time)
{
	bool is_later = false;
	int code = link->id[0] != '\0' && link->end < *time ? has_later_history(a, link, &is_later) : 0;

	if (code == 0 && is_later)
		*time = link->end;
	return code;
}

int predecessor_limit(struct archive *a, const char *id, uint64_t *time)
{
	struct predecessor link;
	int code = predecessor_find(a, id, &link);

	return code == 0 ? predecessor_limit_by(a, &link, time) : code;
}

/* --- tables ------------------------------------------------------------------------------------------------------- */

int predecessor_link_table(struct archive *a, const struct predecessor_origin *o)
{
	return rows_put_head(a, ITEM_EMPTY, ORIGINS "%016" PRIx64 "-%s-%016" PRIx64, o->table, o->id, o->from);
}

int predecessor_drop_table(struct archive *a, uint64_t table, uint64_t time)
{
	struct rows r = rows_begin(a, ORIGINS "%016" PRIx64 "-", table);
	struct predecessor_origin o;

	if (rows_previous(&r) && predecessor_parse_origin(r.row.key + strlen(ORIGINS), &o) && o.dropped == 0)
		r.code = rows_put_head(a, ITEM_EMPTY, "%s-%016" PRIx64, r.row.key, time);
	return rows_end(&r);
}

int predecessor_origins(struct archive *a, struct predecessor_origin **v, size_t *n)
{
	struct rows r = rows_begin(a, ORIGINS);
	struct predecessor_origin o;

	while (rows_next(&r)) {
		if (!predecessor_parse_origin(rows_rest(&r), &o))
			continue;
		if (o.dropped > 0 && *n > 0 && (*v)[*n - 1].table == o.table)
			(*v)[*n - 1].dropped = o.dropped;
		else
			MEM_PUSH(*v, *n, o);
	}
	return rows_end(&r);
}

int predecessor_step_back(struct archive *a, uint64_t *table, bool *found)
{
	struct rows r = rows_begin(a, ORIGINS "%016" PRIx64 "-", *table);
	struct predecessor_origin o;

	*found = rows_next(&r) && predecessor_parse_origin(r.row.key + strlen(ORIGINS), &o);
	if (*found) {
		*a = predecessor_view(a, o.id);
		*table = o.from;
	}
	return rows_end(&r);
}
