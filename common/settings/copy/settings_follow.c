#include "settings/copy/settings_follow.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "crypto/host_keys.h"
#include "daemon/host_watch.h"
#include "home/here.h"
#include "home/home.h"
#include "home/home_secrets.h"
#include "os/file_watch.h"
#include "settings/copy/settings_copy.h"
#include "settings/settings_archive.h"
#include "settings/settings_file.h"
#include "settings/settings_lines.h"

#define ANSWER_MS 2000
#define SOON_MS 50 /* the next attempt after the first failure; later ones take twice as long each */

static const char *const watched[] = {
	"cluster",           "credentials",     ACCESS_SEAL_FILE,       SETTINGS_FILE_CLUSTER,
	SETTINGS_FILE_FLAGS, SETTINGS_COPY_DIR, SETTINGS_COPY_DOCUMENT, SETTINGS_ARCHIVE_KEY_FILE,
	HOST_KEYS_FILE,
};

struct settings_follow {
	uv_timer_t timer;
	struct settings_follow_options o;
	char *source, *process, *host;
	bool spans_hosts, has_node, closed;
	uint64_t pause_ms;
	struct file_watch files[ARRAY_LEN(watched)], credentials;
	uint64_t retry_ms; /* then the files are looked at even if none has changed; UINT64_MAX: never */

	/* as of the last look at the files */
	uint64_t stamp, fingerprints[SETTINGS_FINGERPRINTS], key_ids;
	bool keeps_archive, has_directory;
	bool old_agent;          /* this process has changed the archive, and the agent has not started anew since */
	struct file_watch agent; /* its socket */
	struct buf problem, override;
};

static const char *own_addr(const char *home, const struct cluster *c)
{
	for (size_t i = 0; i < c->router.n; i++)
		if (here_has_addr(home, c->router.v[i]))
			return c->router.v[i];
	for (size_t i = 0; i < c->nodes_n; i++)
		if (here_has_addr(home, c->nodes[i].addr))
			return c->nodes[i].addr;
	return "";
}

/* --- the files */

static bool have_files_changed(struct settings_follow *f)
{
	bool changed = f->o.credentials != NULL && file_watch_has_changed(&f->credentials, f->o.credentials);

	for (size_t i = 0; i < ARRAY_LEN(watched); i++) {
		char *path = mem_fmt("%s/%s", f->o.daemon->home, watched[i]);

		changed |= file_watch_has_changed(&f->files[i], path);
		free(path);
	}
	return changed;
}

/* 0 if the file cannot be read; the router reports that itself. */
static uint64_t keys_of(const char *path, uint64_t *ids)
{
	char error[CRED_ERROR_MAX];
	struct cred *keys = path != NULL ? cred_open(path, false, error) : NULL;
	uint64_t fingerprint = settings_lines_keys_fingerprint(keys, true);

	*ids = settings_lines_keys_fingerprint(keys, false);
	cred_free(keys);
	return fingerprint;
}

static void check_root_keys(struct settings_follow *f, const struct settings_doc *doc, struct buf *problem)
{
	char *own = mem_fmt("%s/credentials", f->o.daemon->home);
	char *theirs = settings_copy_path(f->o.daemon->home, "", SETTINGS_COPY_ROOT_KEYS);
	uint64_t used = keys_of(f->o.credentials != NULL ? f->o.credentials : own, &f->key_ids), unused;

	if (used != 0)
		f->fingerprints[SETTINGS_PART_ROOT_KEYS] = used;
	if (problem->n == 0 && f->o.credentials != NULL && settings_msg_keeps(doc, SETTINGS_PART_ROOT_KEYS) &&
	    used != keys_of(theirs, &unused))
		buf_str(problem, "--credentials overrides the cluster's root keys with others; start the host without "
		                 "that option, or run `ddb key adopt` there to give its keys to all hosts");
	free(theirs);
	free(own);
}

/* Without the host key the old fingerprints stay, as the router's keys do.  The problem makes apply try again. */
static void check_secrets(struct settings_follow *f, const struct settings_doc *doc, struct buf *problem)
{
	struct buf why = { 0 };
	uint64_t key;

	if (host_keys_current(f->o.daemon->home, &key, &why)) {
		f->fingerprints[SETTINGS_OF_ARCHIVE_KEYS] = settings_archive_keys_fingerprint(f->o.daemon->home);
		check_root_keys(f, doc, problem);
	} else if (problem->n == 0) {
		buf_bytes(problem, buf_view(&why));
	}
	buf_fini(&why);
}

/* What did not travel with a peer must be on each host. */
static void check_peer(const char *home, const struct cluster_peer *p, struct buf *problem)
{
	char *key = settings_copy_path(home, SETTINGS_COPY_PEER_KEY, p->region), error[CRED_ERROR_MAX];
	bool needs_profile = p->profile != NULL && key == NULL;
	struct cred *found = needs_profile ? cred_stored(p->profile, error) : NULL;

	if (needs_profile && found == NULL)
		buf_fmt(problem, "it has no key for the peer %s: %s; add that profile there", p->region, error);
	else if (p->cacert != NULL && p->cacert[0] == '/' && access(p->cacert, R_OK) != 0)
		buf_fmt(problem, "it cannot read %s, the authority of the peer %s; copy that file there", p->cacert,
		        p->region);
	cred_free(found);
	free(key);
}

/* `ddb status` has the flags of daemons from their metrics, but does not reach the supervisors of other hosts. */
static void check_flags(struct settings_follow *f)
{
	struct settings_list flags = { 0 };
	struct buf unused = { 0 };
	struct settings_doc doc;

	if (settings_copy_load(f->o.daemon->home, &doc))
		settings_file_read(f->o.daemon->home, SETTINGS_FILE_FLAGS, &flags, &unused);
	for (const struct settings_pair *p = flags.v; p < flags.v + flags.n && f->override.n == 0; p++) {
		const struct setting_info *s = settings_find(bytes_str(p->name));
		const struct bytes *wanted = settings_list_find(&doc.list, p->name);

		if (s != NULL && (s->programs & SETTING_BY_UP) != 0 && wanted != NULL && !bytes_is(*wanted, p->value))
			buf_fmt(&f->override,
			        "a flag gives it %s = %s, but the cluster's is %.*s; start the host without that "
			        "flag, or run `ddb config set %s %s`",
			        p->name, p->value, BYTES_ARG(*wanted), p->name, p->value);
	}
	settings_list_fini(&flags);
	settings_msg_fini(&doc);
	buf_fini(&unused);
}

static void check_router(struct settings_follow *f, const struct cluster *c, struct buf *problem)
{
	const char *home = f->o.daemon->home;
	struct settings_doc doc;

	settings_copy_load(home, &doc);
	f->fingerprints[SETTINGS_PART_ARCHIVE] = settings_lines_archive_fingerprint(c);
	f->fingerprints[SETTINGS_PART_PEERS] = settings_lines_peers_fingerprint(c);
	f->has_directory = f->spans_hosts && c->archive.url != NULL && !cluster_archives_all(c);
	f->keeps_archive = settings_list_find(&doc.list, SETTINGS_DOC_ARCHIVE) != NULL;
	check_secrets(f, &doc, problem);
	for (size_t i = 0; i < c->peers_n && problem->n == 0 && settings_msg_keeps(&doc, SETTINGS_PART_PEERS); i++)
		check_peer(home, &c->peers[i], problem);
	settings_msg_fini(&doc);
}

static bool has_socket(const struct settings_follow *f, const char *addr)
{
	return home_has(f->o.daemon->home, addr + strlen("unix:"));
}

static bool has_agent_changed(struct settings_follow *f)
{
	char *path = mem_fmt("%s/%s", f->o.daemon->home, &CLUSTER_ARCHIVE[strlen("unix:")]);
	bool changed = file_watch_has_changed(&f->agent, path);

	free(path);
	return changed;
}

static void write_files(struct settings_follow *f, struct cluster *c, struct bytes doc, struct buf *problem)
{
	uint64_t archive = settings_lines_archive_fingerprint(c);
	bool agent = has_socket(f, CLUSTER_ARCHIVE);

	f->old_agent &= !has_agent_changed(f);
	f->stamp = settings_copy_apply(f->o.daemon->home, c, doc, f->o.credentials != NULL, problem);
	f->old_agent |= agent && archive != settings_lines_archive_fingerprint(c);
}

/* doc: a new document, or empty.  False: another process has the lock. */
static bool apply(struct settings_follow *f, struct bytes doc)
{
	const char *home = f->o.daemon->home;
	bool writes = doc.n > 0 || home_has(home, SETTINGS_COPY_DOCUMENT);
	struct buf problem = { 0 };
	struct cluster c = { 0 };
	int lock;

	log_mute(true); /* the daemon itself logs a mistake in the cluster file */
	lock = writes ? cluster_try_lock(home, &c) : cluster_load(home, &c) == 0 ? 0 : -1;
	log_mute(false);
	f->retry_ms = 0;
	if (lock == CLUSTER_BUSY)
		return false;
	if (lock < 0 && writes)
		buf_fmt(&problem, "%s/cluster cannot be read; correct it", home);
	if (!writes)
		f->stamp = 0;
	if (lock >= 0 && writes) {
		write_files(f, &c, doc, &problem);
		close(lock);
	}
	if (problem.n == 0 && settings_file_lacks_host_key(home))
		buf_str(&problem, SETTINGS_FILE_NO_HOST_KEY);
	buf_clear(&f->override);
	check_flags(f);
	if (lock >= 0 && f->o.reload != NULL) {
		check_router(f, &c, &problem);
		if (writes)
			f->o.reload();
	}
	if (problem.n > 0 && !bytes_eq(buf_view(&problem), buf_view(&f->problem)))
		log_warn("this host cannot apply a setting of the cluster: %.*s", BYTES_ARG(problem));
	f->retry_ms = problem.n > 0 || lock < 0 ? clock_ms() + FILE_WATCH_RETRY_MS : UINT64_MAX;
	buf_fini(&f->problem);
	f->problem = problem;
	cluster_fini(&c);
	return true;
}

/* --- asking */

static void on_timer(uv_timer_t *t);

static void retry_soon(struct settings_follow *f)
{
	uv_timer_start(&f->timer, on_timer, f->pause_ms, 0);
	f->pause_ms = 2 * f->pause_ms < SETTINGS_POLL_MS / 4 ? 2 * f->pause_ms : SETTINGS_POLL_MS / 4;
}

static void on_answer(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct settings_follow *f = arg;
	uint64_t before = f->stamp;

	if (f->closed)
		return;
	if (m == NULL || (result == RESULT_OK && m->body.n > 0 && !apply(f, m->body))) {
		retry_soon(f);
		return;
	}
	f->pause_ms = SOON_MS;
	uv_timer_start(&f->timer, on_timer, f->stamp != before ? 0 : SETTINGS_POLL_MS, 0);
}

static void send_report(struct settings_follow *f)
{
	uint8_t text[4][SETTINGS_TEXT_MAX];
	struct msg_settings_report r = { .source = settings_msg_text(bytes_str(f->source), text[0]),
		                         .process = settings_msg_text(bytes_str(f->process), text[1]),
		                         .host = settings_msg_text(bytes_str(f->host), text[2]),
		                         .stamp = f->stamp,
		                         .archive = f->fingerprints[SETTINGS_PART_ARCHIVE],
		                         .peers = f->fingerprints[SETTINGS_PART_PEERS],
		                         .root_keys = f->fingerprints[SETTINGS_PART_ROOT_KEYS],
		                         .archive_keys = f->fingerprints[SETTINGS_OF_ARCHIVE_KEYS],
		                         .problem = buf_view(&f->problem) };
	bool agent = has_socket(f, CLUSTER_ARCHIVE);

	if (f->o.reload != NULL)
		r.flags |= SETTINGS_OF_ROUTER;
	if (f->spans_hosts && !agent && r.archive == 0)
		r.flags |= SETTINGS_NO_ARCHIVE;
	if (f->has_directory && agent) {
		r.archive_directory = settings_archive_directory(f->o.daemon->home, r.archive);
		r.flags |= r.archive_directory == 0 ? SETTINGS_DIRECTORY_DUE : 0;
	}
	f->old_agent = f->old_agent && !has_agent_changed(f);
	if (r.problem.n == 0 && f->old_agent)
		r.problem = BYTES_LIT("the agent of the archive still uses the old one; start it anew, without --repo");
	/* Without a supervisor, timers may do the agent's work. */
	if (r.problem.n == 0 && f->keeps_archive && !agent && has_socket(f, CLUSTER_SUPERVISOR))
		r.problem = BYTES_LIT(
			"the agent of the archive does not run; log/archive.log in its home says why.  If "
			"there is no such file, run `ddb down` and `ddb up` there");
	if (r.problem.n == 0 && f->override.n > 0 && has_socket(f, CLUSTER_SUPERVISOR)) {
		r.problem = buf_view(&f->override);
		r.flags |= SETTINGS_FLAG_WINS;
	}
	r.problem = settings_msg_text(r.problem, text[3]);
	rpc_admin_send(&(struct rpc_admin_async){ .peer = f->o.autoadmin,
	                                          .request = admin_settings(&r),
	                                          .deadline_ms = clock_ms() + ANSWER_MS },
	               on_answer, f);
}

static void on_timer(uv_timer_t *t)
{
	struct settings_follow *f = t->data;
	bool due = have_files_changed(f) || clock_ms() >= f->retry_ms;

	if ((due && !apply(f, BYTES_NONE)) || !net_is_up(f->o.autoadmin))
		retry_soon(f);
	else
		send_report(f);
}

/* --- opening and closing */

struct settings_follow *settings_follow_open(const struct settings_follow_options *o)
{
	struct settings_follow *f = mem_new(sizeof *f);
	const struct daemon *d = o->daemon;
	const char *addr = own_addr(d->home, &d->cluster);

	f->o = *o;
	f->source = trouble_source(d->home);
	f->process = mem_str(o->process);
	f->host = strncmp(addr, "tls:", 4) == 0 ? host_watch_name(&d->cluster, addr) : mem_str(f->source);
	f->spans_hosts = here_lacks_some(d->home, &d->cluster);
	f->has_node = !f->spans_hosts;
	for (size_t i = 0; i < d->cluster.nodes_n && !f->has_node; i++)
		f->has_node = here_has_addr(d->home, d->cluster.nodes[i].addr);
	f->pause_ms = SOON_MS;
	uv_timer_init(&o->daemon->loop, &f->timer);
	f->timer.data = f;
	uv_timer_start(&f->timer, on_timer, 0, 0);
	return f;
}

struct settings_follow *settings_follow_open_node(struct daemon *d, const char *node)
{
	struct net_peer *autoadmin;

	for (size_t i = 0; i < d->cluster.router.n; i++)
		if (here_has_addr(d->home, d->cluster.router.v[i]))
			return NULL;
	if (d->cluster.autoadmin.n == 0 || !here_lacks_some(d->home, &d->cluster))
		return NULL;
	autoadmin = daemon_dial(d, &d->cluster.autoadmin, NET_AUTOADMIN);
	if (autoadmin == NULL)
		return NULL;
	return settings_follow_open(
		&(struct settings_follow_options){ .daemon = d, .autoadmin = autoadmin, .process = node });
}

void settings_follow_close(struct settings_follow *f)
{
	if (f == NULL)
		return;
	f->closed = true;
	uv_close((uv_handle_t *)&f->timer, NULL);
}

void settings_follow_free(struct settings_follow *f)
{
	if (f == NULL)
		return;
	free(f->source);
	free(f->process);
	free(f->host);
	buf_fini(&f->problem);
	buf_fini(&f->override);
	free(f);
}

/* On other hosts the nodes tell these. */
static void add_host_keys(const char *home, struct process_state *state)
{
	struct key_tally secrets = { 0 };
	struct host_keys_source source;
	struct buf unused = { 0 };

	if (host_keys_read_source(home, &source, &unused) == 1) {
		home_secrets_tally(home, &secrets);
		process_state_add_key(state, PROCESS_KEY_WRITES, source.key, 1);
		process_state_add_files(state, PROCESS_KEY_SECRETS, &secrets);
	}
	host_keys_source_fini(&source);
	key_tally_fini(&secrets);
	buf_fini(&unused);
}

/* Whoever reads metrics must not be able to try secrets against them, so only the ids of the keys count here. */
void settings_follow_metrics(const struct settings_follow *f, struct buf *out, struct process_state *state)
{
	buf_str(out,
	        "# HELP ddb_router_setting_info what the router uses; all routers should have the same fingerprints\n"
	        "# TYPE ddb_router_setting_info gauge\n");
	for (enum settings_part p = 0; p < SETTINGS_PARTS; p++)
		buf_fmt(out, "ddb_router_setting_info{name=\"%s\",fingerprint=\"%016" PRIx64 "\"} 1\n",
		        settings_msg_part_name(p), p == SETTINGS_PART_ROOT_KEYS ? f->key_ids : f->fingerprints[p]);
	if (!f->has_node)
		add_host_keys(f->o.daemon->home, state);
}
