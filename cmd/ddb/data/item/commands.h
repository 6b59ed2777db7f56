/*
 * commands: the commands that read and write items.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_ITEM_COMMANDS_H
#define DDB_DATA_ITEM_COMMANDS_H

int data_del_run(int argc, char **argv);
int data_get_run(int argc, char **argv);
int data_put_run(int argc, char **argv);
int data_query_run(int argc, char **argv);
int data_scan_run(int argc, char **argv);
int data_search_run(int argc, char **argv);
int data_sql_run(int argc, char **argv);
int data_transact_run(int argc, char **argv);
int data_update_run(int argc, char **argv);

#endif
