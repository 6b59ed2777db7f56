/*
 * commands: the commands for tables, their indexes, replicas and their settings.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_TABLE_COMMANDS_H
#define DDB_DATA_TABLE_COMMANDS_H

int create_run(int argc, char **argv);
int tables_desc_run(int argc, char **argv);
int tables_drop_run(int argc, char **argv);
int indexes_run(int argc, char **argv);
int replica_run(int argc, char **argv);
int tables_run(int argc, char **argv);
int tag_run(int argc, char **argv);
int tag_ttl_run(int argc, char **argv);
int warming_run(int argc, char **argv);

#endif
