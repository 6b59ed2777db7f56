/* storage: buckets in memory, in place of the driver for S3. */
#include "archive.h"
#include "repo/repo_impl.h"

struct connection {
	struct repo repo;
	struct storage *storage;
};

/* A request that has timed out, and that the server carries out later. */
static struct late_request {
	uint64_t time;
	struct object object;
	bool deletes;
	enum repo_put_mode mode;
} *late;
static size_t lates;

/* --- objects ------------------------------------------------------------------------------------------------------ */

static size_t seek(const struct storage *s, const char *name)
{
	size_t i;

	ARRAY_BISECT(i, s->n, strcmp(s->v[i].name, name) < 0);
	return i;
}

struct object *storage_find(const struct storage *s, const char *name)
{
	size_t i = seek(s, name);

	return i < s->n && strcmp(s->v[i].name, name) == 0 ? &s->v[i] : NULL;
}

void storage_put(struct storage *s, const struct object *o)
{
	size_t i = seek(s, o->name);

	if (storage_find(s, o->name) == NULL) {
		MEM_PUSH(s->v, s->n, *o);
		memmove(&s->v[i + 1], &s->v[i], (s->n - 1 - i) * sizeof *o);
	}
	s->v[i] = *o;
}

void storage_remove(struct storage *s, const char *name)
{
	struct object *o = storage_find(s, name);

	if (o != NULL)
		memmove(o, o + 1, (size_t)(s->v + --s->n - o) * sizeof *o);
}

uint64_t storage_bytes(const struct storage *s)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < s->n; i++)
		bytes += s->v[i].data.n;
	return bytes;
}

static int running_pid(void)
{
	return world.running != NULL ? world.running->pid : 0;
}

static enum repo_result apply_put(struct storage *s, const struct object *o, enum repo_put_mode mode)
{
	bool is_commit = strstr(o->name, "/commit/") != NULL;

	if (mode == REPO_IF_ABSENT && storage_find(s, o->name) != NULL) {
		world.count.lost_races += is_commit;
		return REPO_EXISTS;
	}
	world_say("[%d] PUT %s, %zu bytes", running_pid(), o->name, o->data.n);
	world.hash = dice_hash(dice_hash(world.hash, o->name, strlen(o->name)), &world.now, sizeof world.now);
	world.count.commits += is_commit && s == &world.bucket;
	world.count.pages += strstr(o->name, "/page/") != NULL;
	world.count.merges += world.running != NULL && world.running->within > 0 && strstr(o->name, "/log/") != NULL;
	storage_put(s, o);
	return REPO_OK;
}

static void apply_delete(struct storage *s, const char *name)
{
	const struct object *o = storage_find(s, name);

	world_say("[%d] DELETE %s", running_pid(), name);
	if (o != NULL && o->is_foreign)
		world_fail("foreign: %s was deleted", name);
	world.count.deletes += o != NULL;
	storage_remove(s, name);
}

void storage_land_late_requests(uint64_t time)
{
	for (size_t i = lates; i-- > 0;) {
		if (late[i].time > time)
			continue;
		if (late[i].deletes)
			apply_delete(&world.bucket, late[i].object.name);
		else
			apply_put(&world.bucket, &late[i].object, late[i].mode);
		late[i] = late[--lates];
	}
}

/* --- requests ----------------------------------------------------------------------------------------------------- */

static struct storage *storage_of(struct repo *r)
{
	return ((struct connection *)r)->storage;
}

static enum repo_result time_out(struct repo *r)
{
	process_sleep(dice_spread(&world.dice, 2 * SECOND));
	return repo_fail(r, REPO_UNAVAILABLE, "no response");
}

static enum repo_result delay(struct repo *r, struct late_request q)
{
	static const uint64_t delays[] = { SECOND, 10 * SECOND, HOUR, 2 * DAY };

	q.time = world.now + dice_spread(&world.dice, delays[world_below(ARRAY_LEN(delays))]);
	world_say("[%d] the request for %s will land late", running_pid(), q.object.name);
	world.count.late_requests++;
	MEM_PUSH(late, lates, q);
	return time_out(r);
}

static bool is_rejected(uint64_t until)
{
	if (world.running == NULL || world.now >= until)
		return false;
	world.count.rejections++;
	world.running->had_failure = true;
	return true;
}

static bool is_full(const struct storage *s, size_t more)
{
	if (world.running == NULL || s->quota == 0 || storage_bytes(s) + more <= s->quota)
		return false;
	world.count.full_puts++;
	world.running->had_failure = world.running->was_full = true;
	return true;
}

static enum repo_result put_object(struct repo *r, const char *name, struct bytes data, enum repo_put_mode mode)
{
	const struct object o = { mem_str(name), .data = bytes_copy(data) };
	enum repo_result result;

	process_travel();
	if (is_rejected(storage_of(r)->rejects_puts_until))
		return repo_fail(r, REPO_REFUSED, "%s: AccessDenied", name);
	if (is_full(storage_of(r), data.n)) {
		r->shared->full_as = REPO_REFUSED;
		return repo_fail(r, REPO_FULL, "%s: QuotaExceeded", name);
	}
	if (process_fails(8))
		return delay(r, (struct late_request){ .object = o, .mode = mode });
	result = apply_put(storage_of(r), &o, mode);
	process_travel();
	if (process_fails(15)) { /* the response is lost, and the driver gives up or tries again */
		world.count.lost_responses++;
		if (world_chance(500))
			return time_out(r);
		process_sleep(SECOND);
		result = apply_put(storage_of(r), &o, mode);
	}
	return result == REPO_OK ? result : repo_fail(r, result, "%s: exists already", name);
}

static enum repo_result get_object(struct repo *r, const char *name, uint64_t from, size_t n, struct buf *out)
{
	const struct object *o;

	process_travel();
	if (process_fails(2))
		return time_out(r);
	o = storage_find(storage_of(r), name);
	if (o == NULL || o->is_cold)
		return repo_fail(r, o == NULL ? REPO_ABSENT : REPO_COLD, "%s: %s", name, o == NULL ? "no such object" : "cold");
	if (from + n > o->data.n)
		return repo_fail(r, REPO_FAILED, "%s: InvalidRange", name);
	buf_bytes(out, n > 0 ? (struct bytes){ o->data.p + from, n } : o->data);
	return REPO_OK;
}

static enum repo_result delete_object(struct repo *r, const char *name)
{
	process_travel();
	if (is_rejected(storage_of(r)->rejects_deletes_until))
		return repo_fail(r, REPO_REFUSED, "%s: AccessDenied", name);
	if (world.running != NULL && world.running->was_full && world.running->within > 0 && strstr(name, "/t/") != NULL) {
		world.erased = MAX(world.erased, world.now + SKEW - world.running->within);
		world.count.early_deletes++;
	}
	if (process_fails(8))
		return delay(r, (struct late_request){ .object.name = mem_str(name), .deletes = true });
	apply_delete(storage_of(r), name);
	return REPO_OK;
}

static int by_hash(const void *x, const void *y)
{
	uint64_t hash[2];

	for (size_t i = 0; i < 2; i++) {
		struct dice d;

		dice_init(&d, bytes_fnv(world.has.skew[0], bytes_str(((const struct object *)(i == 0 ? x : y))->name)));
		hash[i] = dice_roll(&d);
	}
	return mem_order_u64(&hash[0], &hash[1]);
}

static enum repo_result list_objects(struct repo *r, const struct repo_listing *l)
{
	const struct storage *s = storage_of(r);
	struct object *v = NULL;
	size_t n = 0;

	process_travel();
	if (process_fails(2))
		return time_out(r);
	for (size_t i = seek(s, l->prefix); i < s->n && strncmp(s->v[i].name, l->prefix, strlen(l->prefix)) == 0; i++)
		if (!s->v[i].is_foreign || repo_accepts_name(r, s->v[i].name))
			MEM_PUSH(v, n, s->v[i]);
	if (s->order == ORDER_HASH && n > 1)
		qsort(v, n, sizeof *v, by_hash);
	process_travel();
	for (size_t i = 0; i < n; i++) {
		const struct object *o = &v[s->order == ORDER_REVERSE ? n - 1 - i : i];

		r->tag = o->data.n + bytes_fnv(BYTES_FNV, (struct bytes){ o->data.p + o->data.n - MIN(o->data.n, 32), MIN(o->data.n, 32) });
		r->cold = o->is_cold;
		if (!l->each(l->arg, o->name, o->data.n))
			break;
	}
	free(v);
	return REPO_OK;
}

/* --- the driver --------------------------------------------------------------------------------------------------- */

static struct repo *open_bucket(const struct repo_options *o, const char *path, struct buf *why)
{
	struct connection *c = mem_new(sizeof *c);

	(void)o, (void)why;
	c->storage = strcmp(path, "bucket") == 0 ? &world.bucket : &world.recovered;
	return &c->repo;
}

static struct repo *copy_connection(const struct repo *r)
{
	return mem_copy(r, sizeof(struct connection));
}

static void close_connection(struct repo *r)
{
	free(r);
}

static void describe_bucket(struct repo *r, struct buf *out)
{
	(void)r;
	buf_str(out, "a simulated bucket\n");
}

const struct repo_kind repo_s3 = {
	.scheme = "s3://",
	.open = open_bucket,
	.copy = copy_connection,
	.close = close_connection,
	.put = put_object,
	.get = get_object,
	.delete = delete_object,
	.list = list_objects,
	.about = describe_bucket,
};
