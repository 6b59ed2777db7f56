#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "json/pjson.h"
#include "regions.h"
#include "t/lib/seeds.h"

/* --- for all ------------------------------------------------------------------------------------------------------ */

uint64_t world_below(struct world *w, uint64_t n)
{
	return dice_below(&w->dice, n);
}

bool world_chance(struct world *w, unsigned permille)
{
	return dice_chance(&w->dice, permille);
}

uint64_t world_until(const struct world *w, uint64_t us)
{
	return w->now + us < w->heal_at ? w->now + us : w->heal_at;
}

uint64_t world_wall_us(struct world *w, struct region *r)
{
	uint64_t us = (uint64_t)((int64_t)(WALL_US + w->now) + r->skew_us) + (w->now < r->far_until ? r->far_us : 0);

	if (us > r->wall_max_us)
		r->wall_max_us = us;
	return us;
}

struct region *world_region(struct world *w, struct bytes name)
{
	for (struct region *r = w->region; r < w->region + REGIONS; r++)
		if (bytes_is(name, r->name))
			return r;
	return NULL;
}

struct bytes world_item(struct world *w, const char *fmt, ...)
{
	char *text, why[PJSON_MESSAGE_MAX];
	struct json_read r;
	va_list ap;

	va_start(ap, fmt);
	text = mem_vfmt(fmt, ap);
	va_end(ap);
	for (char *quote = text; (quote = strchr(quote, '\'')) != NULL;)
		*quote = '"';
	json_read_init(&r, bytes_str(text), JSON_DEPTH_MAX);
	json_read_next(&r);
	if (!pjson_item(&r, &w->build, why))
		world_fail("%s is no item: %s", text, why);
	json_read_fini(&r);
	free(text);
	return item_build_view(&w->build);
}

void world_say(const struct world *w, const char *fmt, ...)
{
	va_list ap;

	if (!w->trace)
		return;
	va_start(ap, fmt);
	seeds_say(fmt, ap);
	va_end(ap);
}

void world_fail(const char *fmt, ...)
{
	va_list ap;

	va_start(ap, fmt);
	seeds_fail(fmt, ap);
	va_end(ap);
}

void world_at(struct world *w, uint64_t at, struct event e)
{
	e.at = at > w->now ? at : w->now;
	e.life = e.to != NULL ? e.to->life : 0;
	e.body = e.body.n > 0 ? bytes_copy(e.body) : BYTES_NONE;
	agenda_put(&w->agenda, e.at, &e);
}

/* --- processes ---------------------------------------------------------------------------------------------------- */

static void on_tick(struct world *w, const struct event *e)
{
	struct process *p = e->to;

	(void)w;
	if (e->number != p->tick_at) /* an earlier one has replaced it */
		return;
	p->tick_at = NEVER;
	if (p->kind->tick != NULL)
		p->kind->tick(p);
}

static void end_turn(struct process *p)
{
	uint64_t at = p->up && p->kind->flush != NULL ? p->kind->flush(p) : NEVER;

	if (at <= p->w->now)
		at = p->w->now + 50;
	if (!p->up || at >= p->tick_at)
		return;
	p->tick_at = at;
	world_at(p->w, at, (struct event){ .happen = on_tick, .to = p, .number = at });
}

static void on_start(struct world *w, const struct event *e)
{
	struct process *p = w->process[e->number];

	world_say(w, "%s: %s %u starts", p->region->name, p->kind->name, p->index);
	p->up = true;
	p->life++;
	p->tick_at = NEVER;
	p->paused_until = 0;
	if (p->kind->start != NULL)
		p->kind->start(p);
	end_turn(p);
}

struct process *process_new(struct world *w, struct region *r, const struct process_kind *kind, unsigned index,
                            size_t host_bytes)
{
	struct process *p = mem_new(host_bytes);

	*p = (struct process){ .w = w, .region = r, .kind = kind, .id = w->processes, .index = index };
	w->process[w->processes++] = p;
	world_at(w, w->now + world_below(w, 20 * MS), (struct event){ .happen = on_start, .number = p->id });
	return p;
}

void process_kill(struct process *p, enum crash how, uint64_t restart_at)
{
	if (!p->up)
		return;
	world_say(p->w, "%s: %s %u ends", p->region->name, p->kind->name, p->index);
	p->up = false;
	p->life++;
	if (p->kind->end != NULL)
		p->kind->end(p, how);
	net_died(p);
	world_at(p->w, restart_at, (struct event){ .happen = on_start, .number = p->id });
}

/* --- the course of a seed ----------------------------------------------------------------------------------------- */

static void init_keys(struct world *w)
{
	const struct key_schema schema = { { { BYTES_LIT("pk"), ITEM_S } }, 1, 1 };
	size_t part;

	for (unsigned i = 0; i < KEYS; i++)
		key_of_item(&w->key[i], w->hasher, &schema, world_item(w, "{'pk': '%u'}", i), &part);
}

static void init_region(struct world *w, struct region *r)
{
	r->cluster.level = w->seed % 5 == 0 ? FORMAT_LEVEL_LAST : FORMAT_LEVEL_FIRST;
	cluster_set_region(&r->cluster, r->name);
	for (unsigned n = world_chance(w, 150) ? NODES_MAX : 1; n > 0; n--)
		node_host_add(w, r);
	admin_add_host(w, r);
	for (unsigned n = world_chance(w, 500) ? RELAYS_MAX : 1; n > 0; n--)
		relay_host_add(w, r);
	for (unsigned i = 0; i < CLIENTS; i++)
		client_add(w, r, i);
}

static void init(struct world *w, uint64_t seed)
{
	static const char *const names[REGIONS] = { "east", "north", "west" };

	w->seed = seed;
	dice_init(&w->dice, seed);
	w->now = SEC;
	w->agenda.event_bytes = sizeof(struct event);
	item_build_init(&w->build);
	w->hasher = key_hasher_new();
	for (unsigned i = 0; i < REGIONS; i++)
		w->region[i] = (struct region){ .index = i, .name = names[i] };
	init_keys(w);
	net_init(w);
	history_init(w);
	chaos_init(w);
	for (struct region *r = w->region; r < w->region + REGIONS; r++)
		init_region(w, r);
	operator_add(w);
	verdict_init(w);
}

static void step(struct world *w, const struct event *e)
{
	uint64_t mark[] = { e->at, e->to != NULL ? e->to->id : PROCESSES_MAX, e->type, e->body.n };

	w->steps++;
	w->hash = dice_hash(w->hash, mark, sizeof mark);
	e->happen(w, e);
	if (e->to != NULL)
		end_turn(e->to);
}

void world_run(struct world *w, uint64_t seed)
{
	struct event e;

	init(w, seed);
	while (!w->over && agenda_take(&w->agenda, &e)) {
		w->now = e.at;
		if (e.to == NULL || (e.to->up && e.life == e.to->life)) {
			if (e.to != NULL && w->now < e.to->paused_until)
				world_at(w, e.to->paused_until, e);
			else
				step(w, &e);
		}
		free((void *)e.body.p);
	}
	w->count.steps = w->steps;
	w->count.simulated_ms = w->now / MS;
}

void world_free(struct world *w)
{
	struct event e;

	for (unsigned i = 0; i < w->processes; i++)
		process_kill(w->process[i], CRASH_KILL, NEVER);
	for (struct region *r = w->region; r < w->region + REGIONS; r++) {
		for (unsigned i = 0; i < r->nodes; i++)
			node_host_fini(r->node[i]);
		cluster_fini(&r->cluster);
	}
	for (unsigned i = 0; i < w->processes; i++)
		free(w->process[i]);
	while (agenda_take(&w->agenda, &e))
		free((void *)e.body.p);
	agenda_fini(&w->agenda);
	history_fini(w);
	net_fini(w);
	for (unsigned i = 0; i < KEYS; i++)
		buf_fini(&w->key[i]);
	key_hasher_free(w->hasher);
	item_build_fini(&w->build);
}
