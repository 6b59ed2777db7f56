/*
 * commands: the commands for access keys, users, roles and policies.
 * Each parses its own argv and returns an exit code.
 */
#ifndef ADMIN_ACCESS_COMMANDS_H
#define ADMIN_ACCESS_COMMANDS_H

int holder_role_run(int argc, char **argv);
int holder_user_run(int argc, char **argv);
int keys_run(int argc, char **argv);
int policy_run(int argc, char **argv);

#endif
