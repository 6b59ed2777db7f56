/* fuzz: the backup of a manifest, with any bytes behind a sound transaction. */
#include "cmd/ddb-node/disk/sqlite/sql_backup.h"

#include <assert.h>

#include "disk/run/crc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	struct bytes text = BYTES_LIT("CREATE TABLE t (n);\0");
	struct buf file = { 0 };
	sqlite3 *db;

	sqlite3_close(sql_backup_replay((struct bytes){ data, n }));
	buf_str(&file, "ddbsqlb1");
	buf_u32(&file, crc_add(0, text));
	buf_lenbytes(&file, text);
	buf_put(&file, data, n);
	db = sql_backup_replay(buf_view(&file));
	assert(n > 5 || (db != NULL) == (n == 0)); /* a longer input may be a transaction */
	sqlite3_close(db);
	buf_fini(&file);
	return 0;
}
