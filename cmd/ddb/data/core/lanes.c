#include "data/core/lanes.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/wait.h"

#define TICK_MS 1000
#define SETTLE_MS_MAX 2000

int lanes_open(struct lanes *l, struct data *d, struct lanes_opts opts, const struct lanes_work *work, void *arg)
{
	if (opts.parallel == 0)
		opts.parallel = work->parallel;
	l->d = d;
	l->opts = opts;
	l->work = work;
	l->arg = arg;
	l->pool = pool_new(d->client, &d->where, (unsigned)opts.parallel);
	l->start_ms = l->moved_ms = clock_ms();
	return l->pool != NULL ? 0 : DDB_EXIT_IO;
}

void lanes_close(struct lanes *l)
{
	pool_free(l->pool);
	for (unsigned k = 0; k < l->opts.parallel; k++) {
		batch_fini(&l->v[k].batch);
		buf_fini(&l->v[k].result);
	}
	batch_fini(&l->next);
}

#define IN(state) (1u << (state))
#define BUSY (~IN(LANE_IDLE))

/* The lane with the oldest batch among those in one of these states, or NULL. */
static struct lane *find_lane(struct lanes *l, unsigned states)
{
	struct lane *oldest = NULL;

	for (struct lane *lane = l->v; lane < l->v + l->opts.parallel; lane++)
		if ((IN(lane->state) & states) != 0 && (oldest == NULL || lane->turn < oldest->turn))
			oldest = lane;
	return oldest;
}

/* --- requests and answers */

static int send_lane(struct lanes *l, struct lane *lane)
{
	data_begin_bare(l->d);
	l->work->request(l->arg, lane);
	json_write_object_end(&l->d->w);
	lane->state = LANE_SENT;
	return pool_submit(l->pool, (unsigned)(lane - l->v), l->work->op, buf_view(&l->d->body)) == 0
	               ? 0
	               : DDB_EXIT_UNAVAILABLE;
}

/* Retire the batches that are done, up to the first of `states` that is not. */
static int retire_lanes(struct lanes *l, unsigned states)
{
	struct lane *lane;
	int code = 0;

	while (code == 0 && (lane = find_lane(l, states)) != NULL && lane->state == LANE_DONE) {
		lane->state = LANE_IDLE;
		code = l->work->retire(l->arg, lane);
	}
	return code;
}

static int take_answer(struct lanes *l, struct lane *lane)
{
	enum batch_result r = BATCH_NONSENSE;
	uint64_t now = clock_ms();
	bool moved = false;
	int code = l->work->answer(l->arg, lane, &r, &moved);

	lane->state = LANE_FAILED;
	if (code != 0)
		return code;
	if (r == BATCH_NONSENSE) {
		log_err("%s: malformed response from the server", l->work->op);
		return DDB_EXIT_UNAVAILABLE;
	}
	if (moved)
		l->moved_ms = now;
	if (r == BATCH_PAUSE && now > MAX(l->moved_ms, lane->begun_ms) + l->opts.patience_ms) {
		log_err("timed out: nothing %s for %g s", l->work->done, (double)l->opts.patience_ms / 1000);
		return DDB_EXIT_UNAVAILABLE;
	}
	lane->state = r != BATCH_DONE ? LANE_WAITING : l->work->retire != NULL ? LANE_DONE : LANE_IDLE;
	lane->ready_ms = now + (r == BATCH_PAUSE ? wait_jitter(batch_pause_ms(&lane->batch)) : 0);
	return retire_lanes(l, BUSY);
}

/* Send what is due, then wait for one answer or until more is due. */
static int step_lanes(struct lanes *l)
{
	uint64_t now = clock_ms(), wake = now + TICK_MS;
	int i, code = l->work->tick(l->arg);

	for (struct lane *lane = l->v; code == 0 && lane < l->v + l->opts.parallel; lane++) {
		if (lane->state == LANE_WAITING && lane->ready_ms <= now)
			code = send_lane(l, lane);
		else if (lane->state == LANE_WAITING)
			wake = MIN(wake, lane->ready_ms);
	}
	if (code != 0)
		return code;
	i = pool_wait(l->pool, wake - now, &l->d->answer);
	if (i >= 0)
		return take_answer(l, &l->v[i]);
	return i == -2 ? DDB_EXIT_UNAVAILABLE : 0;
}

/* --- batches */

bool lanes_is_full(const struct lanes *l)
{
	return l->next.n == BATCH_LINES_MAX || (l->opts.rate > 0 && l->next.n >= l->opts.rate);
}

int lanes_dispatch(struct lanes *l)
{
	struct batch spent;
	struct lane *lane;
	uint64_t now;

	if (l->next.n == 0)
		return 0;
	while ((lane = find_lane(l, IN(LANE_IDLE))) == NULL) {
		int code = step_lanes(l);

		if (code != 0)
			return code;
	}
	spent = lane->batch;
	lane->batch = l->next;
	l->next = spent;
	batch_clear(&l->next);
	buf_clear(&lane->result);
	now = clock_ms();
	lane->state = LANE_WAITING;
	lane->turn = l->dispatched;
	lane->ready_ms = l->opts.rate == 0 ? 0 : l->start_ms + l->dispatched * 1000 / l->opts.rate;
	lane->begun_ms = MAX(lane->ready_ms, now);
	l->dispatched += lane->batch.n;
	return lane->ready_ms <= now ? send_lane(l, lane) : 0;
}

int lanes_await_key(struct lanes *l, uint64_t key_hash)
{
	int code = batch_has(&l->next, key_hash) ? lanes_dispatch(l) : 0;

	for (const struct lane *lane = l->v; lane < l->v + l->opts.parallel; lane++)
		while (code == 0 && lane->state != LANE_IDLE && batch_has(&lane->batch, key_hash))
			code = step_lanes(l);
	return code;
}

int lanes_drain(struct lanes *l)
{
	int code = lanes_dispatch(l);

	while (code == 0 && find_lane(l, BUSY) != NULL)
		code = step_lanes(l);
	return code;
}

/* --- stopping early */

void lanes_settle(struct lanes *l)
{
	uint64_t end = clock_ms() + SETTLE_MS_MAX, now;

	for (int i = 0; i != -2 && find_lane(l, IN(LANE_SENT)) != NULL && (now = clock_ms()) < end;) {
		i = pool_wait(l->pool, end - now, &l->d->answer);
		if (i >= 0 && l->d->answer.status == 200)
			take_answer(l, &l->v[i]);
		else if (i >= 0) /* each lane would repeat the error */
			l->v[i].state = LANE_FAILED;
	}
	while (retire_lanes(l, IN(LANE_DONE)) != 0) /* a failure must not hide what the others have done */
		continue;
}

static uint64_t first_open_of(const struct batch *b, uint64_t line)
{
	return b->at < b->n ? MIN(b->lines[b->at].number, line) : line;
}

uint64_t lanes_first_open(const struct lanes *l, uint64_t line)
{
	for (const struct lane *lane = l->v; lane < l->v + l->opts.parallel; lane++)
		if (lane->state != LANE_IDLE)
			line = first_open_of(&lane->batch, line);
	return first_open_of(&l->next, line);
}
