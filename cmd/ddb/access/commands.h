/*
 * commands: the commands for access keys, users, roles and policies.
 * Each parses its own argv and returns an exit code.
 */
#ifndef DDB_ACCESS_COMMANDS_H
#define DDB_ACCESS_COMMANDS_H

int holder_role_run(int argc, char **argv);
int holder_user_run(int argc, char **argv);
int keys_run(int argc, char **argv);
int policy_run(int argc, char **argv);

#endif
