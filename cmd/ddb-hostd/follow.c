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
#include "join/join_watch.h"

#define ANSWER_MS 1000
#define TELL_MS 5000
#define REOPEN_MS 10000 /* while no autoadmin answers, their names are looked up again so often */

struct follower {
	const struct hostd *h;
	struct cluster cluster;
	struct file_watch file; /* of the cluster file */
	struct rpc *rpc;        /* NULL: the file cannot be read */
	uint64_t reopen_ms;
	struct join_watch others;
	uint64_t version; /* of the catalogue, when it was last read */
	uint64_t tell_ms; /* the earliest time to tell a new address again */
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

static bool poll_autoadmin(struct follower *f)
{
	const struct msg_hosts_since since = { home_has(f->h->home, JOIN_FILE_HOSTS) ? f->version : 0 };
	const struct rpc_admin q = { .request = admin_hosts(&since), .answer_ms = ANSWER_MS };
	struct buf answer = { 0 };
	struct msg_host_list list;
	struct msg_admin_done m;
	bool answered;

	answered = rpc_admin_call(f->rpc, &f->cluster, &q, &answer, &m) == RESULT_OK;
	if (answered && admin_hosts_answer(m.body, &list) && join_file_update(f->h->home, f->h->key, m.body))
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
		log_warn("the cluster does not accept %s as the address of this host: %.*s", addr, BYTES_ARG(why));
		f->tell_ms = clock_ms() + TELL_MS;
	}
	buf_fini(&why);
}

static bool is_among(struct bytes down, const struct cluster_host *h)
{
	struct msg_host host;
	struct bytes part;

	while (msg_list_next(&down, &part))
		if (admin_hosts_down_answer(part, &host) && bytes_is(host.name, h->name))
			return true;
	return false;
}

/* A question to another host costs a handshake.  It is needless while that host's node answers our autoadmin. */
static void put_off_questions(struct follower *f)
{
	const struct rpc_admin q = { .request = admin_hosts_down(), .answer_ms = ANSWER_MS };
	struct buf answer = { 0 };
	struct msg_admin_done m;

	if (rpc_admin_call(f->rpc, &f->cluster, &q, &answer, &m) == RESULT_OK)
		for (size_t i = 0; i < f->cluster.hosts_n; i++)
			if (!is_among(m.body, &f->cluster.hosts[i]))
				join_watch_put_off(&f->others, f->cluster.hosts[i].key);
	buf_fini(&answer);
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
	struct follower f = { .h = h, .others.own = h->key };

	for (; !home_has(h->home, JOIN_FILE_REMOVED); rest(&f)) {
		metrics_add(&h->stats->rounds, 1);
		daemon_reload(h->daemon, false);
		if (has_file_changed(&f) || clock_ms() >= f.reopen_ms)
			reopen(&f);
		if (f.rpc == NULL || f.cluster.hosts_n == 0)
			continue;
		tell_address(&f);
		if (poll_autoadmin(&f)) {
			f.reopen_ms = clock_ms() + REOPEN_MS;
			put_off_questions(&f);
		}
		join_watch_step(&f.others, h->home, &f.cluster, cluster_host_with(&f.cluster, h->key));
	}
	join_watch_fini(&f.others);
	rpc_close(f.rpc);
	cluster_fini(&f.cluster);
}
