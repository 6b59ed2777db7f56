/* fuzz: any bytes as a peer's call, as each text of a question or notice in one, and as each text of a peer's answer. */
#include "cmd/ddb-router/auth/gate_peer.h"

#include "t/unit/ddb-router/auth/sts/sts_fixture.h"

static void serve(struct router *r, struct bytes call)
{
	struct msg_region_answer m;
	struct buf out = { 0 };

	assert(gate_peer_serve(r, call, &out) ? msg_get_region_answer(buf_view(&out), &m, MSG_VERSION) : out.n == 0);
	buf_fini(&out);
}

static void try_item(struct router *r, struct bytes item)
{
	struct msg_region_request request = { .name = BYTES_LIT("tab"), .type = MSG_global_edit };
	struct buf edit = { 0 }, list = { 0 }, call = { 0 };
	struct gate_replica there;

	msg_put_global_edit(&edit, &(struct msg_global_edit){ .action = MSG_GLOBAL_DESCRIBE, .body = item }, MSG_VERSION);
	request.body = buf_view(&edit);
	MSG_LIST_PUT(&list, region_request, &request, MSG_VERSION);
	msg_put_region_call(&call, &(struct msg_region_call){ BYTES_LIT("peer"), bytes_str(r->region), buf_view(&list) }, MSG_VERSION);
	serve(r, buf_view(&call));
	if (item_check(item) && gate_peer_read(r, item, &there))
		principals_release(there.principal);
	buf_fini(&edit);
	buf_fini(&list);
	buf_fini(&call);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	static const char *const names[] = { "User", "Role", "Operation", "Record", "Account" };
	struct router r = { .region = "us-east-1", .account = "000000000000", .principals = principals_new("000000000000") };
	const struct bytes text = { data, n };

	serve(&r, text);
	try_item(&r, text);
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		struct item_build b;

		item_build_init(&b);
		item_build_item(&b);
		item_build_name(&b, bytes_str(names[i])), item_build_b(&b, text);
		if (item_build_close(&b) && item_build_ok(&b))
			try_item(&r, item_build_view(&b));
		item_build_fini(&b);
	}
	principals_free(r.principals);
	return 0;
}
