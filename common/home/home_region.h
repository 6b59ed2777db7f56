/*
 * home_region: a home with several regions, as `ddb up --regions` makes it, and the option --region that selects one.
 * HOME is the home of the first region, and HOME/regions/NAME that of each other one.  Wherever a function takes a
 * home, it may be that of any of them.
 * Does not: create homes, know peers on other machines.
 */
#ifndef COMMON_HOME_HOME_REGION_H
#define COMMON_HOME_HOME_REGION_H

#include "base/opt.h"
#include "home/home.h"

/* The variable in which `ddb --region NAME COMMAND` passes NAME on.  AWS_REGION is often set for other reasons. */
#define HOME_REGION_OPTION "DDB_REGION_OPTION"

struct home_opts {
	const char *home, *region; /* NULL: not given */
};

/* clang-format off */
#define HOME_OPTS(o) \
	OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &(o).home), \
	OPT_LAST(0, "region", "NAME", "select a region of a multi-region home (default: the first)", &(o).region)
/* clang-format on */

struct home_region {
	char *name, *home;
};

struct home_regions { /* owns everything */
	struct home_region *v;
	size_t n;
};

/* The first region, then the others by name.  Empty for a home that `ddb up --regions` has never run. */
void home_region_list(const char *home, struct home_regions *out);
void home_region_fini(struct home_regions *r);

char *home_region_first(const char *home);                  /* the home of the first region; to be freed */
char *home_region_of(const char *home, const char *region); /* to be freed; NULL: home_region_list lacks it */

const char *home_region_wanted(const char *option); /* option, else HOME_REGION_OPTION, else NULL */

/*
 * As home_find and home_open, but they give the home of the wanted region.  A region that has no home here is an error.
 * Only HOME_REGION_OPTION is ignored by a cluster without peers, as in earlier versions.
 */
char *home_region_find(const struct home_opts *o);
int home_region_open(const struct home_opts *o, char **home, struct cluster *c);

#endif
