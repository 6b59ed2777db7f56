#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "aws/cred.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "encrypt/encrypt_home.h"
#include "home/home.h"
#include "home/files/home_mount.h"
#include "home/files/home_store.h"
#include "home/host_cert.h"
#include "join/join_address.h"
#include "os/diskfree.h"
#include "os/secret.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_file.h"
#include "settings/sizing_home.h"
#include "up/options/up_sizing.h"
#include "up/up.h"

#define JOIN_MS 3000 /* how long a new host waits for the cluster's settings */

static const char *const node_names[] = { "a", "b", "c" };

bool up_home_is_region(const char *name)
{
	return name[0] != '\0' && strlen(name) <= CLUSTER_NAME_MAX &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-") == strlen(name);
}

/* DynamoDB Local never throttles, and a home in memory has no later run with other options. */
static bool may_ever_throttle(const struct up *u)
{
	return !u->guard.like_local && !(u->in_memory && (u->guard.any_key || u->no_throttle));
}

/* The nodes of zone a are a, a2, a3 and so on. */
static void add_node(struct cluster *c, const char *letter, unsigned place)
{
	char *name = place > 1 ? mem_fmt("%s%u", letter, place) : mem_str(letter);
	char *zone = mem_fmt("zone-%s", letter), *addr = mem_fmt("unix:run/node-%s.sock", name);
	uint32_t number = (uint32_t)c->nodes_n + 1;

	cluster_add_node(c, number, name, zone, addr, number);
	free(addr);
	free(zone);
	free(name);
}

bool up_home_has_account(const struct up *u)
{
	return u->account != NULL && strcmp(u->account, CLUSTER_ACCOUNT) != 0;
}

int up_home_identify(struct up *u, const char *home)
{
	const char *region = u->region;

	if (!up_home_is_region(region)) {
		log_err("region \"%s\": a name may contain letters, digits and - only", region);
		return DDB_EXIT_USAGE;
	}
	if (u->account != NULL && !cluster_is_account(u->account)) {
		log_err("--account %s: an account id has 12 digits", u->account);
		return DDB_EXIT_USAGE;
	}
	if (getrandom(u->cluster.id, sizeof u->cluster.id, 0) != (ssize_t)sizeof u->cluster.id) {
		log_err("getrandom: %m");
		return DDB_EXIT_IO;
	}
	cluster_set_region(&u->cluster, region);
	if (up_home_has_account(u))
		u->cluster.account = mem_str(u->account);
	u->cluster.isolated = u->isolate;
	return up_level_choose(u, home);
}

static int make_cluster(struct up *u, size_t zones)
{
	struct sizing_host host = sizing_home_facts(u->home, NULL, &u->settings);
	int code = up_home_identify(u, u->home);

	if (code != 0)
		return code;
	host.zones = (unsigned)zones;
	if (u->regions.n > 0)
		host.regions = (unsigned)u->regions.n;
	for (unsigned place = 1, nodes = sizing_derive(&host).nodes; place <= nodes; place++)
		for (size_t i = 0; i < zones; i++)
			add_node(&u->cluster, node_names[i], place);
	cluster_add_addr(&u->cluster.memds, "unix:run/memds.sock");
	cluster_add_addr(&u->cluster.autoadmin, "unix:run/autoadmin.sock");
	cluster_add_addr(&u->cluster.router, "unix:run/router.sock");
	if (may_ever_throttle(u))
		cluster_add_addr(&u->cluster.gac, CLUSTER_GAC);
	return cluster_save(u->home, &u->cluster) == 0 ? 0 : DDB_EXIT_IO;
}

/* HOME/credentials becomes a link to the file, so that there is one copy and every process finds it. */
static int link_credentials(const struct up *u, const char *file)
{
	char *path = mem_fmt("%s/credentials", u->home), *temp = mem_fmt("%s/credentials.link", u->home);
	char *old = mem_fmt("%s/credentials.generated", u->home), absolute[PATH_MAX], error[CRED_ERROR_MAX];
	struct file_writer turn = { .fd = -1 };
	struct cred *c = NULL;
	struct stat st;
	int code = DDB_EXIT_USAGE;

	if (secret_path(file, absolute) == NULL) {
		log_err("--credentials %s: %m", file);
		goto out;
	}
	c = cred_open(absolute, true, error);
	if (c == NULL) {
		log_err("--credentials: %s", error);
		goto out;
	}
	code = 0;
	if (secret_leads_to(absolute, path)) /* a link to it would be a loop */
		goto out;
	if (file_begin(&turn, path, FILE_SECRET | FILE_TURNS) == 0 && lstat(path, &st) == 0 && S_ISREG(st.st_mode) &&
	    rename(path, old) == 0)
		log_info("--credentials: the previous root key was moved from %s to %s", path, old);
	unlink(temp);
	if (turn.fd < 0 || symlink(absolute, temp) != 0 || rename(temp, path) != 0)
		code = file_failed(path);
out:
	file_abort(&turn);
	cred_free(c);
	free(old);
	free(temp);
	free(path);
	return code;
}

static int check_credentials(const struct up *u, const char *file)
{
	char *path, error[CRED_ERROR_MAX];
	struct cred *c;
	int made;

	if (file != NULL)
		return link_credentials(u, file);
	path = mem_fmt("%s/credentials", u->home);
	made = cred_create(path, error);
	c = made >= 0 ? cred_open(path, true, error) : NULL;
	free(path);
	if (c == NULL) {
		log_err("%s", error);
		return made < 0 ? DDB_EXIT_IO : DDB_EXIT_USAGE;
	}
	cred_free(c);
	return 0;
}

/* Has this node ever had a log?  Its identity says so (identity.c in ddb-node). */
static bool has_had_log(const struct up *u, const char *node)
{
	char *path = mem_fmt("%s/%s/identity", u->home, node), text[512];
	FILE *f = fopen(path, "re");
	size_t n = f != NULL ? fread(text, 1, sizeof text - 1, f) : 0;

	free(path);
	if (f != NULL)
		fclose(f);
	text[n] = '\0';
	return strstr(text, "used yes") != NULL;
}

void up_home_warn_wiped(const struct up *u, const char *node)
{
	char *identity = mem_fmt("%s/identity", node), *wal = mem_fmt("%s/wal", node),
	     *mark = mem_fmt("%s/" HOME_NEW, node);

	if (!u->first_life && home_has(u->home, "started") && !home_has(u->home, mark) &&
	    !home_mount_is_away(u->home, wal) &&
	    (!home_has(u->home, identity) || (!home_has(u->home, wal) && has_had_log(u, node))))
		log_warn("%s was wiped, or has lost its log: it rejoins as a new node and copies its data from the "
		         "other nodes (if those are lost too, see `ddb rescue`).  If you added it to the cluster file "
		         "by hand, remove that line and use `ddb node add`",
		         node);
	free(identity);
	free(wal);
	free(mark);
}

/* Such a store has a database for each group, and no manifest. */
static bool is_old_store(const char *dir)
{
	DIR *d = opendir(dir);
	bool has_databases = false, has_manifest = false;

	if (d == NULL)
		return false;
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		has_databases |= file_has_ending(e->d_name, ".db");
		has_manifest |= bytes_starts(bytes_str(e->d_name), BYTES_LIT(MANIFEST_FILE));
	}
	closedir(d);
	return has_databases && !has_manifest;
}

static void warn_of_conversion(const struct up *u)
{
	bool old = false;

	for (size_t i = 0; i < u->cluster.nodes_n; i++) {
		char *store = mem_fmt("%s/node-%s/store", u->home, u->cluster.nodes[i].name);

		old |= is_old_store(store);
		free(store);
	}
	if (old)
		log_warn("%s was made by an earlier version; its data files now get a new format, which that version "
		         "cannot open",
		         u->home);
}

/* The smallest zone counts, so a start script with --nodes still works after one `ddb node add`. */
static int check_nodes(const struct up *u)
{
	const struct cluster *c = &u->cluster;
	size_t fewest = c->nodes_n, nodes = settings_state_number(&u->settings, SETTING_NODES);

	if (nodes == 0 || c->hosts_n > 0 || u->role == UP_REGION ||
	    settings_state_source(&u->settings, SETTING_NODES) != SETTING_FROM_FLAG)
		return 0;
	for (size_t i = 0; i < c->nodes_n; i++) {
		size_t in_zone = 0;

		for (size_t k = 0; k < c->nodes_n; k++)
			in_zone += strcmp(c->nodes[k].zone, c->nodes[i].zone) == 0;
		fewest = in_zone < fewest ? in_zone : fewest;
	}
	if (nodes == fewest)
		return 0;
	log_err("--nodes %zu: the number of nodes per zone in %s is already %zu; start the cluster without --nodes, "
	        "and run `ddb config set nodes %zu`",
	        nodes, u->home, fewest, nodes);
	return DDB_EXIT_USAGE;
}

/*
 * Clusters of earlier versions have no ddb-gac, and their tables may have arbitrary provisioned capacity.  So they are
 * throttled only if the user asks for it.
 */
static int add_gac(struct up *u)
{
	int fd, code = 0;

	if (!u->throttle || u->cluster.gac.n > 0)
		return 0;
	if (u->hosts) {
		log_err("--throttle needs ddb-gac; add this line to each host's cluster file: gac tls:HOST:PORT");
		return DDB_EXIT_USAGE;
	}
	fd = cluster_lock(u->home, &u->cluster);
	if (fd < 0)
		return DDB_EXIT_IO;
	cluster_add_addr(&u->cluster.gac, CLUSTER_GAC);
	if (cluster_save(u->home, &u->cluster) != 0)
		code = DDB_EXIT_IO;
	close(fd);
	return code;
}

/* `ddb local` isolates unless it is told not to, so it has to take any home. */
static int check_isolation(const struct up *u)
{
	if (u->cluster.isolated && !u->guard.any_key) {
		log_err("%s was created as a test home, with separate tables for each access key and region.  That "
		        "cannot be changed, so start it with --isolate",
		        u->home);
		return DDB_EXIT_USAGE;
	}
	if (u->isolate && !u->cluster.isolated && !u->guard.like_local) {
		log_err("--isolate needs a new home: %s was created with tables that all access keys and regions "
		        "share.  Choose another home with --home, or use --in-memory",
		        u->home);
		return DDB_EXIT_USAGE;
	}
	if (u->isolate && !u->cluster.isolated)
		log_warn("%s was made with -sharedDb or --seed, or by an earlier version, so all access keys and "
		         "regions share its tables",
		         u->home);
	if (u->cluster.isolated && u->shared_db)
		log_warn("with -sharedDb, tables created in %s without that option are hidden, but not deleted",
		         u->home);
	return 0;
}

/* Earlier versions ignored the option, so it is no error. */
static void warn_of_region(const struct up *u)
{
	if (u->region_given && !home_has_regions(u->home) && u->role == UP_ALONE && u->cluster.region != NULL &&
	    strcmp(u->region, u->cluster.region) != 0)
		log_warn("--region %s is ignored: %s has the region %s, which is fixed at the first start", u->region,
		         u->home, u->cluster.region);
}

/* The other hosts need a moment to learn of one that has just joined. */
static int fetch_settings(struct up *u)
{
	bool joins = u->cluster.hosts_n > 1 && !home_has(u->home, "started");

	return settings_copy_fetch(u->home, &u->cluster, u->credentials != NULL, joins ? JOIN_MS : 0) ? 0 : DDB_EXIT_IO;
}

void up_home_make_room(const char *home)
{
	struct diskfree room;
	pid_t pid;
	DIR *d;

	if (!diskfree_of(home, &room) || room.size == 0 || room.free >= DISKFREE_HEADROOM_BYTES ||
	    home_running(home, &pid) || (d = opendir(home)) == NULL)
		return;
	for (const struct dirent *e; (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s/%s/reserve", home, e->d_name);

		if (bytes_starts(bytes_str(e->d_name), BYTES_LIT("node-")) && unlink(path) == 0)
			log_warn("the disk is full, so the reserve file %s was deleted to make room; delete items or "
			         "tables, or add disk space",
			         path);
		free(path);
	}
	closedir(d);
}

int up_home_check_tls(const struct up *u)
{
	struct cluster c = { 0 };
	bool ok = u->tls.listen == NULL || u->tls.cert != NULL ||
	          (u->home != NULL && cluster_load(u->home, &c) == 0 && c.hosts_n > 0);

	if (!ok)
		log_err(HOST_CERT_NO_ISSUER);
	cluster_fini(&c);
	return ok ? 0 : DDB_EXIT_USAGE;
}

int up_home_prepare(struct up *u)
{
	bool is_new = false;
	int code = 0;

	if (!join_address_complete(u->home))
		return DDB_EXIT_IO;
	switch (cluster_load(u->home, &u->cluster)) {
	case 0:
		code = up_level_check_home(u, u->home, &u->cluster);
		break;
	case 1:
		if (home_has(u->home, "started")) {
			log_err("%s: the file `cluster` is missing, although a cluster has run here; restore it from a "
			        "copy",
			        u->home);
			return DDB_EXIT_USAGE;
		}
		/* A key that is refused must leave no cluster file, which would fix the options of this start. */
		is_new = true;
		code = up_level_check_features(u, false);
		if (code == 0)
			code = up_encryption_begin(u, u->home);
		if (code == 0)
			code = check_credentials(u, u->credentials);
		if (code == 0)
			code = make_cluster(u, u->replicas != 0 ? u->replicas : 3);
		if (code == 0 && up_service_is(getpid()))
			log_warn("%s had no cluster, so ddb creates a new, empty one; to join another cluster, run "
			         "`systemctl stop ddb`, empty that directory, and run `ddb join TOKEN --service`",
			         u->home);
		break;
	default:
		return DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = up_hosts_find(u);
	if (code == 0 && u->cluster.hosts_n > 0)
		code = up_hosts_check_listed(u);
	else if (code == 0 && up_hosts_say_removed(u))
		code = DDB_EXIT_FENCED;
	if (code == 0)
		code = add_gac(u);
	if (code == 0 && u->replicas != 0 && (cluster_replicas(&u->cluster) == 3) != (u->replicas == 3)) {
		log_err("--replicas %u: the number of replicas in %s is %s, and this option cannot change it; omit the "
		        "option.  A cluster has 3 replicas once three zones have a node (`ddb node add`)",
		        (unsigned)u->replicas, u->home,
		        u->replicas == 1                     ? "3"
		        : cluster_replicas(&u->cluster) == 1 ? "1"
		                                             : "1 or 2");
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && u->account != NULL && strcmp(u->account, cluster_account(&u->cluster)) != 0) {
		log_err("--account %s: %s has the account %s, which is fixed at the first start", u->account, u->home,
		        cluster_account(&u->cluster));
		code = DDB_EXIT_USAGE;
	}
	if (code == 0)
		code = check_nodes(u);
	if (code == 0)
		code = check_isolation(u);
	if (code == 0 && !is_new)
		code = up_encryption_begin(u, u->home);
	if (code == 0 && !is_new)
		code = check_credentials(u, u->credentials);
	if (code == 0)
		code = up_hosts_first_life(u, u->new_cluster);
	if (code == 0 && home_say_lost(u->home, &u->cluster))
		code = DDB_EXIT_UNAVAILABLE;
	if (code == 0)
		code = fetch_settings(u);
	if (code == 0 && settings_file_lacks_host_key(u->home)) { /* the host has learnt of the switch just now */
		code = u->encryption.source.keys.n > 0 ? up_encryption_begin(u, u->home) : DDB_EXIT_USAGE;
		if (u->encryption.source.keys.n == 0)
			log_err("%s: " SETTINGS_FILE_NO_HOST_KEY, u->home);
	}
	if (code == 0)
		code = encrypt_home_make_archive_key(u->home);
	if (code == 0) {
		if (!is_new)
			up_level_warn_if_low(u);
		warn_of_conversion(u);
		warn_of_region(u);
		up_sizing_warn(u);
	}
	return code;
}

int up_home_started(struct up *u)
{
	char *path = mem_fmt("%s/started", u->home);
	int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	int code = 0;

	/* From now on a wiped node must never be mistaken for a new one. */
	if (fd < 0 || file_sync_fd(fd) != 0 || file_sync(u->home) != 0)
		code = file_failed(path);
	if (fd >= 0)
		close(fd);
	free(path);
	u->first_life = code != 0;
	return code;
}

int up_home_ephemeral(struct up *u)
{
	const char *dirs[] = { getenv("TMPDIR"), "/var/tmp", "/tmp" }, *base = NULL;
	char real[PATH_MAX];

	/* Prefer a directory on a disk, because fsync in memory is much faster than on a disk. */
	for (size_t i = 0; i < ARRAY_LEN(dirs) && base == NULL; i++)
		if (dirs[i] != NULL && dirs[i][0] == '/' && access(dirs[i], W_OK) == 0 && !diskfree_is_memory(dirs[i]))
			base = dirs[i];
	if (base == NULL) {
		base = "/tmp";
		log_warn("no temporary directory on a disk was found, so the home is in /tmp, which may be in memory");
	}
	if (realpath(base, real) == NULL)
		return file_failed(base);
	u->home = mem_fmt("%s/ddb-XXXXXX", real);
	if (mkdtemp(u->home) == NULL) {
		log_err("%s: %m", u->home);
		free(u->home);
		u->home = NULL;
		return DDB_EXIT_IO;
	}
	return 0;
}
