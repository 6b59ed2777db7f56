/*
 * Messages arrive late, never, twice, or out of order.  The faults of chaos.c concern only messages between machines.
 */
#include <stdio.h>

#include "control.h"

static uint64_t delay(struct sim *s, bool *far)
{
	*far = world_chance(s, s->k.far_permille);
	return *far ? world_below(s, s->k.far_us) : 50 + world_below(s, s->k.delay_us);
}

uint64_t post_delay(struct sim *s)
{
	bool far;

	return delay(s, &far);
}

/* The nodes rely on a connection's order for these, so they are neither lost by themselves nor overtaken. */
static bool is_about_clocks(unsigned type)
{
	return type == MSG_clock_ask || type == MSG_clock_told;
}

/* Messages arrive in order, as on a connection, except for a few. */
static void carry(struct machine *from, struct machine *to, uint32_t replica, unsigned type, struct bytes body)
{
	struct sim *s = from->s;
	uint64_t *last = &s->arrival[from->index][to->index], at;
	bool far = false;

	at = s->now + (is_about_clocks(type) ? 50 : delay(s, &far));
	if (s->k.copy_us > 0 && (type == MSG_snap_rows || type == MSG_history_part)) {
		last = &s->copy_arrival[from->index][to->index];
		at = *last = at + s->k.copy_us > *last ? at + s->k.copy_us : *last + 1;
	} else if (!far) {
		at = *last = at > *last || *last > s->now + 2 * s->k.delay_us ? at : *last + 1;
	}

	if (at < s->clog_until[from->index][to->index]) {
		at = s->clog_until[from->index][to->index] + world_below(s, MS);
		s->count.clogged++;
	}
	world_at(s, at, (struct sim_event){ .kind = SIM_MESSAGE, .machine = to->index, .a = replica, .b = from->index,
					    .packet = world_packet(type, body) });
}

void post_send(struct machine *from, uint32_t replica, unsigned type, struct bytes body)
{
	struct sim *s = from->s;
	struct machine *to = machine_of(s, replica);

	s->count.messages++;
	if (s->trace) {
		char who[64];

		snprintf(who, sizeof who, "%u -> %u", from->incarnation, replica);
		world_show(s, who, type, body);
	}
	if (to != NULL && is_about_clocks(type) &&
	    (!to->up || s->now < s->cut_until[from->index][to->index] || s->now < s->clog_until[from->index][to->index]))
		(type == MSG_clock_ask ? from : to)->missed_clock = true;
	if (to == NULL || !(from->peers >> to->index & 1))
		return;
	if (s->now < s->cut_until[from->index][to->index]) {
		s->count.cut_off++;
		return;
	}
	if (!is_about_clocks(type) && world_chance(s, s->k.loss_permille)) {
		s->count.lost++;
		return;
	}
	carry(from, to, replica, type, body);
	if (world_chance(s, s->k.duplicate_permille)) {
		s->count.duplicated++;
		carry(from, to, replica, type, body);
	}
}

/* A connection that breaks takes requests and answers with it. */
static bool broken(struct sim *s)
{
	if (!world_chance(s, s->k.client_loss_permille))
		return false;
	s->count.lost++;
	return true;
}

static void deliver(struct sim *s, struct sim_event e, unsigned type, struct bytes body)
{
	if (broken(s))
		return;
	e.packet = world_packet(type, body);
	world_at(s, s->now + post_delay(s), e);
}

static const char *asker(uint64_t conn)
{
	return conn >= CALLS_CONN ? "autoadmin" : conn == NUDGE_CONN ? "tool" : conn == STALE_CONN ? "reader" : conn >= BANK_CONN ? "teller" : "client";
}

void post_request(struct sim *s, uint32_t machine, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	if (s->trace) {
		char who[64];

		snprintf(who, sizeof who, "%s %llu asks machine %u:", asker(conn), U(conn), machine);
		world_show(s, who, type, body);
	}
	deliver(s, (struct sim_event){ .kind = SIM_REQUEST, .machine = machine, .a = conn, .b = rid }, type, body);
}

void post_answer(struct machine *from, uint64_t conn, uint64_t rid, unsigned type, struct bytes body)
{
	struct sim *s = from->s;

	if (s->trace) {
		char who[64];

		snprintf(who, sizeof who, "%u answers %s %llu:", from->incarnation, asker(conn), U(conn));
		world_show(s, who, type, body);
	}
	if (conn == NUDGE_CONN) {
		s->count.barriers += type == MSG_barrier_done;
		return;
	}
	if (conn >= CALLS_CONN) {
		struct buf b = { 0 };

		if (type == MSG_node_state)
			judge_reported(from, body);
		if (type == MSG_pressure_told)
			body = costs_censor(from, body, &b);
		admin_answer(s, from->index, conn, rid, type, body);
		buf_fini(&b);
		return;
	}
	if (conn == STALE_CONN) {
		stale_answered(from, rid, body);
		return;
	}
	if (type == MSG_written && conn < SIM_CLIENTS_MAX && s->op[rid >> 8].capped)
		judge_paid(from, &s->op[rid >> 8], body);
	deliver(s, (struct sim_event){ .kind = SIM_ANSWER, .machine = from->index, .a = conn, .b = rid }, type, body);
}
