#include "restore/adopt.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "format/backup.h"
#include "format/gap.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "home/here.h"
#include "keys/key_usage.h"
#include "settings/settings_archive.h"
#include "timeline/review.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"

/* Returns DDB_EXIT_NEGATIVE, without logging, if this cluster has no such table. */
static int describe(struct archive *own, const char *name, struct buf *answer, struct table *out)
{
	struct msg_admin_done m;
	enum result r = rpc_admin_ask(own->link, &own->cluster, admin_describe(bytes_str(name)), answer, &m);

	if (r == RESULT_OK && table_init(out, m.body))
		return 0;
	if (r == RESULT_NO_TABLE)
		return DDB_EXIT_NEGATIVE;
	log_err("table %s: the cluster does not answer", name);
	return DDB_EXIT_UNAVAILABLE;
}

static int link_table(struct archive *own, uint64_t table, const struct archive *old, uint64_t from)
{
	struct predecessor_origin o = { .table = table, .from = from };

	memcpy(o.id, old->id, sizeof o.id);
	return predecessor_link_table(own, &o);
}

int adopt_table(struct archive *own, const struct archive *old, uint64_t from, const char *name)
{
	struct buf answer = { 0 };
	struct table t;
	int code = describe(own, name, &answer, &t);

	if (code == 0) {
		code = link_table(own, t.id, old, from);
		table_fini(&t);
	}
	buf_fini(&answer);
	return code;
}

static bool continues(const struct table *t, struct bytes definition)
{
	struct bytes id = object_bytes(definition, "TableId");
	struct table was;
	bool same;

	if (!table_init(&was, definition))
		return false;
	same = (id.n > 0 && bytes_eq(id, object_bytes(t->definition, "TableId"))) ||
	       (gap_matters_since(&was) != UINT64_MAX && gap_matters_since(&was) == gap_matters_since(t));
	table_fini(&was);
	return same;
}

struct adoption {
	struct archive *own, *old;
	size_t *tables;
};

static int link_if_continued(void *arg, struct inventory *i)
{
	const struct adoption *x = arg;
	struct buf answer = { 0 };
	struct table t;
	int code = i->definition.n > 0 ? describe(x->own, i->name, &answer, &t) : DDB_EXIT_NEGATIVE;

	if (code == 0) {
		if (continues(&t, i->definition)) {
			code = link_table(x->own, t.id, x->old, i->table);
			++*x->tables;
		}
		table_fini(&t);
	}
	buf_fini(&answer);
	return code == DDB_EXIT_NEGATIVE ? 0 : code;
}

static void announce(struct archive *own)
{
	key_usage_forget(own);
	review_publish(own, true);
}

int adopt_link(struct archive *own, struct archive *old)
{
	char *event = mem_fmt("the timeline %s continues the archive %s, which it only reads", own->id, old->id);
	int code = succession_inherit_hidden(own, old);

	if (code == 0)
		code = predecessor_link(own, old);
	if (code == 0) {
		log_mute(true); /* this event is no warning */
		archive_event(own, bytes_str(event));
		log_mute(false);
		announce(own);
	}
	free(event);
	return code;
}

static int link_tables(struct archive *own, struct archive *old, size_t *tables)
{
	return inventory_each(old, NULL, 0, link_if_continued, &(struct adoption){ own, old, tables });
}

int adopt_cluster(struct archive *own, struct archive *old, size_t *tables)
{
	int code = link_tables(own, old, tables);

	return code == 0 ? adopt_link(own, old) : code;
}

int adopt_parent(struct archive *own)
{
	struct claim_fork fork;
	struct archive parent;
	int code = timeline_link_parent(own, &fork);

	if (code != 0 || fork.parent[0] == '\0')
		return code;
	parent = predecessor_view(own, fork.parent);
	code = link_tables(own, &parent, &(size_t){ 0 });
	if (code == 0)
		code = adopt_inherited(own, &parent);
	announce(own);
	return code == 0 ? timeline_finish_fork(own) : code;
}

int adopt_inherited(struct archive *own, struct archive *old)
{
	struct predecessor_origin *v = NULL;
	size_t n = 0;
	int code = predecessor_origins(old, &v, &n);

	for (size_t i = 0; i < n && code == 0; i++)
		code = link_table(own, v[i].table, old, v[i].table);
	free(v);
	return code;
}

/* --- what stays behind -------------------------------------------------------------------------------------------- */

static bool count_backup(void *arg, const char *id)
{
	(void)id;
	++*(size_t *)arg;
	return true;
}

static void warn_of_cluster(struct archive *own, struct archive *old, const char *repo)
{
	char *prefix = mem_fmt("%s/t/", old->id), *first = NULL;
	enum repo_result r = repo_first(old->repo, prefix, NULL, &first);
	struct buf raw = { 0 };
	size_t backups = 0;

	if (r == REPO_OK && first != NULL)
		r = repo_get(own->repo, first, &raw);
	if (r == REPO_ABSENT && job_state_list(old, BACKUP_KIND, count_backup, &backups) == 0)
		log_warn("this cluster has another archive, so %zu backup%s and the earlier times of cluster %s stay "
		         "behind in %s.  To use them here, copy the folder %s from there into this cluster's archive.  "
		         "Or make that this cluster's archive with `ddb config set archive`, and then run "
		         "`ddb-archive adopt --cluster %s`.  "
		         "Or restore one table: ddb-archive restore --repo %s --cluster %s --to-time TIME --as NAME "
		         "TABLE",
		         backups, backups == 1 ? "" : "s", old->id, repo, old->id, old->id, repo, old->id);
	else if (r == REPO_NO_KEY)
		log_warn("this cluster lacks the key for the backups and earlier times of cluster %s; give that "
		         "cluster's " SETTINGS_ARCHIVE_KEY_FILE " to `ddb-archive key --add FILE`",
		         old->id);
	buf_fini(&raw);
	free(first);
	free(prefix);
}

void adopt_warn(struct archive *own, struct archive *old, const char *repo)
{
	struct predecessor_walk w;

	if (own->repo_hash == 0 && here_lacks_some(own->home, &own->cluster)) {
		log_warn("this cluster has no archive, so the backups and earlier times of cluster %s stay behind in "
		         "%s.  "
		         "To use them, make that this cluster's archive, and run: ddb-archive adopt --cluster %s",
		         old->id, repo, old->id);
		return;
	}
	warn_of_cluster(own, old, repo);
	w = predecessor_walk_begin(old);
	while (predecessor_walk_next(&w))
		warn_of_cluster(own, &w.view, repo);
	predecessor_walk_end(&w);
}
