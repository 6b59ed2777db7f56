#include "home/home_nearby.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "home/home_memory.h"

#define LINK_PREFIX "ddb-local-at-"
#define LINKS LINK_PREFIX "????????????????"

/* --- links */

/* To be freed. */
static char *link_name(const char *home)
{
	return mem_fmt(LINK_PREFIX "%016" PRIx64, bytes_fnv(BYTES_FNV, bytes_str(home)));
}

static void remove_link(void *arg, const char *link)
{
	(void)arg;
	unlink(link);
}

static void remove_stale_link(void *arg, const char *link)
{
	if (!home_running(link, &(pid_t){ 0 }))
		remove_link(arg, link);
}

void home_nearby_add(const char *home)
{
	const char *place = home_memory_place();
	char *name = link_name(home), *link = place != NULL ? mem_fmt("%s/%s", place, name) : NULL;

	home_memory_visit(LINKS, S_IFLNK, remove_stale_link, NULL);
	if (link != NULL && symlink(home, link) != 0)
		log_debug("%s: %m", link);
	free(link);
	free(name);
}

void home_nearby_remove(const char *home)
{
	char *name = link_name(home);

	home_memory_visit(name, S_IFLNK, remove_link, NULL);
	free(name);
}

/* --- finding them */

static void add_if_ready(void *arg, const char *path)
{
	struct home_nearby *all = arg;
	char *home = realpath(path, NULL), *url;
	struct stat st;
	bool wanted = home != NULL && stat(home, &st) == 0 && st.st_uid == geteuid() &&
	              home_supervisor(home, true, &(pid_t){ 0 }) == PIDFILE_HELD;

	for (size_t i = 0; wanted && i < all->n; i++)
		wanted = strcmp(all->v[i].home, home) != 0;
	if (wanted && (url = home_endpoint(home)) != NULL)
		MEM_PUSH(all->v, all->n, (struct home_nearby_cluster){ home, url });
	else
		free(home);
}

void home_nearby_init(struct home_nearby *all)
{
	*all = (struct home_nearby){ 0 };
	add_if_ready(all, HOME_NEARBY_LOCAL);
	home_memory_visit(LINKS, S_IFLNK, add_if_ready, all);
	home_memory_visit(HOME_MEMORY_NAMES, S_IFDIR, add_if_ready, all);
}

void home_nearby_fini(struct home_nearby *all)
{
	for (size_t i = 0; i < all->n; i++) {
		free(all->v[i].home);
		free(all->v[i].url);
	}
	free(all->v);
}

void home_nearby_mention(const char *wrong)
{
	struct home_nearby all;

	home_nearby_init(&all);
	for (size_t i = 0; i < all.n && i < HOME_NEARBY_NAMED_MAX; i++) {
		const char *home = all.v[i].home;
		char *option = home_option(home);

		if (wrong == NULL || strncmp(wrong, home, strlen(home)) != 0)
			log_info("note: at %s %s; to use that cluster, give%s", all.v[i].url,
			         home_memory_is(home) ? "a cluster runs in memory" : "`ddb local` runs", option);
		free(option);
	}
	home_nearby_fini(&all);
}
