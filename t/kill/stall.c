#include "stall.h"

#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "load.h"
#include "base/log.h"
#include "base/mem.h"

#define PERIOD_NS ((int64_t)10 * 1000000)

struct stall {
	pthread_t thread;
	pthread_mutex_t lock;                            /* of all below but fd */
	int64_t stood_ns, since_ns;                      /* until since; when this round began */
	bool over;
	int fd;
};

/* Of a round that lasts since then. */
static int64_t excess(const struct stall *s, int64_t now)
{
	return now - s->since_ns > PERIOD_NS + (int64_t)STALL_MS * 1000000 ? now - s->since_ns - PERIOD_NS : 0;
}

static bool next_round(struct stall *s)
{
	int64_t now = load_now_ns();
	bool over;

	pthread_mutex_lock(&s->lock);
	s->stood_ns += excess(s, now);
	s->since_ns = now;
	over = s->over;
	pthread_mutex_unlock(&s->lock);
	return !over;
}

static void *run(void *arg)
{
	static const char page[4096];
	struct stall *s = arg;

	while (next_round(s)) {
		nanosleep(&(struct timespec){ .tv_nsec = PERIOD_NS }, NULL);
		if (pwrite(s->fd, page, sizeof page, 0) != sizeof page || fdatasync(s->fd) != 0)
			log_warn("the disk is not watched: %m");
	}
	return NULL;
}

struct stall *stall_start(const char *dir)
{
	struct stall *s = mem_new(sizeof *s);
	char *path = mem_fmt("%s/stall", dir);
	int rc;

	s->fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	assert(s->fd >= 0);
	unlink(path);
	free(path);
	pthread_mutex_init(&s->lock, NULL);
	s->since_ns = load_now_ns();
	rc = pthread_create(&s->thread, NULL, run, s);
	assert(rc == 0);
	return s;
}

int64_t stall_ns(struct stall *s)
{
	int64_t ns;

	pthread_mutex_lock(&s->lock);
	ns = s->stood_ns + excess(s, load_now_ns());
	pthread_mutex_unlock(&s->lock);
	return ns;
}

void stall_end(struct stall *s)
{
	pthread_mutex_lock(&s->lock);
	s->over = true;
	pthread_mutex_unlock(&s->lock);
	pthread_join(s->thread, NULL);
	pthread_mutex_destroy(&s->lock);
	close(s->fd);
	free(s);
}
