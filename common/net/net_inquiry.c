/*
 * An inquiry finds out whether the process at an address runs, for this process and for all that ask it.  They share
 * one knock, so a process that hangs costs the same however many ask.
 * Each asker waits for two knocks in a row.  Between them the process has finished a turn of its loop, and has answered
 * all that had reached it before.  So a connection that has got nothing by then is held up by the network.
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "base/wait.h"
#include "net/net_core.h"

#define KNOCKS_IN_A_ROW 2
#define INQUIRIES_MAX 256 /* further questions get no answer, and are repeated */
#define ASKERS_MAX 256    /* of an inquiry; likewise */
#define WANTED_MS 3000    /* an inquiry ends so long after the last question */
#define CONNECT_MS 500    /* then a knock is renewed, because TCP would wait longer and longer */
#define WAIT_MS 1000      /* the same for one that has connected; doubles, because each stays in the listen queue */
#define WAIT_MS_MAX 8000

struct asker {
	uint64_t conn; /* 0: this process */
	uint32_t turn; /* these two as in its question */
	uint64_t asked_ms;
	unsigned knocks; /* answered since then */
};

struct net_inquiry {
	struct net *net;
	struct net_addr addr;
	struct net_knock *knock;
	unsigned renewals; /* of knocks that had connected */
	uint64_t wanted_ms;
	struct asker *askers;
	size_t askers_n;
	LIST_ENTRY(net_inquiry) link;
};

static void inquiry_free(struct net_inquiry *q)
{
	LIST_REMOVE(q, link);
	net_knock_free(q->knock);
	net_addr_fini(&q->addr);
	free(q->askers);
	free(q);
}

/* NULL if there are too many, or the address is bad. */
static struct net_inquiry *inquiry_about(struct net *n, const char *addr)
{
	struct net_inquiry *q;
	size_t count = 0;

	for (q = LIST_FIRST(&n->inquiries); q != NULL; q = LIST_NEXT(q, link), count++)
		if (strcmp(q->addr.text, addr) == 0)
			return q;
	q = mem_new(sizeof *q);
	if (count == INQUIRIES_MAX || net_addr_init_lazily(&q->addr, addr) != 0) {
		free(q);
		return NULL;
	}
	q->net = n;
	LIST_INSERT_HEAD(&n->inquiries, q, link);
	net_host_start(n);
	return q;
}

void net_inquiry_expire(struct net *n, uint64_t now_ms)
{
	struct net_inquiry *q, *next;

	for (q = LIST_FIRST(&n->inquiries); q != NULL; q = next) {
		next = LIST_NEXT(q, link);
		if (now_ms >= q->wanted_ms + WANTED_MS || net_knock_state(q->knock) == NET_KNOCK_FAILED)
			inquiry_free(q);
	}
}

/* --- answers */

static void send_reached(struct net *n, uint64_t conn, const struct msg_reached *m)
{
	struct buf *b = net_answer(n, conn, 0, MSG_reached);

	if (b == NULL)
		return;
	msg_put_reached(b, m, MSG_VERSION);
	net_answered(n, conn);
}

static void tell_asker(const struct net_inquiry *q, const struct asker *a)
{
	const struct net_host *h = net_host_find(q->net, q->addr.text);
	const struct msg_reached m = { bytes_str(q->addr.text), a->turn, a->asked_ms, q->knock->rtt_us,
		                       h == NULL || net_path_is_reliable(&h->path, clock_ms()) };
	struct net_instance *to;

	if (a->conn == 0 && h != NULL) {
		LIST_FOREACH(to, &h->instances, host_link)
			if (strcmp(to->addr.text, q->addr.text) == 0)
				net_way_reached(to, a->asked_ms);
	} else {
		send_reached(q->net, a->conn, &m);
	}
}

static void on_knock_answered(void *arg);

static void knock_again(struct net_inquiry *q)
{
	net_knock_free(q->knock);
	q->knock = net_knock_new(q->net, &q->addr, false, on_knock_answered, q);
}

static void on_knock_answered(void *arg)
{
	struct net_inquiry *q = arg;

	q->renewals = 0;
	for (size_t i = q->askers_n; i-- > 0;) {
		if (++q->askers[i].knocks < KNOCKS_IN_A_ROW)
			continue;
		tell_asker(q, &q->askers[i]);
		q->askers[i] = q->askers[--q->askers_n];
	}
	if (q->askers_n > 0)
		knock_again(q);
	else
		inquiry_free(q);
}

/* --- questions */

static bool is_knock_spent(const struct net_inquiry *q, uint64_t now)
{
	const struct net_host *h = net_host_find(q->net, q->addr.text);
	uint64_t limit_ms = h != NULL ? net_path_patience_ms(&h->path) : 0;

	if (net_knock_state(q->knock) == NET_KNOCK_FAILED)
		return true;
	limit_ms += q->knock->state == NET_KNOCK_WAITING ? wait_backoff(WAIT_MS, WAIT_MS_MAX, q->renewals) : CONNECT_MS;
	return now - q->knock->began_ms >= limit_ms;
}

/* A repeated question replaces the earlier one, unless that is half answered. */
static void add_asker(struct net_inquiry *q, struct asker new)
{
	for (size_t i = q->askers_n; i-- > 0;) {
		struct asker *a = &q->askers[i];

		if (a->conn == new.conn ? a->knocks == 0 : a->conn != 0 && net_link_find(q->net, a->conn) == NULL)
			*a = q->askers[--q->askers_n];
	}
	if (q->askers_n < ASKERS_MAX)
		MEM_PUSH(q->askers, q->askers_n, new);
}

static void inquire(struct net *n, const char *addr, struct asker asker)
{
	struct net_inquiry *q = inquiry_about(n, addr);
	struct sockaddr_storage before;
	const char *why;

	if (q == NULL)
		return;
	q->wanted_ms = clock_ms();
	add_asker(q, asker);
	before = q->addr.sock;
	if (q->addr.is_name && net_name_find(&n->names, &q->addr, q->wanted_ms, &why) != NET_NAME_KNOWN)
		return;
	if (is_knock_spent(q, q->wanted_ms) || memcmp(&before, &q->addr.sock, q->addr.sock_n) != 0) {
		q->renewals += net_knock_state(q->knock) == NET_KNOCK_WAITING;
		knock_again(q);
	}
}

void net_inquiry_begin(const struct net_instance *to)
{
	inquire(to->peer->net, to->addr.text, (struct asker){ .asked_ms = clock_ms() });
}

/*
 * A knock cannot take a detour.  If this process has only a detour to the address, recent bytes on it are the evidence
 * instead: the process there has sent them after the ping that the asker is still waiting for.
 */
static void answer_question(struct net_conn *c, const char *addr, const struct msg_reach *m)
{
	const struct net_conn *own = net_detour_onward(c, addr);

	if (own != NULL && net_silence_is_lively(own))
		send_reached(c->net, c->id, &(struct msg_reached){ m->addr, m->turn, m->asked_ms, .reliable = false });
	else
		inquire(c->net, addr, (struct asker){ c->id, m->turn, m->asked_ms, 0 });
}

void net_inquiry_asked(struct net_conn *c, struct bytes body)
{
	struct msg_reach m;
	const char *addr;

	if (!msg_get_reach(body, &m, MSG_VERSION))
		net_link_break(c, 0, "malformed reach");
	else if ((addr = net_detour_listed(c->net, m.addr)) != NULL)
		answer_question(c, addr, &m);
}
