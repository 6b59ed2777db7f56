/* ddb: a client for any DynamoDB, which executes its siblings for the other commands.  See ddb(1). */
#include "call.h"
#include "data/backup/commands.h"
#include "data/dump/commands.h"
#include "data/item/commands.h"
#include "data/stream/tail.h"
#include "data/table/commands.h"
#include "grammar/dispatch.h"
#include "testing/commands.h"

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
