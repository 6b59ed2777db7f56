/* The facts that only this host's files and processes show. */
#include <dirent.h>
#include <mntent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "admin/children.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "encrypt/census/encrypt_archive.h"
#include "encrypt/encrypt_home.h"
#include "home/here.h"
#include "home/files/home_leftovers.h"
#include "home/host_cert.h"
#include "home/supervisor.h"
#include "join/join_link.h"
#include "join/join_list.h"
#include "os/diskfree.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_file.h"
#include "status/status.h"

/* The ddb-hostd of an earlier version has no socket.  A handshake shows that it serves. */
static void try_hostd_port(struct status *s)
{
	const struct cluster_host *self = host_cert_self(s->home, &s->cluster);
	const struct cluster_node *node = self != NULL ? cluster_node(&s->cluster, self->name) : NULL;
	struct join_link l;
	struct tls_ctx *tls;
	struct endpoint at;

	if (node == NULL || !join_list_host_of(bytes_str(node->addr), &at) || (tls = join_link_ctx(s->home)) == NULL)
		return;
	if (!join_link_dial(&l, tls, &at))
		s->local.hostd_fault = mem_str(l.why);
	join_link_close(&l);
	tls_ctx_free(tls);
}

/* A supervisor tells its level before it starts a daemon.  So one that has no daemon yet is not old. */
static unsigned level_here(const struct status *s)
{
	unsigned level = s->up > 0 ? supervisor_level(s->home) : 0;
	struct children all;

	if (level != SUPERVISOR_LEVEL_UNTOLD || s->supervisor == 0 || !children_are_visible(s->supervisor))
		return level;
	children_list(s->supervisor, &all);
	level = all.n > 0 ? level : 0;
	children_fini(&all);
	return level;
}

static void add_leftover(void *arg, const struct home_leftover *found)
{
	*(uint64_t *)arg += found->bytes;
}

static void read_leftovers(struct status *s)
{
	DIR *d = opendir(s->home);

	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;) {
		struct bytes node = bytes_str(e->d_name);
		struct status_leftover found = { 0 };

		if (!bytes_skip(&node, BYTES_LIT("node-")) || cluster_node(&s->cluster, (const char *)node.p) != NULL)
			continue;
		found.dir = mem_fmt("%s/%s", s->home, e->d_name);
		home_leftovers_each(found.dir, true, add_leftover, &found.bytes);
		if (found.bytes > 0)
			MEM_PUSH(s->local.leftovers, s->local.leftovers_n, found);
		else
			free(found.dir);
	}
	if (d != NULL)
		closedir(d);
}

static void read_settings(struct status *s)
{
	struct status_local *l = &s->local;
	struct settings_list of_host;

	if (settings_file_read(s->home, SETTINGS_FILE_HOST, &of_host, &l->settings_fault) >= 0)
		buf_clear(&l->settings_fault);
	settings_list_fini(&of_host);
	settings_copy_load(s->home, &l->settings);
	l->scrub_is_off = settings_file_number(s->home, SETTING_SCRUB) == 0;
}

static void read_encryption(struct status *s)
{
	struct status_local *l = &s->local;

	if (encrypt_home_would_start(s->home, &s->source, &l->key_fault))
		buf_clear(&l->key_fault);
	l->demands_encryption = settings_file_is_on(s->home, SETTING_ENCRYPTION);
	l->lacks_archive_key = l->demands_encryption && encrypt_archive_lacks_key(s->home, &s->cluster);
}

/* From the table of mounts, because the directory itself may hang.  To be freed; NULL: not known. */
static char *file_system_of(const char *path)
{
	FILE *mounts = setmntent("/proc/self/mounts", "r");
	char *type = NULL;
	size_t longest = 0;

	if (mounts == NULL)
		return NULL;
	for (const struct mntent *m; (m = getmntent(mounts)) != NULL;) {
		size_t n = strlen(m->mnt_dir);

		if (n < longest || strncmp(path, m->mnt_dir, n) != 0 || (n > 1 && path[n] != '/' && path[n] != '\0'))
			continue;
		free(type);
		type = mem_str(m->mnt_type);
		longest = n;
	}
	endmntent(mounts);
	return type;
}

/* Only nodes that have answered are tried, so no name is looked up that does not resolve. */
static const char *own_node_addr(const struct status *s)
{
	for (const struct status_process *p = s->processes; p < s->processes + s->processes_n; p++) {
		bool may_be = p->node != NULL && p->host != NULL && home_has(s->home, p->name);

		if (may_be && (p->up ? here_has_addr(s->home, p->host) : p->here))
			return p->host;
	}
	return NULL;
}

void status_local_read(struct status *s, enum status_depth depth)
{
	const char *archive = s->cluster.archive.url;
	struct status_local *l = &s->local;
	char *option = home_option(s->home);
	struct diskfree room = { 0 };

	l->is_default = option[0] == '\0';
	free(option);
	l->addr = own_node_addr(s);
	l->loss = home_loss(s->home);
	l->source = trouble_source(s->home);
	l->scrub_trouble = trouble_of_scrub(s->home);
	l->notice = home_notice(s->home, &s->cluster);
	l->supervisor_level = level_here(s);
	l->disk_is_full = diskfree_of(s->home, &room) && diskfree_is_full(&room);
	l->free_bytes = room.free;
	read_settings(s);
	if (s->census.regions > 0)
		read_encryption(s);
	if (!s->hostd.up && s->hostd.hangs == 0)
		try_hostd_port(s);
	if (depth >= STATUS_TABLES)
		read_leftovers(s);
	l->kit = depth == STATUS_ALL && archive != NULL ? kit_home_state(s->home, &s->cluster) : KIT_UNKNOWN;
	if (depth == STATUS_ALL && archive != NULL && !cluster_archives_all(&s->cluster))
		l->archive_file_system = file_system_of(archive + strlen("dir:"));
}

void status_local_fini(struct status_local *l)
{
	while (l->leftovers_n > 0)
		free(l->leftovers[--l->leftovers_n].dir);
	free(l->leftovers);
	free(l->source);
	free(l->scrub_trouble);
	free(l->notice);
	free(l->hostd_fault);
	free(l->archive_file_system);
	buf_fini(&l->settings_fault);
	buf_fini(&l->key_fault);
	settings_msg_fini(&l->settings);
}
