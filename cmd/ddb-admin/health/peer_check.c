#include "health/peer_check.h"

#include <stdlib.h>

#include "base/mem.h"
#include "proto/msg.h"
#include "proto/result.h"

#define ANY_TABLE "ddb-region-check" /* whether it exists does not matter */

static void on_answer(void *arg, struct bytes answer)
{
	struct peer_check *c = arg;
	struct msg_region_answer m;

	c->asked = true;
	if (!msg_get_region_answer(answer, &m, MSG_VERSION)) {
		c->why = mem_str("the relay of this host has not answered in time");
	} else if (m.result != RESULT_OK) {
		c->why = mem_copy(m.text.p, m.text.n);
		c->stranger = m.result == RESULT_NOT_PEER;
	}
}

void peer_check_start(struct rpc *l, const char *region, struct peer_check *out)
{
	struct msg_region_request request = { .name = BYTES_LIT(ANY_TABLE), .type = MSG_global_edit };
	struct buf edit = { 0 }, list = { 0 }, pass = { 0 };

	msg_put_global_edit(&edit, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE }, MSG_VERSION);
	request.body = buf_view(&edit);
	MSG_LIST_PUT(&list, region_request, &request, MSG_VERSION);
	msg_put_region_pass(&pass, &(struct msg_region_pass){ bytes_str(region), buf_view(&list) }, MSG_VERSION);
	rpc_send(l, CLUSTER_RELAY, MSG_region_pass, buf_view(&pass), on_answer, out);
	buf_fini(&edit);
	buf_fini(&list);
	buf_fini(&pass);
}

void peer_check_run(struct rpc *l, const char *region, struct peer_check *out)
{
	peer_check_fini(out);
	peer_check_start(l, region, out);
	rpc_wait(l, 0);
}

void peer_check_fini(struct peer_check *c)
{
	free(c->why);
	*c = (struct peer_check){ 0 };
}
