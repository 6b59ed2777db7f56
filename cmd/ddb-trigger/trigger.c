#include "trigger.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "failure.h"
#include "follow/positions.h"
#include "home/cluster.h"
#include "home/home_region.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "mapping/checkpoint.h"
#include "os/endpoint.h"
#include "os/privilege.h"

#define COMPLAINT_MS 10000 /* between two messages about failures that are retried */
#define CLOCK_MARGIN_S 60  /* by so much the server's clock may be behind ours */
#define START_PAGES 20     /* empty ones in a row, within that margin */
#define NAME_BYTES_MAX 200 /* of the table's name in that of the checkpoint */

/* --- the checkpoint's place */

static uint64_t hash_word(uint64_t hash, const char *word)
{
	return bytes_fnv(hash, (struct bytes){ (const uint8_t *)word, strlen(word) + 1 });
}

/* A server for tests may give each access key its own tables.  Elsewhere a new key must find the old checkpoint. */
static bool key_may_choose_tables(const char *endpoint, const struct cred_key *key)
{
	struct service_url p = { 0 };
	bool may = key->token.n == 0 && service_url_init(&p, endpoint) && !p.https && endpoint_is_loopback(p.host);

	service_url_fini(&p);
	return may;
}

/* Like a mapping of Lambda, a checkpoint belongs to one table and one function.  To be freed. */
static char *default_path(const struct trigger *t, const char *dir, const char *endpoint, const struct cred_key *key)
{
	const struct function_opts *f = &t->o->function;
	uint64_t hash = hash_word(hash_word(hash_word(BYTES_FNV, endpoint), client_region(t->source.client)),
	                          t->o->stream != NULL ? t->o->stream : t->o->table);

	if (key_may_choose_tables(endpoint, key))
		hash = hash_word(bytes_fnv(hash, key->id), "");
	for (size_t i = 0; f->url == NULL && f->command[i] != NULL; i++)
		hash = hash_word(hash, f->command[i]);
	return mem_fmt("%s/ddb/trigger/%.*s-%016" PRIx64, dir, NAME_BYTES_MAX, t->o->table,
	               f->url != NULL ? hash_word(hash, f->url) : hash);
}

/* The home that a client would use without a profile, for our region; NULL if there is no cluster.  To be freed. */
static char *find_home(const struct trigger *t)
{
	char *first = home_path(t->o->where.home), *home = NULL;

	if (first != NULL && home_exists(first)) {
		home = home_region_of(first, client_region(t->source.client));
		home = home != NULL ? home : mem_str(first);
	}
	free(first);
	return home;
}

static bool isolates(const char *home)
{
	struct cluster cluster = { 0 };
	bool does = cluster_load(home, &cluster) != 0 || cluster.isolated;

	cluster_fini(&cluster);
	return does;
}

/* Takes ownership of key, which may be NULL. */
static void try_earlier_name(struct trigger *t, const char *dir, const char *endpoint, struct cred *key)
{
	char *path = key != NULL ? default_path(t, dir, endpoint, cred_first(key)) : NULL;

	if (path != NULL && access(t->checkpoint, F_OK) != 0 && access(path, F_OK) == 0) {
		free(t->checkpoint);
		t->checkpoint = mem_str(path);
	}
	free(path);
	cred_free(key);
}

/*
 * Where a profile now gives the endpoint or the key, earlier versions took the home's router, and its root key or a
 * key of the credentials file.  If the cluster gives all keys the same tables, go on with a checkpoint that is named
 * after those.  The router's URL is made from our own, because a cluster that is still starting does not tell it.
 */
static void find_earlier_checkpoint(struct trigger *t, const char *dir)
{
	const char *endpoint = client_endpoint(t->source.client);
	char unused[CRED_ERROR_MAX], *home = find_home(t), *url, *root, *router;
	struct service_url at = { 0 };

	if (home != NULL && !isolates(home) && service_url_init(&at, endpoint)) {
		url = !at.https && strcmp(at.host, "localhost") == 0 ? mem_fmt("http://127.0.0.1:%s", at.port)
		                                                     : mem_str(endpoint);
		root = mem_fmt("%s/credentials", home);
		router = home_endpoint(home);
		try_earlier_name(t, dir, url, cred_open(root, true, unused));
		if (service_url_is_same(router, url)) {
			try_earlier_name(t, dir, url, cred_from(PROFILE_CREDENTIALS, t->o->where.profile, unused));
			try_earlier_name(t, dir, url, cred_from(PROFILE_CREDENTIALS, "default", unused));
		}
		free(router);
		free(root);
		free(url);
	}
	service_url_fini(&at);
	free(home);
}

static int make_parents(char *path)
{
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		if (mkdir(path, 0700) == 0 ? file_sync_parent(path) != 0 : errno != EEXIST) {
			log_err("%s: %m; give --checkpoint FILE", path);
			return DDB_EXIT_IO;
		}
	}
	return 0;
}

static int place_checkpoint(struct trigger *t)
{
	const char *state = getenv("XDG_STATE_HOME"), *home = getenv("HOME");
	bool has_state = state != NULL && state[0] == '/';
	char *dir;

	if (t->o->checkpoint != NULL) {
		t->checkpoint = mem_str(t->o->checkpoint);
		return 0;
	}
	if (!has_state && (home == NULL || home[0] != '/')) {
		log_err("there is no place for the checkpoint, because HOME is not set; give --checkpoint FILE");
		return DDB_EXIT_USAGE;
	}
	dir = has_state ? mem_str(state) : mem_fmt("%s/.local/state", home);
	t->checkpoint = default_path(t, dir, client_endpoint(t->source.client), client_key(t->source.client));
	if (t->o->where.profile != NULL || profile_named() != NULL)
		find_earlier_checkpoint(t, dir);
	free(dir);
	return make_parents(t->checkpoint);
}

/* --- the start */

static int source_failed(const struct trigger *t)
{
	log_err("%s: %s", t->o->table, t->source.why);
	return t->source.code;
}

/*
 * An iterator of the type LATEST cannot be stored, and expires.  So find the shard's last change, which can.  If it has
 * had none lately, a time from before now is as exact.  Changes from after the second now_s are not skipped.
 */
static bool skip_to_latest(struct trigger *t, struct shard *x, uint64_t now_s)
{
	const struct client_stream_page *p = &t->source.page;

	if (shards_is_closed(&t->shards, x)) {
		x->unread.place = SHARDS_DONE;
		return true;
	}
	if (!source_begin(&t->source, t->shards.arn, x, (now_s - CLOCK_MARGIN_S) * 1000))
		return false;
	for (unsigned empty = 0; empty < START_PAGES; empty = p->n > 0 || p->skipped ? 0 : empty + 1) {
		size_t old = 0;

		if (!source_read(&t->source, t->shards.arn, x))
			return false;
		while (old < p->n && p->v[old].time < (double)(now_s + 1))
			old++;
		if (old > 0)
			positions_set_number(&x->unread, SHARDS_AFTER, p->v[old - 1].sequence);
		if (old < p->n) { /* the iterator is past changes that must be delivered */
			free(x->iterator);
			x->iterator = NULL;
		}
		if (x->iterator == NULL || (old > 0 && !p->full && p->v[old - 1].time >= (double)now_s))
			break;
	}
	return true;
}

static int find_stream(struct trigger *t, struct client_stream_listing *l)
{
	const struct trigger_opts *o = t->o;

	if (o->stream != NULL) {
		t->shards.arn = mem_str(o->stream);
	} else if (!source_find(&t->source, o->table, NULL, &t->shards.arn)) {
		if (!source_is_denied(&t->source))
			return source_failed(t);
		log_err("%s: the access key is allowed to call neither ListStreams nor DescribeTable; give the ARN of "
		        "the stream instead of the table (%s)",
		        o->table, t->source.why);
		return t->source.code;
	}
	if (t->shards.arn != NULL && !source_list(&t->source, t->shards.arn, l))
		return source_failed(t);
	/* A stream that has ended may be that of an earlier table with this name. */
	if (t->shards.arn == NULL || (l->disabled && o->stream == NULL)) {
		log_err("%s has no stream, or does not exist; `ddb tail %s --enable --once` enables a stream", o->table,
		        o->table);
		return DDB_EXIT_NEGATIVE;
	}
	return trigger_filter_fits(t, l) ? 0 : DDB_EXIT_USAGE;
}

static int begin(struct trigger *t)
{
	struct client_stream_listing l = { 0 };
	uint64_t now_s = clock_wall_us() / 1000000;
	int code = find_stream(t, &l);

	if (code == 0)
		shards_merge(&t->shards, &l, clock_ms());
	client_stream_listing_fini(&l);
	for (size_t i = 0; code == 0 && t->o->start == TRIGGER_LATEST && i < t->shards.n; i++)
		if (!skip_to_latest(t, t->shards.v[i], now_s))
			code = source_failed(t);
	if (code == 0)
		log_info("starting at the %s change of %s, with the new checkpoint %s",
		         t->o->start == TRIGGER_LATEST ? "next" : "oldest", t->o->table, t->checkpoint);
	return code;
}

static bool is_of_table(const char *arn, const char *table)
{
	char *part = mem_fmt(":table/%s/stream/", table);
	bool is = strstr(arn, part) != NULL;

	free(part);
	return is;
}

/* A server that does not answer may know it.  The lister waits for that one. */
static bool is_stream_unknown(struct trigger *t)
{
	struct client_stream_listing l = { 0 };
	struct source s;
	bool unknown = false;

	if (source_open(&s, t->source.client, &t->o->where) == 0) {
		client_once(s.client);
		unknown = !source_list_page(&s, t->shards.arn, &l) && s.code == DDB_EXIT_NEGATIVE;
	}
	client_stream_listing_fini(&l);
	source_close(&s);
	return unknown;
}

/* The default checkpoint is of this endpoint and key, so its server has lost all data, as one in memory does. */
static int leave_unknown_stream(struct trigger *t)
{
	const struct client *c = t->source.client;

	if (t->o->checkpoint != NULL) {
		log_err("%s is for the stream %s, which %s does not have.  If it belongs to another server, region or "
		        "access key, give another --checkpoint.  If the stream is gone, delete the file to start over",
		        t->checkpoint, t->shards.arn, client_endpoint(c));
		return DDB_EXIT_USAGE;
	}
	log_warn("%s no longer has the stream %s, so its remaining records are not delivered; starting over",
	         client_endpoint(c), t->shards.arn);
	shards_clear(&t->shards);
	return begin(t);
}

static int resume(struct trigger *t, struct bytes text)
{
	uint64_t written_ms, now_ms = clock_wall_us() / 1000;
	const char *why = checkpoint_read(text, &t->shards, &written_ms);
	bool expired;

	if (why != NULL) {
		log_err("%s: %s; restore this checkpoint, or delete it and give --starting-position", t->checkpoint,
		        why);
		return DDB_EXIT_USAGE;
	}
	if (!is_of_table(t->shards.arn, t->o->table)) {
		log_err("%s belongs to another table (%s); give another --checkpoint", t->checkpoint, t->shards.arn);
		return DDB_EXIT_USAGE;
	}
	if (t->o->stream != NULL && client_stream_arn_cmp(t->shards.arn, t->o->stream) != 0) {
		log_err("%s belongs to another stream (%s); give another --checkpoint", t->checkpoint, t->shards.arn);
		return DDB_EXIT_USAGE;
	}
	expired = now_ms > written_ms && now_ms - written_ms > SOURCE_KEPT_MS;
	if (!expired && !shards_are_done(&t->shards) && is_stream_unknown(t))
		return leave_unknown_stream(t);
	log_info("resuming from the checkpoint %s%s", t->checkpoint,
	         t->o->start == TRIGGER_TRIM_HORIZON ? "; TRIM_HORIZON applies only if you delete that file" : "");
	if (expired)
		trigger_report_gap(t, "the checkpoint is older than the 24 hours for which a stream keeps its records");
	return 0;
}

static int load(struct trigger *t)
{
	struct buf text = { 0 };
	int code = DDB_EXIT_IO;

	if (file_read_text(t->checkpoint, &text) == 0)
		code = resume(t, buf_view(&text));
	else if (errno == ENOENT)
		code = begin(t);
	else
		log_err("%s: %m", t->checkpoint);
	buf_fini(&text);
	return code;
}

int trigger_open(struct trigger *t, const struct trigger_opts *o, const struct client *first)
{
	int code;

	*t = (struct trigger){ .o = o, .shards = tasks_shards(&o->rules), .lock = LOCK_INIT, .changes = 1 };
	pthread_mutex_init(&t->mutex, NULL);
	pthread_mutex_init(&t->files, NULL);
	pthread_mutex_init(&t->output, NULL);
	condvar_init(&t->work);
	condvar_init(&t->news);
	code = source_open(&t->source, first, &o->where);
	if (code == 0)
		code = place_checkpoint(t);
	if (code == 0)
		code = lock_open(&t->lock, t->checkpoint, o->function.timeout_ms);
	if (code == 0 && o->on_failure != NULL)
		code = failure_check(o->on_failure, t->checkpoint);
	if (code == 0)
		code = load(t);
	if (code != 0)
		return code;
	client_once(t->source.client);
	shards_set_goal(&t->shards, o->once ? clock_wall_us() / 1000 : 0);
	return trigger_save(t) ? 0 : DDB_EXIT_IO;
}

void trigger_close(struct trigger *t)
{
	shards_clear(&t->shards);
	lock_close(&t->lock);
	source_close(&t->source);
	free(t->checkpoint);
}

/* --- for the threads */

/* Threads that wait for `files` together are served by one write. */
bool trigger_save(struct trigger *t)
{
	struct buf text = { 0 };
	uint64_t changes;
	bool ok = true;

	pthread_mutex_lock(&t->mutex);
	changes = t->changes;
	pthread_mutex_unlock(&t->mutex);
	pthread_mutex_lock(&t->files);
	if (t->saved_changes < changes) {
		pthread_mutex_lock(&t->mutex);
		changes = t->changes;
		checkpoint_write(&text, &t->shards, clock_wall_us() / 1000);
		pthread_mutex_unlock(&t->mutex);
		if (text.over)
			log_err("%s: cannot save the checkpoint, because the stream has too many shards",
			        t->checkpoint);
		ok = !text.over && privilege_replace(t->checkpoint, buf_view(&text), FILE_DURABLE) == 0;
		if (ok)
			t->saved_changes = changes;
	}
	pthread_mutex_unlock(&t->files);
	buf_fini(&text);
	if (!ok)
		trigger_stop(t, DDB_EXIT_IO);
	return ok;
}

void trigger_stop(struct trigger *t, int code)
{
	pthread_mutex_lock(&t->mutex);
	t->stopping = true;
	if (t->code == 0)
		t->code = code;
	pthread_cond_broadcast(&t->work);
	pthread_cond_signal(&t->news);
	pthread_mutex_unlock(&t->mutex);
}

/* The client has renewed a refused key if it can, so only a restart helps if the key stays refused. */
void trigger_endure(struct trigger *t, uint64_t *since_ms, int code, const char *what, const char *why)
{
	uint64_t now_ms = clock_ms();
	bool hopeless, speak;

	pthread_mutex_lock(&t->mutex);
	if (*since_ms == 0)
		*since_ms = now_ms;
	hopeless = (t->o->once || code == DDB_EXIT_REFUSED) && now_ms >= *since_ms + t->o->where.timeout_ms;
	speak = !t->stopping && (hopeless || t->complained_ms == 0 || now_ms >= t->complained_ms + COMPLAINT_MS);
	if (speak)
		t->complained_ms = now_ms;
	pthread_mutex_unlock(&t->mutex);
	if (speak && hopeless)
		log_err("%s: %s", what, why);
	else if (speak)
		log_warn("%s: %s; trying again", what, why);
	if (hopeless)
		trigger_stop(t, code);
}

/* Only DescribeTable tells them.  They stay unknown if the policy denies that, or if the stream is an earlier one. */
static void find_key_types(struct trigger *t, struct filter_stream *s)
{
	static const char *const types[] = { "S", "N", "B" };
	struct bytes table, attribute;
	struct json_list l;

	if (t->o->filter.n == 0 || t->o->stream != NULL || !source_describe_table(&t->source, t->o->table, &table) ||
	    !json_member_is(table, "LatestStreamArn", t->shards.arn))
		return;
	for (l = json_list_in(table, "AttributeDefinitions"); json_list_next(&l, &attribute);)
		for (size_t k = 0; k < ARRAY_LEN(s->key) && s->key[k] != NULL; k++)
			for (size_t i = 0; i < ARRAY_LEN(types); i++)
				if (json_member_is(attribute, "AttributeName", s->key[k]) &&
				    json_member_is(attribute, "AttributeType", types[i]))
					s->type[k] = types[i];
}

/* A table gets another view only with a new stream, so the trigger must be able to get past the old one. */
bool trigger_filter_fits(struct trigger *t, const struct client_stream_listing *l)
{
	struct filter_stream s = { .view = l->view, .key = { l->key[0], l->key[1] } };
	struct buf why = { 0 };
	bool fits;

	find_key_types(t, &s);
	fits = filter_fits(&t->o->filter, &s, &why);
	fits |= l->disabled && t->o->stream == NULL;
	if (!fits)
		log_err("--filter does not fit the stream of %s: %.*s", t->o->table, BYTES_ARG(why));
	else if (why.n > 0)
		log_warn("--filter: %.*s", BYTES_ARG(why));
	buf_fini(&why);
	return fits;
}

void trigger_report_gap(struct trigger *t, const char *why)
{
	metrics_add(&t->counts.gaps, 1);
	log_err("changes of %s may be LOST: %s; compare the function's results with the table", t->o->table, why);
}

/* --- metrics */

static int64_t iterator_age_us(void *arg)
{
	struct trigger *t = arg;
	uint64_t now_ms = clock_wall_us() / 1000, oldest_ms;

	pthread_mutex_lock(&t->mutex);
	oldest_ms = tasks_oldest_wall_ms(&t->shards);
	pthread_mutex_unlock(&t->mutex);
	return oldest_ms < now_ms ? (int64_t)(now_ms - oldest_ms) * 1000 : 0;
}

void trigger_metrics(struct trigger *t, struct buf *out)
{
	const struct trigger_counts *c = &t->counts;
	const struct metrics_row rows[] = {
		METRICS_CALL_TIME("ddb_trigger_iterator_age_seconds", NULL,
		                  "age of the oldest record that was read and is not finished", iterator_age_us, t),
		METRICS_COUNT("ddb_trigger_calls_total", "result=\"succeeded\"", "calls of the function",
		              &c->succeeded),
		METRICS_COUNT("ddb_trigger_calls_total", "result=\"failed\"", "", &c->failed),
		METRICS_COUNT("ddb_trigger_calls_total", "result=\"unreached\"", "", &c->unreached),
		METRICS_HIST("ddb_trigger_call_seconds", NULL, "duration of calls", &c->call_us, METRICS_US),
		METRICS_COUNT("ddb_trigger_records_total", "result=\"delivered\"", "finished records", &c->delivered),
		METRICS_COUNT("ddb_trigger_records_total", "result=\"filtered\"", "", &c->filtered),
		METRICS_COUNT("ddb_trigger_records_total", "result=\"given_up\"", "", &c->given_up),
		METRICS_COUNT("ddb_trigger_read_errors_total", NULL, "failed reads of the stream", &c->read_errors),
		METRICS_COUNT("ddb_trigger_gaps_total", NULL, "times that changes may have been lost", &c->gaps),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	metrics_print_process(out);
}
