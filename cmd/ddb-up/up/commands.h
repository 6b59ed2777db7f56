/*
 * commands: the commands that start and stop a cluster, and point clients at it.
 * Each parses its own argv and returns an exit code.
 */
#ifndef UP_UP_COMMANDS_H
#define UP_UP_COMMANDS_H

int down_run(int argc, char **argv);
int env_run(int argc, char **argv);
int run_run(int argc, char **argv);
int up_local_run(int argc, char **argv);
int up_run(int argc, char **argv);

#endif
