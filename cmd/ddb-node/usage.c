#include "usage.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/mem.h"
#include "base/signals.h"
#include "disk/lsm/lsm.h"
#include "home/files/home_usage.h"
#include "replica/replica.h"

#define USAGE_POLL_MS 10

struct usage_job {
	atomic_uint refs; /* of the loop and of the thread */
	char *home, *archive_url;
	struct buf measured;
};

static void release_usage_job(struct usage_job *j)
{
	if (j == NULL || atomic_fetch_sub(&j->refs, 1) > 1)
		return;
	buf_fini(&j->measured);
	free(j->home);
	free(j->archive_url);
	free(j);
}

static void *run_usage_job(void *arg)
{
	struct usage_job *j = arg;

	home_usage_measure(j->home, j->archive_url, &j->measured);
	release_usage_job(j);
	return NULL;
}

static void tell_usage(const struct usage *u, struct usage_asker to, struct bytes home)
{
	struct lsm_purge_totals store = lsm_purge_totals(u->store, replica_change_log_bytes(u->node));
	struct msg_usage_told m = { .streams = store.change_logs,
		                    .obsolete = store.obsolete,
		                    .log = replica_log_bytes(u->node),
		                    .home = home };
	struct buf *b = net_answer(u->d->net, to.conn, to.rid, MSG_usage_told);

	if (b == NULL)
		return;
	log_trim_held(u->node, &m.lagging, &m.unarchived);
	msg_put_usage_told(b, &m, MSG_VERSION);
	net_answered(u->d->net, to.conn);
}

static void poll_usage_job(uv_timer_t *t)
{
	struct usage *u = t->data;

	if (atomic_load(&u->job->refs) > 1)
		return;
	for (size_t i = 0; i < u->asked && i < USAGE_ASKERS_MAX; i++)
		tell_usage(u, u->asker[i], buf_view(&u->job->measured));
	release_usage_job(u->job);
	u->job = NULL;
	u->asked = 0;
	uv_timer_stop(t);
}

/* Without a thread the answer lacks the home, and the tool says so. */
static void start_usage_job(struct usage *u)
{
	const char *url = daemon_cluster(u->d)->archive.url;
	pthread_t thread;

	u->job = mem_new(sizeof *u->job);
	u->job->home = mem_str(u->d->home);
	u->job->archive_url = url != NULL ? mem_str(url) : NULL;
	atomic_init(&u->job->refs, 2);
	if (signals_start_thread(&thread, NULL, 0, run_usage_job, u->job))
		pthread_detach(thread);
	else
		atomic_store(&u->job->refs, 1);
	uv_timer_start(&u->poll, poll_usage_job, USAGE_POLL_MS, USAGE_POLL_MS);
}

void usage_ask(struct usage *u, struct net_conn *c, uint64_t rid, struct bytes body)
{
	struct usage_asker asker = { net_conn_id(c), rid };
	struct msg_usage_ask m;

	if (!msg_get_usage_ask(body, &m, MSG_VERSION)) {
		net_conn_drop(c, "a malformed usage_ask");
	} else if (!m.walk) {
		tell_usage(u, asker, BYTES_NONE);
	} else {
		u->asker[u->asked++ % USAGE_ASKERS_MAX] = asker;
		if (u->job == NULL)
			start_usage_job(u);
	}
}

void usage_open(struct usage *u, struct daemon *d, const struct node *node, const struct lsm *store)
{
	*u = (struct usage){ .d = d, .node = node, .store = store };
	uv_timer_init(&d->loop, &u->poll);
	u->poll.data = u;
}

void usage_close(struct usage *u)
{
	if (u->d == NULL)
		return;
	release_usage_job(u->job);
	uv_close((uv_handle_t *)&u->poll, NULL);
}
