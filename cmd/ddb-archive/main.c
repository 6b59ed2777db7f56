/*
 * ddb-archive: archives the logs and snapshots of tables in a directory or an S3 bucket, and restores from them.  See
 * ddb-archive(8), and DESIGN in this folder.
 */
#include <stdlib.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/opt.h"
#include "cmd.h"
#include "run/job.h"

static const struct opt_command commands[] = {
	{ "agent", "answer for backups and restores, and archive all the time", cmd_agent },
	{ "backup", "keep a table as it is now", cmd_backup },
	{ "cat", "print what was written to a table", cmd_cat },
	{ "drill", "restore a table to a random time, and compare", cmd_drill },
	{ "export", "write a table to a bucket, in the files that DynamoDB writes", cmd_export },
	{ "import", "make a table from files in a bucket", cmd_import },
	{ "key", "encrypt what is archived from now on, with a new key", cmd_key },
	{ "list", "show what the archive has", cmd_list },
	{ "mend", "take a new snapshot where the archive is damaged", cmd_mend },
	{ "probe", "try whether the repository can be used", cmd_probe },
	{ "prune", "delete what no restore needs any more", cmd_prune },
	{ "push", "bring the archive of tables up to date", cmd_push },
	{ "recover", "make all tables of a lost cluster anew", cmd_recover },
	{ "restore", "make a table as another one was at some time", cmd_restore },
	{ "snapshot", "copy all items of a table into the archive now", cmd_snapshot },
	{ "status", "show how far the archive of each table is", cmd_status },
	{ "sums", NULL, cmd_sums },
	{ "verify", "check that the archive is as it was written", cmd_verify },
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	log_open_tool("ddb-archive");
	job_exit_with_parent();
	if (fault_arm(getenv("DDB_FAULT")) != 0)
		return DDB_EXIT_USAGE;
	return opt_run("ddb-archive", "archive and restore tables", commands, argc, argv);
}
