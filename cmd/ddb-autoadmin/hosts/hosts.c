#include "hosts/hosts.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "catalogue/attrs.h"
#include "catalogue/changes.h"
#include "catalogue/lease.h"
#include "catalogue/node_rows.h"
#include "control/push.h"
#include "data/attr.h"
#include "data/catalogue_rows.h"
#include "env/reply.h"
#include "events/events.h"
#include "hosts/tokens.h"
#include "join/join_list.h"
#include "nodes/nodes.h"

#define SETTLE_MS 2000 /* a node that is up has connected within this time after the start of an epoch */

/* --- rows */

void hosts_put_row(struct autoadmin *a, struct catalogue_write *w, const struct hosts_row *row)
{
	catalogue_rows_host(&a->build, row->number, (struct bytes){ row->key, sizeof row->key });
	if (row->routers > 1)
		attr_put_u64(&a->build, "routers", row->routers);
	if (row->memds > 1)
		attr_put_u64(&a->build, "memds", row->memds);
	catalogue_put(a, w, NULL);
}

void hosts_set_row(struct autoadmin *a, const struct hosts_row *row)
{
	struct hosts *h = a->hosts;
	size_t i = h->n;

	while (i > 0 && h->v[i - 1].number >= row->number)
		i--;
	if (i == h->n || h->v[i].number != row->number) {
		h->v = mem_resize(h->v, (h->n + 1) * sizeof *h->v);
		memmove(&h->v[i + 1], &h->v[i], (h->n++ - i) * sizeof *h->v);
	}
	h->v[i] = *row;
}

static struct hosts_row new_row(uint32_t number, const uint8_t key[CLUSTER_KEY_BYTES])
{
	struct hosts_row row = { .number = number, .routers = 1, .memds = 1 };

	memcpy(row.key, key, sizeof row.key);
	return row;
}

void hosts_first(struct autoadmin *a, struct catalogue_write *w)
{
	const struct cluster *c = a->options.cluster;

	for (size_t i = 0; i < c->hosts_n; i++) {
		const struct cluster_node *n = cluster_node(c, c->hosts[i].name);

		if (n != NULL) {
			const struct hosts_row row = new_row(n->number, c->hosts[i].key);

			hosts_put_row(a, w, &row);
			hosts_set_row(a, &row);
		}
	}
}

static uint8_t load_count(struct bytes row, const char *name)
{
	uint64_t n;

	return catalogue_u64(row, name, &n) && n >= 1 && n <= ENDPOINT_SIBLINGS_MAX ? (uint8_t)n : 1;
}

bool hosts_load(struct autoadmin *a, struct bytes row)
{
	struct bytes key = attr_body(row, "key", ITEM_B);
	struct hosts_row host;
	uint64_t number;

	if (!catalogue_sort_number(row, &number) || number > UINT32_MAX || key.n != CLUSTER_KEY_BYTES)
		return false;
	host = new_row((uint32_t)number, key.p);
	host.routers = load_count(row, "routers");
	host.memds = load_count(row, "memds");
	hosts_set_row(a, &host);
	return true;
}

void hosts_clear(struct autoadmin *a)
{
	free(a->hosts->v);
	*a->hosts = (struct hosts){ 0 };
}

/* --- the list */

uint32_t hosts_count_removed(const struct autoadmin *a)
{
	uint32_t n = 0;

	for (size_t i = 0; i < a->hosts->n; i++)
		n += nodes_by_number(a, a->hosts->v[i].number) == NULL;
	return n;
}

unsigned hosts_place(const struct autoadmin_node *n)
{
	struct endpoint at;

	return endpoint_parse_tls(n->addr, &at);
}

bool hosts_is_up(const struct autoadmin *a, const struct autoadmin_node *first)
{
	bool up = node_is_up(first);

	for (size_t i = 0; !up && i < a->nodes->n; i++)
		up = node_is_up(a->nodes->v[i]) && node_shares_host(a->nodes->v[i], first);
	return up;
}

static void put_host(struct buf *out, const struct hosts_row *row, const struct autoadmin_node *first,
                     struct bytes further)
{
	join_list_append(out,
	                 (struct msg_host){ .number = first->number,
	                                    .incarnation = first->incarnation,
	                                    .name = bytes_str(first->name),
	                                    .zone = bytes_str(first->zone),
	                                    .addr = bytes_str(node_row_addr(first)),
	                                    .key = { row->key, sizeof row->key } },
	                 &(struct msg_host_siblings){ row->routers, row->memds, further });
}

struct further_node {
	struct bytes host;
	struct msg_host_node node;
};

static int by_place(const void *x, const void *y)
{
	return ((const struct further_node *)x)->node.place - ((const struct further_node *)y)->node.place;
}

/* Each host asks for each version of the list, so the nodes' addresses are parsed once, not once for each host. */
static void put_hosts(const struct autoadmin *a, struct buf *out)
{
	struct further_node further[CLUSTER_NODES_MAX];
	struct buf nodes = { 0 };
	size_t count = 0;

	for (size_t i = 0; i < a->nodes->n; i++) {
		const struct autoadmin_node *n = a->nodes->v[i];

		if (!bytes_is(node_host(n), n->name))
			further[count++] = (struct further_node){
				node_host(n), { (uint8_t)hosts_place(n), n->number, n->incarnation }
			};
	}
	qsort(further, count, sizeof *further, by_place);
	for (const struct hosts_row *row = a->hosts->v; row < a->hosts->v + a->hosts->n; row++) {
		const struct autoadmin_node *first = nodes_by_number(a, row->number);

		if (first == NULL)
			continue;
		buf_clear(&nodes);
		for (size_t i = 0; i < count; i++)
			if (bytes_is(further[i].host, first->name))
				MSG_LIST_PUT(&nodes, host_node, &further[i].node, MSG_VERSION);
		put_host(out, row, first, buf_view(&nodes));
	}
	buf_fini(&nodes);
}

void hosts_down_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m)
{
	struct buf hosts = { 0 };

	(void)m;
	for (const struct hosts_row *row = a->hosts->v; row < a->hosts->v + a->hosts->n; row++) {
		const struct autoadmin_node *first = nodes_by_number(a, row->number);

		if (first != NULL && !node_is_up(first))
			put_host(&hosts, row, first, BYTES_NONE);
	}
	reply_ok(a, conn, rid, buf_view(&hosts));
	buf_fini(&hosts);
}

void hosts_reply_list(struct autoadmin *a, uint64_t conn, uint64_t rid)
{
	struct buf hosts = { 0 }, list = { 0 };

	put_hosts(a, &hosts);
	msg_put_host_list(&list, &(struct msg_host_list){ a->changes->counters.version, buf_view(&hosts) },
	                  MSG_VERSION);
	reply_ok(a, conn, rid, buf_view(&list));
	buf_fini(&hosts);
	buf_fini(&list);
}

void hosts_list_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                        const struct msg_hosts_since *q)
{
	if (a->hosts->n == 0)
		reply_result(a, conn, rid, RESULT_INVALID, "this cluster was not made by `ddb init`");
	else if (m->body.n > 0 && q->version == a->changes->counters.version)
		reply_ok(a, conn, rid, BYTES_NONE);
	else
		hosts_reply_list(a, conn, rid);
}

/* --- admission */

struct admission {
	uint64_t conn, rid;
	char token[JOIN_TOKEN_ID_DIGITS + 1];
	struct hosts_row row;
	struct endpoint host;
	struct autoadmin_node like; /* strings owned; the name is NULL until it is chosen */
	bool again;                 /* the host is listed, and has lost its disk */
};

static void free_admission(struct admission *d)
{
	nodes_free_names(&d->like);
	free(d);
}

/* Returns false, for build functions. */
__attribute__((format(printf, 4, 5))) static bool refuse(struct autoadmin *a, struct admission *d, enum result r,
                                                         const char *fmt, ...)
{
	va_list ap;
	char *text;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	reply_result(a, d->conn, d->rid, r, text);
	free(text);
	free_admission(d);
	return false;
}

const struct hosts_row *hosts_with_key(const struct autoadmin *a, const uint8_t key[CLUSTER_KEY_BYTES])
{
	for (const struct hosts_row *row = a->hosts->v; row < a->hosts->v + a->hosts->n; row++)
		if (memcmp(row->key, key, sizeof row->key) == 0 && nodes_by_number(a, row->number) != NULL)
			return row;
	return NULL;
}

struct autoadmin_node *hosts_node_with_key(const struct autoadmin *a, const uint8_t key[CLUSTER_KEY_BYTES])
{
	const struct hosts_row *row = hosts_with_key(a, key);

	return row != NULL ? nodes_by_number(a, row->number) : NULL;
}

static const struct autoadmin_node *first_node_at(const struct autoadmin *a, const char *host)
{
	for (size_t i = 0; i < a->nodes->n; i++)
		if (cluster_is_at(a->nodes->v[i]->addr, host) && hosts_place(a->nodes->v[i]) == 1)
			return a->nodes->v[i];
	return NULL;
}

static bool is_same_host(const struct admission *d, const struct autoadmin_node *n)
{
	return (d->like.name == NULL || strcmp(d->like.name, n->name) == 0) && strcmp(d->like.zone, n->zone) == 0 &&
	       strcmp(d->like.addr, n->addr) == 0;
}

/* The hosts of zone a are a, a2, a3 and so on. */
static char *choose_name(const struct autoadmin *a, const char *zone)
{
	char *name = mem_str(zone);

	for (unsigned place = 2; nodes_by_name(a, bytes_str(name)) != NULL; place++) {
		free(name);
		name = mem_fmt("%.*s%u", CLUSTER_NAME_MAX - (int)strlen("1000"), zone, place);
	}
	return name;
}

/* The nodes keep their numbers.  They have no identities on the empty disk, so they get new incarnations. */
static bool plan_return(struct autoadmin *a, struct admission *d, const struct autoadmin_node *old)
{
	if (!is_same_host(d, old))
		return refuse(a, d, RESULT_IN_USE,
		              "%s is the address of host %s in zone %s (%s); give another with --addr, or if that host "
		              "has lost its disk, the same name, zone and port",
		              d->host.host, old->name, old->zone, old->addr);
	if (hosts_is_up(a, old) || a->now < a->lease->loaded_at + SETTLE_MS)
		return refuse(a, d, RESULT_NOT_READY, "host %s may still be up at this address", old->name);
	free(d->like.name);
	d->like.name = mem_str(old->name);
	d->like.number = old->number;
	d->again = true;
	return true;
}

static bool plan_newcomer(struct autoadmin *a, struct admission *d, struct catalogue_write *w)
{
	const struct autoadmin_node *taken = d->like.name != NULL ? nodes_by_name(a, bytes_str(d->like.name)) : NULL;
	const char *limit = nodes_limit(a, NULL, a->changes->next.incarnation);

	if (taken != NULL)
		return refuse(
			a, d, RESULT_IN_USE,
			"the name %s belongs to the host at %s; give another with --name, or remove that host first",
			taken->name, taken->addr);
	if (limit != NULL)
		return refuse(a, d, RESULT_LIMIT, "%s", limit);
	if (d->like.name == NULL)
		d->like.name = choose_name(a, d->like.zone);
	d->like.attempt = NODE_NEVER_JOINED;
	d->like.number = a->nodes->highest_number + 1;
	d->like.incarnation = (uint32_t)++a->changes->next.incarnation;
	node_rows_put(a, w, &d->like, false);
	return true;
}

/* The host has not got the answer to its first request, or has not stored it. */
static bool repeat_answer(struct autoadmin *a, struct admission *d, const struct autoadmin_node *n)
{
	if (!is_same_host(d, n))
		return refuse(
			a, d, RESULT_IN_USE,
			"this home has begun to join as host %s in zone %s (%s); repeat that, or first run `ddb node "
			"remove %s` on another host",
			n->name, n->zone, n->addr, n->name);
	hosts_reply_list(a, d->conn, d->rid);
	free_admission(d);
	return false;
}

static bool build_admission(struct autoadmin *a, void *arg, struct catalogue_write *w)
{
	struct admission *d = arg;
	const struct token *t = tokens_find(a, bytes_str(d->token));
	const struct autoadmin_node *listed = hosts_node_with_key(a, d->row.key), *old = first_node_at(a, d->host.host);
	enum join_token_state state = t != NULL ? tokens_state(a, t) : JOIN_TOKEN_EXPIRED;
	struct token after;

	if (listed != NULL && (state == JOIN_TOKEN_VALID || state == JOIN_TOKEN_USED_UP))
		return repeat_answer(a, d, listed);
	if (t == NULL || state != JOIN_TOKEN_VALID)
		return refuse(a, d, RESULT_ACCESS_DENIED,
		              "token %s is %s%s; `ddb token` on a host of the cluster makes a new one", d->token,
		              join_token_state_name(state),
		              state == JOIN_TOKEN_REVOKED && !t->revoked ? ", because a host was removed" : "");
	if (!(old != NULL ? plan_return(a, d, old) : plan_newcomer(a, d, w)))
		return false;
	after = *t;
	after.used++;
	tokens_put(a, w, &after);
	d->row.number = d->like.number;
	hosts_put_row(a, w, &d->row);
	a->changes->next.version++;
	return true;
}

static void on_admitted(struct autoadmin *a, void *arg, enum result r)
{
	struct admission *d = arg;
	const char *how = d->again ? " again, with a new key," : "";

	if (r != RESULT_OK) {
		refuse(a, d, r, "the change could not be written to the catalogue");
		return;
	}
	tokens_find(a, bytes_str(d->token))->used++;
	hosts_set_row(a, &d->row);
	if (!d->again)
		nodes_add(a, &d->like);
	push_nodes(a);
	log_info("host %s was admitted%s at %s", d->like.name, how, d->host.host);
	events_say(a, "node", d->like.name, "host %s was admitted%s at %s in zone %s, by token %s", d->like.name, how,
	           d->host.host, d->like.zone, d->token);
	hosts_reply_list(a, d->conn, d->rid);
	free_admission(d);
}

void hosts_add_request(struct autoadmin *a, uint64_t conn, uint64_t rid, const struct msg_admin *m,
                       const struct msg_host *h)
{
	struct admission *d = mem_copy(&(struct admission){ .conn = conn, .rid = rid }, sizeof *d);

	if (!join_token_is_id(m->name) || !join_list_is_host(h) || !join_list_host_of(h->addr, &d->host)) {
		refuse(a, d, RESULT_INVALID, "the name, zone or address of the host is malformed");
		return;
	}
	memcpy(d->token, m->name.p, m->name.n);
	d->row = new_row(0, h->key.p);
	d->like.name = h->name.n > 0 ? mem_copy(h->name.p, h->name.n) : NULL;
	d->like.zone = mem_copy(h->zone.p, h->zone.n);
	d->like.addr = mem_copy(h->addr.p, h->addr.n);
	if (!changes_queue(a, &(struct change){ .build = build_admission, .done = on_admitted, .arg = d }))
		refuse(a, d, RESULT_OVERLOADED, "too many changes are queued");
}
