#include "api/api_scalars.h"

static bool check_key_parts(const struct key_schema *s, size_t n, const char *what, struct bytes prog,
                            enum expr_kind kind, struct buf *err)
{
	for (size_t i = 0; i < n; i++)
		if (expr_within(prog, kind, s->part[i].name)) {
			buf_fmt(err,
			        "Key attributes must be scalars; list random access '[]' and map lookup '.' are not "
			        "allowed: %s: ",
			        what);
			buf_bytes(err, s->part[i].name);
			return false;
		}
	return true;
}

bool api_scalars(const struct route_table *t, struct bytes prog, enum expr_kind kind, struct buf *err)
{
	bool ok;

	if (prog.n == 0 || !expr_within(prog, kind, BYTES_NONE))
		return true;
	ok = check_key_parts(&t->table.key, t->table.key.n, "Key", prog, kind, err);
	for (size_t i = 0; ok && i < t->indexes.n; i++)
		ok = check_key_parts(&t->indexes.v[i].key, t->indexes.v[i].own, "IndexKey", prog, kind, err);
	return ok;
}
