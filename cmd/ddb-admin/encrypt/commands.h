/* commands: ddb encrypt.  It parses its own argv and returns an exit code. */
#ifndef ADMIN_ENCRYPT_COMMANDS_H
#define ADMIN_ENCRYPT_COMMANDS_H

int encrypt_run(int argc, char **argv);

#endif
