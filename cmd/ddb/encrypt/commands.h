/* commands: ddb encrypt.  It parses its own argv and returns an exit code. */
#ifndef DDB_ENCRYPT_COMMANDS_H
#define DDB_ENCRYPT_COMMANDS_H

int encrypt_run(int argc, char **argv);

#endif
