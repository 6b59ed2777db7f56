#include "crypto/key_metrics.h"

#define HOST_KEY "ddb_encryption_key"
#define HOST_BYTES "ddb_encrypted_bytes"

void key_metrics_begin_gauge(struct buf *out, const char *name, const char *help)
{
	buf_fmt(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

void key_metrics_put(struct buf *out, const char *name, uint64_t key, const char *kind, uint64_t value)
{
	struct keyring_name id = keyring_name(key);

	buf_fmt(out, "%s{key=\"%s\"", name, id.text);
	if (kind != NULL)
		buf_fmt(out, ",kind=\"%s\"", kind);
	buf_fmt(out, "} %" PRIu64 "\n", value);
}

void key_metrics_begin_host(struct buf *out, uint64_t key)
{
	key_metrics_begin_gauge(out, HOST_KEY, "1 for the host key that encrypts new files");
	key_metrics_put(out, HOST_KEY, key, NULL, 1);
	key_metrics_begin_gauge(out, HOST_BYTES, "size of files, by their host key");
}

void key_metrics_put_host_bytes(struct buf *out, const char *kind, const struct key_tally *bytes)
{
	for (size_t i = 0; i < bytes->n; i++)
		key_metrics_put(out, HOST_BYTES, bytes->v[i].key, kind, bytes->v[i].bytes > 0 ? bytes->v[i].bytes : 1);
}
