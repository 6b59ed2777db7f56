#include "run/control_plane.h"

#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "data/attr.h"
#include "settings/copy/settings_level.h"

bool control_plane_is_up(struct archive *a)
{
	bool up;

	log_mute(true); /* a stopped cluster is not an error here */
	up = rpc_admin_is_reached(a->link, &a->cluster);
	log_mute(false);
	return up;
}

bool control_plane_allows_encryption(struct archive *a)
{
	return control_plane_is_up(a) && settings_level_reach(a->link, &a->cluster, RPC_ADMIN_PATIENCE_MS) == RESULT_OK;
}

int control_plane_each(struct archive *a, enum control_plane_tables which,
                       int (*each)(void *arg, const char *name, uint64_t id), void *arg)
{
	bool is_all = which == CONTROL_PLANE_ALL || (which != CONTROL_PLANE_PITR && a->archives_all);
	const char *word = !is_all ? "" : which == CONTROL_PLANE_FOLLOW ? ADMIN_FOLLOWS_ALL : ADMIN_ALL;
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	enum result r = rpc_admin_ask(a->link, &a->cluster, admin_archived(BYTES_NONE, bytes_str(word)), &answer, &m);
	int code = 0;

	if (r != RESULT_OK)
		code = archive_error(a, DDB_EXIT_UNAVAILABLE,
		                     "cannot get the list of tables with point-in-time recovery: %s",
		                     result_info(r)->name);
	for (struct msg_listed_table t = { .next = m.body }; code == 0 && admin_archived_answer(t.next, &t);) {
		char *name = mem_copy(t.name.p, t.name.n);

		if (!t.restoring)
			code = each(arg, name, t.id);
		free(name);
	}
	buf_fini(&answer);
	return code;
}

enum control_plane_presence control_plane_find(struct archive *a, const char *name, uint64_t *id)
{
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r = control_plane_is_up(a)
	                        ? rpc_admin_ask(a->link, &a->cluster, admin_describe(bytes_str(name)), &answer, &m)
	                        : RESULT_UNAVAILABLE;
	bool is_there = r == RESULT_OK && item_check(m.body);

	if (is_there)
		*id = attr_number(m.body, "Id");
	buf_fini(&answer);
	return is_there ? CONTROL_PLANE_PRESENT : r == RESULT_NO_TABLE ? CONTROL_PLANE_GONE : CONTROL_PLANE_UNKNOWN;
}

enum control_plane_presence control_plane_table(struct archive *a, const char *name, uint64_t id)
{
	uint64_t found = id;
	enum control_plane_presence there = control_plane_find(a, name, &found);

	return id != 0 && found != id ? CONTROL_PLANE_GONE : there;
}

struct id_search {
	uint64_t id;
	char *name; /* NULL until the table is found */
};

static int match_id(void *arg, const char *name, uint64_t id)
{
	struct id_search *s = arg;

	if (id == s->id && s->name == NULL)
		s->name = mem_str(name);
	return 0;
}

enum control_plane_presence control_plane_archived(struct archive *a, struct inventory *i)
{
	struct id_search s = { .id = i->table };

	if (i->head.n > 0)
		return control_plane_table(a, i->name, i->table);
	if (!control_plane_is_up(a) || control_plane_each(a, CONTROL_PLANE_ALL, match_id, &s) != 0)
		return CONTROL_PLANE_UNKNOWN;
	if (s.name == NULL)
		return CONTROL_PLANE_GONE;
	free(i->name);
	i->name = s.name;
	return CONTROL_PLANE_PRESENT;
}
