#include "canary.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "acked.h"
#include "base/clock.h"
#include "base/condvar.h"
#include "base/exit.h"
#include "base/log.h"
#include "cluster/canaries.h"
#include "cluster/home.h"

#define BEAT_US 1000000u
#define DEADLINE_MS 900 /* a later answer counts as a failure, so the next probe is on time */
#define LATE_US 500000u /* a probe that starts so late was delayed by this machine */
#define CLIENT_USES 60  /* then a new connection is made */
#define KEPT_DAYS 400

/* --- is it us? ---------------------------------------------------------------------------------------------------- */

/* Can a connection be made on this machine at all? */
static bool loopback_works(void)
{
	struct sockaddr_in a = { .sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t n = sizeof a;
	int s = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), c = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	bool ok = s >= 0 && c >= 0 && bind(s, (struct sockaddr *)&a, n) == 0 && listen(s, 1) == 0 &&
	          getsockname(s, (struct sockaddr *)&a, &n) == 0 && connect(c, (struct sockaddr *)&a, n) == 0;

	if (s >= 0)
		close(s);
	if (c >= 0)
		close(c);
	return ok;
}

/* --- a thread ----------------------------------------------------------------------------------------------------- */

static int open_client(struct canary_thread *t, uint64_t sequence, struct client **out)
{
	const struct canary_options *c = &t->canary->o;
	struct client_opts o = {
		.home = c->home,
		.region = c->region,
		.profile = c->profile,
		.timeout_ms = DEADLINE_MS,
	};
	char *found = c->nendpoints > 0 ? NULL : home_endpoint(c->home);
	int code;

	if (found != NULL) {
		free(t->found);
		t->found = found;
	}
	o.endpoint = c->nendpoints > 0 ? c->endpoint[sequence % c->nendpoints] : t->found;
	if (o.endpoint == NULL)
		return home_say_away(c->home);
	code = client_open(&o, out);
	if (code == 0)
		client_once(*out);
	return code;
}

bool canary_wait(struct canary *c, uint64_t due)
{
	uint64_t now;
	bool stop;

	pthread_mutex_lock(&c->lock);
	while (!c->stop && (now = clock_us()) < due)
		condvar_wait_us(&c->changed, &c->lock, due - now);
	stop = c->stop;
	pthread_mutex_unlock(&c->lock);
	return !stop;
}

static void record_result(struct canary *c, enum tally_op op, enum tally_verdict v, uint64_t us, struct bytes why)
{
	pthread_mutex_lock(&c->lock);
	tally_add(&c->tally, clock_wall_us() / 1000000, op, v, us);
	if (v != TALLY_OK) {
		buf_clear(&c->why);
		buf_fmt(&c->why, "%s: %.*s", tally_names[op], BYTES_ARG(why));
	}
	pthread_mutex_unlock(&c->lock);
	if (v != TALLY_OK)
		log_debug("%s: %.*s", tally_names[op], BYTES_ARG(why));
}

static void probe_once(struct canary *c, enum tally_op op, struct client *client, uint64_t sequence)
{
	uint64_t begun = clock_us(), took;
	struct buf why = { 0 };
	enum tally_verdict v = probe_send(&c->probe, client, op, sequence, &why);

	took = clock_us() - begun;
	if (v == TALLY_FAILED && (took > DEADLINE_MS * 1000u + LATE_US || !loopback_works()))
		log_debug("%s: not counted: this machine was suspended, or its network does not work", tally_names[op]);
	else
		record_result(c, op, v, took, buf_view(&why));
	buf_fini(&why);
	/* After the result is recorded, so that this sync does not count as the cluster's latency. */
	if (v == TALLY_OK && c->acked >= 0 && (op == TALLY_PUT || op == TALLY_TRANSACT)) {
		unsigned key = op == TALLY_PUT ? (unsigned)(sequence % PROBE_KEYS) : ACKED_PAIR;
		uint64_t n = probe_acked(&c->probe, key);

		if (n > 0)
			acked_write(c->acked, key, n);
	}
}

static void *probe_loop(void *arg)
{
	struct canary_thread *t = arg;
	struct canary *c = t->canary;
	struct client *client = NULL;
	uint64_t due = c->begun + t->op * (uint64_t)BEAT_US / TALLY_OPS;

	for (uint64_t sequence = 0; canary_wait(c, due); sequence++) {
		uint64_t now = clock_us();

		if (client == NULL || c->o.nendpoints > 1 || sequence % CLIENT_USES == 0) {
			client_close(client);
			client = NULL;
			if (open_client(t, sequence, &client) != 0)
				client = NULL;
		}
		if (client != NULL && now < due + LATE_US)
			probe_once(c, t->op, client, sequence);
		for (now = clock_us(); due <= now;)
			due += BEAT_US;
	}
	client_close(client);
	free(t->found);
	return NULL;
}

/* --- all of them -------------------------------------------------------------------------------------------------- */

/* If the cluster is down, the canary must start all the same and report that.  It needs only an endpoint. */
static int make_table(struct canary *c)
{
	struct canary_thread t = { .canary = c };
	struct client *client = NULL;
	int code = open_client(&t, 0, &client);

	if (code == 0 && probe_table(&c->probe, client) != 0)
		log_warn("cannot create the table %s yet; the probes will try again", c->o.table);
	client_close(client);
	free(t.found);
	return code;
}

int canary_start(struct canary *c, const struct canary_options *o)
{
	int code;

	*c = (struct canary){ .o = *o,
		              .acked = -1,
		              .tally = { .zone = o->zone, .allowed = 1 - o->objective / 100 },
		              .alarm = { .command = o->alarm, .zone = o->zone } };
	c->tally.begin = clock_wall_us() / 1000000 / AVAILABILITY_SECONDS * AVAILABILITY_SECONDS;
	pthread_mutex_init(&c->lock, NULL);
	condvar_init(&c->changed);
	probe_init(&c->probe, o->table, o->zone);
	code = make_table(c);
	if (code == 0 && o->ledger) {
		c->acked = acked_open(o->home, o->table, o->zone);
		code = c->acked >= 0 ? 0 : DDB_EXIT_IO;
	}
	c->begun = clock_us();
	for (enum tally_op op = 0; code == 0 && op < TALLY_OPS; op++) {
		struct canary_thread *t = &c->thread[op];

		*t = (struct canary_thread){ .canary = c, .op = op };
		t->started = pthread_create(&t->id, NULL, probe_loop, t) == 0;
		if (!t->started) {
			log_err("cannot start a thread: %m");
			code = DDB_EXIT_IO;
		}
	}
	return code;
}

static bool roll_tally(struct canary *c, uint64_t now)
{
	struct buf lines = { 0 };
	uint64_t begin;
	bool rolled;

	pthread_mutex_lock(&c->lock);
	begin = c->tally.begin;
	rolled = tally_roll(&c->tally, now, &lines);
	pthread_mutex_unlock(&c->lock);
	if (lines.n > 0)
		availability_note(c->o.home, begin, buf_view(&lines));
	if (rolled && now != UINT64_MAX)
		availability_forget(c->o.home, now, KEPT_DAYS);
	buf_fini(&lines);
	return rolled;
}

/* `ddb deploy` reads these totals to see whether a new version causes failures. */
static void publish_totals(const struct canary *c, uint64_t now, const uint64_t n[TALLY_VERDICTS], struct bytes why)
{
	struct canaries_one one = { .at = now, .failed = n[TALLY_FAILED], .wrong = n[TALLY_WRONG] };

	for (int v = 0; v < TALLY_VERDICTS; v++)
		one.sent += n[v];
	snprintf(one.zone, sizeof one.zone, "%s", c->o.zone);
	snprintf(one.why, sizeof one.why, "%.*s", (int)why.n, why.n > 0 ? (const char *)why.p : "");
	one.why[strcspn(one.why, "\n")] = '\0';
	canaries_note(c->o.home, &one);
}

bool canary_tick(struct canary *c)
{
	uint64_t now = clock_wall_us() / 1000000;
	bool rolled = roll_tally(c, now);
	struct buf why = { 0 };
	uint64_t total[TALLY_VERDICTS] = { 0 };
	struct tally_sum minutes;
	enum tally_state state;

	pthread_mutex_lock(&c->lock);
	for (int op = 0; op < TALLY_OPS; op++)
		for (int v = 0; v < TALLY_VERDICTS; v++)
			total[v] += c->tally.total[op][v];
	state = tally_state(&c->tally, now);
	minutes = tally_last(&c->tally, now, AVAILABILITY_SECONDS);
	buf_bytes(&why, buf_view(&c->why));
	pthread_mutex_unlock(&c->lock);
	alarm_update(&c->alarm, state, minutes, buf_view(&why));
	publish_totals(c, now, total, buf_view(&why));
	buf_fini(&why);
	return rolled;
}

void canary_stop(struct canary *c)
{
	pthread_mutex_lock(&c->lock);
	c->stop = true;
	pthread_cond_broadcast(&c->changed);
	pthread_mutex_unlock(&c->lock);
	for (enum tally_op op = 0; op < TALLY_OPS; op++)
		if (c->thread[op].started)
			pthread_join(c->thread[op].id, NULL);
	roll_tally(c, UINT64_MAX);
	if (c->o.home != NULL) /* it was started */
		canaries_leave(c->o.home, c->o.zone);
}

void canary_fini(struct canary *c)
{
	if (c->acked >= 0)
		close(c->acked);
	probe_fini(&c->probe);
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	buf_fini(&c->why);
}
