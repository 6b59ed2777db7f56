#include "join/join_address.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/log.h"
#include "base/mem.h"
#include "calls/rpc_admin.h"
#include "home/home.h"
#include "home/host_cert.h"
#include "join/join_file.h"

bool join_address_load(const char *home, struct join_moves *m)
{
	char *path = mem_fmt("%s/" JOIN_ADDRESS_FILE, home);
	struct buf text;
	bool ok;

	*m = (struct join_moves){ 0 };
	buf_init(&text, JOIN_FILE_BYTES_MAX);
	if (file_read_text(path, &text) != 0) {
		ok = errno == ENOENT;
		if (!ok)
			log_err("%s: %m", path);
	} else {
		ok = join_moves_parse(buf_view(&text), m);
		if (!ok)
			log_err("%s is damaged; delete it, and repeat the last `ddb address`", path);
	}
	buf_fini(&text);
	free(path);
	return ok;
}

bool join_address_save(const char *home, const struct join_moves *m)
{
	char *path = mem_fmt("%s/" JOIN_ADDRESS_FILE, home);
	struct buf text = { 0 };
	bool ok;

	join_moves_print(m, &text);
	if (m->n > 0)
		ok = file_replace(path, buf_view(&text), FILE_DURABLE) == 0;
	else
		ok = home_write_line(home, JOIN_ADDRESS_FILE, NULL) == 0;
	buf_fini(&text);
	free(path);
	return ok;
}

bool join_address_apply(const char *home, struct bytes hosts, const uint8_t own[CLUSTER_KEY_BYTES], struct buf *out)
{
	struct join_moves m;
	bool ok = join_address_load(home, &m);
	size_t before = m.n;

	if (ok)
		join_moves_apply(&m, hosts, own, out);
	ok = ok && (m.n == before || join_address_save(home, &m));
	join_moves_fini(&m);
	return ok;
}

bool join_address_complete(const char *home)
{
	const struct cluster_host *self;
	uint8_t key[CLUSTER_KEY_BYTES];
	struct cluster c = { 0 };
	char *certified;
	bool ok;

	if (!home_has(home, JOIN_ADDRESS_FILE) || !home_exists(home) || !host_cert_hash(home, HOST_CERT_OWN, key))
		return true;
	ok = join_file_update(home, key, BYTES_NONE) && cluster_load(home, &c) == 0;
	self = cluster_host_with(&c, key);
	certified = host_cert_addr(home);
	if (self != NULL && (certified == NULL || strcmp(certified, self->addr) != 0))
		ok = host_cert_issue(home, c.id, self->addr);
	free(certified);
	cluster_fini(&c);
	return ok;
}

enum result join_address_tell(struct rpc *l, const struct cluster *c, const struct cluster_host *self, const char *addr,
                              bool check_only, uint64_t patience_ms, struct buf *why)
{
	const struct cluster_node *node = cluster_node(c, self->name);
	const struct msg_host host = { .name = bytes_str(self->name),
		                       .zone = bytes_str(node != NULL ? node->zone : ""),
		                       .addr = bytes_str(addr),
		                       .key = { self->key, sizeof self->key } };
	struct rpc_admin q = { .request = check_only ? admin_host_move_check(&host) : admin_host_move(&host),
		               .patience_ms = patience_ms };
	struct buf answer = { 0 };
	struct msg_admin_done m;
	enum result r;

	r = rpc_admin_call(l, c, &q, &answer, &m);
	buf_set(why, r != RESULT_OK ? m.text : BYTES_NONE);
	if (r == RESULT_OK && !check_only)
		join_file_update(rpc_home(l), self->key, m.body);
	buf_fini(&answer);
	return r;
}

bool join_address_is_untold(const char *home, const struct cluster *c, const struct cluster_host *self)
{
	const struct cluster_node *node = cluster_node(c, self->name);
	struct msg_host_list list;
	bool untold = false;
	struct bytes part;
	struct msg_host h;
	struct buf raw;

	if (node == NULL || !home_has(home, JOIN_ADDRESS_FILE))
		return false;
	join_file_read(home, &raw, &list);
	while (msg_list_next(&list.hosts, &part) && msg_get_host(part, &h, MSG_VERSION))
		untold |= bytes_is(h.name, self->name) && !bytes_is(h.addr, node->addr);
	buf_fini(&raw);
	return untold;
}
