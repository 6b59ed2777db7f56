#include "push/follow_snapshots.h"

#include <errno.h>
#include <signal.h>

#include "base/clock.h"
#include "base/log.h"

#define ROUTINE_MAX 2 /* the other places are kept for tables that are not restorable without their snapshots */

/* `ddb-archive push TABLE` takes the snapshots that are due. */
static void start(struct follow_snapshots_child *c, struct round_table *t, char *const *options)
{
	const char *args[ARCHIVE_ARGS_MAX + 4] = { program_invocation_name, "push" };
	size_t n = 2;

	while (*options != NULL)
		args[n++] = *options++;
	args[n++] = "--";
	args[n] = t->name;
	c->table = t->id;
	t->p.due = false;
	if (spawn_start(&c->process, &(struct spawn_opts){ .args = args, .program = SPAWN_SELF }) != 0)
		log_err("table %s: cannot start a process for its snapshot: %m", t->name);
}

/* NULL: there is no room, or the table has a child already. */
static struct follow_snapshots_child *place_for(struct follow_snapshots *s, const struct round_table *t)
{
	struct follow_snapshots_child *place = NULL;

	for (size_t i = 0; i < FOLLOW_SNAPSHOTS_MAX; i++) {
		if (s->child[i].process.pid != 0 && s->child[i].table == t->id)
			return NULL;
		if (s->child[i].process.pid == 0 && (t->p.confirmed == 0 || i < ROUTINE_MAX))
			place = &s->child[i];
	}
	return place;
}

/* A table that has had its turn goes last, so that one which is always due starves no other. */
bool follow_snapshots_start(struct follow_snapshots *s, struct round *r)
{
	struct round_table *t = round_find(r, s->last);
	bool running = false;

	for (size_t n = HASH_COUNT(r->tables); n > 0; n--) {
		struct follow_snapshots_child *c;

		t = t != NULL && t->hh.next != NULL ? t->hh.next : r->tables;
		if (t->p.chain != NULL && t->p.due && (c = place_for(s, t)) != NULL) {
			start(c, t, s->options);
			s->last = t->id;
		}
	}
	for (size_t i = 0; i < FOLLOW_SNAPSHOTS_MAX; i++)
		running |= s->child[i].process.pid != 0;
	return running;
}

bool follow_snapshots_reap(struct follow_snapshots *s, struct round *r)
{
	bool succeeded = false;

	for (struct follow_snapshots_child *c = s->child; c < s->child + FOLLOW_SNAPSHOTS_MAX; c++) {
		struct round_table *t;

		if (c->process.pid == 0 || !spawn_has_ended(&c->process))
			continue;
		succeeded |= c->process.status == 0;
		t = round_find(r, c->table);
		if (t != NULL)
			push_end(&t->p);
	}
	if (succeeded)
		s->succeeded_ms = clock_ms();
	return succeeded;
}

void follow_snapshots_stop(struct follow_snapshots *s)
{
	for (size_t i = 0; i < FOLLOW_SNAPSHOTS_MAX; i++)
		spawn_kill(&s->child[i].process, SIGTERM);
}
