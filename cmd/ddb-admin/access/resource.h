/*
 * resource: the resource policy and the tags of a table or stream, through this host's router and with a root key.
 * Functions return 0, or an exit code after logging why.  An `arn` is that of a table or of a stream.
 */
#ifndef ADMIN_ACCESS_RESOURCE_H
#define ADMIN_ACCESS_RESOURCE_H

#include "remote/data.h"

int resource_open(struct data *d, const char *home); /* d begins as DATA_INIT, and ends with data_close */

/* Append the policy, if there is one.  If exists is not NULL, a missing resource is no error, and is reported there. */
int resource_get_policy(struct data *d, const char *arn, struct buf *out, bool *exists);
int resource_put_policy(struct data *d, const char *arn, struct bytes policy);
int resource_delete_policy(struct data *d, const char *arn);

int resource_tags(struct data *d, const char *arn, void (*each)(void *arg, const char *key, const char *value),
                  void *arg);

#endif
