#include "op/scaling/op_kms.h"

#include <stdlib.h>

#include "api/api_answer.h"
#include "base/mem.h"
#include "data/attr.h"
#include "op/table/op_table_settings.h"

const struct api_shape op_kms_describe_shape[] = {
	{ "KeyId", API_SHAPE_STRING, 1, 2048, NULL, true },
	{ .name = NULL },
};

static void write_key(struct api_req *q, const char *arn)
{
	struct json_write *w = api_begin(q);

	json_put_object(w, "KeyMetadata");
	json_put_str(w, "AWSAccountId", q->r->account);
	json_put_str(w, "KeyId", TABLE_DEFAULT_KEY);
	json_put_str(w, "Arn", arn);
	json_put_str(w, "Description",
	             "The name that DescribeTable shows for the default key. It encrypts nothing; `ddb encrypt` does");
	json_put_bool(w, "Enabled", true);
	json_put_str(w, "KeyState", "Enabled");
	json_put_str(w, "KeyManager", "AWS");
	json_write_object_end(w);
	api_end(q);
}

void op_kms_describe(struct api_req *q)
{
	struct bytes key = attr_string(item_build_view(&q->item), "KeyId");
	char *arn = mem_fmt("arn:aws:kms:%s:%s:" TABLE_DEFAULT_KEY, q->region, q->r->account);

	if (bytes_is(key, TABLE_DEFAULT_KEY) || bytes_is(key, arn)) {
		write_key(q, arn);
	} else {
		api_begin_error(q, "NotFoundException",
		                BYTES_LIT("ddb has no keys of KMS, and describes only " TABLE_DEFAULT_KEY));
		api_end_error(q);
	}
	free(arn);
}
