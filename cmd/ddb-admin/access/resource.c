#include "access/resource.h"

#include <stdlib.h>
#include <string.h>

#include "base/exit.h"
#include "base/log.h"
#include "json/json_list.h"
#include "json/json_member.h"
#include "remote/table_settings.h"

int resource_open(struct data *d, const char *home)
{
	d->where.home = home;
	return data_open(d, NULL);
}

int resource_get_policy(struct data *d, const char *arn, struct buf *out, bool *exists)
{
	bool is_missing;
	char *policy;

	table_settings_begin(d, arn);
	is_missing = data_try(d, "GetResourcePolicy") != 200 &&
	             strcmp(d->answer.type, "ResourceNotFoundException") == 0;
	if (exists != NULL)
		*exists = !is_missing;
	if (d->answer.status != 200)
		return (is_missing && exists != NULL) || strcmp(d->answer.type, "PolicyNotFoundException") == 0
		               ? 0
		               : data_fail(d);
	policy = json_member_text(buf_view(&d->answer.body), "Policy");
	if (policy == NULL) {
		log_err("GetResourcePolicy: malformed response from the server");
		return DDB_EXIT_UNAVAILABLE;
	}
	buf_str(out, policy);
	free(policy);
	return 0;
}

int resource_put_policy(struct data *d, const char *arn, struct bytes policy)
{
	table_settings_begin(d, arn);
	json_put_string(&d->w, "Policy", policy);
	return data_call(d, "PutResourcePolicy");
}

int resource_delete_policy(struct data *d, const char *arn)
{
	table_settings_begin(d, arn);
	return data_call(d, "DeleteResourcePolicy");
}

int resource_tags(struct data *d, const char *arn, void (*each)(void *arg, const char *key, const char *value),
                  void *arg)
{
	struct buf tags = { 0 };
	struct bytes tag;
	int code = table_settings_tags(d, arn, &tags);

	for (struct json_list l = json_list_of(buf_view(&tags)); code == 0 && json_list_next(&l, &tag);) {
		char *key = json_member_text(tag, "Key"), *value = json_member_text(tag, "Value");

		if (key != NULL && value != NULL)
			each(arg, key, value);
		free(key);
		free(value);
	}
	buf_fini(&tags);
	return code;
}
