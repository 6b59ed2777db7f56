#include "links/round.h"

static bool take_answer(struct round *r, const struct msg_global_told *told)
{
	struct msg_partition partition;
	struct msg_global_advanced m;

	if (!msg_get_global_advanced(told->body, &m, MSG_VERSION) ||
	    !msg_get_partition(told->partition, &partition, MSG_VERSION))
		return false;
	if (m.time > r->latest)
		r->latest = m.time;
	if (m.time > r->sink->latest)
		r->sink->latest = m.time;
	if (told->horizon < r->horizon)
		r->horizon = told->horizon;
	r->running = partition.high.n > 0;
	buf_set(&r->key, partition.high);
	return true;
}

static void on_advanced(void *arg, const struct msg_global_told *told)
{
	struct round *r = arg;
	uint64_t now = sink_now(r->sink);

	sink_wake(r->sink);
	if (told->result == RESULT_OK && take_answer(r, told))
		retry_clear(&r->retry);
	else if (told->result == RESULT_CONFLICT)
		retry_fail(
			&r->retry, now,
			"the time of a peer is far ahead of this region's clocks; set the clocks of all regions right");
	else
		retry_refused(&r->retry, now, "cannot write to a partition of", r->sink->shared->peers->region, told);
}

void round_init(struct round *r, struct sink *sink)
{
	*r = (struct round){ .sink = sink, .ask = { .done = on_advanced, .arg = r } };
}

void round_fini(struct round *r)
{
	ask_cancel(&r->ask);
	retry_clear(&r->retry);
	buf_fini(&r->key);
}

uint64_t round_periodic_time(const struct round *r)
{
	const struct env *env = &r->sink->shared->calls->env;
	uint64_t wall = env->wall_us(env->ctx);

	return r->sink->latest < wall ? r->sink->latest + 1 : wall;
}

void round_begin(struct round *r, uint64_t time)
{
	ask_cancel(&r->ask);
	buf_clear(&r->key);
	r->running = true;
	r->time = time;
	r->latest = 0;
	r->horizon = UINT64_MAX;
}

void round_step(struct round *r, uint64_t horizon)
{
	struct sink *sink = r->sink;
	struct msg_region_request m = { .name = sink->table.name,
		                        .joined = sink->joined,
		                        .indexes = sink->indexes,
		                        .key = buf_view(&r->key),
		                        .type = MSG_global_advance };
	struct buf body = { 0 };

	if (!r->running || ask_is_open(&r->ask) || !sink_reached(sink, r->retry.at))
		return;
	msg_put_global_advance(&body, &(struct msg_global_advance){ r->time, horizon }, MSG_VERSION);
	m.body = buf_view(&body);
	local_ask(sink->shared->local, &r->ask, &m);
	buf_fini(&body);
}
