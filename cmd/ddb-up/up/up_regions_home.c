/* Prepares the homes of several regions, and makes them each other's peers. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "access/access_seal.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "client/client_libcurl.h"
#include "home/here.h"
#include "home/home_region.h"
#include "up/up_regions.h"

#define LOOPBACK "127.0.0.1"

static bool is_named(const struct up *u, const char *region)
{
	for (size_t i = 0; i < u->regions.n; i++)
		if (strcmp(u->regions.v[i], region) == 0)
			return true;
	return false;
}

bool up_regions_parse(struct up *u, const char *list, struct buf *why)
{
	char *copy = mem_str(list), *rest = copy;

	for (const char *name; why->n == 0 && (name = strsep(&rest, ",")) != NULL;) {
		if (!up_home_is_region(name))
			buf_fmt(why, "--regions: \"%s\" is not a name of letters, digits and -", name);
		else if (is_named(u, name))
			buf_fmt(why, "--regions names %s twice", name);
		else if (u->regions.n == UP_REGIONS_MAX)
			buf_fmt(why, "--regions takes at most %d regions", UP_REGIONS_MAX);
		else
			u->regions.v[u->regions.n++] = mem_str(name);
	}
	free(copy);
	return why->n == 0;
}

/* --- a home that has a cluster already */

/*
 * Only the running cluster knows whether it may raise its level.  So it runs for a moment, at a port that nobody knows.
 */
static int raise_level(const struct up *u)
{
	pid_t pid = up_child_fork();
	int status;

	if (pid == 0) {
		struct up alone = *u;

		alone.role = UP_LEVEL_ONLY;
		alone.at = (struct endpoint){ .host = LOOPBACK };
		alone.tls.listen = NULL;
		settings_state_flag(&alone.settings, SETTING_DRAIN_WAIT, "0");
		log_queue_exit(up_serve(&alone));
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid) {
		log_err("cannot start the cluster of %s: %m", u->home);
		return DDB_EXIT_IO;
	}
	if (WIFEXITED(status) && WEXITSTATUS(status) == DDB_EXIT_NEGATIVE)
		log_err("to fix the error above, start the cluster without --regions, stop it, and try again");
	return WIFEXITED(status) ? WEXITSTATUS(status) : DDB_EXIT_UNAVAILABLE;
}

/* A child loads it, because the library would stay in the memory of every supervisor.  Logs what to install. */
static bool lacks_libcurl(void)
{
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		struct client_libcurl curl;

		log_queue_exit(client_libcurl_load(&curl) ? 0 : DDB_EXIT_IO);
	}
	return pid > 0 && waitpid(pid, &status, 0) == pid && status != 0;
}

int up_regions_admit(const struct up *u)
{
	const char *host = endpoint_local(u->at.host);
	struct cluster c = { 0 };
	int code = DDB_EXIT_USAGE, rc;

	if (!endpoint_is_loopback(host)) {
		log_err("--listen: this home has several regions, which also need 127.0.0.1; give 0.0.0.0, not %s",
		        host);
		return code;
	}
	/* Without --regions the start goes on after the message, because each region can still serve its own tables. */
	if (lacks_libcurl() && u->regions.n > 0)
		return DDB_EXIT_IO;
	rc = cluster_load(u->home, &c);
	if (rc != 0)
		return rc > 0 ? 0 : code;
	if (c.region == NULL)
		log_err("%s/cluster has no line \"region NAME\"; add one to run several regions", u->home);
	else if (u->regions.n > 0 && strcmp(c.region, u->regions.v[0]) != 0)
		log_err("--regions must begin with %s, which is the region of %s", c.region, u->home);
	else if (here_lacks_some(u->home, &c))
		log_err("the cluster of %s spans several hosts; use `ddb region add`, not --regions", u->home);
	else
		code = c.level < FORMAT_LEVEL_GLOBAL_TABLES && home_has(u->home, "started") ? raise_level(u) : 0;
	cluster_fini(&c);
	return code;
}

/* --- homes */

static int make_directory(const char *home)
{
	return file_make_dir(home, HOME_REGIONS) ? 0 : DDB_EXIT_IO;
}

/* The link is relative, so a home can be moved or copied.  A region that has a file of its own keeps it. */
static int share_file(const char *home, const char *name)
{
	char *path = mem_fmt("%s/%s", home, name), *first = mem_fmt("../../%s", name);
	bool linked = symlink(first, path) == 0 || errno == EEXIST;

	if (!linked)
		log_err("%s: %m", path);
	free(first);
	free(path);
	return linked ? 0 : DDB_EXIT_IO;
}

/* With one access.key, a session holds in every region that has its role. */
static int share_access_key(const char *first_home, const char *home)
{
	char why[ACCESS_WHY_MAX];

	if (access_seal_create(first_home, why) >= 0)
		return share_file(home, ACCESS_SEAL_FILE);
	log_err("%s", why);
	return DDB_EXIT_IO;
}

/* Create a further region with the replicas and the format level of the first, unless it is there. */
static int make_region(const struct up *first, const char *name)
{
	struct up u = *first;
	int code;

	u.home = mem_fmt("%s/" HOME_REGIONS "/%s", first->home, name);
	u.region = name;
	u.account = first->cluster.account;
	u.replicas = cluster_replicas(&first->cluster);
	u.level.inherited = first->cluster.level; /* the whole home can be rolled back, or none of it */
	u.credentials = NULL;
	u.new_cluster = false;
	u.cluster = (struct cluster){ 0 };
	code = home_make(u.home);
	if (code == 0)
		code = share_file(u.home, "credentials");
	if (code == 0 && !home_exists(u.home))
		code = share_access_key(first->home, u.home);
	if (code == 0 && !home_exists(u.home))
		code = up_home_prepare(&u);
	cluster_fini(&u.cluster);
	free(u.home);
	return code;
}

static int list_regions(struct up_regions *r)
{
	struct home_regions all;
	int code = 0;

	home_region_list(r->up->home, &all);
	if (all.n > UP_REGIONS_MAX) {
		log_err("%s has more than %d regions", r->up->home, UP_REGIONS_MAX);
		code = DDB_EXIT_USAGE;
	}
	for (size_t i = 0; code == 0 && i < all.n; i++)
		r->v[r->n++] = (struct up_region){
			.name = mem_str(all.v[i].name),
			.home = mem_str(all.v[i].home),
			.reserved = -1,
			.report = -1,
		};
	home_region_fini(&all);
	return code;
}

/* --- ports */

/* The port that the region had in the last run, or 0. */
static int last_port(const struct up_regions *r, const struct up_region *region)
{
	const struct cluster_peer *peer = cluster_peer(&r->up->cluster, region->name);
	struct endpoint e;

	if (peer == NULL || strncmp(peer->urls.v[0], "http://", strlen("http://")) != 0 ||
	    !endpoint_parse(peer->urls.v[0] + strlen("http://"), &e))
		return 0;
	/* The system lets two reservations share a port. */
	for (const struct up_region *other = r->v; other < region; other++)
		if (other->at.port == e.port)
			return 0;
	return e.port;
}

/* A region keeps its port if that is still free, so that the settings of its clients stay valid. */
static int reserve_ports(struct up_regions *r)
{
	int code = 0;

	r->v[0].at = r->up->at;
	for (struct up_region *region = r->v + 1; code == 0 && region < r->v + r->n; region++) {
		region->at = (struct endpoint){ .host = LOOPBACK, .port = last_port(r, region) };
		region->reserved = startup_bind(&region->at);
		if (region->reserved < 0) {
			region->at.port = 0;
			code = startup_reserve(&region->at, &region->reserved);
		}
	}
	return code;
}

/* --- peers */

/* A peer that `ddb region remove` has taken out comes back only if --regions is given. */
static bool enter_peer(const struct up *u, struct cluster *c, const struct up_region *other)
{
	char *at = endpoint_text(endpoint_local(other->at.host), other->at.port), *url = mem_fmt("http://%s", at);
	struct cluster_peer *peer = cluster_peer(c, other->name);
	const char *why = NULL;

	if (peer != NULL) {
		free(peer->urls.v[0]);
		peer->urls.v[0] = mem_str(url);
	} else if (u->regions.n > 0) {
		peer = cluster_add_peer(c, other->name, url, &why);
	}
	if (peer != NULL && u->region_delay_ms != UP_UNSET)
		peer->delay_ms = u->region_delay_ms;
	if (why != NULL)
		log_err("%s cannot be a peer of %s: %s", other->name, c->region, why);
	free(url);
	free(at);
	return why == NULL;
}

static int enter_peers(const struct up_regions *r, const struct up_region *region)
{
	struct cluster c = { 0 };
	int lock = cluster_lock(region->home, &c), code = 0;

	if (lock < 0)
		return DDB_EXIT_IO;
	/* Only a cluster that has never served is still below that level.  Its supervisor raises the catalogue's. */
	if (c.level < FORMAT_LEVEL_GLOBAL_TABLES)
		c.level = FORMAT_LEVEL_GLOBAL_TABLES;
	for (const struct up_region *other = r->v; code == 0 && other < r->v + r->n; other++)
		if (other != region && !enter_peer(r->up, &c, other))
			code = DDB_EXIT_USAGE;
	if (code == 0 && cluster_save(region->home, &c) != 0)
		code = DDB_EXIT_IO;
	close(lock);
	cluster_fini(&c);
	return code;
}

static void await_leftovers(const char *home)
{
	struct home_regions all;

	home_region_list(home, &all);
	for (size_t i = 0; i < all.n; i++)
		up_leftovers_await(all.v[i].home);
	home_region_fini(&all);
}

int up_regions_prepare(struct up_regions *r)
{
	struct up *u = r->up;
	int code;

	await_leftovers(u->home);
	code = startup_reserve(&u->at, &u->reserved);
	if (code == 0)
		code = up_home_prepare(u);
	if (code == 0)
		code = make_directory(u->home);
	for (size_t i = 1; code == 0 && i < u->regions.n; i++)
		code = make_region(u, u->regions.v[i]);
	if (code == 0)
		code = list_regions(r);
	if (code == 0)
		code = reserve_ports(r);
	for (size_t i = 0; code == 0 && i < r->n; i++)
		code = enter_peers(r, &r->v[i]);
	return code;
}
