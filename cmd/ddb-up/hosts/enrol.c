#include "hosts/enrol.h"

#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "admin/restart.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/spawn.h"
#include "base/text.h"
#include "grammar/command.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "join/join_address.h"
#include "join/join_list.h"
#include "net/net.h"
#include "os/privilege.h"
#include "settings/sizing_home.h"

#define TOKEN_VARIABLE "DDB_TOKEN"
#define SECRET_VARIABLE "DDB_SECRET"

/* --- the start */

/* The other hosts need the same ports, but have addresses and certificates of their own. */
static void put_listeners(const struct up *u, struct buf *out)
{
	static const enum setting ids[] = { SETTING_LISTEN, SETTING_TLS_LISTEN, SETTING_METRICS_LISTEN,
		                            SETTING_TLS_CERT, SETTING_TLS_KEY };

	for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
		const struct setting_info *s = settings_info(ids[i]);
		const char *value = settings_list_get(&u->settings.flags, s->name);
		struct endpoint at;

		if (value == NULL)
			continue;
		if (ids[i] == SETTING_TLS_CERT || ids[i] == SETTING_TLS_KEY)
			buf_fmt(out, " --%s FILE", s->name);
		else if (endpoint_parse(value, &at) && strcmp(endpoint_local(at.host), at.host) == 0)
			buf_fmt(out, " --%s ADDRESS:%d", s->name, at.port);
		else
			restart_put_flag(out, s, value);
	}
}

/* The supervisor may not have read the file since the host has grown. */
static void put_size(const char *home, struct buf *out)
{
	struct cluster c = { 0 };
	const struct cluster_host *self = cluster_load(home, &c) == 0 ? host_cert_self(home, &c) : NULL;
	size_t nodes = self != NULL ? cluster_count_nodes(&c, self) : 0;

	if (self != NULL && (nodes > 1 || self->routers > 1))
		buf_fmt(out, "It runs %zu node%s and %u router%s; the settings nodes and routers change that.\n", nodes,
		        nodes == 1 ? "" : "s", self->routers, self->routers == 1 ? "" : "s");
	cluster_fini(&c);
}

static void greet(const struct up *u, const void *arg, struct buf *out)
{
	const struct enrol *e = arg;
	const struct cluster_host *self = host_cert_self(u->home, &u->cluster);
	size_t missing = ENROL_ZONES - cluster_replicas(&u->cluster);
	char *me;

	if (self != NULL)
		buf_fmt(out, "This is host %s in zone %s, at %s.\n", self->name, e->zone, self->addr);
	if (u->router)
		put_size(u->home, out);
	else
		buf_fmt(out,
		        "It stores data, but has no router: a cluster has at most %d hosts with routers, its oldest.\n",
		        CLUSTER_ADDRS_MAX);
	if (missing > 0)
		buf_fmt(out, "The data has one replica until hosts of %zu more zone%s have joined.\n", missing,
		        missing == 1 ? "" : "s");
	else if (e->foreground || e->no_wait)
		buf_str(out, "`ddb status` shows when all data has three replicas.\n");
	if (u->finish == NULL)
		return;
	buf_fmt(out, "The %s is ", e->token.pinned ? "token below" : "shared secret");
	token_describe(&e->token, e->limits, out);
	me = home_program();
	buf_fmt(out, ".  On each: %s join %s%s --zone ZONE%s", me, e->token.pinned ? "TOKEN" : "--via HOST",
	        u->for_service ? " --service" : "", u->encryption.source.keys.n > 0 ? " --encryption-key FILE" : "");
	put_listeners(u, out);
	buf_str(out, "\n");
	free(me);
}

static int register_token(const struct up *u, const void *arg)
{
	const struct enrol *e = arg;

	return token_register(u->home, &u->cluster, &e->token, e->limits);
}

/* Also when the first start of the cluster has failed, and `ddb init` is run again. */
static int plan_first_token(struct enrol *e, const struct cluster *c)
{
	int code = 0;

	if (!e->is_init || c->hosts_n > 1 || home_has(e->home, "started"))
		return 0;
	if (!e->has_token) {
		code = token_make(e->home, c, &e->token, &e->printed);
		buf_u8(&e->printed, 0);
		e->up.result = (const char *)e->printed.p;
	}
	e->up.finish = register_token;
	return code;
}

static int make_home(struct enrol *e)
{
	int code;

	if (home_has(e->home, "started")) {
		log_err("%s has lost its file `cluster`; copy the file from another host, or delete the home to join "
		        "again",
		        e->home);
		return DDB_EXIT_USAGE;
	}
	if (!e->is_init && !e->has_token) {
		log_err("a token is missing; to create one, run `ddb token` on a host of the cluster");
		return DDB_EXIT_USAGE;
	}
	code = up_level_check_features(&e->up, true);
	if (code == 0 && e->addr.port != 0)
		code = enrol_home_await_addr(e, &e->addr, true);
	if (code == 0)
		code = up_encryption_begin(&e->up, e->home);
	if (code != 0)
		return code;
	if (!host_cert_make_key(e->home, e->key) || sizing_home_save(e->home, &e->up.settings) != 0)
		return DDB_EXIT_IO;
	code = e->token.addrs.n > 0 ? enrol_ask(e) : ENROL_ASK_NOBODY;
	return code == ENROL_ASK_NOBODY ? enrol_home_found(e) : code;
}

static int prepare_home(struct enrol *e)
{
	struct cluster c = { 0 };
	int code = home_make(e->home), lock = code == 0 ? home_lock(e->home, &code) : -1;

	if (lock < 0)
		return code;
	code = !home_exists(e->home) ? make_home(e) : join_address_complete(e->home) ? 0 : DDB_EXIT_IO;
	if (code == 0)
		code = cluster_load(e->home, &c) == 0 ? enrol_home_check(e, &c) : DDB_EXIT_USAGE;
	if (code == 0)
		code = plan_first_token(e, &c);
	cluster_fini(&c);
	home_unlock(lock);
	return code;
}

static int run_enrolment(struct enrol *e)
{
	static const int stops[] = { SIGTERM, SIGINT, 0 };
	pid_t first = getpid();
	int code;

	umask(077);
	if (e->home == NULL)
		e->home = home_find(e->home_wanted);
	code = e->home != NULL ? up_encryption_check(&e->up, e->home) : DDB_EXIT_USAGE;
	if (code == 0)
		code = signals_open(&e->signals, stops);
	if (code == 0) {
		code = prepare_home(e);
		if (signals_asked(&e->signals))
			code = DDB_EXIT_INCOMPLETE;
		signals_close(&e->signals);
	}
	e->up.detach = !e->foreground;
	e->up.greet = greet;
	e->up.greet_arg = e;
	if (code == 0 && e->foreground)
		log_open("ddb"); /* from here on this is a daemon */
	if (code == 0)
		code = up_start(&e->up, e->home, e->region);
	/* The supervisor, too, returns from up_start, when the cluster has ended. */
	if (code == 0 && !e->foreground && !e->no_wait && !e->up.for_service && getpid() == first)
		code = enrol_wait(e->home, e->up.wait_ms);
	text_forget(&e->printed);
	free(e->home);
	return code;
}

/* A child makes and starts the host, because whoever locks a home has given up root for good. */
static int enrol_in_child(struct enrol *e)
{
	struct spawn child = { .pid = fork(), .out = -1 };

	if (child.pid == 0) {
		privilege_drop();
		prctl(PR_SET_PDEATHSIG, SIGTERM);
		exit(run_enrolment(e));
	}
	if (child.pid < 0) {
		log_err("fork: %m");
		return DDB_EXIT_IO;
	}
	spawn_wait(&child);
	return WIFEXITED(child.status) ? WEXITSTATUS(child.status) : DDB_EXIT_INCOMPLETE;
}

static int run_for_service(struct enrol *e)
{
	int code = enrol_service_prepare(e);
	pid_t pid;

	if (code == 0)
		code = home_running(e->home, &pid) ? enrol_service_check_running(e) : enrol_in_child(e);
	if (code == 0)
		code = enrol_service_enable(e);
	if (code == 0 && !e->no_wait)
		code = enrol_wait(e->home, e->up.wait_ms);
	free(e->home);
	return code;
}

/* --- options */

struct given {
	const char *addr, *via, *secret_file, *token_file;
	char *operand;
};

/* clang-format off */
#define COMMON_OPTS(e, g) \
	OPT_LAST('z', "zone", "ZONE", "availability zone of this host; three zones give three replicas", &(e).zone), \
	OPT_LAST(0, "name", "NAME", "name of this host and its first node (default: the zone's name)", &(e).name), \
	OPT_STR(0, "secret-file", "FILE", "use a shared secret instead of a token (default: $DDB_SECRET)", \
	        &(g).secret_file), \
	OPT_FLAG(0, "service", "run as ddb.service and save the options as settings; needs root", \
	         &(e).up.for_service), \
	OPT_FLAG(0, "foreground", "stay in the foreground, and wait indefinitely for the other hosts", \
	         &(e).foreground)
/* clang-format on */

static char *variable(const char *name)
{
	char *value = getenv(name);

	return value != NULL && value[0] != '\0' ? value : NULL;
}

static int read_token(struct enrol *e, const struct given *g)
{
	char *token = e->is_init ? NULL : variable(TOKEN_VARIABLE), *secret = variable(SECRET_VARIABLE);
	int code = 0;

	e->has_token = true;
	if (g->operand != NULL && strcmp(g->operand, "-") != 0)
		code = token_read_text("TOKEN", g->operand, false, &e->token);
	else if (g->operand != NULL || g->token_file != NULL)
		code = token_read_file(g->operand != NULL ? "-" : g->token_file, false, &e->token);
	else if (g->secret_file != NULL)
		code = token_read_file(g->secret_file, true, &e->token);
	else if (token != NULL)
		code = token_read_text(TOKEN_VARIABLE, token, false, &e->token);
	else if (secret != NULL)
		code = token_read_text(SECRET_VARIABLE, secret, true, &e->token);
	else
		e->has_token = false;
	unsetenv(TOKEN_VARIABLE);
	unsetenv(SECRET_VARIABLE);
	return code;
}

/* A node greets as "node-" and its name, which may be its zone and a number of four digits. */
#define NAME_BYTES_MAX (NET_NAME_MAX - (int)strlen("node-1000"))

static bool is_host_name(const char *name)
{
	return cluster_is_name(name) && (int)strlen(name) <= NAME_BYTES_MAX;
}

static void check_host(struct enrol *e, const struct opt_usage *usage, const struct given *g)
{
	if (e->zone == NULL)
		opt_fail(usage, "--zone is missing; give the same zone to hosts that may fail together, such as those "
		                "in one rack");
	if (!is_host_name(e->zone) || (e->name != NULL && !is_host_name(e->name)))
		opt_fail(usage, "--zone and --name must have 1 to %d letters, digits and . - _", NAME_BYTES_MAX);
	if (e->is_init && g->addr == NULL)
		opt_fail(usage, "--addr is missing; give the address or name at which other hosts reach this one");
	if (g->addr != NULL && !join_list_parse_addr(bytes_str(g->addr), &e->addr))
		opt_fail(usage, "--addr %s: " JOIN_LIST_ADDR_RULE, g->addr);
	if (e->foreground && e->up.detach)
		opt_fail(usage, "--foreground cannot be combined with --detach");
	if ((g->operand != NULL) + (g->token_file != NULL) + (g->secret_file != NULL) > 1)
		opt_fail(usage, "give only one of TOKEN, --token-file and --secret-file");
}

static void choose_hosts(struct enrol *e, const struct opt_usage *usage, const char *via)
{
	const char *why;

	if (via == NULL && e->has_token && !e->token.pinned && !e->is_init)
		opt_fail(usage, "a shared secret does not say which host to contact; add --via HOST");
	if (via == NULL)
		return;
	if (e->is_init && !e->has_token)
		opt_fail(usage, "--via needs a shared secret, from --secret-file or " SECRET_VARIABLE);
	e->token.addrs.n = 0;
	why = join_token_parse_addrs(bytes_str(via), &e->token.addrs);
	if (why != NULL)
		opt_fail(usage, "--via %s: %s", via, why);
}

static int parse_and_run(struct enrol *e, const struct opt_usage *usage, struct given *g, int argc, char **argv)
{
	int i = up_parse(&e->up, usage, argc, argv, &e->home_wanted, &e->region), code;

	g->operand = i < argc ? argv[i] : NULL;
	check_host(e, usage, g);
	if (e->up.for_service)
		enrol_service_check(e, usage);
	else
		enrol_service_suggest(e);
	code = read_token(e, g);
	if (code != 0)
		return code;
	choose_hosts(e, usage, g->via);
	return e->up.for_service ? run_for_service(e) : run_enrolment(e);
}

int enrol_init_run(int argc, char **argv)
{
	struct enrol e = { .is_init = true, .limits = TOKEN_LIMITS_INIT };
	struct given g = { 0 };
	const struct opt opts[] = {
		OPT_LAST(0, "addr", "HOST[:PORT]",
		         "address that other hosts connect to; uses six ports (default port: 7000)", &g.addr),
		COMMON_OPTS(e, g),
		TOKEN_LIMITS_OPTS(e.limits),
		OPT_STR(0, "via", "HOST,...", "with a shared secret: join these hosts instead, if one responds",
		        &g.via),
		UP_LEVEL_OPT(e.up),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb init",
		.what = "It also accepts options of ddb up.",
		.example = "ddb init --zone a --addr 10.0.0.1",
		.opts = opts,
	};

	return parse_and_run(&e, &usage, &g, argc, argv);
}

int enrol_join_run(int argc, char **argv)
{
	struct enrol e = { 0 };
	struct given g = { 0 };
	const struct opt opts[] = {
		OPT_LAST(0, "addr", "HOST[:PORT]",
		         "address that other hosts connect to (default: detected, with port 7000)", &g.addr),
		COMMON_OPTS(e, g),
		OPT_STR(0, "token-file", "FILE", "read the token from this file (default: $DDB_TOKEN)", &g.token_file),
		OPT_STR(0, "via", "HOST,...", "contact these hosts instead of those in the token", &g.via),
		OPT_FLAG(0, "no-wait", "return when this host is ready, before the data has three replicas",
		         &e.no_wait),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb join",
		.operands = "[TOKEN | -]",
		.what = "It also accepts options of ddb up.",
		.example = "ddb join --zone b --token-file token.txt",
		.opts = opts,
		.operands_max = 1,
	};

	return parse_and_run(&e, &usage, &g, argc, argv);
}
