#include "scrub.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "base/text.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/home_memory.h"

#define PAUSE_FACTOR 9     /* without --limit-rate, pause so many times as long as a request took, */
#define PAUSE_US_MAX 20000 /* but no longer than this: a request may be slow for other reasons */

const char *const scrub_levels[] = { "sums", "disk", "reference", "regions", NULL };

static char *state_path(const struct scrub *s)
{
	if (s->level <= SCRUB_DISK)
		return mem_fmt("%s/state", s->dir);
	return mem_fmt("%s/state-%s", s->dir, scrub_levels[s->level]);
}

int scrub_file_failure(void)
{
	return errno == ENOKEY ? DDB_EXIT_USAGE : DDB_EXIT_IO;
}

static int load_state(struct scrub *s)
{
	char *path = state_path(s);
	struct buf text = { 0 }, why = { 0 };
	int found = sealed_file_read(path, &text, &why), code = 0;

	if (found < 0 && errno != EBADMSG) {
		code = scrub_file_failure();
		log_err("%.*s", BYTES_ARG(why));
	} else if (found < 0 || !state_parse(&s->state, buf_view(&text))) {
		log_warn("state file %s is damaged, so the scrub verifies everything again", path);
	}
	buf_fini(&why);
	buf_fini(&text);
	free(path);
	return code;
}

/* Without the key a run could save nothing of what it finds. */
static int load_key(const struct scrub *s)
{
	struct buf why = { 0 };
	uint64_t key;
	bool ok = host_keys_current(s->home, &key, &why);

	return log_unless(ok, &why) ? 0 : DDB_EXIT_USAGE;
}

int scrub_open(struct scrub *s, const struct scrub_options *o)
{
	int code;

	*s = (struct scrub){
		.home = home_region_find(&o->where),
		.lock = -1,
		.stop = { .fd = -1 },
		.level = (enum scrub_level)o->level,
	};
	if (s->home == NULL || home_memory_enter(s->home) != 0)
		return DDB_EXIT_USAGE;
	s->bin = spawn_own_dir();
	if (s->bin == NULL) {
		log_err(SPAWN_SELF ": %m");
		return DDB_EXIT_USAGE;
	}
	log_limit(o->quiet ? LOG_LEVEL_ERR : o->verbose ? LOG_LEVEL_INFO : LOG_LEVEL_WARN);
	s->dir = mem_fmt("%s/scrub", s->home);
	switch (cluster_load(s->home, &s->cluster)) {
	case 0:
		break;
	case 1:
		log_err("%s: there is no cluster in this directory; check --home or DDB_HOME", s->home);
		home_installed_mention(s->home);
		return DDB_EXIT_USAGE;
	default:
		return DDB_EXIT_USAGE;
	}
	if (mkdir(s->dir, 0755) != 0 && errno != EEXIST)
		return file_failed(s->dir);
	code = load_key(s);
	if (code != 0)
		return code;
	s->link = rpc_open(s->home, &s->cluster);
	return load_state(s);
}

void scrub_close(struct scrub *s)
{
	rpc_close(s->link);
	signals_close(&s->stop);
	if (s->lock >= 0)
		close(s->lock);
	state_fini(&s->state);
	text_forget(&s->salt);
	cluster_fini(&s->cluster);
	free(s->home);
	free(s->dir);
	free(s->bin);
}

int scrub_lock(struct scrub *s)
{
	char *path = mem_fmt("%s/lock", s->dir);
	int code = 0;

	s->lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0644);
	if (s->lock < 0) {
		code = file_failed(path);
	} else if (flock(s->lock, LOCK_EX | LOCK_NB) != 0) {
		log_warn("another run is under way (it has locked %s); try again later", path);
		code = DDB_EXIT_BUSY;
	}
	free(path);
	return code == 0 ? signals_open(&s->stop, (const int[]){ SIGTERM, SIGINT, 0 }) : code;
}

bool scrub_must_stop(struct scrub *s)
{
	return signals_asked(&s->stop) || (s->end_ms > 0 && clock_ms() >= s->end_ms);
}

void scrub_throttle(struct scrub *s, uint64_t began_us, uint64_t bytes)
{
	uint64_t took = clock_us() - began_us,
		 rest_us = took * PAUSE_FACTOR < PAUSE_US_MAX ? took * PAUSE_FACTOR : PAUSE_US_MAX;

	if (s->bytes_per_s > 0) {
		uint64_t due = bytes * 1000000 / s->bytes_per_s;

		rest_us = due > took ? due - took : 0;
	}
	if (rest_us > 0)
		rpc_rest(s->link, (rest_us + 999) / 1000);
}

int scrub_save(const struct scrub *s)
{
	char *path = state_path(s);
	struct buf text = { 0 };
	int code;

	state_print(&s->state, &text);
	code = sealed_file_replace(s->home, path, buf_view(&text), FILE_DURABLE) == 0 ? 0 : scrub_file_failure();
	buf_fini(&text);
	free(path);
	return code;
}

bool scrub_paused(const struct scrub *s, uint64_t now, uint64_t *until)
{
	char *path = mem_fmt("%s/paused", s->dir);
	struct buf text = { 0 };
	bool there = file_read(path, &text) == 0;

	buf_u8(&text, 0);
	*until = there ? strtoull((const char *)text.p, NULL, 10) : 0;
	buf_fini(&text);
	free(path);
	return there && (*until == 0 || now < *until);
}

const char *scrub_node(const struct scrub *s, const char *addr)
{
	char *whole = cluster_addr(s->home, addr);
	const char *name = addr;

	for (size_t i = 0; i < s->cluster.nodes_n && name == addr; i++) {
		char *one = cluster_addr(s->home, s->cluster.nodes[i].addr);

		if (strcmp(one, whole) == 0)
			name = s->cluster.nodes[i].name;
		free(one);
	}
	free(whole);
	return name;
}
