/*
 * commands: the commands for backups, restores, exports, imports and bulk puts.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_BACKUP_COMMANDS_H
#define DDB_DATA_BACKUP_COMMANDS_H

int backup_run(int argc, char **argv);
int bulk_run(int argc, char **argv);
int export_run(int argc, char **argv);
int import_run(int argc, char **argv);
int backup_recovery_run(int argc, char **argv);
int restore_run(int argc, char **argv);

#endif
