/* up_local_args: each line of the input is an argument.  Only options come out, and -inMemory only if it went in. */
#include "cmd/ddb-up/up/up_local_args.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

#define ARGS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
	const struct opt theirs[] = { OPT_FLAG(0, "inMemory", "", NULL), OPT_STR(0, "cors", "", "", NULL), OPT_END };
	const struct opt ours[] = { OPT_FLAG('d', "detach", "", NULL), OPT_STR(0, "seed", "", "", NULL), OPT_END };
	char *text = mem_copy(data, n), *argv[ARGS_MAX] = { text };
	bool named = strstr(text, "-inMemory") != NULL;
	struct up_local_args a;
	int argc = 1;

	for (char *rest = text; rest != NULL && argc < ARGS_MAX;)
		argv[argc++] = strsep(&rest, "\n");
	up_local_args_init(&a, theirs, ours, argc, argv);
	assert(a.words_n >= 1 && a.words_n <= (size_t)argc);
	for (size_t i = 1; i < a.words_n; i++)
		assert(a.words[i][0] == '-' && (named || strcmp(a.words[i], "--inMemory") != 0));
	up_local_args_fini(&a);
	free(text);
	return 0;
}
