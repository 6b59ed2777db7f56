/*
 * cmd: the sub-commands of ddb-archive.  Each reads its arguments (argv[0] is its name) and returns an exit code.
 */
#ifndef ARCHIVE_CMD_H
#define ARCHIVE_CMD_H

#include "base/opt.h"

int cmd_acknowledge(int argc, char **argv);
int cmd_adopt(int argc, char **argv);
int cmd_agent(int argc, char **argv);
int cmd_backup(int argc, char **argv);
int cmd_bulk(int argc, char **argv);
int cmd_cat(int argc, char **argv);
int cmd_drill(int argc, char **argv);
int cmd_export(int argc, char **argv);
int cmd_flush(int argc, char **argv);
int cmd_import(int argc, char **argv);
int cmd_key(int argc, char **argv);
int cmd_list(int argc, char **argv);
int cmd_mend(int argc, char **argv);
int cmd_probe(int argc, char **argv);
int cmd_prune(int argc, char **argv);
int cmd_push(int argc, char **argv);
int cmd_recover(int argc, char **argv);
int cmd_restore(int argc, char **argv);
int cmd_snapshot(int argc, char **argv);
int cmd_status(int argc, char **argv);
int cmd_sums(int argc, char **argv);
int cmd_take_over(int argc, char **argv);
int cmd_verify(int argc, char **argv);

/* The time that `text` of this option names, in microseconds since 1970.  Exits with a usage error if it names none. */
uint64_t cmd_time(const struct opt_usage *usage, const char *option, const char *text, uint64_t now);
/* Copy the id that --record names, or generate one if wanted is NULL.  Exits with a usage error if it is malformed. */
void cmd_record_id(const struct opt_usage *usage, const char *wanted, char *id);

#endif
