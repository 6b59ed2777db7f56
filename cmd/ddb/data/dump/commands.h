/*
 * commands: the commands that dump and load whole tables.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_DATA_DUMP_COMMANDS_H
#define DDB_DATA_DUMP_COMMANDS_H

int dump_run(int argc, char **argv);
int load_run(int argc, char **argv);

#endif
