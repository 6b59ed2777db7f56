/* The table `key` of a manifest, and the change from one key to the next. */
#include <stdlib.h>
#include <sys/stat.h>

#include "base/mem.h"
#include "disk/run/crc.h"
#include "disk/run/manifest_impl.h"

static uint32_t sum_of(size_t place, struct file_key k)
{
	uint8_t fixed[24];

	store_u64(fixed, place);
	store_u64(fixed + 8, k.first);
	store_u64(fixed + 16, k.key);
	return crc_add(0, (struct bytes){ fixed, sizeof fixed });
}

int manifest_keys_load(struct manifest *m)
{
	sqlite3_stmt *s = NULL;
	int rc = sqlite3_prepare_v2(m->db, "SELECT first, id, sum, wiped FROM key ORDER BY place", -1, &s, NULL), r = 0;

	while (r == 0 && s != NULL && (rc = sqlite3_step(s)) == SQLITE_ROW) {
		struct file_key k = { (uint64_t)sqlite3_column_int64(s, 0), (uint64_t)sqlite3_column_int64(s, 1) };

		if (sum_of(m->keys.n, k) != (uint32_t)sqlite3_column_int64(s, 2))
			r = manifest_damaged(m);
		MEM_PUSH(m->keys.v, m->keys.n, k);
		if (sqlite3_column_int(s, 3) != 0)
			m->wiped = m->keys.n;
	}
	if (r == 0 && rc != SQLITE_DONE)
		r = manifest_fail(m, "read");
	sqlite3_finalize(s);
	return r == 0 && m->keys.n == 0 ? manifest_damaged(m) : r;
}

const struct file_keys *manifest_keys(const struct manifest *m)
{
	return &m->keys;
}

/* --- changing the key --------------------------------------------------------------------------------------------- */

struct contents {
	struct manifest_run *run;
	struct manifest_group *group;
	size_t runs, groups;
};

static void keep_run(void *arg, struct manifest_run *run)
{
	struct contents *c = arg;

	MEM_PUSH(c->run, c->runs, *run);
}

static void keep_group(void *arg, const struct manifest_group *group)
{
	struct contents *c = arg;

	MEM_PUSH(c->group, c->groups, *group);
}

static int add_key(struct manifest *m, struct file_key k)
{
	char *text = mem_fmt("INSERT INTO key VALUES (%zu, %" PRId64 ", %" PRId64 ", %" PRIu32 ", 0)", m->keys.n,
	                     (int64_t)k.first, (int64_t)k.key, sum_of(m->keys.n, k));
	int r = manifest_raise(m, MANIFEST_FORMAT_KEYS) == 0 ? manifest_exec(m, text) : -1;

	MEM_PUSH(m->keys.v, m->keys.n, k);
	free(text);
	return r;
}

int manifest_set_key(struct manifest *m, uint64_t key, const struct manifest_next *next)
{
	struct contents c = { 0 };
	bool ok;

	if (key == file_keys_newest(&m->keys))
		return 0;
	ok = manifest_runs(m, keep_run, &c) == 0 && manifest_groups(m, keep_group, &c) == 0 && manifest_begin(m) == 0 &&
	     manifest_put_next(m, next) == 0 && add_key(m, (struct file_key){ next->run, key }) == 0;
	for (size_t i = 0; i < c.runs; i++) {
		ok = ok && manifest_put_run(m, &c.run[i]) == 0;
		manifest_run_fini(&c.run[i]);
	}
	for (size_t i = 0; i < c.groups; i++) {
		ok = ok && manifest_put_group(m, &c.group[i]) == 0;
		share_drop(c.group[i].share);
	}
	free(c.run);
	free(c.group);
	return ok ? manifest_commit(m) : -1;
}

/* --- what older keys have left in the file ------------------------------------------------------------------------ */

uint64_t manifest_bytes(const struct manifest *m)
{
	char *wal = mem_fmt("%s-wal", m->path);
	uint64_t bytes = 0;
	struct stat st;

	if (stat(m->path, &st) == 0)
		bytes += (uint64_t)st.st_size;
	if (stat(wal, &st) == 0)
		bytes += (uint64_t)st.st_size;
	free(wal);
	return bytes;
}

/* VACUUM builds its copy in memory, and writes it through SQLite's own log.  So a crash leaves a whole manifest. */
int manifest_wipe(struct manifest *m)
{
	static const char text[] = "PRAGMA temp_store=MEMORY; VACUUM; PRAGMA wal_checkpoint(TRUNCATE);"
				   "UPDATE key SET wiped = 1";
	int rc;

	if (m->wiped == m->keys.n)
		return 0;
	if (sql_backup_remove(m->backup) != 0) /* it has rows of earlier keys, too */
		return -1;
	rc = sqlite3_exec(m->db, text, NULL, NULL, NULL);
	if (rc == SQLITE_OK)
		m->wiped = m->keys.n;
	return rc == SQLITE_OK || rc == SQLITE_FULL ? manifest_save_backup(m) : manifest_fail(m, "rebuild");
}

void manifest_tally_keys(const struct manifest *m, struct key_tally *out)
{
	uint64_t bytes = manifest_bytes(m);

	for (size_t i = m->wiped; i <= m->keys.n; i++)
		key_tally_add(out, i > 0 ? m->keys.v[i - 1].key : KEYRING_NONE, bytes);
}
