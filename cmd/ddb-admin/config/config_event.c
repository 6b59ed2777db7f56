#include "config/config_event.h"

#include "access/access_client.h"
#include "calls/rpc_admin.h"

#define RECORD_MS 1000

void config_event_record(const char *home, const struct cluster *c, const struct config_home_changes *changes)
{
	const struct settings_list *set = &changes->set, *unset = &changes->unset;
	struct rpc_admin q = { .answer_ms = RECORD_MS, .only_if_running = true, .once = true };
	const char *separator = "settings of a host:";
	struct rpc *l = rpc_open(home, c);
	char by[ACCESS_BY_MAX + 1];
	struct buf text = { 0 };

	for (size_t i = 0; i < set->n; i++, separator = ";")
		buf_fmt(&text, "%s %s = %s", separator, set->v[i].name, set->v[i].value);
	for (size_t i = 0; i < unset->n; i++, separator = ";")
		buf_fmt(&text, "%s %s was unset", separator, unset->v[i].name);
	access_client_own_name(by);
	buf_fmt(&text, ", by %s", by);
	q.request = admin_change_event(buf_view(&text));
	rpc_admin_tell(l, c, &q);
	rpc_close(l);
	buf_fini(&text);
}
