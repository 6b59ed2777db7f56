#include "finding.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/trouble.h"
#include "crypto/host_keys.h"
#include "crypto/sealed_file.h"
#include "data/attr.h"
#include "home/home.h"
#include "item/item.h"
#include "json/pjson.h"
#include "os/entropy.h"

#define SUFFIX ".json"
#define SALT_BYTES 32

static const char *const folders[] = { "findings", "resolved" };

/* --- reading ------------------------------------------------------------------------------------------------------ */

static bool parse(struct bytes text, struct item_build *b)
{
	char message[PJSON_MESSAGE_MAX];
	struct json_read r;
	bool ok;

	json_read_init(&r, text, JSON_DEPTH_MAX);
	json_read_next(&r);
	ok = pjson_item(&r, b, message) && json_read_finish(&r);
	json_read_fini(&r);
	return ok;
}

/* 1: loaded; 0: it is missing or damaged; -1 after logging that its key cannot be had. */
static int load(const char *path, struct item_build *b)
{
	struct buf text = { 0 }, why = { 0 };
	int rc = sealed_file_read(path, &text, &why);

	if (rc < 0 && errno == ENOKEY)
		log_err("%.*s", BYTES_ARG(why));
	else
		rc = rc == 1 && parse(buf_view(&text), b);
	buf_fini(&text);
	buf_fini(&why);
	return rc;
}

struct loaded {
	struct item_build item;
	uint64_t time;
	bool open;
};

static int by_time(const void *pa, const void *pb)
{
	const struct loaded *const *a = pa, *const *b = pb;

	return ((*a)->time > (*b)->time) - ((*a)->time < (*b)->time);
}

static int load_folder(struct scrub *s, bool open, const char *id, struct loaded ***all, int *n)
{
	char *dir = mem_fmt("%s/%s", s->dir, folders[!open]);
	DIR *d = opendir(dir);
	int rc = d != NULL || errno == ENOENT ? 0 : -1;
	struct dirent *e;

	if (rc < 0)
		log_err("%s: %m", dir);
	while (d != NULL && rc >= 0 && (e = readdir(d)) != NULL) {
		size_t length = strlen(e->d_name);
		struct loaded *l;
		char *path;

		if (length <= strlen(SUFFIX) || strcmp(e->d_name + length - strlen(SUFFIX), SUFFIX) != 0 ||
		    (id != NULL && (strlen(id) + strlen(SUFFIX) != length || strncmp(id, e->d_name, strlen(id)) != 0)))
			continue;
		l = mem_new(sizeof *l);
		item_build_init(&l->item);
		path = mem_fmt("%s/%s", dir, e->d_name);
		rc = load(path, &l->item);
		if (rc == 1) {
			*all = mem_resize(*all, ((size_t)*n + 1) * sizeof **all);
			(*all)[(*n)++] = l;
			l->open = open;
			l->time = attr_number(item_build_view(&l->item), "first_us");
		} else {
			if (rc == 0)
				log_warn("%s is damaged", path);
			item_build_fini(&l->item);
			free(l);
		}
		free(path);
	}
	if (d != NULL)
		closedir(d);
	free(dir);
	return rc < 0 ? -1 : 0;
}

int finding_each(struct scrub *s, bool resolved, const char *id, void (*each)(void *arg, struct bytes item, bool open),
                 void *arg)
{
	struct loaded **all = NULL;
	int n = 0, r = load_folder(s, true, id, &all, &n);

	if (r == 0 && resolved)
		r = load_folder(s, false, id, &all, &n);
	if (n > 0)
		qsort(all, (size_t)n, sizeof *all, by_time);
	for (int i = 0; i < n; i++) {
		each(arg, item_build_view(&all[i]->item), all[i]->open);
		item_build_fini(&all[i]->item);
		free(all[i]);
	}
	free(all);
	return r == 0 ? n : -1;
}

/* --- writing ------------------------------------------------------------------------------------------------------ */

static void hash_more(uint64_t *h, struct bytes v)
{
	*h = bytes_fnv(bytes_fnv(*h, v), BYTES_LIT("\xff")); /* a separator, so that "ab","c" differs from "a","bc" */
}

static bool encrypts(const struct scrub *s)
{
	return home_has(s->home, HOST_KEYS_FILE);
}

/* A damaged salt is replaced.  Findings then recur under new ids, and the old ones are resolved. */
static int load_salt(struct scrub *s)
{
	char *path = mem_fmt("%s/salt", s->dir);
	struct buf why = { 0 };
	int found = sealed_file_read(path, &s->salt, &why), code = 0;

	if (found < 0 && errno != EBADMSG) {
		code = scrub_file_failure();
		log_err("%.*s", BYTES_ARG(why));
	} else if (s->salt.n == 0) {
		entropy_fill(buf_room(&s->salt, SALT_BYTES), SALT_BYTES);
		if (sealed_file_replace(s->home, path, (struct bytes){ s->salt.p, SALT_BYTES }, FILE_DURABLE) == 0)
			s->salt.n = SALT_BYTES;
		else
			code = scrub_file_failure();
	}
	buf_fini(&why);
	free(path);
	return code;
}

static uint64_t salted(const struct scrub *s, uint64_t h)
{
	uint8_t raw[8], hash[HASH_SHA256_BYTES];
	struct hash_hmac hmac;

	store_u64(raw, h);
	hash_hmac_init(&hmac, buf_view(&s->salt));
	hash_hmac(&hmac, (struct bytes){ raw, sizeof raw }, hash);
	return load_u64(hash);
}

/* An id is in logs and in the name of a file.  Without a salt it would confirm a guess of the item's key. */
static int make_id(struct scrub *s, const struct finding *f, char id[FINDING_ID_MAX])
{
	int code = s->salt.n == 0 && encrypts(s) ? load_salt(s) : 0;
	uint64_t h = BYTES_FNV;
	uint8_t from[8];

	store_u64(from, f->from);
	hash_more(&h, bytes_str(judge_name(f->verdict)));
	hash_more(&h, bytes_str(f->scope));
	hash_more(&h, bytes_str(f->node != NULL ? f->node : ""));
	hash_more(&h, f->key);
	hash_more(&h, bytes_str(f->file != NULL ? f->file : ""));
	hash_more(&h, (struct bytes){ from, sizeof from });
	if (f->region != NULL)
		hash_more(&h, bytes_str(f->region));
	if (s->salt.n > 0)
		h = salted(s, h);
	snprintf(id, FINDING_ID_MAX, "%08x", (uint32_t)(h ^ h >> 32));
	return code;
}

static void put_raw(struct json_write *w, const char *name, struct bytes json)
{
	if (json.n == 0)
		return;
	json_put_raw(w, name, json);
}

static void print(const struct finding *f, const char *id, uint64_t first, uint64_t now, struct buf *out)
{
	struct json_write w = { .b = out };
	struct buf hex = { 0 };

	json_write_object(&w);
	json_put_optional(&w, "id", id);
	json_put_optional(&w, "verdict", judge_name(f->verdict));
	json_put_optional(&w, "scope", f->scope);
	json_put_u64(&w, "first_us", first);
	json_put_u64(&w, "last_us", now);
	json_put_optional(&w, "node", f->node);
	json_put_optional(&w, "table", f->table);
	json_put_optional(&w, "region", f->region);
	if (f->table != NULL)
		json_put_u64(&w, "partition", f->partition);
	if (f->table != NULL && f->region == NULL)
		json_put_u64(&w, "slot", f->slot);
	if (f->key.n > 0) {
		buf_hex(&hex, f->key);
		buf_u8(&hex, 0);
		json_put_optional(&w, "stored_key", (const char *)hex.p);
	}
	put_raw(&w, "key", f->shown);
	put_raw(&w, "values", f->values);
	json_put_optional(&w, "file", f->file);
	if (f->file != NULL) {
		json_put_u64(&w, "from", f->from);
		json_put_u64(&w, "to", f->to);
	}
	put_raw(&w, "stored_keys", f->keys);
	json_write_object_end(&w);
	buf_str(out, "\n");
	buf_fini(&hex);
}

static char *path_of(const struct scrub *s, bool open, const char *id)
{
	char *dir = mem_fmt("%s/%s", s->dir, folders[!open]), *path = mem_fmt("%s/%s" SUFFIX, dir, id);

	if (mkdir(dir, 0755) != 0 && errno != EEXIST)
		log_err("%s: %m", dir);
	free(dir);
	return path;
}

static void mark_repaired(const struct scrub *s, const char *id, bool repaired)
{
	char *path = mem_fmt("%s/%s/%s" TROUBLE_REPAIRED, s->dir, folders[0], id);

	if (!repaired)
		unlink(path);
	else if (file_replace(path, BYTES_NONE, 0) == 0)
		log_info("finding %s is repaired; the next scrub verifies the repair and closes the finding", id);
	free(path);
}

int finding_put(struct scrub *s, const struct finding *f)
{
	uint64_t now = clock_wall_us(), first = now;
	struct buf text = { 0 }, line = { 0 };
	struct item_build item;
	char id[FINDING_ID_MAX], *path;
	int code = make_id(s, f, id), found;

	path = path_of(s, true, id);
	mark_repaired(s, id, false);
	item_build_init(&item);
	found = load(path, &item);
	if (found == 1)
		first = attr_number(item_build_view(&item), "first_us");
	print(f, id, first, now, &text);
	if (found < 0)
		code = DDB_EXIT_USAGE;
	if (code == 0 && sealed_file_replace(s->home, path, buf_view(&text), FILE_DURABLE) != 0)
		code = scrub_file_failure();
	if (parse(buf_view(&text), &item)) {
		finding_line(&line, item_build_view(&item), !encrypts(s));
		log_err("%.*s (ddb-scrub explain %s)", BYTES_ARG(line), id);
	}
	item_build_fini(&item);
	buf_fini(&text);
	buf_fini(&line);
	free(path);
	return code;
}

struct resolving {
	struct scrub *s;
	const char *scope; /* NULL: all scopes that no longer exist */
	struct bytes low, high;
	uint64_t since;
	bool (*there)(void *arg, struct bytes scope);
	void *arg;
};

static bool is_in_range(const struct resolving *r, struct bytes item)
{
	struct bytes hex = attr_string(item, "stored_key");
	uint8_t *raw = mem_new(hex.n / 2);
	struct bytes key = { raw, hex.n / 2 };
	bool inside = bytes_hex(hex, raw, key.n) && bytes_within(key, r->low, r->high);

	free(raw);
	return inside;
}

static bool is_resolved(const struct resolving *r, struct bytes item)
{
	struct bytes scope = attr_string(item, "scope");

	if (r->scope == NULL)
		return !r->there(r->arg, scope);
	return bytes_is(scope, r->scope) && attr_number(item, "last_us") < r->since && is_in_range(r, item);
}

/* The turn keeps a change of the host key from writing the file back under its old name. */
static void move_to_resolved(const struct scrub *s, const char *id)
{
	char *from = path_of(s, true, id), *to = path_of(s, false, id);
	struct file_writer turn = { .fd = -1 };

	if (access(from, F_OK) == 0 && file_begin(&turn, from, FILE_TURNS) == 0 && rename(from, to) == 0)
		log_info("finding %s is resolved", id);
	else if (errno != ENOENT)
		log_err("%s: %m", from);
	file_abort(&turn);
	mark_repaired(s, id, false);
	free(from);
	free(to);
}

void finding_close_saved(const struct scrub *s, struct bytes item)
{
	struct bytes id = attr_string(item, "id");
	char name[FINDING_ID_MAX];

	if (id.n >= sizeof name)
		return;
	snprintf(name, sizeof name, "%.*s", BYTES_ARG(id));
	if (attr_number(item, "last_us") >= s->began_us)
		mark_repaired(s, name, true);
	else
		move_to_resolved(s, name);
}

static void resolve_one(void *arg, struct bytes item, bool open)
{
	const struct resolving *r = arg;

	if (open && is_resolved(r, item))
		finding_close_saved(r->s, item);
}

void finding_close(struct scrub *s, const struct finding *f)
{
	char id[FINDING_ID_MAX];

	if (make_id(s, f, id) == 0)
		move_to_resolved(s, id);
}

void finding_resolve_range(struct scrub *s, const char *scope, struct bytes low, struct bytes high, uint64_t since)
{
	finding_each(s, false, NULL, resolve_one,
	             &(struct resolving){ .s = s, .scope = scope, .low = low, .high = high, .since = since });
}

void finding_resolve(struct scrub *s, const char *scope, uint64_t since)
{
	finding_resolve_range(s, scope, BYTES_NONE, BYTES_NONE, since);
}

void finding_forget(struct scrub *s, bool (*there)(void *arg, struct bytes scope), void *arg)
{
	finding_each(s, false, NULL, resolve_one, &(struct resolving){ .s = s, .there = there, .arg = arg });
}

/* --- for people --------------------------------------------------------------------------------------------------- */

static void put_name(struct buf *out, struct bytes item, const char *name)
{
	buf_bytes(out, attr_string(item, name));
}

static const char *region_fault(struct bytes verdict)
{
	if (bytes_is(verdict, judge_name(JUDGE_MISSING)))
		return "lacks the item";
	if (bytes_is(verdict, judge_name(JUDGE_OLDER)))
		return "has an older version of the item";
	if (bytes_is(verdict, judge_name(JUDGE_UNDELETED)))
		return "still has the item, which was deleted";
	return "has another item under the same version";
}

void finding_line(struct buf *out, struct bytes item, bool with_key)
{
	struct bytes verdict = attr_string(item, "verdict"), region = attr_string(item, "region");
	struct json_write w = { .b = out };
	struct value key;

	if (attr_string(item, "file").n > 0) {
		buf_str(out, "node ");
		put_name(out, item, "node");
		buf_str(out, ": ");
		put_name(out, item, "file");
		buf_fmt(out, " is damaged at bytes %" PRIu64 " to %" PRIu64, attr_number(item, "from"),
		        attr_number(item, "to"));
		return;
	}
	buf_str(out, "table ");
	put_name(out, item, "table");
	if (region.n == 0)
		buf_fmt(out, ", partition %" PRIu64, attr_number(item, "partition"));
	if (with_key && item_get(item, BYTES_LIT("key"), &key)) {
		buf_str(out, ", ");
		pjson_write_value(&w, key);
	}
	buf_str(out, ": ");
	if (attr_string(item, "node").n > 0) {
		buf_str(out, "node ");
		put_name(out, item, "node");
	}
	if (region.n > 0)
		buf_fmt(out, "region %.*s %s", BYTES_ARG(region), region_fault(verdict));
	else if (bytes_is(verdict, judge_name(JUDGE_DIVERGED)))
		buf_str(out, " differs from the other replicas");
	else if (bytes_is(verdict, judge_name(JUDGE_COUNT)))
		buf_str(out, " has the right items, but a wrong count of them");
	else if (bytes_is(verdict, judge_name(JUDGE_MEDIA)))
		buf_str(out, " cannot read its rows");
	else if (bytes_is(verdict, judge_name(JUDGE_ARCHIVE)))
		buf_str(out, "the archive differs from all replicas");
	else
		buf_str(out, "the replicas differ, and there is no majority");
}
