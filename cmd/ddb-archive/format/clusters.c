#include "format/clusters.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/timestamp.h"
#include "format/predecessor.h"
#include "os/privilege.h"

#define LISTED_BYTES (CLUSTERS_ID_DIGITS + 2) /* an id, a comma and a space */

struct clusters {
	bool own;
	unsigned others;
	struct buf ids; /* of the others, separated by commas */
};

static bool is_id(const char *text)
{
	return strlen(text) == CLUSTERS_ID_DIGITS && strspn(text, "0123456789abcdef") == CLUSTERS_ID_DIGITS;
}

struct folder_search {
	struct archive *a;
	struct clusters *found;
	int code;
};

/* A folder stays in a directory, and on some servers, when its objects are gone.  Then it is no cluster. */
static bool add_cluster(void *arg, const char *name, uint64_t bytes)
{
	struct folder_search *s = arg;
	struct archive view;
	bool has;

	(void)bytes;
	if (!is_id(name))
		return true;
	view = predecessor_view(s->a, name);
	s->code = archive_has_folder(&view, &has);
	if (has && strcmp(name, s->a->id) == 0)
		s->found->own = true;
	else if (has)
		buf_fmt(&s->found->ids, "%s%s", s->found->others++ > 0 ? ", " : "", name);
	return s->code == 0;
}

static int list_clusters(struct archive *a, struct clusters *c)
{
	struct folder_search s = { a, c, 0 };
	enum repo_result r = repo_list_folders(a->repo, "", add_cluster, &s);

	return r == REPO_OK ? s.code : archive_failed(a, "the repository", r);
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
	struct clusters c = { .own = false };
	int code = clusters_need_repo(a, o);

	if (code == 0 && o->repo != NULL)
		code = list_clusters(a, &c);
	if (code == 0 && !c.own && c.others > 0) {
		log_err("--repo %s has no archive of this cluster, only of %.*s; give that cluster's --home, or see "
		        "what it has with ddb-archive recover --dry-run",
		        o->repo, BYTES_ARG(c.ids));
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&c.ids);
	return code;
}

int clusters_need_other(struct archive *view)
{
	bool has;
	int code = archive_has_folder(view, &has);

	if (code == 0 && !predecessor_is_view(view)) {
		log_err("--cluster %s: that is this cluster; name a lost one, or leave the option out", view->id);
		code = DDB_EXIT_USAGE;
	} else if (code == 0 && !has) {
		log_err("the repository has no archive of cluster %s; name the one that has it with --repo", view->id);
		code = DDB_EXIT_NEGATIVE;
	}
	return code;
}

static const char *listed_id(const struct clusters *c, size_t i)
{
	return (const char *)c->ids.p + i * LISTED_BYTES;
}

/* Set replaced[k] for each listed cluster that the i-th has superseded. */
static int find_replaced(struct archive *a, const struct clusters *c, size_t i, bool *replaced)
{
	struct archive view = predecessor_view(a, listed_id(c, i));
	struct predecessor_walk w = predecessor_walk_begin(&view);

	while (predecessor_walk_next(&w)) {
		enum predecessor_fate fate;

		w.code = predecessor_read_fate(a, w.link, &fate);
		for (size_t k = 0; k < c->others && w.code == 0 && fate != PREDECESSOR_WENT_ON; k++) {
			if (replaced[k] || memcmp(listed_id(c, k), w.view.id, CLUSTERS_ID_DIGITS) != 0)
				continue;
			replaced[k] = true;
			if (fate == PREDECESSOR_SILENT)
				log_warn(
					"cluster %s is left out, because %s has succeeded it; if that was a rehearsal, "
					"give --cluster %s",
					w.view.id, view.id, w.view.id);
		}
	}
	return predecessor_walk_end(&w);
}

static int leave_out_replaced(struct archive *a, struct clusters *c)
{
	bool *replaced = mem_new(c->others + 1);
	struct clusters left = { .own = c->own };
	int code = 0;

	for (size_t i = 0; i < c->others && code == 0; i++)
		code = find_replaced(a, c, i, replaced);
	for (size_t i = 0; i < c->others; i++)
		if (!replaced[i])
			buf_fmt(&left.ids, "%s%.*s", left.others++ > 0 ? ", " : "", CLUSTERS_ID_DIGITS,
			        listed_id(c, i));
	buf_fini(left.others > 0 ? &c->ids : &left.ids);
	if (left.others > 0)
		*c = left;
	free(replaced);
	return code;
}

/* Append the i-th cluster's id, its last time, and its predecessors.  *follows: `id` is one of those. */
static int describe_cluster(struct archive *a, const struct clusters *c, size_t i, const char *id, struct buf *out,
                            bool *follows)
{
	struct archive view = predecessor_view(a, listed_id(c, i));
	uint64_t end = 0;
	struct predecessor_walk w = predecessor_walk_begin(&view);

	if (w.code == 0)
		w.code = predecessor_last_written(&view, &end);
	buf_fmt(out, "%s: %s", view.id, end > 0 ? "last archived " : "no backup, and no continuous archiving");
	if (end > 0)
		timestamp_print_seconds(out, end);
	*follows = false;
	while (predecessor_walk_next(&w)) {
		buf_fmt(out, "%s%s", w.done == 1 ? "; successor of " : ", ", w.view.id);
		*follows |= strcmp(w.view.id, id) == 0;
	}
	return predecessor_walk_end(&w);
}

static int ask_for_one(struct archive *a, const struct clusters *c)
{
	struct buf line = { 0 };
	bool follows;
	int code = 0;

	log_err("the repository has several clusters: name one with --cluster");
	for (size_t i = 0; i < c->others && code == 0; i++) {
		buf_clear(&line);
		code = describe_cluster(a, c, i, "", &line, &follows);
		if (code == 0)
			log_err("%.*s", BYTES_ARG(line));
	}
	buf_fini(&line);
	return code != 0 ? code : DDB_EXIT_USAGE;
}

int clusters_warn_of_successors(struct archive *a, const char *id)
{
	struct clusters c = { .own = false };
	struct buf line = { 0 };
	int code = list_clusters(a, &c);

	for (size_t i = 0; i < c.others && code == 0; i++) {
		bool follows;

		buf_clear(&line);
		code = describe_cluster(a, &c, i, id, &line, &follows);
		if (code == 0 && follows)
			log_warn("cluster %s has a successor, whose writes it lacks; unless that is a rehearsal or a "
			         "clone, give --cluster %.*s",
			         id, BYTES_ARG(line));
	}
	buf_fini(&line);
	buf_fini(&c.ids);
	return code;
}

int clusters_find_lost(struct archive *a, const struct archive_options *o, const char *named,
                       char id[CLUSTERS_ID_DIGITS + 1])
{
	struct clusters c = { .own = false };
	int code = clusters_need_repo(a, o);

	if (named != NULL) {
		memcpy(id, named, CLUSTERS_ID_DIGITS);
		return code;
	}
	if (code == 0)
		code = list_clusters(a, &c);
	if (code == 0 && c.others > 1)
		code = leave_out_replaced(a, &c);
	if (code == 0 && c.others == 0) {
		if (o->repo != NULL)
			log_err("--repo %s has no archive of another cluster; a repository has a folder whose name is "
			        "32 hexadecimal digits",
			        o->repo);
		else
			log_err("the repository has no other cluster's archive: load the lost one's recovery kit with "
			        "`ddb kit load`, or name its archive with --repo");
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0 && c.others > 1) {
		code = ask_for_one(a, &c);
	} else if (code == 0) {
		memcpy(id, c.ids.p, CLUSTERS_ID_DIGITS);
	}
	buf_fini(&c.ids);
	return code;
}
