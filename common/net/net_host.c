/*
 * The hosts that this process dials.  Once a second their connections are sampled, which feeds each host's net_path.
 * Now and then a survey checks that large packets pass.  It has connections of its own, because a packet that does not
 * pass blocks all that comes behind it.
 */
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/mem.h"
#include "net/net_core.h"
#include "net/net_tcp.h"

#define SAMPLE_MS 1000
#define SURVEY_S 10 /* between two surveys of a sound link, and the longest that one takes */

/* --- the list */

/* All Unix sockets have one host. */
static struct bytes host_in(const char *addr)
{
	const char *port = strncmp(addr, "unix:", 5) != 0 ? strrchr(addr, ':') : NULL;

	return (struct bytes){ (const uint8_t *)addr, port != NULL ? (size_t)(port - addr) : 0 };
}

struct net_host *net_host_find(const struct net *n, const char *addr)
{
	struct bytes name = host_in(addr);
	struct net_host *h;

	LIST_FOREACH(h, &n->hosts, link)
		if (bytes_is(name, h->name))
			return h;
	return NULL;
}

void net_host_add(struct net *n, struct net_instance *to)
{
	struct net_host *h = net_host_find(n, to->addr.text);
	struct bytes name = host_in(to->addr.text);

	if (h == NULL) {
		h = mem_new(sizeof *h);
		h->name = mem_copy(name.p, name.n);
		LIST_INSERT_HEAD(&n->hosts, h, link);
	}
	to->host = h;
	h->instances_n++;
	LIST_INSERT_HEAD(&h->instances, to, host_link);
	if (to->addr.path == NULL)
		net_host_start(n);
}

static void end_survey(struct net_host *h)
{
	net_knock_free(h->survey.large);
	net_knock_free(h->survey.small);
	h->survey = (struct net_survey){ 0 };
}

void net_host_remove(struct net_instance *to)
{
	struct net_host *h = to->host;

	LIST_REMOVE(to, host_link);
	if (h->survey.at == to)
		end_survey(h);
	if (--h->instances_n > 0)
		return;
	LIST_REMOVE(h, link);
	free(h->name);
	free(h);
}

/* --- large packets */

static void on_large_answered(void *arg)
{
	struct net_host *h = arg;

	net_path_large(&h->path, NET_PATH_PASSED);
	end_survey(h);
}

/* The higher, the likelier it is to answer; 0: it will not. */
static int promise_of(const struct net_instance *to)
{
	if (net_way_working(to, NET_DIRECT) != NULL)
		return 3;
	return net_way_working(to, NET_DETOURED) != NULL ? 2 : to->hangs && to->host->path.unproven;
}

/* A tcp: address is on loopback, and its process would take a large knock for a malformed frame. */
static void begin_survey(struct net *n, struct net_host *h)
{
	struct net_instance *to, *best = LIST_FIRST(&h->instances);

	LIST_FOREACH(to, &h->instances, host_link)
		if (promise_of(to) > promise_of(best))
			best = to;
	if (best->addr.host == NULL)
		net_path_large(&h->path, NET_PATH_PASSED);
	else if (promise_of(best) > 0)
		h->survey = (struct net_survey){ .at = best,
			                         .large = net_knock_new(n, &best->addr, true, on_large_answered, h) };
}

/* A large knock is lost only if a small one, which began a second later, has overtaken it by a second. */
static void continue_survey(struct net *n, struct net_host *h)
{
	struct net_survey *s = &h->survey;

	if (net_knock_state(s->large) == NET_KNOCK_CONNECTING)
		net_path_large(&h->path, NET_PATH_CUT);
	if (net_knock_state(s->large) != NET_KNOCK_WAITING || s->seconds >= SURVEY_S) {
		end_survey(h);
	} else if (s->overtaken) {
		net_path_large(&h->path, NET_PATH_LOST);
		end_survey(h);
	} else if (s->small == NULL) {
		s->small = net_knock_new(n, &s->at->addr, false, NULL, NULL);
	} else {
		s->overtaken = s->small->state == NET_KNOCK_ANSWERED;
	}
}

static void survey(struct net *n, struct net_host *h)
{
	h->survey.seconds++;
	if (h->survey.at != NULL)
		continue_survey(n, h);
	if (h->survey.at == NULL && (h->path.unproven || (h->survey.seconds >= SURVEY_S && !h->is_own)))
		begin_survey(n, h);
}

/* --- round trips and lost packets */

/* A silence discards what was not counted yet. */
static void count_packets(struct net_conn *c, const struct net_tcp *now, struct net_tcp *sum)
{
	uint32_t more = now->lost - c->packets_lost;

	if (more > INT32_MAX) /* a packet that was given up has arrived after all */
		more = 0;
	if (c->packets_known) {
		sum->sent += now->sent - c->packets_sent;
		sum->lost += more;
	}
	c->packets_lost = c->packets_known ? c->packets_lost + more : now->lost;
	c->packets_sent = now->sent;
	c->packets_known = true;
}

/* 0 is not known. */
static uint32_t shorter(uint32_t a_us, uint32_t b_us)
{
	return a_us == 0 || (b_us != 0 && b_us < a_us) ? b_us : a_us;
}

static uint32_t nearest_us(const struct net *n, const struct net_host *except)
{
	const struct net_host *h;
	uint32_t us = 0;

	LIST_FOREACH(h, &n->hosts, link)
		if (h != except && !h->is_own)
			us = shorter(us, h->path.rtt_us);
	return us;
}

static void measure(const struct net *n, struct net_host *h)
{
	struct net_tcp sum = { 0 };
	struct net_instance *to;

	LIST_FOREACH(to, &h->instances, host_link) {
		struct net_conn *c = to->addr.path == NULL ? net_way_working(to, NET_DIRECT) : NULL;
		struct net_tcp now = c != NULL ? net_tcp_read(c->stream.fd) : (struct net_tcp){ 0 };

		if (now.rtt_us > 0 && h->path.rtt_us == 0)
			h->is_own = net_tcp_is_local(c->stream.fd);
		if (now.counts)
			count_packets(c, &now, &sum);
		sum.rtt_us = shorter(sum.rtt_us, now.rtt_us);
	}
	net_loss_second(&h->path.loss, sum.sent, sum.lost);
	if (sum.rtt_us > 0)
		net_path_sample(&h->path, sum.rtt_us, sum.rtt_us >= NET_PATH_SLOW_US ? nearest_us(n, h) : 0);
}

static void on_sample(uv_timer_t *t)
{
	struct net *n = t->data;
	uint64_t now = clock_ms();
	struct net_instance *to;
	struct net_host *h;

	LIST_FOREACH(h, &n->hosts, link) {
		measure(n, h);
		survey(n, h);
		LIST_FOREACH(to, &h->instances, host_link) {
			net_report_sample(to);
			if (net_path_wants_detour(&h->path, now))
				net_way_review(to->peer);
		}
	}
	net_inquiry_expire(n, now);
	net_carrier_expire(n, now);
}

void net_host_start(struct net *n)
{
	if (!uv_is_active((uv_handle_t *)&n->sample))
		uv_timer_start(&n->sample, on_sample, SAMPLE_MS, SAMPLE_MS);
}
