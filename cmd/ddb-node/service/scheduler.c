#include "service/scheduler.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void scheduler_init(struct scheduler *s)
{
	*s = (struct scheduler){ .bytes = 0 };
	fair_queue_init(&s->clients);
	fair_queue_init(&s->background);
}

void scheduler_fini(struct scheduler *s)
{
	while (scheduler_waiting(s) > 0)
		free(scheduler_take(s));
	fair_queue_fini(&s->clients);
	fair_queue_fini(&s->background);
}

void scheduler_note(struct scheduler *s, uint64_t table, uint64_t now_us)
{
	fair_queue_note(&s->clients, table, now_us);
}

static bool turn_has_time(const struct scheduler *s)
{
	return s->turn_us < (s->clients.contended ? SCHEDULER_TURN_US : SCHEDULER_LONG_TURN_US);
}

bool scheduler_admit(struct scheduler *s)
{
	s->at_once = s->clients.n == 0 && turn_has_time(s);
	s->turn_had_clients |= s->at_once;
	return s->at_once;
}

void scheduler_add(struct scheduler *s, uint64_t table, bool background, const struct scheduler_request *r)
{
	struct scheduler_request *copy = mem_resize(NULL, sizeof *copy + r->body.n);

	*copy = *r;
	copy->body.p = memcpy(copy + 1, r->body.p, r->body.n);
	s->bytes += r->body.n;
	fair_queue_push(background ? &s->background : &s->clients, table, &copy->item);
}

size_t scheduler_waiting(const struct scheduler *s)
{
	return s->clients.n + s->background.n;
}

bool scheduler_is_full(const struct scheduler *s)
{
	return scheduler_waiting(s) > SCHEDULER_REQUESTS_MAX || s->bytes > SCHEDULER_BYTES_MAX;
}

static bool background_is_due(const struct scheduler *s)
{
	return s->background.n > 0 && s->background_credit_us > 0;
}

struct scheduler_request *scheduler_take(struct scheduler *s)
{
	struct scheduler_request *r;

	if (scheduler_waiting(s) == 0)
		return NULL;
	s->at_once = false;
	s->serving = s->clients.n == 0 || background_is_due(s) ? &s->background : &s->clients;
	s->turn_had_clients |= s->serving == &s->clients;
	r = (struct scheduler_request *)fair_queue_pop(s->serving);
	s->bytes -= r->body.n;
	return r;
}

/*
 * Clients may use up every turn with requests that are served at once.  So a background request that is due is served
 * even then.
 */
struct scheduler_request *scheduler_next(struct scheduler *s)
{
	bool has_work = s->clients.n > 0 || (s->background.n > 0 && !s->turn_had_clients);

	if (background_is_due(s) || (has_work && turn_has_time(s)))
		return scheduler_take(s);
	s->clients_waited |= s->clients.n > 0;
	s->last_turn_us = s->turn_us + s->turn_had_clients; /* a request may take less than 1 us */
	s->turn_us = 0;
	s->turn_had_clients = false;
	return NULL;
}

/* Background requests earn credit only while they wait, and use it only when they are in a client's way. */
void scheduler_charge(struct scheduler *s, uint64_t cost_us)
{
	int64_t us = 1 + (int64_t)(cost_us < FAIR_QUEUE_COST_US_MAX ? cost_us : FAIR_QUEUE_COST_US_MAX);

	if (s->serving == NULL && !s->at_once)
		return;
	s->turn_us += cost_us;
	if (s->serving != NULL)
		fair_queue_charge(s->serving, cost_us);
	if (s->serving != &s->background)
		s->background_credit_us += s->background.n > 0 || s->background_credit_us < 0 ? us : 0;
	else if (s->background_credit_us > 0)
		s->background_credit_us -= us * (SCHEDULER_SHARE - 1);
	s->serving = NULL;
	s->at_once = false;
}

uint64_t scheduler_search_us(struct scheduler *s)
{
	uint64_t waited_us = s->searches_waited_us += s->last_turn_us;

	if (s->last_turn_us > 0 && waited_us < SCHEDULER_TURN_US)
		return 0;
	s->searches_waited_us = 0;
	return s->last_turn_us > 0 ? waited_us / 2 : 1;
}

bool scheduler_round_yields(struct scheduler *s, bool busy)
{
	bool saturated = busy || s->clients_waited;

	s->clients_waited = false;
	s->rounds_yielded = saturated ? (s->rounds_yielded + 1) % SCHEDULER_ROUNDS : 0;
	return s->rounds_yielded > 0;
}
