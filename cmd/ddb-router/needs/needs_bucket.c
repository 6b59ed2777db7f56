/* ddb-policy(5), BUCKETS, has the rules. */
#include "needs/needs.h"

#include <string.h>

#include "access/principals.h"
#include "gate/gate_values.h"

/* bucket: empty for any */
static bool needs_allow(const struct api_req *q, struct bytes bucket)
{
	const struct iam_policies *own = &q->caller->policies;

	for (size_t i = 0; i < own->identity_n; i++)
		if (iam_policy_names_bucket(own->identity[i], BYTES_NONE))
			return true;
	return (own->session != NULL && iam_policy_names_bucket(own->session, BYTES_NONE)) ||
	       principals_name_bucket(q->r->principals, bucket);
}

static bool contains(const struct buf *path, const char *text)
{
	return memmem(path->p, path->n, text, strlen(text)) != NULL;
}

/* Some servers resolve "//", "." and "..", and the last can leave the bucket.  ddb-archive ends a name at a 0 byte. */
static void need_objects(struct api_req *q, enum iam_action action, struct bytes bucket, struct bytes prefix,
                         const char *folder)
{
	struct buf path = { 0 };

	buf_bytes(&path, bucket);
	buf_u8(&path, '/');
	buf_bytes(&path, prefix);
	buf_str(&path, folder);
	if (contains(&path, "/../") || memchr(path.p, '\0', path.n) != NULL)
		path.n = bucket.n = 0;
	else if (contains(&path, "//") || contains(&path, "/./"))
		path.n = bucket.n + 1;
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

void needs_bucket_read(struct api_req *q)
{
	struct bytes bucket = q->m[API_S3_BUCKET].s;

	need_objects(q, IAM_GET_OBJECT, bucket, q->m[API_S3_KEY_PREFIX].s, "");
	gate_need(q, &(struct gate_need){
			     .action = IAM_LIST_BUCKET, .bucket = bucket, .only_deny = true, .values = list_values });
}

void needs_bucket_write(struct api_req *q, struct bytes bucket, struct bytes prefix)
{
	while (prefix.n > 0 && prefix.p[prefix.n - 1] == '/')
		prefix.n--;
	need_objects(q, IAM_PUT_OBJECT, bucket, prefix, prefix.n > 0 ? "/AWSDynamoDB/" : "AWSDynamoDB/");
}
