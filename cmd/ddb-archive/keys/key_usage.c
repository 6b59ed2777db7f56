#include "keys/key_usage.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "data/attr.h"
#include "folder/last_commit.h"
#include "format/object.h"
#include "home/home.h"
#include "home/home_rescue.h"
#include "keys/key_scan.h"
#include "timeline/claim_row.h"

#define KEYS_MAX 10000 /* in a file; damaged objects may name any */

void key_usage_fini(struct key_usage *u)
{
	key_tally_fini(&u->tally);
}

bool key_usage_is_in_doubt(const struct archive *a)
{
	return last_commit_lost_at(a) != 0;
}

bool key_usage_is_settled(const struct key_usage *u)
{
	return u->began / 1000 >= u->changed_ns / 1000000 + KEY_USAGE_SETTLE_MS;
}

bool key_usage_has_old(const struct key_usage *u)
{
	for (size_t i = 0; i < u->tally.n; i++)
		if (u->tally.v[i].key != u->key && u->tally.v[i].bytes > 0)
			return true;
	return false;
}

/* --- the file ----------------------------------------------------------------------------------------------------- */

void key_usage_put(struct buf *out, const struct key_usage *u)
{
	struct item_build head;
	struct buf data = { 0 };

	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Began", u->began);
	attr_put_u64(&head, "Changed", u->changed_ns);
	attr_put_u64(&head, "Key", u->key);
	item_build_close(&head);
	for (size_t i = 0; i < u->tally.n; i++) {
		buf_u64(&data, u->tally.v[i].key);
		buf_u64(&data, u->tally.v[i].bytes);
	}
	object_make(&head, buf_view(&data), out);
	item_build_fini(&head);
	buf_fini(&data);
}

bool key_usage_get(struct bytes raw, struct key_usage *out)
{
	const size_t pair = 2 * sizeof(uint64_t);
	struct buf data = { .max = KEYS_MAX * pair };
	struct bytes head;
	bool ok = object_open(raw, &head, &data) && data.n % pair == 0;

	*out = (struct key_usage){ .began = 0 };
	if (ok) {
		out->began = attr_number(head, "Began");
		out->changed_ns = attr_number(head, "Changed");
		out->key = attr_number(head, "Key");
		for (size_t at = 0; at < data.n; at += pair)
			key_tally_add(&out->tally, load_u64(data.p + at), load_u64(data.p + at + pair / 2));
	}
	buf_fini(&data);
	return ok;
}

static char *path_of(const struct archive *a)
{
	return archive_state_path(a, "key-usage");
}

bool key_usage_load(struct archive *a, struct key_usage *out)
{
	char *path = path_of(a);
	struct buf raw = { 0 };
	bool ok;

	file_read(path, &raw);
	ok = key_usage_get(buf_view(&raw), out) && repo_reload_keys(a->repo) == REPO_OK &&
	     out->key == repo_key(a->repo) && out->changed_ns == repo_keys_changed_ns(a->repo);
	buf_fini(&raw);
	free(path);
	return ok;
}

void key_usage_forget(const struct archive *a)
{
	char *path = path_of(a);

	unlink(path);
	free(path);
}

static int save(const struct archive *a, const struct key_usage *u)
{
	char *path = path_of(a);
	struct buf raw = { 0 };
	int rc;

	key_usage_put(&raw, u);
	rc = file_replace(path, buf_view(&raw), FILE_TURNS);
	buf_fini(&raw);
	free(path);
	return rc == 0 ? 0 : DDB_EXIT_IO;
}

/* --- counting ----------------------------------------------------------------------------------------------------- */

static int count(struct archive *a, struct cron *cron, struct key_usage *out)
{
	enum repo_result r = repo_reload_keys(a->repo);
	bool all_stay;
	int code;

	if (r != REPO_OK)
		return archive_failed(a, "key", r);
	out->began = clock_wall_us();
	out->key = repo_key(a->repo);
	out->changed_ns = repo_keys_changed_ns(a->repo);
	all_stay = !key_usage_is_settled(out) || key_usage_is_in_doubt(a);
	code = key_scan_run(a, cron, &out->tally);
	all_stay = all_stay || (code == 0 && key_usage_is_in_doubt(a)); /* the archive may have vanished meanwhile */
	for (size_t i = 0; all_stay && repo_key_at(a->repo, i) != KEYRING_NONE; i++)
		key_tally_add(&out->tally, repo_key_at(a->repo, i), 0);
	return code == 0 ? save(a, out) : code;
}

bool key_usage_awaits_adoption(const struct archive *a)
{
	struct claim_row row;

	claim_row_read_copy(a, &row);
	return row.claim.fork.parent[0] != '\0' || home_has(a->home, HOME_RESCUE_PREDECESSOR);
}

/* The counts of a home take turns, so that an earlier one cannot replace the result of a later one. */
int key_usage_count(struct archive *a, struct cron *cron, struct key_usage *out)
{
	int code;

	*out = (struct key_usage){ .began = 0 };
	if (key_usage_awaits_adoption(a)) {
		log_err("the objects cannot be counted yet: this cluster has a new timeline, and has not adopted its "
		        "old archive. A running cluster does so automatically; check `ddb status`, and try again");
		return DDB_EXIT_BUSY;
	}
	code = cron_begin_count(cron);
	if (code == 0)
		code = count(a, cron, out);
	cron_end_count(cron);
	return code;
}
