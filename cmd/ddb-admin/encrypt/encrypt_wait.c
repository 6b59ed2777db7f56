#include "encrypt/encrypt_wait.h"

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "base/wait.h"
#include "cli/meter_line.h"
#include "cli/report.h"
#include "encrypt/census/encrypt_verdict.h"
#include "encrypt/encrypt_home.h"

#define PACE WAIT_PACE(50, 500)
#define KEY_MS (HOST_KEYS_COMMAND_MS_MAX + 5000) /* for a node to load a key */
#define AWAY_MS 15000                            /* for one to come back */
#define STALL_MS 60000                           /* without progress, before that is said */

/* The first host of this home that fails the test, or NULL. */
static const struct encrypt_census_host *find_behind(struct encrypt_census *c, const struct home_regions *regions,
                                                     bool (*is_done)(const struct encrypt_census_host *h))
{
	encrypt_census_fini(c);
	for (size_t i = 0; i < regions->n; i++)
		encrypt_census_ask_here(c, &regions->v[i]);
	for (size_t i = 0; i < c->hosts_n; i++)
		if (!is_done(&c->hosts[i]))
			return &c->hosts[i];
	return NULL;
}

/* --- the key */

static bool has_taken_key(const struct encrypt_census_host *h)
{
	return !h->plain && h->writing.n == 1 && h->writing.v[0].key == h->key;
}

static int say_not_taken(const struct encrypt_census_host *h)
{
	if (h->plain || h->writing.n > 0)
		log_err("the nodes have not loaded the key " KEYRING_ID
		        ", and %s/log/node-*.log says why.  Archiving may be stopped until the nodes can read the key "
		        "file, or run the key command in their own environment.  Fix the cause, and run `ddb encrypt "
		        "on` again",
		        h->key, h->home);
	else
		log_err("%s; see `ddb status`, and then run `ddb encrypt on` again",
		        h->unknown != NULL ? h->unknown : "no node responds");
	return DDB_EXIT_INCOMPLETE;
}

int encrypt_wait_for_key(const struct home_regions *regions)
{
	struct wait w = wait_begin(KEY_MS, PACE);
	const struct encrypt_census_host *h;
	struct encrypt_census c = { 0 };
	int code;

	while ((h = find_behind(&c, regions, has_taken_key)) != NULL && wait_more(&w))
		log_progress("waiting for the nodes to load the key");
	log_progress("%s", "");
	code = h != NULL ? say_not_taken(h) : 0;
	encrypt_census_fini(&c);
	return code;
}

/* --- the rewrite */

struct progress {
	uint64_t left, least;       /* bytes */
	uint64_t moved_ms, seen_ms; /* when `least` has last fallen; when all nodes have last answered */
	bool warned;
	struct meter_line line;
};

static void show_progress(struct progress *p, const struct encrypt_census *c)
{
	struct buf left = { 0 };
	uint64_t done = 0;

	p->left = 0;
	for (const struct encrypt_census_host *h = c->hosts; h < c->hosts + c->hosts_n; h++)
		for (enum encrypt_census_kind k = 0; k < ENCRYPT_CENSUS_LEFTOVERS; k++) {
			p->left += encrypt_census_left(h, k);
			done += key_tally_bytes(&h->bytes[k], h->key);
		}
	if (p->left < p->least) {
		p->least = p->left;
		p->moved_ms = clock_ms();
	}
	report_amount(&left, p->left);
	if (!p->warned && clock_ms() - p->moved_ms > STALL_MS) {
		log_warn("no progress for a minute, with %.*s left; a large file takes a long time, and a full disk "
		         "pauses the rewrite; see `ddb status`",
		         BYTES_ARG(left));
		p->warned = true;
	}
	meter_line_show(&p->line, done, done + p->left, "rewriting (^C only ends the wait): ");
	buf_fini(&left);
}

static int say_left(const struct encrypt_census_host *h, const struct progress *p)
{
	struct buf left = { 0 };

	report_amount(&left, p->left);
	if (h->unknown != NULL)
		log_err("%s, so files may still be unencrypted or use an old host key; see `ddb status`, and then run "
		        "`ddb encrypt on` again",
		        h->unknown);
	else
		log_err("%.*s are still unencrypted or use an old host key; the nodes keep rewriting them; run `ddb "
		        "encrypt on` to wait again",
		        BYTES_ARG(left));
	buf_fini(&left);
	return DDB_EXIT_INCOMPLETE;
}

static int check_leftovers(const struct encrypt_census *c)
{
	int code = 0;

	for (const struct encrypt_census_host *h = c->hosts; h < c->hosts + c->hosts_n; h++) {
		struct buf why = { 0 };

		if (encrypt_census_left(h, ENCRYPT_CENSUS_LEFTOVERS) == 0)
			continue;
		encrypt_verdict_put_leftovers(h, &why);
		log_err("all files in use are rewritten, but %.*s", BYTES_ARG(why));
		buf_fini(&why);
		code = DDB_EXIT_INCOMPLETE;
	}
	return code;
}

int encrypt_wait_for_rewrite(const struct home_regions *regions, uint64_t limit_ms)
{
	struct progress p = { .least = UINT64_MAX, .seen_ms = clock_ms(), .line = meter_line_begin(NULL, 0) };
	struct wait w = wait_begin(limit_ms, PACE);
	const struct encrypt_census_host *h;
	struct encrypt_census c = { 0 };
	int code = 0;

	while (code == 0 && (h = find_behind(&c, regions, encrypt_census_is_rewritten)) != NULL) {
		show_progress(&p, &c);
		if (!h->away && !h->plain)
			p.seen_ms = clock_ms();
		if (encrypt_census_left(h, ENCRYPT_CENSUS_SECRETS) > 0) /* a process has written one meanwhile */
			code = encrypt_home_rewrite_secrets(h->home);
		if (code == 0 && (clock_ms() - p.seen_ms > AWAY_MS || !wait_more(&w)))
			code = say_left(h, &p);
	}
	meter_line_end(&p.line);
	if (code == 0)
		code = check_leftovers(&c);
	encrypt_census_fini(&c);
	return code;
}

bool encrypt_wait_is_over(const struct home_regions *regions)
{
	struct encrypt_census c = { 0 };
	bool over = find_behind(&c, regions, encrypt_census_shows_one_key) == NULL;

	encrypt_census_fini(&c);
	return over;
}
