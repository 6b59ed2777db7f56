#include "follow.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "os/file_watch.h"
#include "base/wait.h"
#include "daemon/daemon.h"
#include "home/home.h"
#include "calls/rpc_admin.h"
#include "join/join_address.h"
#include "join/join_file.h"

#define ANSWER_MS 1000
#define TELL_MS 5000
#define REOPEN_MS 10000 /* while no autoadmin answers, their names are looked up again so often */
#define OTHERS_MS 5000  /* while autoadmin answers, another host is asked so often */

struct follower {
	const struct hostd *h;
	struct cluster cluster;
	struct file_watch file; /* of the cluster file */
	struct rpc *rpc;        /* NULL: the file cannot be read */
	uint64_t reopen_ms, others_ms;
	uint64_t version; /* of the catalogue, when it was last read */
	uint64_t tell_ms; /* the earliest time to tell a new address again */
	size_t turn;      /* the host to ask next */
};

static bool has_file_changed(struct follower *f)
{
	char *path = mem_fmt("%s/cluster", f->h->home);
	bool changed = file_watch_has_changed(&f->file, path);

	free(path);
	return changed;
}

/* This also undoes what somebody has edited in the lines that follow from the hosts. */
static void reopen(struct follower *f)
{
	rpc_close(f->rpc);
	cluster_fini(&f->cluster);
	join_file_update(f->h->home, f->h->key, BYTES_NONE);
	f->rpc = cluster_load(f->h->home, &f->cluster) == 0 ? rpc_open(f->h->home, &f->cluster) : NULL;
	f->reopen_ms = clock_ms() + REOPEN_MS;
	f->version = 0;
	metrics_set(&f->h->stats->hosts, (int64_t)f->cluster.hosts_n);
}

static bool ask_autoadmin(struct follower *f)
{
	uint8_t version[sizeof f->version];
	const struct rpc_admin q = { .verb = "hosts", .body = { version, sizeof version }, .answer_ms = ANSWER_MS };
	struct buf answer = { 0 };
	struct msg_host_list list;
	struct msg_admin_done m;
	bool answered;

	store_u64(version, home_has(f->h->home, JOIN_FILE_HOSTS) ? f->version : 0);
	answered = rpc_admin_call(f->rpc, &f->cluster, &q, &answer, &m) == RESULT_OK;
	if (answered && msg_get_host_list(m.body, &list, MSG_VERSION) &&
	    join_file_update(f->h->home, f->h->key, m.body))
		f->version = list.version;
	buf_fini(&answer);
	metrics_add(answered ? &f->h->stats->answered : &f->h->stats->unanswered, 1);
	return answered;
}

/* `ddb address` has left that to us, if the cluster could not be asked or the command was killed. */
static void tell_address(struct follower *f)
{
	const struct cluster_host *self = cluster_host_with(&f->cluster, f->h->key);
	struct buf why = { 0 };
	const char *addr;

	if (self == NULL || clock_ms() < f->tell_ms || !join_address_is_untold(f->h->home, &f->cluster, self))
		return;
	addr = cluster_node(&f->cluster, self->name)->addr;
	if (join_address_tell(f->rpc, &f->cluster, self, addr, false, 0, &why) != RESULT_OK && why.n > 0) {
		log_warn("the cluster does not take %s as the address of this host: %.*s", addr, BYTES_ARG(why));
		f->tell_ms = clock_ms() + TELL_MS;
	}
	buf_fini(&why);
}

/* A list that lacks this host counts only if it is later than ours: else it is from before we joined. */
static void take_news(const struct hostd *h, const struct msg_hosts_told *m)
{
	struct msg_host_list ours;
	struct buf raw;

	join_file_read(h->home, &raw, &ours);
	if (m->version > ours.version && m->list.n > 0)
		join_file_update(h->home, h->key, m->list);
	else if (m->version > ours.version && ours.version > 0)
		join_file_mark_removed(h->home);
	buf_fini(&raw);
}

/*
 * The active autoadmin may be on a host that we have not heard of, or may no longer admit us.  Or it is that of hosts
 * which were lost, and have come back after `ddb rescue` has made another cluster of the survivor.
 */
static void ask_next_host(struct follower *f)
{
	const struct cluster_host *other = &f->cluster.hosts[f->turn++ % f->cluster.hosts_n];
	const struct cluster_node *node = cluster_node(&f->cluster, other->name);
	struct msg_hosts_told m;
	struct endpoint at;
	struct join_link l;
	struct bytes body;
	unsigned type;

	if (other == cluster_host_with(&f->cluster, f->h->key) || node == NULL ||
	    !join_list_host_of(bytes_str(node->addr), &at))
		return;
	if (join_link_dial_within(&l, f->h->tls, &at, ANSWER_MS) && cluster_host_with(&f->cluster, l.peer) == other &&
	    join_link_send(&l, MSG_hosts_ask, BYTES_NONE, ANSWER_MS) &&
	    join_link_receive(&l, JOIN_LINK_ANSWER_BYTES_MAX, ANSWER_MS, &type, &body) && type == MSG_hosts_told &&
	    msg_get_hosts_told(body, &m, MSG_VERSION))
		take_news(f->h, &m);
	join_link_close(&l);
}

static void rest(struct follower *f)
{
	if (f->rpc != NULL)
		rpc_rest(f->rpc, FOLLOW_EVERY_MS);
	else
		wait_sleep_ms(FOLLOW_EVERY_MS);
}

void follow_run(const struct hostd *h)
{
	struct follower f = { .h = h, .others_ms = clock_ms() + OTHERS_MS };
	bool answered;

	for (; !home_has(h->home, JOIN_FILE_REMOVED); rest(&f)) {
		metrics_add(&h->stats->rounds, 1);
		daemon_reload(h->daemon, false);
		if (has_file_changed(&f) || clock_ms() >= f.reopen_ms)
			reopen(&f);
		if (f.rpc == NULL || f.cluster.hosts_n == 0)
			continue;
		tell_address(&f);
		answered = ask_autoadmin(&f);
		if (answered)
			f.reopen_ms = clock_ms() + REOPEN_MS;
		if (!answered || clock_ms() >= f.others_ms) {
			ask_next_host(&f);
			f.others_ms = clock_ms() + OTHERS_MS;
		}
	}
	rpc_close(f.rpc);
	cluster_fini(&f.cluster);
}
