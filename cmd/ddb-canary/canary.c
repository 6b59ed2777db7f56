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
#include "beacon.h"
#include "calls/rpc.h"
#include "home/canaries.h"
#include "home/here.h"
#include "home/home.h"

#define BEAT_US 1000000u
#define DEADLINE_MS 900 /* a later answer counts as a failure, so the next probe is on time */
#define LATE_US 500000u /* a probe that starts so late was delayed by this machine */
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

static bool reaches_other_router(const char *home)
{
	struct cluster cluster = { 0 };
	bool reached = false;

	log_mute(true);
	if (cluster_load(home, &cluster) == 0 && cluster.router.n > 1) {
		struct rpc *l = rpc_open(home, &cluster);

		for (size_t i = 0; i < cluster.router.n && !reached; i++)
			reached = !here_has_addr(home, cluster.router.v[i]) && rpc_reaches(l, cluster.router.v[i]);
		rpc_close(l);
	}
	log_mute(false);
	cluster_fini(&cluster);
	return reached;
}

/* While the home's router is stopped or not ready, clients use other hosts, whose canaries speak for them. */
static bool clients_go_elsewhere(const struct canary *c)
{
	return c->regions == 1 && c->o.regions->v[0].urls.n == 0 && reaches_other_router(c->o.home);
}

/* --- a thread ----------------------------------------------------------------------------------------------------- */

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

static void record_acked(struct canary *c, unsigned region, enum tally_op op, uint64_t sequence)
{
	unsigned key = op == TALLY_PUT ? (unsigned)(sequence % PROBE_KEYS) : ACKED_PAIR;
	uint64_t n = probe_acked(&c->probe[region], key);

	if (c->acked[region] >= 0 && (op == TALLY_PUT || op == TALLY_TRANSACT) && n > 0)
		acked_write(c->acked[region], key, n);
}

/* Appends to why what each region has said. */
static enum tally_verdict ask_region(struct canary_thread *t, struct client *client, unsigned region, uint64_t sequence,
                                     struct buf *why, bool *connected)
{
	struct canary *c = t->canary;

	if (c->regions > 1)
		buf_fmt(why, "%s%s: ", why->n > 0 ? "; " : "", c->o.regions->v[region].name);
	if (client != NULL)
		return probe_send(&c->probe[region], client, (enum tally_op)t->number, sequence, why, connected);
	buf_str(why, "there is no router to ask");
	return TALLY_FAILED;
}

static void probe_once(struct canary_thread *t, uint64_t sequence)
{
	struct canary *c = t->canary;
	enum tally_op op = (enum tally_op)t->number;
	uint64_t begun = clock_us(), timeout_ms, took = 0;
	struct failover_request q;
	struct buf why = { 0 };
	unsigned region = 0;
	bool was_ready = home_has(c->o.home, "port"), connected = false;

	pthread_mutex_lock(&c->lock);
	q = failover_begin(&c->failover, begun / 1000, begun / 1000 + DEADLINE_MS);
	pthread_mutex_unlock(&c->lock);
	while (failover_next(&q, (begun + took) / 1000, &region, &timeout_ms)) {
		struct client *client;
		enum tally_verdict v;
		uint64_t sent;

		/* The time to read the key and to load libcurl is the canary's own, and so is a failure of that. */
		if (regions_client(&t->clients, region, timeout_ms, &client) != 0 && c->regions == 1)
			return;
		sent = clock_us();
		v = ask_region(t, client, region, sequence, &why, &connected);
		took += clock_us() - sent;
		pthread_mutex_lock(&c->lock);
		failover_result(&c->failover, &q, v);
		pthread_mutex_unlock(&c->lock);
	}
	if (q.verdict == TALLY_FAILED && (took > DEADLINE_MS * 1000u + LATE_US || !loopback_works()))
		log_debug("%s: not counted: this machine was suspended, or its network does not work", tally_names[op]);
	else if (q.verdict == TALLY_FAILED && !(was_ready && connected) && clients_go_elsewhere(c))
		log_debug("%s: not counted: this host takes no clients, but another does", tally_names[op]);
	else
		record_result(c, op, q.verdict, took, buf_view(&why));
	buf_fini(&why);
	/* After the result is recorded, so that this sync does not count as the cluster's latency. */
	if (q.verdict == TALLY_OK)
		record_acked(c, region, op, sequence);
}

/* The first beat after this moment. */
static uint64_t next_beat(uint64_t due)
{
	for (uint64_t now = clock_us(); due <= now;)
		due += BEAT_US;
	return due;
}

static void *probe_loop(void *arg)
{
	struct canary_thread *t = arg;
	uint64_t due = t->canary->begun + t->number * (uint64_t)BEAT_US / TALLY_OPS;

	for (uint64_t sequence = 0; canary_wait(t->canary, due); sequence++, due = next_beat(due))
		if (clock_us() < due + LATE_US)
			probe_once(t, sequence);
	return NULL;
}

static void measure_lag(struct canary_thread *t, unsigned from)
{
	struct canary *c = t->canary;
	uint64_t written, now, age, own_age;

	if (!beacon_read(&t->clients, &c->probe[from], t->number, DEADLINE_MS / 2, &written))
		return;
	now = clock_wall_us();
	age = now > written ? now - written : 0;
	own_age = clock_us() - c->begun;
	pthread_mutex_lock(&c->lock);
	c->lag_us[from][t->number] = age < own_age ? age : own_age;
	pthread_mutex_unlock(&c->lock);
}

/* All regions are written on the beat, and read half a beat later. */
static void *beacon_loop(void *arg)
{
	struct canary_thread *t = arg;
	struct canary *c = t->canary;

	for (uint64_t due = c->begun; canary_wait(c, due); due = next_beat(due)) {
		bool good = beacon_write(&t->clients, &c->probe[t->number], t->number, DEADLINE_MS / 2);

		pthread_mutex_lock(&c->lock);
		failover_checked(&c->failover, t->number, good);
		pthread_mutex_unlock(&c->lock);
		for (unsigned from = 0; good && from < c->regions && canary_wait(c, due + BEAT_US / 2); from++)
			if (from != t->number)
				measure_lag(t, from);
	}
	return NULL;
}

/* --- all of them -------------------------------------------------------------------------------------------------- */

/* If the cluster is down, the canary must start all the same and report that.  It needs only endpoints and keys. */
static int prepare_region(struct canary *c, unsigned region)
{
	struct regions_clients clients = { .regions = c->o.regions };
	struct probe *p = &c->probe[region];
	struct client *client;
	int code = regions_client(&clients, region, DEADLINE_MS, &client);

	if (code == 0 && c->regions == 1 && probe_table(p, client) != 0)
		log_warn("cannot create the table %s yet; the probes will try again", c->o.table);
	regions_clients_fini(&clients);
	if (code != 0 || !c->o.ledger)
		return code;
	c->acked[region] = acked_open(c->o.home, c->o.table, p->zone);
	return c->acked[region] >= 0 ? 0 : DDB_EXIT_IO;
}

static int start_threads(struct canary *c, void *(*loop)(void *), unsigned n)
{
	for (unsigned i = 0; i < n; i++, c->threads++) {
		struct canary_thread *t = &c->thread[c->threads];

		*t = (struct canary_thread){ .canary = c, .number = i, .clients = { .regions = c->o.regions } };
		errno = pthread_create(&t->id, NULL, loop, t);
		if (errno != 0) {
			log_err("cannot start a thread: %m");
			return DDB_EXIT_IO;
		}
	}
	return 0;
}

int canary_start(struct canary *c, const struct canary_options *o)
{
	int code = 0;

	*c = (struct canary){ .o = *o,
		              .regions = o->regions->n,
		              .tally = { .zone = o->zone, .allowed = 1 - o->objective / 100 },
		              .failover = { .n = o->regions->n },
		              .alarm = { .command = o->alarm, .zone = o->zone } };
	c->tally.begin = clock_wall_us() / 1000000 / AVAILABILITY_SECONDS * AVAILABILITY_SECONDS;
	pthread_mutex_init(&c->lock, NULL);
	condvar_init(&c->changed);
	for (unsigned r = 0; r < c->regions; r++) {
		probe_init(&c->probe[r], o->table, o->zone, c->regions > 1 ? o->regions->v[r].name : NULL);
		c->acked[r] = -1;
		if (code == 0)
			code = prepare_region(c, r);
	}
	c->begun = clock_us();
	if (code == 0)
		code = start_threads(c, probe_loop, TALLY_OPS);
	if (code == 0 && c->regions > 1)
		code = start_threads(c, beacon_loop, c->regions);
	return code;
}

static void log_health(struct canary *c, const struct failover *f)
{
	for (unsigned r = 0; r < c->regions && c->regions > 1; r++) {
		bool unhealthy = !failover_is_healthy(f, r);

		if (unhealthy && !c->said_unhealthy[r])
			log_warn("region %s is unhealthy; requests go to the other regions first",
			         c->o.regions->v[r].name);
		if (!unhealthy && c->said_unhealthy[r])
			log_info("region %s is healthy again", c->o.regions->v[r].name);
		c->said_unhealthy[r] = unhealthy;
	}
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
	struct failover failover;
	enum tally_state state;

	pthread_mutex_lock(&c->lock);
	for (int op = 0; op < TALLY_OPS; op++)
		for (int v = 0; v < TALLY_VERDICTS; v++)
			total[v] += c->tally.total[op][v];
	state = tally_state(&c->tally, now);
	minutes = tally_last(&c->tally, now, AVAILABILITY_SECONDS);
	buf_bytes(&why, buf_view(&c->why));
	failover = c->failover;
	pthread_mutex_unlock(&c->lock);
	log_health(c, &failover);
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
	for (struct canary_thread *t = c->thread; t < c->thread + c->threads; t++) {
		pthread_join(t->id, NULL);
		regions_clients_fini(&t->clients);
	}
	roll_tally(c, UINT64_MAX);
	if (c->o.home != NULL) /* it was started */
		canaries_leave(c->o.home, c->o.zone);
}

void canary_fini(struct canary *c)
{
	for (unsigned r = 0; r < c->regions; r++) {
		if (c->acked[r] >= 0)
			close(c->acked[r]);
		probe_fini(&c->probe[r]);
	}
	pthread_cond_destroy(&c->changed);
	pthread_mutex_destroy(&c->lock);
	buf_fini(&c->why);
}
