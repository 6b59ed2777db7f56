#include "rescue/rescue_home.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "home/files/home_mount.h"
#include "base/fault.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "base/text.h"
#include "crypto/host_keys.h"
#include "home/here.h"
#include "home/home.h"
#include "home/files/home_leftovers.h"
#include "home/home_rescue.h"
#include "home/home_timeline.h"
#include "home/host_cert.h"
#include "join/join_address.h"
#include "join/join_file.h"
#include "os/entropy.h"

#define NAMES_MAX 16 /* of a host, in its certificate */

static bool copy_file(const char *from_dir, const char *to_dir, const char *name)
{
	char *from = mem_fmt("%s/%s", from_dir, name), *to = mem_fmt("%s/%s", to_dir, name);
	struct buf text = { 0 };
	bool ok = file_read(from, &text) == 0;

	if (!ok)
		log_err("%s: %m", from);
	ok = ok && file_replace(to, buf_view(&text), FILE_DURABLE | FILE_SECRET) == 0;
	text_forget(&text);
	free(from);
	free(to);
	return ok;
}

/* --- the new files */

bool rescue_home_has_node(const char *home, const struct cluster_node *n)
{
	char *dir = mem_fmt("%s/node-%s", home, n->name), *identity, *store = home_leftovers_last_store(dir, &identity);
	bool has = (home_has(dir, "identity") || store != NULL) && here_has_addr(home, n->addr);

	free(dir);
	free(store);
	free(identity);
	return has;
}

/* The host keeps its key, by which the old hosts know who tells them to stop. */
static bool prepare_listed(const char *home, const char *stage, struct cluster *c)
{
	const struct cluster_host *self = cluster_host_of(c, &c->nodes[0]);
	struct buf list = { 0 };
	bool ok = self != NULL;

	if (ok)
		join_list_put(&list, c, self);
	ok = ok && join_list_apply(buf_view(&list), c);
	buf_fini(&list);
	if (!ok)
		log_err("%s/cluster: the lines of this host are malformed", home);
	return ok && cluster_save(stage, c) == 0 && host_cert_make_authority(stage, c->id) &&
	       copy_file(home, stage, HOST_CERT_OWN) && host_cert_issue(stage, c->id, c->hosts[0].addr);
}

static bool parse_tls(const char *addr, struct endpoint *e)
{
	return endpoint_parse_tls(addr, e) > 0;
}

/* If only lost hosts have run the program, the host of `node` runs it, at the port of the first of them. */
static void keep_own_addrs(const char *home, struct cluster_addrs *a, const char *node)
{
	struct cluster_addrs own = { 0 };
	struct endpoint was, here;

	for (size_t i = 0; i < a->n; i++)
		if (here_has_addr(home, a->v[i]))
			cluster_add_addr(&own, a->v[i]);
	if (own.n == 0 && a->n > 0 && parse_tls(a->v[0], &was) && parse_tls(node, &here)) {
		char *at = endpoint_text(here.host, was.port), *addr = mem_fmt("tls:%s", at);

		cluster_add_addr(&own, addr);
		free(addr);
		free(at);
	}
	MEM_FREE_ALL(a->v, a->n);
	*a = own;
}

struct names {
	struct endpoint v[NAMES_MAX];
	size_t n;
};

static void add_name(struct names *names, const char *addr)
{
	bool is_new = names->n < NAMES_MAX && parse_tls(addr, &names->v[names->n]);

	for (size_t i = 0; is_new && i < names->n; i++)
		is_new = strcmp(names->v[i].host, names->v[names->n].host) != 0;
	names->n += is_new;
}

static bool issue_certificate(const char *stage, const struct names *names)
{
	const char *args[5 + NAMES_MAX + 1] = { "ddb", "cert", "--home", stage, "host" };
	int status;

	for (size_t i = 0; i < names->n; i++)
		args[5 + i] = names->v[i].host;
	if (spawn_run(&(struct spawn_opts){ .args = args, .program = SPAWN_SELF, .err = SPAWN_NULL }, WAIT_FOREVER,
	              NULL, &status) == 0 &&
	    status == 0)
		return true;
	log_err("directory %s: `ddb cert host %s` has failed there; is the disk full?", stage, names->v[0].host);
	return false;
}

static bool prepare_by_hand(const char *home, const char *stage, struct cluster *c)
{
	struct cluster_addrs *kinds[] = { &c->memds, &c->autoadmin, &c->router, &c->gac };
	struct names names = { .n = 0 };

	for (size_t i = 0; i < c->nodes_n; i++)
		add_name(&names, c->nodes[i].addr);
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		keep_own_addrs(home, kinds[i], c->nodes[0].addr);
		for (size_t k = 0; k < kinds[i]->n; k++)
			add_name(&names, kinds[i]->v[k]);
	}
	return cluster_save(stage, c) == 0 && (names.n == 0 || issue_certificate(stage, &names));
}

static bool name_predecessor(const char *home, const char *stage, const struct cluster *old)
{
	char *path = mem_fmt("%s/" HOME_RESCUE_PREDECESSOR, stage), id[HOME_TIMELINE_BYTES];
	struct buf line = { 0 };
	bool ok;

	home_timeline_get(home, old, id);
	buf_fmt(&line, "%s\n", id);
	ok = file_replace(path, buf_view(&line), FILE_DURABLE) == 0;
	buf_fini(&line);
	free(path);
	return ok;
}

/* A listed host cannot be without its first node.  If that has no files, it rejoins as after the loss of its disk. */
static bool is_kept(const char *home, const struct cluster *old, const struct cluster_node *n)
{
	return rescue_home_has_node(home, n) || (cluster_host(old, n->name) != NULL && here_has_addr(home, n->addr));
}

bool rescue_home_prepare(const char *home, const struct cluster *old)
{
	char *stage = mem_fmt("%s/" HOME_RESCUE, home);
	struct cluster c = { 0 };
	bool ok = rescue_home_discard(home, old) && file_make_dir(home, HOME_RESCUE) && cluster_load(home, &c) == 0;

	if (ok && home_has(home, HOST_KEYS_FILE)) /* so that the new keys are encrypted */
		ok = copy_file(home, stage, HOST_KEYS_FILE);
	for (size_t i = 0; ok && i < old->nodes_n; i++)
		if (!is_kept(home, old, &old->nodes[i]))
			cluster_remove_node(&c, old->nodes[i].name);
	entropy_fill(c.id, sizeof c.id);
	ok = ok && (c.hosts_n > 0 ? prepare_listed : prepare_by_hand)(home, stage, &c) &&
	     name_predecessor(home, stage, old);
	cluster_fini(&c);
	free(stage);
	return ok;
}

static bool remove_stage(const char *dir)
{
	char *path = mem_fmt("%s/" HOME_RESCUE, dir);
	bool ok = !home_has(dir, HOME_RESCUE) || home_remove(path) == 0;

	free(path);
	return ok;
}

bool rescue_home_discard(const char *home, const struct cluster *old)
{
	bool ok = true;

	for (size_t i = 0; i < old->nodes_n; i++) {
		static const char *const places[] = { "/wal", "/store", "" };

		for (size_t k = 0; k < ARRAY_LEN(places); k++) {
			char *dir = mem_fmt("%s/node-%s%s", home, old->nodes[i].name, places[k]);

			ok &= remove_stage(dir);
			free(dir);
		}
	}
	return remove_stage(home) && ok;
}

/* --- the exchange */

/* The name has the beginning of the new cluster's id. */
static char *saved_name(const struct cluster *new)
{
	return mem_fmt(HOME_RESCUE_SAVED "%02x%02x%02x%02x", new->id[0], new->id[1], new->id[2], new->id[3]);
}

/* 0, or -1 after logging why. */
static int load_new(const char *home, struct cluster *new)
{
	char *stage = mem_fmt("%s/" HOME_RESCUE, home);
	int rc = cluster_load(stage, new);

	if (rc > 0)
		log_err("%s/cluster is missing, so the rescue cannot be finished; restore the old files as described "
		        "under FILES in ddb-rescue(1)",
		        stage);
	free(stage);
	return rc == 0 ? 0 : -1;
}

bool rescue_home_commit(const char *home)
{
	char *file = mem_fmt("%s/cluster", home), *name = NULL, *saved = NULL;
	struct cluster new = { 0 };
	bool ok = load_new(home, &new) == 0;

	if (ok) {
		name = saved_name(&new);
		saved = mem_fmt("%s/%s", home, name);
	}
	fault_hit("rescue.step");
	ok = ok && file_make_dir(home, name) && file_make_dir(saved, "tls") && copy_file(home, saved, "cluster") &&
	     file_replace(file, BYTES_LIT(HOME_RESCUE_UNFINISHED), FILE_DURABLE) == 0;
	cluster_fini(&new);
	free(file);
	free(name);
	free(saved);
	return ok;
}

bool rescue_home_is_committed(const char *home)
{
	char *file = mem_fmt("%s/cluster", home);
	struct buf text = { 0 };
	bool is = file_read(file, &text) == 0 && bytes_is(buf_view(&text), HOME_RESCUE_UNFINISHED);

	buf_fini(&text);
	free(file);
	return is;
}

/* Durably.  A file that is missing was moved before, or never existed. */
static bool move(const char *from_dir, const char *to_dir, const char *name)
{
	char *from = mem_fmt("%s/%s", from_dir, name), *to = mem_fmt("%s/%s", to_dir, name);
	bool ok = !home_has(from_dir, name) || (fault_hit("rescue.step") == 0 && rename(from, to) == 0 &&
	                                        file_sync_parent(to) == 0 && file_sync_parent(from) == 0);

	if (!ok)
		log_err("cannot rename %s to %s: %m", from, to);
	free(from);
	free(to);
	return ok;
}

/* The old files of a mount go to the directory `name` within it.  That gets its name when it has them all. */
static bool exchange_mount(const char *dir, const char *part, const char *name, bool replaced)
{
	char *mount = mem_fmt("%s/%s", dir, part), *stage = mem_fmt("%s/" HOME_RESCUE, mount);
	char *saved = mem_fmt("%s/%s", mount, name), *saving = mem_fmt("%s" FILE_TEMPORARY, saved);
	bool ok = true;

	if (!home_has(mount, name) && (ok = home_mount_move(mount, saving)) &&
	    (fault_hit("rescue.step") != 0 || rename(saving, saved) != 0 || file_sync(mount) != 0)) {
		file_failed(saved);
		ok = false;
	}
	ok = ok && (!replaced || home_mount_move(stage, mount));
	free(mount);
	free(stage);
	free(saved);
	free(saving);
	return ok;
}

/* Each of `replaced` goes to the directory `name` if a new one waits, and each of `dropped` in any case. */
static bool exchange(const char *dir, const char *name, const char *const *replaced, const char *const *dropped)
{
	char *stage = mem_fmt("%s/" HOME_RESCUE, dir), *saved = mem_fmt("%s/%s", dir, name);
	bool ok = file_make_dir(dir, name);

	for (; ok && *replaced != NULL; replaced++)
		ok = !home_has(stage, *replaced) || (move(dir, saved, *replaced) && move(stage, dir, *replaced));
	for (; ok && *dropped != NULL; dropped++)
		ok = move(dir, saved, *dropped);
	free(stage);
	free(saved);
	return ok;
}

static bool exchange_node(const char *home, const char *name, const char *node, bool is_listed)
{
	static const char *const parts[] = { "wal", "store" };
	static const char *const notes[] = { HOME_NOTICE, HOME_NEW, NULL };
	static const char *const none[] = { NULL };
	char *dir = mem_fmt("%s/node-%s", home, node);
	const char *data[ARRAY_LEN(parts) + 2] = { "identity" }, **next = data + 1;
	bool survives = is_listed && home_has(dir, HOME_RESCUE), ok = true;

	for (size_t i = 0; ok && i < ARRAY_LEN(parts); i++)
		if (home_mount_is(dir, parts[i]))
			ok = exchange_mount(dir, parts[i], name, survives);
		else
			*next++ = parts[i];
	ok = ok && (!home_has(dir, "") || exchange(dir, name, survives ? data : none, survives ? notes : data));
	free(dir);
	return ok;
}

char *rescue_home_finish(const char *home)
{
	static const char *const replaced[] = {
		HOST_CERT_AUTHORITY,     HOST_CERT_AUTHORITY_KEY, HOST_CERT_OWN, "tls/issued",
		HOME_RESCUE_PREDECESSOR, HOME_RESCUE_FENCE,       NULL
	};
	/* The archive's state is about the old cluster's folder of the repository. */
	static const char *const dropped[] = { JOIN_FILE_HOSTS, JOIN_ADDRESS_FILE, "archive-state", HOME_TIMELINE,
		                               NULL };
	struct cluster old = { 0 }, new = { 0 };
	char *stage, *name, *saved;
	bool ok;

	if (load_new(home, &new) != 0)
		return NULL;
	stage = mem_fmt("%s/" HOME_RESCUE, home);
	name = saved_name(&new);
	saved = mem_fmt("%s/%s", home, name);
	ok = cluster_load(saved, &old) == 0;
	if (!ok)
		log_err("%s/cluster cannot be read, so the rescue cannot be finished", saved);
	for (size_t i = 0; ok && i < old.nodes_n; i++)
		ok = exchange_node(home, name, old.nodes[i].name, cluster_node(&new, old.nodes[i].name) != NULL);
	ok = ok && exchange(home, name, replaced, dropped) && move(stage, saved, HOME_RESCUE_TEXT) &&
	     move(stage, saved, HOME_RESCUE_JSON) &&
	     (home_has(home, "started") || home_write_line(home, "started", "") == 0) && move(stage, home, "cluster");
	if (ok)
		rescue_home_discard(home, &old);
	cluster_fini(&old);
	cluster_fini(&new);
	free(stage);
	free(name);
	if (!ok)
		free(saved);
	return ok ? saved : NULL;
}
