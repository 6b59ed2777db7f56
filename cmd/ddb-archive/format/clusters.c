#include "format/clusters.h"

#include <stdlib.h>
#include <string.h>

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
		struct archive view;
		enum repo_result read; /* of its manifest, after read_manifests */
	} *v;                          /* all but the home's own */
	size_t n;
	bool has_own;
	int code;
};

static bool is_id(const char *text)
{
	return strlen(text) == PREDECESSOR_ID_DIGITS && strspn(text, "0123456789abcdef") == PREDECESSOR_ID_DIGITS;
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
	if (exists && strcmp(name, c->a->id) == 0)
		c->has_own = true;
	else if (exists)
		MEM_PUSH(c->v, c->n, (struct listed_cluster){ .view = view });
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
		opt_fail(usage, "--cluster %s: a cluster id must be 32 hexadecimal digits", id);
}

static int need_repo(const struct archive *a, const struct archive_options *o)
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
	int code = need_repo(a, o);

	if (code == 0 && o->repo != NULL)
		code = list_clusters(&c);
	for (size_t i = 0; i < c.n; i++)
		buf_fmt(&ids, "%s%s", i > 0 ? ", " : "", c.v[i].view.id);
	if (code == 0 && !c.has_own && c.n > 0) {
		log_err("--repo %s has no archive of this cluster, only of %.*s; give that cluster's --home, or list "
		        "its tables with `ddb-archive recover --dry-run`",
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
		log_err("the repository has no archive of cluster %s; give the correct repository with --repo",
		        view->id);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

/* --- finding the lost cluster ------------------------------------------------------------------------------------- */

static void read_manifests(struct clusters *c)
{
	for (struct listed_cluster *x = c->v; x < c->v + c->n; x++)
		x->read = folder_try_refresh(&x->view);
}

/*
 * Each of the next three functions tells whether a cluster is left out of the choice, and warns if so.  A cluster that
 * cannot be read must not hinder the recovery of another one.  So after a failure it stays, and the operator chooses.
 */

/*
 * It has neither archived nor recovered a table, like an abandoned attempt at a recovery.  Data objects count even
 * without their commits, because a copy may lack those.
 */
static bool is_unused(const struct clusters *c, struct listed_cluster *x)
{
	struct predecessor_origin *origin = NULL;
	char *prefix = mem_fmt("%s/t/", x->view.id);
	bool has_objects;
	size_t origins = 0;
	uint64_t end;
	bool is = repo_has_any(c->a->repo, prefix, &has_objects) == REPO_OK && !has_objects && x->read == REPO_OK &&
	          predecessor_last_written(&x->view, &end) == 0 && end == 0 &&
	          predecessor_origins(&x->view, &origin, &origins) == 0 && origins == 0;

	if (is)
		log_warn("ignoring the archive of cluster %s, because it has no tables", x->view.id);
	free(origin);
	free(prefix);
	return is;
}

static bool has_link(struct listed_cluster *from, const struct archive *to, struct predecessor *link)
{
	return from->read == REPO_OK && predecessor_find(&from->view, to->id, link) == 0 && link->id[0] != '\0';
}

/* Another of the clusters has succeeded it, and it has not run since. */
static bool is_replaced(const struct clusters *c, struct listed_cluster *x)
{
	for (struct listed_cluster *o = c->v; o < c->v + c->n; o++) {
		enum predecessor_fate fate;
		struct predecessor link;

		if (!has_link(o, &x->view, &link) || predecessor_read_fate(c->a, &link, &fate) != 0 ||
		    fate == PREDECESSOR_WENT_ON)
			continue;
		if (fate == PREDECESSOR_SILENT)
			log_warn("ignoring cluster %s, because cluster %s has replaced it; if that recovery was a "
			         "rehearsal, give --cluster %s",
			         x->view.id, o->view.id, x->view.id);
		return true;
	}
	return false;
}

/*
 * An older recovery kit does not open the manifests of successors.  But if the keys open no other manifest either, the
 * right kit has probably not been loaded.
 */
static bool is_locked(const struct clusters *c, struct listed_cluster *x)
{
	struct folder_info info;
	bool opens_one = false;

	for (struct listed_cluster *o = c->v; o < c->v + c->n && !opens_one; o++)
		opens_one = o->read == REPO_OK && folder_info(&o->view, &info) == 0 &&
		            (info.is_legacy ? repo_key(c->a->repo) : info.key_id) != KEYRING_NONE;
	if (!opens_one || folder_try_refresh(&x->view) != REPO_NO_KEY)
		return false;
	log_warn("ignoring the archive of cluster %s, which may have newer writes but cannot be decrypted: %s",
	         x->view.id, repo_why(x->view.repo));
	return true;
}

/* If that would leave none, all stay.  Returns true if any is left out. */
static bool leave_out(struct clusters *c, bool (*is_left_out)(const struct clusters *c, struct listed_cluster *x))
{
	struct listed_cluster *kept = NULL;
	size_t n = 0, before = c->n;

	for (struct listed_cluster *x = c->v; x < c->v + c->n && c->n > 1; x++)
		if (!is_left_out(c, x))
			MEM_PUSH(kept, n, *x);
	if (n > 0) {
		free(c->v);
		c->v = kept;
		c->n = n;
	}
	return c->n < before;
}

/* The cluster's id, its last time, and its predecessors, for the caller to free. */
static char *describe_cluster(struct listed_cluster *x)
{
	struct predecessor_walk w;
	struct buf out = { 0 };
	uint64_t end = 0;

	if (folder_try_refresh(&x->view) != REPO_OK || predecessor_last_written(&x->view, &end) != 0)
		return mem_fmt("%s: cannot be read: %s", x->view.id, repo_why(x->view.repo));
	buf_fmt(&out, "%s: %s", x->view.id, end > 0 ? "last archived " : "no backup, and no continuous archiving");
	if (end > 0)
		timestamp_print_seconds(&out, end);
	for (w = predecessor_walk_begin(&x->view); predecessor_walk_next(&w);)
		buf_fmt(&out, "%s%s", w.done == 1 ? "; successor of " : ", ", w.view.id);
	predecessor_walk_end(&w);
	buf_u8(&out, 0);
	return (char *)out.p;
}

int clusters_warn_of_successors(struct archive *a, const struct archive *lost)
{
	struct clusters c = { .a = a };
	struct predecessor link;
	int code = list_clusters(&c);

	read_manifests(&c);
	for (struct listed_cluster *x = c.v; x < c.v + c.n; x++)
		if (has_link(x, lost, &link)) {
			char *line = describe_cluster(x);

			log_warn("cluster %s has a successor, whose writes are not in this archive; unless the "
			         "successor is a rehearsal, a clone or an abandoned attempt, give --cluster %s",
			         lost->id, line);
			free(line);
		}
	free(c.v);
	return code;
}

static int choose_one(const struct clusters *c, const struct archive_options *o, struct archive *out)
{
	if (c->n == 1) {
		*out = c->v->view;
		return 0;
	}
	if (c->n > 1)
		log_err("the repository has several clusters: name one with --cluster");
	else if (o->repo != NULL)
		log_err("--repo %s contains no lost cluster's archive; give the parent directory of the folder that is "
		        "named after the lost cluster's id (32 hexadecimal digits)",
		        o->repo);
	else
		log_err("the repository contains no lost cluster's archive; load the lost cluster's recovery kit with "
		        "`ddb kit load`, or name its archive with --repo");
	for (struct listed_cluster *x = c->v; x < c->v + c->n; x++) {
		char *line = describe_cluster(x);

		log_err("%s", line);
		free(line);
	}
	return c->n > 1 ? DDB_EXIT_USAGE : DDB_EXIT_NEGATIVE;
}

int clusters_find_lost(struct archive *a, const struct archive_options *o, const char *named, struct archive *out,
                       bool *is_unsure)
{
	struct clusters c = { .a = a };
	int code = need_repo(a, o);

	if (named != NULL) {
		*out = predecessor_view(a, named);
	} else if (code == 0 && (code = list_clusters(&c)) == 0) {
		read_manifests(&c);
		leave_out(&c, is_unused);
		leave_out(&c, is_replaced);
		*is_unsure |= leave_out(&c, is_locked);
		code = choose_one(&c, o, out);
	}
	free(c.v);
	return code;
}
