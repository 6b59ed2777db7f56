#include "format/archive.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "crypto/host_keys.h"
#include "data/attr.h"
#include "folder/folder.h"
#include "format/health_pipe.h"
#include "format/object.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/home_memory.h"
#include "join/join_file.h"
#include "proto/format_level.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"

#define LOCK_NAME_MAX 200 /* a longer table name is truncated in a file name, and its hash appended */
#define LEVEL_ASK_MS 5000

struct archive_shared {
	struct archive_bounds bounds;

	pthread_mutex_t links_lock;
	struct rpc **idle_links;
	size_t idle_links_n;

	pthread_mutex_t level_lock;
	bool has_level;
	uint64_t level_due_ms; /* when to ask again */
};

struct repo_options archive_repo_options(const struct archive *a, const struct archive_options *o)
{
	static const struct cluster_archive none;
	const struct cluster_archive *c = o->repo == NULL ? &a->cluster.archive : &none;

	return (struct repo_options){
		.url = o->repo != NULL ? o->repo : c->url,
		.endpoint = o->endpoint != NULL ? o->endpoint : c->endpoint,
		.region = o->region != NULL ? o->region : c->region,
		.profile = o->profile != NULL ? o->profile : c->profile,
		.role = o->role != NULL      ? o->role
		        : o->profile == NULL ? c->role
		                             : NULL,
		.credentials = o->repo == NULL && o->profile == NULL ? a->bucket_key : NULL,
		.router = a->router,
		.cacert = o->cacert != NULL ? o->cacert : c->cacert,
		.encryption = o->sse != NULL ? o->sse : c->sse,
		.kms_key = o->sse != NULL || o->sse_kms_key != NULL ? o->sse_kms_key : c->sse_kms_key,
		.path_style = o->path_style || c->path_style,
		.bytes_per_s = o->bytes_per_s,
		.retry_ms = o->retry_ms,
		.silence_ms = o->silence_ms,
	};
}

/* On one host all writers of the archive share the home, and with it the write lock. */
static bool is_on_one_host(const struct cluster *c)
{
	for (size_t i = 0; i < c->nodes_n; i++) {
		if (strncmp(c->nodes[i].addr, "unix:", 5) != 0 || c->nodes[i].addr[5] == '/')
			return false;
	}
	return true;
}

/* Only hosts that share a repository can come back to it after a rescue. */
bool archive_may_be_fenced(const struct archive *a)
{
	return a->repo_hash != 0 && !is_on_one_host(&a->cluster);
}

static char *fence_name(const struct archive *a)
{
	return archive_may_be_fenced(a) ? mem_fmt("%s/" ARCHIVE_FENCE, a->id) : NULL;
}

bool archive_obey_fence(const struct archive *a)
{
	if (!repo_is_fenced(a->repo))
		return false;
	if (!home_has(a->home, JOIN_FILE_REMOVED))
		log_err("`ddb rescue` has replaced this cluster by a new one, which has fenced its archive (%s/fenced) "
		        "against further writes; stop this host",
		        a->id);
	/* The mark stops the host, and SIGTERM would end this job with the reason still in its queue. */
	log_queue_flush();
	return join_file_mark_shut_out(a->home);
}

int archive_fence(const struct archive *a)
{
	char *name = fence_name(a);
	int code = name != NULL ? archive_put_marker(a, name) : 0;

	free(name);
	return code;
}

static int open_repo(struct archive *a, const struct archive_options *o)
{
	char *here = mem_fmt("dir:%s/archive", a->home), *key = mem_fmt("%s/" SETTINGS_ARCHIVE_KEY_FILE, a->home);
	char *write_lock = is_on_one_host(&a->cluster) ? mem_fmt("%s/" ARCHIVE_WRITE_LOCK, a->home) : mem_str("");
	char *encrypts = mem_fmt("%s/" HOST_KEYS_FILE, a->home), *run = mem_fmt("%s/run", a->home);
	struct repo_options r = archive_repo_options(a, o);
	struct buf why = { 0 };
	const char *wrong;
	char *fence;

	a->repo_hash = r.url != NULL ? bytes_fnv(BYTES_FNV, bytes_str(r.url)) : 0;
	if (r.url == NULL)
		r.url = here;
	r.fence = fence = fence_name(a);
	r.folder = a->id;
	r.is_fork = !home_timeline_is_first(&a->cluster, a->id);
	r.is_named = o->repo != NULL;
	r.key_file = o->key_file != NULL ? o->key_file : key;
	r.key_optional = o->key_file == NULL;
	r.plain_unless = o->only_probes ? NULL : encrypts;
	a->archives_all = strncmp(r.url, "s3:", 3) == 0;
	r.write_lock = a->archives_all ? write_lock : NULL;
	r.notes = run;
	if ((wrong = cluster_parse_check_sse(r.url, r.encryption, r.kms_key)) != NULL)
		buf_fmt(&why, "--%s", wrong);
	else
		a->repo = repo_open(&r, &why);
	a->dir = strncmp(r.url, "dir:", 4) == 0 ? mem_str(r.url + 4) : NULL;
	if (a->repo == NULL) {
		buf_u8(&why, 0);
		archive_error(a, DDB_EXIT_USAGE, "%s", (const char *)why.p);
		health_pipe_send(HEALTH_PIPE_UNWRITABLE, (const char *)why.p);
	}
	buf_fini(&why);
	free(here);
	free(key);
	free(encrypts);
	free(run);
	free(write_lock);
	free(fence);
	return a->repo != NULL ? 0 : DDB_EXIT_USAGE;
}

static void find_settings_files(struct archive *a)
{
	char *cacert = a->cluster.archive.cacert;

	a->bucket_key = settings_copy_path(a->home, "", SETTINGS_COPY_BUCKET_KEY);
	if (cacert != NULL && settings_msg_after(cacert, SETTINGS_COPY_DIR) != NULL) {
		a->cluster.archive.cacert = mem_fmt("%s/%s", a->home, cacert);
		free(cacert);
	}
}

static struct archive_shared *shared_new(void)
{
	struct archive_shared *s = mem_new(sizeof *s);

	pthread_mutex_init(&s->bounds.long_log, NULL);
	pthread_mutex_init(&s->bounds.scans, NULL);
	condvar_init(&s->bounds.page_ended);
	pthread_mutex_init(&s->links_lock, NULL);
	pthread_mutex_init(&s->level_lock, NULL);
	return s;
}

int archive_open(struct archive *a, const struct archive_options *o)
{
	*a = (struct archive){ .verbose = o->verbose, .home = home_find(o->home), .why = mem_new(ARCHIVE_WHY_MAX) };
	if (a->home == NULL)
		return DDB_EXIT_USAGE;
	switch (cluster_load(a->home, &a->cluster)) {
	case 0:
		break;
	case 1:
		log_err("%s: there is no cluster in this directory; check --home or DDB_HOME", a->home);
		home_installed_mention(a->home);
		return DDB_EXIT_USAGE;
	default:
		return DDB_EXIT_USAGE;
	}
	host_keys_guard_core(a->home);
	find_settings_files(a);
	/* A repository elsewhere outlives a home in memory, so it is synced. */
	if (archive_repo_options(a, o).url == NULL && home_memory_enter(a->home) != 0)
		return DDB_EXIT_USAGE;
	home_timeline_get(a->home, &a->cluster, a->timeline);
	memcpy(a->id, a->timeline, sizeof a->id);
	log_limit(o->quiet ? LOG_LEVEL_ERR : o->verbose ? LOG_LEVEL_INFO : LOG_LEVEL_WARN);
	a->router = home_endpoint(a->home);
	if (a->router == NULL && getenv(CLUSTER_ROUTER) != NULL)
		a->router = mem_str(getenv(CLUSTER_ROUTER));
	a->link = rpc_open(a->home, &a->cluster);
	a->shared = shared_new();
	a->bounds = &a->shared->bounds;
	a->folders = folder_set_new();
	return o->lacks_repo ? 0 : open_repo(a, o);
}

static void shared_free(struct archive_shared *s)
{
	if (s == NULL)
		return;
	for (size_t i = 0; i < s->idle_links_n; i++)
		rpc_close(s->idle_links[i]);
	free(s->idle_links);
	pthread_mutex_destroy(&s->bounds.long_log);
	pthread_mutex_destroy(&s->bounds.scans);
	pthread_cond_destroy(&s->bounds.page_ended);
	pthread_mutex_destroy(&s->links_lock);
	pthread_mutex_destroy(&s->level_lock);
	free(s);
}

void archive_close(struct archive *a)
{
	folder_set_free(a->folders);
	shared_free(a->shared);
	rpc_close(a->link);
	repo_close(a->repo);
	cluster_fini(&a->cluster);
	free(a->bucket_key);
	free(a->why);
	free(a->dir);
	free(a->router);
	free(a->home);
}

bool archive_is_configured(const struct archive *a)
{
	const char *url = a->cluster.archive.url;

	return a->repo_hash == (url != NULL ? bytes_fnv(BYTES_FNV, bytes_str(url)) : 0);
}

struct archive archive_borrow(const struct archive *a)
{
	struct archive_shared *s = a->shared;
	struct archive b = *a;

	b.repo = repo_borrow(a->repo);
	b.why = mem_new(ARCHIVE_WHY_MAX);
	if (s == NULL) /* a repository without a cluster */
		return b;
	pthread_mutex_lock(&s->links_lock);
	b.link = s->idle_links_n > 0 ? s->idle_links[--s->idle_links_n] : rpc_open(a->home, &a->cluster);
	pthread_mutex_unlock(&s->links_lock);
	return b;
}

void archive_give_back(struct archive *borrowed)
{
	struct archive_shared *s = borrowed->shared;

	repo_give_back(borrowed->repo);
	free(borrowed->why);
	if (s == NULL)
		return;
	pthread_mutex_lock(&s->links_lock);
	MEM_PUSH(s->idle_links, s->idle_links_n, borrowed->link);
	pthread_mutex_unlock(&s->links_lock);
}

/* Nodes write the level into the cluster file.  It tells also while a node is down, when autoadmin refuses. */
static bool is_level_noted(const struct archive *a, unsigned level)
{
	struct cluster now = { 0 };
	bool noted = cluster_load(a->home, &now) == 0 && now.level >= level;

	cluster_fini(&now);
	return noted;
}

static bool raise_level(const struct archive *a, unsigned level)
{
	struct item_build b;
	bool muted = log_is_muted();
	enum result r;

	item_build_init(&b);
	item_build_item(&b);
	attr_put_u64(&b, "Automatic", 1);
	attr_put_u64(&b, "Level", level);
	item_build_close(&b);
	log_mute(true); /* a stopped cluster is not an error here */
	r = rpc_admin_tell(a->link, &a->cluster, &(struct rpc_admin){ .request = admin_level(item_build_view(&b)) });
	log_mute(muted);
	item_build_fini(&b);
	return r == RESULT_OK;
}

bool archive_reach_level(const struct archive *a, unsigned level)
{
	return a->shared != NULL && (is_level_noted(a, level) || raise_level(a, level));
}

bool archive_has_level(const struct archive *a)
{
	struct archive_shared *s = a->shared;
	bool has = a->cluster.level >= FORMAT_LEVEL_ARCHIVE;

	if (has || s == NULL)
		return has;
	pthread_mutex_lock(&s->level_lock);
	if (!s->has_level && clock_ms() >= s->level_due_ms) {
		s->has_level = archive_reach_level(a, FORMAT_LEVEL_ARCHIVE);
		s->level_due_ms = clock_ms() + LEVEL_ASK_MS;
	}
	has = s->has_level;
	pthread_mutex_unlock(&s->level_lock);
	return has;
}

static void add_arg(char **args, const char *option, const char *value)
{
	while (*args != NULL)
		args++;
	if (value != NULL) {
		args[0] = mem_str(option);
		args[1] = mem_str(value);
		args[2] = NULL;
	}
}

void archive_args(const struct archive *a, const struct archive_options *o, char **args)
{
	char *rate = o->bytes_per_s > 0 ? mem_fmt("%" PRIu64, o->bytes_per_s) : NULL;

	args[0] = NULL;
	add_arg(args, "--home", a->home);
	add_arg(args, "--repo", o->repo);
	add_arg(args, "--endpoint", o->endpoint);
	add_arg(args, "--region", o->region);
	add_arg(args, "--profile", o->profile);
	add_arg(args, "--cacert", o->cacert);
	add_arg(args, "--sse", o->sse);
	add_arg(args, "--sse-kms-key-id", o->sse_kms_key);
	add_arg(args, "--key-file", o->key_file);
	add_arg(args, "--limit-rate", rate);
	if (o->path_style) {
		while (*args != NULL)
			args++;
		args[0] = mem_str("--path-style");
		args[1] = NULL;
	}
	free(rate);
}

char *archive_state_file(const struct archive *a, const char *name)
{
	char *dir = mem_fmt("%s/" ARCHIVE_STATE_DIR, a->home), *path = mem_fmt("%s/%s", dir, name);

	if (mkdir(dir, 0755) != 0 && errno != EEXIST)
		log_err("%s: %m", dir);
	free(dir);
	return path;
}

char *archive_state_path(const struct archive *a, const char *what)
{
	uint64_t hash = home_timeline_is_first(&a->cluster, a->timeline)
	                        ? a->repo_hash
	                        : bytes_fnv(a->repo_hash, bytes_str(a->timeline));

	return mem_fmt("%s/" ARCHIVE_STATE_DIR "/%s-%016" PRIx64, a->home, what, hash);
}

int archive_lock_file(const struct archive *a, const char *kind, const char *table)
{
	char *path = strlen(table) <= LOCK_NAME_MAX
	                     ? mem_fmt("%s/run/%s-%s.lock", a->home, kind, table)
	                     : mem_fmt("%s/run/%s-%.*s-%016" PRIx64 ".lock", a->home, kind, LOCK_NAME_MAX, table,
	                               bytes_fnv(BYTES_FNV, bytes_str(table)));
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	free(path);
	return fd;
}

int archive_put_marker(const struct archive *a, const char *name)
{
	struct buf raw = { 0 };
	enum repo_result r;

	object_wrap(OBJECT_ZLIB, ITEM_EMPTY, BYTES_NONE, &raw);
	r = repo_put(a->repo, name, buf_view(&raw));
	buf_fini(&raw);
	return r == REPO_OK || r == REPO_EXISTS ? 0 : archive_failed(a, name, r);
}

int archive_list(const struct archive *a, bool (*each)(void *arg, const char *name, uint64_t bytes), void *arg,
                 const char *fmt, ...)
{
	char *prefix;
	enum repo_result r;
	va_list ap;
	int code;

	va_start(ap, fmt);
	prefix = mem_vfmt(fmt, ap);
	va_end(ap);
	r = repo_list(a->repo, prefix, NULL, each, arg);
	code = r == REPO_OK ? 0 : archive_failed(a, prefix, r);
	free(prefix);
	return code;
}

/* An autoadmin of an earlier version does not know this verb.  The log still has the text. */
static void send_event(struct archive *a, struct bytes name, struct bytes text)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;

	log_warn("%.*s", BYTES_ARG(text));
	rpc_admin_ask(a->link, &a->cluster, admin_restore_event(name, text), &answer, &m);
	buf_fini(&answer);
}

void archive_event(struct archive *a, struct bytes text)
{
	send_event(a, BYTES_NONE, text);
}

void archive_loss_event(struct archive *a, struct bytes text)
{
	send_event(a, BYTES_LIT(ADMIN_LOSS), text);
}

int archive_error(const struct archive *a, int code, const char *fmt, ...)
{
	char text[ARCHIVE_WHY_MAX]; /* an argument may be a->why */
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof text, fmt, ap);
	va_end(ap);
	log_err("%s", text);
	archive_pass_why(a, text);
	return code;
}

const char *archive_why(const struct archive *a, int code)
{
	const char *meaning = exit_meaning(code);

	return a->why[0] != '\0' ? a->why : meaning != NULL ? meaning : "unknown";
}

void archive_pass_why(const struct archive *to, const char *why)
{
	if (why[0] != '\0')
		snprintf(to->why, ARCHIVE_WHY_MAX, "%s", why);
}

int archive_failed(const struct archive *a, const char *name, enum repo_result result)
{
	enum repo_result r = repo_general(a->repo, result);
	bool lacks_inherited_key = r == REPO_NO_KEY && strcmp(a->id, a->timeline) != 0; /* archiving goes on */
	int code = r == REPO_ABSENT || r == REPO_EXISTS || r == REPO_DAMAGED ? DDB_EXIT_NEGATIVE
	           : r == REPO_REFUSED || r == REPO_NO_KEY                   ? DDB_EXIT_REFUSED
	           : r == REPO_UNAVAILABLE                                   ? DDB_EXIT_UNAVAILABLE
	                                                                     : DDB_EXIT_IO;

	if (r == REPO_NO_KEY && bytes_starts(bytes_str(repo_why(a->repo)), bytes_str(name)))
		archive_error(a, code, "%s", repo_why(a->repo));
	else
		archive_error(a, code, "%s: %s", name, repo_why(a->repo));
	if (code != DDB_EXIT_NEGATIVE && !lacks_inherited_key)
		health_pipe_send(HEALTH_PIPE_FAILED, repo_why(a->repo));
	return code;
}

bool archive_match(const char *name, const char *pattern, uint64_t *numbers)
{
	for (; *pattern != '\0'; pattern++) {
		size_t n = 1;

		if (*pattern == '*') {
			n = strspn(name, "0123456789abcdefghijklmnopqrstuvwxyz-");
		} else if (*pattern == '#' || *pattern == '%') {
			n = strspn(name, "0123456789abcdef");
			if (n != (*pattern == '#' ? 16 : 8))
				return false;
			*numbers++ = strtoull(name, NULL, 16);
		} else if (*name != *pattern) {
			return false;
		}
		if (n == 0)
			return false;
		name += n;
	}
	return *name == '\0';
}

bool archive_number(const char *name, uint64_t *out)
{
	return archive_match(file_name_of(name), "#", out);
}
