/* ddb: a client for any DynamoDB, which executes its siblings for the other commands.  See ddb(1). */
#include "grammar/dispatch.h"

#undef DISPATCH_DDB
#define DISPATCH_DDB(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb", commands, argc, argv);
}
