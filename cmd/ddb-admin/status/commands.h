/*
 * commands: the commands that show the state of a cluster.
 * Each parses its own argv and returns an exit code.
 */
#ifndef ADMIN_STATUS_COMMANDS_H
#define ADMIN_STATUS_COMMANDS_H

int availability_run(int argc, char **argv);
int events_run(int argc, char **argv);
int hot_run(int argc, char **argv);
int limits_run(int argc, char **argv);
int metrics_run(int argc, char **argv);
int status_run(int argc, char **argv);
int top_run(int argc, char **argv);

#endif
