/* reader_impl: what reader.c and reader_rows.c share. */
#ifndef DDB_DATA_CORE_READER_IMPL_H
#define DDB_DATA_CORE_READER_IMPL_H

#include "data/core/reader.h"

bool reader_can_separate(uint8_t c);
bool reader_is_json(struct bytes text); /* by its first byte */

/* Pass over the input up to the end of the header.  Clears in->rows if JSON comes first. */
int reader_rows_header(struct reader *in, const struct schema *schema, const char *table);
enum reader_result reader_rows_next(struct reader *in, struct item_build *b);
void reader_rows_remarks(const struct reader *in);

#endif
