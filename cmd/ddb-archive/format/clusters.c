#include "format/clusters.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "folder/folder.h"
#include "format/predecessor.h"
#include "os/privilege.h"

struct clusters { /* the caller frees v */
	struct archive *a;
	struct listed_cluster {
		char id[CLUSTERS_ID_DIGITS + 1];
		bool is_left_out;
		bool is_unreadable; /* for lack of its key, say; that must not hinder the recovery of another one */
	} *v;                       /* all but the home's own */
	size_t n;
	bool has_own;
	int code;
};

static bool is_id(const char *text)
{
	return strlen(text) == CLUSTERS_ID_DIGITS && strspn(text, "0123456789abcdef") == CLUSTERS_ID_DIGITS;
}

/* A folder stays in a directory, and on some servers, when its objects are gone.  Then it is no cluster. */
static bool add_cluster(void *arg, const char *name, uint64_t bytes)
{
	struct clusters *c = arg;
	struct archive view;
	bool exists;

	(void)bytes;
	if (!is_id(name))
		return true;
	view = predecessor_view(c->a, name);
	c->code = folder_exists(&view, &exists);
	if (exists && strcmp(name, c->a->id) == 0) {
		c->has_own = true;
	} else if (exists) {
		MEM_PUSH(c->v, c->n, (struct listed_cluster){ .is_left_out = false });
		strcpy(c->v[c->n - 1].id, name);
	}
	return c->code == 0;
}

static int list_clusters(struct clusters *c)
{
	enum repo_result r = repo_list_folders(c->a->repo, "", add_cluster, c);

	return r == REPO_OK ? c->code : archive_failed(c->a, "the repository", r);
}

void clusters_check_id(const struct opt_usage *usage, const char *id)
{
	if (id != NULL && !is_id(id))
		opt_fail(usage, "--cluster %s: an id has 32 hexadecimal digits", id);
}

int clusters_need_repo(const struct archive *a, const struct archive_options *o)
{
	if (o->repo == NULL || a->dir == NULL || privilege_exists(a->dir))
		return 0;
	log_err("--repo %s: there is no such directory; check the path, and whether its disk is mounted", o->repo);
	return DDB_EXIT_NEGATIVE;
}

int clusters_need_own(struct archive *a, const struct archive_options *o)
{
	struct clusters c = { .a = a };
	struct buf ids = { 0 };
	int code = clusters_need_repo(a, o);

	if (code == 0 && o->repo != NULL)
		code = list_clusters(&c);
	for (size_t i = 0; i < c.n; i++)
		buf_fmt(&ids, "%s%s", i > 0 ? ", " : "", c.v[i].id);
	if (code == 0 && !c.has_own && c.n > 0) {
		log_err("--repo %s has no archive of this cluster, only of %.*s; give that cluster's --home, or see "
		        "what it has with ddb-archive recover --dry-run",
		        o->repo, BYTES_ARG(ids));
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&ids);
	free(c.v);
	return code;
}

int clusters_need_other(struct archive *view)
{
	bool has;
	int code = folder_exists(view, &has);

	if (code == 0 && !predecessor_is_view(view)) {
		log_err("--cluster %s: that is this cluster; name a lost one, or leave the option out", view->id);
		code = DDB_EXIT_USAGE;
	} else if (code == 0 && !has) {
		log_err("the repository has no archive of cluster %s; name the one that has it with --repo", view->id);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

/*
 * Leave out a cluster that has neither archived nor recovered a table, such as an abandoned attempt at a recovery.
 * Data objects count even without their commits, because a copy may lack those.
 */
static int leave_out_unused(struct archive *a, struct listed_cluster *x)
{
	struct archive view = predecessor_view(a, x->id);
	struct predecessor_origin *origin = NULL;
	char *prefix = mem_fmt("%s/t/", x->id);
	bool has_objects = false;
	enum repo_result r = repo_has_any(a->repo, prefix, &has_objects);
	int code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);
	uint64_t end = 0;
	size_t origins = 0;

	if (code == 0 && !has_objects && (code = predecessor_last_written(&view, &end)) == 0)
		code = predecessor_origins(&view, &origin, &origins);
	x->is_left_out = code == 0 && !has_objects && end == 0 && origins == 0;
	if (x->is_left_out)
		log_warn("cluster %s is left out, because it has no table", x->id);
	free(origin);
	free(prefix);
	return code;
}

/* Leave out the listed clusters that `id` has superseded. */
static int leave_out_replaced(struct clusters *c, const char *id)
{
	struct archive view = predecessor_view(c->a, id);
	struct predecessor_walk w = predecessor_walk_begin(&view);

	while (predecessor_walk_next(&w))
		for (struct listed_cluster *x = c->v; x < c->v + c->n; x++) {
			enum predecessor_fate fate;

			if (x->is_left_out || strcmp(x->id, w.view.id) != 0 ||
			    (w.code = predecessor_read_fate(c->a, w.link, &fate)) != 0)
				continue;
			x->is_left_out = fate != PREDECESSOR_WENT_ON;
			if (fate == PREDECESSOR_SILENT)
				log_warn(
					"cluster %s is left out, because %s has succeeded it; if that was a rehearsal, "
					"give --cluster %s",
					x->id, id, x->id);
		}
	return predecessor_walk_end(&w);
}

/* If that would leave none, all stay. */
static void remove_left_out(struct clusters *c)
{
	size_t kept = 0;

	for (size_t i = 0; i < c->n; i++)
		if (!c->v[i].is_left_out)
			c->v[kept++] = c->v[i];
		else
			c->v[i].is_left_out = false;
	c->n = kept > 0 ? kept : c->n;
}

static bool is_readable(const struct clusters *c, const struct listed_cluster *x)
{
	struct archive view = predecessor_view(c->a, x->id);

	return folder_try_refresh(&view) == REPO_OK;
}

/* After a failure more clusters are left, and the operator chooses. */
static void narrow_down(struct clusters *c)
{
	for (struct listed_cluster *x = c->v; x < c->v + c->n; x++)
		x->is_unreadable = !is_readable(c, x) || leave_out_unused(c->a, x) != 0;
	remove_left_out(c);
	for (struct listed_cluster *x = c->v; x < c->v + c->n; x++)
		if (!x->is_unreadable)
			leave_out_replaced(c, x->id);
	remove_left_out(c);
}

/*
 * An older recovery kit does not open the manifests of successors, so leave those out.  But if the keys open no other
 * manifest either, the right kit has probably not been loaded, and the operator chooses.  Returns true if any is left
 * out.
 */
static bool leave_out_locked(struct clusters *c)
{
	bool opens_one = false;
	size_t before = c->n;

	for (const struct listed_cluster *x = c->v; x < c->v + c->n; x++) {
		struct archive view = predecessor_view(c->a, x->id);
		struct folder_info info;

		if (!x->is_unreadable && folder_info(&view, &info) == 0)
			opens_one |= (info.is_legacy ? repo_key(view.repo) : info.key_id) != KEYRING_NONE;
	}
	for (struct listed_cluster *x = c->v; x < c->v + c->n && opens_one; x++) {
		struct archive view = predecessor_view(c->a, x->id);

		x->is_left_out = x->is_unreadable && folder_try_refresh(&view) == REPO_NO_KEY;
		if (x->is_left_out)
			log_warn("cluster %s is left out, and may have later writes: %s", x->id, repo_why(view.repo));
	}
	remove_left_out(c);
	return c->n < before;
}

/* The cluster's id, its last time, and its predecessors, for the caller to free.  *follows: `id` is one of those. */
static char *describe_cluster(const struct clusters *c, const struct listed_cluster *x, const char *id, bool *follows)
{
	struct archive view = predecessor_view(c->a, x->id);
	struct predecessor_walk w;
	struct buf out = { 0 };
	uint64_t end = 0;

	if (!is_readable(c, x) || predecessor_last_written(&view, &end) != 0)
		return mem_fmt("%s: cannot be read: %s", x->id, repo_why(view.repo));
	buf_fmt(&out, "%s: %s", x->id, end > 0 ? "last archived " : "no backup, and no continuous archiving");
	if (end > 0)
		timestamp_print_seconds(&out, end);
	for (w = predecessor_walk_begin(&view); predecessor_walk_next(&w);) {
		buf_fmt(&out, "%s%s", w.done == 1 ? "; successor of " : ", ", w.view.id);
		*follows |= strcmp(w.view.id, id) == 0;
	}
	predecessor_walk_end(&w);
	buf_u8(&out, 0);
	return (char *)out.p;
}

static int ask_for_one(const struct clusters *c)
{
	log_err("the repository has several clusters: name one with --cluster");
	for (const struct listed_cluster *x = c->v; x < c->v + c->n; x++) {
		char *line = describe_cluster(c, x, "", &(bool){ false });

		log_err("%s", line);
		free(line);
	}
	return DDB_EXIT_USAGE;
}

int clusters_warn_of_successors(struct archive *a, const char *id)
{
	struct clusters c = { .a = a };
	int code = list_clusters(&c);

	for (const struct listed_cluster *x = c.v; x < c.v + c.n; x++) {
		bool follows = false;
		char *line = strcmp(x->id, id) != 0 ? describe_cluster(&c, x, id, &follows) : NULL;

		if (follows)
			log_warn("cluster %s has a successor, whose writes it lacks; unless that is a rehearsal or a "
			         "clone, give --cluster %s",
			         id, line);
		free(line);
	}
	free(c.v);
	return code;
}

int clusters_find_lost(struct archive *a, const struct archive_options *o, const char *named,
                       char id[CLUSTERS_ID_DIGITS + 1], bool *is_unsure)
{
	struct clusters c = { .a = a };
	int code = clusters_need_repo(a, o);

	if (named != NULL) {
		memcpy(id, named, CLUSTERS_ID_DIGITS);
		return code;
	}
	if (code == 0)
		code = list_clusters(&c);
	if (code == 0 && c.n > 1)
		narrow_down(&c);
	if (code == 0 && c.n > 1)
		*is_unsure |= leave_out_locked(&c);
	if (code == 0 && c.n == 0) {
		if (o->repo != NULL)
			log_err("--repo %s has no archive of another cluster; a repository has a folder whose name is "
			        "32 hexadecimal digits",
			        o->repo);
		else
			log_err("the repository has no other cluster's archive: load the lost one's recovery kit with "
			        "`ddb kit load`, or name its archive with --repo");
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0 && c.n > 1) {
		code = ask_for_one(&c);
	} else if (code == 0) {
		memcpy(id, c.v->id, CLUSTERS_ID_DIGITS);
	}
	free(c.v);
	return code;
}
