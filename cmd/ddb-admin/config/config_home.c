#include "config/config_home.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "admin/levels.h"
#include "admin/startup.h"
#include "base/exit.h"
#include "base/file.h"
#include "base/log.h"
#include "base/text.h"
#include "calls/rpc_admin.h"
#include "home/home_region.h"
#include "home/host_cert.h"
#include "home/siblings.h"
#include "settings/settings_file.h"
#include "settings/sizing_home.h"
#include "tls/tls.h"

/* --- what the next start would refuse */

static bool is_own_address(const char *name, struct endpoint at, struct buf *why)
{
	int fd;

	at.port = 0; /* this cluster itself may hold the port */
	fd = startup_bind(&at);
	if (fd >= 0)
		close(fd);
	else
		buf_fmt(why, "%s: this host cannot listen at %s: %s", name, at.host, strerror(errno));
	return fd >= 0;
}

static bool do_collide(const struct endpoint *a, const struct endpoint *b)
{
	bool any = strcmp(endpoint_local(a->host), a->host) != 0 && strcmp(a->host, "localhost") != 0;

	return a->port == b->port && (any || strcmp(endpoint_local(a->host), endpoint_local(b->host)) == 0);
}

static bool check_tls(const struct startup_tls *https, const struct endpoint *http, const struct cluster *c,
                      struct buf *why)
{
	struct tls_ctx *tls;
	struct endpoint at;

	if (https->listen == NULL)
		return true;
	endpoint_parse(https->listen, &at);
	if (do_collide(&at, http) || do_collide(http, &at)) {
		buf_fmt(why, "tls-listen: port %d serves plain HTTP; choose another", at.port);
		return false;
	}
	if (!is_own_address("tls-listen", at, why))
		return false;
	if (https->cert == NULL && c != NULL && c->hosts_n == 0) {
		buf_str(why, HOST_CERT_NO_ISSUER);
		return false;
	}
	if (https->cert == NULL)
		return true;
	tls = tls_ctx_new(https->cert, https->key, https->password);
	if (tls == NULL) {
		buf_str(why, "the router could not use this certificate and key");
		return false;
	}
	tls_ctx_free(tls);
	return true;
}

static bool check_home(const struct endpoint *at, uint64_t routers, const char *home, const struct cluster *c,
                       struct buf *why)
{
	char *first = home_region_first(home);
	char *last = c != NULL && routers > 1 ? siblings_addr(home, c, SIBLINGS_ROUTERS, (unsigned)routers) : NULL;

	if (home_has_regions(first) && !endpoint_is_loopback(endpoint_local(at->host)))
		buf_fmt(why, "listen: this home has several regions, which also need 127.0.0.1; give 0.0.0.0, not %s",
		        at->host);
	else if (c != NULL && routers > 1 && c->hosts_n == 0 && last == NULL)
		buf_str(why, "routers: the cluster file has too few routers on this host; see ddb-cluster(5)");
	free(last);
	free(first);
	return why->n == 0;
}

/* Only these depend on the machine.  A certificate that has gone must not block other changes. */
static bool has_one_of_start(const struct settings_list *l)
{
	for (size_t i = 0; i < l->n; i++) {
		const struct setting_info *s = settings_find(bytes_str(l->v[i].name));

		if (s != NULL && s->restart && s->programs == SETTING_BY_UP && s->id != SETTING_NO_THROTTLE)
			return true;
	}
	return false;
}

static bool would_start(const char *home, const struct cluster *c, const struct config_home_changes *changes,
                        const struct settings_list *stored, struct buf *why)
{
	struct settings_state s = { .program = SETTING_BY_UP };
	struct startup_tls tls;
	struct endpoint at;
	bool ok;

	if (settings_list_get(stored, "port") != NULL && settings_list_get(stored, "listen") != NULL) {
		buf_str(why, "listen names a port, too, so only one of port and listen can be stored; unset the other "
		             "first");
		return false;
	}
	settings_state_assume(&s, stored);
	ok = startup_check_lease(&s, why);
	if (ok && (has_one_of_start(&changes->set) || has_one_of_start(&changes->unset)))
		ok = startup_choose(&s, &(struct origin_check){ 0 }, &at, &tls, why) &&
		     is_own_address("listen", at, why) && check_tls(&tls, &at, c, why) &&
		     check_home(&at, settings_state_number(&s, SETTING_ROUTERS), home, c, why);
	settings_state_fini(&s);
	return ok;
}

/* --- the file */

static int read_text(const char *path, struct buf *text)
{
	text->max = SETTINGS_FILE_BYTES_MAX;
	if (file_read_text(path, text) == 0 || errno == ENOENT)
		return 0;
	return file_failed(path);
}

static bool edit(struct buf *text, const char *name, const char *value)
{
	struct buf edited = { 0 };
	bool found = settings_list_edit(buf_view(text), name, value, &edited);

	buf_fini(text);
	*text = edited;
	return found;
}

bool config_home_has_line(const char *home, const char *name)
{
	char *path = settings_file_path(home, SETTINGS_FILE_HOST);
	struct buf text = { 0 };
	bool found = read_text(path, &text) == 0 && edit(&text, name, NULL);

	buf_fini(&text);
	free(path);
	return found;
}

static bool is_mistake(struct bytes text, const char *name)
{
	struct buf lines = { 0 }, unused = { 0 };
	struct settings_list parsed;
	bool wrong;

	while (text.n > 0) {
		struct bytes line = text_line(&text);

		if (settings_list_edit(line, name, NULL, &unused))
			buf_fmt(&lines, "%.*s\n", BYTES_ARG(line));
	}
	wrong = !settings_list_parse_host(buf_view(&lines), &parsed, &unused);
	settings_list_fini(&parsed);
	buf_fini(&lines);
	buf_fini(&unused);
	return wrong;
}

/* Mistakes can be removed one by one.  Any other change must leave a file with which the host starts. */
static int make_text(const char *home, const struct cluster *c, const struct config_home_changes *changes,
                     struct buf *text)
{
	char *path = settings_file_path(home, SETTINGS_FILE_HOST);
	struct settings_list stored = { 0 };
	struct buf why = { 0 };
	int code = read_text(path, text);
	bool only_mends = changes->set.n == 0, parses;

	for (size_t i = 0; i < changes->unset.n; i++)
		only_mends = only_mends && is_mistake(buf_view(text), changes->unset.v[i].name);
	for (size_t i = 0; i < changes->set.n; i++)
		edit(text, changes->set.v[i].name, changes->set.v[i].value);
	for (size_t i = 0; i < changes->unset.n; i++)
		edit(text, changes->unset.v[i].name, NULL);
	parses = settings_list_parse_host(buf_view(text), &stored, &why);
	if (code == 0 && !parses && !only_mends) {
		/* The file as it is has the line numbers that the user sees. */
		if (changes->unset.n == 0 || settings_file_load(home, SETTINGS_FILE_HOST, &stored) >= 0)
			log_err("%s, %.*s", path, BYTES_ARG(why));
		log_err("nothing was changed; fix the settings file first");
		code = DDB_EXIT_USAGE;
	}
	if (code == 0 && parses && !would_start(home, c, changes, &stored, &why)) {
		log_err("nothing was changed, because the next start would fail: %.*s.  One command can set or unset "
		        "several settings",
		        BYTES_ARG(why));
		code = DDB_EXIT_USAGE;
	}
	settings_list_fini(&stored);
	buf_fini(&why);
	free(path);
	return code;
}

/* An earlier version would refuse the file, and so could not start the host after a rollback. */
int config_home_raise_level(const char *home, struct cluster *c, const struct settings_list *set)
{
	const struct rpc_admin probe = { .request = admin_report(), .only_if_running = true, .once = true };
	const char *name = sizing_home_needs_level(set, c->hosts_n > 0);
	int code = DDB_EXIT_UNAVAILABLE;
	struct rpc *l;
	pid_t pid;

	if (name == NULL || c->level >= FORMAT_LEVEL_SIBLINGS)
		return 0;
	l = rpc_open(home, c);
	if (home_running(home, &pid) || rpc_admin_tell(l, c, &probe) == RESULT_OK)
		code = levels_allow(l, home, c, FORMAT_LEVEL_SIBLINGS);
	rpc_close(l);
	if (code != DDB_EXIT_NEGATIVE && code != DDB_EXIT_UNAVAILABLE)
		return code;
	log_err("nothing was changed: earlier versions cannot start with %s = %s, which needs format level %u; %s",
	        name, settings_list_get(set, name), FORMAT_LEVEL_SIBLINGS,
	        code == DDB_EXIT_NEGATIVE ? "with all nodes up, run `ddb upgrade finish` first"
	                                  : "repeat the command while the cluster runs");
	return DDB_EXIT_REFUSED;
}

int config_home_check(const char *home, const struct cluster *c, const struct config_home_changes *changes)
{
	struct buf text = { 0 };
	int code = make_text(home, c, changes, &text);

	buf_fini(&text);
	return code;
}

/* The lock is that of the directory, as for the cluster file. */
int config_home_change(const char *home, const struct cluster *c, const struct config_home_changes *changes)
{
	char *first = home_region_first(home);
	int code = access(first, F_OK) == 0 ? 0 : home_make(first);
	int lock = code == 0 ? open(first, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	struct settings_list left = { 0 };
	struct buf text = { 0 };

	if (code == 0 && (lock < 0 || flock(lock, LOCK_EX) != 0))
		code = file_failed(first);
	if (code == 0)
		code = make_text(home, c, changes, &text);
	if (code == 0 && settings_file_write(home, SETTINGS_FILE_HOST, buf_view(&text)) != 0)
		code = DDB_EXIT_IO;
	if (lock >= 0)
		close(lock);
	if (code == 0 && settings_file_load(home, SETTINGS_FILE_HOST, &left) < 0) {
		log_err("the change was made, but the settings file still has the error above");
		code = DDB_EXIT_INCOMPLETE;
	}
	settings_list_fini(&left);
	buf_fini(&text);
	free(first);
	return code;
}
