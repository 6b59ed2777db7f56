#include "sync_owner.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/text.h"
#include "base/wait.h"
#include "json/json_member.h"
#include "sync_tags.h"

#define OWNER_TAG SCHEMA_SYNC_TAGS "owner" /* the three numbers of struct claim */
#define LEASE_MS 2000                      /* at least */
#define LEASE_MS_A_TABLE 200
#define LEASE_MS_MAX 30000
#define RENEWALS_MAX 3    /* in a row; then the server is slower than the lease, and the last answer has to do */
#define CHECKED_TABLES 10 /* at a time; DynamoDB allows so many requests for tags a second */
#define UNKNOWN_USE "the target's tags cannot show whether it is in use"
#define FENCED                                                                                                      \
	"the target has taken over from this source in a cut-over, so it may be in use, and a sync would undo its " \
	"changes; if that was only a rehearsal, remove its tag " SYNC_TAGS_TOOK_OVER
#define CLAIMED                                                                                                    \
	"another ddb sync has claimed the target, so it may be in use soon; continue with the state file of that " \
	"sync, or give --overwrite to take the target back"

struct claim {            /* zeroed: there is none */
	uint64_t state;   /* the number of the first claim of this state */
	uint64_t process; /* the wall time in ms, but greater than the number of the claim before */
	uint64_t lease_ms;
};

static struct claim claim_in(struct json_list tags)
{
	char *value = sync_tags_value(tags, OWNER_TAG);
	struct bytes rest = bytes_str(value);
	struct claim c;
	bool ok = bytes_u64(text_take_until(&rest, ' '), INT64_MAX, &c.state) &&
	          bytes_u64(text_take_until(&rest, ' '), INT64_MAX, &c.process) &&
	          bytes_u64(rest, LEASE_MS_MAX, &c.lease_ms);

	free(value);
	return ok ? c : (struct claim){ 0 };
}

/* Why this process must not write to the target with these tags, or NULL.  The previous claim is a stale answer. */
static const char *fence_in(const struct sync *s, const struct sync_table *t, struct json_list tags)
{
	struct claim c = claim_in(tags);

	if (sync_tags_took_over_ms(tags, &t->schema[SYNC_SOURCE]) > s->state.ended_ms)
		return FENCED;
	if (s->owner.claim != 0)
		return c.process > s->owner.previous && c.process != s->owner.claim ? CLAIMED : NULL;
	return s->state.owner != 0 && c.state > s->state.owner && !s->o.overwrite ? CLAIMED : NULL;
}

int sync_owner_check(struct sync *s, struct sync_table *t)
{
	struct buf tags = { 0 };
	int code = sync_tags_read(s, t, SYNC_TARGET, s->owner.claim == 0 ? UNKNOWN_USE : NULL, &tags);
	const char *why = fence_in(s, t, json_list_of(buf_view(&tags)));

	if (s->control[SYNC_TARGET].answer.status == 200)
		t->shows_owner = true;
	else if (code == 0 && t->shows_owner)
		code = data_fail(&s->control[SYNC_TARGET]);
	if (why != NULL) {
		log_err("%s: %s", t->name[SYNC_TARGET], why);
		code = DDB_EXIT_FENCED;
	}
	buf_fini(&tags);
	return code;
}

static int read_claim(struct sync *s, const struct sync_table *t, struct claim *c)
{
	struct buf tags = { 0 };
	int code = sync_tags_read(s, t, SYNC_TARGET, NULL, &tags);

	*c = claim_in(json_list_of(buf_view(&tags)));
	buf_fini(&tags);
	return code;
}

static uint64_t own_lease_ms(const struct sync *s)
{
	return MIN(MAX(LEASE_MS, s->state.tables_n * LEASE_MS_A_TABLE), LEASE_MS_MAX);
}

/* *latest: the greatest numbers of all targets, and the longest lease that a process may still hold. */
static int read_claims(struct sync *s, struct claim *latest)
{
	SYNC_FOREACH_TABLE(s, t) {
		struct claim c;
		int code = read_claim(s, t, &c);

		if (code != 0)
			return code;
		if (c.state > s->state.owner && s->state.cut_overs == 0)
			log_warn("%s: another sync, with a different state file, has been writing to this target; this "
			         "sync takes over, and the other one will stop if it is still running",
			         t->name[SYNC_TARGET]);
		latest->state = MAX(latest->state, c.state);
		latest->process = MAX(latest->process, c.process);
		if (c.process != s->state.released)
			latest->lease_ms = MAX(latest->lease_ms, c.lease_ms);
	}
	return 0;
}

int sync_owner_claim(struct sync *s)
{
	struct claim latest = { 0 };
	int code = read_claims(s, &latest);
	bool takes_over = latest.state > s->state.owner;
	uint64_t now = sync_wall_ms();
	char *value;

	s->owner.previous = latest.process;
	s->owner.claim = MAX(now, latest.process + 1);
	if (takes_over || s->state.owner == 0)
		s->state.owner = s->owner.claim;
	value = mem_fmt("%" PRIu64 " %" PRIu64 " %" PRIu64, s->state.owner, s->owner.claim, own_lease_ms(s));
	SYNC_FOREACH_TABLE(s, t) {
		if (code == 0)
			code = sync_tags_set(s, t, OWNER_TAG, value,
			                     "the target is not tagged with its owner, so make sure that no other sync "
			                     "writes to it");
		if (code == 0 && takes_over && s->control[SYNC_TARGET].answer.status != 200) {
			log_err("%s: cannot tag the target, so the other sync would keep running; allow TagResource, "
			        "or stop that sync and remove the tag " OWNER_TAG,
			        t->name[SYNC_TARGET]);
			code = DDB_EXIT_FENCED;
		}
	}
	s->state.released = 0;
	s->owner.alone_ms = clock_ms() + latest.lease_ms;
	free(value);
	return code;
}

/* If the request was refused from the start, sync_owner_check has warned.  A later refusal ends the lease. */
static bool check_in_worker(struct sync_worker *w, const struct sync *s, const struct sync_table *t)
{
	char *arn = schema_text(buf_view(&t->schema[SYNC_TARGET].text), "TableArn"), *next = NULL;
	const char *why = NULL;
	bool ok;

	do {
		sync_worker_begin(w);
		json_put_str(&w->w, "ResourceArn", arn);
		json_put_optional(&w->w, "NextToken", next);
		free(next);
		ok = sync_worker_call(w, SYNC_TARGET, t, "ListTagsOfResource");
		if (ok && w->answer.status != 200 && t->shows_owner)
			ok = sync_worker_refused(w, SYNC_TARGET, t);
		if (ok)
			why = fence_in(s, t, json_list_in(buf_view(&w->answer.body), "Tags"));
		next = ok && why == NULL ? json_member_text(buf_view(&w->answer.body), "NextToken") : NULL;
	} while (next != NULL);
	free(arn);
	return why != NULL ? sync_worker_fail(w, DDB_EXIT_FENCED, "%s: %s", t->name[SYNC_TARGET], why) : ok;
}

/* The lease counts from before the request, because the process may be stopped while it waits for the answer. */
bool sync_owner_hold_lease(struct sync_worker *w, struct sync *s, struct sync_table *t)
{
	bool ok = true;

	pthread_mutex_lock(&s->owner.mutex);
	for (int n = 0; ok && n < RENEWALS_MAX && clock_ms() >= t->lease_end_ms; n++) {
		uint64_t asked_ms = clock_ms();

		ok = check_in_worker(w, s, t);
		if (ok)
			t->lease_end_ms = asked_ms + own_lease_ms(s);
	}
	pthread_mutex_unlock(&s->owner.mutex);
	return ok;
}

static bool check_job(struct sync_worker *w, size_t i, void *arg)
{
	const struct sync *s = arg;

	return check_in_worker(w, s, &s->state.tables[(s->owner.next + i) % s->state.tables_n]);
}

int sync_owner_check_some(struct sync *s)
{
	size_t n = MIN(s->state.tables_n, CHECKED_TABLES);
	int code = sync_workers_run(s->workers, n, check_job, s);

	s->owner.next += n;
	return code;
}

/* A sync that has claimed a target since the last check has one lease, and then finds the tag. */
int sync_owner_mark_in_use(struct sync *s)
{
	uint64_t lease_ms = 0;

	SYNC_FOREACH_TABLE(s, t) {
		char *value = mem_fmt("%" PRIu64 " %s", s->state.ended_ms, t->id[SYNC_SOURCE]);
		int code = sync_tags_set(
			s, t, SYNC_TAGS_TOOK_OVER, value,
			"the target is not tagged as being in use, so do not resume from a copy of the state file");
		struct claim c;

		free(value);
		if (code != 0 || (code = read_claim(s, t, &c)) != 0)
			return code;
		if (c.process > s->state.released) {
			log_warn("%s: another sync has claimed the target just now; run --verify before the writers "
			         "start",
			         t->name[SYNC_TARGET]);
			lease_ms = MAX(lease_ms, c.lease_ms);
		}
	}
	wait_sleep_ms(lease_ms);
	return 0;
}
