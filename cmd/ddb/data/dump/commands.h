/*
 * commands: the commands that dump and load whole tables.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_DUMP_COMMANDS_H
#define DDB_DATA_DUMP_COMMANDS_H

int data_dump_run(int argc, char **argv);
int data_load_run(int argc, char **argv);

#endif
