#include "up/size/resize.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "home/files/home_mount.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "up/up.h"

#define NOTE "resizing" /* exists while a change is under way; has the name of the node that is being removed */
#define NOTE_BYTES (CLUSTER_NAME_MAX + 2)
#define BEGIN_MS 10000
#define QUIET_MS 5000  /* an election, or a node's start, is not worth a warning */
#define RETRY_MS 10000 /* after an error of the home's files, which is logged each time */
#define PACE WAIT_PACE(20, 1000)

enum resize_state { RESIZE_DONE, RESIZE_STEPPED, RESIZE_WAITS, RESIZE_DRAINS, RESIZE_REFUSED, RESIZE_FAILED };

struct resize {
	const char *home;
	struct resize_wish wish;
	struct cluster cluster;
	struct rpc *rpc;
	char removing[NOTE_BYTES]; /* as in the note */
	uint64_t answered_ms;
	enum result said; /* the last refusal that was logged */
};

/* --- the cluster file */

static size_t count_in_zone(const struct cluster *c, const char *zone)
{
	size_t n = 0;

	for (size_t i = 0; i < c->nodes_n; i++)
		n += strcmp(c->nodes[i].zone, zone) == 0;
	return n;
}

static bool is_as_wished(const char *home, const struct cluster *c, struct resize_wish wish)
{
	const struct cluster_host *self = host_cert_self(home, c);

	if (c->hosts_n > 0)
		return self == NULL || (self->routers == wish.routers && self->memds == wish.memds &&
		                        (wish.nodes == 0 || cluster_count_nodes(c, self) == wish.nodes));
	for (size_t i = 0; wish.nodes > 0 && i < c->nodes_n; i++)
		if (count_in_zone(c, c->nodes[i].zone) != wish.nodes)
			return false;
	return true;
}

bool resize_is_due(const char *home, const struct cluster *c, struct resize_wish wish)
{
	return home_has(home, NOTE) || !is_as_wished(home, c, wish);
}

static bool has_node(struct bytes nodes, const char *name)
{
	struct bytes part;
	struct msg_node m;

	while (msg_list_next(&nodes, &part))
		if (msg_get_node(part, &m, MSG_VERSION) && bytes_is(m.name, name))
			return true;
	return false;
}

/* Where hosts are listed, ddb-hostd does this.  removed: a node's name, or NULL. */
static bool update_cluster_file(struct resize *z, struct bytes nodes, const char *removed)
{
	struct cluster *c = &z->cluster;
	int lock = cluster_lock(z->home, c);
	size_t before = c->nodes_n;
	bool changed, ok = true;

	if (lock < 0)
		return false;
	changed = cluster_add_nodes(c, nodes);
	for (size_t i = before; ok && i < c->nodes_n; i++)
		ok = home_mark_new(z->home, c->nodes[i].name);
	if (removed != NULL && cluster_node(c, removed) != NULL) {
		cluster_remove_node(c, removed);
		changed = true;
	}
	ok = ok && (!changed || cluster_save(z->home, c) == 0);
	close(lock);
	return ok;
}

/* --- the files of a removed node */

/* What was put aside stays, because it may be the only copy of something.  So do mounts and links. */
static bool empty_directory(const char *dir)
{
	DIR *d = opendir(dir);
	bool ok = true;

	if (d == NULL)
		return true;
	for (const struct dirent *e; ok && (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s/%s", dir, e->d_name);

		if (strcmp(e->d_name, "wal") != 0 && strcmp(e->d_name, "store") != 0 &&
		    (home_mount_is_content(e->d_name) || strcmp(e->d_name, "reserve") == 0))
			ok = home_remove(path) == 0;
		free(path);
	}
	closedir(d);
	file_sync(dir);
	rmdir(dir);
	return ok;
}

static bool delete_files(const char *home, const char *node)
{
	static const char *const parts[] = { "/store", "/wal", "" };
	bool ok = true;

	for (size_t i = 0; ok && i < ARRAY_LEN(parts); i++) {
		char *dir = mem_fmt("%s/node-%s%s", home, node, parts[i]);

		ok = empty_directory(dir);
		free(dir);
	}
	if (ok)
		log_info("node %s is removed, and its files are deleted", node);
	return ok;
}

/* --- the steps */

static bool write_note(struct resize *z, struct bytes removing)
{
	char *path = mem_fmt("%s/" NOTE, z->home), *line = mem_fmt("%.*s\n", BYTES_ARG(removing));
	bool ok = file_replace(path, bytes_str(line), FILE_DURABLE) == 0;

	free(line);
	free(path);
	return ok;
}

static bool read_note(struct resize *z)
{
	if (!home_read_line(z->home, NOTE, z->removing, sizeof z->removing) || !cluster_is_name(z->removing))
		z->removing[0] = '\0';
	return home_has(z->home, NOTE) || write_note(z, BYTES_LIT(""));
}

static enum resize_state follow_answer(struct resize *z, const struct msg_host_sized *m)
{
	const char *removed = z->removing[0] != '\0' && !has_node(m->nodes, z->removing) ? z->removing : NULL;

	if (z->cluster.hosts_n == 0 && !update_cluster_file(z, m->nodes, removed))
		return RESIZE_FAILED;
	if (removed != NULL &&
	    (cluster_node(&z->cluster, removed) != NULL || !up_leftovers_node_has_ended(z->home, removed)))
		return RESIZE_WAITS;
	if (removed != NULL && !delete_files(z->home, removed))
		return RESIZE_FAILED;
	if (z->removing[0] != '\0' || (m->drained.n > 0 && !m->changed))
		return write_note(z, m->drained) ? RESIZE_STEPPED : RESIZE_FAILED;
	if (m->changed || m->draining)
		return m->changed ? RESIZE_STEPPED : RESIZE_DRAINS;
	if (!is_as_wished(z->home, &z->cluster, z->wish))
		return RESIZE_WAITS;
	return home_write_line(z->home, NOTE, NULL) == 0 ? RESIZE_DONE : RESIZE_FAILED;
}

static enum resize_state follow_refusal(struct resize *z, enum result r, struct bytes why)
{
	bool passes = r == RESULT_UNAVAILABLE || r == RESULT_NOT_READY || r == RESULT_UNKNOWN;

	if (r == RESULT_UNKNOWN_VERB)
		why = BYTES_LIT("the active autoadmin is of an earlier version; when every host has this version, run "
		                "`ddb upgrade finish`");
	if (r != z->said && why.n > 0 && (!passes || clock_ms() >= z->answered_ms + QUIET_MS)) {
		log_warn("this host cannot change its number of nodes or routers yet: %.*s", BYTES_ARG(why));
		z->said = r;
	}
	return passes ? RESIZE_WAITS : RESIZE_REFUSED;
}

static enum resize_state ask_for_step(struct resize *z)
{
	const struct cluster_host *self = host_cert_self(z->home, &z->cluster);
	const struct msg_host_size wish = { self != NULL ? (struct bytes){ self->key, sizeof self->key } : BYTES_NONE,
		                            z->wish.nodes, z->wish.routers, z->wish.memds };
	const struct rpc_admin q = { .request = admin_host_size(bytes_str(z->removing), &wish) };
	struct msg_admin_done done;
	struct buf answer = { 0 };
	struct msg_host_sized m;
	enum resize_state state;
	enum result r;

	log_mute(true); /* the daemons report the same connections */
	r = rpc_admin_call(z->rpc, &z->cluster, &q, &answer, &done);
	log_mute(false);
	if (r == RESULT_OK && admin_host_size_answer(done.body, &m)) {
		z->answered_ms = clock_ms();
		z->said = RESULT_OK;
		state = follow_answer(z, &m);
	} else {
		state = follow_refusal(z, r, done.text);
	}
	buf_fini(&answer);
	return state;
}

static enum resize_state step(struct resize *z)
{
	cluster_fini(&z->cluster);
	if (cluster_load(z->home, &z->cluster) != 0 || !read_note(z))
		return RESIZE_FAILED;
	if (z->rpc == NULL)
		z->rpc = rpc_open(z->home, &z->cluster);
	return ask_for_step(z);
}

static bool pause_quietly(struct resize *z, struct wait *w)
{
	bool in_time;

	log_mute(true);
	in_time = rpc_retry(z->rpc, w);
	log_mute(false);
	return in_time;
}

static void make_steps(const char *home, struct resize_wish wish, bool patient)
{
	struct resize z = { .home = home, .wish = wish, .answered_ms = clock_ms() };
	struct wait w = wait_begin(patient ? WAIT_FOREVER : BEGIN_MS, PACE);
	enum resize_state state;

	while ((state = step(&z)) != RESIZE_DONE && (patient || state <= RESIZE_WAITS)) {
		if (state == RESIZE_STEPPED)
			w.pace = PACE;
		else if (state == RESIZE_FAILED)
			wait_sleep_ms(RETRY_MS);
		else if (!pause_quietly(&z, &w))
			break;
	}
	if (state == RESIZE_WAITS || state == RESIZE_DRAINS)
		log_warn("this host is still changing its number of nodes or routers; `ddb status` shows the progress");
	rpc_close(z.rpc);
	cluster_fini(&z.cluster);
}

void resize_run(const char *home, struct resize_wish wish)
{
	make_steps(home, wish, true);
}

void resize_begin(const char *home, struct resize_wish wish)
{
	make_steps(home, wish, false);
}
