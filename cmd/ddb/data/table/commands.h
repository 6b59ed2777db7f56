/*
 * commands: the commands for tables, their indexes, replicas and their settings.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_TABLE_COMMANDS_H
#define DDB_DATA_TABLE_COMMANDS_H

int data_create_run(int argc, char **argv);
int data_desc_run(int argc, char **argv);
int data_drop_run(int argc, char **argv);
int data_index_run(int argc, char **argv);
int data_replica_run(int argc, char **argv);
int data_tables_run(int argc, char **argv);
int data_tag_run(int argc, char **argv);
int data_ttl_run(int argc, char **argv);
int data_warm_run(int argc, char **argv);

#endif
