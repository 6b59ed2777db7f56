#include "disk/sqlite/sql_meta.h"

#include <assert.h>
#include <string.h>

#include "base/mem.h"
#include "disk/run/crc.h"
#include "disk/sqlite/sql.h"

#define LOCAL_BYTES 20 /* of a local index: u32 id, u64 rows, u64 bytes */

static void get_locals(struct bytes raw, struct store_meta *m)
{
	struct cur c = cur_of(raw);

	for (size_t i = 0; i < STORE_LOCALS_MAX && !cur_done(&c); i++) {
		m->local[i].index = cur_u32(&c);
		m->local[i].rows = cur_u64(&c);
		m->local[i].bytes = cur_u64(&c);
	}
}

static struct bytes put_locals(const struct store_meta *m, uint8_t *out)
{
	size_t n = 0;

	static_assert(STORE_LOCALS_MAX * LOCAL_BYTES <= SQL_META_LOCALS_BYTES, "room for all of them");
	for (size_t i = 0; i < STORE_LOCALS_MAX && m->local[i].index != 0; i++, n += LOCAL_BYTES) {
		store_u32(out + n, m->local[i].index);
		store_u64(out + n + 4, m->local[i].rows);
		store_u64(out + n + 12, m->local[i].bytes);
	}
	return (struct bytes){ out, n };
}

void sql_meta_bind(sqlite3_stmt *s, int first, const struct store_meta *m, uint8_t scratch[SQL_META_LOCALS_BYTES])
{
	assert(m->config_bytes <= sizeof m->config);
	sqlite3_bind_int64(s, first, (int64_t)m->applied);
	sqlite3_bind_int64(s, first + 1, (int64_t)m->clock);
	sqlite3_bind_int64(s, first + 2, (int64_t)m->deleted_clock);
	sql_bind(s, first + 3, (struct bytes){ m->hash.b, sizeof m->hash.b });
	sqlite3_bind_int64(s, first + 4, (int64_t)m->rows);
	sqlite3_bind_int64(s, first + 5, (int64_t)m->bytes);
	sqlite3_bind_int64(s, first + 6, (int64_t)m->config_slot);
	sql_bind(s, first + 7, (struct bytes){ m->config, m->config_bytes });
	sql_bind(s, first + 8, put_locals(m, scratch));
}

bool sql_meta_column(sqlite3_stmt *s, int first, bool with_hash, struct store_meta *out)
{
	struct bytes hash = sql_column(s, first + 3), config = sql_column(s, first + 7);

	*out = (struct store_meta){
		.applied = (uint64_t)sqlite3_column_int64(s, first),
		.clock = (uint64_t)sqlite3_column_int64(s, first + 1),
		.deleted_clock = (uint64_t)sqlite3_column_int64(s, first + 2),
		.rows = (uint64_t)sqlite3_column_int64(s, first + 4),
		.bytes = (uint64_t)sqlite3_column_int64(s, first + 5),
		.config_slot = (uint64_t)sqlite3_column_int64(s, first + 6),
	};
	if ((with_hash && hash.n != sizeof out->hash) || config.n > sizeof out->config)
		return false;
	if (with_hash)
		memcpy(&out->hash, hash.p, hash.n);
	if (config.n > 0)
		memcpy(out->config, config.p, config.n);
	out->config_bytes = (uint32_t)config.n;
	get_locals(sql_column(s, first + 8), out);
	return true;
}

uint32_t sql_meta_crc(uint32_t sum, const struct store_meta *m)
{
	const uint64_t number[] = { m->applied, m->clock,       m->deleted_clock, m->rows,
		                    m->bytes,   m->config_slot, m->config_bytes };
	uint8_t fixed[sizeof number + sizeof m->hash.b], scratch[SQL_META_LOCALS_BYTES];
	struct bytes locals = put_locals(m, scratch);

	for (size_t i = 0; i < ARRAY_LEN(number); i++)
		store_u64(fixed + 8 * i, number[i]);
	memcpy(fixed + sizeof number, m->hash.b, sizeof m->hash.b);
	sum = crc_add(sum, (struct bytes){ fixed, sizeof fixed });
	return crc_add(crc_add(sum, (struct bytes){ m->config, m->config_bytes }), locals);
}
