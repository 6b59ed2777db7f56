#include "home/home_region.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"

char *home_region_first(const char *home)
{
	char *first = mem_str(home), *slash;
	size_t n = strlen(first);

	while (n > 1 && first[n - 1] == '/')
		first[--n] = '\0';
	slash = strrchr(first, '/');
	if (slash != NULL) {
		*slash = '\0';
		slash = strrchr(first, '/');
	}
	if (slash != NULL && strcmp(slash + 1, HOME_REGIONS) == 0) {
		*slash = '\0';
		if (home_exists(first))
			return first;
	}
	free(first);
	return mem_str(home);
}

static void add_others(const char *first, struct home_regions *out)
{
	char *dir = mem_fmt("%s/" HOME_REGIONS, first);
	struct dirent **entries;
	int n = scandir(dir, &entries, NULL, alphasort);

	for (int i = 0; i < n; i++) {
		char *home = mem_fmt("%s/%s", dir, entries[i]->d_name);

		if (entries[i]->d_name[0] != '.' && home_exists(home))
			MEM_PUSH(out->v, out->n, (struct home_region){ mem_str(entries[i]->d_name), home });
		else
			free(home);
		free(entries[i]);
	}
	if (n >= 0)
		free(entries);
	free(dir);
}

void home_region_list(const char *home, struct home_regions *out)
{
	char *first = home_region_first(home);
	struct cluster c = { 0 };

	*out = (struct home_regions){ 0 };
	if (home_has_regions(first) && cluster_load(first, &c) == 0 && c.region != NULL) {
		MEM_PUSH(out->v, out->n, (struct home_region){ mem_str(c.region), mem_str(first) });
		add_others(first, out);
	}
	cluster_fini(&c);
	free(first);
}

void home_region_fini(struct home_regions *r)
{
	for (size_t i = 0; i < r->n; i++) {
		free(r->v[i].name);
		free(r->v[i].home);
	}
	free(r->v);
	*r = (struct home_regions){ 0 };
}

char *home_region_of(const char *home, const char *region)
{
	struct home_regions all;
	char *found = NULL;

	home_region_list(home, &all);
	for (size_t i = 0; i < all.n && found == NULL; i++)
		if (strcmp(all.v[i].name, region) == 0)
			found = mem_str(all.v[i].home);
	home_region_fini(&all);
	return found;
}

const char *home_region_wanted(const char *option)
{
	const char *global = getenv(HOME_REGION_OPTION);

	return option != NULL ? option : global != NULL && global[0] != '\0' ? global : NULL;
}

/* May this home stand for a region that has no home of its own here?  If not, logs why. */
static bool stands_for(const char *home, const char *region, bool global)
{
	struct cluster c = { 0 };
	int rc = cluster_load(home, &c);
	bool may;

	if (rc != 0)
		return rc > 0; /* the caller says that there is no cluster */
	may = (c.region != NULL && strcmp(c.region, region) == 0) || (global && c.peers_n == 0);
	if (!may && cluster_peer(&c, region) != NULL)
		log_err("region %s is a remote region, which does not run in %s; run this command on one of its hosts",
		        region, home);
	else if (!may)
		log_err("%s has no region %s; `ddb region list` shows the remote regions", home, region);
	cluster_fini(&c);
	return may;
}

char *home_region_find(const struct home_opts *o)
{
	const char *region = home_region_wanted(o->region);
	char *home = home_find(o->home), *its;

	if (home == NULL || region == NULL)
		return home;
	its = home_region_of(home, region);
	if (its == NULL && stands_for(home, region, o->region == NULL))
		return home;
	free(home);
	return its;
}

int home_region_open(const struct home_opts *o, char **home, struct cluster *c)
{
	char *found = home_region_find(o);
	int code = DDB_EXIT_USAGE;

	*home = NULL;
	*c = (struct cluster){ 0 };
	if (found != NULL)
		code = home_open(found, home, c);
	free(found);
	return code;
}
