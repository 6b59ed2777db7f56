#include "encryption.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <uv.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "crypto/host_keys.h"
#include "home/files/home_leftovers.h"
#include "home/home_secrets.h"
#include "os/file_watch.h"
#include "proto/format_level.h"

#define LOOK_EVERY_US 500000u

#define KINDS (PROCESS_KEY_LEFTOVERS + 1) /* of files */

struct errand { /* what the thread does once; while it runs, the loop reads only `done` */
	const char *home;
	struct identity *id;
	bool follow;           /* load the host's key, and note it in the identity */
	struct key_tally used; /* if not empty, the identity needs no other keys than these */
	uint64_t key;          /* out, with follow; KEYRING_NONE: see why */
	struct buf why;
	struct key_tally listed;             /* out: the identity's keys */
	struct key_tally leftovers, secrets; /* out */
	uint64_t took_us;                    /* out: to count those */
	atomic_bool done;
};

struct encryption {
	struct encryption_options o; /* o.key: that of new files */
	char *path;                  /* of HOST_KEYS_FILE */
	struct file_watch watch;
	bool follow;     /* that file has changed */
	struct buf said; /* the last failure to follow it */
	uint64_t look_at, errand_at;
	uv_thread_t thread;
	struct errand *errand; /* NULL: no thread runs */
	struct key_tally bytes[KINDS], listed;
	bool has_store, has_errand; /* what each of them counts is in bytes, and is not older than the key */
};

int encryption_prepare(const char *home, uint32_t level, const struct identity *id, uint64_t *key)
{
	struct buf why = { 0 };
	int code = DDB_EXIT_USAGE;

	if (!host_keys_current(home, key, &why))
		log_err("%.*s", BYTES_ARG(why));
	else if (*key == KEYRING_NONE && id->keys.n > 0)
		log_err("%s is encrypted, but %s/" HOST_KEYS_FILE
		        " is missing; give `ddb up` the host key with --encryption-key",
		        id->dir, home);
	else if (*key != KEYRING_NONE && level < FORMAT_LEVEL_ENCRYPTION)
		log_err("%s/" HOST_KEYS_FILE " asks for encryption, which needs format level %u, but the cluster file "
		        "has level %u; remove that file, start the cluster, and run `ddb encrypt on`",
		        home, FORMAT_LEVEL_ENCRYPTION, level);
	else
		code = 0;
	buf_fini(&why);
	return code;
}

/* --- the thread --------------------------------------------------------------------------------------------------- */

static uint64_t load_key(struct errand *r)
{
	uint64_t key;

	if (!host_keys_current(r->home, &key, &r->why))
		return KEYRING_NONE;
	if (key == KEYRING_NONE && r->id->keys.n > 0)
		buf_fmt(&r->why, "%s/" HOST_KEYS_FILE " is gone; `ddb encrypt on` writes it again", r->home);
	if (identity_add_key(r->id, key) == 0)
		return key;
	buf_fmt(&r->why, "%s/identity cannot be written", r->id->dir);
	return KEYRING_NONE;
}

static void run_errand(void *arg)
{
	struct errand *r = arg;
	uint64_t began;

	if (r->used.n > 0)
		identity_keep_keys(r->id, &r->used);
	if (r->follow)
		r->key = load_key(r);
	began = clock_us();
	key_tally_merge(&r->listed, &r->id->keys);
	home_leftovers_tally(r->id->dir, false, &r->leftovers);
	home_secrets_tally(r->home, &r->secrets);
	r->took_us = clock_us() - began;
	atomic_store(&r->done, true);
}

static void errand_free(struct errand *r)
{
	key_tally_fini(&r->used);
	key_tally_fini(&r->listed);
	key_tally_fini(&r->leftovers);
	key_tally_fini(&r->secrets);
	buf_fini(&r->why);
	free(r);
}

/* --- the loop ----------------------------------------------------------------------------------------------------- */

struct encryption *encryption_new(const struct encryption_options *o)
{
	struct encryption *e = mem_new(sizeof *e);

	e->o = *o;
	e->path = mem_fmt("%s/" HOST_KEYS_FILE, o->home);
	return e;
}

void encryption_free(struct encryption *e)
{
	if (e == NULL)
		return;
	if (e->errand != NULL) {
		uv_thread_join(&e->thread);
		errand_free(e->errand);
	}
	for (size_t i = 0; i < KINDS; i++)
		key_tally_fini(&e->bytes[i]);
	key_tally_fini(&e->listed);
	buf_fini(&e->said);
	free(e->path);
	free(e);
}

static void count_log_and_store(struct encryption *e)
{
	key_tally_fini(&e->bytes[PROCESS_KEY_LOG]);
	key_tally_fini(&e->bytes[PROCESS_KEY_STORE]);
	wal_disk_tally_keys(e->o.disk, e->o.wal, &e->bytes[PROCESS_KEY_LOG]);
	e->has_store = lsm_tally_keys(e->o.store, &e->bytes[PROCESS_KEY_STORE]);
}

static void begin_errand(struct encryption *e)
{
	struct errand *r = mem_new(sizeof *r);

	r->home = e->o.home;
	r->id = e->o.id;
	r->follow = e->follow;
	if (e->has_store) {
		key_tally_add(&r->used, e->o.key, 0);
		key_tally_merge(&r->used, &e->bytes[PROCESS_KEY_LOG]);
		key_tally_merge(&r->used, &e->bytes[PROCESS_KEY_STORE]);
	}
	if (uv_thread_create(&e->thread, run_errand, r) != 0) {
		errand_free(r); /* the next tick tries again */
		return;
	}
	e->errand = r;
	e->follow = false;
}

static void change_key(struct encryption *e, uint64_t key)
{
	log_info("encrypting with the key " KEYRING_ID " from now on, and rewriting the existing files", key);
	e->o.key = key;
	wal_set_key(e->o.wal, key);
	lsm_set_key(e->o.store, key);
	count_log_and_store(e);
}

static void move_tally(struct key_tally *to, struct key_tally *from)
{
	key_tally_fini(to);
	*to = *from;
	*from = (struct key_tally){ 0 };
}

static void end_errand(struct encryption *e, uint64_t now_us)
{
	struct errand *r = e->errand;

	uv_thread_join(&e->thread);
	if (r->key != KEYRING_NONE && r->key != e->o.key)
		change_key(e, r->key);
	if (r->why.n > 0)
		file_watch_failed(&e->watch, now_us / 1000);
	if (r->why.n > 0 && !bytes_eq(buf_view(&r->why), buf_view(&e->said)))
		log_warn("continuing %s: %.*s",
		         e->o.key != KEYRING_NONE ? "with the current host key" : "without encryption",
		         BYTES_ARG(r->why));
	if (r->follow)
		buf_set(&e->said, buf_view(&r->why));
	move_tally(&e->listed, &r->listed);
	move_tally(&e->bytes[PROCESS_KEY_LEFTOVERS], &r->leftovers);
	move_tally(&e->bytes[PROCESS_KEY_SECRETS], &r->secrets);
	e->has_errand = true;
	e->errand_at = now_us + key_tally_pause_us(r->took_us);
	e->errand = NULL;
	errand_free(r);
}

void encryption_tick(struct encryption *e, uint64_t now_us)
{
	if (e->errand != NULL && atomic_load(&e->errand->done))
		end_errand(e, now_us);
	if (now_us < e->look_at)
		return;
	e->look_at = now_us + LOOK_EVERY_US;
	e->follow |= file_watch_is_due(&e->watch, e->path, now_us / 1000);
	if (e->o.key != KEYRING_NONE)
		count_log_and_store(e);
	if (e->errand == NULL && (e->follow || (e->o.key != KEYRING_NONE && now_us >= e->errand_at)))
		begin_errand(e);
}

/* --- metrics ------------------------------------------------------------------------------------------------------ */

/* The node would not start without a key of its identity.  So that counts as a byte of the store. */
void encryption_print(const struct encryption *e, struct buf *out, struct process_state *state)
{
	struct key_tally store = { 0 };

	if (e->o.key == KEYRING_NONE)
		return;
	if (!e->has_store || !e->has_errand) {
		const struct metrics_gauge one = { 1 };
		const struct metrics_row row = METRICS_GAUGE("ddb_encryption_counting", NULL,
		                                             "1 until the node has counted its bytes by key", &one);

		metrics_print(&row, 1, out);
		state->m.keys_counting = 1;
		return;
	}
	key_tally_merge(&store, &e->bytes[PROCESS_KEY_STORE]);
	for (size_t i = 0; i < e->listed.n; i++)
		if (!key_tally_has(&e->bytes[PROCESS_KEY_LOG], e->listed.v[i].key))
			key_tally_add(&store, e->listed.v[i].key, 0);
	process_state_add_key(state, PROCESS_KEY_WRITES, e->o.key, 1);
	for (enum process_key_use kind = 0; kind < KINDS; kind++)
		process_state_add_files(state, kind, kind == PROCESS_KEY_STORE ? &store : &e->bytes[kind]);
	key_tally_fini(&store);
}
