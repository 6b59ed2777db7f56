/*
 * ddb-wal: plumbing for write-ahead logs (man page ddb-wal(1)).
 * main: finds the sub-command.
 */

#include "base/log.h"
#include "base/opt.h"
#include "cmd.h"
#include "os/reaper.h"

static const struct opt_command commands[] = {
	{ "cat", "print the records of a write-ahead log, or write them as a stream", cmd_cat },
	{ "verify", "check a write-ahead log for damage", cmd_verify },
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	log_open_tool("ddb-wal");
	reaper_start(argv);
	return opt_run("ddb-wal", "read and check write-ahead logs", "ddb-wal verify ~/.ddb/node-a/wal", commands, argc,
	               argv);
}
