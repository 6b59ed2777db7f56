/* ddb-bench: the load generator.  See ddb-bench(1). */
#include "grammar/dispatch.h"

#undef DISPATCH_BENCH
#define DISPATCH_BENCH(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb-bench", commands, argc, argv);
}
