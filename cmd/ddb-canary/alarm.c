#include "alarm.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/mem.h"
#include "base/spawn.h"
#include "json/json.h"

const char *const alarm_states[] = { "ok", "unavailable", "wrong" };

struct notification {
	char *command;
	struct buf text;
};

static void *run_command(void *arg)
{
	struct notification *t = arg;
	const struct spawn_opts o = { .args = SPAWN_SHELL(t->command), .input = buf_view(&t->text) };
	int status;

	if (spawn_run(&o, WAIT_FOREVER, NULL, &status) != 0 || status != 0)
		log_err("the --alarm command failed: %s", t->command);
	buf_fini(&t->text);
	free(t->command);
	free(t);
	return NULL;
}

static void put_subject(struct buf *out, const char *zone, enum tally_state state, struct tally_sum m)
{
	static const char *const said[] = {
		[TALLY_FINE] = "requests are answered again",
		[TALLY_UNAVAILABLE] = "requests fail; `ddb status` says what is down",
		[TALLY_ERRONEOUS] = "answers are WRONG; see `ddb-scrub findings`",
	};

	buf_fmt(out, "ddb %s: %s (%llu of %llu failed, %llu were wrong in 5 minutes)\n", zone, said[state],
	        (unsigned long long)m.failed, (unsigned long long)m.sent, (unsigned long long)m.wrong);
}

static void put_details(struct buf *out, const char *zone, enum tally_state state, struct tally_sum m, struct bytes why)
{
	struct json_write w = { .b = out };

	json_write_object(&w);
	json_put_str(&w, "zone", zone);
	json_put_str(&w, "state", alarm_states[state]);
	json_put_u64(&w, "sent", m.sent);
	json_put_u64(&w, "failed", m.failed);
	json_put_u64(&w, "wrong", m.wrong);
	json_put_string(&w, "last", why);
	json_write_object_end(&w);
	buf_str(out, "\n");
}

void alarm_update(struct alarm *a, enum tally_state state, struct tally_sum minutes, struct bytes why)
{
	struct notification *t;
	pthread_t id;

	if (state == a->reported)
		return;
	a->reported = state;
	t = mem_new(sizeof *t);
	put_subject(&t->text, a->zone, state, minutes);
	if (state == TALLY_FINE)
		log_info("%.*s", (int)t->text.n - 1, (const char *)t->text.p);
	else
		log_err("%.*s: %.*s", (int)t->text.n - 1, (const char *)t->text.p, BYTES_ARG(why));
	put_details(&t->text, a->zone, state, minutes, why);
	t->command = mem_str_or_null(a->command);
	if (t->command != NULL && pthread_create(&id, NULL, run_command, t) == 0) {
		pthread_detach(id);
		return;
	}
	buf_fini(&t->text);
	free(t->command);
	free(t);
}
