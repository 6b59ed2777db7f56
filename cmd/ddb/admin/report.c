#include "admin/report.h"

#include "base/clock.h"
#include "base/exit.h"
#include "base/log.h"
#include "json/json.h"
#include "proto/msg.h"

#define DEPTH_MAX 64
#define PATIENCE_MS 10000
#define AGAIN_MS 100

/* Another one knows only what its cluster file says. */
static bool is_active(struct bytes report)
{
	struct json_read r;
	bool active = false;

	json_read_init(&r, report, DEPTH_MAX);
	if (json_read_next(&r) == JSON_OBJECT)
		while (!active && json_read_next(&r) == JSON_KEY) {
			bool is = bytes_is(r.str, "active");

			json_read_next(&r);
			active = is && r.token == JSON_TRUE;
			json_read_skip(&r);
		}
	json_read_fini(&r);
	return active;
}

static bool ask(struct rpc *l, const char *addr, struct buf *out)
{
	struct buf question = { 0 }, answer = { 0 };
	struct msg_admin_done m;
	bool good;

	msg_put_admin(&question, &(struct msg_admin){ .verb = BYTES_LIT("status") }, MSG_VERSION);
	good = rpc_ask(l, addr, MSG_admin, buf_view(&question), &answer) &&
	       msg_get_admin_done(buf_view(&answer), &m, MSG_VERSION) && is_active(m.body);
	if (good)
		buf_bytes(out, m.body);
	buf_fini(&question);
	buf_fini(&answer);
	return good;
}

int report_ask(struct rpc *l, const struct cluster *c, struct buf *out)
{
	uint64_t end = clock_ms() + PATIENCE_MS;

	do {
		for (size_t i = 0; i < c->autoadmin.n; i++)
			if (ask(l, c->autoadmin.v[i], out))
				return 0;
		rpc_rest(l, AGAIN_MS);
	} while (clock_ms() < end);
	log_err("no autoadmin is active: ask again when `ddb status` shows that the cluster works");
	return DDB_EXIT_UNAVAILABLE;
}
