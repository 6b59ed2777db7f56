#include "bootstrap.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"

#define LOOK_MS 50
#define ANSWER_MS 2000

struct bootstrap {
	struct memds *m;
	struct net_peer *peer; /* NULL: the map is complete */
	uv_timer_t look;
	bool asking, elsewhere; /* elsewhere: the one that was asked last knows too little */
	struct buf after;       /* the last table that we have */
	uint32_t tables;        /* so far */
};

static void again(struct bootstrap *f)
{
	buf_clear(&f->after);
	f->tables = 0;
}

static bool take_table(struct bootstrap *f, uint64_t epoch, struct bytes raw)
{
	struct msg_map_table t;

	if (!msg_get_map_table(raw, &t, MSG_VERSION))
		return false;
	t.epoch = epoch;
	buf_clear(&f->after);
	buf_bytes(&f->after, t.name);
	f->tables++;
	return map_table(f->m->map, MAP_SOURCE_PEER, &t, MSG_VERSION) == MAP_OK;
}

/* False: begin anew, unless ddb-autoadmin has told us everything meanwhile. */
static bool take(struct bootstrap *f, const struct msg_map_page *p)
{
	const struct msg_map_nodes nodes = { .epoch = p->epoch, .version = p->nodes_version, .nodes = p->nodes };
	struct bytes rest = p->tables, part;

	if (f->tables == 0 && map_nodes(f->m->map, MAP_SOURCE_PEER, &nodes, MSG_VERSION) != MAP_OK)
		return false;
	while (msg_list_next(&rest, &part))
		if (!take_table(f, p->epoch, part))
			return false;
	if (p->more)
		return true;
	if (map_complete(f->m->map, MAP_SOURCE_PEER, &(struct msg_map_complete){ p->epoch, f->tables }) != MAP_OK)
		return false;
	log_info("the map is complete: %u tables, from another ddb-memds", f->tables);
	return true;
}

static void on_page(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct bootstrap *f = arg;
	struct msg_map_page p;

	f->asking = false;
	if (map_state(f->m->map).complete)
		return;
	if (outcome != NET_ANSWERED || type != MSG_map_page || !msg_get_map_page(body, &p, MSG_VERSION) ||
	    !p.complete || !take(f, &p)) {
		f->elsewhere = true;
		again(f);
	}
}

static void ask(struct bootstrap *f)
{
	struct buf *b;

	if (!net_is_up(f->peer))
		return;
	f->elsewhere = net_peer_version(f->peer) < MAP_READ_VERSION;
	b = f->elsewhere ? NULL : net_request(f->peer, MSG_map_read, clock_ms() + ANSWER_MS, on_page, f);
	if (b == NULL)
		return;
	msg_put_map_read(b, &(struct msg_map_read){ buf_view(&f->after) }, MSG_VERSION);
	net_requested(f->peer);
	f->asking = true;
}

static void on_look(uv_timer_t *t)
{
	struct bootstrap *f = t->data;

	if (f->asking)
		return;
	if (map_state(f->m->map).complete) {
		uv_timer_stop(t);
		net_hangup(f->peer);
		f->peer = NULL;
		return;
	}
	if (f->elsewhere) {
		f->elsewhere = false;
		net_elsewhere(f->peer);
		return;
	}
	ask(f);
}

struct bootstrap *bootstrap_start(struct daemon *d, struct memds *m, const char *own)
{
	struct net_peer *peer = NULL;
	struct bootstrap *f;

	for (size_t i = 0; i < d->cluster.memds.n; i++) {
		char *addr = daemon_addr(d, d->cluster.memds.v[i]);

		if (strcmp(addr, own) == 0)
			;
		else if (peer == NULL)
			peer = net_dial(d->net, addr, NULL, NULL);
		else
			net_also(peer, addr);
		free(addr);
	}
	if (peer == NULL)
		return NULL;
	net_expect(peer, NET_MEMDS);
	f = mem_new(sizeof *f);
	f->m = m;
	f->peer = peer;
	uv_timer_init(&d->loop, &f->look);
	f->look.data = f;
	uv_timer_start(&f->look, on_look, 0, LOOK_MS);
	return f;
}

void bootstrap_stop(struct bootstrap *f)
{
	if (f != NULL)
		uv_close((uv_handle_t *)&f->look, NULL);
}

void bootstrap_free(struct bootstrap *f)
{
	if (f == NULL)
		return;
	buf_fini(&f->after);
	free(f);
}
