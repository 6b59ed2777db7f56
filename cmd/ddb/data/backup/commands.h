/*
 * commands: the commands for backups, restores, exports, imports and bulk puts.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_BACKUP_COMMANDS_H
#define DDB_DATA_BACKUP_COMMANDS_H

int data_backup_run(int argc, char **argv);
int data_bulk_run(int argc, char **argv);
int data_export_run(int argc, char **argv);
int data_import_run(int argc, char **argv);
int data_recovery_run(int argc, char **argv);
int data_restore_run(int argc, char **argv);

#endif
