#include "api/api_op.h"

#include <stdlib.h>
#include <string.h>

static int compare_name(const void *name, const void *op)
{
	return bytes_cmp(*(const struct bytes *)name, bytes_str(((const struct api_op *)op)->name));
}

const struct api_op *api_op_find(const struct api_op_table *t, struct bytes name)
{
	return bsearch(&name, t->op, t->n, sizeof *t->op, compare_name);
}

const char *api_op_verb(const struct api_op *op)
{
	return op->service != NULL ? op->name + strlen(op->service) + 1 : op->name;
}

bool api_op_takes(const struct api_op *op, enum api_member m)
{
	return api_member_in(op->members, m);
}
