/*
 * commands: the commands that make a cluster of several hosts.
 * Each parses its own argv and returns an exit code.
 */
#ifndef UP_HOSTS_COMMANDS_H
#define UP_HOSTS_COMMANDS_H

int address_run(int argc, char **argv);
int enrol_init_run(int argc, char **argv);
int enrol_join_run(int argc, char **argv);
int token_run(int argc, char **argv);

#endif
