#include "timeline/heartbeat.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"

#define KEPT 4 /* so that the newest of a listing can still be read */
#define READS_MAX 16

static char *name_of(const struct archive *a, uint64_t serial)
{
	return mem_fmt("%s/" ARCHIVE_OWNER "%016" PRIx64, a->id, serial);
}

enum repo_result heartbeat_put(const struct archive *a, const struct heartbeat *h)
{
	char *name = name_of(a, h->is.serial);
	struct item_build head;
	enum repo_result r;

	item_build_init(&head);
	item_build_item(&head);
	if (h->successor[0] != '\0') {
		attr_put_str(&head, "Successor", h->successor);
	} else {
		attr_put_u64(&head, "Series", h->is.series);
		attr_put_u64(&head, "Value", h->is.value);
		attr_put_u64(&head, "Interval", h->is.interval_ms);
	}
	r = archive_put(a, name, &head, BYTES_NONE);
	free(name);
	return r;
}

static bool add_serial(void *arg, const char *name, uint64_t bytes)
{
	struct heartbeat_listing *l = arg;

	(void)bytes;
	if (archive_number(name, &l->newest) && l->n < HEARTBEAT_OLD_MAX)
		l->oldest[l->n++] = l->newest;
	return true;
}

enum repo_result heartbeat_list(const struct archive *a, struct heartbeat_listing *out)
{
	char *prefix = mem_fmt("%s/" ARCHIVE_OWNER, a->id);
	enum repo_result r;

	*out = (struct heartbeat_listing){ .n = 0 };
	r = repo_list(a->repo, prefix, NULL, add_serial, out);
	free(prefix);
	return r;
}

/* Of a damaged one only the serial number is known. */
static enum repo_result get(const struct archive *a, struct heartbeat *h)
{
	char *name = name_of(a, h->is.serial);
	struct buf raw = { 0 };
	enum repo_result r = repo_get(a->repo, name, &raw);
	struct bytes head;

	if (r == REPO_OK && object_open(buf_view(&raw), &head, NULL)) {
		struct bytes successor = object_bytes(head, "Successor");

		h->is.series = attr_number(head, "Series");
		h->is.value = attr_number(head, "Value");
		h->is.interval_ms = attr_number(head, "Interval");
		if (successor.n == CLAIM_ID_DIGITS)
			memcpy(h->successor, successor.p, successor.n);
	}
	buf_fini(&raw);
	free(name);
	return r == REPO_DAMAGED ? REPO_OK : r;
}

enum repo_result heartbeat_newest(const struct archive *a, struct heartbeat *out)
{
	for (unsigned i = 0; i < READS_MAX; i++) {
		struct heartbeat_listing l;
		enum repo_result r = heartbeat_list(a, &l);

		*out = (struct heartbeat){ .is.serial = l.newest };
		if (r == REPO_OK && l.newest > 0)
			r = get(a, out);
		if (r != REPO_ABSENT)
			return r;
	}
	return repo_fail(a->repo, REPO_UNAVAILABLE, "the newest heartbeat is listed, but cannot be found");
}

void heartbeat_delete_old(const struct archive *a, const struct heartbeat_listing *l)
{
	enum repo_result r = REPO_OK;

	for (size_t i = 0; i < l->n && l->newest - l->oldest[i] >= KEPT && r == REPO_OK; i++) {
		char *name = name_of(a, l->oldest[i]);

		r = repo_delete(a->repo, name);
		free(name);
	}
}
