#include "keys.h"

#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/mem.h"

static uint64_t key_of(unsigned number)
{
	uint8_t key[CIPHER_KEY_BYTES] = { 0 };

	store_u32(key, number);
	return number > 0 ? keyring_add(key) : KEYRING_NONE;
}

uint64_t keys_current(const struct keys *k)
{
	return key_of(k->now.last);
}

static void note(struct keys *k, size_t moment)
{
	k->now.moment = moment;
	MEM_PUSH(k->history, k->n, k->now);
}

void keys_begin_round(struct keys *k)
{
	k->n = 0;
	note(k, 0);
}

void keys_change(struct keys *k, struct rig *h, size_t moment)
{
	k->now.last++;
	note(k, moment);
	if (h == NULL)
		return;
	wal_set_key(replica_wal(h->node), keys_current(k));
	lsm_set_key(h->store, keys_current(k));
}

void keys_count(struct keys *k, struct rig *h, size_t (*moment)(void *arg))
{
	struct key_tally used = { 0 };

	if (k->now.first == k->now.last)
		return;
	lsm_reclaim(h->store, false);
	wal_disk_tally_keys(h->disk, replica_wal(h->node), &used);
	if (lsm_tally_keys(h->store, &used) && !key_tally_has(&used, key_of(k->now.first))) {
		k->now.first++;
		k->dropped++;
		note(k, moment(NULL));
	}
	key_tally_fini(&used);
}

void keys_go_to(struct keys *k, size_t moment)
{
	for (size_t i = 0; i < k->n && k->history[i].moment <= moment; i++)
		k->now = k->history[i];
	keyring_clear();
	for (unsigned number = k->now.first; number <= k->now.last; number++)
		key_of(number);
}

bool keys_cover_log(const struct keys *k, const char *dir)
{
	char *wal = mem_fmt("%s/wal", dir);
	DIR *d = k->now.first > 0 ? opendir(wal) : NULL;
	bool covered = true;

	for (const struct dirent *e; covered && d != NULL && (e = readdir(d)) != NULL;) {
		char *path = mem_fmt("%s/%s", wal, e->d_name);
		struct wal_segment_header h;
		struct buf image = { 0 };

		if (file_read(path, &image) == 0 && wal_segment_header_get(buf_view(&image), &h) == WAL_SEGMENT_OK)
			covered = h.stamp.key != KEYRING_NONE && keyring_has(h.stamp.key);
		if (!covered)
			printf("# wal/%s has a key that was no longer counted\n", e->d_name);
		buf_fini(&image);
		free(path);
	}
	if (d != NULL)
		closedir(d);
	free(wal);
	return covered;
}

void keys_fini(struct keys *k)
{
	free(k->history);
}
