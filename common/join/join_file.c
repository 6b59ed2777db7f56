#include "join/join_file.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "home/home.h"
#include "join/join_address.h"

#define REMOVED \
	"this host was removed from the cluster, or another has joined in its place, or a rescue has shut it out"
#define RESCUED_CODE "rescued: "
#define SHUT_OUT "another host has become a new cluster while this host was away: a rescue has shut it out"

void join_file_read(const char *home, struct buf *raw, struct msg_host_list *out)
{
	char *path = mem_fmt("%s/" JOIN_FILE_HOSTS, home);

	buf_init(raw, JOIN_FILE_BYTES_MAX);
	if (file_read(path, raw) != 0 || !msg_get_host_list(buf_view(raw), out, MSG_VERSION)) {
		buf_clear(raw);
		*out = (struct msg_host_list){ 0 };
	}
	free(path);
}

bool join_file_write(const char *home, struct bytes list)
{
	char *path = mem_fmt("%s/" JOIN_FILE_HOSTS, home);
	bool ok = file_replace(path, list, FILE_DURABLE) == 0;

	free(path);
	return ok;
}

static bool is_well_formed(struct bytes list, struct msg_host_list *out)
{
	struct cluster c = { .level = FORMAT_LEVEL_HOSTS };
	bool good = msg_get_host_list(list, out, MSG_VERSION) && join_list_apply(out->hosts, &c);

	if (!good)
		log_err("a list of hosts is malformed, and is ignored");
	cluster_fini(&c);
	return good;
}

bool join_file_mark_new(const char *home, const struct cluster *c, const struct cluster_host *self, uint32_t above)
{
	for (const struct cluster_node *n = c->nodes; n < c->nodes + c->nodes_n; n++)
		if (n->number > above && cluster_host_of(c, n) == self && !home_mark_new(home, n->name))
			return false;
	return true;
}

static bool follow(const char *home, const uint8_t own[CLUSTER_KEY_BYTES], struct bytes hosts, struct cluster *c)
{
	struct buf before = { 0 }, after = { 0 }, moved = { 0 };
	uint32_t highest = 0;
	bool ok;

	if (!join_address_apply(home, hosts, own, &moved)) {
		buf_fini(&moved);
		return false;
	}
	for (size_t i = 0; i < c->nodes_n; i++)
		highest = MAX(highest, c->nodes[i].number);
	cluster_print(c, &before);
	ok = join_list_apply(buf_view(&moved), c);
	cluster_print(c, &after);
	if (!ok) {
		log_err("%s/" JOIN_FILE_HOSTS " is damaged; delete it, and it is fetched again", home);
	} else if (cluster_host_with(c, own) == NULL) {
		ok = join_file_mark_removed(home);
	} else if (!bytes_eq(buf_view(&before), buf_view(&after))) {
		log_info("updating the cluster file; it lists %zu host%s", c->hosts_n, c->hosts_n == 1 ? "" : "s");
		join_file_mark_new(home, c, cluster_host_with(c, own), highest);
		ok = cluster_save(home, c) == 0;
	}
	buf_fini(&before);
	buf_fini(&after);
	buf_fini(&moved);
	return ok;
}

bool join_file_update(const char *home, const uint8_t own[CLUSTER_KEY_BYTES], struct bytes list)
{
	struct msg_host_list stored, news;
	struct cluster c = { 0 };
	int lock = cluster_lock(home, &c);
	struct buf raw;
	bool ok;

	if (lock < 0)
		return false;
	join_file_read(home, &raw, &stored);
	ok = list.n == 0 || is_well_formed(list, &news);
	/* Also with the same hosts: a list between the two versions may have a host that was removed since. */
	if (ok && list.n > 0 && news.version > stored.version) {
		ok = join_file_write(home, list);
		stored = news;
	}
	ok = ok && (stored.version == 0 || follow(home, own, stored.hosts, &c));
	close(lock);
	cluster_fini(&c);
	buf_fini(&raw);
	return ok;
}

bool join_file_mark_removed(const char *home)
{
	return home_has(home, JOIN_FILE_REMOVED) || home_write_line(home, JOIN_FILE_REMOVED, REMOVED) == 0;
}

bool join_file_mark_shut_out(const char *home)
{
	return home_has(home, JOIN_FILE_REMOVED) ||
	       home_write_line(home, JOIN_FILE_REMOVED, RESCUED_CODE SHUT_OUT) == 0;
}

bool join_file_is_shut_out(const char *home)
{
	char code[sizeof RESCUED_CODE];

	return home_read_line(home, JOIN_FILE_REMOVED, code, sizeof code) && strcmp(code, RESCUED_CODE) == 0;
}

bool join_file_say_removed(const char *home)
{
	if (!home_has(home, JOIN_FILE_REMOVED))
		return false;
	if (join_file_is_shut_out(home))
		log_err(SHUT_OUT ", so it no longer serves requests.  Send its clients to the new cluster.  To join "
		                 "that cluster, move %s away, and run `ddb join` with a new token; the old files may "
		                 "have writes that the new cluster is missing (ddb-rescue(1))",
		        home);
	else
		log_err(REMOVED "; to join as a new host, delete %s and run `ddb join`", home);
	return true;
}
