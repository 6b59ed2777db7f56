#include "iam/iam_action.h"

#include <string.h>

#include "iam/iam_pattern.h"

static const char *const names[IAM_ACTIONS] = {
	"",
#define ACTION(id, name) name,
#include "iam/iam_action.def"
#undef ACTION
};

const char *iam_action_name(enum iam_action a)
{
	return names[a];
}

enum iam_action iam_action_find(struct bytes name)
{
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++)
		if (iam_pattern_alike(name, bytes_str(names[a])) ||
		    iam_pattern_alike(name, bytes_str(strchr(names[a], ':') + 1)))
			return a;
	return IAM_NO_ACTION;
}
