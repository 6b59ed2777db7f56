#include "run/live.h"

#include <stdlib.h>

#include "base/exit.h"
#include "base/log.h"
#include "base/mem.h"
#include "cluster/locate.h"

bool live_is_up(struct archive *a)
{
	enum log_level most = log_wants(LOG_LEVEL_INFO)   ? LOG_LEVEL_INFO
	                      : log_wants(LOG_LEVEL_WARN) ? LOG_LEVEL_WARN
	                                                  : LOG_LEVEL_ERR;
	bool up;

	log_limit(LOG_LEVEL_ERR); /* that it is down is no mistake */
	up = locate_admin_is_reached(a->link, &a->cluster);
	log_limit(most);
	return up;
}

int live_archived(struct archive *a, int (*each)(void *arg, const char *name, uint64_t id), void *arg)
{
	struct buf answer = { 0 };
	struct msg_admin_done m = { 0 };
	enum result r = locate_admin(a->link, &a->cluster, "archived", BYTES_NONE, BYTES_NONE, &answer, &m);
	int code = 0;

	if (r != RESULT_OK) {
		log_err("the cluster does not say which tables have point-in-time recovery: %s", result_info(r)->name);
		code = DDB_EXIT_UNAVAILABLE;
	}
	for (struct cur c = cur_of(m.body); code == 0 && !c.bad && !cur_done(&c);) {
		bool restoring = cur_u8(&c) != 0;
		uint64_t id = cur_u64(&c);
		struct bytes is = cur_lenbytes(&c);
		char *name = mem_copy(is.p, is.n);

		if (!restoring && is.n > 0)
			code = each(arg, name, id);
		free(name);
	}
	buf_fini(&answer);
	return code;
}

enum live_there live_table(struct archive *a, const char *name, uint64_t id)
{
	enum live_there there = LIVE_UNKNOWN;
	struct buf answer = { 0 };
	struct msg_admin_done m;
	struct table t;
	enum result r;

	if (!live_is_up(a))
		return LIVE_UNKNOWN;
	r = locate_admin(a->link, &a->cluster, "describe", bytes_str(name), BYTES_NONE, &answer, &m);
	if (r == RESULT_NO_TABLE) {
		there = LIVE_GONE;
	} else if (r == RESULT_OK && table_init(&t, m.body)) {
		there = t.id == id || id == 0 ? LIVE_THERE : LIVE_GONE;
		table_fini(&t);
	}
	buf_fini(&answer);
	return there;
}
