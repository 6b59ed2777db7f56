#include "restore/adopt.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "folder/rows.h"
#include "folder/upload.h"
#include "format/backup.h"
#include "format/inventory.h"
#include "format/object.h"
#include "format/predecessor.h"
#include "home/here.h"
#include "keys/key_usage.h"
#include "settings/settings_archive.h"
#include "timeline/review.h"
#include "timeline/succession.h"
#include "timeline/timeline.h"
#include "verify/verify.h"

/* Returns DDB_EXIT_NEGATIVE, without logging, if this cluster has no such table.  Call table_fini in either case. */
static int describe(struct archive *own, const char *name, struct table *out)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = rpc_admin_ask(own->link, &own->cluster, admin_describe(bytes_str(name)), &answer, &m);
	bool ok = table_init(out, r == RESULT_OK ? m.body : ITEM_EMPTY);

	buf_fini(&answer);
	if (ok || r == RESULT_NO_TABLE)
		return ok ? 0 : DDB_EXIT_NEGATIVE;
	return archive_error(own, DDB_EXIT_UNAVAILABLE, "table %s: the cluster does not respond", name);
}

static struct predecessor_origin origin_of(uint64_t table, const struct archive *old, uint64_t from)
{
	struct predecessor_origin o = { .table = table, .from = from };

	memcpy(o.id, old->id, sizeof o.id);
	return o;
}

int adopt_table(struct archive *own, const struct archive *old, uint64_t from, const char *name)
{
	struct table t;
	int code = describe(own, name, &t);
	struct predecessor_origin o = origin_of(t.id, old, from);

	table_fini(&t);
	return code == 0 ? predecessor_link_table(own, &o) : code;
}

/* When point-in-time recovery was turned on. */
static uint64_t recovery_since(const struct table *t)
{
	return attr_number(attr_map(t->definition, "Recovery"), "Since");
}

static bool continues(const struct table *t, struct bytes definition)
{
	struct bytes id = object_bytes(definition, "TableId");
	struct table was;
	bool same;

	if (!table_init(&was, definition))
		return false;
	same = (id.n > 0 && bytes_eq(id, object_bytes(t->definition, "TableId"))) ||
	       (was.recovery && t->recovery && recovery_since(&was) == recovery_since(t));
	table_fini(&was);
	return same;
}

struct adoption { /* all of it is stored in one commit */
	struct archive *old;
	struct predecessor_origin *origin;
	size_t origins;
	bool links_cluster;
	uint64_t complete; /* as for predecessor_link */
};

static int enter_adoption(struct archive *own, void *arg)
{
	const struct adoption *x = arg;
	int code = 0;

	for (size_t i = 0; i < x->origins && code == 0; i++)
		code = predecessor_link_table(own, &x->origin[i]);
	if (code == 0 && x->links_cluster && (code = succession_inherit_hidden(own, x->old)) == 0)
		code = predecessor_link(own, x->old, x->complete);
	return code;
}

static int commit_adoption(struct archive *own, struct adoption *x)
{
	int code = folder_commit(own, enter_adoption, x);

	if (code == 0 && x->links_cluster) {
		char *event = mem_fmt("the timeline %s continues the archive %s, which it only reads", own->id,
		                      x->old->id);
		char *hint = archive_state_file(own, "adopted"); /* for `ddb config set archive` */

		file_replace(hint, BYTES_NONE, 0);
		free(hint);
		log_mute(true); /* this event is no warning */
		archive_event(own, bytes_str(event));
		log_mute(false);
		free(event);
		/* A copy may lack objects of backups. */
		verify_predecessors(own, &(struct verify){ .is_silent = true });
	}
	if (code == 0) {
		key_usage_forget(own);
		review_publish(own, true);
	}
	return code;
}

static int find_continued(struct archive *own, struct adoption *x)
{
	struct inventory *all;
	size_t n;
	int code = inventory_list(x->old, &all, &n);

	for (const struct inventory *i = all; i < all + n && code == 0; i++) {
		struct table t;

		if (i->definition.n > 0 && (code = describe(own, i->name, &t)) == 0) {
			if (continues(&t, i->definition))
				MEM_PUSH(x->origin, x->origins, origin_of(t.id, x->old, i->table));
			table_fini(&t);
		}
		code = code == DDB_EXIT_NEGATIVE ? 0 : code;
	}
	inventory_free(all, n);
	return code;
}

/* A rescue and a fork keep the ids of the tables.  So they continue even those that old has never archived. */
static int adopt_tables(struct archive *own, struct adoption *x, bool keeps_ids, size_t *tables)
{
	struct predecessor_origin *v = NULL;
	size_t n = 0;
	int code = find_continued(own, x);

	*tables = x->origins;
	if (code == 0 && keeps_ids)
		code = predecessor_origins(x->old, &v, &n);
	for (size_t i = 0; i < n; i++)
		MEM_PUSH(x->origin, x->origins, origin_of(v[i].table, x->old, v[i].table));
	if (code == 0)
		code = commit_adoption(own, x);
	free(x->origin);
	free(v);
	return code;
}

int adopt_link(struct archive *own, struct archive *old, uint64_t complete)
{
	return commit_adoption(own, &(struct adoption){ old, .links_cluster = true, .complete = complete });
}

int adopt_cluster(struct archive *own, struct archive *old, bool is_rescue, size_t *tables)
{
	return adopt_tables(own, &(struct adoption){ old, .links_cluster = true, .complete = PREDECESSOR_COMPLETE },
	                    is_rescue, tables);
}

int adopt_parent(struct archive *own)
{
	struct claim_fork fork;
	struct archive parent;
	int code = timeline_link_parent(own, &fork);

	if (code != 0 || fork.parent[0] == '\0')
		return code;
	parent = predecessor_view(own, fork.parent);
	code = adopt_tables(own, &(struct adoption){ .old = &parent }, true, &(size_t){ 0 });
	return code == 0 ? timeline_finish_fork(own) : code;
}

/* --- what stays behind -------------------------------------------------------------------------------------------- */

/* Tries one object of the old folder in this cluster's repository, with this cluster's keys. */
static void warn_of_cluster(struct archive *own, struct archive *old, const char *repo)
{
	struct archive here = predecessor_view(own, old->id);
	struct rows r = rows_begin(old, "t/");
	struct records backups = { .n = 0 };
	enum repo_result found = REPO_OK;
	struct buf raw = { 0 };
	bool exists = true;

	if (folder_exists(&here, &exists) == 0 && exists)
		found = folder_try_refresh(&here);
	while (exists && found == REPO_OK && raw.n == 0 && rows_next(&r))
		if (r.row.object != NULL)
			found = upload_get(&here, &r.row, &raw);
	if (!exists && rows_next(&r) && backup_list(old, &backups) == 0)
		log_warn("this cluster has another archive, so %zu backup%s and the point-in-time history of cluster "
		         "%s stay behind in %s.  To use them here, copy the folder %s from there into this cluster's "
		         "archive.  Or switch this cluster to that repository with `ddb config set archive`, and then "
		         "run `ddb-archive adopt --cluster %s`.  Or restore one table: ddb-archive restore --repo %s "
		         "--cluster %s --to-time TIME --as NAME TABLE",
		         backups.n, backups.n == 1 ? "" : "s", old->id, repo, old->id, old->id, repo, old->id);
	else if (found == REPO_NO_KEY)
		log_warn("this cluster is missing the archive key for the backups and history of cluster %s; give that "
		         "cluster's " SETTINGS_ARCHIVE_KEY_FILE " to `ddb-archive key --add FILE`",
		         old->id);
	records_fini(&backups);
	buf_fini(&raw);
	rows_end(&r);
}

void adopt_warn(struct archive *own, struct archive *old, const char *repo)
{
	struct predecessor_walk w;

	if (own->repo_hash == 0 && here_lacks_some(own->home, &own->cluster)) {
		log_warn("this cluster has no archive, so the backups and point-in-time history of cluster %s stay "
		         "behind in %s.  To use them, make that repository this cluster's archive, and run: "
		         "ddb-archive adopt --cluster %s",
		         old->id, repo, old->id);
		return;
	}
	warn_of_cluster(own, old, repo);
	w = predecessor_walk_begin(old);
	while (predecessor_walk_next(&w))
		warn_of_cluster(own, &w.view, repo);
	predecessor_walk_end(&w);
}
