#include "rescue/survivor.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "home/files/home_mount.h"
#include "home/home_rescue.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "disk/run/run.h"
#include "disk/sector.h"
#include "base/wait.h"
#include "check.h"
#include "home/home.h"
#include "home/files/home_store.h"
#include "os/entropy.h"
#include "store/system_row.h"

#define ADVICE "`ddb-node --rows %s` prints the items that can be read, and `ddb-archive recover` restores an archive"
#define SEGMENT_BYTES (16u << 20)
#define CHUNK_BYTES (1u << 20)
#define TURN_US 200
#define STEP_MS 3600000    /* guards against hanging */
#define NEVER (1ull << 50) /* as bytes or microseconds */

/* --- files */

/* As pread.  A bad sector becomes zeros, which the copy's checksums, parity or backup then deal with. */
static ssize_t read_chunk(const char *path, int fd, uint8_t *to, off_t at)
{
	ssize_t n = pread(fd, to, CHUNK_BYTES, at);

	if (n < 0)
		n = pread(fd, to, SECTOR_BYTES, at);
	if (n >= 0 || sector_judge(path, (uint64_t)at, SECTOR_BYTES) != SECTOR_BAD)
		return n;
	log_warn("%s: the sector at byte %lld cannot be read", path, (long long)at);
	memset(to, 0, SECTOR_BYTES);
	return SECTOR_BYTES;
}

static bool copy_file(const char *from, const char *to)
{
	int in = open(from, O_RDONLY | O_CLOEXEC);
	int out = in >= 0 ? open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
	uint8_t *chunk = mem_new(CHUNK_BYTES);
	bool ok = out >= 0;
	ssize_t n = 0;

	for (off_t at = 0; ok && (n = read_chunk(from, in, chunk, at)) > 0; at += n)
		ok = file_write_all(out, (struct bytes){ chunk, (size_t)n }) == 0;
	ok = ok && n == 0 && file_sync_fd(out) == 0;
	if (!ok)
		log_err("cannot copy %s to %s: %m", from, to);
	free(chunk);
	if (in >= 0)
		close(in);
	if (out >= 0)
		close(out);
	return ok;
}

/* The manifest and its journals are the only files of a store that change. */
static bool copy_dir(const char *from, const char *to, bool links)
{
	DIR *d = mkdir(to, 0700) == 0 || errno == EEXIST ? opendir(from) : NULL;
	bool ok = d != NULL;
	struct dirent *e;

	if (!ok)
		log_err("cannot copy %s to %s: %m", from, to);
	while (ok && (errno = 0, e = readdir(d)) != NULL) {
		char *a = mem_fmt("%s/%s", from, e->d_name), *b = mem_fmt("%s/%s", to, e->d_name);
		bool may_link = links && strncmp(e->d_name, MANIFEST_FILE, strlen(MANIFEST_FILE)) != 0;
		struct stat st;

		if (!home_mount_is_content(e->d_name))
			ok = true;
		else if (stat(a, &st) != 0 || !S_ISDIR(st.st_mode))
			ok = (may_link && link(a, b) == 0) || copy_file(a, b);
		else
			ok = copy_dir(a, b, links);
		free(a);
		free(b);
	}
	if (ok && (errno != 0 || file_sync(to) != 0)) {
		log_err("cannot copy %s to %s: %m", from, to);
		ok = false;
	}
	if (d != NULL)
		closedir(d);
	return ok;
}

static bool copy_part(const struct survivor *s, const char *name, const char *as, bool links)
{
	char *from = mem_fmt("%s/%s", s->id.dir, name), *to = mem_fmt("%s/%s", s->dir, as);
	bool ok = !home_has(s->id.dir, name) || copy_dir(from, to, links);

	free(from);
	free(to);
	return ok;
}

bool survivor_remove(const struct survivor *s, const char *name)
{
	char *path = mem_fmt("%s/%s", s->dir, name);
	bool ok = !home_has(s->dir, name) || home_remove(path) == 0;

	free(path);
	return ok;
}

/* The new files of a mount are made within it, so that they can be linked and renamed. */
static bool stage_in_mount(const struct survivor *s, const char *part)
{
	char *mount, *target, *name;
	bool ok;

	if (!home_mount_is(s->id.dir, part))
		return true;
	mount = mem_fmt("%s/%s", s->id.dir, part);
	target = mem_fmt("../%s/" HOME_RESCUE, part);
	name = mem_fmt("%s/%s", s->dir, part);
	ok = survivor_remove(s, target) && file_make_dir(mount, HOME_RESCUE);
	if (ok && (symlink(target, name) != 0 || file_sync(s->dir) != 0)) {
		file_failed(name);
		ok = false;
	}
	free(mount);
	free(target);
	free(name);
	return ok;
}

bool survivor_copy(struct survivor *s, const char *wal, const char *store)
{
	char *manifest;
	bool links;

	if (!survivor_remove(s, ""))
		return false;
	if (mkdir(s->dir, 0700) != 0 || file_sync_parent(s->dir) != 0) {
		log_err("%s: %m", s->dir);
		return false;
	}
	/* A store without a manifest is of an old format, and is converted in place. */
	manifest = mem_fmt("%s/" MANIFEST_FILE, store);
	links = home_has(s->id.dir, manifest);
	free(manifest);
	return stage_in_mount(s, "wal") && stage_in_mount(s, "store") &&
	       (wal == NULL || copy_part(s, "wal", wal, false)) && copy_part(s, store, "store", links) &&
	       survivor_remove(s, "store/identity");
}

/* --- what the core needs */

static void ignore(void *arg)
{
	(void)arg;
}

static void failed(void *arg)
{
	const struct survivor *s = arg;

	log_err("node %s: its working copy cannot be read or written, so the rescue ends, and nothing has "
	        "changed; " ADVICE,
	        s->name, s->id.dir);
	_exit(DDB_EXIT_IO);
}

static void env_send(void *ctx, uint32_t replica, unsigned type, struct bytes body)
{
	(void)ctx, (void)replica, (void)type, (void)body;
}

/* Each answer begins with its result. */
static void env_answer(void *ctx, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct survivor *s = ctx;
	struct cur c = cur_of(body);

	(void)conn, (void)rid, (void)type;
	s->answered = true;
	s->answer = cur_u16(&c);
}

static void env_changed(void *ctx, uint64_t group)
{
	(void)ctx, (void)group;
}

static uint64_t env_wall(void *ctx)
{
	(void)ctx;
	return clock_wall_us();
}

static bool env_healthy(void *ctx)
{
	(void)ctx;
	return true;
}

static enum msg_room env_room(void *ctx)
{
	(void)ctx;
	return MSG_ROOM_FOR_ALL;
}

static struct wal_options log_options(const struct survivor *s, const uint8_t cluster[16])
{
	struct wal_options o = { .first_bytes = SEGMENT_BYTES,
		                 .segment_bytes = SEGMENT_BYTES,
		                 .node = s->id.number,
		                 .incarnation = s->id.incarnation,
		                 .key = s->key,
		                 .random = entropy_u64 };

	memcpy(o.cluster, cluster, sizeof o.cluster);
	return o;
}

static struct wal_disk *open_disk(struct survivor *s, const char *name)
{
	char *path = mem_fmt("%s/%s", s->dir, name);
	struct wal_disk *d = wal_disk_open(path, ignore, failed, s);

	free(path);
	return d;
}

static struct lsm *open_store(struct survivor *s, bool alone)
{
	char *dir = mem_fmt("%s/store", s->dir);
	struct lsm *store = lsm_open(&(struct lsm_options){ .dir = dir,
	                                                    .key = s->key,
	                                                    .alone = alone,
	                                                    .wake_us = 1000,
	                                                    .notify = ignore,
	                                                    .failed = failed,
	                                                    .arg = s });

	if (store != NULL && s->level >= FORMAT_LEVEL_LARGE_ROWS)
		lsm_blob_allow(store);
	if (store != NULL && s->level >= FORMAT_LEVEL_SST)
		lsm_sst_allow(store);
	free(dir);
	return store;
}

bool survivor_open_store(struct survivor *s)
{
	s->store = open_store(s, true);
	return s->store != NULL;
}

struct verifying {
	struct survivor *s;
	void (*damaged)(void *arg, const struct survivor *s, const char *name);
	void *arg;
	bool ok;
};

/* The store suspects a file that has such a name, in any format. */
static void mark_damaged(void *arg, const char *name)
{
	struct verifying *v = arg;
	char *file = mem_fmt("store/%s", name), *path = mem_fmt("%s/%s", v->s->dir, file);
	char *aside = mem_fmt("%s" RUN_DAMAGED_SUFFIX, path);

	log_warn("%s/%s is damaged, so the rescue takes only its intact rows", v->s->id.dir, file);
	v->damaged(v->arg, v->s, file);
	if ((unlink(aside) != 0 && errno != ENOENT) || rename(path, aside) != 0) {
		file_failed(aside);
		v->ok = false;
	}
	free(file);
	free(path);
	free(aside);
}

static void ignore_checkpoint(void *arg, uint64_t group, uint64_t slot)
{
	(void)arg, (void)group, (void)slot;
}

static bool salvage(struct survivor *s)
{
	struct lsm *store = open_store(s, false);
	bool ok;

	if (store == NULL)
		return false;
	lsm_events(store, &(struct store_events){ .checkpointed = ignore_checkpoint, .holed = env_changed });
	while (lsm_has_suspects(store) && !lsm_salvage_lacks_room(store)) {
		wait_sleep_us(TURN_US);
		lsm_poll(store);
	}
	ok = !lsm_has_suspects(store);
	if (!ok)
		log_err("%s: the disk has no room for the intact rows of a damaged file; nothing has changed; free "
		        "some space, and try again",
		        s->id.dir);
	lsm_close(store);
	return ok;
}

bool survivor_verify(struct survivor *s, void (*damaged)(void *arg, const struct survivor *s, const char *name),
                     void *arg)
{
	struct verifying v = { s, damaged, arg, true };
	char *dir = mem_fmt("%s/store", s->dir);
	/* The files of an old format are settled when they are taken over. */
	bool ok = (home_has(dir, MANIFEST_FILE) || salvage(s)) && check_store(dir, mark_damaged, &v) && v.ok &&
	          salvage(s);

	free(dir);
	return ok;
}

bool survivor_open(struct survivor *s, const char *wal, const struct cluster *c, bool *lost)
{
	const struct node_env env = { s,        env_send,    env_answer, env_changed, entropy_u64,
		                      env_wall, env_healthy, env_room,   NULL,        NULL };
	const struct wal_options log = log_options(s, c->id);
	struct store_events events;
	struct node_options o;
	struct store store;
	struct wal_io io;

	*lost = false;
	s->disk = open_disk(s, wal);
	if (s->disk == NULL || !survivor_open_store(s))
		return false;
	node_options_default(&o);
	o.replica.level = c->level;
	o.service.lock_us = NEVER; /* rescue_tx.c knows more than the ledger */
	o.replica.trim_bytes = o.replica.watermark_bytes = o.replica.archive_bytes = NEVER;
	o.replica.stream_bytes = o.replica.stream_us = NEVER; /* the node's own limits apply when it starts */
	o.replica.archive_us = 0; /* or a repair would wait that long for autoadmin to name former members */
	o.replica.boot_id = "";
	io = wal_disk_io(s->disk);
	store = lsm_store(s->store);
	s->node = node_new(&env, &o, &io, &log, &store, clock_us(), lost);
	if (s->node == NULL || *lost)
		return false;
	events = node_store_events(s->node);
	lsm_events(s->store, &events);
	return true;
}

void survivor_close(struct survivor *s)
{
	if (s->disk != NULL)
		wal_disk_close(s->disk);
	node_free(s->node);
	lsm_close(s->store);
	s->disk = NULL;
	s->node = NULL;
	s->store = NULL;
}

/* --- reading it */

bool survivor_unreadable(const struct survivor *s, const struct group *g, const char *what)
{
	log_err("node %s, partition %llu: %s cannot be read, so the rescue ends, and nothing has changed; " ADVICE,
	        s->name, (unsigned long long)group_id(g), what, s->id.dir);
	return false;
}

bool survivor_get(const struct survivor *s, struct group *g, struct bytes key, struct image *im)
{
	return image_get(s->node, g, key, group_chosen(g), im) || survivor_unreadable(s, g, "a row");
}

bool survivor_indexes(const struct survivor *s, struct group *g, struct index_set *set)
{
	const struct system_key key = system_row_indexes();
	struct image im = { 0 };
	bool ok;

	*set = (struct index_set){ 0 };
	ok = survivor_get(s, g, system_row_view(&key), &im) &&
	     (!im.found || index_set_init(set, im.item) || survivor_unreadable(s, g, "the row of its indexes"));
	buf_fini(&im.row);
	return ok;
}

void survivor_scan_open(const struct survivor *s, struct group *g, struct bytes from, struct bytes until,
                        struct row_iter *m)
{
	row_iter_open(m, s->node, g, from, until, false, group_chosen(g));
}

bool survivor_scan_close(const struct survivor *s, struct group *g, struct row_iter *m)
{
	row_iter_close(m);
	return !m->bad || survivor_unreadable(s, g, "a row");
}

/* --- running it */

static void poll_log(struct wal_disk *d, struct wal *w)
{
	if (wal_disk_is_left(d))
		wal_disk_write(d, w);
	else
		wait_sleep_us(TURN_US);
	wal_disk_poll(d, w);
}

void survivor_turn(struct survivor *s)
{
	node_flush(s->node, clock_us());
	poll_log(s->disk, replica_wal(s->node));
	node_written(s->node, clock_us());
	lsm_poll(s->store);
	node_tick(s->node, clock_us());
}

/* One more turn.  False, after logging it, when the time is over. */
static bool turn_until(struct survivor *s, uint64_t end_ms, const char *what)
{
	survivor_turn(s);
	if (clock_ms() < end_ms)
		return true;
	log_err("node %s has not %s within %d minutes", s->name, what, STEP_MS / 60000);
	return false;
}

/* Only after a checkpoint can a child do without the log of its parent. */
static bool is_settled(struct node *n)
{
	bool all = true;

	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;) {
		if (group_is_ready(g))
			group_hurry(n, g);
		all &= (repair_state(g) == MSG_DAMAGE_LOST ||
		        (repair_state(g) == MSG_DAMAGE_NONE && group_leads(g) && group_may_serve(n, g))) &&
		       !split_needs_checkpoint(n, g) && group_stored(g)->applied == group_chosen(g);
	}
	return all;
}

static bool is_counted(struct node *n)
{
	bool all = true;

	for (struct group *g = NULL; (g = replica_next(n, g)) != NULL;) {
		group_recount(n, g);
		all &= !group_stored(g)->estimated || repair_state(g) == MSG_DAMAGE_LOST;
	}
	return all;
}

bool survivor_settle(struct survivor *s)
{
	uint64_t end_ms = clock_ms() + STEP_MS;

	while (!is_settled(s->node))
		if (!turn_until(s, end_ms, "applied its log"))
			return false;
	if (!is_counted(s->node))
		lsm_flush(s->store); /* the store counts the items of a split in its runs */
	while (!is_counted(s->node) || !is_settled(s->node))
		if (!turn_until(s, end_ms, "counted its items"))
			return false;
	return true;
}

bool survivor_write(struct survivor *s, struct group *g, const struct entry_row *row)
{
	uint64_t end_ms = clock_ms() + STEP_MS, slot = 0;
	struct buf entry = { 0 };
	bool ok = true, proposed = false;

	while (ok && (!proposed || group_chosen(g) < slot)) {
		if (!proposed) {
			buf_clear(&entry);
			entry_put_write(&entry, group_clock(g) + 1, 1);
			entry_put_row(&entry, row);
			proposed = group_propose(s->node, g, buf_view(&entry), &slot) == RESULT_OK;
		}
		ok = turn_until(s, end_ms, "written a row");
	}
	buf_fini(&entry);
	return ok;
}

bool survivor_split(struct survivor *s, struct group *g, uint64_t child, struct bytes key)
{
	uint64_t end_ms = clock_ms() + STEP_MS, slot;
	bool proposed = false;

	while (group_in_range(g, key)) {
		proposed = proposed || split_propose(s->node, g, child, key, &slot) == RESULT_OK;
		if (!turn_until(s, end_ms, "split a partition"))
			return false;
	}
	return survivor_settle(s);
}

bool survivor_ask(struct survivor *s, unsigned type, struct bytes request)
{
	uint64_t end_ms = clock_ms() + STEP_MS;

	s->answered = false;
	node_request(s->node, 1, 1, type, request, clock_us());
	while (!s->answered)
		if (!turn_until(s, end_ms, "answered a request"))
			return false;
	if (s->answer != RESULT_OK)
		log_err("node %s rejected a request: %s", s->name, result_info(s->answer)->name);
	return s->answer == RESULT_OK;
}

/* --- a new log */

static void no_record(void *arg, const struct wal_record *r)
{
	(void)arg, (void)r;
}

static void drain(void *arg)
{
	struct survivor *s = arg;

	while (wal_late(s->out.wal)) {
		wal_flush(s->out.wal);
		poll_log(s->out_disk, s->out.wal);
	}
}

const struct alone_log *survivor_begin_log(struct survivor *s, const char *wal, const uint8_t cluster[16])
{
	const struct wal_options o = log_options(s, cluster);
	enum wal_verdict verdict;
	struct wal_io io;

	s->out_disk = open_disk(s, wal);
	if (s->out_disk == NULL)
		return NULL;
	io = wal_disk_io(s->out_disk);
	s->out = (struct alone_log){ wal_open(&io, &o, no_record, NULL, &verdict), s->id.incarnation, drain, s };
	if (s->out.wal != NULL)
		return &s->out;
	wal_disk_close(s->out_disk);
	return NULL;
}

void survivor_end_log(struct survivor *s)
{
	for (wal_flush(s->out.wal); !wal_idle(s->out.wal); wal_flush(s->out.wal))
		poll_log(s->out_disk, s->out.wal);
	wal_disk_close(s->out_disk);
	wal_free(s->out.wal);
}
