#include "format/clusters.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"

struct clusters {
	bool own;
	unsigned others;
	struct buf ids; /* of the others, separated by commas */
};

/* A cluster has many objects, so fetch one name and then skip past its cluster. */
static int list_clusters(struct archive *a, struct clusters *c)
{
	char *after = NULL, *first = NULL;
	enum repo_result r;

	while ((r = repo_first(a->repo, "", after, &first)) == REPO_OK && first != NULL) {
		bool is_one = strspn(first, "0123456789abcdef") == CLUSTERS_ID_DIGITS &&
		              first[CLUSTERS_ID_DIGITS] == '/';

		if (is_one && strncmp(first, a->id, CLUSTERS_ID_DIGITS) == 0)
			c->own = true;
		else if (is_one)
			buf_fmt(&c->ids, "%s%.*s", c->others++ > 0 ? ", " : "", CLUSTERS_ID_DIGITS, first);
		free(after);
		after = mem_fmt("%.*s/z", (int)strcspn(first, "/"), first);
		if (strchr(first, '/') == NULL || strcmp(after, first) < 0) {
			free(after);
			after = mem_str(first);
		}
		free(first);
		first = NULL;
	}
	free(first);
	free(after);
	return r == REPO_OK ? 0 : archive_failed(a, "the repository", r);
}

int clusters_need_repo(const struct archive *a, const struct archive_options *o)
{
	if (o->repo == NULL || a->dir == NULL || access(a->dir, F_OK) == 0)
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

int clusters_find_other(struct archive *a, const struct archive_options *o, char id[CLUSTERS_ID_DIGITS + 1])
{
	struct clusters c = { .own = false };
	int code = list_clusters(a, &c);

	if (code == 0 && c.others == 0) {
		if (o->repo != NULL)
			log_err("--repo %s has no archive of another cluster; a repository has a folder whose name is "
			        "32 hexadecimal digits",
			        o->repo);
		else
			log_err("the repository has no other cluster's archive: name the lost one's with --repo");
		code = DDB_EXIT_NEGATIVE;
	} else if (code == 0 && c.others > 1) {
		log_err("the repository has several clusters: name one with --cluster: %.*s", BYTES_ARG(c.ids));
		code = DDB_EXIT_USAGE;
	} else if (code == 0) {
		memcpy(id, c.ids.p, CLUSTERS_ID_DIGITS);
	}
	buf_fini(&c.ids);
	return code;
}
