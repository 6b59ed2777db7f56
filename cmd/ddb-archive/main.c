/*
 * ddb-archive: archives the logs and snapshots of tables in a directory or an S3 bucket, and restores from them.  See
 * ddb-archive(8), and DESIGN in this folder.
 */
#include <stdlib.h>

#include "base/exit.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/log_queue.h"
#include "base/opt.h"
#include "cmd.h"
#include "grammar/effect.h"
#include "os/reaper.h"
#include "run/job.h"

static const struct opt_command commands[] = {
	{ "acknowledge", "acknowledge gaps, damage and failed backups, so that `ddb status` stops failing",
	  cmd_acknowledge },
	{ "adopt", "make a lost cluster's backups and restore points available in this one", cmd_adopt },
	{ "agent", "archive continuously, and serve the API's backups and restores", cmd_agent },
	{ "backup", "create an on-demand backup of a table", cmd_backup },
	{ "bulk", NULL, cmd_bulk },
	{ "cat", "print the archived writes of a table", cmd_cat },
	{ "drill", "test a restore of a random table to a random time", cmd_drill },
	{ "export", "export a table to a bucket, in DynamoDB's format", cmd_export },
	{ "flush", "archive the last writes before the cluster stops", cmd_flush },
	{ "import", "import files from a bucket into a new table", cmd_import },
	{ "key", "generate a key that encrypts all new objects, or manage the keys", cmd_key },
	{ "list", "list the archived tables and their restorable times", cmd_list },
	{ "mend", "repair a damaged archive by taking new snapshots", cmd_mend },
	{ "probe", "test whether the archive's directory or bucket is usable", cmd_probe },
	{ "prune", "delete archived data that is older than the retention period", cmd_prune },
	{ "push", "bring the archive of tables up to date", cmd_push },
	{ "recover", "restore all tables of a lost cluster into this one", cmd_recover },
	{ "restore", "restore a table to a point in time", cmd_restore },
	{ "snapshot", "take a snapshot of a table now", cmd_snapshot },
	{ "status", "show how far the archive lags behind each table", cmd_status },
	{ "sums", NULL, cmd_sums },
	{ "take-over", "take ownership of an archive that another cluster has written to", cmd_take_over },
	{ "verify", "check the archive for damaged or missing objects", cmd_verify },
	{ NULL, NULL, NULL },
};

int main(int argc, char **argv)
{
	log_open_tool("ddb-archive");
	reaper_start(argv);
	job_exit_with_parent();
	if (job_is_child())
		log_queue_open_for_output();
	if (fault_arm(getenv("DDB_FAULT")) != 0)
		return DDB_EXIT_USAGE;
	effect_declare("archive", argv + 1, "");
	return opt_run("ddb-archive", "archive and restore tables", "ddb-archive push music && ddb-archive list",
	               commands, argc, argv);
}
