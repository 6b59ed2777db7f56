#include "legacy/legacy_heartbeat.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"
#include "legacy/legacy_objects.h"

#define OWNER_DIR "owner/"
#define HEARTBEATS_KEPT 4 /* so that the newest of a listing can still be read */
#define HEARTBEAT_READS_MAX 16

static uint64_t serial_at(const struct row_list *all, size_t i)
{
	uint64_t serial = 0;

	archive_match(row_list_at(all, i).key, OWNER_DIR "#", &serial);
	return serial;
}

static enum repo_result read_last(struct archive *a, const struct row_list *all, struct heartbeat *out)
{
	struct manifest_row row = row_list_at(all, all->n - 1);
	struct buf raw = { 0 };
	enum repo_result r;

	out->serial = serial_at(all, all->n - 1);
	r = out->serial != LEGACY_HEARTBEAT_CONVERTED ? legacy_objects_read_head(a, &row, &raw) : REPO_DAMAGED;
	if (r == REPO_OK) {
		struct bytes head = buf_view(&raw), successor = attr_string(head, "Successor");

		out->series = attr_number(head, "Series");
		out->value = attr_number(head, "Value");
		out->interval_ms = attr_number(head, "Interval");
		if (successor.n == HEARTBEAT_ID_DIGITS)
			memcpy(out->successor, successor.p, successor.n);
	}
	buf_fini(&raw);
	return r == REPO_DAMAGED ? REPO_OK : r;
}

enum repo_result legacy_heartbeat_newest(struct archive *a, struct heartbeat *out)
{
	for (unsigned i = 0; i < HEARTBEAT_READS_MAX; i++) {
		struct row_list all = { .n = 0 };
		enum repo_result r = legacy_objects_list(a, OWNER_DIR, "", &all);

		*out = (struct heartbeat){ .serial = 0 };
		if (r == REPO_OK && all.n > 0)
			r = read_last(a, &all, out);
		row_list_fini(&all);
		if (r != REPO_ABSENT)
			return r;
	}
	return repo_fail(a->repo, REPO_UNAVAILABLE, "the newest heartbeat is listed, but cannot be found");
}

static enum repo_result put_heartbeat(struct archive *a, const struct heartbeat *h)
{
	char *name = mem_fmt(OWNER_DIR "%016" PRIx64, h->serial);
	struct item_build head;
	enum repo_result r;

	item_build_init(&head);
	item_build_item(&head);
	if (h->successor[0] != '\0') {
		attr_put_str(&head, "Successor", h->successor);
	} else {
		attr_put_u64(&head, "Series", h->series);
		attr_put_u64(&head, "Value", h->value);
		attr_put_u64(&head, "Interval", h->interval_ms);
	}
	item_build_close(&head);
	r = legacy_objects_put(a, name, item_build_view(&head), false);
	item_build_fini(&head);
	free(name);
	return r;
}

/* The put alone proves nothing, because a rival may have used that name and deleted it again. */
enum repo_result legacy_heartbeat_store(struct archive *a, const struct heartbeat *h)
{
	struct row_list all = { .n = 0 };
	enum repo_result r = put_heartbeat(a, h);

	if (r == REPO_OK)
		r = legacy_objects_list(a, OWNER_DIR, "", &all);
	if (r == REPO_OK && all.n > 0 && serial_at(&all, all.n - 1) >= h->serial + HEARTBEATS_KEPT)
		r = REPO_EXISTS;
	for (size_t i = 0; r == REPO_OK && i + HEARTBEATS_KEPT < all.n; i++)
		if (legacy_objects_delete(a, row_list_at(&all, i).key) != REPO_OK)
			break; /* the key may have no right to delete */
	row_list_fini(&all);
	return r;
}

enum repo_result legacy_heartbeat_mark_converted(struct archive *a)
{
	return put_heartbeat(a, &(struct heartbeat){ .serial = LEGACY_HEARTBEAT_CONVERTED });
}
