/* commands: the folder's command.  It parses its own argv and returns an exit code. */
#ifndef ADMIN_RESCUE_COMMANDS_H
#define ADMIN_RESCUE_COMMANDS_H

int rescue_run(int argc, char **argv);

#endif
