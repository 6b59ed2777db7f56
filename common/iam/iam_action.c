#include "iam/iam_action.h"

#include <ctype.h>
#include <string.h>

#include "base/text.h"
#include "iam/iam_pattern.h"

static const char *const action_names[IAM_ACTIONS] = {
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

bool iam_action_stands_alone(enum iam_action a)
{
	return a == IAM_CREATE_TABLE || a == IAM_IMPORT_TABLE ||
	       (targets[a] > IAM_ON_TABLE_NAME && targets[a] != IAM_ON_ROLE);
}

static const char *fold(char word[TEXT_DISTANCE_MAX + 1], struct bytes text)
{
	size_t n = 0;

	for (; n < text.n && n < TEXT_DISTANCE_MAX; n++)
		word[n] = (char)tolower(text.p[n]);
	word[n] = '\0';
	return word;
}

/* At a distance of 2 there are real actions, such as sts:AssumeRoot. */
enum iam_action iam_action_misspelt(struct bytes name)
{
	char given[TEXT_DISTANCE_MAX + 1], known[TEXT_DISTANCE_MAX + 1];

	for (enum iam_action a = IAM_ASSUME_ROLE; a < IAM_ACTIONS; a++)
		if (text_distance(fold(given, name), fold(known, bytes_str(action_names[a]))) == 1)
			return a;
	return IAM_NO_ACTION;
}

bool iam_action_resembles_dynamodb(struct bytes service)
{
	char word[TEXT_DISTANCE_MAX + 1];

	fold(word, service);
	return strstr(word, "dynamo") != NULL || strcmp(word, "ddb") == 0 || text_distance(word, "dynamodb") <= 2;
}

const char *iam_action_name(enum iam_action a)
{
	return action_names[a];
}

enum iam_action iam_action_find(struct bytes name)
{
	for (enum iam_action a = IAM_NO_ACTION + 1; a < IAM_ACTIONS; a++)
		if (iam_pattern_alike(name, bytes_str(action_names[a])) ||
		    iam_pattern_alike(name, bytes_str(strchr(action_names[a], ':') + 1)))
			return a;
	return IAM_NO_ACTION;
}
