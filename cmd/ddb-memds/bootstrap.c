#include "bootstrap.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"

#define TICK_MS 50
#define ANSWER_MS 2000

struct bootstrap {
	struct memds *m;
	struct net_peer *peer; /* NULL: the map is complete */
	uv_timer_t timer;
	bool asking, elsewhere; /* elsewhere: this peer cannot give a complete map, so try the next */
	struct buf after;       /* the name of the last table copied */
	uint32_t tables;        /* copied so far */
};

static void restart_copy(struct bootstrap *boot)
{
	buf_clear(&boot->after);
	boot->tables = 0;
}

static bool copy_table(struct bootstrap *boot, uint64_t epoch, struct bytes raw)
{
	struct msg_map_table t;

	if (!msg_get_map_table(raw, &t, MSG_VERSION))
		return false;
	t.epoch = epoch;
	buf_set(&boot->after, t.name);
	boot->tables++;
	return map_table(boot->m->map, MAP_SOURCE_PEER, &t) == MAP_OK;
}

/* Copy a page into the map.  False: the copy must start again, unless ddb-autoadmin has completed the map meanwhile. */
static bool copy_page(struct bootstrap *boot, const struct msg_map_page *p)
{
	const struct msg_map_nodes nodes = { .epoch = p->epoch, .version = p->nodes_version, .nodes = p->nodes };
	struct bytes rest = p->tables, part;

	if (boot->tables == 0 && map_nodes(boot->m->map, MAP_SOURCE_PEER, &nodes) != MAP_OK)
		return false;
	while (msg_list_next(&rest, &part))
		if (!copy_table(boot, p->epoch, part))
			return false;
	if (p->more)
		return true;
	if (map_complete(boot->m->map, MAP_SOURCE_PEER, &(struct msg_map_complete){ p->epoch, boot->tables }) != MAP_OK)
		return false;
	log_info("the map is complete: %u tables, from another ddb-memds", boot->tables);
	return true;
}

static void on_page(void *arg, enum net_outcome outcome, unsigned type, struct bytes body)
{
	struct bootstrap *boot = arg;
	struct msg_map_page p;

	boot->asking = false;
	if (map_state(boot->m->map).complete)
		return;
	if (outcome != NET_ANSWERED || type != MSG_map_page || !msg_get_map_page(body, &p, MSG_VERSION) ||
	    !p.complete || !copy_page(boot, &p)) {
		boot->elsewhere = true;
		restart_copy(boot);
	}
}

static void request_page(struct bootstrap *boot)
{
	struct buf *b;

	if (!net_is_up(boot->peer))
		return;
	boot->elsewhere = net_peer_version(boot->peer) < MAP_READ_VERSION;
	b = boot->elsewhere ? NULL : net_request(boot->peer, MSG_map_read, clock_ms() + ANSWER_MS, on_page, boot);
	if (b == NULL)
		return;
	msg_put_map_read(b, &(struct msg_map_read){ buf_view(&boot->after) }, MSG_VERSION);
	net_repeatable(boot->peer);
	net_requested(boot->peer);
	boot->asking = true;
}

static void on_bootstrap_tick(uv_timer_t *t)
{
	struct bootstrap *boot = t->data;

	if (boot->asking)
		return;
	if (map_state(boot->m->map).complete) {
		uv_timer_stop(t);
		net_hangup(boot->peer);
		boot->peer = NULL;
		return;
	}
	if (boot->elsewhere) {
		boot->elsewhere = false;
		net_elsewhere(boot->peer);
		return;
	}
	request_page(boot);
}

struct bootstrap *bootstrap_start(struct daemon *d, struct memds *m, const char *own)
{
	struct cluster_addrs others = { 0 };
	struct bootstrap *boot;
	struct net_peer *peer;

	for (size_t i = 0; i < d->cluster.memds.n; i++) {
		char *addr = daemon_addr(d, d->cluster.memds.v[i]);

		if (strcmp(addr, own) != 0)
			MEM_PUSH(others.v, others.n, addr);
		else
			free(addr);
	}
	peer = net_dial_service(d->net,
	                        &(struct net_service){ .role = NET_MEMDS, .addrs = others.v, .addrs_n = others.n });
	cluster_clear_addrs(&others);
	if (peer == NULL)
		return NULL;
	boot = mem_new(sizeof *boot);
	boot->m = m;
	boot->peer = peer;
	uv_timer_init(&d->loop, &boot->timer);
	boot->timer.data = boot;
	uv_timer_start(&boot->timer, on_bootstrap_tick, 0, TICK_MS);
	return boot;
}

void bootstrap_stop(struct bootstrap *boot)
{
	if (boot != NULL)
		uv_close((uv_handle_t *)&boot->timer, NULL);
}

void bootstrap_free(struct bootstrap *boot)
{
	if (boot == NULL)
		return;
	buf_fini(&boot->after);
	free(boot);
}
