#include "auth/caller/principals_feed.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/metrics.h"
#include "base/wait.h"
#include "calls/rpc_admin.h"
#include "calls/trouble.h"
#include "route/route_renew.h"

#define READ_MS 10000
#define SEARCH_MS_MIN 2 /* doubled at every fourth attempt */
#define SEARCH_MS_MAX 30
#define JUDGE_MS 250
#define AWAIT_MS 1000
#define AWAIT_SHARED_MS 30000 /* once it is ready, a router takes connections from others that have the set */

struct principals_feed {
	struct principals_feed_options o;
	struct principals *principals;
	struct route_renew *renew;
	uv_timer_t search;
	uint64_t searches; /* since the last answer */
	bool reading, loaded, closed;
	uint64_t heard_at; /* when the set was last up to date; before that, when the feed began */
	void (*awaited)(void);
	uint64_t await_until;
	char sealed_for[ACCESS_FINGERPRINT_BYTES + 1]; /* the fingerprint of the seal that the principals have */
	char seal_flaw[ACCESS_WHY_MAX];                /* why the cluster's seal is missing here; empty: it is not */
	char *trouble_text;                            /* as last logged; NULL: all is well */
	struct trouble trouble;
	struct metrics_count pages;
};

/* --- the state of the set ----------------------------------------------------------------------------------------- */

static enum principals_state state_now(const struct principals_feed *f)
{
	if (!f->loaded)
		return f->o.router->peers->level >= FORMAT_LEVEL_ACCESS ? PRINCIPALS_UNLOADED : PRINCIPALS_FRESH;
	if (principals_count(f->principals) > 0 && clock_ms() - f->heard_at > f->o.stale_ms)
		return PRINCIPALS_TOO_OLD;
	return PRINCIPALS_FRESH;
}

static void judge_state(struct principals_feed *f)
{
	enum principals_state was = principals_state(f->principals), is = state_now(f);
	void (*then)(void) = f->awaited;

	if (is == PRINCIPALS_TOO_OLD && was != is)
		log_warn("no autoadmin has responded for %llu s (--access-stale); only the access keys in the "
		         "credentials file work until one does",
		         (unsigned long long)(f->o.stale_ms / 1000));
	else if (was == PRINCIPALS_TOO_OLD && was != is)
		log_info("users, roles and keys are up to date again");
	principals_set_state(f->principals, is);
	if (then == NULL || (is == PRINCIPALS_UNLOADED && clock_ms() < f->await_until))
		return;
	if (is == PRINCIPALS_UNLOADED)
		log_warn("no autoadmin has responded yet, so only the access keys in the credentials file work");
	f->awaited = NULL;
	then();
}

static void follow_seal(struct principals_feed *f)
{
	struct bytes wanted = access_set_fingerprint(principals_set(f->principals));
	struct access_seal seal;

	if (bytes_is(wanted, f->sealed_for)) {
		f->seal_flaw[0] = '\0';
		return;
	}
	if (wanted.n > 0 && access_seal_read_for(f->o.daemon->home, wanted, &seal, f->seal_flaw) == 1) {
		principals_set_seal(f->principals, &seal);
		access_seal_wipe(&seal);
		snprintf(f->sealed_for, sizeof f->sealed_for, "%.*s", BYTES_ARG(wanted));
		f->seal_flaw[0] = '\0';
	} else if (f->sealed_for[0] != '\0') {
		principals_set_seal(f->principals, NULL);
		f->sealed_for[0] = '\0';
	}
}

/* To be freed; NULL: there is none. */
static char *describe_trouble(const struct principals_feed *f)
{
	char why[ACCESS_WHY_MAX], *source, *text;
	size_t broken = principals_broken(f->principals, why);

	if (broken == 0 && f->seal_flaw[0] == '\0')
		return NULL;
	source = trouble_source(f->o.daemon->home);
	if (f->seal_flaw[0] != '\0')
		text = mem_fmt("the router of %s refuses the keys of users, and sessions: %s", source, f->seal_flaw);
	else
		text = mem_fmt("the router of %s cannot use %zu of the users, roles and keys, and refuses their "
		               "requests: %s",
		               source, broken, why);
	free(source);
	return text;
}

static void report_trouble(struct principals_feed *f)
{
	char *text = describe_trouble(f);

	if (text != NULL && (f->trouble_text == NULL || strcmp(text, f->trouble_text) != 0))
		log_err("%s", text);
	else if (text == NULL && f->trouble_text != NULL)
		log_info("all users, roles and keys can be used again");
	free(f->trouble_text);
	f->trouble_text = text;
	if (f->o.reports)
		trouble_tell(&f->trouble, f->o.router->autoadmin, text);
}

/* --- reading ------------------------------------------------------------------------------------------------------ */

static void send_read(struct principals_feed *f);

/* The set also ages while a read waits. */
static void on_search(uv_timer_t *t)
{
	struct principals_feed *f = t->data;

	uv_timer_start(t, on_search, JUDGE_MS, 0);
	send_read(f);
	judge_state(f);
}

static void search_in(struct principals_feed *f, uint64_t ms)
{
	uv_timer_start(&f->search, on_search, ms, 0);
}

static void note_up_to_date(struct principals_feed *f)
{
	f->loaded = true;
	f->heard_at = clock_ms();
	judge_state(f);
}

static void take_page(struct principals_feed *f, const struct msg_admin_done *m)
{
	if (!access_set_take(principals_set(f->principals), m->body, m->more)) {
		log_err("autoadmin's list of users, roles and keys is malformed");
		search_in(f, ACCESS_WAIT_MS);
		return;
	}
	metrics_add(&f->pages, 1);
	if (!m->more) {
		follow_seal(f);
		report_trouble(f);
		note_up_to_date(f);
	}
	f->searches = 0;
	search_in(f, ACCESS_WAIT_MS + JUDGE_MS);
	send_read(f);
}

static void on_answer(void *arg, enum result result, const struct msg_admin_done *m)
{
	struct principals_feed *f = arg;

	f->reading = false;
	if (f->closed)
		return;
	if (result == RESULT_OK) {
		take_page(f, m);
	} else if (result == RESULT_UNKNOWN_VERB && principals_count(f->principals) == 0) {
		note_up_to_date(f); /* an earlier version, so there are no records */
		search_in(f, ACCESS_WAIT_MS);
	} else if (m != NULL) {
		net_elsewhere(f->o.router->autoadmin);
		search_in(f, JUDGE_MS);
	} else {
		search_in(f, wait_backoff(SEARCH_MS_MIN, SEARCH_MS_MAX, f->searches++ / 4));
	}
}

static void send_read(struct principals_feed *f)
{
	struct msg_access_read read = access_set_cursor(principals_set(f->principals));

	if (f->reading || f->closed)
		return;
	f->reading = true;
	read.wait = true;
	rpc_admin_send(&(struct rpc_admin_async){ .peer = f->o.router->autoadmin,
	                                          .request = admin_access_read(&read),
	                                          .deadline_ms = clock_ms() + READ_MS },
	               on_answer, f);
}

static void on_table_version(void *renew, struct bytes name, uint64_t version)
{
	if (name.n > 0)
		route_renew_table(renew, name, version);
	else
		route_renew_all(renew);
}

/* --- the life of a feed ------------------------------------------------------------------------------------------- */

struct principals_feed *principals_feed_open(const struct principals_feed_options *o)
{
	struct principals_feed *f = mem_new(sizeof *f);

	f->o = *o;
	f->principals = o->router->principals;
	f->renew = route_renew_new(o->router);
	principals_on_table(f->principals, on_table_version, f->renew);
	f->trouble = (struct trouble){ .kind = "keys", .home = o->daemon->home };
	f->heard_at = clock_ms();
	uv_timer_init(&o->daemon->loop, &f->search);
	f->search.data = f;
	on_search(&f->search);
	return f;
}

void principals_feed_close(struct principals_feed *f)
{
	if (f == NULL)
		return;
	f->closed = true;
	route_renew_stop(f->renew);
	uv_close((uv_handle_t *)&f->search, NULL);
}

void principals_feed_free(struct principals_feed *f)
{
	if (f == NULL)
		return;
	route_renew_free(f->renew);
	free(f->trouble_text);
	free(f);
}

void principals_feed_await(struct principals_feed *f, void (*then)(void))
{
	f->awaited = then;
	f->await_until = clock_ms() + (f->o.router->board != NULL ? AWAIT_SHARED_MS : AWAIT_MS);
	if (!f->loaded) {
		f->searches = 0;
		search_in(f, 0);
	}
	judge_state(f);
}

void principals_feed_tick(struct principals_feed *f)
{
	follow_seal(f);
}

void principals_feed_metrics(const struct principals_feed *f, struct buf *out, struct process_state *state)
{
	char why[ACCESS_WHY_MAX];
	const struct principals *p = f->principals;
	struct metrics_gauge records = { (int64_t)principals_count(p) },
			     broken = { (int64_t)principals_broken(p, why) },
			     age = { (int64_t)((clock_ms() - f->heard_at) / 1000) },
			     usable = { principals_state(p) == PRINCIPALS_FRESH };
	const struct metrics_row rows[] = {
		METRICS_GAUGE("ddb_router_access_records", NULL, "users, roles, keys and settings held", &records),
		METRICS_GAUGE("ddb_router_access_broken", NULL, "of those, how many cannot be parsed or unsealed",
		              &broken),
		METRICS_GAUGE("ddb_router_access_age_seconds", NULL, "time since autoadmin last confirmed them", &age),
		METRICS_GAUGE("ddb_router_access_usable", NULL, "0: they are not loaded, or too old", &usable),
		METRICS_COUNT("ddb_router_access_pages_total", NULL, "answers of autoadmin about them", &f->pages),
	};

	metrics_print(rows, ARRAY_LEN(rows), out);
	state->m.access_records = (uint64_t)records.v;
	state->m.access_age_s = (uint64_t)age.v;
}
