#include "iam/iam_action.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "iam/iam_pattern.h"

static const char *const names[IAM_ACTIONS] = {
	"",
#define ACTION(id, name, target) name,
#include "iam/iam_action.def"
#undef ACTION
};

static const enum iam_target targets[IAM_ACTIONS] = {
	IAM_ON_UNUSED,
#define ACTION(id, name, target) IAM_ON_##target,
#include "iam/iam_action.def"
#undef ACTION
};

enum iam_target iam_action_target(enum iam_action a)
{
	return targets[a];
}

bool iam_action_resembles_dynamodb(struct bytes service)
{
	char word[TEXT_DISTANCE_MAX + 1] = "";

	for (size_t i = 0; i < service.n && i < TEXT_DISTANCE_MAX; i++)
		word[i] = (char)tolower(service.p[i]);
	return strstr(word, "dynamo") != NULL || strcmp(word, "ddb") == 0 || text_distance(word, "dynamodb") <= 2;
}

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
