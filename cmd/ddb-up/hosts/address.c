/* ddb address: gives hosts new addresses.  cmd/ddb-hostd/DESIGN describes the steps. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/out.h"
#include "cli/quote.h"
#include "grammar/command.h"
#include "home/home.h"
#include "home/home_installed.h"
#include "home/host_cert.h"
#include "hosts/enrol.h"
#include "join/join_address.h"
#include "join/join_file.h"
#include "settings/settings_file.h"

struct job {
	char *home;
	struct cluster cluster;
	const struct cluster_host *self;
	struct join_moves wanted; /* from: as the cluster file has it */
	bool named;               /* an operand has the name of its host, so the cluster is not asked */
	uint64_t wait_ms;
};

/* --- what is wanted */

/* Without a port the host keeps its own. */
static bool parse_addr(const char *text, const char *old, struct endpoint *out)
{
	bool has_port = !endpoint_is_address(text) && strchr(text, ':') != NULL && text[strlen(text) - 1] != ']';
	struct endpoint was;

	if (!join_list_parse_addr(bytes_str(text), out) || !join_list_host_of(bytes_str(old), &was))
		return false;
	if (!has_port)
		out->port = was.port;
	return true;
}

static bool add_operand(struct job *j, const char *operand)
{
	const char *equals = strchr(operand, '=');
	char *name = equals != NULL ? mem_copy(operand, (size_t)(equals - operand)) : mem_str(j->self->name), *addr;
	const struct cluster_node *node = cluster_node(&j->cluster, name);
	struct endpoint at;
	bool ok = false;

	j->named |= equals != NULL;
	if (node == NULL || cluster_host(&j->cluster, name) == NULL) {
		log_err("%s: %s/cluster does not list a host with that name", operand, j->home);
	} else if (join_moves_find(&j->wanted, bytes_str(name)) != NULL) {
		log_err("%s: host %s is given twice", operand, name);
	} else if (!parse_addr(equals != NULL ? equals + 1 : operand, node->addr, &at)) {
		log_err("%s: " JOIN_LIST_ADDR_RULE, operand);
	} else {
		addr = join_list_addr(&at, JOIN_LIST_NODE);
		join_moves_set(&j->wanted, bytes_str(name), bytes_str(node->addr), bytes_str(addr));
		free(addr);
		ok = true;
	}
	free(name);
	return ok;
}

static const char *addr_after(const struct job *j, const struct cluster_node *n)
{
	const struct join_move *x = join_moves_find(&j->wanted, bytes_str(n->name));

	return x != NULL ? x->to : n->addr;
}

static int check_others(const struct job *j, const struct join_move *x)
{
	struct endpoint at, its;

	join_list_host_of(bytes_str(x->to), &at);
	for (const struct cluster_node *n = j->cluster.nodes; n < j->cluster.nodes + j->cluster.nodes_n; n++) {
		if (strcmp(n->name, x->name) == 0 || !join_list_host_of(bytes_str(addr_after(j, n)), &its))
			continue;
		if (cluster_is_at(addr_after(j, n), at.host)) {
			log_err("%s is the address of host %s; nothing was changed", at.host, n->name);
			return DDB_EXIT_NEGATIVE;
		}
		if (endpoint_is_address(its.host) && !endpoint_is_loopback(its.host) && enrol_home_is_loopback(&at)) {
			log_err("%s is a loopback address, which host %s cannot reach; nothing was changed", at.host,
			        n->name);
			return DDB_EXIT_USAGE;
		}
	}
	return 0;
}

/* --- this home */

/* A first host that has run only for a moment has no list yet.  Any list of the catalogue replaces this one. */
static bool make_list(const char *home, const struct cluster *c)
{
	struct buf hosts = { 0 }, list = { 0 };
	bool ok;

	for (size_t i = 0; i < c->hosts_n; i++)
		join_list_put(&hosts, c, &c->hosts[i]);
	msg_put_host_list(&list, &(struct msg_host_list){ 1, buf_view(&hosts) }, MSG_VERSION);
	ok = join_file_write(home, buf_view(&list));
	buf_fini(&hosts);
	buf_fini(&list);
	return ok;
}

static bool add_moves(const struct job *j, const struct cluster *c, struct join_moves *all)
{
	struct msg_host_list list;
	struct bytes part;
	struct msg_host h;
	struct buf raw;

	join_file_read(j->home, &raw, &list);
	if (list.version == 0 && make_list(j->home, c)) {
		buf_fini(&raw);
		join_file_read(j->home, &raw, &list);
	}
	while (msg_list_next(&list.hosts, &part) && msg_get_host(part, &h, MSG_VERSION)) {
		const struct join_move *x = join_moves_find(&j->wanted, h.name);

		if (x != NULL)
			join_moves_set(all, h.name, h.addr, bytes_str(x->to));
	}
	buf_fini(&raw);
	return list.version > 0;
}

static int store(const struct job *j)
{
	struct join_moves all = { 0 };
	struct cluster c = { 0 };
	int lock = cluster_lock(j->home, &c);
	bool ok = lock >= 0 && join_address_load(j->home, &all) && add_moves(j, &c, &all) &&
	          join_address_save(j->home, &all);

	if (lock >= 0)
		close(lock);
	join_moves_fini(&all);
	cluster_fini(&c);
	return ok && join_address_complete(j->home) ? 0 : DDB_EXIT_IO;
}

/* --- the cluster */

static int say_refusal(const struct job *j, const struct join_move *own, enum result r, struct bytes why)
{
	struct endpoint at;
	char *text;

	if (r == RESULT_NOT_SUPPORTED || r == RESULT_UNKNOWN_VERB) {
		log_err("some hosts do not support address changes (%.*s); nothing was changed.  Deploy this version "
		        "to all hosts first",
		        BYTES_ARG(why));
		return DDB_EXIT_USAGE;
	}
	if (why.n > 0) {
		log_err("%.*s; nothing was changed", BYTES_ARG(why));
		return r == RESULT_IN_USE || r == RESULT_NOT_READY ? DDB_EXIT_NEGATIVE
		       : r == RESULT_ACCESS_DENIED                 ? DDB_EXIT_REFUSED
		                                                   : DDB_EXIT_UNAVAILABLE;
	}
	join_list_host_of(bytes_str(own->to), &at);
	text = endpoint_text(at.host, at.port);
	log_err("the other hosts have no quorum, or cannot be reached; nothing was changed.  Start them, or run `ddb "
	        "address %s=%s` on every host, with a NAME=ADDRESS for each host that moves",
	        j->self->name, text);
	free(text);
	return DDB_EXIT_UNAVAILABLE;
}

static int move_with_cluster(const struct job *j, const struct join_move *own)
{
	struct rpc *l = rpc_open(j->home, &j->cluster);
	struct buf why = { 0 };
	enum result r = join_address_tell(l, &j->cluster, j->self, own->to, true, j->wait_ms, &why);
	int code = r == RESULT_OK ? store(j) : say_refusal(j, own, r, buf_view(&why));

	if (code == 0 && join_address_tell(l, &j->cluster, j->self, own->to, false, j->wait_ms, &why) != RESULT_OK) {
		log_err("this home has the new address, but the cluster has not confirmed it%s%.*s; repeat the command",
		        why.n > 0 ? ": " : "", BYTES_ARG(why));
		code = DDB_EXIT_INCOMPLETE;
	}
	buf_fini(&why);
	rpc_close(l);
	return code;
}

/* The lock keeps the host from starting meanwhile. */
static int move_self(const struct job *j, const struct join_move *own)
{
	struct endpoint at;
	int code, lock = home_lock(j->home, &code);

	if (lock < 0) {
		if (code == DDB_EXIT_BUSY)
			log_err("a host must be down to change its address; nothing was changed.  Stop it first");
		return code;
	}
	up_leftovers_await(j->home);
	join_list_host_of(bytes_str(own->to), &at);
	code = enrol_home_check_addr(&at);
	if (code == 0)
		code = j->named || j->cluster.hosts_n == 1 ? store(j) : move_with_cluster(j, own);
	home_unlock(lock);
	return code;
}

/* --- the router's addresses */

/* If the setting is at the host's old address, return its value for the new one, which is to be freed. */
static char *moved_value(const char *value, const struct join_move *own)
{
	struct endpoint at, from, to;

	if (value == NULL || !endpoint_parse(value, &at) || !join_list_host_of(bytes_str(own->from), &from) ||
	    !join_list_host_of(bytes_str(own->to), &to) || strcmp(at.host, from.host) != 0 ||
	    strcmp(from.host, to.host) == 0)
		return NULL;
	return endpoint_text(endpoint_is_address(to.host) ? to.host : "ADDRESS", at.port); /* a router takes no name */
}

static void advise(const struct job *j, const char *name, const char *old, const char *value, bool stored)
{
	char *option = home_option(j->home), *me = home_program();
	struct buf word = { 0 };

	quote_sh(&word, value);
	log_warn("%s%s %s, which is this host's old address; to serve clients at the new one: %s config set%s %s %.*s",
	         stored ? "the settings have " : "the last start had --", name, old, me, option, name, BYTES_ARG(word));
	buf_fini(&word);
	free(option);
	free(me);
}

/*
 * The clients may still need the old address, so a stored setting stays.  A flag is forgotten, because the next start
 * would advise to store it.
 */
static void check_listeners(const struct job *j, const struct join_move *own, bool stored)
{
	static const enum setting ids[] = { SETTING_LISTEN, SETTING_TLS_LISTEN };
	const char *file = stored ? SETTINGS_FILE_HOST : SETTINGS_FILE_FLAGS;
	struct settings_list l;
	bool forgot = false;

	settings_file_load(j->home, file, &l);
	for (size_t i = 0; i < ARRAY_LEN(ids); i++) {
		const char *name = settings_info(ids[i])->name, *old = settings_list_get(&l, name);
		char *value = moved_value(old, own);

		if (value != NULL)
			advise(j, name, old, value, stored);
		if (value != NULL && !stored)
			forgot |= settings_list_unset(&l, name);
		free(value);
	}
	if (forgot)
		settings_file_save(j->home, file, &l);
	settings_list_fini(&l);
}

/* --- the command */

static int report(const struct job *j, bool starts)
{
	char *option = home_option(j->home), *me = home_program();
	struct buf out = { 0 };
	struct endpoint at;
	int code;

	for (const struct join_move *x = j->wanted.v; x < j->wanted.v + j->wanted.n; x++)
		if (join_list_host_of(bytes_str(x->to), &at))
			buf_fmt(&out, "Host %s is at %s, port %d.\n", x->name, at.host, at.port);
	if (starts && home_installed_has_units(j->home))
		buf_str(&out, "`systemctl start ddb` starts this host.\n");
	else if (starts)
		buf_fmt(&out, "`%s up -d%s` starts this host.\n", me, option);
	code = out_finish(&out);
	free(option);
	free(me);
	return code;
}

static int run(struct job *j, char **operands, int n)
{
	const struct join_move *own;
	bool runs;
	pid_t pid;
	int code = 0;

	j->self = host_cert_self(j->home, &j->cluster);
	if (j->self == NULL || !home_has(j->home, "started")) {
		log_err("%s is not the home of a host started by `ddb init` or `ddb join`; see ddb-address(1)",
		        j->home);
		return DDB_EXIT_USAGE;
	}
	if (join_file_say_removed(j->home))
		return DDB_EXIT_FENCED;
	for (int i = 0; i < n; i++)
		if (!add_operand(j, operands[i]))
			return DDB_EXIT_USAGE;
	for (size_t i = 0; code == 0 && i < j->wanted.n; i++)
		code = check_others(j, &j->wanted.v[i]);
	if (code != 0)
		return code;
	own = join_moves_find(&j->wanted, bytes_str(j->self->name));
	runs = home_running(j->home, &pid);
	code = own == NULL || (runs && strcmp(own->from, own->to) == 0) ? store(j) : move_self(j, own);
	if (own != NULL && (code == 0 || code == DDB_EXIT_INCOMPLETE)) {
		check_listeners(j, own, true);
		check_listeners(j, own, false);
	}
	return code == 0 ? report(j, !runs) : code;
}

int address_run(int argc, char **argv)
{
	struct job j = { .wait_ms = 30000 };
	const char *home = NULL;
	const struct opt opts[] = {
		OPT_MS(0, "wait", "TIME", "how long to wait for the other hosts (default: 30s)", &j.wait_ms, 100,
		       86400000),
		OPT_LAST(0, "home", "DIR", "the cluster's home directory (default: $DDB_HOME or ~/.ddb)", &home),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb address",
		.operands = "[NAME=]HOST[:PORT] ...",
		.example = "ddb address 10.0.0.7",
		.opts = opts,
		.operands_min = 1,
		.operands_max = CLUSTER_HOSTS_MAX,
	};
	int i = command_parse(&usage, argc, argv), code;

	umask(077);
	log_limit(LOG_LEVEL_WARN);
	code = home_open(home, &j.home, &j.cluster);
	if (code == 0)
		code = run(&j, argv + i, argc - i);
	join_moves_fini(&j.wanted);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
