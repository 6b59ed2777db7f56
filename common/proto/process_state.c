#include "proto/process_state.h"

#include <string.h>

#define FILES(kind) { "ddb_encrypted_bytes", kind, "size of files, by their host key" }

const struct process_key_metric process_state_key_metrics[PROCESS_KEY_USES] = {
	[PROCESS_KEY_LOG] = FILES("log"),
	[PROCESS_KEY_STORE] = FILES("store"),
	[PROCESS_KEY_SECRETS] = FILES("secrets"),
	[PROCESS_KEY_LEFTOVERS] = FILES("leftovers"),
	[PROCESS_KEY_WRITES] = { "ddb_encryption_key", "", "1 for the host key that encrypts new files" },
	[PROCESS_KEY_ARCHIVE] = { "ddb_archive_key_bytes", "", "bytes of the archive under each key" },
	[PROCESS_KEY_ARCHIVE_MISSING] = { "ddb_archive_key_missing", "",
	                                  "a key that objects need, and the key file lacks" },
	[PROCESS_KEY_ARCHIVE_WRITES] = { "ddb_archive_key", "", "the key of new objects" },
};

void process_state_add_times(struct process_state *s, const char *op, const struct metrics_hist *us)
{
	for (size_t first = 0; first < METRICS_BUCKETS; first += 16) {
		struct msg_process_times m = { .op = bytes_str(op), .step = (uint8_t)(4 + first / 16) };

		for (size_t i = first; i < first + 16; i++)
			m.count += us->bucket[i];
		if (m.count > 0)
			MSG_LIST_PUT(&s->times, process_times, &m, MSG_VERSION);
	}
}

void process_state_add_key(struct process_state *s, enum process_key_use use, uint64_t key, uint64_t bytes)
{
	MSG_LIST_PUT(&s->keys, process_key, (&(struct msg_process_key){ (uint8_t)use, key, bytes }), MSG_VERSION);
}

/* An empty file needs its key, too. */
void process_state_add_files(struct process_state *s, enum process_key_use use, const struct key_tally *t)
{
	for (size_t i = 0; i < t->n; i++)
		process_state_add_key(s, use, t->v[i].key, t->v[i].bytes > 0 ? t->v[i].bytes : 1);
}

void process_state_print_keys(const struct process_state *s, struct buf *out)
{
	struct bytes rest = buf_view(&s->keys), part;
	struct msg_process_key k;
	const char *last = "";

	while (msg_list_next(&rest, &part) && msg_get_process_key(part, &k, MSG_VERSION)) {
		const struct process_key_metric *m = &process_state_key_metrics[k.use];

		if (strcmp(m->name, last) != 0)
			buf_fmt(out, "# HELP %s %s\n# TYPE %s gauge\n", m->name, m->help, m->name);
		buf_fmt(out, "%s{key=\"%s%s%s\"} %" PRIu64 "\n", m->name, keyring_name(k.key).text,
		        m->kind[0] != '\0' ? "\",kind=\"" : "", m->kind, k.bytes);
		last = m->name;
	}
}

void process_state_end(struct process_state *s, struct buf *out)
{
	s->m.times = buf_view(&s->times);
	s->m.links = buf_view(&s->links);
	s->m.settings = buf_view(&s->settings);
	s->m.keys = buf_view(&s->keys);
	s->m.recent_times = buf_view(&s->recent_times);
	s->m.consumers = buf_view(&s->consumers);
	s->m.host = buf_view(&s->host);
	msg_put_process_state(out, &s->m, MSG_VERSION);
	buf_fini(&s->times);
	buf_fini(&s->links);
	buf_fini(&s->settings);
	buf_fini(&s->keys);
	buf_fini(&s->recent_times);
	buf_fini(&s->consumers);
	buf_fini(&s->host);
}

bool process_state_get(unsigned type, struct bytes answer, struct msg_process_state *out)
{
	struct msg_metrics_text m;

	if (type == MSG_metrics_text && msg_get_metrics_text(answer, &m, MSG_VERSION) &&
	    msg_get_process_state(m.state, out, MSG_VERSION))
		return true;
	*out = (struct msg_process_state){ 0 };
	return false;
}
