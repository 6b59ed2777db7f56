#include "format/access_object.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "data/attr.h"
#include "format/object.h"

#define ACCESS_DIR "%s/access/"
#define GETS_MAX 5 /* a writer may replace the object between the listing and the get */

_Static_assert(ACCESS_BYTES_MAX + 16 * ACCESS_RECORDS_MAX <= OBJECT_DATA_BYTES_MAX, "all records fit into one object");

static bool open_object(struct access_object *k)
{
	char why[ACCESS_WHY_MAX];
	struct access_record r;
	struct bytes head;
	uint64_t n = 0;

	if (!object_open(buf_view(&k->raw), &head, &k->records) || attr_number(head, "Version") != k->version)
		return false;
	k->fingerprint = object_bytes(head, "Fingerprint");
	k->account = object_bytes(head, "Account");
	k->region = object_bytes(head, "Region");
	for (struct cur c = cur_of(buf_view(&k->records)); cur_rest(&c).n > 0; n++)
		if (!access_record_decode(cur_lenbytes(&c), &r, why))
			return false;
	return n == attr_number(head, "Records");
}

static bool note_newest(void *arg, const char *name, uint64_t bytes)
{
	struct access_object *k = arg;

	(void)bytes;
	if (archive_number(name, &k->version)) {
		free(k->name);
		k->name = mem_str(name);
	}
	return true;
}

int access_object_get(struct archive *a, struct access_object *out)
{
	char *prefix = mem_fmt(ACCESS_DIR, a->id);
	enum repo_result r = REPO_ABSENT;
	int code = 0;

	*out = (struct access_object){ 0 };
	for (unsigned gets = 0; gets < GETS_MAX && r == REPO_ABSENT; gets++) {
		access_object_fini(out);
		r = repo_list(a->repo, prefix, NULL, note_newest, out);
		if (r == REPO_OK && out->name != NULL)
			r = repo_get(a->repo, out->name, &out->raw);
	}
	if (r != REPO_OK && r != REPO_DAMAGED)
		code = archive_failed(a, out->name != NULL ? out->name : prefix, r);
	else if (out->name != NULL)
		out->damaged = r == REPO_DAMAGED || !open_object(out);
	free(prefix);
	return code;
}

void access_object_fini(struct access_object *k)
{
	free(k->name);
	buf_fini(&k->raw);
	buf_fini(&k->records);
	*k = (struct access_object){ 0 };
}

static void make_object(const struct archive *a, struct access_set *set, struct buf *raw)
{
	struct item_build head;
	struct buf records = { 0 };

	access_set_sort(set);
	for (const struct access_entry *e = access_set_first(set); e != NULL; e = access_set_next(e))
		buf_lenbytes(&records, e->item);
	item_build_init(&head);
	item_build_item(&head);
	attr_put_u64(&head, "Version", access_set_version(set));
	attr_put_u64(&head, "Records", access_set_count(set));
	attr_put_s(&head, "Fingerprint", access_set_fingerprint(set));
	object_put_str(&head, "Account", cluster_account(&a->cluster));
	object_put_str(&head, "Region", a->cluster.region);
	item_build_close(&head);
	object_make(&head, buf_view(&records), raw);
	item_build_fini(&head);
	buf_fini(&records);
}

int access_object_put(struct archive *a, struct access_set *set)
{
	char *name = mem_fmt("%s/access/%016" PRIx64, a->id, access_set_version(set));
	struct buf raw = { 0 };
	enum repo_result r;
	int code;

	make_object(a, set, &raw);
	r = repo_put(a->repo, name, buf_view(&raw));
	/* Another host was faster, and has compressed or encrypted the same records in another way. */
	code = r == REPO_OK || r == REPO_EXISTS ? 0 : archive_failed(a, name, r);
	buf_fini(&raw);
	free(name);
	return code;
}

struct deleting {
	struct archive *a;
	uint64_t before;
	int code;
};

static bool delete_if_older(void *arg, const char *name, uint64_t bytes)
{
	struct deleting *d = arg;
	enum repo_result r = REPO_OK;
	uint64_t version;

	(void)bytes;
	if (archive_number(name, &version) && version < d->before)
		r = repo_delete(d->a->repo, name);
	d->code = r == REPO_OK ? 0 : archive_failed(d->a, name, r);
	return d->code == 0;
}

int access_object_delete_older(struct archive *a, uint64_t version)
{
	struct deleting d = { a, version, 0 };
	int code = archive_list(a, delete_if_older, &d, ACCESS_DIR, a->id);

	return code != 0 ? code : d.code;
}
