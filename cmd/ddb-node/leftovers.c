#include "leftovers.h"

#include <dirent.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "home/home.h"
#include "home/files/home_leftovers.h"
#include "os/diskfree.h"

#define ROUND_MS 250
#define IDLE_ROUND_MS 3000
#define START_WAIT_MS 10000
#define ANSWER_MS 2000
#define SPARE_PART 5 /* of the disk is left for compactions beside both stores */

/* The numbered files go first, so a directory that is half deleted still has the mark that allows the rest. */
static void delete_leftover(const char *dir)
{
	DIR *d = opendir(dir);

	for (const struct dirent *e; d != NULL && (e = readdir(d)) != NULL;)
		if (e->d_name[0] == '0')
			unlinkat(dirfd(d), e->d_name, 0);
	if (d != NULL)
		closedir(d);
	home_remove(dir);
}

static void visit_leftover(void *arg, const struct home_leftover *found)
{
	struct leftovers *l = arg;
	struct diskfree room;
	bool in_the_way = found->bytes > 0 && identity_is_replaceable(l->id, found->path) &&
	                  diskfree_of(found->path, &room) &&
	                  room.free < found->bytes + MIN(room.size / SPARE_PART, found->bytes) + 2 * room.floor;

	l->round.bytes += found->bytes;
	l->round.in_the_way |= in_the_way;
	if (!in_the_way || !l->round.may_delete)
		return;
	log_warn("deleting %s: the node needs its %llu MB of disk space, and no partition depends on that old data",
	         found->path, (unsigned long long)(found->bytes >> 20));
	delete_leftover(found->path);
}

static void run_round(void *arg)
{
	struct leftovers *l = arg;

	home_leftovers_each(l->id->dir, false, visit_leftover, l);
	atomic_store(&l->round.done, true);
}

static void begin_round(struct leftovers *l, bool may_delete)
{
	l->round = (struct leftovers_round){ .may_delete = may_delete };
	l->running = uv_thread_create(&l->thread, run_round, l) == 0;
}

static void on_complete(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct leftovers *l = arg;

	l->asking = false;
	if (l->d != NULL)
		begin_round(l, m != NULL && result == RESULT_OK);
}

static void ask_complete(struct leftovers *l)
{
	l->asking = true;
	rpc_admin_send(&(struct rpc_admin_async){ .peer = l->autoadmin,
	                                          .request = admin_complete(),
	                                          .deadline_ms = clock_ms() + ANSWER_MS },
	               on_complete, l);
}

static void on_round_due(uv_timer_t *t)
{
	struct leftovers *l = t->data;

	if (l->asking || (l->running && !atomic_load(&l->round.done)))
		return;
	if (l->running) {
		uv_thread_join(&l->thread);
		l->running = false;
		l->bytes = l->round.bytes;
		l->in_the_way = l->round.in_the_way;
	}
	if (l->in_the_way && l->autoadmin == NULL)
		l->autoadmin = daemon_dial(l->d, &daemon_cluster(l->d)->autoadmin, NET_AUTOADMIN);
	uv_timer_start(t, on_round_due, l->in_the_way ? ROUND_MS : IDLE_ROUND_MS, ROUND_MS);
	if (l->bytes == 0)
		uv_timer_stop(t);
	else if (l->in_the_way && l->autoadmin != NULL)
		ask_complete(l);
	else
		begin_round(l, false);
}

void leftovers_look(struct leftovers *l)
{
	if (l->bytes > 0)
		return; /* the rounds go on */
	l->round = (struct leftovers_round){ .may_delete = false };
	run_round(l);
	l->bytes = l->round.bytes;
	l->in_the_way = l->round.in_the_way;
	if (l->bytes > 0)
		uv_timer_start(&l->timer, on_round_due, 0, ROUND_MS);
}

/* Snapshots would fill the disk sooner than autoadmin answers.  But a node with rows may be needed for that answer. */
static bool must_wait(const struct leftovers *l)
{
	char *store = mem_fmt("%s/store", l->id->dir);
	struct diskfree room;
	bool must = l->in_the_way && (!l->id->used || (diskfree_of(store, &room) && diskfree_is_full(&room)));

	free(store);
	return must;
}

void leftovers_open(struct leftovers *l, struct daemon *d, const struct identity *id)
{
	uint64_t until_ms = clock_ms() + START_WAIT_MS;

	*l = (struct leftovers){ .d = d, .id = id };
	uv_timer_init(&d->loop, &l->timer);
	l->timer.data = l;
	leftovers_look(l);
	while (must_wait(l) && clock_ms() < until_ms && !d->draining)
		uv_run(&d->loop, UV_RUN_ONCE);
	if (must_wait(l))
		log_warn("%s: the node needs the disk space of its lost-* files, but keeps them until all partitions "
		         "are complete on other nodes",
		         id->dir);
}

void leftovers_close(struct leftovers *l)
{
	if (l->running)
		uv_thread_join(&l->thread);
	l->d = NULL;
	uv_close((uv_handle_t *)&l->timer, NULL);
}
