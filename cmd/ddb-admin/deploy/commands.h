/*
 * commands: the commands that take a cluster to another version.
 * Each parses its own argv and returns an exit code.
 */
#ifndef ADMIN_DEPLOY_COMMANDS_H
#define ADMIN_DEPLOY_COMMANDS_H

int deploy_run(int argc, char **argv);
int upgrade_run(int argc, char **argv);

#endif
