/* ddb-up: the supervisor, and the commands that start and stop it.  See ddb-up(1). */
#include "grammar/dispatch.h"

#undef DISPATCH_UP
#define DISPATCH_UP(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb-up", commands, argc, argv);
}
