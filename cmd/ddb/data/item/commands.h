/*
 * commands: the commands that read and write items.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_ITEM_COMMANDS_H
#define DDB_DATA_ITEM_COMMANDS_H

int get_del_run(int argc, char **argv);
int get_run(int argc, char **argv);
int put_run(int argc, char **argv);
int query_run(int argc, char **argv);
int scan_run(int argc, char **argv);
int search_run(int argc, char **argv);
int sql_run(int argc, char **argv);
int transact_run(int argc, char **argv);
int update_run(int argc, char **argv);

#endif
