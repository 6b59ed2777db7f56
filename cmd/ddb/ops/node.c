/* ddb node: storage nodes come and go.  autoadmin decides; here the cluster file changes, and `ddb up` follows it. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/node_safe.h"
#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/opt.h"
#include "base/out.h"
#include "cli/report.h"
#include "cluster/home.h"
#include "cluster/rpc.h"
#include "item/item_build.h"
#include "json/json.h"
#include "ops/commands.h"
#include "proto/msg.h"
#include "proto/result.h"

#define ASK_MS_MAX 10000 /* for an active autoadmin */
#define AGAIN_MS 100
#define START_MS_MAX 30000 /* of a new process */
#define STOP_MS_MAX 15000
#define DEPTH_MAX 64

struct job {
	char *home;
	struct cluster cluster;
	struct rpc *link;
	const char *name, *zone, *addr; /* of the node */
	bool cancel, lost, no_wait, json;
	size_t turn; /* the autoadmin that is asked */
};

/* What autoadmin reports of a node.  Strings are owned. */
struct node_row {
	char *name, *zone, *wanted;
	bool up;
	uint64_t groups, leading, to_move;
};

/* --- questions to autoadmin */

/* One request to the active autoadmin; text and body are appended to *text and *body. */
static enum result ask(struct job *j, const char *verb, struct bytes body, struct buf *text, struct buf *out)
{
	uint64_t end = clock_ms() + ASK_MS_MAX;
	struct buf question = { 0 };
	enum result r;

	msg_put_admin(&question,
	              &(struct msg_admin){ .verb = bytes_str(verb),
	                                   .name = j->name != NULL ? bytes_str(j->name) : BYTES_NONE,
	                                   .body = body },
	              MSG_VERSION);
	for (;; j->turn++) {
		struct buf answer = { 0 };
		struct msg_admin_done m;
		bool good = j->cluster.autoadmin.n > 0 &&
		            rpc_ask(j->link, j->cluster.autoadmin.v[j->turn % j->cluster.autoadmin.n], MSG_admin,
		                    buf_view(&question), &answer) &&
		            msg_get_admin_done(buf_view(&answer), &m, MSG_VERSION);

		r = good ? (enum result)m.result : RESULT_UNAVAILABLE;
		if (good && (r != RESULT_NOT_READY || clock_ms() >= end)) {
			buf_bytes(text, m.text);
			buf_bytes(out, m.body);
		}
		buf_fini(&answer);
		if ((good && r != RESULT_NOT_READY) || clock_ms() >= end)
			break;
		rpc_rest(j->link, AGAIN_MS);
	}
	buf_fini(&question);
	return r;
}

static int code_of(enum result r)
{
	switch (r) {
	case RESULT_OK:
		return DDB_EXIT_DONE;
	case RESULT_INVALID:
	case RESULT_NOT_SUPPORTED:
		return DDB_EXIT_USAGE;
	case RESULT_NO_GROUP:
	case RESULT_IN_USE:
	case RESULT_LIMIT:
		return DDB_EXIT_NEGATIVE;
	default:
		return DDB_EXIT_UNAVAILABLE;
	}
}

/* The same, and says what is wrong. */
static int tell(struct job *j, const char *verb, struct bytes body, struct buf *out)
{
	struct buf text = { 0 };
	enum result r = ask(j, verb, body, &text, out);

	if (r != RESULT_OK && text.n == 0)
		buf_fmt(&text, "no active autoadmin answers (%s)", result_info(r)->name);
	if (r != RESULT_OK)
		log_err("%s: %.*s", j->name, BYTES_ARG(text));
	buf_fini(&text);
	return code_of(r);
}

static void read_node(struct json_read *r, struct node_row *n)
{
	while (json_read_next(r) == JSON_KEY) {
		struct {
			const char *name;
			char **text;
			uint64_t *number;
		} members[] = {
			{ "name", &n->name, NULL },       { "zone", &n->zone, NULL },
			{ "wanted", &n->wanted, NULL },   { "groups", NULL, &n->groups },
			{ "leading", NULL, &n->leading }, { "to_move", NULL, &n->to_move },
		};
		size_t i = 0;
		bool up = bytes_is(r->str, "up");

		while (i < ARRAY_LEN(members) && !bytes_is(r->str, members[i].name))
			i++;
		json_read_next(r);
		n->up |= up && r->token == JSON_TRUE;
		if (i < ARRAY_LEN(members) && members[i].text != NULL && r->token == JSON_STRING &&
		    *members[i].text == NULL) {
			*members[i].text = mem_copy(r->str.p, r->str.n);
		} else if (i < ARRAY_LEN(members) && members[i].number != NULL && r->token == JSON_NUMBER) {
			char *text = mem_copy(r->str.p, r->str.n);

			*members[i].number = strtoull(text, NULL, 10);
			free(text);
		}
		json_read_skip(r);
	}
	for (size_t i = 0; i < 3; i++) {
		char **text = i == 0 ? &n->name : i == 1 ? &n->zone : &n->wanted;

		*text = *text != NULL ? *text : mem_str("-");
	}
}

static void free_reports(struct node_row *v, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		free(v[i].name);
		free(v[i].zone);
		free(v[i].wanted);
	}
	free(v);
}

/* *active: the report is from an active autoadmin.  Another one knows only what the cluster file says. */
static int read_nodes(struct job *j, struct node_row **v, size_t *n, bool *active)
{
	struct buf report = { 0 };
	struct json_read r;
	int code = tell(j, "status", BYTES_NONE, &report);

	*v = NULL;
	*n = 0;
	*active = false;
	json_read_init(&r, buf_view(&report), DEPTH_MAX);
	if (code == 0 && json_read_next(&r) == JSON_OBJECT)
		while (json_read_next(&r) == JSON_KEY) {
			bool nodes = bytes_is(r.str, "nodes"), is_active = bytes_is(r.str, "active");

			json_read_next(&r);
			*active |= is_active && r.token == JSON_TRUE;
			if (!nodes || r.token != JSON_ARRAY) {
				json_read_skip(&r);
				continue;
			}
			while (json_read_next(&r) == JSON_OBJECT) {
				*v = mem_resize(*v, (*n + 1) * sizeof **v);
				(*v)[*n] = (struct node_row){ NULL };
				read_node(&r, &(*v)[(*n)++]);
			}
		}
	json_read_fini(&r);
	buf_fini(&report);
	return code;
}

static int look(struct job *j, struct node_row **v, size_t *n)
{
	uint64_t end = clock_ms() + ASK_MS_MAX;
	bool active;
	int code;

	while ((code = read_nodes(j, v, n, &active)) == 0 && !active && clock_ms() < end) {
		free_reports(*v, *n);
		j->turn++;
		rpc_rest(j->link, AGAIN_MS);
	}
	if (code == 0 && !active) {
		log_err("no autoadmin is active");
		code = DDB_EXIT_UNAVAILABLE;
	}
	return code;
}

/* The node that is meant; all is 0 if autoadmin does not know it.  *left: replicas that it has to lose. */
static int look_at(struct job *j, bool *up, uint64_t *left)
{
	struct node_row *v;
	size_t n;
	int code = look(j, &v, &n);

	*up = false;
	*left = 0;
	for (size_t i = 0; i < n; i++)
		if (strcmp(v[i].name, j->name) == 0) {
			*up = v[i].up;
			*left = v[i].to_move;
		}
	free_reports(v, n);
	return code;
}

/* --- the cluster file */

/*
 * The mark in the node's directory says that it has nothing yet; otherwise an empty directory means a wiped disk
 * (home.h).
 */
static int mark_new(const struct job *j)
{
	char *dir = mem_fmt("%s/node-%s", j->home, j->name), *mark = mem_fmt("%s/" HOME_NEW, dir);
	int fd = mkdir(dir, 0700) == 0 || errno == EEXIST ? open(mark, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;

	if (fd < 0)
		log_err("%s: %m", mark);
	else
		close(fd);
	free(mark);
	free(dir);
	return fd < 0 ? DDB_EXIT_IO : 0;
}

static int put_in_file(struct job *j, const struct msg_node *m)
{
	int lock = cluster_lock(j->home, &j->cluster), code = 0;

	if (lock < 0)
		return DDB_EXIT_IO;
	if (cluster_node(&j->cluster, j->name) == NULL) {
		code = mark_new(j);
		if (code == 0) {
			cluster_add_node(&j->cluster, m->number, j->name, j->zone, j->addr, m->incarnation);
			code = cluster_save(j->home, &j->cluster) == 0 ? 0 : DDB_EXIT_IO;
		}
	}
	close(lock);
	return code;
}

static int take_from_file(struct job *j)
{
	int lock = cluster_lock(j->home, &j->cluster), code = 0;

	if (lock < 0)
		return DDB_EXIT_IO;
	if (cluster_node(&j->cluster, j->name) != NULL) {
		cluster_remove_node(&j->cluster, j->name);
		code = cluster_save(j->home, &j->cluster) == 0 ? 0 : DDB_EXIT_IO;
	}
	close(lock);
	return code;
}

/* --- the commands */

static int list(struct job *j)
{
	struct node_row *v;
	struct report r;
	size_t n;
	int code = look(j, &v, &n);

	report_begin(&r, j->json);
	for (const struct node_row *x = v; x < v + n; x++)
		REPORT_ROW(&r, { "name", .text = x->name, .title = "NODE" }, { "zone", .text = x->zone },
		           { "up", REPORT_BOOL, .number = x->up, .title = "STATE", .shown = x->up ? "up" : "down" },
		           { "wanted", .text = x->wanted }, { "replicas", REPORT_NUMBER, .number = x->groups },
		           { "leads", REPORT_NUMBER, .number = x->leading },
		           { "to_move", REPORT_NUMBER, .number = x->to_move });
	if (code == 0)
		code = report_end(&r);
	report_fini(&r);
	free_reports(v, n);
	return code;
}

/* May it stop?  Then everything serves without it. */
static int safe(struct job *j)
{
	struct buf report = { 0 }, why = { 0 };
	struct node_row *v;
	bool known = false;
	unsigned unsafe;
	size_t n;
	int code = look(j, &v, &n);

	for (size_t i = 0; i < n; i++)
		known |= strcmp(v[i].name, j->name) == 0;
	free_reports(v, n);
	if (code == 0 && !known) {
		log_err("%s: there is no such node", j->name);
		code = DDB_EXIT_NEGATIVE;
	}
	if (code == 0)
		code = tell(j, "status", BYTES_NONE, &report);
	unsafe = code == 0 ? node_safe(buf_view(&report), j->name, &why) : 0;
	if (unsafe > 0) {
		log_err("%s: without it %u partition%s would not serve: %.*s", j->name, unsafe, unsafe == 1 ? "" : "s",
		        BYTES_ARG(why));
		code = DDB_EXIT_NEGATIVE;
	}
	buf_fini(&report);
	buf_fini(&why);
	return code;
}

static int add(struct job *j)
{
	struct buf answer = { 0 };
	uint64_t end = clock_ms() + START_MS_MAX;
	char *addr = j->addr == NULL ? mem_fmt("unix:run/node-%s.sock", j->name) : NULL;
	struct item_build b;
	bool up = false;
	uint64_t left;
	struct msg_node m;
	int code;

	if (addr != NULL)
		j->addr = addr;
	item_build_init(&b);
	item_build_item(&b);
	item_build_name(&b, BYTES_LIT("zone")), item_build_s(&b, bytes_str(j->zone));
	item_build_name(&b, BYTES_LIT("addr")), item_build_s(&b, bytes_str(j->addr));
	item_build_close(&b);
	code = tell(j, "node-add", item_build_view(&b), &answer);
	if (code == 0)
		code = msg_get_node(buf_view(&answer), &m, MSG_VERSION) ? put_in_file(j, &m) : DDB_EXIT_UNAVAILABLE;
	while (code == 0 && !j->no_wait && (code = look_at(j, &up, &left)) == 0 && !up) {
		if (clock_ms() >= end) {
			log_err("%s: not up after %d s; its log is %s/log/node-%s.log", j->name, START_MS_MAX / 1000,
			        j->home, j->name);
			code = DDB_EXIT_INCOMPLETE;
		}
		rpc_rest(j->link, AGAIN_MS);
	}
	item_build_fini(&b);
	buf_fini(&answer);
	free(addr);
	return code;
}

static int drain(struct job *j)
{
	bool terminal = isatty(STDERR_FILENO);
	struct buf answer = { 0 };
	uint64_t left;
	bool up;
	int code = tell(j, j->cancel ? "node-activate" : "node-drain", BYTES_NONE, &answer);

	while (code == 0 && !j->cancel && !j->no_wait && (code = look_at(j, &up, &left)) == 0 && left > 0) {
		if (terminal)
			log_progress("%s: replicas left: %llu", j->name, (unsigned long long)left);
		rpc_rest(j->link, AGAIN_MS);
	}
	buf_fini(&answer);
	return code;
}

/* Is its socket still there?  Of an address on another host nobody here can tell. */
static bool is_there(const struct job *j, const char *addr)
{
	char *whole = cluster_addr(j->home, addr);
	bool there = strncmp(whole, "unix:", 5) == 0 && access(whole + 5, F_OK) == 0;

	free(whole);
	return there;
}

static int remove_node(struct job *j)
{
	const struct cluster_node *n = cluster_node(&j->cluster, j->name);
	char *addr = n != NULL ? mem_str(n->addr) : NULL;
	uint64_t end = clock_ms() + STOP_MS_MAX;
	struct buf text = { 0 }, answer = { 0 };
	enum result r = ask(j, j->lost ? "node-remove-lost" : "node-remove", BYTES_NONE, &text, &answer);
	int code = code_of(r);

	/* Whoever removed it before may have died before the line was out of the file. */
	if (r == RESULT_NO_GROUP && n != NULL)
		code = 0;
	if (code != 0)
		log_err("%s: %.*s", j->name, (int)text.n, text.n > 0 ? (const char *)text.p : "");
	else
		code = take_from_file(j);
	while (code == 0 && addr != NULL && !j->no_wait && is_there(j, addr) && clock_ms() < end)
		rpc_rest(j->link, AGAIN_MS);
	buf_fini(&text);
	buf_fini(&answer);
	free(addr);
	return code;
}

/* Is there an autoadmin to ask?  On several hosts the first one may have died. */
static bool is_reached(struct job *j)
{
	for (j->turn = 0; j->turn < j->cluster.autoadmin.n; j->turn++)
		if (rpc_reaches(j->link, j->cluster.autoadmin.v[j->turn]))
			return true;
	return false;
}

static int run(struct job *j, const char *what)
{
	int code;

	j->link = rpc_open(j->home, &j->cluster);
	if (!is_reached(j))
		code = home_say_away(j->home);
	else if (strcmp(what, "list") == 0)
		code = list(j);
	else if (strcmp(what, "safe") == 0)
		code = safe(j);
	else if (strcmp(what, "add") == 0)
		code = add(j);
	else
		code = strcmp(what, "drain") == 0 ? drain(j) : remove_node(j);
	rpc_close(j->link);
	return code;
}

int node_run(int argc, char **argv)
{
	struct job j = { NULL };
	const char *home = NULL;
	const struct opt opts[] = {
		OPT_STR(0, "home", "DIR", "directory of the cluster (DDB_HOME, ~/.ddb)", &home),
		OPT_STR('z', "zone", "ZONE", "add: the zone of the new node", &j.zone),
		OPT_STR(0, "addr", "ADDR", "add: where it listens (unix:run/node-NAME.sock)", &j.addr),
		OPT_FLAG(0, "cancel", "drain: let it have replicas again", &j.cancel),
		OPT_FLAG(0, "lost", "remove: its disk is gone for good", &j.lost),
		OPT_FLAG(0, "no-wait", "do not wait until it is up, empty, or gone", &j.no_wait),
		OPT_FLAG('j', "json", "list: an object a line", &j.json),
		OPT_END,
	};
	const struct opt_usage usage = {
		.program = "ddb node",
		.operands = "[list | add NAME | drain NAME | remove NAME | safe NAME]",
		.what = "list, add, drain or remove storage nodes",
		.opts = opts,
		.operands_max = 2,
	};
	int i = opt_parse(&usage, argc, argv), code;
	const char *what = i < argc ? argv[i] : "list";
	bool adds = strcmp(what, "add") == 0, drains = strcmp(what, "drain") == 0,
	     removes = strcmp(what, "remove") == 0;
	bool asks = strcmp(what, "safe") == 0;

	if (argc - i == 2 ? !adds && !drains && !removes && !asks : strcmp(what, "list") != 0)
		opt_fail(&usage, "list, add NAME, drain NAME, remove NAME or safe NAME");
	if (argc - i == 2)
		j.name = argv[i + 1];
	if ((j.zone != NULL || j.addr != NULL) != adds || (adds && j.zone == NULL))
		opt_fail(&usage, adds ? "add needs --zone" : "--zone and --addr are for add");
	if ((j.cancel && !drains) || (j.lost && !removes) || (j.json && j.name != NULL))
		opt_fail(&usage, "--cancel is for drain, --lost for remove, --json for list");
	if (j.name != NULL && !cluster_is_name(j.name))
		opt_fail(&usage, "\"%s\": a name has 1 to 64 letters, digits and . - _", j.name);
	if (adds && (!cluster_is_name(j.zone) || (j.addr != NULL && !cluster_is_addr(j.addr))))
		opt_fail(&usage, "a zone is a name like that of a node, an address is unix:PATH, tcp:HOST:PORT or "
		                 "tls:HOST:PORT");
	code = home_open(home, &j.home, &j.cluster);
	if (code == 0)
		code = run(&j, what);
	cluster_fini(&j.cluster);
	free(j.home);
	return code;
}
