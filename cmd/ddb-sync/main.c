/* ddb-sync: copies live tables to another server.  See ddb-sync(1). */
#include "grammar/dispatch.h"
#include "sync.h"

#undef DISPATCH_SYNC
#define DISPATCH_SYNC(run) run

static const struct opt_command commands[] = {
#include "grammar/commands.def"
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	return dispatch_main("ddb-sync", commands, argc, argv);
}
