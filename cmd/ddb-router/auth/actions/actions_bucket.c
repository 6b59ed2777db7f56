/* ddb-policy(5), BUCKETS, has the rules. */
#include "auth/actions/actions.h"

#include "auth/caller/principals.h"
#include "auth/gate_values.h"
#include "iam/iam_bucket.h"

/* bucket: empty for any */
static bool needs_allow(const struct api_req *q, struct bytes bucket)
{
	return iam_bucket_is_confined(&q->caller->policies) || principals_name_bucket(q->r->principals, bucket);
}

static void need_objects(struct api_req *q, enum iam_action action, struct bytes bucket, struct bytes prefix,
                         const char *folder)
{
	struct buf path = { 0 };

	buf_bytes(&path, bucket);
	buf_u8(&path, '/');
	buf_bytes(&path, prefix);
	buf_str(&path, folder);
	path.n = iam_bucket_stem(buf_view(&path));
	if (path.n == 0)
		bucket = BYTES_NONE;
	buf_u8(&path, '*');
	gate_need(q, &(struct gate_need){
			     .action = action, .bucket = buf_view(&path), .only_deny = !needs_allow(q, bucket) });
	buf_fini(&path);
}

static void list_values(struct gate_values *v, enum iam_key key, void *arg)
{
	(void)arg;
	if (key == IAM_KEY_BUCKET_PREFIX)
		gate_values_add(v, v->q->m[API_S3_KEY_PREFIX].s);
}

void actions_bucket_read(struct api_req *q)
{
	struct bytes bucket = q->m[API_S3_BUCKET].s;

	need_objects(q, IAM_GET_OBJECT, bucket, q->m[API_S3_KEY_PREFIX].s, "");
	gate_need(q, &(struct gate_need){
			     .action = IAM_LIST_BUCKET, .bucket = bucket, .only_deny = true, .values = list_values });
}

void actions_bucket_write(struct api_req *q, struct bytes bucket, struct bytes prefix)
{
	while (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
		prefix.n--;
	need_objects(q, IAM_PUT_OBJECT, bucket, prefix, prefix.n > 0 ? "/AWSDynamoDB/" : "AWSDynamoDB/");
}
