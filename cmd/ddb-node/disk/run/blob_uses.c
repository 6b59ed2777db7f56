#include "disk/run/blob_uses.h"

#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

void blob_uses_fini(struct blob_uses *u)
{
	free(u->v);
	*u = (struct blob_uses){ 0 };
}

/* The index of the first file that is not below `file`. */
static size_t search(const struct blob_uses *u, uint64_t file)
{
	size_t i;

	ARRAY_BISECT(i, u->n, u->v[i].file < file);
	return i;
}

void blob_uses_add(struct blob_uses *u, uint64_t file, uint64_t bytes)
{
	size_t at = search(u, file);

	if (at == u->n || u->v[at].file != file) {
		u->v = mem_resize(u->v, (u->n + 1) * sizeof *u->v);
		memmove(u->v + at + 1, u->v + at, (u->n++ - at) * sizeof *u->v);
		u->v[at] = (struct blob_use){ .file = file };
	}
	u->v[at].bytes += bytes;
	u->bytes += bytes;
}

uint64_t blob_uses_of(const struct blob_uses *u, uint64_t file)
{
	size_t at = search(u, file);

	return at < u->n && u->v[at].file == file ? u->v[at].bytes : 0;
}

void blob_uses_put(struct buf *out, const struct blob_uses *u)
{
	for (size_t i = 0; i < u->n; i++) {
		buf_varint(out, u->v[i].file);
		buf_varint(out, u->v[i].bytes);
	}
}

bool blob_uses_get(struct bytes raw, struct blob_uses *out)
{
	struct cur c = cur_of(raw);
	uint64_t last = 0;

	while (!cur_done(&c)) {
		uint64_t file = cur_varint(&c), bytes = cur_varint(&c);

		if (c.bad || file <= last || bytes == 0)
			return false;
		blob_uses_add(out, file, bytes);
		last = file;
	}
	return true;
}
